/**
 * The members of large sets, hashes and sorted sets. They have the same layout as key entries and are stored in a hash
 * table at the start of the collection's record.
 *
 *   set member   │ next │ hash │ meta │ lens │ member │
 *   hash field   │ next │ hash │ meta │ lens │ field │ value │
 *   with a TTL   │ next │ hash │ meta │ lens │ expiry time f64 │ field │ value │
 *   zset member  │ next │ hash │ meta │ lens │ score f64 │ member │
 *
 * See entry.ts for the header and for the two extra words of long fields and values.
 *
 * HOT path (benchmarks: SADD, SPOP, HSET, ZADD). Variables: `t` is the address of a table record, and `m` is the
 * address of a member. Addresses and returned slices are valid until the next write.
 */
import { copyBytes } from '../../../base/bytes.js';
import { extrapolate } from '../../../base/numbers.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import {
  EXTRA,
  HASH,
  keyStart,
  LENS,
  LONG,
  LONG_KEY,
  LONG_VALUE,
  META,
  NEXT,
  NO_EXPIRY,
  SEG_MASK,
  SEG_SHIFT,
  VALUE_LENGTH_MASK,
} from '../../entry.js';
import type { Mover, Position } from '../../memory/mover.js';
import { IntegerSet } from '../../scratch.js';
import type { KeyHasher } from '../../hash.js';
import type { TableOps } from '../../slot-table.js';

/** The number of buckets that an iteration prefetches at a time. */
const AHEAD = 128;
/** A table with fewer buckets gains less from prefetching than it costs. */
const TOUCHED_FROM = 2048;

/** The position of an iteration over a table. */
export class TableCursor {
  bucket = 0;
  next = 0;
}

/**
 * Observes changes to a large collection while a snapshot writes it incrementally. `t` is the address of the
 * collection's hash table.
 */
export interface MemberGuard {
  memberAdded(t: number, m: number): void;
  memberChanging(t: number, m: number): void;
  memberRemoving(t: number, m: number): void;
  memberMoved(t: number, m: number, to: number): void;
}

export class Members {
  guard: MemberGuard | null = null;
  /** The hash computed by the last `find`, which `add` reuses. */
  private hash = 0;
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  touched = 0;

  constructor(
    readonly arena: Arena,
    readonly tables: TableOps,
    private readonly hasher: KeyHasher,
  ) {}

  count(t: number): number {
    return this.tables.count(t);
  }

  hashOf(key: Slice): number {
    return key.hashed ? key.hash : this.hasher.hashMember(key.u8, key.view, key.off, key.len);
  }

  /** Returns the member that equals `key`, or 0. */
  find(t: number, key: Slice): number {
    this.hash = this.hashOf(key);
    return this.tables.find(t, this.hash, key.u8, key.view, key.off, key.len);
  }

  /** Counts the members that are in all `sources`, up to `limit` unless that is 0. Iterates over the first table. */
  countCommon(sources: readonly number[], limit: number): number {
    const { arena, tables } = this;
    const t = sources[0];
    const n = tables.bucketCount(t);
    let count = 0;
    for (let bucket = 0; bucket < n; bucket++) {
      if (bucket % AHEAD === 0 && n >= TOUCHED_FROM) this.touchAhead(t, bucket, Math.min(n, bucket + AHEAD));
      for (let m = tables.bucketHead(t, bucket); m !== 0; ) {
        const seg = m >>> SEG_SHIFT;
        const w = arena.i32[seg];
        const u8 = arena.u8[seg];
        const view = arena.view[seg];
        const i = (m & SEG_MASK) << 1;
        const start = keyStart(w[i + META]);
        const length = (w[i + META] & LONG) === 0 ? w[i + LENS] & 255 : w[i + ((start - 8) >> 2)];
        let k = 1;
        while (k < sources.length && tables.find(sources[k], w[i + HASH], u8, view, (i << 2) + start, length) !== 0)
          k++;
        if (k === sources.length && ++count === limit) return count;
        m = w[i + NEXT];
      }
    }
    return count;
  }

  /**
   * Adds a member, with space for a value of `n` bytes. Call this only after `find` has returned 0 for the same key,
   * because the hash from that call is reused. `extra` is SCORED or UNSCORED.
   */
  add(t: number, key: Slice, n: number, extra: number): number {
    const m = this.make(key, n, extra);
    this.tables.insert(t, m, this.hash);
    if (this.guard !== null) this.guard.memberAdded(t, m);
    return m;
  }

  private make(key: Slice, n: number, extra: number): number {
    const { arena } = this;
    const length = key.len;
    const long = length >= LONG_KEY || n >= LONG_VALUE ? LONG : 0;
    const start = keyStart(extra | long);
    const m = arena.alloc(start + length + n);
    const seg = m >>> SEG_SHIFT;
    const w = arena.i32[seg];
    const i = (m & SEG_MASK) << 1;
    w[i + META] = extra | long;
    if (long === 0) w[i + LENS] = length | (n << 8);
    else {
      w[i + LENS] = Math.min(length, LONG_KEY);
      w[i + 4 + (extra >> 2)] = length;
      w[i + 5 + (extra >> 2)] = n;
    }
    copyBytes(arena.u8[seg], arena.view[seg], (i << 2) + start, key.u8, key.view, key.off, length);
    return m;
  }

