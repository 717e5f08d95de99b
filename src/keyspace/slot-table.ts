/**
 * Hash tables in the arena. Each of the 16,384 cluster slots has one, as does each large set, hash and sorted set.
 * There is no JavaScript object per key.
 *
 *   table record (16 bytes, anywhere in the arena)
 *   | buckets (address) | n buckets | count | capacity of the bucket array |
 *        |
 *        v   buckets: int32[n]          entry: see entry.ts
 *   | e | 0 | e | e | 0 | ...           its `next` is the next entry of the same bucket, or 0
 *
 * Tables use linear hashing: an insert above load factor 1 splits exactly one bucket, and a delete below load factor
 * 1/4 merges buckets back. There is no rehashing pause, no second table and no half-empty bucket array. With 2^L <= n <
 * 2^(L+1), the bucket index is `hash & (2^(L+1)-1)`, minus 2^L if that bucket does not exist yet. SCAN's reverse-binary
 * cursor runs over 2^L buckets and visits both v and v + 2^L, so it keeps Redis' guarantees while the table grows and
 * shrinks.
 *
 * A load factor of 2 would save 1.6 bytes per key, and make lookups up to 16% slower. One of 1/2 would gain 5% for
 * MGET, but filling a table would take a third longer.
 *
 * HOT path (benchmarks: SET, SADD). Variables: `t` is the address of a table record, and `e` is the address of an
 * entry, or 0 for none. `tw`, `bw` and `w` are the word arrays of the segments that hold the table, the buckets and the
 * entry. `ti`, `bi` and `i` are the corresponding word indexes. Addresses are valid until the next write.
 */
import { NATIVE_COMPARE_FROM, sameBytes, sameLongBytes } from '../base/bytes.js';
import type { Arena } from './arena.js';
import { bucketOf, nextCursor, halfOf } from './buckets.js';
import {
  HASH,
  keyStart,
  KIND_MASK,
  KIND_SHIFT,
  LENS,
  LONG,
  LONG_BYTES,
  LONG_KEY,
  META,
  NEXT,
  RECORD_BYTES,
  SEG_MASK,
  SEG_SHIFT,
} from './entry.js';
import type { Mover } from './memory/mover.js';

const T_BUCKETS = 0;
const T_N = 1;
const T_COUNT = 2;
const T_CAP = 3;
const MIN_BUCKETS = 4;
/** A table with at least this many buckets checks for available memory before it grows. */
const MANY_BUCKETS = 1 << 18;
/**
 * `random` picks one of this many positions in a bucket's chain. Longer chains are rare, and a higher value would cause
 * more retries.
 */
const RANDOM_DEPTH = 6;

export const TABLE_BYTES = 16;

export class TableOps {
  /** False after DEBUG DICT-RESIZING 0. */
  mayShrink = true;

  constructor(readonly arena: Arena) {}

  count(t: number): number {
    return this.arena.i32[t >>> SEG_SHIFT][((t & SEG_MASK) << 1) + T_COUNT];
  }

  /** Counts `rank` entries through the adjacent table records from `first` on, and returns the index of the record. */
  indexOfRank(first: number, rank: number): number {
    const tw = this.arena.i32[first >>> SEG_SHIFT];
    const start = ((first & SEG_MASK) << 1) + T_COUNT;
    let at = start;
    for (; rank >= tw[at]; at += TABLE_BYTES >> 2) rank -= tw[at];
    return (at - start) / (TABLE_BYTES >> 2);
  }

  /** The address of the 8 bytes that contain the bucket for `hash`, or 0. Used for prefetching. */
  bucketAddress(t: number, hash: number): number {
    const tw = this.arena.i32[t >>> SEG_SHIFT];
    const ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    return n === 0 ? 0 : (tw[ti + T_BUCKETS] + (bucketOf(hash, n) >> 1)) | 0;
  }

