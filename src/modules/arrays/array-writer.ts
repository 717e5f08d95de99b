/**
 * Writes an array in steps, as it was when the writer was created. array-type.ts shows the encoding.
 *
 * Indexes must ascend in a file, so a page cannot be written early. While the writer guards the array, a page that is
 * still due is copied before its first change. An empty copy stands for a page that did not exist.
 *
 *   array    │ written │ written │ changed │ unchanged │  new  │
 *   copies                       │   old   │           │ empty │
 *                                ▲ next
 */
import type { Arena } from '../../keyspace/arena.js';
import { OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import type { ModuleOutput, ModuleSaver } from '../../keyspace/types/modules/module-type.js';
import type { ElementWriter } from './elements.js';
import { highOf, INDEX_LIMIT, type Index, lowOf, plus } from './indexes.js';
import { RECORD_UNITS } from './layout.js';
import type { ArrayLimits } from './pages.js';
import { type PageGuard, SparseArray } from './sparse-array.js';

export class ArrayWriter implements PageGuard {
  /** The number of elements that are due, and the range of their indexes. */
  private left: number;
  private next: Index = 0;
  private readonly last: Index;
  private readonly pageSize: number;
  private copies: { readonly r: number; readonly array: SparseArray } | null = null;

  /** `view` may be shared with other writers, but not with commands. */
  constructor(
    private readonly arena: Arena,
    private readonly limits: ArrayLimits,
    private readonly view: SparseArray,
    private readonly elements: ElementWriter,
    public r: number,
    private readonly out: ModuleOutput,
  ) {
    const { count, cursor, length, pageSize } = view.open(r);
    this.left = count;
    this.last = plus(length, -1);
    this.pageSize = pageSize;
    out.unsigned(count);
    out.unsigned(cursor === 0 ? 0 : 1);
    if (cursor !== 0) out.unsigned64(highOf(plus(cursor, -1)), lowOf(plus(cursor, -1)));
  }

  *steps(): ModuleSaver {
    while (this.left > 0) {
      this.step();
      yield;
    }
  }

  willChange(low: Index, high: Index): void {
    this.out.flush(); // long values wait there by reference
    if (this.left === 0 || high < this.next || low > this.last) return;
    try {
      this.copyPages(low < this.next ? this.next : low, high);
      if (!this.arena.isShort) return;
    } catch (error) {
      if (!(error instanceof OutOfMemoryError)) throw error;
    }
    // Without memory for copies, the command has to wait for the rest of the array.
    while (this.left > 0) {
      this.step();
      this.out.flush();
    }
    this.close();
  }

  close(): void {
    if (this.copies === null) return;
    this.copies.array.delete(0, INDEX_LIMIT);
    this.arena.free(this.copies.r);
    this.copies = null;
  }

  private copyPages(low: Index, high: Index): void {
    if (this.copies === null) {
      const r = this.arena.alloc(RECORD_UNITS << 3);
      for (let unit = 0; unit < RECORD_UNITS; unit++) this.view.cells.words.setPair(r + unit, 0, 0);
      const { arraySparseKmin, arraySparseKmax } = this.limits;
      const limits = { arraySliceSize: this.pageSize, arraySparseKmin, arraySparseKmax };
      this.copies = { r, array: new SparseArray(this.arena, limits).open(r) };
    }
    this.copies.array.copyMissingPages(this.view.open(this.r), low, high);
  }

  private step(): void {
    const copies = this.copies?.array;
    if (copies === undefined || copies.pages === 0) return this.write(this.view.open(this.r), this.last);
    const start = copies.firstPageStart;
    const end = plus(start, this.pageSize - 1);
    if (this.next < start) this.write(this.view.open(this.r), plus(start, -1));
    else if (this.next <= end) this.write(copies, end);
    else copies.delete(start, end);
  }

  /** Writes the next elements, but none after the index `end`. */
  private write(array: SparseArray, end: Index): void {
    const { elements } = this;
    const isAtEnd = elements.write(array, this.next, end < this.last ? end : this.last, this.out);
    this.left -= elements.count;
    this.next = plus(isAtEnd ? end : array.visited, 1);
  }
}
