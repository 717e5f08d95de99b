/**
 * Creates and alters series and rules. A creation is propagated with all its options, so that a replica or the AOF
 * does not depend on the `ts-…` directives.
 */
import { Slice } from '../../../base/slice.js';
import type { Handler } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { MAX_TEXT_BYTES, type Request } from '../../../resp/request.js';
import { createModuleValue } from '../../module-keys.js';
import { activeRules, destinationOf, originOf } from '../compaction.js';
import { timeSeriesOf } from '../instance.js';
import { requestFor, SERIES_TYPE, seriesIn, storeOf } from '../keys.js';
import { AGGREGATORS } from '../query/bucket.js';
import { fail, SeriesError } from '../series-error.js';
import { CHUNK_SIZES, parseCompactionPolicy } from '../settings.js';
import { isLabel, type Label, MAX_LABELS } from '../storage/labels.js';
import { CHUNK_SIZE, IGNORE_TIME, IGNORE_VALUE, POLICY, RETENTION, UNCOMPRESSED } from '../storage/layout.js';
import { addRule, destinationName, MAX_RULES, removeRules } from '../storage/rules.js';
import { isChunkSize, POLICIES, Series } from '../storage/series.js';
import { boundedAt, choiceAt, doubleAt, failArity, indexOf } from './arguments.js';
import { readAggregators } from './query-syntax.js';

interface Options {
  labels: readonly Label[];
  retention: number;
  chunkSize: number;
  encoding: number;
  policy: number;
  ignore: readonly [time: number, value: number];
}

export const ENCODINGS = ['compressed', 'uncompressed'];

export function readPolicy(request: Request, at: number): number {
  if (at === request.argc) fail("Couldn't parse DUPLICATE_POLICY");
  const policy = choiceAt(request, at, POLICIES);
  return policy > 0 ? policy : fail('Unknown DUPLICATE_POLICY');
}

function checkLabelCount(count: number): void {
  if (count > MAX_LABELS) fail(`a series is limited to ${MAX_LABELS} labels`);
}

/** By keyword, in the order in which errors are reported. `at` is the index after the keyword. */
const READERS: Record<string, (request: Request, at: number) => Partial<Options>> = {
  labels(request, at) {
    checkLabelCount((request.argc - at) >> 1);
    const labels: Label[] = [];
    for (let i = at; i + 1 < request.argc; i += 2) labels.push([request.text(i), request.text(i + 1)]);
    const bytes = labels.reduce((sum, [name, value]) => sum + name.length + value.length, 0);
    return bytes <= MAX_TEXT_BYTES && labels.every(isLabel) ? { labels } : fail("Couldn't parse LABELS");
  },
  retention(request, at) {
    const retention = boundedAt(request, at);
    if (retention < 0) throw new SeriesError("TSDB: Couldn't parse RETENTION");
    return retention >= 0 ? { retention } : fail("Couldn't parse RETENTION");
  },
  chunk_size(request, at) {
    const chunkSize = boundedAt(request, at);
    if (Number.isNaN(chunkSize)) fail("Couldn't parse CHUNK_SIZE");
    return isChunkSize(chunkSize) ? { chunkSize } : fail(`CHUNK_SIZE ${CHUNK_SIZES}`);
  },
  compressed: () => ({ encoding: 0 }),
  uncompressed: () => ({ encoding: 1 }),
  encoding(request, at) {
    if (at === request.argc) failArity(request);
    const encoding = choiceAt(request, at, ENCODINGS);
    return encoding >= 0 ? { encoding } : fail('unknown ENCODING parameter');
  },
  duplicate_policy: (request, at) => ({ policy: readPolicy(request, at) }),
  ignore(request, at) {
    const ignore = [boundedAt(request, at), doubleAt(request, at + 1)] as const;
    if (ignore.some(Number.isNaN)) fail("Couldn't parse IGNORE");
    return Math.min(...ignore) >= 0 ? { ignore } : fail('IGNORE arguments cannot be negative');
  },
};

function readOptions(request: Request): Partial<Options> {
  const options = {};
  for (const word in READERS) {
    const at = indexOf(request, word, 2);
    if (at > 0) Object.assign(options, READERS[word](request, at + 1));
  }
  return options;
}

function defaultOptions(db: Database): Options {
  const { context } = timeSeriesOf(db);
  const number = (name: string): number => Number(context.setting(name));
  return {
    labels: [],
    retention: number('ts-retention-policy'),
    chunkSize: number('ts-chunk-size-bytes'),
    encoding: ENCODINGS.indexOf(String(context.setting('ts-encoding'))),
    policy: 0,
    ignore: [number('ts-ignore-max-time-diff'), number('ts-ignore-max-val-diff')],
  };
}

function apply(db: Database, series: Series, { labels, retention, chunkSize, policy, ignore }: Partial<Options>): void {
  const { fields } = series;
  if (retention !== undefined) fields.set(RETENTION, retention);
  if (chunkSize !== undefined) fields.setWord(CHUNK_SIZE, chunkSize);
  if (policy !== undefined) fields.setWord(POLICY, policy);
  if (labels !== undefined) storeOf(db).labels.set(series, labels);
  if (ignore === undefined) return;
  fields.set(IGNORE_TIME, ignore[0]);
  fields.set(IGNORE_VALUE, ignore[1]);
}

function propagate(db: Database, args: readonly (string | number)[]): void {
  const builder = db.engine.changes?.instead(db.index, args.length);
  for (const arg of args) builder?.slice(Slice.of(Buffer.from(String(arg), 'latin1')));
}

