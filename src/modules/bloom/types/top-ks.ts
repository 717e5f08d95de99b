/**
 * Top-k lists: a HeavyKeeper sketch that estimates counts, and a min-heap of the k items with the highest estimates.
 *
 *   block 0   depth × width buckets   │ fingerprint │ count │
 *   block 1   k heap entries          │ fingerprint │ count │ item length │ item address │        32-bit words
 *
 * An item that meets another item's bucket decrements it with the probability decay^count, and takes the bucket over
 * at zero. The random numbers come from a generator whose state is part of the value and of its dump. A replica and an
 * AOF therefore reach the same result as the primary, which they do not with RedisBloom.
 *
 * HOT path. Variables: `r` is the address of the record, and `i` is the index of a heap entry.
 */
import { sameBytes, viewOf } from '../../../base/bytes.js';
import { murmur32 } from '../../../base/murmur.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { NONE, SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { BLOCK_FIELDS, Sketches } from './sketches.js';

/** The fields of the head. K counts down while the value is freed. */
export const K = 0;
export const WIDTH = 1;
export const DEPTH = 2;
export const DECAY = 3;
const RANDOM_STATE = 4;

const BUCKETS = 0;
const HEAP = 1;
/** The words of a bucket and of a heap entry. */
const FINGERPRINT = 0;
const COUNT = 1;
const ITEM_LENGTH = 2;
const ITEM = 3;
const ENTRY_WORDS = 4;
const BUCKET_BYTES = 8;

const FINGERPRINT_SEED = 1919;
const MAX_COUNT = 0xffff_ffff;
const NOT_FOUND = -1;

/**
 * The byte offsets in a heap entry of a dump, which is a C struct. Offset 8 has a pointer that means nothing in a file.
 * The padding of the first entry carries the state of the random number generator.
 */
const DUMPED = { fingerprint: 0, length: 4, count: 16, padding: 20, bytes: 24 } as const;

/** Saving holds an object per item on the JavaScript heap, and TOPK.INCRBY draws up to 100,000 numbers per row. */
export const MAX_K = 1_000_000;
export const MAX_DEPTH = 100;

export function bytesOfTopK(k: number, width: number, depth: number): number {
  return k * DUMPED.bytes + width * depth * BUCKET_BYTES;
}

export class TopKs extends Sketches {
  /** The item that the last `add` removed from the list. */
  expelled: Buffer | null = null;
  private readonly item = new Slice();

  constructor(arena: Arena) {
    super(arena, RANDOM_STATE + 1, BLOCK_FIELDS);
  }

  create(r: number, k: number, width: number, depth: number, decay: number): void {
    this.createHead(r, [k, width, depth, decay, 0]);
    this.addBlock(r, width * depth * BUCKET_BYTES);
    this.addBlock(r, k * ENTRY_WORDS * 4);
  }

  /** Counts an item `by` times. Afterwards `expelled` holds the item that lost its place in the list, or null. */
  add(r: number, item: Slice, by: number): void {
    const fingerprint = murmur32(item, FINGERPRINT_SEED);
    let estimate = 0;
    for (let row = 0; row < this.get(r, DEPTH); row++)
      estimate = Math.max(estimate, this.addToBucket(r, this.bucketOf(r, item, row), fingerprint, by));
    this.expelled = null;
    if (estimate < this.countAt(r, 0)) return;
    let i = this.indexOf(r, item, fingerprint);
    if (i === NOT_FOUND) {
      i = 0;
      this.expelled = this.itemAt(r, 0)?.copy() ?? null;
      this.setItem(r, 0, item);
      this.setEntry(r, 0, FINGERPRINT, fingerprint);
    }
    this.setEntry(r, i, COUNT, estimate);
    this.siftDown(r, i);
  }

  /** Returns the bucket's count if the bucket belongs to the item afterwards, and otherwise 0. */
  private addToBucket(r: number, at: number, fingerprint: number, by: number): number {
    const words = this.arena.i32[this.address(r, BUCKETS) >>> SEG_SHIFT];
    let count = words[at + COUNT] >>> 0;
    let left = by;
    if (count > 0 && words[at + FINGERPRINT] !== fingerprint) {
      let probability = this.get(r, DECAY) ** count;
      for (; left > 0; left--) {
        if (this.random(r) >= probability) continue;
        if (--count === 0) break;
        probability = this.get(r, DECAY) ** count;
      }
      words[at + COUNT] = count;
      if (count > 0) return 0;
    }
    words[at + FINGERPRINT] = fingerprint;
    return (words[at + COUNT] = Math.min(count + left, MAX_COUNT));
  }

