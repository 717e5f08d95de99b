/**
 * Keeps the destinations of compaction rules up to date. A bucket is written when a later one begins, even with
 * a NaN. A bucket in which the aggregator has taken no sample into account is not written.
 *
 * A source and its destination name each other, and a rule counts only while both do. A rule without its destination
 * is hidden but kept, because MIGRATE moves the two keys one at a time. It catches up when both are together again.
 *
 * HOT path (benchmark: timeseries) for a sample within the open bucket.
 */
import type { Database } from '../../keyspace/database.js';
import { EVENT } from '../../keyspace/events.js';
import { blockIn, entryNamed, storeOf } from './keys.js';
import {
  accumulate,
  accumulateEdge,
  bucketStart,
  isAggregated,
  lastSampleOf,
  resultOf,
  TOTAL,
  TWA,
} from './query/bucket.js';
import { queryRange } from './query/range.js';
import { NAME, RULES, SOURCE } from './storage/layout.js';
import {
  AGGREGATOR,
  bucketingOf,
  DESTINATION,
  destinationName,
  NEXT_RULE,
  OPEN_UNTIL,
  openBucket,
  openedAt,
  removeRules,
  rulesOf,
  setDestination,
} from './storage/rules.js';
import type { Sample } from './storage/samples.js';
import { LAST, Series } from './storage/series.js';
import type { Struct } from './storage/struct.js';

/** An expired key counts until it is deleted, so that a replica decides as its primary did. */
function partner(db: Database, series: Series, text: number): Series | null {
  const block = text === 0 ? 0 : blockIn(db, entryNamed(db, text));
  return block === 0 || block === series.fields.block ? null : new Series(db.arena).moveTo(block);
}

export function destinationOf(db: Database, source: Series, rule: Struct): Series | null {
  const destination = partner(db, source, rule.word(DESTINATION));
  return destination?.source === source.name ? destination : null;
}

export function activeRules(db: Database, series: Series): Struct[] {
  return rulesOf(series).filter((rule) => destinationOf(db, series, rule) !== null);
}

/** The rule that writes to a series. */
export function originOf(db: Database, series: Series): { source: Series; rule: Struct } | null {
  const source = partner(db, series, series.fields.word(SOURCE));
  const rule = source && rulesOf(source).find((each) => destinationName(each) === series.name);
  return source && rule ? { source, rule } : null;
}

/** The open bucket of the rule that writes to a series (LATEST). */
export function latestOf(db: Database, series: Series): Sample | null {
  const rule = originOf(db, series)?.rule;
  if (rule === undefined || rule.get(TOTAL.COUNT) === 0) return null;
  return [openedAt(rule), resultOf(rule, bucketingOf(rule).aggregator)];
}

/** Lets a running snapshot save a series that the command has not looked up. */
function willChange(db: Database, series: Series): Series {
  db.willChange(entryNamed(db, series.fields.word(NAME)));
  return series;
}

/** Tells the partners of a series its new name. The series itself still has the old one. */
export function renameInRules(db: Database, series: Series, name: string): void {
  removeRules(series, (rule) => destinationOf(db, series, rule) === null);
  for (const destination of rulesOf(series).map((rule) => destinationOf(db, series, rule)!))
    willChange(db, destination).source = name;
  const origin = originOf(db, series);
  if (origin === null) series.source = null;
  else {
    removeRules(willChange(db, origin.source), (rule) => destinationName(rule) === name);
    setDestination(origin.rule, name);
  }
}

/** Writes the buckets that have closed while a series and its partners were in different databases or nodes. */
export function compactArrived(db: Database, e: number): void {
  const series = new Series(db.arena).moveTo(blockIn(db, e));
  if (entryNamed(db, series.fields.word(NAME)) !== e) return; // under another name, it loses its rules
  const origin = originOf(db, series);
  const own = activeRules(db, series).map((rule) => ({ source: series, rule }));
  for (const { source, rule } of origin === null ? own : [origin, ...own]) {
    const [openUntil, last] = [rule.get(OPEN_UNTIL), source.lastTime];
    if (openUntil !== 0 && last >= openUntil) recompute(db, willChange(db, source), rule, openedAt(rule), last);
  }
}

/** Call this after a sample was appended. `previous` is the time of the sample before it, or -1. */
export function compactAppended(
  db: Database,
  series: Series,
  previous: number,
  followsNaN: boolean,
  time: number,
  value: number,
): void {
  const rule = storeOf(db).currentRule;
  for (let block = series.fields.word(RULES); block !== 0; block = rule.word(NEXT_RULE)) {
    const aggregator = rule.moveTo(block).word(AGGREGATOR);
    const counts = isAggregated(value, aggregator);
    if (rule.get(OPEN_UNTIL) === 0) {
      if (!counts) continue;
      openBucket(rule, time);
    } else if (followsNaN && counts && aggregator === TWA && rule.get(TOTAL.COUNT) === 0) {
      // The bucket of the last number was closed by a NaN, before the line from that number was known.
      recompute(db, series, rule, series.before(time)?.[0] ?? time, time);
      continue;
    }
    if (time >= rule.get(OPEN_UNTIL)) closeBucket(db, series, rule, previous, [time, value]);
    else if (counts) accumulate(rule, time, value);
  }
}

