/** The compaction rules of a series, as a linked list. Each starts with the totals of its open bucket. */
import { allocText, readText } from '../../search/index/blocks.js';
import { AGGREGATORS, type Bucketing, bucketStart, clearTotals, TOTALS_LENGTH } from '../query/bucket.js';
import { RETENTION, RULES } from './layout.js';
import type { Series } from './series.js';
import { Struct } from './struct.js';

// Doubles. OPEN_UNTIL is the exclusive end of the open bucket, or 0 if there is none.
export const OPEN_UNTIL = TOTALS_LENGTH;
const DURATION = TOTALS_LENGTH + 1;
const ALIGNMENT = TOTALS_LENGTH + 2;
// Words
export const AGGREGATOR = 2 * (TOTALS_LENGTH + 3);
export const DESTINATION = AGGREGATOR + 1;
export const NEXT_RULE = AGGREGATOR + 2;
export const RULE_LENGTH = TOTALS_LENGTH + 5;

export const MAX_RULES = 1000;

export interface RuleDefinition extends Omit<Bucketing, 'aggregator'> {
  readonly destination: Buffer;
  readonly aggregator: string;
}

/** What `sextet copy` needs to create the rules of a series again. */
export interface SeriesLinks {
  readonly source: Buffer | null;
  readonly rules: readonly RuleDefinition[];
  readonly retention: number;
}

export function linksOf(series: Series): SeriesLinks {
  const { source, fields } = series;
  const rules = rulesOf(series).map((rule) => ({
    ...bucketingOf(rule),
    aggregator: AGGREGATORS[rule.word(AGGREGATOR)],
    destination: Buffer.from(destinationName(rule), 'latin1'),
  }));
  return { source: source === null ? null : Buffer.from(source, 'latin1'), rules, retention: fields.get(RETENTION) };
}

export function rulesOf({ arena, fields }: Series): Struct[] {
  const rules: Struct[] = [];
  for (let block = fields.word(RULES); block !== 0; block = rules[rules.length - 1].word(NEXT_RULE))
    rules.push(new Struct(arena).moveTo(block));
  return rules;
}

export function addRule(series: Series, destination: string, { aggregator, duration, alignment }: Bucketing): Struct {
  const rule = new Struct(series.arena).allocate(RULE_LENGTH);
  clearTotals(rule);
  rule.set(DURATION, duration);
  rule.set(ALIGNMENT, alignment);
  rule.setWord(AGGREGATOR, aggregator);
  setDestination(rule, destination);
  const last = rulesOf(series).at(-1);
  if (last === undefined) series.fields.setWord(RULES, rule.block);
  else last.setWord(NEXT_RULE, rule.block);
  return rule;
}

export function removeRules(series: Series, isRemoved: (rule: Struct) => boolean = () => true): void {
  let [owner, field] = [series.fields, RULES];
  for (const rule of rulesOf(series)) {
    if (isRemoved(rule)) {
      rule.own(DESTINATION, 0);
      owner.own(field, rule.word(NEXT_RULE));
    } else [owner, field] = [rule, NEXT_RULE];
  }
}

export function destinationName(rule: Struct): string {
  return readText(rule.arena, 0, rule.word(DESTINATION));
}

export function setDestination(rule: Struct, name: string): void {
  rule.own(DESTINATION, allocText(rule.arena, 0, name));
}

export function bucketingOf(rule: Struct): Bucketing {
  return { aggregator: rule.word(AGGREGATOR), duration: rule.get(DURATION), alignment: rule.get(ALIGNMENT) };
}

/** The timestamp of the open bucket. */
export function openedAt(rule: Struct): number {
  return Math.max(0, rule.get(OPEN_UNTIL) - rule.get(DURATION));
}

/** Opens an empty bucket that contains `time`, or none for -1. */
export function openBucket(rule: Struct, time: number): void {
  clearTotals(rule);
  rule.set(OPEN_UNTIL, time < 0 ? 0 : bucketStart(time, bucketingOf(rule)) + rule.get(DURATION));
}