/** Creates the key in argument 1, which a lookup has just missed. */
function createSeries(db: Database, request: Request, options: Options): Series {
  const { labels, retention, chunkSize, encoding, policy, ignore } = options;
  const series = storeOf(db).create(createModuleValue(db, request, 1, SERIES_TYPE), request.text(1));
  series.fields.setWord(UNCOMPRESSED, encoding);
  apply(db, series, options);
  if (db.engine.changes === null) return series;
  const storage = ['RETENTION', retention, 'CHUNK_SIZE', chunkSize, 'ENCODING', ENCODINGS[encoding]];
  const duplicates = policy === 0 ? [] : ['DUPLICATE_POLICY', POLICIES[policy]];
  propagate(db, ['TS.CREATE', series.name, ...storage, ...duplicates, 'IGNORE', ...ignore, 'LABELS', ...labels.flat()]);
  return series;
}

function hasHashTag(key: string): boolean {
  const open = key.indexOf('{');
  return open >= 0 && key.indexOf('}', open) > open + 1;
}

/** Creates a series for its first sample, with the rules of `ts-compaction-policy`. */
export function createForSample(db: Database, request: Request): Series {
  const { context, shards } = timeSeriesOf(db);
  const options = Object.assign(defaultOptions(db), readOptions(request));
  const rules = parseCompactionPolicy(String(context.setting('ts-compaction-policy')))!;
  const key = request.text(1);
  if (rules.length > 0) checkLabelCount(options.labels.length + 2);
  if (rules.length > 0 && shards.cluster !== null && !hasHashTag(key))
    fail('with ts-compaction-policy, a key needs a hash tag, so that its compactions are in its slot');
  const series = createSeries(db, request, options);
  // No argument means "no policy", so a replica would take such a label for the option unless a policy precedes it.
  const policy = options.labels.flat().some((text) => text.toLowerCase() === 'duplicate_policy') ? options.policy : 0;
  for (const rule of rules) {
    const { duration, alignment, retention } = rule;
    const aggregator = AGGREGATORS[rule.aggregator].toUpperCase();
    const name = `${key}_${aggregator}_${duration}${alignment === 0 ? '' : `_${alignment}`}`;
    const target = requestFor(name);
    if (db.find(target, 1) !== NONE) {
      context.log('warning', 'A rule of ts-compaction-policy was skipped, because its destination key exists');
      continue;
    }
    const labels: Label[] = [...options.labels, ['aggregation', aggregator], ['time_bucket', String(duration)]];
    createSeries(db, target, { ...defaultOptions(db), labels, retention, policy }).source = key;
    addRule(series, name, rule);
    db.wrote(target, 1, EVENT.none, 1);
    propagate(db, ['TS.CREATERULE', key, name, 'AGGREGATION', aggregator, duration, alignment]);
  }
  return series;
}

export const create: Handler = (request, reply, db) => {
  const options = Object.assign(defaultOptions(db), readOptions(request));
  if (db.find(request, 1) !== NONE) fail('key already exists');
  createSeries(db, request, options);
  db.wrote(request, 1, EVENT['ts.create'], 1);
  reply.ok();
};

export const alter: Handler = (request, reply, db) => {
  const options = readOptions(request);
  apply(db, seriesIn(db, db.find(request, 1)), options);
  db.wrote(request, 1, EVENT['ts.alter'], 1);
  reply.ok();
};

export const createRule: Handler = (request, reply, db) => {
  if (!request.is(3, 'aggregation')) failArity(request);
  const { aggregators, duration } = readAggregators(request, 4);
  if (aggregators.length > 1) fail('a rule takes exactly one aggregator');
  const bucketing = { aggregator: aggregators[0], duration, alignment: request.argc > 6 ? boundedAt(request, 6) : 0 };
  if (!(bucketing.alignment >= 0)) fail("Couldn't parse alignTimestamp");
  if (request.same(1, 2)) fail('the source key and destination key should be different');
  const source = seriesIn(db, db.find(request, 1));
  if (originOf(db, source) !== null) fail('the source key already has a source rule');
  const destination = seriesIn(db, db.find(request, 2), new Series(db.arena));
  if (activeRules(db, destination).length > 0) fail('the destination key already has a dst rule');
  if (originOf(db, destination) !== null) fail('the destination key already has a src rule');
  if (activeRules(db, source).length >= MAX_RULES) fail(`a series is limited to ${MAX_RULES} rules`);
  removeRules(source, (rule) => destinationOf(db, source, rule) === null);
  removeRules(destination);
  addRule(source, destination.name, bucketing);
  source.source = null;
  destination.source = source.name;
  db.wrote(request, 1, EVENT['ts.createrule:src'], 1);
  db.wrote(request, 2, EVENT['ts.createrule:dest'], 0);
  reply.ok();
};

export const deleteRule: Handler = (request, reply, db) => {
  const source = seriesIn(db, db.find(request, 1));
  const e = db.find(request, 2);
  const rule = activeRules(db, source).find((each) => destinationName(each) === request.text(2));
  if (rule === undefined) fail('compaction rule does not exist');
  removeRules(source, ({ block }) => block === rule.block);
  seriesIn(db, e).source = null;
  db.wrote(request, 1, EVENT['ts.deleterule:src'], 1);
  db.wrote(request, 2, EVENT['ts.deleterule:dest'], 0);
  reply.ok();
};
