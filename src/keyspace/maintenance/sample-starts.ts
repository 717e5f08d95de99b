/**
 * Draws the random positions at which eviction starts to sample a database.
 *
 * Each sampled key of a large database is a cache miss. The positions are therefore drawn several at a time, and the
 * buckets there are prefetched together (read-ahead.ts). A slot may be empty by the time its position is used.
 *
 * The positions take turns, and each continues where its last sample ended, because that table is still in the CPU's
 * caches. Consecutive samples thus stay independent, which matters when the keys of a hash tag have similar ages.
 * Every position yields the same number of keys before it is drawn again, so no slot gets more than its share.
 *
 * HOT path (benchmark: --workloads evict).
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Database } from '../database.js';
import { randomSlot } from '../scan.js';

const DRAWN_AT_ONCE = 16;
/** The number of keys that are sampled from one position. */
const QUOTA = 32;
/**
 * A slot counts as crowded if it holds more than this fraction of all keys. In a large database, this happens only when
 * many keys share a hash tag.
 */
const CROWDED_SHARE = 1 / 1024;

/** Keys that share a hash tag may have very similar ages or TTLs, so a crowded slot gives one bucket per turn. */
export function isCrowded(db: Database, slot: number): boolean {
  return db.keysInSlot(slot) > db.size * CROWDED_SHARE;
}

export class SampleStarts {
  private readonly slots = new Int32Array(DRAWN_AT_ONCE);
  private readonly buckets = new Int32Array(DRAWN_AT_ONCE);
  private readonly quotas = new Int32Array(DRAWN_AT_ONCE);
  /** The index of the current position. The ones before it are unused. */
  private current = 0;

  constructor(private readonly db: Database) {}

  get slot(): number {
    return this.slots[this.current];
  }

  /** The index of the first bucket to sample in `slot`. */
  get bucket(): number {
    return this.buckets[this.current];
  }

  /** The number of keys that the current position has yet to yield. */
  get quota(): number {
    return this.quotas[this.current];
  }

  /** Moves to the next position, at which about `samples` keys will be read. The database must not be empty. */
  next(samples: number): void {
    const { db } = this;
    if (this.current > 0) return void this.current--;
    this.current = DRAWN_AT_ONCE - 1;
    for (let k = 0; k < DRAWN_AT_ONCE; k++) {
      if (this.quotas[k] <= 0) this.draw(k);
      this.addBuckets(k, isCrowded(db, this.slots[k]) ? 1 : samples);
    }
    db.engine.ahead.run();
  }

  /** Moves the current position to the first bucket that its sample of `seen` keys has not read. */
  continueAt(slot: number, bucket: number, seen: number): void {
    this.quotas[this.current] -= seen;
    this.slots[this.current] = slot;
    this.buckets[this.current] = bucket;
  }

  private draw(k: number): void {
    const { db } = this;
    this.quotas[k] = QUOTA;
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