  /** Returns a number in [0, 1): a counter, mixed by MurmurHash3's finalizer. */
  private random(r: number): number {
    let x = (this.get(r, RANDOM_STATE) + 0x9e3779b9) | 0;
    this.set(r, RANDOM_STATE, x);
    x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
    x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
    return ((x ^ (x >>> 16)) >>> 0) / 2 ** 32;
  }

  /** Returns the index of the bucket's first word in its segment. */
  private bucketOf(r: number, item: Slice, row: number): number {
    const width = this.get(r, WIDTH) >>> 0;
    return ((this.address(r, BUCKETS) & SEG_MASK) + row * width + ((murmur32(item, row) >>> 0) % width)) * 2;
  }

  has(r: number, item: Slice): boolean {
    return this.indexOf(r, item, murmur32(item, FINGERPRINT_SEED)) !== NOT_FOUND;
  }

  /** Estimates an item's count. For a listed item, buckets below the lowest listed count are ignored. */
  estimate(r: number, item: Slice): number {
    const words = this.arena.i32[this.address(r, BUCKETS) >>> SEG_SHIFT];
    const fingerprint = murmur32(item, FINGERPRINT_SEED);
    const lowest = this.has(r, item) ? this.countAt(r, 0) : 0;
    let estimate = 0;
    for (let row = 0; row < this.get(r, DEPTH); row++) {
      const at = this.bucketOf(r, item, row);
      const count = words[at + COUNT] >>> 0;
      if (words[at + FINGERPRINT] === fingerprint && count >= lowest) estimate = Math.max(estimate, count);
    }
    return estimate;
  }

  /** Returns the heap indexes of the listed items, by descending count. */
  ranking(r: number): Uint32Array {
    return new Uint32Array(this.get(r, K))
      .map((_, i) => i)
      .filter((i) => this.countAt(r, i) > 0 && this.entry(r, i, ITEM) !== NONE)
      .sort((a, b) => this.countAt(r, b) - this.countAt(r, a) || a - b);
  }

  countAt(r: number, i: number): number {
    return this.entry(r, i, COUNT) >>> 0;
  }

  /** Returns the item of a heap entry, or null for an unused entry. The slice is valid until the next call. */
  itemAt(r: number, i: number): Slice | null {
    const address = this.entry(r, i, ITEM);
    if (address === NONE) return null;
    const { u8, view } = this.arena;
    const segment = address >>> SEG_SHIFT;
    return this.item.set(u8[segment], view[segment], (address & SEG_MASK) << 3, this.entry(r, i, ITEM_LENGTH));
  }

  private indexOf(r: number, item: Slice, fingerprint: number): number {
    for (let i = this.get(r, K) - 1; i >= 0; i--) {
      const listed = this.entry(r, i, FINGERPRINT) === fingerprint ? this.itemAt(r, i) : null;
      if (listed?.len === item.len && sameBytes(listed.u8, listed.off, item.u8, item.off, item.len)) return i;
    }
    return NOT_FOUND;
  }

  /** Stores an item with the NUL that ends it in a dump. */
  private setItem(r: number, i: number, { u8, off, len }: Slice): void {
    const address = this.allocate(r, len + 1);
    const target = this.arena.u8[address >>> SEG_SHIFT];
    target.set(u8.subarray(off, off + len), (address & SEG_MASK) << 3);
    target[((address & SEG_MASK) << 3) + len] = 0;
    if (this.entry(r, i, ITEM) !== NONE) this.release(r, this.entry(r, i, ITEM));
    this.setEntry(r, i, ITEM, address);
    this.setEntry(r, i, ITEM_LENGTH, len);
  }

  /** An entry passes a child with an equal count only in the first step. That decides the order of ties in the list. */
  private siftDown(r: number, from: number): void {
    const k = this.get(r, K);
    const count = this.countAt(r, from);
    for (let i = from, child = 2 * i + 1; child < k; i = child, child = 2 * i + 1) {
      if (child + 1 < k && this.countAt(r, child) > this.countAt(r, child + 1)) child++;
      if (this.countAt(r, child) > count || (this.countAt(r, child) === count && i !== from)) return;
      for (let word = 0; word < ENTRY_WORDS; word++) {
        const value = this.entry(r, i, word);
        this.setEntry(r, i, word, this.entry(r, child, word));
        this.setEntry(r, child, word, value);
      }
    }
  }

