/**
 * Bit offsets and ranges. Offset 0 is the most significant bit of the first byte.
 *
 *   offset   0 1 2 3 4 5 6 7   8 9 …
 *   string   1 0 0 0 0 0 0 0 | 0 1 …        SETBIT k 0 1 · SETBIT k 9 1
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { STRING_RAW, NONE } from '../../keyspace/entry.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';

/** Parses argument i as a bit offset. Replies with an error and returns NaN if it is invalid or too large. */
export function readOffset(request: Request, i: number, reply: ReplyWriter, db: Database): number {
  const offset = integerAt(request, i);
  if (offset >= 0 && offset / 8 < db.engine.maxStringBytes) return offset;
  reply.error(ERRORS.BIT_OFFSET);
  return Number.NaN;
}

/** Creates or zero-extends the string at argument 1 to at least `length` bytes, and returns its entry. */
export function growString(e: number, request: Request, db: Database, length: number): number {
  const before = e === NONE ? 0 : db.valueLength(e);
  if (e !== NONE && before >= length) return e;
  const to = e === NONE ? db.create(request, 1, STRING_RAW, length) : db.resize(e, length);
  const at = db.valueOffset(to);
  db.bytes(to).fill(0, at + before, at + length);
  return to;
}

/** An inclusive range of bits. It is empty if `from` is greater than `to`. */
export interface BitRange {
  from: number;
  to: number;
}

/** Converts start and end, in bytes or bits, to a bit range. Negative values count from the end of the string. */
export function rangeOf(start: number, end: number, length: number, inBits: boolean): BitRange {
  const total = inBits ? length * 8 : length;
  const first = start < 0 ? Math.max(0, total + start) : start;
  const last = Math.min(end < 0 ? Math.max(0, total + end) : end, total - 1);
  return inBits ? { from: first, to: last } : { from: first * 8, to: last * 8 + 7 };
}

/** Parses BYTE or BIT. Replies with an error and returns null for anything else. */
export function readUnit(request: Request, i: number, reply: ReplyWriter): 'byte' | 'bit' | null {
  if (request.is(i, 'bit')) return 'bit';
  if (request.is(i, 'byte')) return 'byte';
  reply.error(ERRORS.SYNTAX);
  return null;
}
