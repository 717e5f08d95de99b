/**
 * CLIENT TRACKING BCAST: invalidates every modified key that matches a prefix, whether or not the client read it.
 *
 * Keys modified in one event-loop iteration are sent together, in one message per prefix. Prefixes are stored as latin1
 * strings, like channel names. Keys are stored as bytes.
 *
 * A client is told only of keys that its user may read, also if the messages are redirected. It may still cache a key
 * when it loses that right, and would never learn that the key has changed. Its whole cache is therefore invalidated.
 */
import { ReadableKeys } from '../../acl/readable-keys.js';
import type { User } from '../../acl/user.js';
import { latin1Of, sameBytes } from '../../base/bytes.js';
import { addCount } from '../../base/numbers.js';
import { type ChangedKey, ChangedKeys } from '../../keyspace/tracking/changed-keys.js';
import type { Client } from '../client.js';

interface Prefix {
  readonly bytes: Buffer;
  /** The value of the change counter when the prefix was registered. Earlier changes are not sent for this prefix. */
  readonly since: number;
  readonly clients: Set<Client>;
}

/** The keys that a client could read before it lost some of them in this event-loop iteration. */
interface Revocation {
  readonly readable: ReadableKeys;
  /** The value of the change counter at that time. */
  readonly at: number;
}

/** The callbacks that `Broadcasts` needs from its owner. */
export interface BroadcastHooks {
  /** Null stands for all keys. */
  send(client: Client, keys: readonly Buffer[] | null): void;
  /** Sends every tracking client an invalidation for all keys. */
  invalidateAll(): void;
  haveHeap(bytes: number): boolean;
  /** Calls `run` at the end of the event-loop iteration, before its replies are sent. */
  endOfIteration(run: () => void): void;
}

/** The approximate heap bytes needed per changed key while the invalidation messages are built. */
const KEY_HEAP_BYTES = 400;
/** Batches of up to this many keys skip the heap check, because they fit in the heap reserve. */
const FEW_KEYS = 1024;
/** Looking up the start of a key allocates a string, and costs about as much as comparing this many prefixes. */
const COMPARISONS_PER_LOOKUP = 8;

export class Broadcasts {
  private readonly prefixes = new Map<string, Prefix>();
  /** The number of prefixes of each length. */
  private readonly lengths = new Map<number, number>();
  private readonly changed: ChangedKeys;
  private readonly readable = new Map<Client, ReadableKeys>();
  private readonly revocations = new Map<Client, Revocation>();
  private isDue = false;

  constructor(
    random: () => number,
    private readonly hooks: BroadcastHooks,
  ) {
    this.changed = new ChangedKeys(random);
  }

  /** The number of registered prefixes (`tracking_total_prefixes` in INFO). */
  get count(): number {
    return this.prefixes.size;
  }

  get usedBytes(): number {
    return this.changed.usedBytes;
  }

  add(client: Client, texts: readonly string[]): void {
    for (const text of texts) {
      let prefix = this.prefixes.get(text);
      if (prefix === undefined) {
        prefix = { bytes: Buffer.from(text, 'latin1'), since: this.changed.changes, clients: new Set() };
        this.prefixes.set(text, prefix);
        addCount(this.lengths, text.length, 1);
      }
      prefix.clients.add(client);
    }
    if (texts.length > 0) this.readable.set(client, new ReadableKeys(readerOf(client)));
  }

  /** Called after a client's user, or the rules of any user, may have changed. */
  updateAccess(client: Client): void {
    const before = this.readable.get(client);
    if (before === undefined) return;
    const after = new ReadableKeys(readerOf(client));
    this.readable.set(client, after);
    if (this.revocations.has(client) || after.includes(before)) return;
    this.revocations.set(client, { readable: before, at: this.changed.changes });
    this.schedule();
  }

