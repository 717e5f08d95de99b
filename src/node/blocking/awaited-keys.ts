/**
 * Tracks the clients that are blocked on each key, in arrival order, and the keys that are ready to serve them.
 *
 *   BLPOP a b ──▶ a: {A}        RPUSH b ──▶ ready: b ──▶ served after the command completes
 *                 b: {A, C}
 *
 * A key becomes ready when it is created as a list, a sorted set or a stream. A push to an existing list needs no
 * signal, because no client blocks on a non-empty list. As in Redis, overwriting a key does not count as creating it:
 * SORT … STORE onto a string unblocks no client. A stream also becomes ready on each XADD and, for XREADGROUP clients,
 * when the group or the stream is deleted. A key is in the ready queue at most once.
 */
import { isAwaitable } from '../../commands/blocking.js';
import type { Engine } from '../../keyspace/engine.js';
import { TYPE_STREAM } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';

/** The type code returned for a key that does not exist. */
export const NO_TYPE = -1;

/**
 * Events that mark an existing stream as ready. The `none` event is emitted when a key is deleted because its slot
 * moved to another node.
 */
const SIGNALS: ReadonlySet<number> = new Set([EVENT.xadd, EVENT['xgroup-destroy'], EVENT.none]);

export interface AwaitedKey {
  readonly database: number;
  /** The key name as a latin1 string. */
  readonly key: string;
}

export class AwaitedKeys<W> {
  private readonly byDatabase = new Map<number, Map<string, Set<W>>>();
  private readonly byWaiter = new Map<W, AwaitedKey[]>();
  /** Clients blocked in XREADGROUP, which must be unblocked when their stream is deleted. */
  private readonly groupReaders = new Set<W>();
  /** The ready keys in FIFO order, indexed by database number and key name. */
  private readonly ready = new Map<string, AwaitedKey>();

  constructor(
    private readonly engine: Engine,
    /** Called when the ready queue becomes non-empty. */
    private readonly wake: () => void,
  ) {}

  /** The number of distinct keys that clients are blocked on, across all databases. */
  get keyCount(): number {
    let count = 0;
    for (const keys of this.byDatabase.values()) count += keys.size;
    return count;
  }

  get isEmpty(): boolean {
    return this.byWaiter.size === 0;
  }

  /** Appends a client to the wait queue of each key. */
  add(waiter: W, database: number, keys: readonly string[]): void {
    let awaited = this.byDatabase.get(database);
    if (awaited === undefined) this.byDatabase.set(database, (awaited = new Map()));
    const own: AwaitedKey[] = [];
    for (const key of keys) {
      let waiters = awaited.get(key);
      if (waiters === undefined) awaited.set(key, (waiters = new Set()));
      waiters.add(waiter);
      own.push({ database, key });
    }
    this.byWaiter.set(waiter, own);
  }

  /** Marks a blocked client so that it is unblocked when one of its streams is deleted or overwritten. */
  unblockOnDelete(waiter: W): void {
    this.groupReaders.add(waiter);
  }

  /** The number of keys whose deletion unblocks a client. */
  get unblockingKeyCount(): number {
    const keys = [...this.groupReaders].flatMap((reader) => this.byWaiter.get(reader) ?? []);
    return new Set(keys.map(({ database, key }) => `${database} ${key}`)).size;
  }

  get hasGroupReaders(): boolean {
    return this.groupReaders.size > 0;
  }

  forget(waiter: W): void {
    this.groupReaders.delete(waiter);
    for (const { database, key } of this.byWaiter.get(waiter) ?? []) {
      const keys = this.byDatabase.get(database);
      const waiters = keys?.get(key);
      waiters?.delete(waiter);
      if (waiters?.size === 0) keys?.delete(key);
      if (keys?.size === 0) this.byDatabase.delete(database);
    }
    this.byWaiter.delete(waiter);
  }

  /** Returns the clients blocked on a key, in arrival order. Clients may be removed during the iteration. */
  waitersOf({ database, key }: AwaitedKey): Iterable<W> {
    return this.byDatabase.get(database)?.get(key) ?? [];
  }

  // ── readiness ─────────────────────────────────────────────────────────────

  /** Called when a key is created, modified or deleted. */
  onKeyEvent(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    const keys = this.byDatabase.get(database);
    if (keys === undefined) return;
    const isNew = event === EVENT.new && isAwaitable(this.engine.database(database).lastType);
    if (!isNew && !SIGNALS.has(event) && !this.hasGroupReaders) return;
    const key = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
    const waiters = keys.get(key);
    if (waiters === undefined) return;
    const isLost = this.readAsGroup(waiters) && this.typeOf({ database, key }) !== TYPE_STREAM;
    if (isNew || SIGNALS.has(event) || isLost) this.makeReady(database, key);
  }

  /** Marks all keys of a blocked client as ready. */
  recheck(waiter: W): void {
    for (const { database, key } of this.byWaiter.get(waiter) ?? []) this.makeReady(database, key);
  }

  private readAsGroup(waiters: ReadonlySet<W>): boolean {
    if (this.hasGroupReaders) for (const waiter of waiters) if (this.groupReaders.has(waiter)) return true;
    return false;
  }

  /**
   * Called before a database is swapped with `other` (SWAPDB) or flushed (`other` is null). Expired keys are deleted
   * later, when the ready keys are served.
   */
  replacing(database: number, other: number | null): void {
    this.engine.withExpiredKeys(() => {
      for (const [key, waiters] of this.byDatabase.get(database) ?? []) {
        const type = other === null ? NO_TYPE : this.typeOf({ database: other, key });
        if (isAwaitable(type) || this.readAsGroup(waiters)) this.makeReady(database, key);
      }
    });
  }

  /** Removes and returns the oldest ready key, or null if there is none. */
  takeReady(): AwaitedKey | null {
    const [first] = this.ready;
    if (first === undefined) return null;
    this.ready.delete(first[0]);
    return first[1];
  }

  /** Returns the type of the key's value, or NO_TYPE if the key does not exist. */
  typeOf({ database, key }: AwaitedKey): number {
    const bytes = Buffer.from(key, 'latin1');
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const db = this.engine.database(database);
    const peek = (): number => db.peekBytes(bytes, view, 0, bytes.length);
    const e = this.engine.profile.wakingExpires ? peek() : this.engine.withExpiredKeys(peek);
    return e === 0 || db.isExpired(e) ? NO_TYPE : db.lastType;
  }

  private makeReady(database: number, key: string): void {
    const name = `${database} ${key}`;
    if (this.ready.has(name)) return;
    if (this.ready.size === 0) this.wake();
    this.ready.set(name, { database, key });
  }
}
