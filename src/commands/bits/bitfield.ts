/**
 * BITFIELD reads and writes integers of any width at any bit offset of a string.
 *
 *   BITFIELD k SET u8 #1 200 · GET u8 #1 · OVERFLOW SAT · INCRBY i5 100 1
 *
 * All operations are parsed before any runs, so a syntax error changes nothing. Values are BigInts to keep 64 bits
 * exact.
 */
import { ERRORS } from '../../base/errors.js';
import { parseInteger } from '../../base/numbers.js';
import { NONE, STRING_RAW, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { BULK_MAX } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At } from '../arguments.js';
import { growString } from './offsets.js';

type Overflow = 'wrap' | 'sat' | 'fail';

interface Field {
  readonly isSigned: boolean;
  readonly width: number;
  /** The field's offset from the start of the string, in bits. */
  readonly at: number;
}

interface Step extends Field {
  readonly operation: 'get' | 'set' | 'incrby';
  readonly operand: bigint;
  readonly overflow: Overflow;
}

/** The largest unsigned value for each bit width. */
const HIGHEST = Array.from({ length: 64 }, (_, bits) => 2n ** BigInt(bits) - 1n);
const OPERATIONS = ['get', 'set', 'incrby'] as const;
const OVERFLOWS: readonly Overflow[] = ['wrap', 'sat', 'fail'];

export const bitfield = (request: Request, reply: ReplyWriter, db: Database): void => run(request, reply, db, false);
export const bitfieldReadOnly = (request: Request, reply: ReplyWriter, db: Database): void =>
  run(request, reply, db, true);

function run(request: Request, reply: ReplyWriter, db: Database, isReadOnly: boolean): void {
  const steps = readSteps(request, reply, db, isReadOnly);
  if (steps === null) return;
  const writes = steps.some(({ operation }) => operation !== 'get');
  let e = writes ? db.findOf(request, 1, TYPE_STRING, reply) : db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  let grows = false;
  if (writes) {
    const end = steps.reduce(
      (last, { operation, at, width }) => (operation === 'get' ? last : Math.max(last, at + width)),
      0,
    );
    const length = Math.ceil(end / 8);
    grows = e === NONE || db.valueLength(e) < length;
    e = growString(e, request, db, length);
    db.setKind(e, STRING_RAW);
  }
  reply.arrayHeader(steps.length);
  let changes = 0;
  for (const step of steps) if (perform(step, e, reply, db, grows)) changes++;
  // If the string grew, the command must be propagated even if every operation failed.
  if (changes > 0 || grows) db.wrote(request, 1, EVENT.setbit, Math.max(1, changes));
}

// ── parsing ─────────────────────────────────────────────────────────────────

function readSteps(request: Request, reply: ReplyWriter, db: Database, isReadOnly: boolean): Step[] | null {
  const steps: Step[] = [];
  let overflow: Overflow = 'wrap';
  const fail = (text: string): null => {
    reply.error(text);
    return null;
  };
  for (let i = 2; i < request.argc; ) {
    const left = request.argc - i - 1;
    if (request.is(i, 'overflow') && left >= 1) {
      const found = OVERFLOWS.find((name) => request.is(i + 1, name));
      if (found === undefined) return fail(ERRORS.BITFIELD_OVERFLOW);
      overflow = found;
      i += 2;
      continue;
    }
    const operation = OPERATIONS.find((name) => request.is(i, name));
    if (operation === undefined || left < (operation === 'get' ? 2 : 3)) return fail(ERRORS.SYNTAX);
    const type = readType(request, i + 1);
    if (type === null) return fail(ERRORS.BITFIELD_TYPE);
    const at = readFieldOffset(request, i + 2, type.width, db);
    if (at === null) return fail(ERRORS.BIT_OFFSET);
    const operand = operation === 'get' ? 0n : int64At(request, i + 3);
    if (operand === null) return fail(ERRORS.NOT_INTEGER);
    steps.push({ isSigned: type.isSigned, width: type.width, at, operation, operand, overflow });
    i += operation === 'get' ? 3 : 4;
  }
  if (isReadOnly && steps.some(({ operation }) => operation !== 'get')) return fail(ERRORS.BITFIELD_READS);
  return steps;
}

/** Parses a type from `i1` to `i64` or from `u1` to `u63`. */
function readType(request: Request, i: number): { isSigned: boolean; width: number } | null {
  const sign = request.buf[request.off[i]];
  const isSigned = sign === 105;
  if (!isSigned && sign !== 117) return null;
  const width = parseInteger(request.buf, request.off[i] + 1, request.len[i] - 1);
  return width >= 1 && width <= (isSigned ? 64 : 63) ? { isSigned, width } : null;
}

