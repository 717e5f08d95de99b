/**
 * Adds and deletes samples. Each stored sample is propagated with its timestamp and its duplicate policy.
 *
 * HOT path (benchmark: timeseries).
 */
import { wrongArity } from '../../../base/errors.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { DOT, MINUS, ZERO } from '../../arrays/characters.js';
import { replyItemError } from '../../module-keys.js';
import { activeRules, compactAppended, compactChanged, compactRepeated, originOf } from '../compaction.js';
import { timeSeriesOf } from '../instance.js';
import { blockIn, seriesIn, storeOf } from '../keys.js';
import { bucketStart } from '../query/bucket.js';
import { fail } from '../series-error.js';
import { input } from '../storage/chunk.js';
import { IGNORE_TIME, IGNORE_VALUE, POLICY, RULES } from '../storage/layout.js';
import { bucketingOf } from '../storage/rules.js';
import { MAX_TIME } from '../storage/samples.js';
import { BLOCK, FIRST, LAST, POLICIES, type Series } from '../storage/series.js';
import { doubleAt, indexOf, isSymbol } from './arguments.js';
import { createForSample, readPolicy } from './define.js';
import { readBounds } from './query-syntax.js';
import { echoInteger } from './replies.js';

const BLOCKED = 'ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode';
const MIXED_WITH_NAN = 'ERR TSDB: Error at upsert, the policies MIN, MAX and SUM cannot combine NaN with a number';
const NOT_LATEST = 'TSDB: timestamp must be equal to or higher than the maximum existing timestamp';
const TIME_TOO_LARGE = `ERR TSDB: invalid timestamp, must be at most ${MAX_TIME}`;
const BEYOND_RETENTION =
  'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible';
const LOWER_X = 0x78;
const ADDED = EVENT['ts.add'];

const isDigit = (byte: number): boolean => byte >= ZERO && byte <= ZERO + 9;

/** A value is written as in JSON, or in hexadecimal if the profile allows that. Returns NaN otherwise. */
function valueAt(request: Request, i: number, allowsHex: boolean): number {
  const { buf, off, len } = request;
  const first = buf[off[i]] === MINUS ? off[i] + 1 : off[i];
  const end = off[i] + len[i];
  let p = first;
  while (p < end && isDigit(buf[p])) p++;
  if (p === first || (p > first + 1 && buf[first] === ZERO)) return Number.NaN;
  if (!allowsHex && p < end && (buf[p] | 0x20) === LOWER_X) return Number.NaN;
  const isValid = p === end || buf[p] !== DOT || (p + 1 < end && isDigit(buf[p + 1]));
  return isValid ? doubleAt(request, i) : Number.NaN;
}

function timeAt(request: Request, i: number, db: Database): number {
  if (i === request.argc) return Number.NaN;
  return isSymbol(request, i, '*') ? db.engine.now : integerAt(request, i);
}

function checkTime(time: number): string | null {
  if (Number.isNaN(time)) return 'ERR TSDB: invalid timestamp';
  if (time < 0) return 'ERR TSDB: invalid timestamp, must be a nonnegative integer';
  return time > MAX_TIME ? TIME_TOO_LARGE : null;
}

export function policyOf(db: Database, { fields }: Series): number {
  return fields.word(POLICY) || POLICIES.indexOf(String(timeSeriesOf(db).context.setting('ts-duplicate-policy')));
}

/** Whether a sample is within the IGNORE limits of the last one. */
function isRedundant(db: Database, series: Series, time: number, value: number): boolean {
  const { fields, lastTime } = series;
  if (time - lastTime > fields.get(IGNORE_TIME) || time < lastTime || lastTime < 0) return false;
  return Math.abs(value - series.lastValue) <= fields.get(IGNORE_VALUE) && originOf(db, series) === null;
}

/** Returns the error, or null. A `policy` of 0 stands for that of the series. */
function store(db: Database, series: Series, time: number, value: number, policy: number): string | null {
  const { lastTime } = series;
  const hasRules = series.fields.word(RULES) !== 0;
  if (time > lastTime) {
    const followsNaN = Number.isNaN(series.lastValue);
    series.append(time, value);
    if (hasRules) compactAppended(db, series, lastTime, followsNaN, time, value);
    return null;
  }
  if (time < series.retainedFrom) return 'ERR TSDB: Timestamp is older than retention';
  const chosen = policy || policyOf(db, series);
  if (!series.upsert(time, value, chosen)) return chosen === BLOCK ? BLOCKED : MIXED_WITH_NAN;
  if (hasRules && chosen === FIRST && time === lastTime) compactRepeated(db, series);
  else if (hasRules) compactChanged(db, series, time, time);
  return null;
}

/**
 * Adds the sample after the key in argument `k`. Replies and returns null, or returns the error. `isCurrent` says that
 * the store's view is already at that key.
 */
