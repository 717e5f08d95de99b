/**
 * The intset encoding: a sorted array of integers of equal width in one block, with binary search.
 *
 *   record   │ block │ count (30 bits), log2 of the width (2 bits) │          zeros = empty, no block
 *
 *   block    │ -5 │ 3 │ 70 │ 1200 │                little endian, signed
 *
 * Adding an integer that does not fit the width upgrades all of them; the new integer then belongs at one end. The
 * width never shrinks. Values are passed as a `ListpackValue` that holds an integer.
 *
 * HOT path (benchmark: SADD). Variables: `r` is a record address, and `at` is the byte offset of an integer in its
 * segment.
 */
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import type { NumberList } from '../../scratch.js';
import type { ListpackValue } from './listpack.js';

const BLOCK = 0;
const SIZES = 1;
const WIDTH_BITS = 2;
const WIDTH_MASK = 3;
/** Flipping this bit makes an unsigned word sort as an int32. */
const SIGN = 1 << 31;
/** The size of the header of a Redis intset: u32 width and u32 count. */
export const INTSET_HEADER = 8;
/** Blocks up to this size are not worth shrinking. */
const SMALL_BLOCK = 32;

export class Intsets {
  /** Set by `has` to the index of the value, or to its insertion point if the value was not found. */
  index = 0;

  constructor(readonly arena: Arena) {}

