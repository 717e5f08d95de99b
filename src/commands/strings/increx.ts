/**
 * INCREX: increments a counter within bounds and sets its TTL in one step. Replies with the new value and the increment
 * that was applied.
 *
 *   INCREX key [BYINT n | BYFLOAT x] [SATURATE] [LBOUND min] [UBOUND max] [EX | PX | EXAT | PXAT time | PERSIST] [ENX]
 *
 * A result outside the bounds changes nothing, or with SATURATE becomes the bound. ENX keeps an existing TTL.
 */
import { ERRORS } from '../../base/errors.js';
import { addLongDouble, formatLongDouble, type LongDouble, parseLongDouble } from '../../base/long-double.js';
import { addInt64, INT64_MAX, parseInt64 } from '../../base/numbers.js';
import type { Database } from '../../keyspace/database.js';
import { NO_EXPIRY, NONE, STRING, STRING_EMBSTR, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { expireNow, writeExpireTime } from '../expire-time.js';
import { OPTION, OPTIONS_END, readExpireTime, timeArgument, timeBase, timeOption, timeUnit } from './set-options.js';

/** The operations on one kind of counter. */
interface Arithmetic<N> {
  readonly zero: N;
  readonly one: N;
  readonly lowest: N;
  readonly highest: N;
  /** The end of the error text for an argument that `parse` rejects. */
  readonly invalid: string;
  parse(bytes: Uint8Array, offset: number, length: number): N | null;
  isFinite(n: N): boolean;
  isBelow(a: N, b: N): boolean;
  negate(n: N): N;
  /** Returns null on overflow. */
  add(a: N, b: N): N | null;
  format(n: N): string;
}

const INTEGERS: Arithmetic<bigint> = {
  zero: 0n,
  one: 1n,
  lowest: -INT64_MAX - 1n,
  highest: INT64_MAX,
  invalid: 'is not an integer or out of range',
  parse: parseInt64,
  isFinite: () => true,
  isBelow: (a, b) => a < b,
  negate: (n) => -n,
  add: addInt64,
  format: String,
};

/** The mantissa and exponent of the largest long double. */
const MAX_MANTISSA = 2n ** 64n - 1n;
const MAX_EXPONENT = 16_384 - 64;

const FLOATS: Arithmetic<LongDouble> = {
  zero: { m: 0n, e: 0, infinite: 0 },
  one: { m: 1n, e: 0, infinite: 0 },
  lowest: { m: -MAX_MANTISSA, e: MAX_EXPONENT, infinite: 0 },
  highest: { m: MAX_MANTISSA, e: MAX_EXPONENT, infinite: 0 },
  invalid: 'is not a valid float',
  parse: parseLongDouble,
  isFinite: (x) => x.infinite === 0,
  isBelow(a, b) {
    if (a.infinite !== 0 || b.infinite !== 0) return a.infinite < b.infinite;
    const e = Math.min(a.e, b.e);
    return a.m << BigInt(a.e - e) < b.m << BigInt(b.e - e);
  },
  negate: (x) => ({ ...x, m: -x.m }),
  add: addLongDouble,
  format: formatLongDouble,
};

/** The argument indexes of the options' values, or 0 for an absent option. */
class Options {
  by = 0;
  lower = 0;
  upper = 0;
  isFloat = false;
  saturates = false;
  keepsTtl = false;
  /** PERSIST or an expiry option, packed as in set-options.ts. */
  expiry = 0;
}

export function increx(request: Request, reply: ReplyWriter, db: Database): void {
  const options = readOptions(request);
  if (typeof options === 'string') reply.error(options);
  else if (options.isFloat) increment(request, reply, db, options, FLOATS);
  else increment(request, reply, db, options, INTEGERS);
}

function readOptions(request: Request): Options | string {
  const options = new Options();
  for (let i = 2; i < request.argc; i++) {
    const hasValue = i + 1 < request.argc;
    if (hasValue && options.by === 0 && (request.is(i, 'byint') || request.is(i, 'byfloat'))) {
      options.isFloat = request.is(i, 'byfloat');
      options.by = ++i;
      const error = options.isFloat ? checkStep(request, i, FLOATS) : checkStep(request, i, INTEGERS);
      if (error !== null) return error;
    } else if (hasValue && options.lower === 0 && request.is(i, 'lbound')) options.lower = ++i;
    else if (hasValue && options.upper === 0 && request.is(i, 'ubound')) options.upper = ++i;
    else if (!options.saturates && request.is(i, 'saturate')) options.saturates = true;
    else if (!options.keepsTtl && options.expiry !== OPTION.PERSIST && request.is(i, 'enx')) options.keepsTtl = true;
    else if (!options.keepsTtl && options.expiry === 0 && request.is(i, 'persist')) options.expiry = OPTION.PERSIST;
    else if (options.expiry === 0 && timeOption(request, i, 0) !== 0)
      options.expiry = timeOption(request, i, 0) + ++i * OPTIONS_END;
    else return ERRORS.SYNTAX;
  }
  return options;
}

function checkStep<N>(request: Request, i: number, math: Arithmetic<N>): string | null {
  const step = math.parse(request.buf, request.off[i], request.len[i]);
  if (step === null) return `ERR Increment ${math.invalid}`;
  return math.isFinite(step) ? null : ERRORS.INCREX_INFINITE_STEP;
}

function increment<N>(request: Request, reply: ReplyWriter, db: Database, options: Options, math: Arithmetic<N>): void {
  const read = (i: number, absent: N): N | null =>
    i === 0 ? absent : math.parse(request.buf, request.off[i], request.len[i]);
  const lower = read(options.lower, math.lowest);
  const upper = read(options.upper, math.highest);
  if (lower === null || upper === null) return reply.error(`ERR ${lower === null ? 'L' : 'U'}BOUND ${math.invalid}`);
  if (math.isBelow(upper, lower)) return reply.error(ERRORS.INCREX_BOUNDS);
  const isTimed = options.expiry >= OPTIONS_END;
  if (options.keepsTtl && !isTimed) return reply.error(ERRORS.INCREX_ENX);
  const at = isTimed ? readExpireTime(request, options.expiry, db.engine, 'increx', reply) : NO_EXPIRY;
  if (Number.isNaN(at)) return;
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const old = e === NONE ? math.zero : math.parse(db.bytes(e), db.valueOffset(e), db.valueLength(e));
  if (old === null) return reply.error(`ERR value ${math.invalid}`);
  if (!math.isFinite(old)) return reply.error(ERRORS.INCREX_INFINITE);
  const step = read(options.by, math.one) ?? math.one;
  const sum = math.add(old, step);
  const isLow = sum === null ? math.isBelow(step, math.zero) : math.isBelow(sum, lower);
  const isInside = sum !== null && !isLow && !math.isBelow(upper, sum);
  if (!isInside && !options.saturates) return writeResult(reply, options, math.format(old), '0');
  const value = isInside ? sum : isLow ? lower : upper;
  const applied = math.add(value, math.negate(old));
  if (applied === null) return reply.error(options.isFloat ? ERRORS.INCREX_INFINITE_RESULT : ERRORS.INCREX_OVERFLOW);
  store(request, db, e, options, math.format(value), at);
  writeResult(reply, options, math.format(value), math.format(applied));
}

/** Stores the new value and its expire time, and propagates both as SET. */
function store(request: Request, db: Database, e: number, options: Options, text: string, at: number): void {
  const { changes, now, mayExpire } = db.engine;
  const { expiry } = options;
  const hadTtl = e !== NONE && db.expireAt(e) !== NO_EXPIRY;
  const setsTtl = at !== NO_EXPIRY && !(options.keepsTtl && hadTtl);
  if (setsTtl && at <= now && mayExpire) {
    db.engine.expiredKeys++;
    if (e !== NONE) expireNow(request, db, e);
    return;
  }
  const stored = db.setBytes(e, request, 1, options.isFloat ? STRING_EMBSTR : STRING, Buffer.from(text, 'latin1'));
  const persists = expiry === OPTION.PERSIST;
  if (setsTtl || persists) db.setExpire(stored, at);
  db.wrote(request, 1, options.isFloat ? EVENT.incrbyfloat : EVENT.incrby, 1);
  if (setsTtl || (persists && hadTtl)) db.wrote(request, 1, setsTtl ? EVENT.expire : EVENT.persist, 0);
  if (changes === null) return;
  const count = setsTtl ? 5 : persists ? 3 : 4;
  const args = changes.instead(db.index, count).text('SET').argument(request, 1).text(text);
  if (setsTtl)
    writeExpireTime(args.text('PXAT'), request, timeArgument(expiry), timeUnit(expiry), timeBase(expiry, now), at);
  else if (!persists) args.text('KEEPTTL');
}

function writeResult(reply: ReplyWriter, { isFloat }: Options, value: string, applied: string): void {
  reply.arrayHeader(2);
  for (const text of [value, applied]) {
    if (isFloat && reply.resp === 2) reply.bulkText(text);
    else reply.raw(`${isFloat ? ',' : ':'}${text}\r\n`);
  }
}
