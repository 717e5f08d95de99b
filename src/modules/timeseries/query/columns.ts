/** A range query with several aggregators, such as `min,max`. Each runs alone, and the results are joined by time. */
import type { Sample } from '../storage/samples.js';
import type { Series } from '../storage/series.js';
import { resultOfNothing } from './bucket.js';
import { checkResultCount, queryRange, type RangeQuery } from './range.js';

export interface ColumnQuery extends RangeQuery {
  /** Empty without an aggregation. */
  readonly aggregators: readonly number[];
}

/** Like `queryRange`, but each time is followed by a value for each aggregator. */
export function queryColumns(series: Series, query: ColumnQuery, latest: Sample | null): Float64Array {
  if (query.aggregators.length < 2) return queryRange(series, query, latest);
  const columns = query.aggregators.map((aggregator) => {
    const numbers = queryRange(series, { ...query, aggregation: { ...query.aggregation!, aggregator } }, latest);
    checkResultCount((numbers.length / 2) * query.aggregators.length);
    return { numbers: numbers.slice(), at: 0, missing: resultOfNothing(aggregator) };
  });
  // The buckets of a column are those of the numbers, of the NaNs, of both, or of `twa` with EMPTY.
  const rowCount = Math.min(query.count, 4 * Math.max(...columns.map(({ numbers }) => numbers.length / 2)));
  const rows = new Float64Array(rowCount * (1 + columns.length));
  const sign = query.isReversed ? -1 : 1;
  let n = 0;
  while (n < rows.length && columns.some(({ numbers, at }) => at < numbers.length)) {
    let next = Number.POSITIVE_INFINITY;
    for (const { numbers, at } of columns) if (at < numbers.length) next = Math.min(next, sign * numbers[at]);
    rows[n++] = sign * next;
    for (const column of columns)
      rows[n++] = column.numbers[column.at] === sign * next ? column.numbers[(column.at += 2) - 1] : column.missing;
  }
  return rows.subarray(0, n);
}
