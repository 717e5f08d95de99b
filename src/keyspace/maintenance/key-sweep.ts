/**
 * Samples the keys of a large database for eviction, by sweeping its hash tables like the hands of a clock.
 *
 *   slots   │ 0 │ 1 │ 2 │            3 (a hash tag)            │ 4 │ … │ 16383 │
 *   hands     ▲──▸        ▲──▸        ▲──▸        ▲──▸        ▲──▸        ▲──▸       equally many keys apart
 *
 * A sweep meets every key at regular intervals, whereas random samples miss some stale keys for a long time. Keys with
 * one hash tag often have similar ages, so a batch mixes the keys of many hands. The entries of a batch are loaded
 * together, so that their cache misses overlap (read-ahead.ts).
 *
 * An eviction still needs all of its `maxmemory-samples`. With three keys instead of five, the hit rate under scans
 * falls below that of random samples.
 *
 * HOT path (benchmark: --parts everyday). A position is a slot plus a fraction of that slot's buckets.
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { type Database, GROUP_SHIFT } from '../database.js';
import { HASH, NEXT, NONE, SEG_MASK, SEG_SHIFT } from '../entry.js';
import { nextSlot } from '../scan.js';
import type { EvictionPool } from './eviction-pool.js';

const HANDS = 32;
const KEYS_PER_HAND = 8;
/** Buckets hold varying numbers of keys. The excess of a larger batch waits for the next hand. */
const MAX_BATCH = 2 * HANDS * KEYS_PER_HAND;
/** Writes change the distances between the hands. */
const BATCHES_PER_SPACING = 16;
/** Steps of this share of a circle spread most evenly over it. */
const GOLDEN_SECTION = 0.382;

export interface Ranking {
  stalenessOf(db: Database, e: number): number;
}

export class KeySweep {
  private readonly hands = new Float64Array(HANDS);
  private batchesUntilSpacing = 0;
  /** The batch, in parallel arrays. A key may be deleted before its turn, so its entry is read only by `refill`. */
  private readonly entries = new Int32Array(MAX_BATCH);
  private readonly slots = new Int32Array(MAX_BATCH);
  private readonly hashes = new Int32Array(MAX_BATCH);
  private readonly staleness = new Float64Array(MAX_BATCH);
  private readonly prefetched = new Int32Array(MAX_BATCH);
  private count = 0;
  /** The batch is consumed in steps that are coprime to `count`, which mixes the hands and skips no key. */
  private stride = 0;
  private current = 0;
  private left = 0;

  constructor(
    private readonly db: Database,
    private readonly ranking: Ranking,
  ) {}

  /** Offers the next `samples` keys to the pool. The database must not be empty. */
  sample(pool: EvictionPool, samples: number): void {
    for (let n = 0; n < samples; n++) {
      while (this.left === 0) this.refill();
      this.left--;
      const back = this.current - this.stride;
      const k = (this.current = back + (this.count & (back >> 31))); // modulo `count`
      if (pool.accepts(this.staleness[k]))
        pool.add(this.staleness[k], this.db.index, this.slots[k], this.hashes[k], this.entries[k]);
    }
  }

  private refill(): void {
    if (--this.batchesUntilSpacing < 0) this.spaceHands();
    this.count = this.current = 0;
    this.prefetchBuckets();
    for (let hand = 0; hand < HANDS; hand++) this.advance(hand);
    for (let from = 0; from < this.count; ) from = this.readEntries(from);
    this.left = this.count;
    this.stride = Math.ceil(this.count * GOLDEN_SECTION);
    while (greatestCommonDivisor(this.count, this.stride) !== 1) this.stride++;
  }

  /** Most hands cross into the next slot, whose buckets are in another block. */
  private prefetchBuckets(): void {
    const { db, hands, prefetched } = this;
    const { tables, ahead } = db.engine;
    for (let hand = 0; hand < HANDS; hand++)
      prefetched[hand] = tables.bucketAddress(db.slotTable(((hands[hand] | 0) + 1) % SLOT_COUNT), 0);
    ahead.load(prefetched, HANDS);
  }

  /** Moves a hand over the buckets that hold KEYS_PER_HAND keys on average, and adds their first entries. */
  private advance(hand: number): void {
    const { db } = this;
    let slot = this.hands[hand] | 0;
    let from = this.hands[hand] - slot;
    for (let wanted = KEYS_PER_HAND; ; from = 0, slot = nextSlot(db, slot) % SLOT_COUNT) {
      const keys = db.keysInSlot(slot);
      if (keys === 0) continue;
      const to = from + wanted / keys;
      this.addBuckets(slot, from, to < 1 ? to : 1);
      if (slot + to < slot + 1) {
        this.hands[hand] = slot + to;
        return;
      }
      wanted = Math.max(0, (to - 1) * keys);
    }
  }

  private addBuckets(slot: number, from: number, to: number): void {
    const { db, entries, slots } = this;
    const { tables, arena } = db.engine;
    const t = db.slotTable(slot);
    const buckets = tables.bucketCount(t);
    const first = tables.bucketAddress(t, 0);
    const w = arena.i32[first >>> SEG_SHIFT];
    const base = (first & SEG_MASK) << 1;
    const end = base + ((to * buckets) | 0);
    let { count } = this;
    for (let i = base + ((from * buckets) | 0); i < end && count < MAX_BATCH; i++) {
      slots[count] = slot;
      count += countOf((entries[count] = w[i]));
    }
    this.count = count;
  }

  /** Ranks the entries from index `from` on, and appends their successors. Returns the index of the first successor. */
  private readEntries(from: number): number {
    const { db, entries, slots, hashes, staleness, prefetched, ranking, count: to } = this;
    const { i32 } = db.arena;
    for (let k = from; k < to; k++) prefetched[k - from] = entries[k];
    db.engine.ahead.load(prefetched, to - from);
    let count = to;
    for (let k = from; k < to; k++) {
      const e = entries[k];
      const w = i32[e >>> SEG_SHIFT];
      const i = (e & SEG_MASK) << 1;
      hashes[k] = w[i + HASH];
      staleness[k] = ranking.stalenessOf(db, e);
      if (count === MAX_BATCH) continue;
      slots[count] = slots[k];
      count += countOf((entries[count] = w[i + NEXT]));
    }
    this.count = count;
    return to;
  }

  /** The first hand keeps its position, so it passes every bucket in time. */
  private spaceHands(): void {
    const { db, hands } = this;
    this.batchesUntilSpacing = BATCHES_PER_SPACING;
    let slot = hands[0] | 0;
    let rank = Math.floor((hands[0] - slot) * db.keysInSlot(slot));
    for (let hand = 1; hand < HANDS; hand++) {
      rank += Math.floor(db.size / HANDS);
      while (rank >= db.keysInSlot(slot)) {
        const group = slot >> GROUP_SHIFT;
        const skipsGroup = slot === group << GROUP_SHIFT && rank >= db.groups[group];
        rank -= skipsGroup ? db.groups[group] : db.keysInSlot(slot);
        slot = (slot + (skipsGroup ? 1 << GROUP_SHIFT : 1)) % SLOT_COUNT;
      }
      hands[hand] = slot + rank / db.keysInSlot(slot);
    }
  }
}

/** Returns 0 for NONE and 1 for an entry. A branch would often be mispredicted. */
function countOf(e: number): number {
  return (e | (NONE - e)) >>> 31;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
