/** Parses the ranges, aggregations and label filters of queries. */
import type { Request } from '../../../resp/request.js';
import { AGGREGATORS } from '../query/bucket.js';
import type { Aggregation, RangeQuery } from '../query/range.js';
import type { ColumnQuery } from '../query/columns.js';
import { fail } from '../series-error.js';
import type { Matcher } from '../storage/labels.js';
import { MAX_TIME } from '../storage/samples.js';
import { boundedAt, choiceAt, doubleAt, failArity, indexOf, isSymbol } from './arguments.js';

const MAX_AGGREGATORS = 16;
const MAX_TIMES = 128;
const MAX_SELECTED_LABELS = 50;
const MAX_MATCHERS = 1000;
const MAX_VALUES = 100_000;
/** The keywords that end a list of labels or filters. */
const KEYWORDS = 'withlabels aggregation limit groupby reduce filter filter_by_value filter_by_ts count'.split(' ');

export function readBounds(request: Request, at: number): [from: number, to: number] {
  const from = isSymbol(request, at, '-') ? 0 : boundedAt(request, at);
  const to = isSymbol(request, at + 1, '+') ? MAX_TIME : boundedAt(request, at + 1);
  if (!(from >= 0)) fail('wrong fromTimestamp');
  return to >= 0 ? [from, to] : fail('wrong toTimestamp');
}

function parseAggregators(list: string): number[] {
  const names = list.toLowerCase().split(',', MAX_AGGREGATORS + 1);
  if (names.length > MAX_AGGREGATORS) fail(`a query is limited to ${MAX_AGGREGATORS} aggregators`);
  return names.map((name) => AGGREGATORS.indexOf(name));
}

export function readAggregators(request: Request, at: number): { aggregators: number[]; duration: number } {
  const duration = boundedAt(request, at + 1);
  if (Number.isNaN(duration)) fail("Couldn't parse AGGREGATION");
  const only = choiceAt(request, at, AGGREGATORS);
  const aggregators = only >= 0 ? [only] : parseAggregators(request.text(at));
  if (Math.min(...aggregators) < 1) fail('Unknown aggregation type');
  return duration > 0 ? { aggregators, duration } : fail('bucketDuration must be greater than zero');
}

/** `first` is the index of the lower bound. */
export function readRange(request: Request, first: number, isReversed: boolean): ColumnQuery {
  const [from, to] = readBounds(request, first);
  const count = readCount(request, first);
  const [aggregation, aggregators] = readAggregation(request, first);
  const values = readValues(request, first);
  return { from, to, isReversed, count, aggregation, aggregators, values, times: readTimes(request, first) };
}

function readCount(request: Request, first: number): number {
  let at = indexOf(request, 'count', first);
  while (at > 0 && choiceAt(request, at - 1, ['aggregation', 'reduce']) >= 0) at = indexOf(request, 'count', at + 1);
  if (at === 0) return MAX_TIME;
  if (at + 1 === request.argc) fail('COUNT argument is missing');
  const count = boundedAt(request, at + 1);
  return count > 0 ? count : fail(Number.isNaN(count) ? "Couldn't parse COUNT" : 'Invalid COUNT value');
}