function closeBucket(db: Database, series: Series, rule: Struct, previous: number, next: Sample): void {
  const destination = destinationOf(db, series, rule);
  if (destination === null) return;
  if (previous >= rule.get(OPEN_UNTIL)) return recompute(db, series, rule, openedAt(rule), next[0]);
  const { aggregator } = bucketingOf(rule);
  const [counts, isEmpty] = [isAggregated(next[1], aggregator), rule.get(TOTAL.COUNT) === 0];
  const last = aggregator === TWA && counts && !isEmpty ? lastSampleOf(rule) : null;
  accumulateEdge(rule, last, next, rule.get(OPEN_UNTIL));
  if (!isEmpty) {
    put(willChange(db, destination), openedAt(rule), resultOf(rule, aggregator));
    db.wroteEntry(entryNamed(db, rule.word(DESTINATION)), EVENT['ts.add:dest']);
  }
  openBucket(rule, next[0]);
  accumulateEdge(rule, last, next, openedAt(rule));
  if (counts) accumulate(rule, next[0], next[1]);
}

function put(series: Series, time: number, value: number): void {
  if (time > series.lastTime) series.append(time, value);
  else if (time >= series.retainedFrom) series.upsert(time, value, LAST);
}

/** Call this after samples within a range were inserted, replaced or deleted. */
export function compactChanged(db: Database, series: Series, from: number, to: number): void {
  for (const rule of rulesOf(series)) {
    // A time-weighted average also depends on the nearest samples outside its bucket.
    if (bucketingOf(rule).aggregator !== TWA) recompute(db, series, rule, from, to);
    else recompute(db, series, rule, series.before(from)?.[0] ?? from, series.after(to)?.[0] ?? to);
  }
}

/** Call this after a duplicate has left the last sample as it was. `sextet copy` fills the buckets of new rules so. */
export function compactRepeated(db: Database, series: Series): void {
  for (const rule of rulesOf(series)) recompute(db, series, rule, series.lastTime, series.lastTime);
}

/** Computes the buckets that overlap a range from the samples. The bucket of the last sample becomes the open one. */
function recompute(db: Database, series: Series, rule: Struct, from: number, to: number): void {
  const bucketing = bucketingOf(rule);
  const destination = destinationOf(db, series, rule);
  const last = series.lastTime;
  const wasOpen = rule.get(OPEN_UNTIL) !== 0;
  if (destination === null) {
    // Going back makes the rule catch up from there.
    if (wasOpen && from < rule.get(OPEN_UNTIL)) refill(series, rule, Math.min(from, last));
    return;
  }
  const isBehind = wasOpen && last >= rule.get(OPEN_UNTIL);
  const open = Math.max(0, bucketStart(last, bucketing));
  const start = Math.max(0, Math.min(bucketStart(from, bucketing), isBehind ? openedAt(rule) : open));
  const end = bucketStart(isBehind ? Math.max(to, open) : to, bucketing) + bucketing.duration;
  const hasGoneBack = openedAt(rule) > open;
  if (end > open) refill(series, rule, last);
  if (start === open && !hasGoneBack) return;
  const closedEnd = Math.min(end, open);
  const aggregation = { ...bucketing, reportsEmpty: false, offset: 0 };
  const range = { from: start, to: closedEnd, isReversed: false, times: null, values: null, aggregation };
  const buckets = queryRange(series, { ...range, count: Number.POSITIVE_INFINITY }, null);
  willChange(db, destination).delete(start, end - 1);
  for (let i = 0; i < buckets.length && buckets[i] < closedEnd; i += 2) put(destination, buckets[i], buckets[i + 1]);
  db.wroteEntry(entryNamed(db, rule.word(DESTINATION)), EVENT['ts.add:dest']);
}

/** Opens the bucket that contains `time`, with its stored samples. */
function refill(series: Series, rule: Struct, time: number): void {
  openBucket(rule, time);
  const start = openedAt(rule);
  const { aggregator } = bucketingOf(rule);
  const first = aggregator === TWA ? series.after(start - 1) : null;
  if (first !== null) accumulateEdge(rule, series.before(start), first, start);
  series.scan(Math.max(start, series.retainedFrom), rule.get(OPEN_UNTIL) - 1, false, ({ numbers, count }) => {
    for (let i = 0; i < 2 * count; i += 2)
      if (isAggregated(numbers[i + 1], aggregator)) accumulate(rule, numbers[i], numbers[i + 1]);
    return true;
  });
}
