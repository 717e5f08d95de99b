/** GROUPBY: combines the samples of several series by timestamp. */
import { MAX_TIME, Samples } from '../storage/samples.js';
import {
  AGGREGATORS,
  accumulate,
  COUNT_NAN,
  clearTotals,
  createTotals,
  isAggregated,
  resultOf,
  TOTAL,
} from './bucket.js';
import type { ColumnQuery } from './columns.js';

/** The query for each series. With GROUPBY, `first` and `last` follow time, and not the direction of the reply. */
export function memberQuery(query: ColumnQuery): ColumnQuery {
  const isOrdered = ['first', 'last'].includes(AGGREGATORS[query.aggregation?.aggregator ?? 0]);
  return query.isReversed && isOrdered ? { ...query, isReversed: false, count: MAX_TIME } : query;
}

/** The lists are the results of `memberQuery`. `noCount` is the result of `count` for a time that has only NaNs. */
export function reduceSeries(
  lists: readonly Float64Array[],
  reducer: number,
  query: ColumnQuery,
  noCount: number,
): Float64Array {
  const ofNothing = reducer >= COUNT_NAN ? 0 : AGGREGATORS[reducer] === 'count' ? noCount : Number.NaN;
  const { isReversed, count } = memberQuery(query);
  const all = merge(lists, isReversed ? -1 : 1);
  const out = new Samples();
  const totals = createTotals();
  for (let i = 0; i < all.length && out.count < count; ) {
    const time = all[i];
    clearTotals(totals);
    for (; i < all.length && all[i] === time; i += 2)
      if (isAggregated(all[i + 1], reducer)) accumulate(totals, time, all[i + 1]);
    out.push(time, totals.doubles[TOTAL.COUNT] === 0 ? ofNothing : resultOf(totals, reducer));
  }
  if (isReversed !== query.isReversed) out.reverse();
  return out.view().subarray(0, 2 * query.count);
}

/** The merge is stable, so sums are rounded in the same way wherever the series are stored. */
function merge(lists: readonly Float64Array[], direction: number): Float64Array {
  if (lists.length === 1) return lists[0];
  const a = merge(lists.slice(0, lists.length >> 1), direction);
  const b = merge(lists.slice(lists.length >> 1), direction);
  const out = new Float64Array(a.length + b.length);
  for (let i = 0, k = 0, n = 0; n < out.length; ) {
    const takesA = k === b.length || (i < a.length && (a[i] - b[k]) * direction <= 0);
    out[n++] = takesA ? a[i++] : b[k++];
    out[n++] = takesA ? a[i++] : b[k++];
  }
  return out;
}
