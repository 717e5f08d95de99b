/** SORTBY. */
import { compareValues, type Row, sizeOf } from '../expression/value.js';
import type { Meter } from './meter.js';
import type { RowStream } from './streams.js';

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
 * Returns the first `count` rows in order, and holds at most twice as many. A missing value comes last in both
 * directions. Equal rows keep their order, or with `reversesTies` get the opposite one.
 */
export function topRows(
  next: RowStream,
  keys: readonly SortColumn[],
  count: number,
  reversesTies: boolean,
  meter: Meter,
): Row[] {
  const compare = (a: Entry, b: Entry): number => {
    for (const { column, sign } of keys) {
      const x = a.row[column];
      const y = b.row[column];
      meter.scan(typeof x === 'string' ? x.length : 0);
      const isMissing = x === undefined || y === undefined;
      const order = isMissing ? Number(x === undefined) - Number(y === undefined) : sign * compareValues(x, y);
      if (order !== 0) return order;
    }
    return reversesTies ? b.position - a.position : a.position - b.position;
  };
  const entries: Entry[] = [];
  const release = ({ row }: Entry): void => meter.release(ENTRY_BYTES + sizeOf(row));
  const trim = (): void => entries.sort(compare).splice(count).forEach(release);
  let worst: Entry | undefined;
  let position = 0;
  for (let row = next(); row !== undefined; row = next()) {
    const entry = { row, position: position++ };
    if (worst !== undefined && compare(entry, worst) > 0) continue;
    meter.hold(ENTRY_BYTES + sizeOf(row));
    if (entries.push(entry) < 2 * count) continue;
    trim();
    worst = entries.at(-1);
  }
  trim();
  return entries.map(({ row }) => row);
}
