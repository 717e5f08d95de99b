/**
 * The keys that a snapshot still has to emit: one bit of each entry, and a walk that meets all whose bit says so.
 *
 *   begin    every database turns its mark over: what it held is unmarked now, and nothing was written for that
 *   running  emitted ─▶ marked.  A new key is marked when it is linked: it is not part of that moment.
 *            About to be changed, removed, moved, and unmarked ─▶ the guard emits it first.
 *   end      all are marked again: ready for the next begin. After an abort the walk is continued, in slices, by
 *            `Engine.sweepSome`, and marks what is left.
 *
 * Why the walk misses nothing: a key that is unmarked was in its table, with the same hash, all the time since the
 * beginning. For taking an entry out of a table asks the guard first, and an entry that takes its place inherits its
 * mark. For keys that stay all the time the reverse-binary cursor holds (slot-table.ts), however the table splits and
 * merges its buckets meanwhile. A key that is met twice is marked the second time. Databases are known by the index
 * that they had at the beginning, which goes with their keys when SWAPDB or a flush exchanges them.
 *
 * After an abort no guard is needed: an entry that moves to another key, and so maybe behind the walk, is linked as a
 * new one.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import { cursorBehind, halfOf } from './types/structures/buckets.js';
import { NO_SNAPSHOT, type Database } from './keyspace.js';
import type { Engine } from './engine.js';
import { EMITTED, type Kind, META, NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import { nextSlot } from './scan.js';

/** Places of a table's cursor that are taken in one step, each with one or two buckets. */
const STRETCH = 128;
/** The last word of an entry of 64 bytes, which mostly lies in a second line of the cache. */
const LAST_WORD = 15;

/** The progress of a snapshot. */
export interface SnapshotProgress {
  readonly keys: number;
  readonly keysAtBegin: number;
  /** Keys that were emitted because they were about to be changed. */
  readonly keysAhead: number;
  /** The highest `heldBytes` so far. */
  readonly peakBytes: number;
}

/** A running snapshot, as the keyspace sees it. */
export interface SnapshotGuard {
  /** Bytes held outside of the arena: keys that were written and wait to be taken. */
  readonly heldBytes: number;
  readonly progress: SnapshotProgress;
  /** Emits a key that is about to be changed, if it has not been yet. The entry stays where it is. */
  willChange(db: Database, e: number): void;
  /** Called when the record of a collection has moved. */
  recordMoved(from: number, to: number): void;
  /** Asked before an entry that is in no table is freed. True where the guard still needs it, and frees it later. */
  keeps(e: number, kind: Kind, record: number): boolean;
}

/**
 * A place among all keys, which moves on by stretches of buckets. Their chains are followed side by side, so that the
 * CPU waits for many entries at once (read-ahead.ts). HOT. bench: saving
 */
export class MarkWalk {
  /** Entries of the last stretch that the snapshot has not written yet. Good until the next write. */
  readonly found: number[] = [];
  /** The number of those: an array that is emptied would be allocated again for each stretch. */
  foundCount = 0;
  /** The number of places that the last stretch had: a measure of its work. */
  placeCount = 0;
  /** Keeps the loads from being optimised away. */
  touched = 0;
  /** The database of that stretch, and the index it had at the beginning. */
  database: Database;
  index = 0;
  private slot = -1;
  private place = 0;
  private lastSlot = -1;
  private lastPlace = 0;
  /** The entry that each chain of the stretch has come to. */
  private readonly chains = new Int32Array(2 * STRETCH);

  constructor(private readonly engine: Engine) {
    this.database = engine.database(0);
  }

  /** Moves on to the next stretch; false where there is none any more. */
  next(): boolean {
    this.foundCount = 0;
    while (!this.isOnKeys()) if (!this.nextDatabase()) return false;
    const { database, slot } = this;
    this.lastSlot = slot;
    this.lastPlace = this.place;
    let left = this.takeHeads(database.slotTable(slot));
    while (left > 0) left = this.followChains(left);
    if (this.place === 0) this.slot = nextSlot(database, slot);
    return true;
  }

  /** Moves the place over a stretch of table t; returns the number of its buckets that have entries. */
  private takeHeads(t: number): number {
    const { chains } = this;
    const { tables } = this.engine;
    const n = tables.bucketCount(t);
    const half = halfOf(n);
    let { place } = this;
    let count = 0;
    let places = 0;
    do {
      for (let b = place & (half - 1); b < n; b += half) count += +((chains[count] = tables.bucketHead(t, b)) !== NONE);
      place = cursorBehind(place, half);
    } while (++places < STRETCH && place !== 0);
    this.place = place;
    this.placeCount = places;
    return count;
  }

  /** Takes one entry of each chain; returns the number of chains that go on. */
  private followChains(count: number): number {
    const { chains, found } = this;
    const { i32 } = this.engine.arena;
    const { mark } = this.database;
    let touched = 0;
    // No branch depends on what is loaded: a wrong guess would throw away the loads that are in flight.
    for (let k = 0; k < count; k++) {
      const w = i32[chains[k] >>> SEG_SHIFT];
      const i = (chains[k] & SEG_MASK) << 1;
      touched ^= w[i + NEXT] ^ w[Math.min(i + LAST_WORD, w.length - 1)];
    }
    this.touched = touched;
    let { foundCount } = this;
    let left = 0;
    for (let k = 0; k < count; k++) {
      const e = chains[k];
      const w = i32[e >>> SEG_SHIFT];
      const i = (e & SEG_MASK) << 1;
      found[foundCount] = e;
      foundCount += +((w[i + META] & EMITTED) !== mark);
      left += +((chains[left] = w[i + NEXT]) !== NONE);
    }
    this.foundCount = foundCount;
    return left;
  }

  /** Makes the next step meet the same stretch again: not everything in it could be emitted. */
  stay(): void {
    this.slot = this.lastSlot;
    this.place = this.lastPlace;
  }

  /** Whether the place is in a slot with keys, if need be in a later one. */
  private isOnKeys(): boolean {
    if (this.database.snapshotIndex !== this.index) {
      const holder = this.engine.holderOf(this.index);
      if (holder === null) return false;
      this.database = holder;
    }
    if (this.slot >= 0 && this.slot < SLOT_COUNT && this.database.keysInSlot(this.slot) > 0) return true;
    if (this.slot < SLOT_COUNT) this.slot = nextSlot(this.database, this.slot);
    this.place = 0;
    return this.slot < SLOT_COUNT;
  }

  private nextDatabase(): boolean {
    const { lazyFree } = this.engine;
    if (this.database.snapshotIndex === this.index) this.database.snapshotIndex = NO_SNAPSHOT;
    if (lazyFree.retired.hasWork) lazyFree.onWork();
    if (this.index + 1 >= this.engine.databaseCount) return false;
    this.index++;
    this.slot = -1;
    this.place = 0;
    return true;
  }
}