  /** The first entry in the bucket for `hash`, or 0. Used for prefetching. */
  firstOf(t: number, hash: number): number {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === 0) return 0;
    const b = tw[ti + T_BUCKETS];
    return i32[b >>> SEG_SHIFT][((b & SEG_MASK) << 1) + bucketOf(hash, n)];
  }

  /** The first entry of the bucket that the next insert will split, or 0. Used for prefetching. */
  nextSplit(t: number): number {
    const { i32 } = this.arena;
    const tw = i32[t >>> SEG_SHIFT];
    const ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === 0 || tw[ti + T_COUNT] < n) return 0;
    const b = tw[ti + T_BUCKETS];
    return i32[b >>> SEG_SHIFT][((b & SEG_MASK) << 1) + n - halfOf(n)];
  }

  /** The entry whose key equals the `len` bytes at buf[off..], or 0. */
  find(t: number, hash: number, buf: Uint8Array, view: DataView, off: number, len: number): number {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === 0) return 0;
    const b = tw[ti + T_BUCKETS];
    let e = i32[b >>> SEG_SHIFT][((b & SEG_MASK) << 1) + bucketOf(hash, n)];
    const short = len < LONG_KEY ? len : LONG_KEY;
    while (e !== 0) {
      const w = i32[e >>> SEG_SHIFT];
      const i = (e & SEG_MASK) << 1;
      if (w[i + HASH] === hash && (w[i + LENS] & 255) === short && this.sameKey(e, w[i + META], buf, view, off, len))
        return e;
      e = w[i + NEXT];
    }
    return 0;
  }

  /** Compares the key of an entry whose hash and 8-bit length field already match. */
  private sameKey(e: number, meta: number, buf: Uint8Array, view: DataView, off: number, len: number): boolean {
    const stored = this.arena.view[e >>> SEG_SHIFT];
    let a = ((e & SEG_MASK) << 3) + keyStart(meta);
    if ((meta & LONG) !== 0) {
      if (stored.getInt32(a - LONG_BYTES, true) !== len) return false;
      a += RECORD_BYTES[(meta >>> KIND_SHIFT) & KIND_MASK];
      if (len >= NATIVE_COMPARE_FROM) return sameLongBytes(stored, a, view, off, len);
    }
    if (len < 4) return sameBytes(this.arena.u8[e >>> SEG_SHIFT], a, buf, off, len);
    // The last word overlaps the previous one unless the length is a multiple of four.
    const last = len - 4;
    for (let k = 0; k < last; k += 4) if (stored.getInt32(a + k, true) !== view.getInt32(off + k, true)) return false;
    return stored.getInt32(a + last, true) === view.getInt32(off + last, true);
  }

  /** Inserts an initialized entry. Its key must not be in the table. */
  insert(t: number, e: number, hash: number): void {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const count = ++tw[ti + T_COUNT];
    if (count > tw[ti + T_N]) this.split(t);
    const b = tw[ti + T_BUCKETS];
    const bw = i32[b >>> SEG_SHIFT],
      bi = ((b & SEG_MASK) << 1) + bucketOf(hash, tw[ti + T_N]);
    const w = i32[e >>> SEG_SHIFT],
      i = (e & SEG_MASK) << 1;
    w[i + HASH] = hash;
    w[i + NEXT] = bw[bi];
    bw[bi] = e;
  }

  /** Replaces the entry `old` with `fresh`. The two addresses may be equal. */
  replace(t: number, old: number, fresh: number): void {
    const w = this.arena.i32[old >>> SEG_SHIFT],
      i = (old & SEG_MASK) << 1;
    this.relink(t, old, w[i + HASH], fresh);
    const f = this.arena.i32[fresh >>> SEG_SHIFT],
      fi = (fresh & SEG_MASK) << 1;
    f[fi + NEXT] = w[i + NEXT];
    f[fi + HASH] = w[i + HASH];
  }

  /** Unlinks an entry. The caller frees it. */
  remove(t: number, e: number): void {
    const w = this.arena.i32[e >>> SEG_SHIFT],
      i = (e & SEG_MASK) << 1;
    this.relink(t, e, w[i + HASH], w[i + NEXT]);
    const tw = this.arena.i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const count = --tw[ti + T_COUNT];
    if (count === 0) this.drop(t);
    else if (this.mayShrink)
      for (let k = 0; k < 4 && count * 4 < tw[ti + T_N] && tw[ti + T_N] > MIN_BUCKETS; k++) this.merge(t);
  }

  private relink(t: number, e: number, hash: number, to: number): void {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const b = tw[ti + T_BUCKETS];
    let w = i32[b >>> SEG_SHIFT],
      i = ((b & SEG_MASK) << 1) + bucketOf(hash, tw[ti + T_N]);
    while (w[i] !== e) {
      // NEXT is word 0 of an entry, so the same code can follow a bucket head or an entry's link.
      const x = w[i];
      w = i32[x >>> SEG_SHIFT];
      i = (x & SEG_MASK) << 1;
    }
    w[i] = to;
  }

  /** Frees a table's bucket array and resets the table to empty. Does not free the entries. */
  drop(t: number): void {
    const tw = this.arena.i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    if (tw[ti + T_N] !== 0) this.arena.free(tw[ti + T_BUCKETS]);
    tw[ti + T_BUCKETS] = tw[ti + T_N] = tw[ti + T_CAP] = tw[ti + T_COUNT] = 0;
  }

  /** Adds buckets to a table that is not empty until it has `n`. */
  growTo(t: number, n: number): void {
    for (let left = n - this.bucketCount(t); left > 0; left--) this.split(t);
  }

  /** Adds one bucket. The entries that now hash to it are moved there from the bucket that is being split. */
  private split(t: number): void {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === tw[ti + T_CAP] && !this.growBuckets(t)) return;
    if (n === 0) return;
    const b = tw[ti + T_BUCKETS];
    const bw = i32[b >>> SEG_SHIFT],
      bi = (b & SEG_MASK) << 1;
    const half = halfOf(n);
    let e = bw[bi + n - half],
      stay = 0,
      move = 0;
    while (e !== 0) {
      const w = i32[e >>> SEG_SHIFT],
        i = (e & SEG_MASK) << 1;
      const next = w[i + NEXT];
      if ((w[i + HASH] & half) !== 0) {
        w[i + NEXT] = move;
        move = e;
      } else {
        w[i + NEXT] = stay;
        stay = e;
      }
      e = next;
    }
    bw[bi + n - half] = stay;
    bw[bi + n] = move;
    tw[ti + T_N] = n + 1;
  }

  /** Grows the bucket array. Returns false if there is no memory, in which case the chains just get longer. */
  private growBuckets(t: number): boolean {
    const arena = this.arena;
    const tw = arena.i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === 0) {
      const fresh = arena.alloc(MIN_BUCKETS * 4);
      const at = (fresh & SEG_MASK) << 1;
      arena.i32[fresh >>> SEG_SHIFT].fill(0, at, at + MIN_BUCKETS);
      tw[ti + T_BUCKETS] = fresh;
      tw[ti + T_N] = tw[ti + T_CAP] = MIN_BUCKETS;
      return true;
    }
    if (n >= MANY_BUCKETS && !arena.canAllocate(n * 5)) return false;
    const fresh = arena.realloc(tw[ti + T_BUCKETS], n < 64 ? n * 8 : n * 5, n * 4);
    tw[ti + T_BUCKETS] = fresh;
    tw[ti + T_CAP] = arena.capacity(fresh) >>> 2;
    return true;
  }

  /** Removes the last bucket and moves its entries back to the bucket that it was split from. */
  private merge(t: number): void {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N] - 1;
    const b = tw[ti + T_BUCKETS];
    const bw = i32[b >>> SEG_SHIFT],
      bi = (b & SEG_MASK) << 1;
    const buddy = bi + n - halfOf(n);
    const chain = bw[bi + n];
    if (chain !== 0) {
      let e = chain;
      for (;;) {
        const w = i32[e >>> SEG_SHIFT],
          i = (e & SEG_MASK) << 1;
        if (w[i + NEXT] === 0) {
          w[i + NEXT] = bw[buddy];
          break;
        }
        e = w[i + NEXT];
      }
      bw[buddy] = chain;
    }
    tw[ti + T_N] = n;
    if (n * 4 < tw[ti + T_CAP] && tw[ti + T_CAP] > 64 && !this.arena.isShort) {
      const fresh = this.arena.realloc(b, n * 5, n * 4);
      tw[ti + T_BUCKETS] = fresh;
      tw[ti + T_CAP] = this.arena.capacity(fresh) >>> 2;
    }
  }

  /** Calls `visit` for every entry in the one or two buckets at `cursor`. Returns the next cursor, or 0 at the end. */
  scan(t: number, cursor: number, visit: (entry: number) => void): number {
    const tw = this.arena.i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (n === 0) return 0;
    const half = halfOf(n);
    const v = cursor & (half - 1);
    this.visitBucket(t, v, visit);
    if (v + half < n) this.visitBucket(t, v + half, visit);
    return nextCursor(cursor, half);
  }

  /** Calls `visit` for every entry of a table. */
  each(t: number, visit: (entry: number) => void): void {
    const n = this.arena.i32[t >>> SEG_SHIFT][((t & SEG_MASK) << 1) + T_N];
    for (let b = 0; b < n; b++) this.visitBucket(t, b, visit);
  }

  private visitBucket(t: number, bucket: number, visit: (entry: number) => void): void {
    const i32 = this.arena.i32;
    const b = i32[t >>> SEG_SHIFT][((t & SEG_MASK) << 1) + T_BUCKETS];
    let e = i32[b >>> SEG_SHIFT][((b & SEG_MASK) << 1) + bucket];
    while (e !== 0) {
      const next = i32[e >>> SEG_SHIFT][(e & SEG_MASK) << 1]; // read first, because `visit` may free `e`
      visit(e);
      e = next;
    }
  }

  /** The number of buckets. Use it with `bucketHead` for iterations that may stop early. */
  bucketCount(t: number): number {
    return this.arena.i32[t >>> SEG_SHIFT][((t & SEG_MASK) << 1) + T_N];
  }

  bucketHead(t: number, bucket: number): number {
    const i32 = this.arena.i32;
    const b = i32[t >>> SEG_SHIFT][((t & SEG_MASK) << 1) + T_BUCKETS];
    return i32[b >>> SEG_SHIFT][((b & SEG_MASK) << 1) + bucket];
  }

  /**
   * Returns a random entry, or 0 if the table is empty. Picks a bucket and a chain position below RANDOM_DEPTH, and
   * retries if no entry is there. The choice is uniform, except in a chain longer than RANDOM_DEPTH: the entries from
   * position RANDOM_DEPTH - 1 onward share the probability of one entry. This affects at most 1 entry in 5,000.
   */
  random(t: number, random: () => number): number {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT],
      ti = (t & SEG_MASK) << 1;
    const n = tw[ti + T_N];
    if (tw[ti + T_COUNT] === 0) return 0;
    const b = tw[ti + T_BUCKETS];
    const bw = i32[b >>> SEG_SHIFT],
      bi = (b & SEG_MASK) << 1;
    for (;;) {
      const position = Math.floor(random() * n * RANDOM_DEPTH);
      let e = bw[bi + Math.floor(position / RANDOM_DEPTH)];
      const depth = position % RANDOM_DEPTH;
      for (let d = 0; d < depth && e !== 0; d++) e = i32[e >>> SEG_SHIFT][(e & SEG_MASK) << 1];
      if (e !== 0) return depth === RANDOM_DEPTH - 1 ? this.randomInChain(e, random) : e;
    }
  }

  /** Picks an entry uniformly from the chain that starts at `first` (reservoir sampling). */
  private randomInChain(first: number, random: () => number): number {
    const i32 = this.arena.i32;
    let pick = first;
    let seen = 1;
    for (let e = i32[first >>> SEG_SHIFT][(first & SEG_MASK) << 1]; e !== 0; seen++) {
      if (random() * (seen + 1) < 1) pick = e;
      e = i32[e >>> SEG_SHIFT][(e & SEG_MASK) << 1];
    }
    return pick;
  }

  /** Unlinks and returns an entry of a non-empty table that is being freed. Call `drop` once the table is empty. */
  takeLast(t: number): number {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT];
    const ti = (t & SEG_MASK) << 1;
    const b = tw[ti + T_BUCKETS];
    const bw = i32[b >>> SEG_SHIFT];
    const bi = ((b & SEG_MASK) << 1) - 1;
    while (bw[bi + tw[ti + T_N]] === 0) tw[ti + T_N]--;
    const e = bw[bi + tw[ti + T_N]];
    bw[bi + tw[ti + T_N]] = i32[e >>> SEG_SHIFT][(e & SEG_MASK) << 1];
    tw[ti + T_COUNT]--;
    return e;
  }

  relocateBuckets(t: number, mover: Mover): void {
    mover.moveAt(t, T_BUCKETS);
  }

  /** Moves the entries of table `t` to the empty table `to`. */
  moveTo(t: number, to: number): void {
    const ti = (t & SEG_MASK) << 1;
    const record = this.arena.i32[t >>> SEG_SHIFT].subarray(ti, ti + (TABLE_BYTES >> 2));
    this.arena.i32[to >>> SEG_SHIFT].set(record, (to & SEG_MASK) << 1);
    record.fill(0);
  }

  /** Frees about `n` entries of a table that is no longer used. Returns true once it is empty. */
  clearSome(t: number, n: number): boolean {
    const i32 = this.arena.i32;
    const tw = i32[t >>> SEG_SHIFT];
    const ti = (t & SEG_MASK) << 1;
    for (let left = n; left > 0 && tw[ti + T_N] > 0; left--) {
      const last = tw[ti + T_N] - 1; // remove the last bucket and its chain
      for (let e = this.bucketHead(t, last); e !== 0; left--) {
        const next = i32[e >>> SEG_SHIFT][(e & SEG_MASK) << 1];
        this.arena.free(e);
        tw[ti + T_COUNT]--;
        e = next;
      }
      tw[ti + T_N] = last;
    }
    if (tw[ti + T_N] > 0) return false;
    if (tw[ti + T_BUCKETS] !== 0) this.arena.free(tw[ti + T_BUCKETS]);
    tw[ti + T_BUCKETS] = tw[ti + T_CAP] = tw[ti + T_COUNT] = 0;
    return true;
  }
}
