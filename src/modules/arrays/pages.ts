/**
 * The cells of one page (see layout.ts). Deletion leaves an empty cell in both kinds of block, but the last used slot
 * is never empty. After a failed allocation, a page can only be freed.
 *
 * HOT path. A cell's address is valid until its page changes.
 */
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import type { Cells } from './cells.js';
import type { Directory } from './directory.js';
import {
  BLOCK,
  CAPACITY_MASK,
  CELL_BYTES,
  COUNT,
  DENSE,
  HAS_LONG,
  NO_CELL,
  OFFSET_BYTES,
  SHAPE,
  USED,
} from './layout.js';
import type { Words } from './words.js';

/** A new dense block has at most this many slots for each element. Any block is rebuilt at SHRINK_RATIO. */
const DENSE_RATIO = 3;
const SHRINK_RATIO = 8;

export interface ArrayLimits {
  readonly arraySliceSize: number;
  readonly arraySparseKmax: number;
  readonly arraySparseKmin: number;
}

const bytesOf = (shape: number): number =>
  (shape & CAPACITY_MASK) * (shape & DENSE ? CELL_BYTES : CELL_BYTES + OFFSET_BYTES);

export class Pages {
  private readonly words: Words;

  constructor(
    private readonly arena: Arena,
    private readonly cells: Cells,
    private readonly directory: Pick<Directory, 'pageBits'>,
    private readonly limits: ArrayLimits,
  ) {
    this.words = cells.words;
  }

  isDense(page: number): boolean {
    return (this.words.get(page, SHAPE) & DENSE) !== 0;
  }

  capacity(page: number): number {
    return this.words.get(page, SHAPE) & CAPACITY_MASK;
  }

  /** Returns the cell of an offset, which may be empty, or NO_CELL. */
  cellAt(page: number, offset: number): number {
    const i32 = this.arena.i32[page >>> SEG_SHIFT];
    const at = (page & SEG_MASK) << 1;
    if (i32[at + SHAPE] & DENSE) return offset < i32[at + USED] ? i32[at + BLOCK] + offset : NO_CELL;
    const slot = this.slotFrom(page, offset);
    return slot < i32[at + USED] && this.offsetAt(page, slot) === offset ? i32[at + BLOCK] + slot : NO_CELL;
  }

  /** Returns the first slot with at least this offset, or the number of used slots. */
  slotFrom(page: number, offset: number): number {
    let start = 0;
    let end = this.words.get(page, USED);
    if (this.isDense(page)) return Math.min(offset, end);
    const offsets = this.words.get(page, BLOCK) + this.capacity(page);
    while (start < end) {
      const slot = (start + end) >> 1;
      if (this.getOffset(offsets, slot) < offset) start = slot + 1;
      else end = slot;
    }
    return start;
  }

  offsetAt(page: number, slot: number): number {
    return this.isDense(page) ? slot : this.getOffset(this.words.get(page, BLOCK) + this.capacity(page), slot);
  }

  /** Returns the cell of an offset. Adds an empty one if there is none. */
  claim(page: number, offset: number): number {
    const i32 = this.arena.i32[page >>> SEG_SHIFT];
    const at = (page & SEG_MASK) << 1;
    const shape = i32[at + SHAPE];
    if ((shape & DENSE) === 0 || offset >= (shape & CAPACITY_MASK)) return this.claimSlowly(page, offset);
    if (offset >= i32[at + USED]) i32[at + USED] = offset + 1;
    return i32[at + BLOCK] + offset;
  }

  hasLong(page: number): boolean {
    return (this.words.get(page, SHAPE) & HAS_LONG) !== 0;
  }

  markLong(page: number): void {
    this.words.set(page, SHAPE, this.words.get(page, SHAPE) | HAS_LONG);
  }

  /** Empties the slots from `start` to before `end`. Frees the block if no element is left. */
  clear(page: number, start: number, end: number): void {
    const { arena, cells, words } = this;
    const block = words.get(page, BLOCK);
    let used = words.get(page, USED);
    const isAll = end - start === used;
    const cleared = isAll && !this.hasLong(page) ? 0 : cells.clear(block + start, end - start);
    const count = isAll ? 0 : words.get(page, COUNT) - cleared;
    words.set(page, COUNT, count);
    if (count === 0) {
      if (block !== 0) arena.free(block);
      return;
    }
    while (cells.isEmpty(block + used - 1)) used--;
    words.set(page, USED, used);
    if (count * SHRINK_RATIO < this.capacity(page) && !arena.isShort) this.rebuild(page, 0);
  }

