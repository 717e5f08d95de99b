/**
 * Draws the random positions at which eviction starts to sample a database.
 *
 * Each sampled key of a large database is a cache miss. The positions are therefore drawn several at a time, and the
 * buckets there are prefetched together (read-ahead.ts). A slot may be empty by the time its position is used.
 *
 * The positions take turns, and each continues where its last sample ended, because that table is still in the CPU's
 * caches. Consecutive samples thus stay independent, which matters when the keys of a hash tag have similar ages.
 *
 * HOT path (benchmark: --workloads evict).
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Database } from '../database.js';
import { randomSlot } from '../scan.js';

const DRAWN_AT_ONCE = 16;
/** The number of samples that follow one draw of a position. */
const TURNS = 4;
/** A database with fewer keys mostly stays in the CPU's caches. */
const PREFETCH_FROM = 16384;

export class SampleStarts {
  private readonly slots = new Int32Array(DRAWN_AT_ONCE);
  private readonly buckets = new Int32Array(DRAWN_AT_ONCE);
  /** The index of the current position. The ones before it are unused. */
  private current = 0;
  private turnsLeft = 0;

  constructor(private readonly db: Database) {}

  get slot(): number {
    return this.slots[this.current];
  }

  /** The index of the first bucket to sample in `slot`. */
  get bucket(): number {
    return this.buckets[this.current];
  }

  /** Moves to the next position, at which about `samples` keys will be read. The database must not be empty. */
  next(samples: number): void {
    const { db } = this;
    const isLarge = db.size >= PREFETCH_FROM;
    if (isLarge && this.current > 0) return void this.current--;
    if (!isLarge) {
      this.current = this.turnsLeft = 0;
      return this.draw(0);
    }
    this.current = DRAWN_AT_ONCE - 1;
    for (let k = 0; k < DRAWN_AT_ONCE; k++) {
      if (this.turnsLeft === 0) this.draw(k);
      this.addBuckets(k, samples);
    }
    this.turnsLeft = (this.turnsLeft || TURNS) - 1;
    db.engine.ahead.run();
  }

  /** Moves the current position to the first bucket that its sample has not read. */
  continueAt(slot: number, bucket: number): void {
    this.slots[this.current] = slot;
    this.buckets[this.current] = bucket;
  }

  private draw(k: number): void {
    const { db } = this;
    this.slots[k] = randomSlot(db);
    this.buckets[k] = Math.floor(db.engine.random() * db.engine.tables.bucketCount(db.slotTable(this.slots[k])));
  }

  /** Prefetches the buckets that hold about `keys` keys, from position `k` into the next slot. */
  private addBuckets(k: number, keys: number): void {
    const { db } = this;
    const { tables, ahead } = db.engine;
    const end = Math.min(this.slots[k] + 2, SLOT_COUNT);
    for (let slot = this.slots[k], bucket = this.buckets[k]; slot < end; slot++, bucket = 0) {
      const t = db.slotTable(slot);
      const n = tables.bucketCount(t);
      const keysPerBucket = tables.count(t) / n;
      // The index of a bucket is also a hash that belongs in that bucket.
      for (; bucket < n && keys >= 0; keys -= keysPerBucket) ahead.add(t, bucket++, false);
    }
  }
}
