/**
 * A series in an RDB file or a DUMP payload.
 *
 *   key, retention, chunk size, encoding, last time, last value, sample count, duplicate policy, 0 or 1 and the source,
 *   the two IGNORE limits (from version 8), and three counted lists: labels, rules and chunks (rdb-chunks.ts)
 *
 *   rule   destination, duration, alignment, aggregator, start of the open bucket or −1, totals
 */
import {
  FIELD,
  type FieldTag,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { MAX_TEXT_BYTES } from '../../../resp/request.js';
import { AGGREGATORS, clearTotals, resultOf, SCALE, TOTAL } from '../query/bucket.js';
import { isLabel, type Label, type LabelIndex, MAX_LABELS } from './labels.js';
import { CHUNK_SIZE, IGNORE_TIME, IGNORE_VALUE, POLICY, RETENTION, UNCOMPRESSED } from './layout.js';
import { loadChunk, saveChunks } from './rdb-chunks.js';
import {
  addRule,
  bucketingOf,
  destinationName,
  MAX_RULES,
  OPEN_UNTIL,
  openBucket,
  openedAt,
  rulesOf,
} from './rules.js';
import { MAX_TIME } from './samples.js';
import { isChunkSize, POLICIES, type Series } from './series.js';
import type { Struct } from './struct.js';

const { UNSIGNED: U, DOUBLE: D, STRING } = FIELD;
const IGNORE_SINCE = 8;

/** A total, or a field that is derived when it is saved. */
type RuleField = readonly [tag: FieldTag, source: number | ((rule: Struct) => number)];
const isEmpty = (rule: Struct): number => Number(rule.get(TOTAL.COUNT) === 0);
const hasOverflowed = (rule: Struct): number => Number(!Number.isFinite(rule.get(TOTAL.SUM)));
const sumOrMean = (rule: Struct): number =>
  hasOverflowed(rule) ? resultOf(rule, AGGREGATORS.indexOf('avg')) : rule.get(TOTAL.SUM);

// biome-ignore format: a table
const RULE_FIELDS: readonly (readonly [aggregators: string, fields: readonly RuleField[]])[] = [
  ['min max range', [[D, TOTAL.MAX], [D, TOTAL.MIN]]],
  ['sum',           [[D, TOTAL.SUM]]],
  ['avg',           [[D, sumOrMean], [D, TOTAL.COUNT], [U, hasOverflowed]]],
  ['count countnan countall', [[D, TOTAL.COUNT]]],
  ['first',         [[D, TOTAL.FIRST], [U, isEmpty]]],
  ['last',          [[D, TOTAL.LAST]]],
  ['std var',       [[D, TOTAL.SUM], [D, TOTAL.SQUARES], [U, TOTAL.COUNT]]],
  ['twa',           [[D, TOTAL.AREA], [U, TOTAL.LAST_AT], [D, TOTAL.LAST], [U, openedAt],
                     [U, (rule) => rule.get(OPEN_UNTIL)], [U, TOTAL.AREA_FROM], [U, TOTAL.LAST_AT], [U, isEmpty],
                     [U, TOTAL.COUNT], [U, () => 0]]],
];
const fieldsOf = (aggregator: number): readonly RuleField[] | undefined =>
  RULE_FIELDS.find(([names]) => names.split(' ').includes(AGGREGATORS[aggregator]?.split('.')[0]))?.[1];

/**
 * These aggregators store no count, but a NaN can open their bucket. The samples do not tell whether it is still empty,
 * because retention can remove them. So an empty bucket is saved with a total that no samples can produce.
 */
const EMPTY_MARKS: Readonly<Record<string, readonly [total: number, mark: number] | undefined>> = {
  min: [TOTAL.MIN, Number.POSITIVE_INFINITY],
  max: [TOTAL.MAX, Number.NEGATIVE_INFINITY],
  range: [TOTAL.MAX, Number.NEGATIVE_INFINITY],
  sum: [TOTAL.SUM, -0],
  first: [TOTAL.FIRST, Number.NaN],
  last: [TOTAL.LAST, Number.NaN],
};

function hasEmptyMark(rule: Struct): boolean {
  const entry = EMPTY_MARKS[AGGREGATORS[bucketingOf(rule).aggregator]];
  return entry !== undefined && Object.is(rule.get(entry[0]), entry[1]);
}

const saveText = (out: ModuleOutput, text: string): void => out.string(Buffer.from(text, 'latin1'));

export function saveSeries(series: Series, index: LabelIndex, out: ModuleOutput): ModuleSaver {
  const { fields, source } = series;
  saveText(out, series.name);
  out.unsigned(fields.get(RETENTION));
  out.unsigned(fields.word(CHUNK_SIZE));
  out.unsigned(fields.word(UNCOMPRESSED) === 1 ? 1 : 2);
  out.unsigned(Math.max(0, series.lastTime));
  out.double(series.lastValue);
  out.unsigned(series.countFrom(0));
  out.unsigned(fields.word(POLICY));
  out.unsigned(Number(source !== null));
  if (source !== null) saveText(out, source);
  out.unsigned(fields.get(IGNORE_TIME));
  out.double(fields.get(IGNORE_VALUE));
  const labels = index.of(series);
  out.unsigned(labels.length);
  for (const text of labels.flat()) saveText(out, text);
  const rules = rulesOf(series);
  out.unsigned(rules.length);
  for (const rule of rules) saveRule(rule, out);
  return saveChunks(series, out);
}

function saveRule(rule: Struct, out: ModuleOutput): void {
  const { aggregator, duration, alignment } = bucketingOf(rule);
  saveText(out, destinationName(rule));
  for (const n of [duration, alignment, aggregator]) out.unsigned(n);
  if (rule.get(OPEN_UNTIL) === 0) out.unsigned64(-1, -1);
  else out.unsigned(openedAt(rule));
  const mark = rule.get(OPEN_UNTIL) !== 0 && isEmpty(rule) ? EMPTY_MARKS[AGGREGATORS[aggregator]] : undefined;
  for (const [tag, source] of fieldsOf(aggregator)!) {
    const value = typeof source === 'number' ? rule.get(source) : source(rule);
    if (tag === D) out.double(source === mark?.[0] ? mark[1] : value);
    else out.unsigned(value);
  }
}

function* loadText(input: ModuleInput, maxBytes = MAX_TEXT_BYTES): Generator<FieldTag, string | null, void> {
  yield STRING;
  if (input.bytes.len <= maxBytes) return input.bytes.toString();
  input.exceeds('the length of a name or of all labels', MAX_TEXT_BYTES);
  return null;
}

export function* loadSeries(series: Series, index: LabelIndex, input: ModuleInput): ModuleLoader {
  if (!(yield* loadOptions(series, input)) || !(yield* loadLabels(series, index, input))) return false;
  const [ruleCount] = yield* readNumbers(input, U);
  if (ruleCount > MAX_RULES) return input.exceeds('the number of rules', MAX_RULES);
  for (let i = 0; i < ruleCount; i++) if (!(yield* loadRule(series, input))) return false;
  const [chunkCount] = yield* readNumbers(input, U);
  for (let i = 0; i < chunkCount; i++) if (!(yield* loadChunk(series, input))) return false;
  return true;
}

function* loadOptions(series: Series, input: ModuleInput): ModuleLoader {
  const { fields } = series;
  const name = yield* loadText(input);
  const [retention, chunkSize, encoding, , , , policy, hasSource] = yield* readNumbers(input, U, U, U, U, D, U, U, U);
  if (name === null || !isChunkSize(chunkSize) || policy >= POLICIES.length) return false;
  series.name = name;
  if (hasSource !== 0 && (series.source = yield* loadText(input)) === null) return false;
  const [ignoreTime, ignoreValue] = input.version >= IGNORE_SINCE ? yield* readNumbers(input, U, D) : [0, 0];
  fields.set(RETENTION, Math.min(retention, MAX_TIME));
  fields.set(IGNORE_TIME, Math.min(ignoreTime, MAX_TIME));
  fields.set(IGNORE_VALUE, ignoreValue);
  fields.setWord(CHUNK_SIZE, chunkSize);
  fields.setWord(UNCOMPRESSED, encoding & 1);
  fields.setWord(POLICY, policy);
  return ignoreValue >= 0;
}

function* loadLabels(series: Series, index: LabelIndex, input: ModuleInput): ModuleLoader {
  const [count] = yield* readNumbers(input, U);
  if (count > MAX_LABELS) return input.exceeds('the number of labels', MAX_LABELS);
  const labels: Label[] = [];
  for (let room = MAX_TEXT_BYTES; labels.length < count; ) {
    const label: Label = [(yield* loadText(input, room)) ?? '', (yield* loadText(input, room)) ?? ''];
    if (!isLabel(label)) return false;
    room -= label[0].length + label[1].length;
    labels.push(label);
  }
  index.set(series, labels);
  return true;
}

function* loadRule(series: Series, input: ModuleInput): ModuleLoader {
  const destination = yield* loadText(input);
  const [duration, alignment, aggregator, start] = yield* readNumbers(input, U, U, U, U);
  const fields = fieldsOf(aggregator);
  if (destination === null || fields === undefined || duration < 1) return false;
  if (Math.max(duration, alignment) > MAX_TIME) return input.exceeds('the duration or alignment of a rule', MAX_TIME);
  const rule = addRule(series, destination, { aggregator, duration, alignment });
  const values = yield* readNumbers(input, ...fields.map(([tag]) => tag));
  if (start > MAX_TIME) return true;
  openBucket(rule, start);
  rule.set(TOTAL.COUNT, 1); // for the aggregators that store no count
  for (const [i, [tag, source]] of fields.entries())
    if (typeof source === 'number') rule.set(source, tag === U ? Math.min(values[i], MAX_TIME) : values[i]);
  if (hasEmptyMark(rule)) clearTotals(rule);
  if (AGGREGATORS[aggregator] !== 'avg') return true;
  const [value, count, isMean] = values;
  rule.set(TOTAL.SUM, isMean ? Number.POSITIVE_INFINITY : value);
  rule.set(TOTAL.SCALED_SUM, value * SCALE * (isMean ? count : 1));
  return true;
}