  /** Points `out` at the bytes of a set or sorted set member, or at the name of a hash field. */
  key(m: number, out: Slice): void {
    const seg = m >>> SEG_SHIFT;
    const w = this.arena.i32[seg];
    const i = (m & SEG_MASK) << 1;
    const start = keyStart(w[i + META]);
    const length = (w[i + META] & LONG) === 0 ? w[i + LENS] & 255 : w[i + ((start - 8) >> 2)];
    out.set(this.arena.u8[seg], this.arena.view[seg], (i << 2) + start, length);
  }

  /** Like `key`, and passes on the stored hash, so that a lookup in another table need not compute it. */
  hashedKey(m: number, out: Slice): void {
    this.key(m, out);
    out.hash = this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + HASH];
    out.hashed = true;
  }

  /** Points `out` at the value of a hash field. */
  value(m: number, out: Slice): void {
    const seg = m >>> SEG_SHIFT;
    const w = this.arena.i32[seg];
    const i = (m & SEG_MASK) << 1;
    const start = keyStart(w[i + META]);
    const short = (w[i + META] & LONG) === 0;
    const length = short ? w[i + LENS] & 255 : w[i + ((start - 8) >> 2)];
    const n = short ? (w[i + LENS] >>> 8) & 255 : w[i + ((start - 4) >> 2)];
    out.set(this.arena.u8[seg], this.arena.view[seg], (i << 2) + start + length, n);
  }

  /** Sets the value of a hash field. Returns true if the field is new. */
  setField(t: number, field: Slice, value: Slice): boolean {
    const old = this.find(t, field);
    const n = value.len;
    if (old === 0) {
      this.fill(this.add(t, field, n, 0), field.len, value);
      return true;
    }
    if (this.guard !== null) this.guard.memberChanging(t, old);
    const long = (this.arena.i32[old >>> SEG_SHIFT][((old & SEG_MASK) << 1) + META] & LONG) !== 0;
    const bytes = keyStart(long ? LONG : 0) + field.len + n;
    if ((long || n < LONG_VALUE) && this.arena.fits(old, bytes)) {
      const w = this.arena.i32[old >>> SEG_SHIFT];
      const i = (old & SEG_MASK) << 1;
      if (long) w[i + 5] = n;
      else w[i + LENS] = (w[i + LENS] & ~VALUE_LENGTH_MASK) | (n << 8);
      this.fill(old, field.len, value);
      return false;
    }
    const fresh = this.make(field, n, 0);
    this.tables.replace(t, old, fresh);
    if (this.guard !== null) this.guard.memberMoved(t, old, fresh);
    this.arena.free(old);
    this.fill(fresh, field.len, value);
    return false;
  }

  /**
   * Replaces hash field `old`, or adds a field if `old` is 0, with or without space for an expiry time (`extra`).
   * `find` must have been called for the field. The slices may point into `old`.
   */
  rebuildField(t: number, old: number, field: Slice, value: Slice, extra: number): number {
    if (old !== 0) this.guard?.memberChanging(t, old);
    const m = old === 0 ? this.add(t, field, value.len, extra) : this.make(field, value.len, extra);
    this.fill(m, field.len, value);
    if (old === 0) return m;
    this.tables.replace(t, old, m);
    this.guard?.memberMoved(t, old, m);
    this.arena.free(old);
    return m;
  }

  /** The expiry time of a hash field, or Infinity. */
  expireAt(m: number): number {
    const isVolatile = (this.arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + META] & EXTRA) !== 0;
    return isVolatile ? this.score(m) : NO_EXPIRY;
  }

  private fill(m: number, keyLength: number, value: Slice): void {
    const { arena } = this;
    const seg = m >>> SEG_SHIFT;
    const i = (m & SEG_MASK) << 1;
    const at = (i << 2) + keyStart(arena.i32[seg][i + META]) + keyLength;
    copyBytes(arena.u8[seg], arena.view[seg], at, value.u8, value.view, value.off, value.len);
  }

  /** The score of a member that was added as SCORED. */
  score(m: number): number {
    return this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + 2];
  }

  setScore(m: number, score: number): void {
    this.arena.f64[m >>> SEG_SHIFT][(m & SEG_MASK) + 2] = score;
  }

  /** Unlinks a member and frees it. */
  remove(t: number, m: number): void {
    if (this.guard !== null) this.guard.memberRemoving(t, m);
    this.tables.remove(t, m);
    this.arena.free(m);
  }

  random(t: number, random: () => number): number {
    return this.tables.random(t, random);
  }

  // ---- iteration -----------------------------------------------------------

  start(cursor: TableCursor): void {
    cursor.bucket = 0;
    cursor.next = 0;
  }

  /** Returns the next member, or 0 at the end. Only the returned member may be removed before the next call. */
  next(t: number, cursor: TableCursor): number {
    const { tables } = this;
    let m = cursor.next;
    for (const n = tables.bucketCount(t); m === 0; m = tables.bucketHead(t, cursor.bucket++)) {
      if (cursor.bucket >= n) return 0;
      if (cursor.bucket % AHEAD === 0) this.touchAhead(t, cursor.bucket, Math.min(n, cursor.bucket + AHEAD));
    }
    cursor.next = this.arena.i32[m >>> SEG_SHIFT][(m & SEG_MASK) << 1];
    return m;
  }

  /** Prefetches the first member of each bucket in a range, so that the cache misses overlap. */
  private touchAhead(t: number, from: number, to: number): void {
    const { arena, tables } = this;
    let sum = 0;
    for (let b = from; b < to; b++) {
      const m = tables.bucketHead(t, b);
      if (m !== 0) sum ^= arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + LENS];
    }
    this.touched = sum;
  }

  /**
   * Performs one step of SSCAN, HSCAN or ZSCAN, visiting about `count` members. Returns the next cursor, or 0 at the
   * end.
   */
  scan(t: number, cursor: number, count: number, visit: (m: number) => void): number {
    let visited = 0;
    const counted = (m: number): void => {
      visited++;
      visit(m);
    };
    let rounds = count * 10; // Redis' limit, so that a sparse table cannot block the server
    do cursor = this.tables.scan(t, cursor, counted);
    while (cursor !== 0 && --rounds > 0 && visited < count);
    return cursor;
  }

  /**
   * Visits `n` distinct random members. Intended for a small `n`. Each pick probes about ten positions of the table.
   * Interleaving eight picks to overlap their cache misses was no faster in measurements.
   */
  sample(t: number, n: number, random: () => number, visit: (m: number) => void): void {
    const drawn = new IntegerSet(n);
    while (drawn.size < n) {
      const m = this.random(t, random);
      if (drawn.add(m)) visit(m);
    }
  }

  /** Copies all members, including their values or scores, from hash table `from` to the empty hash table `to`. */
  copy(from: number, to: number, cursor: TableCursor): void {
    const { arena } = this;
    this.start(cursor);
    for (let m = this.next(from, cursor); m !== 0; m = this.next(from, cursor)) {
      const fresh = arena.alloc(this.bytes(m));
      const at = (m & SEG_MASK) << 3;
      const bytes = arena.u8[m >>> SEG_SHIFT].subarray(at, at + this.bytes(m));
      arena.u8[fresh >>> SEG_SHIFT].set(bytes, (fresh & SEG_MASK) << 3);
      this.tables.insert(to, fresh, arena.i32[m >>> SEG_SHIFT][((m & SEG_MASK) << 1) + 1]);
    }
  }

  /** The size of a member's entry in bytes, excluding unused capacity. */
  private bytes(m: number): number {
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const start = keyStart(w[i + META]);
    if ((w[i + META] & LONG) === 0) return start + (w[i + LENS] & 255) + ((w[i + LENS] >>> 8) & 255);
    return start + w[i + ((start - 8) >> 2)] + w[i + ((start - 4) >> 2)];
  }

  /** Estimates the memory used by the members and buckets from the first `samples` members. */
  memory(t: number, cursor: TableCursor, samples = Number.POSITIVE_INFINITY): number {
    const buckets = this.arena.i32[t >>> SEG_SHIFT][(t & SEG_MASK) << 1]; // word 0 holds the address of the buckets
    if (buckets === 0) return 0;
    let sum = 0;
    let seen = 0;
    this.start(cursor);
    for (; seen < samples; seen++) {
      const m = this.next(t, cursor);
      if (m === 0) break;
      sum += this.arena.capacity(m);
    }
    return this.arena.capacity(buckets) + extrapolate(sum, seen, this.count(t));
  }

  /** Moves the buckets and the members. `onMove` updates other pointers to a member, while both copies are readable. */
  relocate(t: number, mover: Mover, at: Position, onMove?: (m: number, fresh: number) => void): boolean {
    const { tables } = this;
    const visit = (m: number): void => {
      if (!mover.wants(m)) return;
      const fresh = mover.copy(m);
      tables.replace(t, m, fresh);
      onMove?.(m, fresh);
      mover.release(m);
    };
    if (at.cursor === 0) tables.relocateBuckets(t, mover);
    do at.cursor = tables.scan(t, at.cursor, visit);
    while (at.cursor !== 0 && --mover.budget > 0);
    return at.cursor === 0;
  }
}

/** Values of `extra` for members that have a score, and for those that have none. */
export const SCORED = EXTRA;
export const UNSCORED = 0;
