/**
 * Abbreviated keys for one node of a sorted set's tree, as in PostgreSQL's sort. They break most ties between equal
 * scores without reading the members, each of which is a cache miss in a large set.
 *
 *   │ prefix length (4) │ prefix (up to 124) │ abbreviation (4) │ abbreviation │ …
 *
 * The prefix is common to all members of the node. An abbreviation is the next four bytes, padded with zeros, as a
 * number. Unequal abbreviations sort like their members. Equal ones are rare, and the members then decide.
 *
 * HOT path (benchmark: ZINCRBY). Variables: `a` is the address of these fields, and `m` that of a member.
 */
import type { Arena } from '../../arena.js';
import { LENS, LONG, META, SEG_MASK, SEG_SHIFT } from '../../entry.js';

/** Offsets of the fields, in 32-bit words. */
const PREFIX_LENGTH = 0;
const PREFIX = 1;
export const ABBREVIATIONS = 32;
const MAX_PREFIX_BYTES = (ABBREVIATIONS - PREFIX) * 4;

/** Flipping this bit makes four bytes sort as an int32. */
const SIGN = 1 << 31;
/** The lowest int32 is reserved, so the bytes 0 0 0 0 get the same abbreviation as 0 0 0 1. */
export const NO_ABBREVIATION = SIGN;
const LOWEST = SIGN + 1;

/**
 * The offset of a member's bytes within its entry, in 32-bit words. A LONG member stores two length words at this
 * offset, followed by its bytes.
 */
const MEMBER_WORD = 6;

/** The length of the member whose entry starts at `w[i]`. */
export function memberLength(w: Int32Array, i: number): number {
  return (w[i + META] & LONG) !== 0 ? w[i + MEMBER_WORD] : w[i + LENS] & 255;
}

/** The index in `w` of the first four bytes of the member whose entry starts at `w[i]`. */
export function memberStart(w: Int32Array, i: number): number {
  return i + ((w[i + META] & LONG) !== 0 ? MEMBER_WORD + 2 : MEMBER_WORD);
}

export class Abbreviations {
  /** Accumulates the prefetched words, so that V8 does not optimise the memory loads away. */
  touched = 0;

  constructor(private readonly arena: Arena) {}

  /** Writes the abbreviations of the members whose addresses are at `keys[base + from]` to `keys[base + to - 1]`. */
  fill(a: number, keys: Int32Array, base: number, from: number, to: number): void {
    const v = this.arena.i32[a >>> SEG_SHIFT];
    const k = (a & SEG_MASK) << 1;
    this.prefetchMembers(keys, base + from, base + to);
    // The members are sorted, so all of them share the prefix that the first and the last one share.
    this.copyPrefix(a, keys[base + from]);
    v[k + PREFIX_LENGTH] = this.sharedLength(a, keys[base + to - 1]);
    for (let x = from; x < to; x++) v[k + ABBREVIATIONS + x] = this.of(a, keys[base + x]);
  }

  private prefetchMembers(keys: Int32Array, from: number, to: number): void {
    const { i32 } = this.arena;
    let sum = 0;
    for (let x = from; x < to; x++) {
      const w = i32[keys[x] >>> SEG_SHIFT];
      const i = (keys[x] & SEG_MASK) << 1;
      sum ^= w[i + META] ^ w[i + MEMBER_WORD - 1];
    }
    this.touched = sum;
  }

  private copyPrefix(a: number, m: number): void {
    const v = this.arena.i32[a >>> SEG_SHIFT];
    const k = (a & SEG_MASK) << 1;
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const length = Math.min(memberLength(w, i), MAX_PREFIX_BYTES);
    const start = memberStart(w, i);
    v[k + PREFIX_LENGTH] = length;
    for (let x = 0; x * 4 < length; x++) v[k + PREFIX + x] = w[start + x];
  }

  /** The number of bytes at the start of the prefix that `m` starts with too. */
  private sharedLength(a: number, m: number): number {
    const v = this.arena.i32[a >>> SEG_SHIFT];
    const k = (a & SEG_MASK) << 1;
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const length = Math.min(memberLength(w, i), v[k + PREFIX_LENGTH]);
    const start = memberStart(w, i);
    for (let x = 0; x * 4 < length; x++) {
      const d = v[k + PREFIX + x] ^ w[start + x];
      if (d !== 0) return Math.min(length, x * 4 + ((31 - Math.clz32(d & -d)) >> 3));
    }
    return length;
  }

  /** The abbreviation of `m`, or NO_ABBREVIATION if `m` does not start with the prefix. */
  of(a: number, m: number): number {
    const v = this.arena.i32[a >>> SEG_SHIFT];
    const k = (a & SEG_MASK) << 1;
    const w = this.arena.i32[m >>> SEG_SHIFT];
    const i = (m & SEG_MASK) << 1;
    const skipped = v[k + PREFIX_LENGTH];
    const left = memberLength(w, i) - skipped;
    const start = memberStart(w, i);
    if (left < 0) return NO_ABBREVIATION;
    const words = skipped >> 2;
    let d = 0;
    for (let x = 0; x < words; x++) d |= v[k + PREFIX + x] ^ w[start + x];
    if ((skipped & 3) !== 0) d |= (v[k + PREFIX + words] ^ w[start + words]) << (32 - (skipped & 3) * 8);
    if (d !== 0) return NO_ABBREVIATION;
    if (left === 0) return LOWEST;
    // Read the four bytes that end with the abbreviation's last one, because the entry may end there.
    const missing = left < 4 ? 4 - left : 0;
    const bits = this.arena.view[m >>> SEG_SHIFT].getInt32((start << 2) + skipped - missing) << (missing * 8);
    return bits === 0 ? LOWEST : bits ^ SIGN;
  }

  /** Stores the abbreviation of `m` at index `at`. Returns false if `m` has none, which makes the others useless. */
  set(a: number, at: number, m: number): boolean {
    const abbreviation = this.of(a, m);
    this.arena.i32[a >>> SEG_SHIFT][((a & SEG_MASK) << 1) + ABBREVIATIONS + at] = abbreviation;
    return abbreviation !== NO_ABBREVIATION;
  }

  /** Moves `n` abbreviations from index `from` to index `to`. */
  move(a: number, to: number, from: number, n: number): void {
    const k = ((a & SEG_MASK) << 1) + ABBREVIATIONS;
    this.arena.i32[a >>> SEG_SHIFT].copyWithin(k + to, k + from, k + from + n);
  }
}
