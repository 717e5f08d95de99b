/**
 * The clients that wait for each key, in the order in which they came, and the keys that are ready to be looked at.
 *
 *   BLPOP a b ──▶ a: {A}        RPUSH b ──▶ ready: b ──▶ served when the command is over
 *                 b: {A, C}
 *
 * A key is made ready by being made, as a list, a sorted set or a stream: a list that exists already has nothing for a
 * waiting client, since it was there when the client came. A key that is overwritten is not made (as in Redis: SORT …
 * STORE onto a string wakes no client). A stream may have something new for its readers at each XADD. Those that read
 * as a group also want to know when the group or the stream is gone. Each key is ready once, until it is taken.
 */
import { isAwaitable } from '../../commands/blocking.js';
import type { Engine } from '../../keyspace/engine.js';
import { TYPE_STREAM } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';

/** The type of a key that does not exist. */
export const NO_TYPE = -1;

/** Events after which a stream that exists already is looked at; `none` is that of a slot that leaves. */
const SIGNALS: ReadonlySet<number> = new Set([EVENT.xadd, EVENT['xgroup-destroy'], EVENT.none]);

export interface AwaitedKey {
  readonly database: number;
  /** The name of the key, in latin1. */
  readonly key: string;
}

export class AwaitedKeys<W> {
  private readonly byDatabase = new Map<number, Map<string, Set<W>>>();
  private readonly byWaiter = new Map<W, AwaitedKey[]>();
  /** The clients that want to know when a stream of theirs is gone. */
  private readonly ofGroups = new Set<W>();
  /** Keys that are ready, by number of the database and key, in the order in which they were made. */
  private readonly ready = new Map<string, AwaitedKey>();

  constructor(
    private readonly engine: Engine,
    /** Called when a key is ready, and none was before. */
    private readonly wake: () => void,
  ) {}

  get isEmpty(): boolean {
    return this.byWaiter.size === 0;
  }

  /** Lets a client wait for these keys, behind those that wait for them already. */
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

  /** Lets a client that waits already be woken when one of its keys is no stream any more. */
  mindLoss(waiter: W): void {
    this.ofGroups.add(waiter);
  }

  get isLossMinded(): boolean {
    return this.ofGroups.size > 0;
  }

  forget(waiter: W): void {
    this.ofGroups.delete(waiter);
    for (const { database, key } of this.byWaiter.get(waiter) ?? []) {
      const keys = this.byDatabase.get(database);
      const waiters = keys?.get(key);
      waiters?.delete(waiter);
      if (waiters?.size === 0) keys?.delete(key);
      if (keys?.size === 0) this.byDatabase.delete(database);
    }
    this.byWaiter.delete(waiter);
  }

  /**
   * The clients that wait for a key, in the order in which they came. One that is served may be removed during the
   * loop.
   */
  waitersOf({ database, key }: AwaitedKey): Iterable<W> {
    return this.byDatabase.get(database)?.get(key) ?? [];
  }

  // ── readiness ─────────────────────────────────────────────────────────────

  /** Called when a key has been made, changed or removed. */
  happened(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    const keys = this.byDatabase.get(database);
    if (keys === undefined) return;
    const isNew = event === EVENT.new && isAwaitable(this.engine.database(database).lastType);
    if (!isNew && !SIGNALS.has(event) && !this.isLossMinded) return;
    const key = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
    const waiters = keys.get(key);
    if (waiters === undefined) return;
    const isLost = this.readAsGroup(waiters) && this.typeOf({ database, key }) !== TYPE_STREAM;
    if (isNew || SIGNALS.has(event) || isLost) this.makeReady(database, key);
  }

  private readAsGroup(waiters: ReadonlySet<W>): boolean {
    if (this.isLossMinded) for (const waiter of waiters) if (this.ofGroups.has(waiter)) return true;
    return false;
  }

  /**
   * Called when clients that wait in one database are about to see the keys of another (SWAPDB), or none (null).
   * Expired keys are removed when they are served.
   */
  replacing(database: number, other: number | null): void {
    this.engine.withExpiredKeys(() => {
      for (const [key, waiters] of this.byDatabase.get(database) ?? []) {
        const type = other === null ? NO_TYPE : this.typeOf({ database: other, key });
        if (isAwaitable(type) || this.readAsGroup(waiters)) this.makeReady(database, key);
      }
    });
  }

  /** The key that was made ready first and is not taken, or null. */
  takeReady(): AwaitedKey | null {
    const [first] = this.ready;
    if (first === undefined) return null;
    this.ready.delete(first[0]);
    return first[1];
  }

  /** Type of the value under the key; NO_TYPE if there is none. */
  typeOf({ database, key }: AwaitedKey): number {
    const bytes = Buffer.from(key, 'latin1');
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const db = this.engine.database(database);
    return db.peekBytes(bytes, view, 0, bytes.length) === 0 ? NO_TYPE : db.lastType;
  }

  private makeReady(database: number, key: string): void {
    const name = `${database} ${key}`;
    if (this.ready.has(name)) return;
    if (this.ready.size === 0) this.wake();
    this.ready.set(name, { database, key });
  }
}
