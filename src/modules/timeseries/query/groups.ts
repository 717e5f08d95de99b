/** GROUPBY: combines the samples of several series by timestamp. */
import { Samples } from '../storage/samples.js';
import { AGGREGATORS, accumulate, clearTotals, createTotals, resultOf, TOTAL } from './bucket.js';
import type { RangeQuery } from './range.js';

/** The lists have times and values in turn, in the order of the query. NaN stands for an empty bucket. */
export function reduceSeries(lists: readonly Float64Array[], reducer: number, query: RangeQuery): Float64Array {
  const all = merge(lists, query.isReversed ? -1 : 1);
  const out = new Samples();
  const totals = createTotals();
  const ofNothing = AGGREGATORS[reducer] === 'count' ? 0 : Number.NaN;
  for (let i = 0; i < all.length && out.count < query.count; ) {
    const time = all[i];
    clearTotals(totals);
    for (; i < all.length && all[i] === time; i += 2)
      if (!Number.isNaN(all[i + 1])) accumulate(totals, time, all[i + 1]);
    out.push(time, totals.doubles[TOTAL.COUNT] === 0 ? ofNothing : resultOf(totals, reducer));
  }
  return out.view();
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
