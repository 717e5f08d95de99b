/**
 * The version of each index, alias and dictionary in a cluster. The highest version wins, and a deleted item keeps one,
 * so that a node that missed the deletion cannot bring the item back.
 *
 *   item      i:books   a:shelf   d:slang
 *   version   001700000000000-3f2a9c1e    the time and the node of the change; a final x marks a deletion
 *
 * The versions are the words of a reserved dictionary. They therefore reach replicas, the AOF and RDB files together
 * with their items, in a form that Redis can load.
 */
import { sha1 } from '../../../base/sha1.js';
import { propagate } from '../commands/handler.js';
import type { CatalogChange } from '../schema/catalog.js';
import type { Search } from '../search.js';
import { dictionaryCommands, indexCommands, VERSIONS_DICTIONARY } from '../storage/records.js';

export type VersionMap = ReadonlyMap<string, string>;
export type Commands = readonly (readonly string[])[];

const TIME_DIGITS = 15;

export const isDeleted = (version: string): boolean => version.endsWith('x');
/** The lowest version that deletes `version`. Any later change outranks it. */
export const deleted = (version: string): string => (isDeleted(version) ? version : `${version}x`);
const hashOf = (value: unknown): string => sha1(Buffer.from(JSON.stringify(value), 'latin1')).toString('hex');

export class Versions {
  private readonly stored = new Map<string, string>();
  /** The deletions of a FLUSHALL. They are stored after the command, or else a replica would flush them too. */
  private flushed: VersionMap = new Map();
  private cachedAll: VersionMap | null = null;
  private cachedDigest: string | null = null;

  constructor(private readonly search: Search) {
    search.catalog.listeners.push((change) => this.follow(change));
  }

  get all(): VersionMap {
    return (this.cachedAll ??= this.collect());
  }

  get digest(): string {
    return (this.cachedDigest ??= hashOf([...this.all.keys()].sort().map((item) => [item, this.of(item)])));
  }

  /** '' for an unknown item. */
  of(item: string): string {
    return this.all.get(item) ?? '';
  }

  exists(item: string): boolean {
    const { indexes, aliases, dictionaries } = this.search.catalog;
    return (item[0] === 'i' ? indexes : item[0] === 'a' ? aliases : dictionaries).has(item.slice(2));
  }

  /** The commands that create an item, or none if it does not exist. */
  commandsOf(item: string): Commands {
    const { indexes, aliases, dictionaries } = this.search.catalog;
    const name = item.slice(2);
    if (!this.exists(item)) return [];
    if (item[0] === 'a') return [['FT.ALIASUPDATE', name, aliases.get(name)!]];
    if (item[0] === 'i') return indexCommands({ ...indexes.get(name)!, aliases: [] }).create;
    return dictionaryCommands({ dictionary: name, words: [...dictionaries.get(name)!] }).create;
  }

  /** The version of an item that node `id` has just changed. It is above `previous` even if the clock is behind. */
  next(item: string, previous: string, id: string): string {
    const time = Math.max(Math.floor(this.search.context.wallMs()), Number(previous.slice(0, TIME_DIGITS)) + 1);
    const version = `${String(time).padStart(TIME_DIGITS, '0')}-${id.slice(0, 8)}`;
    return this.exists(item) ? version : deleted(version);
  }

  store(versions: VersionMap): void {
    const replaced = [...versions.keys()].filter((item) => this.stored.has(item));
    this.write(
      'delete-words',
      replaced.map((item) => `${this.stored.get(item)} ${item}`),
    );
    this.write(
      'add-words',
      [...versions].map(([item, version]) => `${version} ${item}`),
    );
  }

  /** Removes the chosen versions, and the deletions that are not stored yet. Returns true if any was stored. */
  forget(isChosen: (version: string) => boolean): boolean {
    this.flushed = new Map();
    this.cachedAll = this.cachedDigest = null;
    const words = [...this.stored].flatMap(([item, version]) => (isChosen(version) ? [`${version} ${item}`] : []));
    this.write('delete-words', words);
    return words.length > 0;
  }

  /** Call this before the catalog is cleared. Without `deletes`, the node only forgets its items. */
  willClear(deletes: boolean): void {
    this.flushed = new Map(deletes ? [...this.all].map(([item, version]) => [item, deleted(version)]) : []);
  }

  /** DEBUG RELOAD also flushes within a command, but its items have returned by now. */
  storeFlushed(): void {
    if (this.flushed.size === 0) return;
    this.store(new Map([...this.flushed].filter(([item]) => !this.stored.has(item) && !this.exists(item))));
    this.flushed = new Map();
  }

  private write(kind: 'add-words' | 'delete-words', words: readonly string[]): void {
    if (words.length === 0) return;
    this.search.catalog.apply({ kind, dictionary: VERSIONS_DICTIONARY, words });
    propagate(this.search, kind === 'add-words' ? 'FT.DICTADD' : 'FT.DICTDEL', ['', VERSIONS_DICTIONARY, ...words]);
  }

  private follow(change: CatalogChange): void {
    this.cachedAll = this.cachedDigest = null;
    if (change.kind === 'clear') this.stored.clear();
    if (!('dictionary' in change) || change.dictionary !== VERSIONS_DICTIONARY) return;
    for (const word of change.words) {
      const [version] = word.split(' ', 1);
      const item = word.slice(version.length + 1);
      if (change.kind === 'delete-words') this.stored.delete(item);
      else this.stored.set(item, version);
    }
  }

  /** An item that a load has skipped is unknown, not deleted. One from a single server's file ranks by its content. */
  private collect(): VersionMap {
    const { indexes, aliases, dictionaries } = this.search.catalog;
    const all = new Map([...this.flushed, ...this.stored].filter(([, version]) => isDeleted(version)));
    for (const [kind, items] of Object.entries({ i: indexes, a: aliases, d: dictionaries }))
      for (const name of items.keys()) {
        if (kind === 'd' && name === VERSIONS_DICTIONARY) continue;
        const item = `${kind}:${name}`;
        const version = this.stored.get(item) ?? deleted('0'.repeat(TIME_DIGITS));
        all.set(item, isDeleted(version) ? version + hashOf(this.commandsOf(item)) : version);
      }
    return all;
  }
}
