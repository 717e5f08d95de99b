/**
 * The layout of the B+-tree nodes of a sorted set, and the operations on one or two nodes.
 *
 *   leaf   1 KiB │ count │ next │ prev │ abbr. │ member[84]                         │ score[84] │
 *   inner  1 KiB │ count │  -   │  -   │ abbr. │ first[50] │ child[50] │ size[50]   │ score[50] │
 *                0                             16          216         416          616
 *
 * A node stores each score next to the member's address, so a search reads member bytes only to break ties. In an inner
 * node, first[i] (i > 0) is the first member under child i and score[i] is its score, so there are no separator keys to
 * allocate or free. first[0] is never read. size[i] is the number of members under child i.
 *
 * A node whose scores are all equal can be *abbreviated*. It then keeps only score[0], and `abbr.` points to the rest
 * of the score array, which holds abbreviations of the members (abbreviations.ts). A change that does not fit this form
 * expands the node again. Only inserts abbreviate a node.
 *
 * HOT path (benchmark: ZADD). Variables: `node` and `m` are the addresses of a node and a member, valid until the next
 * write. `w` and `f` view the node's segment as 32-bit words and as doubles. `i` is the index of the node's first word
 * in `w`, and `s` is the index of its first score in `f`.
 */
import { extrapolate } from '../../../base/numbers.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import { ABBREVIATIONS, Abbreviations, memberLength, memberStart, NO_ABBREVIATION } from './abbreviations.js';

/** Offsets of the node fields, in 32-bit words. */
export const COUNT = 0;
export const NEXT = 1;
export const PREV = 2;
const ABBREVIATED = 3;
export const KEYS = 4;
export const CHILD = 54;
export const SIZE = 104;

export const LEAF_CAP = 84;
export const INNER_CAP = 50;
/**
 * The offset of the score array in a leaf and in an inner node, in 8-byte units. The `scores` parameter takes one of
 * these values, so it also identifies the node type.
 */
export const LEAF_SCORES = 44;
export const INNER_SCORES = 77;
const NODE_BYTES = 1024;
const CACHE_LINE_WORDS = 16;
/** Members of this length can share a prefix for which `memcmp` saves more time than its two views cost. */
const LONG_MEMBER = 1024;
/** A search in a node with fewer members reads too few of them to need abbreviations. */
const ABBREVIATED_FROM = 8;

/** Whether a search stops before (LOWER_BOUND) or after (UPPER_BOUND) the members that equal the key. */
export const LOWER_BOUND = 0;
export const UPPER_BOUND = 1;
export type Bound = typeof LOWER_BOUND | typeof UPPER_BOUND;

export class TreeNodes {
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  touched = 0;
  private readonly abbreviations: Abbreviations;

  constructor(readonly arena: Arena) {
    this.abbreviations = new Abbreviations(arena);
  }

