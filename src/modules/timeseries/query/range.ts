/** Runs a range query on one series: filters, time buckets and COUNT. HOT path (benchmark: timeseries). */
import { fail } from '../series-error.js';
import { type Sample, Samples } from '../storage/samples.js';
import type { Series } from '../storage/series.js';
import {
  AGGREGATORS,
  accumulate,
  accumulateEdge,
  accumulateRun,
  type Bucketing,
  bucketStart,
  clearTotals,
  createTotals,
  interpolate,
  lastSampleOf,
  resultOf,
  resultOfNothing,
  isAggregated,
  TWA,
} from './bucket.js';

export interface Aggregation extends Bucketing {
  readonly reportsEmpty: boolean;
  /** Added to the start of each bucket (BUCKETTIMESTAMP). */
  readonly offset: number;
}

export interface RangeQuery {
  readonly from: number;
  readonly to: number;
  readonly isReversed: boolean;
  readonly count: number;
  readonly times: readonly number[] | null;
  readonly values: readonly [min: number, max: number] | null;
  readonly aggregation: Aggregation | null;
}

/** EMPTY can ask for 2^53 buckets with two samples. A reply of this size has about 300 MB. */
const MAX_RESULTS = 10_000_000;

export function checkResultCount(count: number): void {
  if (count > MAX_RESULTS)
    fail(`a reply is limited to ${MAX_RESULTS} samples; use COUNT, a shorter range or longer buckets`);
}

const results = new Samples();
const single = new Samples();
const totals = createTotals();

/** `latest` is the open bucket of a compaction. Returns times and values in turn, valid until the next call. */
export function queryRange(series: Series, query: RangeQuery, latest: Sample | null): Float64Array {
  const { to, isReversed, count } = query;
  const from = Math.max(query.from, series.retainedFrom);
  results.clear();
  const buckets = query.aggregation && new BucketStream(series, query, query.aggregation);
  const visit = (samples: Samples): boolean => {
    if (query.times !== null || query.values !== null) filter(samples, query);
    if (buckets === null) collect(samples, Math.min(samples.count, count - results.count));
    else buckets.add(samples);
    checkResultCount(results.count);
    return results.count < count;
  };
  single.clear();
  if (latest !== null && latest[0] >= from && latest[0] <= to && latest[0] > series.lastTime) single.push(...latest);
  if (isReversed) visit(single);
  series.scan(from, to, isReversed, visit);
  if (!isReversed) visit(single);
  buckets?.end();
  const view = results.view();
  results.clear();
  return view;
}

function collect({ numbers }: Samples, count: number): void {
  if (count === 0) return;
  results.reserve(results.count + count);
  results.numbers.set(numbers.subarray(0, 2 * count), 2 * results.count);
  results.count += count;
}

function filter(samples: Samples, { times, values }: RangeQuery): void {
  const { numbers, count } = samples;
  samples.count = 0;
  for (let i = 0; i < 2 * count; i += 2) {
    if (values !== null && !(numbers[i + 1] >= values[0] && numbers[i + 1] <= values[1])) continue;
    if (times === null || times.includes(numbers[i])) samples.push(numbers[i], numbers[i + 1]);
  }
}

/** Turns samples into buckets in `results`. "Previous" and "next" follow the direction of the query. */
class BucketStream {
  /** The start of the open bucket, or NaN. */
  private start = Number.NaN;
  private previous: Sample | null = null;
  /** The sample beyond the range. Only a time-weighted average looks outside the range. */
  private readonly beyond: Sample | null = null;
  /** The times of the first and last sample that the aggregator left out, or NaN. EMPTY reports their buckets. */
  private firstSkipped = Number.NaN;
  private lastSkipped = Number.NaN;
  private readonly step: number;
  private readonly isWeighted: boolean;

  constructor(
    series: Series,
    private readonly query: RangeQuery,
    private readonly aggregation: Aggregation,
  ) {
    this.step = query.isReversed ? -aggregation.duration : aggregation.duration;
    this.isWeighted = aggregation.aggregator === TWA;
    if (!this.isWeighted || query.from > query.to) return;
    const neighbors = [series.before(query.from), series.after(query.to)];
    [this.previous, this.beyond] = query.isReversed ? neighbors.reverse() : neighbors;
  }

  add(samples: Samples): void {
    const { numbers, count } = samples;
    const { duration, aggregator } = this.aggregation;
    for (let i = 0; i < 2 * count; i += 2) {
      const time = numbers[i];
      if (!isAggregated(numbers[i + 1], aggregator)) {
        if (Number.isNaN(this.firstSkipped)) this.firstSkipped = time;
        this.lastSkipped = time;
        continue;
      }
      if (!(time >= this.start && time < this.start + duration)) this.open([time, numbers[i + 1]]);
      if (aggregator >= TWA) accumulate(totals, time, numbers[i + 1]);
      else i = accumulateRun(totals, samples, i, this.start, this.start + duration) - 2;
    }
  }

  end(): void {
    const { from, to, isReversed } = this.query;
    const edge = isReversed ? from : to;
    const isBridged = this.beyond !== null && (this.previous !== null || !Number.isNaN(this.start));
    this.close(this.beyond, bucketStart(isBridged ? edge : this.lastSkipped, this.aggregation) + this.step);
  }

  private open(sample: Sample): void {
    const start = bucketStart(sample[0], this.aggregation);
    this.close(sample, start);
    this.start = start;
    clearTotals(totals);
    if (this.isWeighted) accumulateEdge(totals, this.previous, sample, this.edge(start, this.query.isReversed));
  }

  /** Reports the open bucket, and the empty ones before the bucket that starts at `until`. */
  private close(next: Sample | null, until: number): void {
    const { query, aggregation, step } = this;
    let gap = this.start + step;
    if (Number.isNaN(gap)) {
      const edge = query.isReversed ? query.to : query.from;
      gap = bucketStart(this.previous !== null && next !== null ? edge : this.firstSkipped, aggregation);
    } else {
      if (this.isWeighted || aggregation.reportsEmpty) this.previous = lastSampleOf(totals);
      if (this.isWeighted) accumulateEdge(totals, this.previous, next, this.edge(this.start, !query.isReversed));
      this.report(this.start, resultOf(totals, aggregation.aggregator));
    }
    if (!aggregation.reportsEmpty) return;
    const count = Math.min((until - gap) / step, query.count - results.count);
    if (!(count > 0)) return;
    checkResultCount(results.count + count);
    for (let i = 0; i < count; i++, gap += step) this.report(gap, this.emptyValue(gap, this.previous, next));
  }

  private emptyValue(start: number, previous: Sample | null, next: Sample | null): number {
    const { aggregator } = this.aggregation;
    if (AGGREGATORS[aggregator] === 'last') return previous?.[1] ?? Number.NaN;
    if (!this.isWeighted || previous === null || next === null) return resultOfNothing(aggregator);
    const [a, b] = this.query.isReversed ? [next, previous] : [previous, next];
    return (interpolate(a, b, this.edge(start, false)) + interpolate(a, b, this.edge(start, true))) / 2;
  }

  private edge(start: number, isEnd: boolean): number {
    return isEnd ? Math.min(start + this.aggregation.duration, this.query.to) : Math.max(start, this.query.from);
  }

  private report(start: number, value: number): void {
    if (results.count < this.query.count) results.push(Math.max(0, start) + this.aggregation.offset, value);
  }
}
