/**
 * Cuckoo filters, slot for slot as RedisBloom builds them.
 *
 * A sub-filter is an array of buckets, and a bucket holds `bucketSize` one-byte fingerprints; 0 is an empty slot. An
 * item has two candidate buckets. Either is computed from the other and the fingerprint, so a fingerprint can be moved
 * without its item. When moving makes no room, a sub-filter with `expansion` times as many buckets is appended.
 *
 * Bucket counts are powers of two below 2^31, so the low 32 bits of a hash are enough to select a bucket.
 *
 * HOT path. Variables: `r` is the address of the record, and `b` is the index of a sub-filter.
 */
import { MURMUR_LOW, Murmur64, modulo64 } from '../../../base/murmur.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { BLOCK_FIELDS, Sketches } from './sketches.js';

/** The fields of the head. */
const BUCKETS = 0;
const ITEMS = 1;
const DELETES = 2;
const BUCKET_SIZE = 3;
const MAX_ITERATIONS = 4;
const EXPANSION = 5;

const EMPTY = 0;
const NOT_FOUND = -1;
export const MAX_BUCKET_SIZE = 255;
export const MAX_ITERATIONS_LIMIT = 65_535;
export const MAX_EXPANSION = 32_768;
/** Compaction takes time in the square of this. RedisBloom stops at 32 by default. */
const MAX_FILTERS = 1024;
/** A deletion compacts the filter once there are more deletions than this fraction of the items. */
const COMPACT_ABOVE = 0.1;

export const INSERTED = 1;
export const NO_SPACE = -1;
export const NO_MEMORY = -2;
export const AT_LIMIT = -3;

/** Everything about a filter except its fingerprints. */
export interface CuckooShape {
  readonly filters: number;
  /** The number of buckets in the first sub-filter. */
  readonly buckets: number;
  readonly items: number;
  readonly deletes: number;
  readonly bucketSize: number;
  readonly maxIterations: number;
  readonly expansion: number;
}

/** Returns the smallest power of two that is at least `n`, or 0 for 0. */
export function roundUpToPowerOfTwo(n: number): number {
  let power = Math.min(n, 1);
  while (power < n) power *= 2;
  return power;
}

function bytesOfFilter({ buckets, bucketSize, expansion }: CuckooShape, b: number): number {
  return buckets * bucketSize * expansion ** b;
}

/** The size of all sub-filters of a valid shape. */
export function bytesOfShape(shape: CuckooShape): number {
  let bytes = 0;
  for (let b = 0; b < shape.filters; b++) bytes += bytesOfFilter(shape, b);
  return bytes;
}

/** Checks a shape that comes from a client or a file. */
export function isValidShape(shape: CuckooShape): boolean {
  const { filters, buckets, bucketSize, maxIterations, expansion } = shape;
  const isBetween = (n: number, max: number): boolean => n >= 1 && n <= max;
  return (
    isBetween(filters, expansion === 0 ? 1 : MAX_FILTERS) &&
    isBetween(bucketSize, MAX_BUCKET_SIZE) &&
    isBetween(maxIterations, MAX_ITERATIONS_LIMIT) &&
    buckets > 0 &&
    expansion <= MAX_EXPANSION &&
    [buckets, expansion].every((n) => roundUpToPowerOfTwo(n) === n) &&
    [shape.items, shape.deletes].every(Number.isSafeInteger)
  );
}

function otherBucket(bucket: number, fingerprint: number): number {
  return bucket ^ Math.imul(fingerprint, MURMUR_LOW);
}

export class CuckooFilters extends Sketches {
  private readonly murmur = new Murmur64();
  /** The fingerprint and the first bucket of the current item. The bucket is not yet reduced to a sub-filter's size. */
  private fingerprint = 0;
  private bucket = 0;
  /** The sub-filter that `select` chose. */
  private u8: Uint8Array = new Uint8Array(0);
  private start = 0;
  private mask = 0;
  private size = 0;

  constructor(arena: Arena) {
    super(arena, EXPANSION + 1, BLOCK_FIELDS);
  }

