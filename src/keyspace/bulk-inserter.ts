/**
 * Inserts entries into a database in batches, to speed up loading.
 *
 *   hash all keys ─▶ load all bucket heads, and buckets about to split ─▶ follow their chains ─▶ insert each
 *
 * As in read-ahead.ts, the CPU overlaps the memory loads of one stage, so the insertions hit the cache. This halves the
 * time to load two million keys.
 *
 * HOT path. Variables: `e` is the address of an entry that is not yet in a table. The inserter owns each entry from
 * `add` until `flush`.
 */
import { SLOT_COUNT } from '../slots/slot-set.js';
import type { Engine } from './engine.js';
import { NEXT, NONE, SEG_MASK, SEG_SHIFT } from './entry.js';
import type { Database } from './database.js';

const BATCH = 64;
/** A table gets at most this many buckets per key in advance, because the keys may be skewed or their number wrong. */
const MAX_BUCKETS_PER_KEY = 8;

export class BulkInserter {
  /** The entry with a duplicate key that made `flush` fail. It was not inserted and belongs to the caller. */
  duplicate = NONE;
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  sum = 0;
  private db: Database | null = null;
  private readonly entries = new Int32Array(BATCH);
  private readonly hashes = new Int32Array(BATCH);
  private readonly slots = new Int32Array(BATCH);
  private readonly at = new Int32Array(BATCH * 2);
  private count = 0;
  private expectedPerSlot = 0;

  constructor(private readonly engine: Engine) {}

  /** Announces the size of the database. Tables then grow early, while a split has few entries to fetch from memory. */
  expect(keys: number): void {
    this.expectedPerSlot = Math.floor(keys / SLOT_COUNT);
  }

  /**
   * Queues an entry for insertion and takes ownership of it. Returns false if the previous batch had to be flushed and
   * contained a duplicate key.
   */
  add(db: Database, e: number): boolean {
    const { hasher } = this.engine;
    const ok = (db === this.db && this.count < BATCH) || this.flush();
    this.db = db;
    const i = this.count++;
    this.entries[i] = e;
    this.hashes[i] = hasher.hash(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
    this.slots[i] = hasher.slot;
    return ok;
  }

  /** Inserts the pending entries. Stops at a duplicate key, sets `duplicate` and returns false. */
  flush(): boolean {
    const { db, count } = this;
    this.count = 0;
    if (db === null || count === 0) return true;
    this.touch(db, count);
    for (let i = 0; i < count; i++) {
      if (db.insertAt(this.entries[i], this.hashes[i], this.slots[i])) continue;
      this.duplicate = this.entries[i];
      for (let k = i + 1; k < count; k++) db.release(this.entries[k]);
      return false;
    }
    return true;
  }

  private touch(db: Database, count: number): void {
    const { at, hashes, slots } = this;
    const { tables, arena } = this.engine;
    if (db.size === 0) return;
    const { i32 } = arena;
    for (let i = 0; i < count; i++) at[i] = db.slotTable(slots[i]);
    this.prefetch(count);
    for (let i = 0; i < count; i++) {
      this.growEarly(at[i]);
      at[i] = tables.bucketAddress(at[i], hashes[i]) || at[i];
    }
    this.prefetch(count);
    for (let i = 0; i < count; i++) {
      const t = db.slotTable(slots[i]);
      at[i] = tables.firstOf(t, hashes[i]);
      at[i + count] = tables.nextSplit(t);
    }
    let left = 0;
    for (let i = 0; i < 2 * count; i++) left += +((at[left] = at[i]) !== NONE);
    while (left > 0) {
      this.prefetch(left);
      const chains = left;
      left = 0;
      for (let i = 0; i < chains; i++)
        left += +((at[left] = i32[at[i] >>> SEG_SHIFT][((at[i] & SEG_MASK) << 1) + NEXT]) !== NONE);
    }
  }

  /** Loads the first `count` addresses in `at`. A loop this short lets the CPU have many loads in progress. */
  private prefetch(count: number): void {
    const { at } = this;
    const { i32 } = this.engine.arena;
    let sum = 0;
    for (let i = 0; i < count; i++) sum ^= i32[at[i] >>> SEG_SHIFT][(at[i] & SEG_MASK) << 1];
    this.sum = sum;
  }

  private growEarly(t: number): void {
    const { tables } = this.engine;
    const keys = tables.count(t);
    if (keys >= this.expectedPerSlot || keys < tables.bucketCount(t)) return;
    tables.growTo(t, Math.min(this.expectedPerSlot, keys * MAX_BUCKETS_PER_KEY));
  }

  /** Frees the entries that were added but not flushed. */
  abandon(): void {
    for (let i = 0; i < this.count; i++) this.db?.release(this.entries[i]);
    this.count = 0;
  }
}