/** Parses a bit offset. A `#` prefix multiplies it by the field width. */
function readFieldOffset(request: Request, i: number, width: number, db: Database): number | null {
  const isCounted = request.buf[request.off[i]] === 35;
  const skip = isCounted ? 1 : 0;
  const n = parseInteger(request.buf, request.off[i] + skip, request.len[i] - skip);
  const at = isCounted ? n * width : n;
  // As in Redis, a field may end beyond proto-max-bulk-len, but not beyond the longest possible string.
  const { maxStringBytes } = db.engine;
  return at >= 0 && at / 8 < maxStringBytes && (at + width) / 8 <= Math.max(maxStringBytes, BULK_MAX) ? at : null;
}

// ── execution ───────────────────────────────────────────────────────────────

/** Runs one operation and writes its reply. Returns true if it changed the value or wrote to a string that grew. */
function perform(step: Step, e: number, reply: ReplyWriter, db: Database, hasGrown: boolean): boolean {
  const before = read(step, e, db);
  if (step.operation === 'get') {
    writeValue(before, reply);
    return false;
  }
  // For an unsigned field, Redis casts the SET operand to uint64, so -1 becomes a large number.
  const operand = step.operation === 'set' && !step.isSigned ? BigInt.asUintN(64, step.operand) : step.operand;
  const wanted = step.operation === 'set' ? operand : before + operand;
  const value = fitted(wanted, step);
  if (value === null) {
    reply.nil();
    return false;
  }
  write(step, e, value, db);
  writeValue(step.operation === 'set' ? before : value, reply);
  return hasGrown || value !== before;
}

function writeValue(n: bigint, reply: ReplyWriter): void {
  const small = Number(n);
  if (Number.isSafeInteger(small)) reply.integer(small);
  else reply.bigInteger(n);
}

/** Applies the overflow policy. Returns null if the value does not fit and the policy is FAIL. */
function fitted(value: bigint, { isSigned, width, overflow }: Step): bigint | null {
  const max = HIGHEST[isSigned ? width - 1 : width];
  const min = isSigned ? -max - 1n : 0n;
  if (value >= min && value <= max) return value;
  if (overflow === 'fail') return null;
  if (overflow === 'sat') return value > max ? max : min;
  return isSigned ? BigInt.asIntN(width, value) : BigInt.asUintN(width, value);
}

function read({ at, width, isSigned }: Field, e: number, db: Database): bigint {
  const upper = Math.max(0, width - 32);
  let value = BigInt(readBits(at + upper, at + width, e, db));
  if (upper > 0) value |= BigInt(readBits(at, at + upper, e, db)) << 32n;
  return isSigned ? BigInt.asIntN(width, value) : value;
}

function write({ at, width }: Field, e: number, value: bigint, db: Database): void {
  const upper = Math.max(0, width - 32);
  writeBits(at + upper, at + width, e, Number(BigInt.asIntN(32, value)), db);
  if (upper > 0) writeBits(at, at + upper, e, Number(value >> 32n), db);
}

/** Reads up to 32 bits. Bits past the end of the string are 0. */
function readBits(from: number, to: number, e: number, db: Database): number {
  let value = 0;
  const length = e === NONE ? 0 : db.valueLength(e);
  for (let i = from; i < to; ) {
    const n = Math.min(8 - (i & 7), to - i);
    const byte = i / 8 < length ? db.bytes(e)[db.valueOffset(e) + Math.floor(i / 8)] : 0;
    value = (value << n) | ((byte >> (8 - (i & 7) - n)) & ((1 << n) - 1));
    i += n;
  }
  return value >>> 0;
}

/** Writes the low bits of `value` to the bit range [from, to), which is at most 32 bits long. */
function writeBits(from: number, to: number, e: number, value: number, db: Database): void {
  const bytes = db.bytes(e);
  const offset = db.valueOffset(e);
  db.engine.snapshot?.willOverwrite(e, Math.floor(from / 8), Math.ceil(to / 8));
  for (let end = to, rest = value; end > from; ) {
    const shift = -end & 7;
    const n = Math.min(8 - shift, end - from);
    const mask = ((1 << n) - 1) << shift;
    const index = offset + Math.floor((end - 1) / 8);
    bytes[index] = (bytes[index] & ~mask) | ((rest << shift) & mask);
    rest >>= n;
    end -= n;
  }
}
