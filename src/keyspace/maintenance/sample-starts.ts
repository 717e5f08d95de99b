/**
 * Draws the random positions at which eviction starts to sample a database.
 *
 * Each sampled key of a large database is a cache miss. The positions are therefore drawn several at a time, and the
 * buckets there are prefetched together (read-ahead.ts). A slot may be empty by the time its position is used.
 *
 * HOT path (benchmark: --workloads evict).
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Database } from '../database.js';
import { randomSlot } from '../scan.js';

const DRAWN_AT_ONCE = 16;
/** A database with fewer keys mostly stays in the CPU's caches. */
const PREFETCH_FROM = 16384;

export class SampleStarts {
  private readonly slots = new Int32Array(DRAWN_AT_ONCE);
  private readonly fractions = new Float64Array(DRAWN_AT_ONCE);
  /** The index of the current position. The ones before it are unused. */
  private current = 0;

  constructor(private readonly db: Database) {}

  get slot(): number {
    return this.slots[this.current];
  }

  /** The index of the first bucket to sample in `slot`. */
  get bucket(): number {
    return this.bucketAt(this.current);
  }

  /** Moves to the next position, at which about `samples` keys will be read. The database must not be empty. */
  next(samples: number): void {
    const { db } = this;
    const isLarge = db.size >= PREFETCH_FROM;
    if (isLarge && this.current > 0) return void this.current--;
    this.current = isLarge ? DRAWN_AT_ONCE - 1 : 0;
    for (let k = 0; k <= this.current; k++) {
      this.slots[k] = randomSlot(db);
      this.fractions[k] = db.engine.random();
      if (isLarge) this.addBuckets(k, samples);
    }
    if (isLarge) db.engine.ahead.run();
  }

  private bucketAt(k: number): number {
    return Math.floor(this.fractions[k] * this.db.engine.tables.bucketCount(this.db.slotTable(this.slots[k])));
  }

  /** Prefetches the buckets that hold about `keys` keys, from position `k` into the next slot. */
  private addBuckets(k: number, keys: number): void {
    const { db } = this;
    const { tables, ahead } = db.engine;
    const end = Math.min(this.slots[k] + 2, SLOT_COUNT);
    for (let slot = this.slots[k], bucket = this.bucketAt(k); slot < end; slot++, bucket = 0) {
      const t = db.slotTable(slot);
      const n = tables.bucketCount(t);
      const keysPerBucket = tables.count(t) / n;
      // The index of a bucket is also a hash that belongs in that bucket.
      for (; bucket < n && keys >= 0; keys -= keysPerBucket) ahead.add(t, bucket++, false);
    }
  }
}
