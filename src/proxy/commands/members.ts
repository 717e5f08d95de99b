/**
 * The members of sets and sorted sets that the proxy combines. They stay in the nodes' replies, and the table holds
 * their offsets in typed arrays, so even millions of members need no JavaScript heap.
 */
import { compareBytes, sameBytes, viewOf } from '../../base/bytes.js';
import { murmur32 } from '../../base/murmur.js';
import { parseDouble } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';

const CR = 13;
const LF = 10;
const DOLLAR = 0x24;
const STAR = 0x2a;
/** Two offsets, a score, a count, and up to four buckets. */
export const MEMBER_BYTES = 36;

/** Calls `visit` for each member of the reply in `bytes[start, end)`. A member of a plain set has the score 1. */
export function forEachMember(
  bytes: Buffer,
  [start, end]: readonly [number, number],
  hasScores: boolean,
  visit: (offset: number, length: number, score: number) => void,
): void {
  let at = bytes.indexOf(LF, start) + 1;
  let [offset, length] = [0, 0];
  /** Reads a bulk string or a RESP3 double. */
  const next = (): void => {
    const isBulk = bytes[at] === DOLLAR;
    offset = at + 1;
    length = 0;
    for (at++; bytes[at] !== CR; at++) length = isBulk ? length * 10 + bytes[at] - 48 : length + 1;
    at += 2;
    if (!isBulk) return;
    offset = at;
    at += length + 2;
  };
  while (at < end) {
    if (bytes[at] === STAR) at = bytes.indexOf(LF, at) + 1; // RESP3 nests each pair
    next();
    const [memberOffset, memberLength] = [offset, length];
    if (hasScores) next();
    visit(memberOffset, memberLength, hasScores ? parseDouble(bytes, offset, length) : 1);
  }
}

/** A hash table with open addressing. Members are numbered in the order in which they were added. */
export class MemberTable {
  size = 0;
  readonly offsets: Uint32Array;
  readonly lengths: Uint32Array;
  readonly scores: Float64Array;
  /** The number of inputs that have each member. */
  readonly counts: Uint32Array;
  /** A member's number plus one, or 0 for an empty bucket. */
  private readonly buckets: Uint32Array;
  private readonly slice = new Slice();

  constructor(
    private readonly bytes: Buffer,
    capacity: number,
    private readonly seed: number,
  ) {
    this.offsets = new Uint32Array(capacity);
    this.lengths = new Uint32Array(capacity);
    this.scores = new Float64Array(capacity);
    this.counts = new Uint32Array(capacity);
    this.buckets = new Uint32Array(2 ** Math.ceil(Math.log2(2 * capacity + 2)));
    this.slice.u8 = bytes;
    this.slice.view = viewOf(bytes);
  }

  /** Returns the number of a member. A missing member is added if `mayAdd` is set, and otherwise yields -1. */
  find(offset: number, length: number, mayAdd: boolean): number {
    const { bytes, buckets, offsets, lengths, slice } = this;
    const mask = buckets.length - 1;
    slice.off = offset;
    slice.len = length;
    let at = murmur32(slice, this.seed) & mask;
    for (; buckets[at] !== 0; at = (at + 1) & mask) {
      const member = buckets[at] - 1;
      if (lengths[member] === length && sameBytes(bytes, offsets[member], bytes, offset, length)) return member;
    }
    if (!mayAdd) return -1;
    offsets[this.size] = offset;
    lengths[this.size] = length;
    buckets[at] = this.size + 1;
    return this.size++;
  }

  /** Returns the members that exactly `count` inputs have, or all members for null. */
  select(count: number | null): Uint32Array {
    const members = new Uint32Array(this.size);
    let found = 0;
    for (let i = 0; i < this.size; i++) if (count === null || this.counts[i] === count) members[found++] = i;
    return members.subarray(0, found);
  }

  /** The order of a sorted set. */
  readonly compare = (a: number, b: number): number => {
    const { bytes, offsets, lengths, scores } = this;
    if (scores[a] !== scores[b]) return scores[a] < scores[b] ? -1 : 1;
    return compareBytes(bytes, offsets[a], lengths[a], bytes, offsets[b], lengths[b]);
  };
}
