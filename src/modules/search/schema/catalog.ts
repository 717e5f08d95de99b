/**
 * All state of Search that is neither a key nor derived from keys: definitions, aliases, synonyms and dictionaries.
 * Commands and loaders validate a change, and then pass it to `apply`.
 */
import { foldCase } from '../text/case.js';
import type { Field, IndexDefinition, SpecialFields } from './definition.js';

/** Maps a lower-case term to the IDs of its synonym groups. */
export type Synonyms = ReadonlyMap<string, readonly string[]>;

/** A change of the definition replaces the entry. The synonyms grow in place. */
export interface CatalogEntry {
  readonly definition: IndexDefinition;
  readonly synonyms: Synonyms;
}

/** With `skipScan`, the change does not apply to existing keys until they are written again. */
export type CatalogChange =
  | { kind: 'create'; definition: IndexDefinition; synonyms?: Synonyms; skipScan?: boolean }
  | { kind: 'alter'; index: string; fields: readonly Field[]; skipScan?: boolean }
  | { kind: 'special-fields'; index: string; names: SpecialFields; skipScan?: boolean }
  | { kind: 'synonyms'; index: string; group: string; terms: readonly string[]; skipScan?: boolean }
  | { kind: 'drop'; index: string }
  | { kind: 'set-alias'; alias: string; index: string }
  | { kind: 'delete-alias'; alias: string }
  | { kind: 'add-words' | 'delete-words'; dictionary: string; words: readonly string[] }
  | { kind: 'clear' };

/** The heap that a word takes besides its text. */
const WORD_BYTES = 64;

export function bytesOfWords(words: readonly string[]): number {
  return words.reduce((sum, word) => sum + WORD_BYTES + word.length, 0);
}

export class Catalog {
  /** The memory of the dictionaries and synonyms. */
  wordBytes = 0;
  private readonly entries = new Map<string, CatalogEntry & { synonyms: Map<string, readonly string[]> }>();
  private readonly targets = new Map<string, string>();
  private readonly words = new Map<string, Set<string>>();
  readonly indexes: ReadonlyMap<string, CatalogEntry> = this.entries;
  /** Maps an alias to the name of its index. */
  readonly aliases: ReadonlyMap<string, string> = this.targets;
  readonly dictionaries: ReadonlyMap<string, ReadonlySet<string>> = this.words;
  /** Called after each change. */
  readonly listeners: ((change: CatalogChange) => void)[] = [];

  /** Finds an index by its name or an alias. */
  resolve(name: string): CatalogEntry | undefined {
    return this.entries.get(name) ?? this.entries.get(this.targets.get(name) ?? name);
  }

  aliasesOf(index: string): string[] {
    return [...this.targets].filter(([, target]) => target === index).map(([alias]) => alias);
  }

  apply(change: CatalogChange): void {
    this.update(change);
    for (const listener of this.listeners) listener(change);
  }

  private update(change: CatalogChange): void {
    switch (change.kind) {
      case 'create': {
        const { definition, synonyms = new Map() } = change;
        this.entries.set(definition.name, { definition, synonyms: new Map() });
        for (const [term, groups] of synonyms)
          for (const group of groups) this.addGroup(definition.name, group, [term]);
        break;
      }
      case 'alter': {
        const { definition, synonyms } = this.entries.get(change.index)!;
        const fields = [...definition.fields, ...change.fields];
        this.entries.set(change.index, { definition: { ...definition, fields }, synonyms });
        break;
      }
      case 'special-fields': {
        const { definition, synonyms } = this.entries.get(change.index)!;
        this.entries.set(change.index, { definition: { ...definition, ...change.names }, synonyms });
        break;
      }
      case 'synonyms':
        return this.addGroup(change.index, change.group, change.terms);
      case 'drop':
        for (const alias of this.aliasesOf(change.index)) this.targets.delete(alias);
        this.wordBytes -= bytesOfSynonyms(this.entries.get(change.index)?.synonyms ?? new Map());
        this.entries.delete(change.index);
        break;
      case 'set-alias':
        this.targets.set(change.alias, change.index);
        break;
      case 'delete-alias':
        this.targets.delete(change.alias);
        break;
      case 'add-words':
      case 'delete-words': {
        const words = this.words.get(change.dictionary) ?? new Set();
        for (const word of change.words) {
          const { size } = words;
          words[change.kind === 'add-words' ? 'add' : 'delete'](word);
          this.wordBytes += (words.size - size) * bytesOfWords([word]);
        }
        if (words.size > 0) this.words.set(change.dictionary, words);
        else this.words.delete(change.dictionary);
        break;
      }
      case 'clear':
        for (const map of [this.entries, this.targets, this.words]) map.clear();
        this.wordBytes = 0;
        break;
      default:
        change satisfies never;
    }
  }

  private addGroup(index: string, group: string, terms: readonly string[]): void {
    const { synonyms } = this.entries.get(index)!;
    // Earlier releases stored terms with only their ASCII letters in lower case.
    for (const term of terms.map(foldCase)) {
      const groups = synonyms.get(term) ?? [];
      if (groups.includes(group)) continue;
      synonyms.set(term, [...groups, group]);
      this.wordBytes += bytesOfWords([term, group]);
    }
  }
}

function bytesOfSynonyms(synonyms: Synonyms): number {
  let bytes = 0;
  for (const [term, groups] of synonyms) for (const group of groups) bytes += bytesOfWords([term, group]);
  return bytes;
}