function addSample(
  request: Request,
  k: number,
  reply: ReplyWriter,
  db: Database,
  hasOptions: boolean,
  fromPrimary: boolean,
  isCurrent = false,
): string | null {
  const value = valueAt(request, k + 2, fromPrimary || db.engine.profile.seriesHexValues);
  const time = timeAt(request, k + 1, db);
  const isInvalid = Number.isNaN(value) && !request.is(k + 2, 'nan') && !request.is(k + 2, '-nan');
  const invalid = isInvalid ? 'ERR TSDB: invalid value' : checkTime(time);
  if (invalid !== null) return invalid;
  const series = storeOf(db).current;
  const e = isCurrent ? NONE : db.find(request, k);
  if (!isCurrent) {
    const block = e === NONE && hasOptions ? createForSample(db, request).fields.block : blockIn(db, e);
    if (block === 0) return 'ERR TSDB: the key is not a TSDB key';
    series.moveTo(block);
  }
  const policyAt = hasOptions && e !== NONE ? indexOf(request, 'on_duplicate', 4) : 0;
  const policy = policyAt === 0 ? 0 : readPolicy(request, policyAt + 1);
  input[0] = time;
  input[1] = value;
  if (series.fields.word(RULES) !== 0 || !series.tryAppendInput()) {
    if (isRedundant(db, series, time, value) && (policy || policyOf(db, series)) === LAST) {
      reply.integer(series.lastTime);
      return null;
    }
    const error = store(db, series, time, value, policy);
    if (error !== null) return error;
  }
  db.wrote(request, k, ADDED, 1);
  const command = db.engine.changes?.instead(db.index, 6).text('TS.ADD').argument(request, k).integer(time);
  command
    ?.argument(request, k + 2)
    .text('ON_DUPLICATE')
    .text(POLICIES[policy || policyOf(db, series)]);
  if (request.len[k + 1] === 1) reply.integer(time);
  else echoInteger(reply, request, k + 1);
  return null;
}

export const add: Handler = (request, reply, db, session) => {
  const error = addSample(request, 1, reply, db, true, session.fromPrimary);
  if (error !== null) reply.error(error);
};

export const madd: Handler = (request, reply, db, session) => {
  if (request.argc === 1 || request.argc % 3 !== 1) return reply.error(wrongArity('ts.madd'));
  reply.arrayHeader((request.argc - 1) / 3);
  let error: string | null = null;
  for (let k = 1; k < request.argc; k += 3) {
    const isCurrent: boolean = k > 1 && error === null && request.same(k, k - 3);
    error = addSample(request, k, reply, db, false, session.fromPrimary, isCurrent);
    // RedisTimeSeries accepts this timestamp, so skipping the sample would lose data on a replica or in an AOF load.
    if (error === TIME_TOO_LARGE) reply.error(error);
    else if (error !== null) replyItemError(reply, session, error);
  }
};

function counter(sign: number, event: number): Handler {
  return (request, reply, db, session) => {
    const e = db.find(request, 1);
    let series = e === NONE ? null : seriesIn(db, e);
    const step = doubleAt(request, 2);
    if (Number.isNaN(step)) fail('invalid increase/decrease value');
    const at = indexOf(request, 'timestamp', 3);
    const time = at === 0 ? db.engine.now : timeAt(request, at + 1, db);
    const invalid = checkTime(time);
    if (invalid !== null) return reply.error(invalid);
    series ??= createForSample(db, request);
    if (time < series.lastTime) return reply.error(NOT_LATEST);
    // Earlier releases stored NaN here, and their AOF and replication stream must still apply.
    if (Number.isNaN(series.lastValue) && !session.fromPrimary) fail('cannot increment/decrement NaN value');
    const value = series.lastValue + sign * step;
    if (isRedundant(db, series, time, value)) return reply.integer(series.lastTime);
    store(db, series, time, value, LAST);
    db.wrote(request, 1, event, 1);
    const command = db.engine.changes?.instead(db.index, 5).argument(request, 0).argument(request, 1);
    command?.argument(request, 2).text('TIMESTAMP').integer(time);
    reply.integer(time);
  };
}

export const incrby = counter(1, EVENT['ts.incrby']);
export const decrby = counter(-1, EVENT['ts.decrby']);

export const del: Handler = (request, reply, db) => {
  const [from, to] = readBounds(request, 2);
  const series = seriesIn(db, db.find(request, 1));
  for (const rule of activeRules(db, series))
    if (Math.max(0, bucketStart(from, bucketingOf(rule))) < series.retainedFrom) fail(BEYOND_RETENTION);
  const deleted = series.delete(from, to);
  if (deleted > 0) compactChanged(db, series, from, to);
  db.wrote(request, 1, EVENT['ts.del'], 1);
  reply.integer(deleted);
};
