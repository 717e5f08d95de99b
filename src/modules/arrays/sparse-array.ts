/**
 * A view of one array in the arena. layout.ts shows its parts.
 *
 * HOT path (benchmark: arrays). A cell's address is valid until the array changes.
 */
import type { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { allocate } from '../../keyspace/scratch.js';
import { Cells } from './cells.js';
import { Directory } from './directory.js';
import { highOf, INDEX_LIMIT, type Index, lowOf, plus } from './indexes.js';
import {
  BLOCK,
  CELL_BYTES,
  COUNT,
  HIGH,
  LOW,
  NO_CELL,
  NO_PAGE,
  CURSOR_UNIT,
  TOTAL_BYTES,
  TOTAL_COUNT,
  USED,
} from './layout.js';
import { type ArrayLimits, Pages } from './pages.js';
import type { Words } from './words.js';

export interface PageGuard {
  /** Called before elements between two indexes, inclusive, change. Only the page of `low` can be new. */
  willChange(low: Index, high: Index): void;
}

export interface Predicate {
  matches(value: Slice): boolean;
}

export class SparseArray {
  readonly cells: Cells;
  readonly blocks: Pages;
  guard: PageGuard | null = null;
  /** Where a scan is. */
  visitedPage = NO_PAGE;
  visitedSlot = 0;
  private readonly words: Words;
  private readonly directory: Directory;
  private r = 0;
  /** The page that `pageOf` found last, and its first index. Consecutive indexes need no search. */
  private recentPage = NO_PAGE;
  private recentHigh = 0;
  private recentLow = 0;

  constructor(
    private readonly arena: Arena,
    private readonly limits: ArrayLimits,
  ) {
    this.cells = new Cells(arena);
    this.words = this.cells.words;
    this.directory = new Directory(arena);
    this.blocks = new Pages(arena, this.cells, this.directory, limits);
  }

  open(r: number, guard: PageGuard | null = null): this {
    this.guard = guard;
    this.r = r;
    this.recentPage = NO_PAGE;
    this.directory.open(r, this.limits.arraySliceSize);
    return this;
  }

  get count(): number {
    return this.total(TOTAL_COUNT);
  }

  get bytes(): number {
    return this.total(TOTAL_BYTES);
  }

  get pages(): number {
    return this.directory.pages;
  }

  get pageSize(): number {
    return 1 << this.directory.pageBits;
  }

  /** The highest index plus one. */
  get length(): Index {
    const page = this.directory.last;
    return page === NO_PAGE ? 0 : plus(this.indexAt(page, this.words.get(page, USED) - 1), 1);
  }

  /** The array must have a page. */
  get firstPageStart(): Index {
    return this.words.index(this.directory.seek(0, 0) || this.directory.step(1), 0);
  }

  /** The index at which ARINSERT writes next. */
  get cursor(): Index {
    return this.words.index(this.r + CURSOR_UNIT, 0);
  }

  set cursor(index: Index) {
    this.words.setPair(this.r + CURSOR_UNIT, highOf(index), lowOf(index));
  }

  /** The index of the element that `scan` visited last. */
  get visited(): Index {
    return this.indexAt(this.visitedPage, this.visitedSlot);
  }

  find(index: Index): number {
    const low = lowOf(index);
    const offset = low & (this.pageSize - 1);
    const page = this.pageOf(highOf(index), low ^ offset);
    const cell = page === NO_PAGE ? NO_CELL : this.blocks.cellAt(page, offset);
    return cell === NO_CELL || this.cells.isEmpty(cell) ? NO_CELL : cell;
  }

  set(index: Index, value: Slice): void {
    const { cells } = this;
    this.guard?.willChange(index, index);
    cells.encode(value);
    this.setCell(highOf(index), lowOf(index), cells.word, cells.tag, cells.tag < 0 ? value : null);
  }

  /** For the loader. `n` must be a safe integer. */
  setInteger(index: Index, n: number): void {
    this.cells.encodeDigits(n, 0);
    this.setCell(highOf(index), lowOf(index), this.cells.word, this.cells.tag);
  }

  /**
   * Visits each page between two indexes, inclusive and in either direction, until `visit` returns false. It gets the
   * consecutive cells that are in the range, some of which may be empty, and must not use other pages.
   */
  scanPages(from: Index, to: Index, visit: (first: number, count: number) => boolean): void {
    const { directory } = this;
    const step = from <= to ? 1 : -1;
    const low = step > 0 ? from : to;
    const high = step > 0 ? to : from;
    const lowPage = directory.seek(highOf(low), lowOf(low));
    const highPage = directory.seek(highOf(high), lowOf(high));
    if (highPage === NO_PAGE) return;
    let page = step < 0 ? highPage : directory.seek(highOf(low), lowOf(low)) || directory.step(1);
    for (; page !== NO_PAGE; page = directory.step(step)) {
      const start = page === lowPage ? this.slotFrom(page, low, 0) : 0;
      const end = page === highPage ? this.slotFrom(page, high, 1) : this.words.get(page, USED);
      this.visitedPage = page;
      if (!visit(this.words.get(page, BLOCK) + start, end - start) || page === (step > 0 ? highPage : lowPage)) return;
    }
  }

  /** Visits the elements between two indexes, inclusive and in either direction, until `visit` returns false. */
  scan(from: Index, to: Index, visit: (cell: number) => boolean, filter: Predicate | null = null): void {
    const step = from <= to ? 1 : -1;
    this.scanPages(from, to, (first, count) =>
      this.scanCells(step > 0 ? first : first + count - 1, count, step, visit, filter),
    );
  }

  /** Counts the elements between two indexes, inclusive. */
  countBetween(from: Index, to: Index): number {
    let total = 0;
    this.scanPages(from, to, (first, count) => {
      if (count === this.words.get(this.visitedPage, USED)) total += this.words.get(this.visitedPage, COUNT);
      else for (let i = 0; i < count; i++) if (!this.cells.isEmpty(first + i)) total++;
      return true;
    });
    return total;
  }

  /** Deletes the elements from `high` down to `low`, inclusive. Stops after the page that exceeds `budget` elements. */
  delete(low: Index, high: Index, budget = Infinity): void {
    this.guard?.willChange(low, high);
    const { directory, words } = this;
    const before = this.arena.used;
    let deleted = 0;
    let page = directory.seek(highOf(high), lowOf(high));
    for (let isFirst = true; page !== NO_PAGE && deleted <= budget; isFirst = false) {
      const isLast = words.index(page, 0) <= low;
      const count = words.get(page, COUNT);
      const end = isFirst ? this.slotFrom(page, high, 1) : words.get(page, USED);
      this.blocks.clear(page, isLast ? this.slotFrom(page, low, 0) : 0, end);
      deleted += count - words.get(page, COUNT);
      page = words.get(page, COUNT) === 0 ? directory.remove() : directory.step(-1);
      if (isLast) break;
    }
    this.recentPage = NO_PAGE;
    this.addTotal(TOTAL_COUNT, -deleted);
    this.addTotal(TOTAL_BYTES, this.arena.used - before);
  }

  /** Fills this empty array. */
  copyFrom(source: SparseArray): void {
    const { directory, words } = this;
    const before = this.arena.used;
    directory.open(this.r, source.pageSize);
    source.scanPages(0, INDEX_LIMIT, () => {
      const page = source.visitedPage;
      this.blocks.copy(directory.insert(words.get(page, HIGH), words.get(page, LOW)), page);
      return true;
    });
    this.cursor = source.cursor;
    this.addTotal(TOTAL_COUNT, source.count);
    this.addTotal(TOTAL_BYTES, this.arena.used - before);
  }

  /**
   * Copies those pages of `source` between two indexes that this array lacks. The page of `low` is added even if it is
   * empty. The totals are not kept, and a failed allocation leaves no partial page.
   */
  copyMissingPages(source: SparseArray, low: Index, high: Index): void {
    const { words } = this;
    const start = lowOf(low) & -this.pageSize;
    this.copyMissingPage(highOf(low), start, source.pageOf(highOf(low), start));
    if (low === high) return;
    source.scanPages(low, high, (_, count) => {
      const page = source.visitedPage;
      if (count > 0) this.copyMissingPage(words.get(page, HIGH), words.get(page, LOW), page);
      return true;
    });
  }

  private copyMissingPage(high: number, low: number, original: number): void {
    if (this.pageOf(high, low) !== NO_PAGE) return;
    const page = this.directory.insert(high, low);
    try {
      if (original !== NO_PAGE) this.blocks.copy(page, original);
    } catch (error) {
      this.blocks.clear(page, 0, this.words.get(page, USED));
      this.directory.remove();
      throw error;
    }
  }

  /**
   * Keeps only these runs of elements, and gives them the indexes from 0 on. Fails before the first change unless
   * `extraBytes` can be allocated afterwards.
   */
  renumber(runs: readonly (readonly [start: Index, count: number])[], extraBytes: number): void {
    const total = runs.reduce((sum, [, count]) => sum + count, 0);
    const pairs = allocate(Int32Array, 2 * total);
    this.guard?.willChange(0, INDEX_LIMIT);
    // The guard ignores indexes that it has passed, so it gets both ends of each new page.
    for (let i = 0; i < total; i += this.pageSize) this.guard?.willChange(i, i + this.pageSize - 1);
    this.arena.claim(total * CELL_BYTES + extraBytes);
    let taken = 0;
    let hasLong = false;
    const take = (first: number, count: number): boolean => {
      const at = (first & SEG_MASK) << 1;
      const run = this.arena.i32[first >>> SEG_SHIFT].subarray(at, at + 2 * count);
      pairs.set(run, taken);
      hasLong ||= this.blocks.hasLong(this.visitedPage);
      run.fill(0); // so that `delete` does not free the long values
      taken += run.length;
      return true;
    };
    for (const [start, count] of runs) if (count > 0) this.scanPages(start, plus(start, count - 1), take);
    this.delete(0, INDEX_LIMIT);
    const before = this.arena.used;
    for (let i = 0; i < total; i += this.pageSize)
      this.blocks.fill(this.directory.insert(0, i | 0), pairs.subarray(2 * i, 2 * (i + this.pageSize)), hasLong);
    this.addTotal(TOTAL_COUNT, total);
    this.addTotal(TOTAL_BYTES, this.arena.used - before);
  }

  /** Sums up the dense or the sparse pages. */
  statistics(isDense: boolean): { pages: number; capacity: number; count: number } {
    const sums = { pages: 0, capacity: 0, count: 0 };
    for (let page = this.directory.seek(-1, -1); page !== NO_PAGE; page = this.directory.step(-1)) {
      if (this.blocks.isDense(page) !== isDense) continue;
      sums.pages++;
      sums.capacity += this.blocks.capacity(page);
      sums.count += this.words.get(page, COUNT);
    }
    return sums;
  }

  /** Stores the two words of a cell, or a long value and its tag. The guard is not told. */
  setCell(high: number, low: number, content: number, tag: number, long: Slice | null = null): void {
    const { arena, cells } = this;
    const before = arena.used;
    const offset = low & (this.pageSize - 1);
    const page = this.pageOf(high, low ^ offset) || this.directory.insert(high, low ^ offset);
    const cell = this.blocks.claim(page, offset);
    if (long !== null) this.blocks.markLong(page);
    const word = long === null ? content : cells.store(long);
    const i32 = arena.i32[cell >>> SEG_SHIFT];
    const at = (cell & SEG_MASK) << 1;
    if (i32[at + 1] < 0) arena.free(i32[at]);
    else if (i32[at + 1] === 0) {
      this.words.add(page, COUNT, 1);
      this.addTotal(TOTAL_COUNT, 1);
    }
    i32[at] = word;
    i32[at + 1] = tag;
    if (arena.used !== before) this.addTotal(TOTAL_BYTES, arena.used - before);
  }

  /** Returns the page with this first index. After NO_PAGE, the directory is at the place to insert it. */
  private pageOf(high: number, low: number): number {
    if (this.recentPage !== NO_PAGE && low === this.recentLow && high === this.recentHigh) return this.recentPage;
    const page = this.directory.seek(high, low);
    this.recentPage = page !== NO_PAGE && this.startsAt(page, high, low) ? page : NO_PAGE;
    this.recentHigh = high;
    this.recentLow = low;
    return this.recentPage;
  }

  private startsAt(page: number, high: number, low: number): boolean {
    return this.words.get(page, LOW) === low && this.words.get(page, HIGH) === high;
  }

  private scanCells(
    first: number,
    count: number,
    step: number,
    visit: (cell: number) => boolean,
    filter: Predicate | null,
  ): boolean {
    const { cells } = this;
    const i32 = this.arena.i32[first >>> SEG_SHIFT];
    const block = this.words.get(this.visitedPage, BLOCK);
    for (let cell = first | 0, left = count | 0; left > 0; cell = (cell + step) | 0, left--) {
      if (i32[((cell & SEG_MASK) << 1) + 1] === 0) continue;
      if (filter !== null && !filter.matches(cells.read(cell))) continue;
      this.visitedSlot = cell - block;
      if (!visit(cell)) return false;
    }
    return true;
  }

  /** Returns the first slot with at least the index `index + skip`, in a page that does not start after `index`. */
  private slotFrom(page: number, index: Index, skip: number): number {
    const low = lowOf(index);
    const offset = low & (this.pageSize - 1);
    const isInside = this.startsAt(page, highOf(index), low ^ offset);
    return isInside ? this.blocks.slotFrom(page, offset + skip) : this.words.get(page, USED);
  }

  private indexAt(page: number, slot: number): Index {
    return this.words.index(page, this.blocks.offsetAt(page, slot));
  }

  private total(which: number): number {
    return this.arena.f64[this.r >>> SEG_SHIFT][(this.r & SEG_MASK) + which];
  }

  private addTotal(which: number, n: number): void {
    this.arena.f64[this.r >>> SEG_SHIFT][(this.r & SEG_MASK) + which] += n;
  }
}