  private entry(r: number, i: number, word: number): number {
    const heap = this.address(r, HEAP);
    return this.arena.i32[heap >>> SEG_SHIFT][((heap & SEG_MASK) << 1) + i * ENTRY_WORDS + word];
  }

  private setEntry(r: number, i: number, word: number, value: number): void {
    const heap = this.address(r, HEAP);
    this.arena.i32[heap >>> SEG_SHIFT][((heap & SEG_MASK) << 1) + i * ENTRY_WORDS + word] = value;
  }

  override freeEffort(r: number): number {
    return this.blockCount(r) > HEAP ? this.get(r, K) : 1;
  }

  override freeSome(r: number, budget: number): boolean {
    for (let left = budget; this.blockCount(r) > HEAP && this.get(r, K) > 0; left--) {
      if (left === 0) return false;
      this.increase(r, K, -1);
      const item = this.entry(r, this.get(r, K), ITEM);
      if (item !== NONE) this.release(r, item);
    }
    return super.freeSome(r, budget);
  }

  save(r: number, out: ModuleOutput): void {
    const k = this.get(r, K);
    for (const field of [K, WIDTH, DEPTH]) out.unsigned(this.get(r, field));
    out.double(this.get(r, DECAY));
    out.string(this.bytes(r, BUCKETS));
    const heap = new Uint8Array(k * DUMPED.bytes);
    const view = viewOf(heap);
    for (let i = 0; i < k; i++) {
      view.setInt32(i * DUMPED.bytes + DUMPED.fingerprint, this.entry(r, i, FINGERPRINT), true);
      view.setInt32(i * DUMPED.bytes + DUMPED.length, this.entry(r, i, ITEM_LENGTH), true);
      view.setInt32(i * DUMPED.bytes + DUMPED.count, this.entry(r, i, COUNT), true);
    }
    view.setInt32(DUMPED.padding, this.get(r, RANDOM_STATE), true);
    out.string(heap);
    const unused = new Uint8Array(1);
    for (let i = 0; i < k; i++) {
      const item = this.itemAt(r, i);
      out.string(item === null ? unused : item.u8.subarray(item.off, item.off + item.len + 1));
    }
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const { UNSIGNED, DOUBLE, STRING } = FIELD;
    const [k, width, depth, decay] = yield* readNumbers(input, UNSIGNED, UNSIGNED, UNSIGNED, DOUBLE);
    if (k > MAX_K) return input.exceeds('the number of items', MAX_K);
    if (depth > MAX_DEPTH) return input.exceeds('the depth', MAX_DEPTH);
    const { bytes } = input;
    yield STRING;
    if (!(decay > 0 && decay <= 1) || bytes.len === 0 || bytes.len !== width * depth * BUCKET_BYTES) return false;
    this.createHead(r, [k, width, depth, decay, 0]);
    this.loadBlock(r, input);
    yield STRING;
    if (k === 0 || bytes.len !== k * DUMPED.bytes) return false;
    this.arena.claim(bytes.len);
    this.addBlock(r, k * ENTRY_WORDS * 4);
    this.set(r, RANDOM_STATE, bytes.view.getInt32(bytes.off + DUMPED.padding, true));
    for (let i = 0, at = bytes.off; i < k; i++, at += DUMPED.bytes) {
      this.setEntry(r, i, FINGERPRINT, bytes.view.getInt32(at + DUMPED.fingerprint, true));
      this.setEntry(r, i, COUNT, bytes.view.getInt32(at + DUMPED.count, true));
    }
    for (let i = 0; i < k; i++) {
      yield STRING;
      if (bytes.len === 0) return false;
      // An unused entry and the empty item are both a single NUL. Only the fingerprint tells them apart.
      if (bytes.len > 1 || this.entry(r, i, FINGERPRINT) !== 0)
        this.setItem(r, i, this.item.set(bytes.u8, bytes.view, bytes.off, bytes.len - 1));
    }
    return true;
  }
}
