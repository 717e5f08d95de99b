/** The steps that pass rows on one at a time. They are plain functions, because generators cost more for each row. */
import type { Evaluator } from '../expression/compile.js';
import { isTrue, type Row, sizeOf } from '../expression/value.js';
import type { Meter } from './meter.js';

/** Returns the next row, or undefined at the end. */
export type RowStream = () => Row | undefined;

export function apply(next: RowStream, evaluate: Evaluator, column: number): RowStream {
  return () => {
    const row = next();
    if (row !== undefined) row[column] = evaluate(row);
    return row;
  };
}

export function filter(next: RowStream, evaluate: Evaluator, dropped: () => void): RowStream {
  return () => {
    let row = next();
    for (; row !== undefined && !isTrue(evaluate(row)); row = next()) dropped();
    return row;
  };
}

/**
 * `state.position` counts the rows that LIMIT has skipped or passed on. An empty page reads all rows, because
 * `LIMIT 0 0` asks for their number.
 */
export function page(
  next: RowStream,
  start: number,
  end: number,
  state: { position: number },
  readsAll: boolean,
): RowStream {
  return () => {
    while (state.position < end) {
      const row = next();
      if (row === undefined || state.position++ >= start) return row;
    }
    if (readsAll || start === end) while (next() !== undefined);
    return undefined;
  };
}

/** Streams the result of a step that needs all of its input first. */
export function buffered(collect: () => Row[], meter: Meter): RowStream {
  let rows: Row[] | undefined;
  return () => {
    rows ??= collect().reverse();
    // A row leaves the list before later steps add values to it, which the list would otherwise keep alive.
    const row = rows.pop();
    meter.startRow(sizeOf(row));
    return row;
  };
}
