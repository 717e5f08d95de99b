/**
 * JSON objects: an array (arrays.ts) of alternating names and values in insertion order.
 *
 * An object with more than 16 members also has an index: a hash table with linear probing, whose 32-bit buckets hold a
 * member's position plus 1. Removing a member moves the last member into its place. RedisJSON does the same, and
 * clients see it in the order of members.
 *
 * HOT path (benchmark: modules). Variables: `s` is the address of the object's slot, and `m` a member's position.
 */
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import type { KeyHasher } from '../../../keyspace/hash.js';
import type { JsonArrays } from './arrays.js';
import type { JsonSlots } from './slots.js';

export const NOT_FOUND = -1;

export const MAX_UNINDEXED = 16;
const BUCKET_BYTES = 4;
const MAX_LOAD = 0.75;
/** Buckets per member after a rebuild. */
const SPREAD = 1.75;

export class JsonObjects {
  private readonly arena: Arena;
  private readonly hashedName = new Slice();

  constructor(
    private readonly slots: JsonSlots,
    private readonly arrays: JsonArrays,
    private readonly hasher: KeyHasher,
  ) {
    this.arena = slots.arena;
  }

  size(s: number): number {
    return this.arrays.length(s) >>> 1;
  }

  /** The slot with the name of member `m`. Its value is in the next slot. */
  nameAt(s: number, m: number): number {
    return this.arrays.at(s, m * 2);
  }

  valueAt(s: number, m: number): number {
    return this.arrays.at(s, m * 2 + 1);
  }

  /** The position of the member with this name, or NOT_FOUND. */
  find(s: number, name: Slice): number {
    return this.findAmong(s, this.size(s), name);
  }

  /** Adds a member that does not exist yet, and returns the zeroed slot of its value. */
  add(s: number, name: Slice): number {
    const m = this.size(s);
    if (m >= MAX_UNINDEXED && m + 1 > this.bucketCount(s) * MAX_LOAD) this.rebuildIndex(s, m, m + 1);
    this.arrays.grow(s, (m + 1) * 2);
    this.slots.setString(this.nameAt(s, m), name);
    this.link(s, m);
    return this.valueAt(s, m);
  }

  /** Removes member `m`, whose value must already be freed. */
  remove(s: number, m: number): void {
    const { slots } = this;
    const last = this.size(s) - 1;
    if (this.indexOf(s) !== 0) {
      this.unlink(s, m);
      if (m !== last) this.setBucket(this.indexOf(s), this.bucketOf(s, last), m + 1);
    }
    const block = slots.block(this.nameAt(s, m));
    if (block !== 0) this.arena.free(block);
    if (m !== last) this.moveMember(s, last, m);
    this.arrays.truncate(s, last * 2);
  }

  /**
   * Turns an array of names and values into a valid object. Of members with the same name, the first keeps its position
   * and takes the last value. `free` is called for each slot that is dropped.
   */
  finish(s: number, name: Slice, free: (slot: number) => void): void {
    const count = this.size(s);
    if (count > MAX_UNINDEXED) this.rebuildIndex(s, 0, count);
    let size = 0;
    for (let m = 0; m < count; m++) {
      const first = this.findAmong(s, size, this.slots.string(this.nameAt(s, m), name));
      if (first === NOT_FOUND) {
        if (size !== m) this.moveMember(s, m, size);
        this.link(s, size++);
      } else {
        free(this.nameAt(s, m));
        free(this.valueAt(s, first));
        this.slots.move(this.valueAt(s, m), this.valueAt(s, first));
      }
    }
    if (size !== count) this.arrays.truncate(s, size * 2);
  }

  /** Builds the index of an array of distinct names and their values. */
  reindex(s: number): void {
    const size = this.size(s);
    if (size > MAX_UNINDEXED) this.rebuildIndex(s, size, size);
  }

