/** One primary's copy of the cluster's definitions. All changes run the ordinary commands, which propagate them. */
import type { Session } from '../../../commands/handler.js';
import { ReplyWriter } from '../../../resp/writer.js';
import { ftAliasAdd, ftAliasDel, ftAliasUpdate, ftAlter, ftCreate } from '../commands/definitions.js';
import { ftDrop, KEEP } from '../commands/drop.js';
import type { SearchHandler } from '../commands/handler.js';
import { baseName } from '../commands/permissions.js';
import { ftDictChange, ftSynUpdate } from '../commands/words.js';
import type { CatalogChange } from '../schema/catalog.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { type Commands, deleted, isDeleted, type VersionMap, Versions } from './versions.js';

/** By the `baseName` of the command. */
export const CHANGES: ReadonlyMap<string, SearchHandler> = new Map([
  ['CREATE', ftCreate],
  ['ALTER', ftAlter],
  ['DROPINDEX', ftDrop],
  ['ALIASADD', ftAliasAdd],
  ['ALIASUPDATE', ftAliasUpdate],
  ['ALIASDEL', ftAliasDel],
  ['SYNUPDATE', ftSynUpdate],
  ['DICTADD', ftDictChange],
  ['DICTDEL', ftDictChange],
]);

/** All that these commands read of a session. The coordinator has checked the permissions of the real one. */
export const INTERNAL_SESSION = { database: 0, fromPrimary: false, isUnrestricted: true } as Session;
/** For a definition that another primary has accepted, perhaps under other limits. */
const ADOPTING_SESSION = { ...INTERNAL_SESSION, fromPrimary: true } as Session;

/** A command that has run on one primary, with the versions of the items that it changed. */
export interface Change {
  readonly args: readonly string[];
  readonly reply: string;
  readonly before: VersionMap;
  readonly after: VersionMap;
}

export interface ItemState {
  readonly item: string;
  readonly version: string;
  readonly commands: Commands;
}

export class CatalogCopy {
  readonly versions: Versions;
  /** The monotonic time of the last command. */
  changedAt = Number.NEGATIVE_INFINITY;
  private touched: string[] | null = null;
  private writer: ReplyWriter | null = null;

  constructor(private readonly search: Search) {
    this.versions = new Versions(search);
    search.catalog.listeners.push((change) => this.touched?.push(...itemsOf(change)));
  }

  /** Returns the bytes of a reply. */
  render(resp: number, write: (reply: ReplyWriter) => void): string {
    const reply = (this.writer ??= new ReplyWriter(this.search.context.engine.profile));
    const mark = reply.mark();
    reply.resp = resp;
    write(reply);
    return reply.takeFrom(mark).toString('latin1');
  }

  /** Gives new versions to the items that `command` changes. */
  record(command: () => void): Pick<Change, 'before' | 'after'> {
    const { versions, search } = this;
    const previous = versions.all;
    const aliases = [...search.catalog.aliases.keys()].map((alias) => `a:${alias}`);
    const items: string[] = (this.touched = []);
    try {
      command();
    } finally {
      this.touched = null;
    }
    const changed = items.concat(aliases.filter((item) => !versions.exists(item)));
    const before = new Map(changed.map((item) => [item, previous.get(item) ?? '']));
    const { myId } = search.shards.cluster!;
    const after = new Map([...before].map(([item, version]) => [item, versions.next(item, version, myId)]));
    this.commit(after);
    return { before, after };
  }

  change(args: readonly string[]): Change {
    let reply = '';
    const versions = this.record(() => (reply = this.run(args)));
    return { args, reply, ...versions };
  }

  /** Returns false if this copy has missed an earlier change. */
  repeat({ args, before, after }: Change): boolean {
    if ([...after].every(([item, version]) => this.versions.of(item) >= version)) return true;
    if ([...before].some(([item, version]) => this.versions.of(item) !== version)) return false;
    try {
      this.run(args);
    } catch (error) {
      if (error instanceof SearchError) return false;
      throw error;
    }
    this.commit(after);
    return true;
  }

  statesOf(items: readonly string[]): ItemState[] {
    return items.map((item) => ({ item, version: this.versions.of(item), commands: this.versions.commandsOf(item) }));
  }

  /**
   * Takes over the states that are newer than this copy's. Indexes come first, because aliases refer to them. Returns
   * the error of each item that this node cannot create, such as a vector index without SIMD.
   */
  adopt(states: readonly ItemState[]): Map<string, string> {
    const { versions } = this;
    const errors = new Map<string, string>();
    const newer = states.filter(({ item, version }) => version > versions.of(item));
    for (const { item, version, commands } of newer.sort((a, b) => (a.item < b.item ? 1 : -1))) {
      const target = item[0] === 'a' && commands.length > 0 ? `i:${commands[0][2]}` : null;
      const isDangling = target !== null && !versions.exists(target);
      if (isDangling && !isDeleted(versions.of(target))) continue;
      try {
        this.replace(item, isDangling ? [] : commands);
        versions.store(new Map([[item, isDangling ? deleted(version) : version]]));
      } catch (error) {
        if (!(error instanceof SearchError)) throw error;
        errors.set(item, error.message);
      }
    }
    return errors;
  }

  /** Deletes all items, but no documents, and gives them no new versions. Returns their number. */
  deleteAll(): number {
    const items = [...this.versions.all.keys()].filter((item) => this.versions.exists(item));
    for (const item of items) this.replace(item, []);
    return items.length;
  }

  private replace(item: string, commands: Commands): void {
    const old = this.versions.commandsOf(item);
    if (JSON.stringify(old) === JSON.stringify(commands)) return;
    const name = item.slice(2);
    const aliases = item[0] === 'i' && commands.length > 0 ? this.search.catalog.aliasesOf(name) : [];
    if (item[0] === 'd') for (const args of old) this.run(['FT.DICTDEL', ...args.slice(1)]);
    else if (old.length > 0) this.run(item[0] === 'i' ? ['FT.DROPINDEX', name, KEEP] : ['FT.ALIASDEL', name]);
    for (const args of commands) this.run(args, ADOPTING_SESSION);
    for (const alias of aliases) this.run(['FT._ALIASADDIFNX', alias, name]);
  }

  private commit(versions: VersionMap): void {
    this.versions.store(versions);
    if (versions.size > 0) this.changedAt = this.search.context.host.monotonicMs();
  }

  private run(args: readonly string[], session = INTERNAL_SESSION): string {
    const handler = CHANGES.get(baseName(args[0]))!;
    return this.render(2, (reply) => handler(this.search, [...args], reply, session));
  }
}

function itemsOf(change: CatalogChange): string[] {
  if ('alias' in change) return [`a:${change.alias}`];
  if ('dictionary' in change) return [`d:${change.dictionary}`];
  if ('definition' in change) return [`i:${change.definition.name}`];
  return 'index' in change ? [`i:${change.index}`] : [];
}
