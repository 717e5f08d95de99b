/** The aggregators, and the running totals of one time bucket. HOT path (benchmark: timeseries). */
import type { Sample, Samples } from '../storage/samples.js';

/** By their number in files. RedisTimeSeries 1.12 has none after `twa`. */
export const AGGREGATORS =
  ' min max sum avg count first last range std.p std.s var.p var.s twa countnan countall'.split(' ');
export const TWA = AGGREGATORS.indexOf('twa');
export const COUNT_NAN = AGGREGATORS.indexOf('countnan');

/** Whether an aggregator takes a value into account. */
export function isAggregated(value: number, aggregator: number): boolean {
  return Number.isNaN(value) ? aggregator >= COUNT_NAN : aggregator !== COUNT_NAN;
}

export interface Bucketing {
  readonly aggregator: number;
  readonly duration: number;
  readonly alignment: number;
}

/** The start of the bucket that contains `time`. The first bucket may start before 0; it is reported as 0. */
export function bucketStart(time: number, { duration, alignment }: Bucketing): number {
  // The same as `%`, which is slow for doubles. The quotient of safe integers never rounds up to the next integer.
  const offset = time - alignment - Math.trunc((time - alignment) / duration) * duration;
  return time - (offset < 0 ? offset + duration : offset);
}

export function interpolate([t0, v0]: Sample, [t1, v1]: Sample, time: number): number {
  return v0 + ((time - t0) * (v1 - v0)) / (t1 - t0);
}

/** SCALED_SUM gives the average when SUM has overflowed. AREA is the integral from AREA_FROM to LAST_AT. */
// biome-ignore format: a table
export const TOTAL = {
  COUNT: 0, SUM: 1, SQUARES: 2, SCALED_SUM: 3, MIN: 4, MAX: 5, FIRST: 6, LAST: 7, LAST_AT: 8, AREA: 9, AREA_FROM: 10,
} as const;
export const TOTALS_LENGTH = 11;
export const SCALE = 2 ** -64;

/** Where the totals are: in a compaction rule, or in an array of their own. */
export interface Totals {
  readonly doubles: Float64Array;
  readonly at: number;
}

export const createTotals = (): Totals => ({ doubles: new Float64Array(TOTALS_LENGTH), at: 0 });

export function clearTotals({ doubles, at }: Totals): void {
  for (let i = 0; i < TOTALS_LENGTH; i++) doubles[at + i] = 0;
  doubles[at + TOTAL.MIN] = Number.MAX_VALUE;
  doubles[at + TOTAL.MAX] = -Number.MAX_VALUE;
}

export function accumulate({ doubles, at }: Totals, time: number, value: number): void {
  if (doubles[at + TOTAL.COUNT]++ === 0) {
    doubles[at + TOTAL.FIRST] = value;
    doubles[at + TOTAL.AREA_FROM] = time;
  } else doubles[at + TOTAL.AREA] += ((doubles[at + TOTAL.LAST] + value) * (time - doubles[at + TOTAL.LAST_AT])) / 2;
  doubles[at + TOTAL.SUM] += value;
  doubles[at + TOTAL.SQUARES] += value * value;
  doubles[at + TOTAL.SCALED_SUM] += value * SCALE;
  if (value < doubles[at + TOTAL.MIN]) doubles[at + TOTAL.MIN] = value;
  if (value > doubles[at + TOTAL.MAX]) doubles[at + TOTAL.MAX] = value;
  doubles[at + TOTAL.LAST] = value;
  doubles[at + TOTAL.LAST_AT] = time;
}

/**
 * Like `accumulate` without the area, for the samples from index `from` of the numbers up to a NaN or a time outside
 * `start` to `end`. There must be at least one. Returns the index after them. Local totals make this faster.
 */
