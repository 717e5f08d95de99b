/**
 * A view of one array in the arena. The indexes are divided into pages, which ARINFO calls slices.
 *
 *   record        │ type │ directory │ cursor high, low │ count f64 │ bytes f64 │
 *   directory     │ pages │ page size │ entry │ entry │ …           pages with elements, sorted by their first index
 *   entry         │ first index high, low │ block │ count │ used slots │ capacity │ is dense │
 *   dense block   │ cell │ cell │ …                                 a cell's slot is its offset in the page
 *   sparse block  │ cell │ cell │ … │ offset u16 │ offset u16 │ …   sorted by offset
 *
 * Deletion leaves an empty cell in both kinds of block, but the last used slot is never empty.
 *
 * HOT path. A cell's address is valid until the array changes.
 */
import type { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { allocate } from '../../keyspace/scratch.js';
import { CELL_BYTES, Cells } from './cells.js';
import { fromHalves, highOf, INDEX_LIMIT, type Index, lowOf, plus } from './indexes.js';

export const NO_CELL = 0;

const RECORD = { DIRECTORY: 1, CURSOR_HIGH: 2, CURSOR_LOW: 3 } as const;
const TOTAL = { COUNT: 2, BYTES: 3 } as const;
const HEADER = { PAGES: 0, PAGE_SIZE: 1, WORDS: 2 } as const;
const ENTRY = { HIGH: 0, LOW: 1, BLOCK: 2, COUNT: 3, USED: 4, CAPACITY: 5, IS_DENSE: 6, WORDS: 7 } as const;
const OFFSET_BYTES = 2;
/** A new dense block has at most this many slots for each element. Any block is rebuilt at SHRINK_RATIO. */
const DENSE_RATIO = 3;
const SHRINK_RATIO = 8;

export interface ArrayLimits {
  readonly arraySliceSize: number;
  readonly arraySparseKmax: number;
  readonly arraySparseKmin: number;
}

const wordOf = (page: number): number => HEADER.WORDS + page * ENTRY.WORDS;

export class SparseArray {
  readonly cells: Cells;
  private r = 0;
  private directory = 0;
  private visitedPage = 0;
  private visitedSlot = 0;

  constructor(
    private readonly arena: Arena,
    private readonly limits: ArrayLimits,
  ) {
    this.cells = new Cells(arena);
  }

  open(r: number): this {
    this.r = r;
    this.directory = this.cells.word(r, RECORD.DIRECTORY);
    return this;
  }

  get count(): number {
    return this.total(TOTAL.COUNT);
  }

  get bytes(): number {
    return this.total(TOTAL.BYTES);
  }

  get pages(): number {
    return this.directory === 0 ? 0 : this.cells.word(this.directory, HEADER.PAGES);
  }

  get pageSize(): number {
    return this.directory === 0 ? this.limits.arraySliceSize : this.cells.word(this.directory, HEADER.PAGE_SIZE);
  }

  /** The highest index plus one. */
  get length(): Index {
    const page = this.pages - 1;
    return page < 0 ? 0 : plus(this.indexAt(page, this.field(page, ENTRY.USED) - 1), 1);
  }

  /** The index at which ARINSERT writes next. */
  get cursor(): Index {
    const { cells, r } = this;
    return fromHalves(cells.word(r, RECORD.CURSOR_HIGH) >>> 0, cells.word(r, RECORD.CURSOR_LOW) >>> 0);
  }

  set cursor(index: Index) {
    this.cells.setWord(this.r, RECORD.CURSOR_HIGH, highOf(index));
    this.cells.setWord(this.r, RECORD.CURSOR_LOW, lowOf(index));
  }

  /** The index of the element that `scan` visited last. */
  get visited(): Index {
    return this.indexAt(this.visitedPage, this.visitedSlot);
  }

  find(index: Index): number {
    const page = this.findPage(index);
    if (page < 0) return NO_CELL;
    const offset = this.offsetOf(index);
    const slot = this.slotFrom(page, offset);
    if (!this.hasSlot(page, slot, offset)) return NO_CELL;
    const cell = this.field(page, ENTRY.BLOCK) + slot;
    return this.cells.isEmpty(cell) ? NO_CELL : cell;
  }

  set(index: Index, value: Slice): void {
    const before = this.arena.used;
    this.cells.write(this.claim(index), value);
    this.addTotal(TOTAL.BYTES, this.arena.used - before);
  }

  /** Visits the elements between two indexes, inclusive and in either direction, until `visit` returns false. */
  scan(from: Index, to: Index, visit: (cell: number) => boolean): void {
    const step = from <= to ? 1 : -1;
    const low = step > 0 ? from : to;
    const high = step > 0 ? to : from;
    const lowPage = this.findPage(low);
    const highPage = this.findPage(high);
    const first = lowPage < 0 ? ~lowPage : lowPage;
    const last = highPage < 0 ? ~highPage - 1 : highPage;
    for (let page = step > 0 ? first : last; page >= first && page <= last; page += step) {
      const start = page === lowPage ? this.slotFrom(page, this.offsetOf(low)) : 0;
      const end = page === highPage ? this.slotFrom(page, this.offsetOf(high) + 1) : this.field(page, ENTRY.USED);
      const block = this.field(page, ENTRY.BLOCK);
      for (let slot = step > 0 ? start : end - 1; slot >= start && slot < end; slot += step) {
        if (this.cells.isEmpty(block + slot)) continue;
        this.visitedPage = page;
        this.visitedSlot = slot;
        if (!visit(block + slot)) return;
      }
    }
  }

  /** Deletes the elements from `low` to `high`, inclusive. */
  delete(low: Index, high: Index): void {
    const before = this.arena.used;
    const lowPage = this.findPage(low);
    const highPage = this.findPage(high);
    const endPage = highPage < 0 ? ~highPage : highPage + 1;
    let kept = lowPage < 0 ? ~lowPage : lowPage;
    for (let page = kept; page < endPage; page++) {
      const start = page === lowPage ? this.slotFrom(page, this.offsetOf(low)) : 0;
      const end = page === highPage ? this.slotFrom(page, this.offsetOf(high) + 1) : this.field(page, ENTRY.USED);
      if (this.clearSlots(page, start, end)) this.moveEntries(kept++, page, page + 1);
    }
    if (kept < endPage) {
      this.moveEntries(kept, endPage, this.pages);
      this.resizeDirectory(this.pages - (endPage - kept));
    }
    this.addTotal(TOTAL.BYTES, this.arena.used - before);
  }

  /** Deletes whole pages from the end, with about `budget` elements. */
  deleteSome(budget: number): void {
    let page = this.pages;
    if (page === 0) return;
    for (let left = budget; page > 0 && left >= 0; ) left -= this.field(--page, ENTRY.COUNT);
    this.delete(this.indexAt(page, 0), INDEX_LIMIT);
  }

  /** Keeps only the elements in these cells, and gives them the indexes from 0 on. */
  renumber(kept: Int32Array): void {
    const words = allocate(Int32Array, 2 * kept.length);
    for (let i = 0; i < kept.length; i++) this.cells.take(kept[i], words, i);
    this.delete(0, INDEX_LIMIT);
    const before = this.arena.used;
    for (let i = 0; i < kept.length; i++) this.cells.put(this.claim(i), words[2 * i], words[2 * i + 1]);
    this.addTotal(TOTAL.BYTES, this.arena.used - before);
  }

  /** Sums up the dense or the sparse pages. */
  statistics(isDense: boolean): { pages: number; capacity: number; count: number } {
    const sums = { pages: 0, capacity: 0, count: 0 };
    for (let page = 0; page < this.pages; page++) {
      if (this.isDense(page) !== isDense) continue;
      sums.pages++;
      sums.capacity += this.field(page, ENTRY.CAPACITY);
      sums.count += this.field(page, ENTRY.COUNT);
    }
    return sums;
  }

  /** Returns the emptied cell of an index, which already counts as an element. */
  private claim(index: Index): number {
    let page = this.findPage(index);
    if (page < 0) page = this.insertPage(~page, index);
    const offset = this.offsetOf(index);
    let slot = this.slotFrom(page, offset);
    if (!this.hasSlot(page, slot, offset)) slot = this.insertSlot(page, offset);
    const cell = this.field(page, ENTRY.BLOCK) + slot;
    if (!this.cells.clear(cell)) this.addCount(page, 1);
    return cell;
  }

  private insertSlot(page: number, offset: number): number {
    const needed = this.isDense(page) ? offset : this.field(page, ENTRY.USED);
    if (needed >= this.field(page, ENTRY.CAPACITY)) this.rebuild(page, offset);
    const used = this.field(page, ENTRY.USED);
    if (this.isDense(page)) {
      this.setField(page, ENTRY.USED, Math.max(used, offset + 1));
      return offset;
    }
    const slot = this.slotFrom(page, offset);
    const block = this.field(page, ENTRY.BLOCK);
    const offsets = block + this.field(page, ENTRY.CAPACITY);
    this.move(block, CELL_BYTES, slot + 1, slot, used);
    this.move(offsets, OFFSET_BYTES, slot + 1, slot, used);
    this.setOffset(offsets, slot, offset);
    this.cells.put(block + slot, 0, 0);
    this.setField(page, ENTRY.USED, used + 1);
    return slot;
  }

  /** Returns false if no element is left in the page. Its block is then freed. */
  private clearSlots(page: number, start: number, end: number): boolean {
    const block = this.field(page, ENTRY.BLOCK);
    let cleared = 0;
    for (let slot = start; slot < end; slot++) if (this.cells.clear(block + slot)) cleared++;
    this.addCount(page, -cleared);
    let used = end - start === this.field(page, ENTRY.USED) ? 0 : this.field(page, ENTRY.USED);
    while (used > 0 && this.cells.isEmpty(block + used - 1)) used--;
    this.setField(page, ENTRY.USED, used);
    const count = this.field(page, ENTRY.COUNT);
    const isWasteful = count * SHRINK_RATIO < this.field(page, ENTRY.CAPACITY);
    if (used === 0) this.arena.free(block);
    else if (isWasteful && !this.arena.isShort) this.rebuild(page, 0);
    return used > 0;
  }

  /** Moves a page to a block of the right kind and size, with room for one more element at the offset `wanted`. */
  private rebuild(page: number, wanted: number): void {
    const { arena, cells, limits } = this;
    const old = this.field(page, ENTRY.BLOCK);
    const oldUsed = this.field(page, ENTRY.USED);
    const count = this.field(page, ENTRY.COUNT) + 1;
    const span = Math.max(wanted, this.offsetAt(page, oldUsed - 1)) + 1;
    const threshold = this.isDense(page) ? limits.arraySparseKmin : limits.arraySparseKmax;
    const isDense = count > threshold && span <= count * DENSE_RATIO;
    const capacity = Math.min(this.pageSize, isDense ? 2 ** Math.ceil(Math.log2(span)) : count + (count >> 1));
    const block = arena.alloc(capacity * (isDense ? CELL_BYTES : CELL_BYTES + OFFSET_BYTES));
    const at = (block & SEG_MASK) << 3;
    arena.u8[block >>> SEG_SHIFT].fill(0, at, at + capacity * CELL_BYTES);
    let used = 0;
    for (let slot = 0; slot < oldUsed; slot++) {
      if (cells.isEmpty(old + slot)) continue;
      if (isDense) used = this.offsetAt(page, slot);
      else this.setOffset(block + capacity, used, this.offsetAt(page, slot));
      cells.put(block + used++, cells.word(old + slot, 0), cells.word(old + slot, 1));
    }
    arena.free(old);
    this.setBlock(page, block, used, capacity, isDense);
  }

  private insertPage(page: number, index: Index): number {
    const block = this.arena.alloc(CELL_BYTES + OFFSET_BYTES);
    this.resizeDirectory(this.pages + 1);
    this.moveEntries(page + 1, page, this.pages - 1);
    this.setField(page, ENTRY.HIGH, highOf(index));
    this.setField(page, ENTRY.LOW, lowOf(index) - this.offsetOf(index));
    this.setField(page, ENTRY.COUNT, 0);
    this.setOffset(block + 1, 0, this.offsetOf(index));
    this.cells.put(block, 0, 0);
    this.setBlock(page, block, 1, 1, false);
    return page;
  }

  private resizeDirectory(pages: number): void {
    const { arena, cells, pageSize, directory: old } = this;
    const bytes = 4 * wordOf(pages);
    if (pages === 0) {
      arena.free(old);
      this.directory = 0;
    } else {
      if (old === 0) this.directory = arena.alloc(bytes);
      else if (bytes > arena.capacity(old) || (bytes * SHRINK_RATIO < arena.capacity(old) && !arena.isShort))
        this.directory = arena.realloc(old, 4 * wordOf(pages + (pages >> 2)), 4 * wordOf(Math.min(pages, this.pages)));
      cells.setWord(this.directory, HEADER.PAGES, pages);
      cells.setWord(this.directory, HEADER.PAGE_SIZE, pageSize);
    }
    cells.setWord(this.r, RECORD.DIRECTORY, this.directory);
  }

  /** Returns the page of an index, or the complement of the place where it would be inserted. */
  private findPage(index: Index): number {
    const high = highOf(index);
    const low = lowOf(index) - this.offsetOf(index);
    const words = this.arena.i32[this.directory >>> SEG_SHIFT];
    const base = (this.directory & SEG_MASK) << 1;
    let start = 0;
    let end = this.pages;
    // The first guess is right for an array without missing pages, and for appending.
    for (let page = Math.min(end - 1, (low / this.pageSize) | 0); start < end; page = (start + end) >> 1) {
      const at = base + wordOf(page);
      const order = (words[at + ENTRY.HIGH] >>> 0) - high || (words[at + ENTRY.LOW] >>> 0) - low;
      if (order === 0) return page;
      if (order < 0) start = page + 1;
      else end = page;
    }
    return ~start;
  }

  /** Returns the first slot with at least this offset, or the number of used slots. */
  private slotFrom(page: number, offset: number): number {
    let start = 0;
    let end = this.field(page, ENTRY.USED);
    if (this.isDense(page)) return Math.min(offset, end);
    while (start < end) {
      const slot = (start + end) >> 1;
      if (this.offsetAt(page, slot) < offset) start = slot + 1;
      else end = slot;
    }
    return start;
  }

  private hasSlot(page: number, slot: number, offset: number): boolean {
    return slot < this.field(page, ENTRY.USED) && this.offsetAt(page, slot) === offset;
  }

  private offsetOf(index: Index): number {
    return lowOf(index) & (this.pageSize - 1);
  }

  private offsetAt(page: number, slot: number): number {
    if (this.isDense(page)) return slot;
    const offsets = this.field(page, ENTRY.BLOCK) + this.field(page, ENTRY.CAPACITY);
    return this.arena.view[offsets >>> SEG_SHIFT].getUint16(((offsets & SEG_MASK) << 3) + slot * OFFSET_BYTES, true);
  }

  private setOffset(offsets: number, slot: number, offset: number): void {
    this.arena.view[offsets >>> SEG_SHIFT].setUint16(((offsets & SEG_MASK) << 3) + slot * OFFSET_BYTES, offset, true);
  }

  private indexAt(page: number, slot: number): Index {
    const low = (this.field(page, ENTRY.LOW) >>> 0) + this.offsetAt(page, slot);
    return fromHalves(this.field(page, ENTRY.HIGH) >>> 0, low);
  }

  private moveEntries(to: number, start: number, end: number): void {
    this.move(this.directory, 4, wordOf(to), wordOf(start), wordOf(end));
  }

  /** Like `copyWithin`, for items of `size` bytes. */
  private move(address: number, size: number, to: number, start: number, end: number): void {
    if (to === start || start === end) return;
    const at = (address & SEG_MASK) << 3;
    this.arena.u8[address >>> SEG_SHIFT].copyWithin(at + to * size, at + start * size, at + end * size);
  }

  private setBlock(page: number, block: number, used: number, capacity: number, isDense: boolean): void {
    this.setField(page, ENTRY.BLOCK, block);
    this.setField(page, ENTRY.USED, used);
    this.setField(page, ENTRY.CAPACITY, capacity);
    this.setField(page, ENTRY.IS_DENSE, isDense ? 1 : 0);
  }

  private isDense(page: number): boolean {
    return this.field(page, ENTRY.IS_DENSE) === 1;
  }

  private field(page: number, field: number): number {
    return this.cells.word(this.directory, wordOf(page) + field);
  }

  private setField(page: number, field: number, value: number): void {
    this.cells.setWord(this.directory, wordOf(page) + field, value);
  }

  private addCount(page: number, n: number): void {
    this.setField(page, ENTRY.COUNT, this.field(page, ENTRY.COUNT) + n);
    this.addTotal(TOTAL.COUNT, n);
  }

  private total(which: number): number {
    return this.arena.f64[this.r >>> SEG_SHIFT][(this.r & SEG_MASK) + which];
  }

  private addTotal(which: number, n: number): void {
    this.arena.f64[this.r >>> SEG_SHIFT][(this.r & SEG_MASK) + which] += n;
  }
}