function readAggregation(request: Request, first: number): [Aggregation | null, aggregators: number[]] {
  const at = indexOf(request, 'aggregation', first);
  if (at === 0) {
    readAlignment(request, first, false);
    return [null, []];
  }
  const { aggregators, duration } = readAggregators(request, at + 1);
  const emptyAt = indexOf(request, 'empty', first);
  if (emptyAt > 0 && emptyAt !== at + 3 && emptyAt !== at + 5)
    fail('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
  const stampAt = indexOf(request, 'buckettimestamp', first);
  if (stampAt > 0 && stampAt !== at + 3 && stampAt !== at + 4)
    fail('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
  if (stampAt + 1 === request.argc) failArity(request);
  const stamp = stampAt === 0 ? 0 : choiceAt(request, stampAt + 1, ['-', '~', '+', 'start', 'mid', 'end']);
  if (stamp < 0) fail('unknown BUCKETTIMESTAMP parameter');
  const offset = Math.floor((duration / 2) * (stamp % 3));
  const alignment = readAlignment(request, first, true);
  return [{ aggregator: aggregators[0], duration, alignment, reportsEmpty: emptyAt > 0, offset }, aggregators];
}

function readAlignment(request: Request, first: number, hasAggregation: boolean): number {
  const at = indexOf(request, 'align', first);
  if (at === 0) return 0;
  if (at + 1 === request.argc) failArity(request);
  const side = choiceAt(request, at + 1, ['-', '+', 'start', 'end']) % 2;
  const alignment = boundedAt(request, side < 0 ? at + 1 : first + side);
  if (side < 0 && !(alignment >= 0)) fail('unknown ALIGN parameter');
  if (!hasAggregation) fail('ALIGN parameter can only be used with AGGREGATION');
  const name = side === 0 ? 'start' : 'end';
  return alignment >= 0 ? alignment : fail(`${name} alignment can only be used with explicit ${name} timestamp`);
}

function readValues(request: Request, first: number): RangeQuery['values'] {
  const at = indexOf(request, 'filter_by_value', first);
  if (at === 0) return null;
  if (at + 2 >= request.argc) fail('FILTER_BY_VALUE one or more arguments are missing');
  const [min, max] = [doubleAt(request, at + 1), doubleAt(request, at + 2)];
  if (Number.isNaN(min)) fail("Couldn't parse MIN");
  return Number.isNaN(max) ? fail("Couldn't parse MAX") : [min, max];
}

function readTimes(request: Request, first: number): RangeQuery['times'] {
  const at = indexOf(request, 'filter_by_ts', first);
  if (at === 0) return null;
  const times: number[] = [];
  for (let i = at + 1; boundedAt(request, i) >= 0; i++)
    if (times.push(boundedAt(request, i)) > MAX_TIMES) fail(`FILTER_BY_TS is limited to ${MAX_TIMES} timestamps`);
  return times.length > 0 ? times : fail('FILTER_BY_TS one or more arguments are missing');
}

function listEnd(request: Request, from: number): number {
  let end = from;
  while (end < request.argc && choiceAt(request, end, KEYWORDS) < 0) end++;
  return end;
}

/** The labels to report: all of them, or those in a list, which may be empty. */
export type LabelChoice = 'all' | readonly string[];

export function readLabelChoice(request: Request): LabelChoice {
  const at = indexOf(request, 'selected_labels', 1);
  const wantsAll = indexOf(request, 'withlabels', 1) > 0;
  if (at === 0) return wantsAll ? 'all' : [];
  if (wantsAll) fail('cannot accept WITHLABELS and SELECT_LABELS together');
  const length = listEnd(request, at + 1) - at - 1;
  if (length > MAX_SELECTED_LABELS) fail('reached max size for SELECT_LABELS');
  if (length === 0) fail('SELECT_LABELS should have at least 1 parameter');
  return Array.from({ length }, (_, i) => request.text(at + 1 + i));
}

export function readMatchers(request: Request, from: number, to: number): Matcher[] {
  if (to - from > MAX_MATCHERS) fail(`a query is limited to ${MAX_MATCHERS} filters`);
  const matchers: Matcher[] = [];
  for (let i = from, valueCount = 0; i < to; i++) {
    const matcher = parseMatcher(request.text(i)) ?? fail('failed parsing labels');
    valueCount += matcher.values?.length ?? 0;
    if (valueCount > MAX_VALUES) fail(`the filters of a query are limited to ${MAX_VALUES} values`);
    matchers.push(matcher);
  }
  if (!matchers.some(({ values, wantsHit }) => wantsHit && values !== null))
    fail('please provide at least one matcher');
  return matchers;
}

function parseMatcher(text: string): Matcher | null {
  const equals = text.indexOf('=');
  if (equals < 0) return null;
  const isNegated = text[equals - 1] === '!';
  const name = text.slice(0, isNegated ? equals - 1 : equals);
  const value = text.slice(equals + 1);
  if (value === '') return { name, values: null, wantsHit: isNegated };
  if (value[0] !== '(') return { name, values: [value], wantsHit: !isNegated };
  const values = value === '()' ? [] : value.slice(1, -1).split(',', MAX_VALUES + 1);
  return value.endsWith(')') && !values.includes('') ? { name, values, wantsHit: !isNegated } : null;
}