  count(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + SIZES] >>> WIDTH_BITS;
  }

  /** The size of each integer in bytes, or 0 if no integer has been added yet. */
  width(r: number): number {
    return (1 << (this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + SIZES] & WIDTH_MASK)) & ~1;
  }

  /** The size of the intset in Redis' format, including the header. */
  size(r: number): number {
    return INTSET_HEADER + this.count(r) * this.width(r);
  }

  private block(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1];
  }

  /**
   * A caller whose values ascend passes the previous `index` as `from`. The search then advances from there in growing
   * steps, so a pass over two intsets takes linear time.
   */
  has(r: number, value: ListpackValue, from = 0): boolean {
    const block = this.block(r);
    const width = this.width(r);
    if (block === 0 || widthOf(value) > width) {
      this.index = value.hi < 0 ? 0 : this.count(r);
      return false;
    }
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    let low = from;
    let high = this.count(r);
    const isNear = from > 0;
    while (low < high) {
      const half = (high - low) >> 1;
      const mid = low + (isNear ? Math.min(half, (low - from) >> 1) : half);
      const d = compareAt(view, first + mid * width, width, value);
      if (d === 0) {
        this.index = mid;
        return true;
      }
      if (d < 0) low = mid + 1;
      else high = mid;
    }
    this.index = low;
    return false;
  }

  /** Adds an integer. Returns false if it already exists. */
  add(r: number, value: ListpackValue): boolean {
    if (this.has(r, value)) return false;
    const count = this.count(r);
    this.grow(r, 1, widthOf(value));
    const block = this.block(r);
    const width = this.width(r);
    const { arena, index } = this;
    const at = ((block & SEG_MASK) << 3) + index * width;
    if (index < count) arena.u8[block >>> SEG_SHIFT].copyWithin(at + width, at, at + (count - index) * width);
    writeAt(arena.view[block >>> SEG_SHIFT], at, width, value.hi, value.lo);
    return true;
  }

  /**
   * Adds new integers, and moves each old one at most once. `added` has three items for each, in ascending order: its
   * insertion point from `has`, `hi` and `lo`. `widest` is their largest `widthOf`.
   */
  addAll(r: number, added: NumberList, widest: number): void {
    const n = (added.length / 3) | 0;
    if (n === 0) return;
    const count = this.count(r);
    this.grow(r, n, widest);
    const block = this.block(r);
    const width = this.width(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    for (let k = n - 1, end = first + count * width; k >= 0; k--) {
      const at = first + (added.at(3 * k) | 0) * width;
      if (at < end) u8.copyWithin(at + (k + 1) * width, at, end);
      writeAt(view, at + k * width, width, added.at(3 * k + 1), added.at(3 * k + 2));
      end = at;
    }
  }

  /** Appends `n` uninitialized integers of at least `wanted` bytes. */
  private grow(r: number, n: number, wanted: number): void {
    const { arena } = this;
    if (wanted > this.width(r)) this.widen(r, wanted);
    const width = this.width(r);
    const count = this.count(r);
    const need = (count + n) * width;
    let block = this.block(r);
    if (block === 0) block = arena.alloc(need);
    else if (need > arena.capacity(block)) block = arena.realloc(block, need, count * width);
    this.put(r, block, count + n, width);
  }

  private widen(r: number, wanted: number): void {
    const { arena } = this;
    const block = this.block(r);
    const count = this.count(r);
    const width = this.width(r);
    if (block === 0) return this.put(r, 0, 0, wanted);
    const fresh = arena.alloc((count + 1) * wanted);
    const from = arena.view[block >>> SEG_SHIFT];
    const to = arena.view[fresh >>> SEG_SHIFT];
    let p = (block & SEG_MASK) << 3;
    let q = (fresh & SEG_MASK) << 3;
    for (let k = count; k > 0; k--, p += width, q += wanted) {
      const n = width === 2 ? from.getInt16(p, true) : from.getInt32(p, true);
      to.setInt32(q, n, true);
      if (wanted === 8) to.setInt32(q + 4, n >> 31, true);
    }
    arena.free(block);
    this.put(r, fresh, count, wanted);
  }

  private put(r: number, block: number, count: number, width: number): void {
    const w = this.arena.i32[r >>> SEG_SHIFT];
    const i = (r & SEG_MASK) << 1;
    w[i + BLOCK] = block;
    w[i + SIZES] = (count << WIDTH_BITS) | (31 - Math.clz32(width | 1));
  }

  /** Deletes an integer. Returns false if it does not exist. */
  delete(r: number, value: ListpackValue): boolean {
    if (!this.has(r, value)) return false;
    this.removeAt(r, this.index);
    return true;
  }

  removeAt(r: number, index: number): void {
    const { arena } = this;
    const width = this.width(r);
    const count = this.count(r) - 1;
    let block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + index * width;
    arena.u8[block >>> SEG_SHIFT].copyWithin(at, at + width, at + (count - index + 1) * width);
    const capacity = arena.capacity(block);
    if (count === 0) {
      arena.free(block);
      block = 0;
    } else if (count * width * 2 < capacity && capacity > SMALL_BLOCK && !arena.isShort) {
      block = arena.realloc(block, count * width, count * width);
    }
    this.put(r, block, count, width);
  }

  /** Converts the integer at `index` to a decimal string in `out`. */
  read(r: number, index: number, out: Slice): void {
    const block = this.block(r);
    const width = this.width(r);
    const view = this.arena.view[block >>> SEG_SHIFT];
    const at = ((block & SEG_MASK) << 3) + index * width;
    if (width === 8) out.int64(view.getInt32(at + 4, true), view.getInt32(at, true));
    else out.integer(width === 2 ? view.getInt16(at, true) : view.getInt32(at, true));
  }

  /** Like `read`, without the conversion. */
  readInteger(r: number, index: number, out: ListpackValue): void {
    const block = this.block(r);
    const width = this.width(r);
    const view = this.arena.view[block >>> SEG_SHIFT];
    const at = ((block & SEG_MASK) << 3) + index * width;
    const lo = width === 2 ? view.getInt16(at, true) : view.getInt32(at, true);
    out.measureInteger(width === 8 ? view.getInt32(at + 4, true) : lo >> 31, lo);
  }

  /** Points `out` at the raw array of integers, for serialization. */
  integers(r: number, out: Slice): void {
    const block = this.block(r);
    const seg = block >>> SEG_SHIFT;
    const bytes = this.count(r) * this.width(r);
    out.set(this.arena.u8[seg], this.arena.view[seg], (block & SEG_MASK) << 3, bytes);
  }

  /**
   * Initializes the empty intset `r` with a copy of `count` integers from `u8`. The integers must be validated, sorted
   * and `width` bytes each.
   */
  adopt(r: number, u8: Uint8Array, off: number, count: number, width: number): void {
    const { arena } = this;
    const bytes = count * width;
    if (bytes === 0) return;
    const block = arena.alloc(bytes);
    arena.u8[block >>> SEG_SHIFT].set(u8.subarray(off, off + bytes), (block & SEG_MASK) << 3);
    this.put(r, block, count, width);
  }

  copy(from: number, to: number): void {
    const block = this.block(from);
    if (block === 0) return;
    this.adopt(to, this.arena.u8[block >>> SEG_SHIFT], (block & SEG_MASK) << 3, this.count(from), this.width(from));
  }

  clear(r: number): void {
    const block = this.block(r);
    if (block !== 0) this.arena.free(block);
    this.put(r, 0, 0, 0);
  }

  /**
   * Resets the intset to empty and returns its data block, which the caller must free. Used when converting to a
   * listpack.
   */
  detach(r: number): number {
    const block = this.block(r);
    this.put(r, 0, 0, 0);
    return block;
  }

  memory(r: number): number {
    const block = this.block(r);
    return block === 0 ? 0 : this.arena.capacity(block);
  }

  relocate(r: number, mover: Mover): void {
    mover.moveAt(r, BLOCK);
  }
}

export function widthOf(value: ListpackValue): number {
  const n = value.n;
  if (n >= -32_768 && n <= 32_767) return 2;
  return n >= -2_147_483_648 && n <= 2_147_483_647 ? 4 : 8;
}

/** Compares the integer at `at` with `value`, which must fit in `width`. The result is negative, zero or positive. */
function compareAt(view: DataView, at: number, width: number, value: ListpackValue): number {
  if (width === 2) return view.getInt16(at, true) - value.lo;
  if (width === 4) return compare(view.getInt32(at, true), value.lo);
  return compare(view.getInt32(at + 4, true), value.hi) || compare(view.getInt32(at, true) ^ SIGN, value.lo ^ SIGN);
}

/** A subtraction could overflow, and V8 would then compute it with doubles. */
function compare(a: number, b: number): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function writeAt(view: DataView, at: number, width: number, hi: number, lo: number): void {
  if (width === 2) view.setInt16(at, lo, true);
  else {
    view.setInt32(at, lo, true);
    if (width === 8) view.setInt32(at + 4, hi, true);
  }
}