  /** Creates a filter whose slots are all empty. */
  create(r: number, shape: CuckooShape): void {
    this.describe(r, shape);
    for (let b = 0; b < shape.filters; b++) this.addBlock(r, bytesOfFilter(shape, b));
  }

  private describe(r: number, { buckets, items, deletes, bucketSize, maxIterations, expansion }: CuckooShape): void {
    this.createHead(r, [buckets, items, deletes, bucketSize, maxIterations, expansion]);
  }

  shape(r: number): CuckooShape {
    return {
      filters: this.blockCount(r),
      buckets: this.get(r, BUCKETS),
      items: this.get(r, ITEMS),
      deletes: this.get(r, DELETES),
      bucketSize: this.get(r, BUCKET_SIZE),
      maxIterations: this.get(r, MAX_ITERATIONS),
      expansion: this.get(r, EXPANSION),
    };
  }

  /** Counts the item's fingerprint in its buckets. If both buckets are the same one, it is counted twice. */
  count(r: number, item: Slice): number {
    this.hash(item);
    const { bucket, fingerprint } = this;
    let count = 0;
    for (let b = this.blockCount(r) - 1; b >= 0; b--) {
      this.select(r, b);
      const one = this.offsetOf(bucket);
      const other = this.offsetOf(otherBucket(bucket, fingerprint));
      for (let slot = 0; slot < this.size; slot++)
        count += Number(this.u8[one + slot] === fingerprint) + Number(this.u8[other + slot] === fingerprint);
    }
    return count;
  }

  /** Returns INSERTED, NO_SPACE or NO_MEMORY. */
  insert(r: number, item: Slice): number {
    this.hash(item);
    if (!this.replaceInAny(r, EMPTY, this.fingerprint) && !this.displace(r)) {
      if (this.get(r, EXPANSION) === 0) return NO_SPACE;
      const bytes = bytesOfFilter(this.shape(r), this.blockCount(r));
      if (this.blockCount(r) === MAX_FILTERS || !this.isWithinLimit(bytes)) return AT_LIMIT;
      if (!this.canAllocate(bytes)) return NO_MEMORY;
      this.replace(r, this.addBlock(r, bytes), EMPTY, this.fingerprint);
    }
    this.increase(r, ITEMS, 1);
    return INSERTED;
  }

  /** Removes one occurrence of the item's fingerprint. Returns false if there is none. */
  remove(r: number, item: Slice): boolean {
    this.hash(item);
    if (!this.replaceInAny(r, this.fingerprint, EMPTY)) return false;
    this.set(r, ITEMS, Math.max(0, this.get(r, ITEMS) - 1)); // CF.LOADCHUNK can store more than the count says
    this.increase(r, DELETES, 1);
    if (this.blockCount(r) > 1 && this.get(r, DELETES) > this.get(r, ITEMS) * COMPACT_ABOVE) this.compact(r, false);
    return true;
  }

  /**
   * Moves fingerprints to older sub-filters, and frees the newest sub-filter whenever that empties it. Unless
   * `isThorough`, it stops at the first sub-filter that keeps a fingerprint.
   */
  compact(r: number, isThorough: boolean): void {
    for (let b = this.blockCount(r) - 1; b > 0; b--) {
      const isEmptied = this.moveToOlder(r, b);
      if (isEmptied && b === this.blockCount(r) - 1) this.removeLastBlock(r);
      if (!isEmptied && !isThorough) break;
    }
    this.set(r, DELETES, 0);
  }

  private moveToOlder(r: number, from: number): boolean {
    const slots = this.bytes(r, from);
    const size = this.get(r, BUCKET_SIZE);
    let isEmptied = true;
    for (let at = 0; at < slots.length; at++) {
      if (slots[at] === EMPTY) continue;
      this.fingerprint = slots[at];
      this.bucket = Math.floor(at / size);
      let b = 0;
      while (b < from && !this.replace(r, b, EMPTY, this.fingerprint)) b++;
      if (b < from) slots[at] = EMPTY;
      else isEmptied = false;
    }
    return isEmptied;
  }

