/**
 * Scalable Bloom filters, bit for bit as RedisBloom builds them.
 *
 * A filter is a list of layers. An item that no layer contains is added to the last one. When that layer has reached
 * its capacity, a layer with `expansion` times the capacity and half the error rate is appended.
 *
 * An item has two 64-bit hashes, a and b. Its i-th bit in a layer is ((a + i·b) mod 2^64) mod bits.
 *
 * HOT path (benchmarks: BF.ADD, BF.EXISTS). Variables: `r` is the address of the record, and `b` is a layer's index.
 */
import { MURMUR_HIGH, MURMUR_LOW, Murmur64, modulo64 } from '../../../base/murmur.js';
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
import { ADDRESS, BLOCK_FIELDS, Sketches } from './sketches.js';
import { logarithm } from './logarithm.js';

/** The fields of the head. */
const ITEMS = 0;
const OPTIONS = 1;
const EXPANSION = 2;
/** The fields of a layer. WRAP is 2^64 mod BITS. */
const BITS = BLOCK_FIELDS;
const WRAP = BITS + 1;
const HASHES = BITS + 2;
const LAYER_ITEMS = BITS + 3;
const CAPACITY = BITS + 4;
const ERROR_RATE = BITS + 5;
const BITS_PER_ITEM = BITS + 6;
const LOG2_BITS = BITS + 7;

/** The bits of `options`. Filters from before RedisBloom 2.0 lack HASH_64 and cannot be loaded. */
const NO_ROUNDING = 1;
const HASH_64 = 4;
const NON_SCALING = 8;

/** ln(2) and its square, with the digits that RedisBloom uses. They decide the size of a layer. */
const LN2 = Number('0.693147180559945');
const LN2_SQUARED = 0.480453013918201;
/** The smallest positive error rate needs 1,074 hashes. */
const MAX_HASHES = 1100;
/** Each layer halves the error rate, which reaches zero within this many layers. */
export const MAX_LAYERS = 1100;

/** The results of `add`. */
export const EXISTED = 0;
export const ADDED = 1;
export const FULL = -1;
export const CANNOT_GROW = -2;
export const OUT_OF_MEMORY = -3;

export interface BloomLayer {
  readonly bytes: number;
  readonly bits: number;
  readonly hashes: number;
  readonly items: number;
  readonly capacity: number;
  readonly errorRate: number;
  readonly bitsPerItem: number;
  /** The logarithm of `bits` if the size was rounded to a power of two, and otherwise 0. */
  readonly log2Bits: number;
}

/** Everything about a filter except its bits. */
export interface BloomShape {
  readonly items: number;
  readonly options: number;
  readonly expansion: number;
  readonly layers: readonly BloomLayer[];
}

function newLayer(capacity: number, errorRate: number): BloomLayer {
  const bitsPerItem = -logarithm(errorRate) / LN2_SQUARED;
  const bits = Math.ceil(Math.max(1, Math.floor(capacity * bitsPerItem)) / 64) * 64;
  const hashes = Math.ceil(LN2 * bitsPerItem);
  return { bytes: bits / 8, bits, hashes, items: 0, capacity, errorRate, bitsPerItem, log2Bits: 0 };
}

/** Returns the shape of an empty filter. */
export function newShape(capacity: number, errorRate: number, expansion: number, isScaling: boolean): BloomShape {
  const options = NO_ROUNDING | HASH_64 | (isScaling ? 0 : NON_SCALING);
  return { items: 0, options, expansion, layers: [newLayer(capacity, isScaling ? errorRate / 2 : errorRate)] };
}

export function isScaling({ options }: BloomShape): boolean {
  return (options & NON_SCALING) === 0;
}

function isValidLayer({ bytes, bits, hashes, items, capacity, errorRate, log2Bits }: BloomLayer): boolean {
  const hasValidSize = bits > 0 && bits <= bytes * 8 && (log2Bits === 0 || bits === 2 ** log2Bits);
  const hasValidCounts = capacity > 0 && Number.isSafeInteger(capacity) && Number.isSafeInteger(items);
  return hasValidSize && hasValidCounts && hashes > 0 && hashes <= MAX_HASHES && errorRate > 0 && errorRate < 1;
}