  /** Fills a zeroed page with the elements of another. */
  copy(page: number, source: number): void {
    const { arena, words } = this;
    const shape = words.get(source, SHAPE);
    const used = words.get(source, USED);
    const block = arena.alloc(bytesOf(shape));
    words.copy(block, words.get(source, BLOCK), bytesOf(shape));
    words.set(page, COUNT, words.get(source, COUNT));
    let slot = shape & HAS_LONG ? 0 : used;
    try {
      for (; slot < used; slot++) {
        const length = ~words.get(block + slot, 1);
        if (length < 0) continue;
        const address = arena.alloc(length);
        words.copy(address, words.get(block + slot, 0), length);
        words.set(block + slot, 0, address);
      }
    } finally {
      // After a failed allocation, the remaining cells still point to the source's values.
      this.setBlock(page, block, slot, shape);
    }
  }

  /** Fills a zeroed page with cells, none of which is empty. */
  fill(page: number, pairs: Int32Array, hasLong: boolean): void {
    const count = pairs.length >> 1;
    const block = this.arena.alloc(count * CELL_BYTES);
    this.arena.i32[block >>> SEG_SHIFT].set(pairs, (block & SEG_MASK) << 1);
    this.words.set(page, COUNT, count);
    this.setBlock(page, block, count, count | DENSE | (hasLong ? HAS_LONG : 0));
  }

  private claimSlowly(page: number, offset: number): number {
    const { words } = this;
    const cell = this.cellAt(page, offset);
    if (cell !== NO_CELL) return cell;
    if (words.get(page, BLOCK) === 0) this.setBlock(page, this.arena.alloc(bytesOf(1)), 0, 1);
    else if (this.isDense(page) || words.get(page, USED) === this.capacity(page)) this.rebuild(page, offset);
    if (this.isDense(page)) return this.claim(page, offset);
    const used = words.get(page, USED);
    const slot = this.slotFrom(page, offset);
    const block = words.get(page, BLOCK);
    const offsets = block + this.capacity(page);
    words.move(block, CELL_BYTES, slot + 1, slot, used);
    words.move(offsets, OFFSET_BYTES, slot + 1, slot, used);
    this.setOffset(offsets, slot, offset);
    words.setPair(block + slot, 0, 0);
    words.set(page, USED, used + 1);
    return block + slot;
  }

  /** Moves a page to a block of the right kind and size, with room for one more element at the offset `wanted`. */
  private rebuild(page: number, wanted: number): void {
    const { arena, words, limits } = this;
    const old = words.get(page, BLOCK);
    const oldUsed = words.get(page, USED);
    const count = words.get(page, COUNT) + 1;
    const span = Math.max(wanted, this.offsetAt(page, oldUsed - 1)) + 1;
    const threshold = this.isDense(page) ? limits.arraySparseKmin : limits.arraySparseKmax;
    const isDense = count > threshold && span <= count * DENSE_RATIO;
    const capacity = Math.min(
      1 << this.directory.pageBits,
      isDense ? 1 << (32 - Math.clz32(span - 1)) : count + (count >> 1),
    );
    const shape = capacity | (isDense ? DENSE : 0) | (words.get(page, SHAPE) & HAS_LONG);
    const block = arena.alloc(bytesOf(shape));
    const at = (block & SEG_MASK) << 3;
    if (isDense) arena.u8[block >>> SEG_SHIFT].fill(0, at, at + capacity * CELL_BYTES);
    let used = isDense && this.isDense(page) ? oldUsed : 0;
    words.copy(block, old, used * CELL_BYTES);
    for (let slot = used; slot < oldUsed; slot++) {
      if (this.cells.isEmpty(old + slot)) continue;
      if (isDense) used = this.offsetAt(page, slot);
      else this.setOffset(block + capacity, used, this.offsetAt(page, slot));
      words.setPair(block + used++, words.get(old + slot, 0), words.get(old + slot, 1));
    }
    arena.free(old);
    this.setBlock(page, block, used, shape);
  }

  private setBlock(page: number, block: number, used: number, shape: number): void {
    this.words.set(page, BLOCK, block);
    this.words.set(page, USED, used);
    this.words.set(page, SHAPE, shape);
  }

  private getOffset(offsets: number, slot: number): number {
    return this.arena.view[offsets >>> SEG_SHIFT].getUint16(((offsets & SEG_MASK) << 3) + slot * OFFSET_BYTES, true);
  }

  private setOffset(offsets: number, slot: number, offset: number): void {
    this.arena.view[offsets >>> SEG_SHIFT].setUint16(((offsets & SEG_MASK) << 3) + slot * OFFSET_BYTES, offset, true);
  }
}
