/** SORTBY. */
import { compareForSort, type Row, sizeOf } from '../expression/value.js';
import type { Meter } from './meter.js';

export interface SortColumn {
  readonly column: number;
  /** 1 for ascending, -1 for descending. */
  readonly sign: number;
}

interface Entry {
  readonly row: Row;
  readonly position: number;
}

const ENTRY_BYTES = 48;

/**
 * Keeps the first `count` rows in order, and holds at most twice as many. A missing value comes last in both
 * directions. Equal rows keep their order, or with `reversesTies` get the opposite one.
 */
export class TopRows {
  private readonly entries: Entry[] = [];
  private worst: Entry | undefined;
  private position = 0;

  constructor(
    private readonly keys: readonly SortColumn[],
    private readonly count: number,
    private readonly reversesTies: boolean,
    private readonly meter: Meter,
  ) {}

  add(row: Row): void {
    const entry = { row, position: this.position++ };
    if (this.worst !== undefined && this.compare(entry, this.worst) > 0) return;
    this.meter.hold(ENTRY_BYTES + sizeOf(row));
    if (this.entries.push(entry) < 2 * this.count) return;
    this.trim();
    this.worst = this.entries.at(-1);
  }

  sorted(): Row[] {
    this.trim();
    return this.entries.map(({ row }) => row);
  }

  private trim(): void {
    const dropped = this.entries.sort((a, b) => this.compare(a, b)).splice(this.count);
    for (const { row } of dropped) this.meter.release(ENTRY_BYTES + sizeOf(row));
  }

  private compare(a: Entry, b: Entry): number {
    for (const { column, sign } of this.keys) {
      const x = a.row[column];
      const y = b.row[column];
      this.meter.scan(typeof x === 'string' ? x.length : 0);
      const isMissing = x === undefined || y === undefined;
      const order = isMissing ? Number(x === undefined) - Number(y === undefined) : sign * compareForSort(x, y);
      if (order !== 0) return order;
    }
    return this.reversesTies ? b.position - a.position : a.position - b.position;
  }
}