/** Checks a shape that comes from a client or a file. */
export function isValidShape({ items, options, expansion, layers }: BloomShape): boolean {
  const hasValidOptions = (options & HASH_64) !== 0 && options < 2 * NON_SCALING && expansion < 2 ** 32;
  return hasValidOptions && Number.isSafeInteger(items) && layers.length > 0 && layers.every(isValidLayer);
}

export class BloomFilters extends Sketches {
  private readonly first = new Murmur64();
  private readonly stride = new Murmur64();

  constructor(arena: Arena) {
    super(arena, EXPANSION + 1, LOG2_BITS + 1);
  }

  /** Creates a filter with all bits cleared. */
  create(r: number, { items, options, expansion, layers }: BloomShape): void {
    this.createHead(r, [items, options, expansion]);
    for (const layer of layers) this.describeLayer(r, this.addBlock(r, layer.bytes), layer);
  }

  private describeLayer(r: number, b: number, layer: BloomLayer): void {
    this.setOfBlock(r, b, BITS, layer.bits);
    this.setOfBlock(r, b, WRAP, (modulo64(-1, -1, layer.bits) + 1) % layer.bits);
    this.setOfBlock(r, b, HASHES, layer.hashes);
    this.setOfBlock(r, b, LAYER_ITEMS, layer.items);
    this.setOfBlock(r, b, CAPACITY, layer.capacity);
    this.setOfBlock(r, b, ERROR_RATE, layer.errorRate);
    this.setOfBlock(r, b, BITS_PER_ITEM, layer.bitsPerItem);
    this.setOfBlock(r, b, LOG2_BITS, layer.log2Bits);
  }

  shape(r: number): BloomShape {
    const layers = Array.from({ length: this.blockCount(r) }, (_, b) => ({
      bytes: this.blockLength(r, b),
      bits: this.getOfBlock(r, b, BITS),
      hashes: this.getOfBlock(r, b, HASHES),
      items: this.getOfBlock(r, b, LAYER_ITEMS),
      capacity: this.getOfBlock(r, b, CAPACITY),
      errorRate: this.getOfBlock(r, b, ERROR_RATE),
      bitsPerItem: this.getOfBlock(r, b, BITS_PER_ITEM),
      log2Bits: this.getOfBlock(r, b, LOG2_BITS),
    }));
    return { items: this.items(r), options: this.get(r, OPTIONS), expansion: this.get(r, EXPANSION), layers };
  }

  items(r: number): number {
    return this.get(r, ITEMS);
  }

  has(r: number, item: Slice): boolean {
    this.hash(item);
    return this.isInLayers(r, this.blockCount(r));
  }

  /** Returns ADDED, EXISTED, FULL, CANNOT_GROW (at a limit) or OUT_OF_MEMORY. */
  add(r: number, item: Slice): number {
    this.hash(item);
    let last = this.blockCount(r) - 1;
    if (this.isInLayers(r, last)) return EXISTED;
    if (this.getOfBlock(r, last, LAYER_ITEMS) >= this.getOfBlock(r, last, CAPACITY)) {
      if (this.visitBits(r, last, false)) return EXISTED;
      if ((this.get(r, OPTIONS) & NON_SCALING) !== 0) return FULL;
      const grown = this.grow(r, last++);
      if (grown !== ADDED) return grown;
    }
    if (this.visitBits(r, last, true)) return EXISTED;
    this.setOfBlock(r, last, LAYER_ITEMS, this.getOfBlock(r, last, LAYER_ITEMS) + 1);
    this.increase(r, ITEMS, 1);
    return ADDED;
  }

  private grow(r: number, last: number): number {
    const capacity = this.getOfBlock(r, last, CAPACITY) * this.get(r, EXPANSION);
    const layer = newLayer(capacity, this.getOfBlock(r, last, ERROR_RATE) / 2);
    if (last + 1 === MAX_LAYERS || !isValidLayer(layer) || !this.isWithinLimit(layer.bytes)) return CANNOT_GROW;
    if (!this.canAllocate(layer.bytes)) return OUT_OF_MEMORY;
    this.describeLayer(r, this.addBlock(r, layer.bytes), layer);
    return ADDED;
  }