  /** Makes room in the newest sub-filter by moving fingerprints to their other buckets. Undoes the moves on failure. */
  private displace(r: number): boolean {
    this.select(r, this.blockCount(r) - 1);
    const { u8, size } = this;
    const iterations = this.get(r, MAX_ITERATIONS);
    let { bucket, fingerprint } = this;
    for (let i = 0; i < iterations; i++) {
      fingerprint = this.exchange(bucket, i % size, fingerprint);
      bucket = otherBucket(bucket, fingerprint);
      const at = this.findIn(bucket, EMPTY);
      if (at === NOT_FOUND) continue;
      u8[at] = fingerprint;
      return true;
    }
    for (let i = iterations - 1; i >= 0; i--) {
      bucket = otherBucket(bucket, fingerprint);
      fingerprint = this.exchange(bucket, i % size, fingerprint);
    }
    return false;
  }

  private exchange(bucket: number, slot: number, fingerprint: number): number {
    const at = this.offsetOf(bucket) + slot;
    const old = this.u8[at];
    this.u8[at] = fingerprint;
    return old;
  }

  private replaceInAny(r: number, old: number, value: number): boolean {
    for (let b = this.blockCount(r) - 1; b >= 0; b--) if (this.replace(r, b, old, value)) return true;
    return false;
  }

  /** Replaces the first `old` in the current item's buckets of one sub-filter. Returns false if there is none. */
  private replace(r: number, b: number, old: number, value: number): boolean {
    this.select(r, b);
    let at = this.findIn(this.bucket, old);
    if (at === NOT_FOUND) at = this.findIn(otherBucket(this.bucket, this.fingerprint), old);
    if (at !== NOT_FOUND) this.u8[at] = value;
    return at !== NOT_FOUND;
  }

  private findIn(bucket: number, value: number): number {
    const from = this.offsetOf(bucket);
    for (let at = from; at < from + this.size; at++) if (this.u8[at] === value) return at;
    return NOT_FOUND;
  }

  private offsetOf(bucket: number): number {
    return this.start + (bucket & this.mask) * this.size;
  }

  private select(r: number, b: number): void {
    const address = this.address(r, b);
    this.u8 = this.arena.u8[address >>> SEG_SHIFT];
    this.start = (address & SEG_MASK) << 3;
    this.size = this.get(r, BUCKET_SIZE) | 0;
    this.mask = (this.blockLength(r, b) / this.size - 1) | 0;
  }

  private hash(item: Slice): void {
    const { murmur } = this;
    murmur.hash(item, 0, 0);
    this.fingerprint = (modulo64(murmur.high, murmur.low, 255) + 1) | 0;
    this.bucket = murmur.low;
  }

  save(r: number, out: ModuleOutput): void {
    const { filters, buckets, items, deletes, bucketSize, maxIterations, expansion } = this.shape(r);
    for (const n of [filters, buckets, items, deletes, bucketSize, maxIterations, expansion]) out.unsigned(n);
    for (let b = 0; b < filters; b++) {
      out.unsigned(this.blockLength(r, b) / bucketSize);
      out.string(this.bytes(r, b));
    }
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const numbers = yield* readNumbers(input, ...Array.from({ length: 7 }, () => FIELD.UNSIGNED));
    const [filters, buckets, items, deletes, bucketSize, maxIterations, expansion] = numbers;
    const shape = { filters, buckets, items, deletes, bucketSize, maxIterations, expansion };
    if (filters > MAX_FILTERS) return input.exceeds('the number of sub-filters', MAX_FILTERS);
    if (!isValidShape(shape)) return false;
    this.describe(r, shape);
    for (let b = 0; b < filters; b++) {
      yield FIELD.UNSIGNED;
      const bytes = input.number * bucketSize;
      yield FIELD.STRING;
      if (bytes !== bytesOfFilter(shape, b) || bytes !== input.bytes.len) return false;
      this.loadBlock(r, input);
    }
    return true;
  }
}