  private findAmong(s: number, size: number, name: Slice): number {
    const { slots } = this;
    const index = this.indexOf(s);
    if (index === 0) {
      const first = size === 0 ? 0 : this.nameAt(s, 0); // so few members are on one page
      for (let m = 0; m < size; m++) if (slots.stringEquals(first + m * 2, name)) return m;
      return NOT_FOUND;
    }
    const buckets = this.bucketCount(s);
    for (let b = this.home(name, buckets); ; b = b + 1 === buckets ? 0 : b + 1) {
      const m = this.bucket(index, b) - 1;
      if (m === NOT_FOUND || slots.stringEquals(this.nameAt(s, m), name)) return m;
    }
  }

  private moveMember(s: number, from: number, to: number): void {
    this.slots.move(this.nameAt(s, from), this.nameAt(s, to));
    this.slots.move(this.valueAt(s, from), this.valueAt(s, to));
  }

  // ── the index ─────────────────────────────────────────────────────────────

  private indexOf(s: number): number {
    const header = this.slots.low(s);
    return header === 0 ? 0 : this.slots.high(header);
  }

  private bucketCount(s: number): number {
    const index = this.indexOf(s);
    return index === 0 ? 0 : this.arena.capacity(index) / BUCKET_BYTES;
  }

  private bucket(index: number, b: number): number {
    return this.arena.i32[index >>> SEG_SHIFT][((index & SEG_MASK) << 1) + b];
  }

  private setBucket(index: number, b: number, value: number): void {
    this.arena.i32[index >>> SEG_SHIFT][((index & SEG_MASK) << 1) + b] = value;
  }

  private home({ u8, view, off, len }: Slice, buckets: number): number {
    return (this.hasher.hash(u8, view, off, len) >>> 1) % buckets;
  }

  private homeOf(s: number, m: number, buckets: number): number {
    return this.home(this.slots.string(this.nameAt(s, m), this.hashedName), buckets);
  }

  /** The first bucket that holds `value`, probing from the home of member `m`. */
  private probe(s: number, m: number, value: number): number {
    const index = this.indexOf(s);
    const buckets = this.bucketCount(s);
    let b = this.homeOf(s, m, buckets);
    while (this.bucket(index, b) !== value) b = b + 1 === buckets ? 0 : b + 1;
    return b;
  }

  private bucketOf(s: number, m: number): number {
    return this.probe(s, m, m + 1);
  }

  private link(s: number, m: number): void {
    const index = this.indexOf(s);
    if (index !== 0) this.setBucket(index, this.probe(s, m, 0), m + 1);
  }

  /** Empties the bucket of `m`, and moves back the following entries that a lookup would no longer reach. */
  private unlink(s: number, m: number): void {
    const index = this.indexOf(s);
    const buckets = this.bucketCount(s);
    let hole = this.bucketOf(s, m);
    for (let b = (hole + 1) % buckets; this.bucket(index, b) !== 0; b = (b + 1) % buckets) {
      const home = this.homeOf(s, this.bucket(index, b) - 1, buckets);
      if ((b - home + buckets) % buckets < (b - hole + buckets) % buckets) continue;
      this.setBucket(index, hole, this.bucket(index, b));
      hole = b;
    }
    this.setBucket(index, hole, 0);
  }

  /** Replaces the index with one that has room for `capacity` members, and links the first `size`. */
  private rebuildIndex(s: number, size: number, capacity: number): void {
    const { arena, slots } = this;
    const index = arena.alloc(Math.ceil(capacity * SPREAD) * BUCKET_BYTES);
    const start = (index & SEG_MASK) << 1;
    arena.i32[index >>> SEG_SHIFT].fill(0, start, start + arena.capacity(index) / BUCKET_BYTES);
    const header = slots.low(s);
    if (slots.high(header) !== 0) arena.free(slots.high(header));
    slots.setWords(header, slots.low(header), index);
    for (let m = 0; m < size; m++) this.link(s, m);
  }
}
