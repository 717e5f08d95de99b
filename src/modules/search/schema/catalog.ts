/**
 * All state of Search that is neither a key nor derived from keys: definitions, aliases, synonyms and dictionaries.
 * Commands and loaders validate a change, and then pass it to `apply`.
 */
import type { Field, IndexDefinition } from './definition.js';

/** Maps a lower-case term to the IDs of its synonym groups. */
export type Synonyms = ReadonlyMap<string, readonly string[]>;

/** Immutable. A change replaces the entry. */
export interface CatalogEntry {
  readonly definition: IndexDefinition;
  readonly synonyms: Synonyms;
}

/** With `skipScan`, the change does not apply to existing keys until they are written again. */
export type CatalogChange =
  | { kind: 'create'; definition: IndexDefinition; synonyms?: Synonyms; skipScan?: boolean }
  | { kind: 'alter'; index: string; fields: readonly Field[]; skipScan?: boolean }
  | { kind: 'synonyms'; index: string; group: string; terms: readonly string[]; skipScan?: boolean }
  | { kind: 'drop'; index: string }
  | { kind: 'set-alias'; alias: string; index: string }
  | { kind: 'delete-alias'; alias: string }
  | { kind: 'add-words' | 'delete-words'; dictionary: string; words: readonly string[] }
  | { kind: 'clear' };

export class Catalog {
  private readonly entries = new Map<string, CatalogEntry>();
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
        this.entries.set(definition.name, { definition, synonyms });
        break;
      }
      case 'alter': {
        const { definition, synonyms } = this.entries.get(change.index)!;
        const fields = [...definition.fields, ...change.fields];
        this.entries.set(change.index, { definition: { ...definition, fields }, synonyms });
        break;
      }
      case 'synonyms': {
        const { definition, synonyms } = this.entries.get(change.index)!;
        this.entries.set(change.index, { definition, synonyms: withGroup(synonyms, change.group, change.terms) });
        break;
      }
      case 'drop':
        for (const alias of this.aliasesOf(change.index)) this.targets.delete(alias);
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
        for (const word of change.words) words[change.kind === 'add-words' ? 'add' : 'delete'](word);
        if (words.size > 0) this.words.set(change.dictionary, words);
        else this.words.delete(change.dictionary);
        break;
      }
      case 'clear':
        for (const map of [this.entries, this.targets, this.words]) map.clear();
        break;
      default:
        change satisfies never;
    }
  }
}

function withGroup(synonyms: Synonyms, group: string, terms: readonly string[]): Synonyms {
  const result = new Map(synonyms);
  for (const term of terms) {
    const groups = result.get(term) ?? [];
    if (!groups.includes(group)) result.set(term, [...groups, group]);
  }
  return result;
}