  remove(client: Client, texts: readonly string[]): void {
    for (const text of texts) {
      const prefix = this.prefixes.get(text);
      prefix?.clients.delete(client);
      if (prefix?.clients.size !== 0) continue;
      this.prefixes.delete(text);
      addCount(this.lengths, text.length, -1);
    }
    this.readable.delete(client);
    this.revocations.delete(client);
    if (this.prefixes.size === 0) this.changed.clear();
  }

  /** Records that a key was modified. `by` is the client's ID, or 0 if no client caused the change. */
  record(database: number, bytes: Uint8Array, offset: number, length: number, by: number): void {
    if (!this.matchesPrefix(bytes, offset, length)) return;
    if (!this.changed.record(database, bytes, offset, length, by)) return this.hooks.invalidateAll();
    this.schedule();
  }

  private schedule(): void {
    if (this.isDue) return;
    this.isDue = true;
    this.hooks.endOfIteration(this.send);
  }

  private matchesPrefix(bytes: Uint8Array, offset: number, length: number): boolean {
    if (this.prefixes.size > this.lengths.size * COMPARISONS_PER_LOOKUP)
      return this.prefixesOf(bytes, offset, length).length > 0;
    for (const { bytes: prefix } of this.prefixes.values())
      if (prefix.length <= length && sameBytes(bytes, offset, prefix, 0, prefix.length)) return true;
    return false;
  }

  private prefixesOf(bytes: Uint8Array, offset: number, length: number): string[] {
    const found: string[] = [];
    for (const n of this.lengths.keys()) {
      if (n > length) continue;
      const text = latin1Of(bytes, offset, n);
      if (this.prefixes.has(text)) found.push(text);
    }
    return found;
  }

  private takeChangesByPrefix(): Map<string, ChangedKey[]> {
    const byPrefix = new Map<string, ChangedKey[]>();
    for (const change of this.changed.takeAll())
      for (const text of this.prefixesOf(change.key, 0, change.key.length)) {
        const changes = byPrefix.get(text);
        if (changes === undefined) byPrefix.set(text, [change]);
        else changes.push(change);
      }
    return byPrefix;
  }

  private readonly send = (): void => {
    this.isDue = false;
    const { count } = this.changed;
    if (count > FEW_KEYS && !this.hooks.haveHeap(count * KEY_HEAP_BYTES)) {
      this.changed.clear();
      this.revocations.clear();
      return this.hooks.invalidateAll();
    }
    const changed = this.takeChangesByPrefix();
    for (const text of [...changed.keys()].sort()) {
      const prefix = this.prefixes.get(text);
      if (prefix === undefined) continue; // its last client was closed for exceeding the output buffer limit
      this.sendChanges(
        prefix.clients,
        changed.get(text)!.filter(({ at }) => at >= prefix.since),
      );
    }
    for (const client of this.revocations.keys()) this.hooks.send(client, null);
    this.revocations.clear();
  };

  private sendChanges(clients: ReadonlySet<Client>, changes: readonly ChangedKey[]): void {
    /** Patterns are matched once for all clients of a user. */
    const byUser = new Map<User | null, readonly ChangedKey[]>();
    for (const client of clients) {
      const user = readerOf(client);
      const readable = this.readable.get(client)!;
      const revocation = this.revocations.get(client);
      let visible = readable.isAll ? changes : byUser.get(user);
      if (revocation !== undefined)
        visible = changes.filter(
          (change) => readable.has(change) || (change.at < revocation.at && revocation.readable.has(change)),
        );
      else if (visible === undefined) byUser.set(user, (visible = changes.filter((change) => readable.has(change))));
      if (client.tracking?.noLoop === true) visible = visible.filter(({ by }) => by !== client.id);
      if (visible.length > 0)
        this.hooks.send(
          client,
          visible.map(({ key }) => key),
        );
    }
  }
}

/** A client whose user was deleted has the default user until it is closed, but has not logged in as that user. */
function readerOf(client: Client): User | null {
  return client.authenticated ? client.user : null;
}