  count(node: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][(node & SEG_MASK) << 1];
  }

  word(node: number, at: number): number {
    return this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + at];
  }

  setWord(node: number, at: number, x: number): void {
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + at] = x;
  }

  score(node: number, scores: number, at: number): number {
    return this.arena.f64[node >>> SEG_SHIFT][(node & SEG_MASK) + scores + (this.isAbbreviated(node) ? 0 : at)];
  }

  create(): number {
    const node = this.arena.alloc(NODE_BYTES);
    const i = (node & SEG_MASK) << 1;
    this.arena.i32[node >>> SEG_SHIFT].fill(0, i, i + KEYS);
    return node;
  }

  /** Loads all cache lines of a node at once. A binary search would wait for one after another. */
  prefetch(node: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    let sum = 0;
    for (let x = 0; x < NODE_BYTES >> 2; x += CACHE_LINE_WORDS) sum ^= w[i + x];
    this.touched = sum;
  }

  // ---- abbreviations -------------------------------------------------------

  /**
   * Like `lowerBound`, for a member that is being inserted. Abbreviates the node if all scores equal `score`.
   * Appending does not, because the members that were appended before are still in the CPU's caches.
   */
  insertionPoint(node: number, scores: number, low: number, m: number, score: number): number {
    const at = this.lowerBound(node, scores, low, m, score);
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const s = (node & SEG_MASK) + scores;
    const n = w[i + COUNT];
    if (w[i + ABBREVIATED] !== 0 || at === n || n < ABBREVIATED_FROM) return at;
    if (f[s + low] !== score || f[s + n - 1] !== score) return at;
    f[s] = score;
    w[i + ABBREVIATED] = node + scores + 1;
    this.abbreviations.fill(w[i + ABBREVIATED], w, i + KEYS, low, n);
    return at;
  }

  private isAbbreviated(node: number): boolean {
    return this.word(node, ABBREVIATED) !== 0;
  }

  /** Restores the score array of a node, if it is abbreviated. */
  private expand(node: number, scores: number): void {
    if (!this.isAbbreviated(node)) return;
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const s = (node & SEG_MASK) + scores;
    f.fill(f[s], s, s + this.count(node));
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + ABBREVIATED] = 0;
  }

  // ---- comparison ----------------------------------------------------------

  /** Returns true if member `a` sorts before `b` in byte order. This breaks ties between equal scores. */
  lessMember(a: number, b: number): boolean {
    const aw = this.arena.i32[a >>> SEG_SHIFT];
    const bw = this.arena.i32[b >>> SEG_SHIFT];
    let i = (a & SEG_MASK) << 1;
    let k = (b & SEG_MASK) << 1;
    const aLength = memberLength(aw, i);
    const bLength = memberLength(bw, k);
    i = memberStart(aw, i);
    k = memberStart(bw, k);
    if (Math.min(aLength, bLength) >= LONG_MEMBER && aw[i] === bw[k])
      return Buffer.compare(this.bytesOf(a), this.bytesOf(b)) < 0;
    for (let n = Math.min(aLength, bLength); n > 0; n -= 4, i++, k++) {
      let d = aw[i] ^ bw[k];
      if (n < 4) d &= (1 << (n * 8)) - 1;
      if (d === 0) continue;
      const shift = (31 - Math.clz32(d & -d)) & 24; // the first differing byte is the lowest one (little endian)
      return ((aw[i] >>> shift) & 255) < ((bw[k] >>> shift) & 255);
    }
    return aLength < bLength;
  }

  private bytesOf(m: number): Uint8Array {
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const at = memberStart(w, i) << 2;
    return this.arena.u8[m >>> SEG_SHIFT].subarray(at, at + memberLength(w, i));
  }

  /** Compares a member with `bytes`. The result is negative, zero or positive. */
  compareMember(m: number, bytes: Slice): number {
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const length = memberLength(w, i);
    const u8 = this.arena.u8[m >>> SEG_SHIFT];
    const first = memberStart(w, i);
    const at = first << 2;
    const n = Math.min(length, bytes.len);
    let x = 0;
    while (x <= n - 4 && w[first + (x >> 2)] === bytes.view.getInt32(bytes.off + x, true)) x += 4;
    for (; x < n; x++) {
      const d = u8[at + x] - bytes.u8[bytes.off + x];
      if (d !== 0) return d;
    }
    return length - bytes.len;
  }

  // ---- searching one node ----------------------------------------------------

  /** Returns the first index >= `low` whose (score, member) pair does not sort before (`score`, `m`). */
  lowerBound(node: number, scores: number, low: number, m: number, score: number): number {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const i = ((node & SEG_MASK) << 1) + KEYS;
    const s = (node & SEG_MASK) + scores;
    if (w[i - KEYS + ABBREVIATED] !== 0) {
      if (f[s] === score) return this.lowerBoundAbbreviated(node, low, m);
      return f[s] < score ? w[i - KEYS] : low;
    }
    let high = w[i - KEYS];
    while (low < high) {
      const mid = (low + high) >>> 1;
      const x = f[s + mid];
      const key = w[i + mid];
      if (x < score || (x === score && key !== m && this.lessMember(key, m))) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  private lowerBoundAbbreviated(node: number, low: number, m: number): number {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const k = ((w[i + ABBREVIATED] & SEG_MASK) << 1) + ABBREVIATIONS;
    const own = this.abbreviations.of(w[i + ABBREVIATED], m);
    let high = w[i + COUNT];
    // Without the common prefix, `m` sorts before all members or after all of them.
    if (own === NO_ABBREVIATION) return low < high && this.lessMember(w[i + KEYS + low], m) ? high : low;
    while (low < high) {
      const mid = (low + high) >>> 1;
      const x = w[k + mid];
      if (x < own || (x === own && w[i + KEYS + mid] !== m && this.lessMember(w[i + KEYS + mid], m))) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  /** Returns the index of `m` in the leaf that contains it. Comparing addresses needs no member bytes to break ties. */
  indexOfMember(leaf: number, m: number): number {
    const w = this.arena.i32[leaf >>> SEG_SHIFT];
    const i = ((leaf & SEG_MASK) << 1) + KEYS;
    for (let at = 0, n = w[i - KEYS]; at < n; at++) if (w[i + at] === m) return at;
    throw new Error('a member of a sorted set is missing from its leaf');
  }

  /** Returns the first index >= `low` whose score is >= `score` (LOWER_BOUND) or > `score` (UPPER_BOUND). */
  indexOfScore(node: number, scores: number, low: number, score: number, bound: Bound): number {
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const s = (node & SEG_MASK) + scores;
    const step = this.isAbbreviated(node) ? 0 : 1;
    let high = this.count(node);
    while (low < high) {
      const mid = (low + high) >>> 1;
      const x = f[s + mid * step];
      if (x < score || (x === score && bound === UPPER_BOUND)) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  /** Returns the first index >= `low` whose member is >= `bytes` (LOWER_BOUND) or > `bytes` (UPPER_BOUND). */
  indexOfBytes(node: number, low: number, bytes: Slice, bound: Bound): number {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = ((node & SEG_MASK) << 1) + KEYS;
    let high = w[i - KEYS];
    while (low < high) {
      const mid = (low + high) >>> 1;
      if (this.compareMember(w[i + mid], bytes) < bound) low = mid + 1;
      else high = mid;
    }
    return low;
  }

  // ---- modifying one node -----------------------------------------------------

  /** Inserts a member and its score at index `at`. */
  openGap(node: number, scores: number, at: number, key: number, score: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const a = i + KEYS + at;
    const s = (node & SEG_MASK) + scores + at;
    const n = w[i + COUNT]++ - at;
    w.copyWithin(a + 1, a, a + n);
    if (w[i + ABBREVIATED] === 0) f.copyWithin(s + 1, s, s + n);
    else this.abbreviations.move(w[i + ABBREVIATED], at + 1, at, n);
    this.setKey(node, scores, at, key, score);
  }

  /** Replaces the member and the score at index `at`. */
  setKey(node: number, scores: number, at: number, key: number, score: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    w[i + KEYS + at] = key;
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const s = (node & SEG_MASK) + scores;
    if (w[i + ABBREVIATED] !== 0) {
      if (f[s] === score && this.abbreviations.set(w[i + ABBREVIATED], at, key)) return;
      this.expand(node, scores);
    }
    f[s + at] = score;
  }

  /** Appends a member and its score to a leaf that is neither full nor abbreviated. */
  append(leaf: number, m: number, score: number): void {
    const w = this.arena.i32[leaf >>> SEG_SHIFT];
    const i = (leaf & SEG_MASK) << 1;
    const at = w[i + COUNT]++;
    w[i + KEYS + at] = m;
    this.arena.f64[leaf >>> SEG_SHIFT][(leaf & SEG_MASK) + LEAF_SCORES + at] = score;
  }

  closeGap(node: number, scores: number, at: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const f = this.arena.f64[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const a = i + KEYS + at;
    const s = (node & SEG_MASK) + scores + at;
    const n = --w[i + COUNT] - at;
    w.copyWithin(a, a + 1, a + 1 + n);
    if (w[i + ABBREVIATED] === 0) f.copyWithin(s, s + 1, s + 1 + n);
    else this.abbreviations.move(w[i + ABBREVIATED], at, at + 1, n);
  }

  /** Removes the first `taken` members of a leaf. */
  closeFirst(leaf: number, taken: number): void {
    this.expand(leaf, LEAF_SCORES);
    const w = this.arena.i32[leaf >>> SEG_SHIFT];
    const f = this.arena.f64[leaf >>> SEG_SHIFT];
    const i = (leaf & SEG_MASK) << 1;
    const s = (leaf & SEG_MASK) + LEAF_SCORES;
    const n = (w[i + COUNT] -= taken);
    w.copyWithin(i + KEYS, i + KEYS + taken, i + KEYS + taken + n);
    f.copyWithin(s, s + taken, s + taken + n);
  }

  /** Inserts a child, with its first member and its size, into an inner node. */
  openChild(node: number, at: number, child: number, size: number, scores: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const n = w[i + COUNT];
    this.openGap(node, INNER_SCORES, at, this.word(child, KEYS), this.score(child, scores, 0));
    w.copyWithin(i + CHILD + at + 1, i + CHILD + at, i + CHILD + n);
    w.copyWithin(i + SIZE + at + 1, i + SIZE + at, i + SIZE + n);
    w[i + CHILD + at] = child;
    w[i + SIZE + at] = size;
  }

  closeChild(node: number, at: number): void {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = (node & SEG_MASK) << 1;
    const n = w[i + COUNT];
    w.copyWithin(i + CHILD + at, i + CHILD + at + 1, i + CHILD + n);
    w.copyWithin(i + SIZE + at, i + SIZE + at + 1, i + SIZE + n);
    this.closeGap(node, INNER_SCORES, at);
  }

  addToSize(node: number, c: number, by: number): void {
    this.arena.i32[node >>> SEG_SHIFT][((node & SEG_MASK) << 1) + SIZE + c] += by;
  }

  /** The number of members under the first `c` children of an inner node. */
  sizeBefore(node: number, c: number): number {
    const w = this.arena.i32[node >>> SEG_SHIFT];
    const i = ((node & SEG_MASK) << 1) + SIZE;
    let n = 0;
    for (let x = 0; x < c; x++) n += w[i + x];
    return n;
  }

  // ---- two nodes ---------------------------------------------------------------

  /**
   * Moves the items from index `keep` onward into a new node, and returns the new node. A new leaf is linked after the
   * old leaf.
   */
  split(node: number, scores: number, keep: number): number {
    const right = this.create();
    this.moveTail(node, keep, right, scores);
    if (scores === LEAF_SCORES) this.chain(node, right, this.word(node, NEXT));
    return right;
  }

  /** Merges child `at` of an inner node into its left sibling and frees it. */
  merge(parent: number, at: number, scores: number): void {
    const w = this.arena.i32[parent >>> SEG_SHIFT];
    const i = (parent & SEG_MASK) << 1;
    const right = w[i + CHILD + at];
    if (scores === INNER_SCORES) {
      // first[0] of the right node is not maintained, so copy it from the parent.
      this.setKey(right, INNER_SCORES, 0, w[i + KEYS + at], this.score(parent, INNER_SCORES, at));
    }
    this.moveTail(right, 0, w[i + CHILD + at - 1], scores);
    this.release(right, scores);
    w[i + SIZE + at - 1] += w[i + SIZE + at];
  }

  /** Moves the items of node `from`, starting at index `keep`, to the end of node `to`. */
  private moveTail(from: number, keep: number, to: number, scores: number): void {
    this.expand(from, scores);
    this.expand(to, scores);
    const w = this.arena.i32[from >>> SEG_SHIFT];
    const i = (from & SEG_MASK) << 1;
    const v = this.arena.i32[to >>> SEG_SHIFT];
    const k = (to & SEG_MASK) << 1;
    const f = this.arena.f64[from >>> SEG_SHIFT];
    const g = this.arena.f64[to >>> SEG_SHIFT];
    const n = w[i + COUNT] - keep;
    const at = v[k + COUNT];
    for (let x = 0; x < n; x++) {
      v[k + KEYS + at + x] = w[i + KEYS + keep + x];
      g[(k >> 1) + scores + at + x] = f[(i >> 1) + scores + keep + x];
    }
    if (scores === INNER_SCORES) {
      for (let x = 0; x < n; x++) {
        v[k + CHILD + at + x] = w[i + CHILD + keep + x];
        v[k + SIZE + at + x] = w[i + SIZE + keep + x];
      }
    }
    w[i + COUNT] = keep;
    v[k + COUNT] = at + n;
  }

  /** Links a new leaf between `left` and `right`. `right` may be 0. */
  private chain(left: number, leaf: number, right: number): void {
    const { i32 } = this.arena;
    i32[left >>> SEG_SHIFT][((left & SEG_MASK) << 1) + NEXT] = leaf;
    i32[leaf >>> SEG_SHIFT][((leaf & SEG_MASK) << 1) + PREV] = left;
    i32[leaf >>> SEG_SHIFT][((leaf & SEG_MASK) << 1) + NEXT] = right;
    if (right !== 0) i32[right >>> SEG_SHIFT][((right & SEG_MASK) << 1) + PREV] = leaf;
  }

  /** Frees a node. A leaf is unlinked from its neighbours first. */
  release(node: number, scores: number): void {
    const { i32 } = this.arena;
    if (scores === LEAF_SCORES) {
      const next = this.word(node, NEXT);
      const prev = this.word(node, PREV);
      if (next !== 0) i32[next >>> SEG_SHIFT][((next & SEG_MASK) << 1) + PREV] = prev;
      if (prev !== 0) i32[prev >>> SEG_SHIFT][((prev & SEG_MASK) << 1) + NEXT] = next;
    }
    this.arena.free(node);
  }

  /** Moves the node to which word `at` of `holder` points, and returns its address. */
  relocate(holder: number, at: number, scores: number, mover: Mover): number {
    const old = this.word(holder, at);
    const node = mover.moveAt(holder, at);
    if (node === old) return node;
    if (this.isAbbreviated(node)) this.setWord(node, ABBREVIATED, node + scores + 1);
    if (scores !== LEAF_SCORES) return node;
    if (this.word(node, NEXT) !== 0) this.setWord(this.word(node, NEXT), PREV, node);
    if (this.word(node, PREV) !== 0) this.setWord(this.word(node, PREV), NEXT, node);
    return node;
  }

  // ---- whole trees ---------------------------------------------------------------

  /** Frees the inner nodes of a subtree and returns its first leaf. */
  clearInner(node: number, height: number): number {
    if (height === 1) return node;
    const n = this.count(node);
    let first = 0;
    for (let c = n - 1; c >= 0; c--) first = this.clearInner(this.word(node, CHILD + c), height - 1);
    this.arena.free(node);
    return first;
  }

  /** Estimates the memory used by a subtree, sampling the first `samples` children of each node. */
  memory(node: number, height: number, samples: number): number {
    const own = this.arena.capacity(node);
    if (height === 1) return own;
    const count = this.count(node);
    const seen = Math.min(count, samples);
    let sum = 0;
    for (let c = 0; c < seen; c++) sum += this.memory(this.word(node, CHILD + c), height - 1, samples);
    return own + extrapolate(sum, seen, count);
  }
}