export function accumulateRun(
  { doubles, at }: Totals,
  { numbers, count }: Samples,
  from: number,
  start: number,
  end: number,
): number {
  let sum = doubles[at + TOTAL.SUM];
  let squares = doubles[at + TOTAL.SQUARES];
  let scaled = doubles[at + TOTAL.SCALED_SUM];
  let min = doubles[at + TOTAL.MIN];
  let max = doubles[at + TOTAL.MAX];
  let to = from | 0;
  do {
    const value = numbers[to + 1];
    sum += value;
    squares += value * value;
    scaled += value * SCALE;
    if (value < min) min = value;
    if (value > max) max = value;
    to += 2;
  } while (to < 2 * count && numbers[to] < end && numbers[to] >= start && !Number.isNaN(numbers[to + 1]));
  if (doubles[at + TOTAL.COUNT] === 0) doubles[at + TOTAL.FIRST] = numbers[from + 1];
  doubles[at + TOTAL.COUNT] += (to - from) >> 1;
  doubles[at + TOTAL.SUM] = sum;
  doubles[at + TOTAL.SQUARES] = squares;
  doubles[at + TOTAL.SCALED_SUM] = scaled;
  doubles[at + TOTAL.MIN] = min;
  doubles[at + TOTAL.MAX] = max;
  doubles[at + TOTAL.LAST] = numbers[to - 1];
  doubles[at + TOTAL.LAST_AT] = numbers[to - 2];
  return to;
}

/** For a time-weighted average: adds the point at which the line between two samples crosses a bucket's edge. */
export function accumulateEdge(totals: Totals, a: Sample | null, b: Sample | null, edge: number): void {
  if (a !== null && b !== null) accumulate(totals, edge, interpolate(a, b, edge));
}

export function lastSampleOf({ doubles, at }: Totals): Sample {
  return [doubles[at + TOTAL.LAST_AT], doubles[at + TOTAL.LAST]];
}

function variance({ doubles, at }: Totals, isOfSample: boolean): number {
  const n = doubles[at + TOTAL.COUNT];
  const sum = doubles[at + TOTAL.SUM];
  if (n === 1) return 0;
  const ofPopulation = Math.max(0, (doubles[at + TOTAL.SQUARES] - (2 * sum * sum) / n + (sum / n) ** 2 * n) / n);
  return isOfSample ? (ofPopulation * n) / (n - 1) : ofPopulation;
}

function average({ doubles, at }: Totals): number {
  const mean = doubles[at + TOTAL.SUM] / doubles[at + TOTAL.COUNT];
  return Number.isFinite(mean) ? mean : doubles[at + TOTAL.SCALED_SUM] / doubles[at + TOTAL.COUNT] / SCALE;
}

function weightedAverage({ doubles, at }: Totals): number {
  const span = doubles[at + TOTAL.LAST_AT] - doubles[at + TOTAL.AREA_FROM];
  // The span of a reverse query is negative. Adding 0 turns the resulting -0 into 0.
  return span === 0 ? doubles[at + TOTAL.LAST] : doubles[at + TOTAL.AREA] / span + 0;
}

const total =
  (field: number) =>
  (totals: Totals): number =>
    totals.doubles[totals.at + field];
const FORMULAS: Record<string, (totals: Totals) => number> = {
  min: total(TOTAL.MIN),
  max: total(TOTAL.MAX),
  sum: total(TOTAL.SUM),
  avg: average,
  count: total(TOTAL.COUNT),
  countnan: total(TOTAL.COUNT),
  countall: total(TOTAL.COUNT),
  first: total(TOTAL.FIRST),
  last: total(TOTAL.LAST),
  range: ({ doubles, at }) => doubles[at + TOTAL.MAX] - doubles[at + TOTAL.MIN],
  'std.p': (totals) => Math.sqrt(variance(totals, false)),
  'std.s': (totals) => Math.sqrt(variance(totals, true)),
  'var.p': (totals) => variance(totals, false),
  'var.s': (totals) => variance(totals, true),
  twa: weightedAverage,
};
const RESULTS = AGGREGATORS.map((name) => FORMULAS[name]);

export function resultOfNothing(aggregator: number): number {
  return AGGREGATORS[aggregator] === 'sum' || AGGREGATORS[aggregator].startsWith('count') ? 0 : Number.NaN;
}

/** The bucket must not be empty. */
export const resultOf = (totals: Totals, aggregator: number): number => RESULTS[aggregator](totals);
