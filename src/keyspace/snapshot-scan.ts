/**
 * Tracks the keys that a snapshot has not yet emitted (serialized). Each entry has one mark bit, and a scan finds the
 * unmarked entries.
 *
 *   start     Every database flips its `mark`, which unmarks all its keys without writing to them.
 *   running   An emitted key is marked. A new key is marked when it is linked, as it is not part of the snapshot.
 *             Before an unmarked key is modified, deleted or moved, the guard emits it.
 *   end       All keys are marked again. After an abort, `Engine.sweepSome` continues the scan to mark the rest.
 *
 * The scan misses no key. Unlinking an entry notifies the guard first, and a replacement entry inherits the mark, so an
 * unmarked key has been in its table since the start. The reverse-binary cursor (slot-table.ts) returns every such key
 * however buckets split and merge. A key that is visited twice is already marked the second time. A database is
 * identified by its index at the start, which follows its keys through SWAPDB and flushes. Trimmed slots move to
 * further databases with that index, which are scanned one after another.
 *
 * The sweep after an abort needs no guard: a value that moves to another key is linked as a new, marked entry.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import { nextCursor, halfOf } from './buckets.js';
import { NO_SNAPSHOT, type Database } from './database.js';
import type { Engine } from './engine.js';
import { EMITTED, type Kind, META, NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import { nextSlot } from './scan.js';

/** The number of cursor positions per step. Each covers one or two buckets. */
const BATCH = 128;
/**
 * The index of the last word of a 64-byte entry. It is prefetched too, because it is usually in a second cache line.
 */
const LAST_WORD = 15;

export interface SnapshotProgress {
  readonly keys: number;
  readonly keysAtBegin: number;
  /** The number of keys emitted ahead of the scan because they were about to be modified. */
  readonly keysAhead: number;
  /** The peak value of `SnapshotGuard.heldBytes`. */
  readonly peakBytes: number;
}

/** The interface through which the keyspace notifies a running snapshot of changes. */
export interface SnapshotGuard {
  /** Bytes buffered outside the arena: keys that have been serialized but not yet consumed. */
  readonly heldBytes: number;
  readonly progress: SnapshotProgress;
  /** Emits a key that is about to be modified, unless it was emitted already. The entry does not move. */
  willChange(db: Database, e: number): void;
  /** True if the snapshot is still reading this string after `willChange`. */
  isOpenString(e: number): boolean;
  /** Called after `willChange`, before the bytes [from, to) of a string of any size are overwritten in place. */
  willOverwrite(e: number, from: number, to: number): void;
  /** Called when a collection's record (see entry.ts) has moved from address `from` to address `to`. */
  recordMoved(from: number, to: number): void;
  /**
   * Called before an unlinked entry is freed. Returns true if the guard still needs the entry and will free it later.
   */
  keeps(e: number, kind: Kind, record: number): boolean;
}

/**
 * A cursor over all keys that advances by batches of buckets. The chains of a batch are followed in parallel, so that
 * the CPU overlaps their cache misses (read-ahead.ts).
 *
 * HOT path (benchmark: saving).
 */
export class SnapshotScan {
  /** The entries of the last batch that the snapshot has not emitted yet. Valid until the next write. */
  readonly found: number[] = [];
  /**
   * The number of valid elements in `found`. The array is not truncated, because that would reallocate it for every
   * batch.
   */
  foundCount = 0;
  /** The number of cursor positions in the last batch, as a measure of its cost. */
  positionCount = 0;
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  touched = 0;
  /** `database` holds the keys of the last batch. `index` is the number that database had when the snapshot started. */
  database: Database;
  index = 0;
  private slot = -1;
  private cursor = 0;
  /** The first table of the database that `slot` and `cursor` refer to. SWAPDB and flushes do not change it. */
  private firstTable = NONE;
  private lastSlot = -1;
  private lastCursor = 0;
  /** The current entry of each chain in the batch. */
  private readonly chains = new Int32Array(2 * BATCH);

  constructor(private readonly engine: Engine) {
    this.database = engine.database(0);
  }

  /** Advances to the next batch. Returns false at the end. */
  next(): boolean {
    this.foundCount = 0;
    while (!this.seekKeys()) if (!this.nextDatabase()) return false;
    const { database, slot } = this;
    this.lastSlot = slot;
    this.lastCursor = this.cursor;
    let left = this.takeHeads(database.slotTable(slot));
    while (left > 0) left = this.followChains(left);
    if (this.cursor === 0) this.slot = nextSlot(database, slot);
    return true;
  }

  /**
   * Advances the cursor by one batch in table `t`, and stores the first entry of each non-empty bucket in `chains`.
   * Returns the number of entries stored.
   */
  private takeHeads(t: number): number {
    const { chains } = this;
    const { tables } = this.engine;
    const n = tables.bucketCount(t);
    const half = halfOf(n);
    let { cursor } = this;
    let count = 0;
    let positions = 0;
    do {
      for (let b = cursor & (half - 1); b < n; b += half)
        count += +((chains[count] = tables.bucketHead(t, b)) !== NONE);
      cursor = nextCursor(cursor, half);
    } while (++positions < BATCH && cursor !== 0);
    this.cursor = cursor;
    this.positionCount = positions;
    return count;
  }

  /**
   * Adds the current entry of each chain to `found` if the entry is unmarked, then advances the chain. Returns the
   * number of chains that have more entries.
   */
  private followChains(count: number): number {
    const { chains, found } = this;
    const { i32 } = this.engine.arena;
    const { mark } = this.database;
    let touched = 0;
    // Avoid branching on the loaded values. A mispredicted branch would cancel the memory loads that are in progress.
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

  /** Moves the cursor back to the start of the last batch. Used when only some keys of the batch could be emitted. */
  rewind(): void {
    this.slot = this.lastSlot;
    this.cursor = this.lastCursor;
  }

  /** Moves to the next slot with keys if the current one has none. Returns false at the end of the database. */
  private seekKeys(): boolean {
    if (this.database.snapshotIndex !== this.index) {
      const holder = this.engine.holderOf(this.index);
      if (holder === null) return false;
      this.database = holder;
      if (holder.slotTable(0) !== this.firstTable) this.slot = -1;
    }
    this.firstTable = this.database.slotTable(0);
    if (this.slot >= 0 && this.slot < SLOT_COUNT && this.database.keysInSlot(this.slot) > 0) return true;
    if (this.slot < SLOT_COUNT) this.slot = nextSlot(this.database, this.slot);
    this.cursor = 0;
    return this.slot < SLOT_COUNT;
  }

  private nextDatabase(): boolean {
    const { lazyFree } = this.engine;
    if (this.database.snapshotIndex === this.index) this.database.snapshotIndex = NO_SNAPSHOT;
    if (lazyFree.flushed.hasWork) lazyFree.onWork();
    if (this.engine.holderOf(this.index) === null) {
      if (this.index + 1 >= this.engine.databaseCount) return false;
      this.index++;
    }
    this.slot = -1;
    this.cursor = 0;
    return true;
  }
}
