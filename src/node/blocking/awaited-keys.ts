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
import Denque from 'denque';
import { latin1Of, viewOf, writeLatin1 } from '../../base/bytes.js';
import { isAwaitable } from '../../commands/blocking.js';
import type { Engine } from '../../keyspace/engine.js';
import { TYPE_STREAM } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import { type Link, LinkedList } from './linked-list.js';

/** The type code returned for a key that does not exist. */
export const NO_TYPE = -1;

/**
 * Events that mark an existing stream as ready. The `none` event is emitted when a key is deleted because its slot
 * moved to another node.
 */
const SIGNALS: ReadonlySet<number> = new Set([EVENT.xadd, EVENT['xgroup-destroy'], EVENT.none]);

interface AwaitedKey {
  readonly database: number;
  /** The key name as a latin1 string. */
  readonly key: string;
}

export interface WaitQueue<W> extends AwaitedKey {
  readonly waiters: LinkedList<W>;
  /** The number of waiters in XREADGROUP, which must be unblocked when the stream is deleted. */
  groupReaders: number;
  /** The number of waiters per `KeyWait.group`, or null if none has had a group. */
  groupSizes: Map<string, number> | null;
  /** True while the key is in the ready queue. */
  isReady: boolean;
}

/** A client's place in the queue of one key. */
export interface Place<W> {
  readonly queue: WaitQueue<W>;
  readonly link: Link<W>;
  readonly isGroupReader: boolean;
}

/** Key names up to this length are looked up without allocating a buffer. */
const SCRATCH_BYTES = 256;

export class AwaitedKeys<W> {
  /** The number of distinct keys that clients are blocked on, across all databases. */
  keyCount = 0;
  /** The number of keys whose deletion unblocks a client. */
  unblockingKeyCount = 0;
  private readonly byDatabase: (Map<string, WaitQueue<W>> | undefined)[] = [];
  private readonly ready = new Denque<WaitQueue<W>>();
  private readonly scratch = Buffer.alloc(SCRATCH_BYTES);
  private readonly scratchView = viewOf(this.scratch);

  constructor(
    private readonly engine: Engine,
    /** Called when the ready queue becomes non-empty. */
    private readonly wake: () => void,
  ) {}

  get isEmpty(): boolean {
    return this.keyCount === 0;
  }

  /** Appends a client to the wait queue of each key. */
  add(waiter: W, database: number, keys: readonly string[], isGroupReader: boolean): Place<W>[] {
    const awaited = (this.byDatabase[database] ??= new Map());
    const places: Place<W>[] = [];
    for (const key of keys) {
      let queue: WaitQueue<W> | undefined = awaited.get(key);
      if (queue === undefined) {
        awaited.set(
          key,
          (queue = { database, key, waiters: new LinkedList(), groupReaders: 0, groupSizes: null, isReady: false }),
        );
        this.keyCount++;
      } else if (queue.waiters.last === waiter) continue; // the request repeats the key
      if (isGroupReader && queue.groupReaders++ === 0) this.unblockingKeyCount++;
      places.push({ queue, link: queue.waiters.push(waiter), isGroupReader });
    }
    return places;
  }

  forget(places: readonly Place<W>[]): void {
    for (const { queue, link, isGroupReader } of places) {
      queue.waiters.remove(link);
      if (isGroupReader && --queue.groupReaders === 0) this.unblockingKeyCount--;
      if (queue.waiters.size > 0) continue;
      const keys = this.byDatabase[queue.database];
      if (keys?.size === 1) this.byDatabase[queue.database] = undefined;
      else keys?.delete(queue.key);
      this.keyCount--;
    }
  }

  // ── readiness ─────────────────────────────────────────────────────────────

  /** Called when a key is created, modified or deleted. */
  onKeyEvent(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    const keys = this.byDatabase[database];
    if (keys === undefined) return;
    const isNew = event === EVENT.new && isAwaitable(this.engine.database(database).lastType);
    if (!isNew && !SIGNALS.has(event) && this.unblockingKeyCount === 0) return;
    const queue = keys.get(latin1Of(bytes, offset, length));
    if (queue === undefined) return;
    const isLost = queue.groupReaders > 0 && this.typeOf(queue) !== TYPE_STREAM;
    if (isNew || SIGNALS.has(event) || isLost) this.makeReady(queue);
  }

  /** Marks all keys of a blocked client as ready. */
  recheck(places: readonly Place<W>[]): void {
    for (const { queue } of places) this.makeReady(queue);
  }

  /**
   * Called before a database is swapped with `other` (SWAPDB) or flushed (`other` is null). Expired keys are deleted
   * later, when the ready keys are served.
   */
  replacing(database: number, other: number | null): void {
    this.engine.withExpiredKeys(() => {
      for (const [key, queue] of this.byDatabase[database] ?? []) {
        const type = other === null ? NO_TYPE : this.typeOf({ database: other, key });
        if (isAwaitable(type) || queue.groupReaders > 0) this.makeReady(queue);
      }
    });
  }

  /** Removes and returns the oldest ready key, or null if there is none. */
  takeReady(): WaitQueue<W> | null {
    const queue = this.ready.shift();
    if (queue === undefined) return null;
    queue.isReady = false;
    return queue;
  }

  /** Returns the type of the key's value, or NO_TYPE if the key does not exist. */
  typeOf({ database, key }: AwaitedKey): number {
    const isShort = key.length <= SCRATCH_BYTES;
    const bytes = isShort ? this.scratch : Buffer.allocUnsafe(key.length);
    const view = isShort ? this.scratchView : viewOf(bytes);
    writeLatin1(bytes, 0, key);
    const db = this.engine.database(database);
    const peek = (): number => db.peekBytes(bytes, view, 0, key.length);
    const e = this.engine.profile.wakingExpires ? peek() : this.engine.withExpiredKeys(peek);
    return e === 0 || db.isExpired(e) ? NO_TYPE : db.lastType;
  }

  private makeReady(queue: WaitQueue<W>): void {
    if (queue.isReady) return;
    if (this.ready.isEmpty()) this.wake();
    queue.isReady = true;
    this.ready.push(queue);
  }
}