  private hash(item: Slice): void {
    const { first, stride } = this;
    first.hash(item, MURMUR_HIGH, MURMUR_LOW);
    stride.hash(item, first.high, first.low);
  }

  /** Returns true if one of the first `count` layers contains the item that was hashed last. */
  private isInLayers(r: number, count: number): boolean {
    for (let b = count - 1; b >= 0; b--) if (this.visitBits(r, b, false)) return true;
    return false;
  }

  /**
   * Returns true if all bits of the item that was hashed last were set in a layer. With `sets`, it also sets them.
   * The position advances by additions, with a correction whenever the 64-bit sum wraps, to avoid a division per bit.
   */
  private visitBits(r: number, b: number, sets: boolean): boolean {
    const { first, stride } = this;
    const fields = this.fieldsOf(r);
    const layer = this.indexOfBlock(r, b);
    const address = fields[layer + ADDRESS] | 0;
    const u8 = this.arena.u8[address >>> SEG_SHIFT];
    const start = (address & SEG_MASK) << 3;
    const bits = fields[layer + BITS];
    const wrap = fields[layer + WRAP];
    const step = modulo64(stride.high, stride.low, bits);
    let position = modulo64(first.high, first.low, bits);
    let { high, low } = first;
    let missing = 0;
    for (let left = fields[layer + HASHES] | 0; left > 0; left--) {
      const at = start + ((position * 0.125) | 0);
      const bit = 1 << (position & 7);
      missing |= ~u8[at] & bit;
      if (sets) u8[at] |= bit;
      else if (missing !== 0) return false;
      const nextLow = (low + stride.low) | 0;
      const nextHigh = (high + stride.high + carry(low, stride.low, nextLow)) | 0;
      position += step - wrap * carry(high, stride.high, nextHigh);
      position += bits * (Number(position < 0) - Number(position >= bits));
      high = nextHigh;
      low = nextLow;
    }
    return missing === 0;
  }

  save(r: number, out: ModuleOutput): void {
    const { items, options, expansion, layers } = this.shape(r);
    for (const n of [items, layers.length, options, expansion]) out.unsigned(n);
    for (const [b, layer] of layers.entries()) {
      out.unsigned(layer.capacity);
      out.double(layer.errorRate);
      out.unsigned(layer.hashes);
      out.double(layer.bitsPerItem);
      out.unsigned(layer.bits);
      out.unsigned(layer.log2Bits);
      out.string(this.bytes(r, b));
      out.unsigned(layer.items);
    }
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const { UNSIGNED, DOUBLE } = FIELD;
    const [items, layerCount, options, expansion] = yield* readNumbers(input, UNSIGNED, UNSIGNED, UNSIGNED, UNSIGNED);
    if (layerCount > MAX_LAYERS) return input.exceeds('the number of layers', MAX_LAYERS);
    this.createHead(r, [items, options, expansion]);
    for (let b = 0; b < layerCount; b++) {
      const numbers = yield* readNumbers(input, UNSIGNED, DOUBLE, UNSIGNED, DOUBLE, UNSIGNED, UNSIGNED);
      const [capacity, errorRate, hashes, bitsPerItem, bits, log2Bits] = numbers;
      if (capacity > Number.MAX_SAFE_INTEGER) return input.exceeds('the capacity', Number.MAX_SAFE_INTEGER);
      yield FIELD.STRING;
      const bytes = this.blockLength(r, this.loadBlock(r, input));
      yield UNSIGNED;
      this.describeLayer(r, b, {
        bytes,
        bits,
        hashes,
        items: input.number,
        capacity,
        errorRate,
        bitsPerItem,
        log2Bits,
      });
    }
    return isValidShape(this.shape(r));
  }
}

/** Returns the carry out of a 32-bit addition of `x` and `y` whose result was `sum`. */
function carry(x: number, y: number, sum: number): number {
  return ((x & y) | ((x | y) & ~sum)) >>> 31;
}
