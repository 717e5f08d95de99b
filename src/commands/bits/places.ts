/**
 * Bits of a string, counted from the highest of the first byte on, and the ranges that commands take.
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

/** Argument i as the offset of a bit that a string can have; NaN where it is none, and the reply says so. */
export function readOffset(request: Request, i: number, reply: ReplyWriter, db: Database): number {
  const offset = integerAt(request, i);
  if (offset >= 0 && offset / 8 < db.engine.maxStringBytes) return offset;
  reply.error(ERRORS.BIT_OFFSET);
  return Number.NaN;
}

/** The string under the key of argument 1 with `length` bytes at least, zeros behind what it had. */
export function lengthen(e: number, request: Request, db: Database, length: number): number {
  const before = e === NONE ? 0 : db.valueLength(e);
  if (e !== NONE && before >= length) return e;
  const to = e === NONE ? db.create(request, 1, STRING_RAW, length) : db.resize(e, length);
  const at = db.valueOffset(to);
  db.bytes(to).fill(0, at + before, at + length);
  return to;
}

/** Bits `from` to `to`, both included; empty where `from` lies behind `to`. */
export interface BitRange {
  from: number;
  to: number;
}

/** Start and end as a client gives them, in bytes or bits, below zero from the end, in a string of `length` bytes. */
export function rangeOf(start: number, end: number, length: number, inBits: boolean): BitRange {
  const total = inBits ? length * 8 : length;
  const first = start < 0 ? Math.max(0, total + start) : start;
  const last = Math.min(end < 0 ? Math.max(0, total + end) : end, total - 1);
  return inBits ? { from: first, to: last } : { from: first * 8, to: last * 8 + 7 };
}

/** The word BYTE or BIT in argument i; null where it is another one, and the reply says so. */
export function readUnit(request: Request, i: number, reply: ReplyWriter): 'byte' | 'bit' | null {
  if (request.is(i, 'bit')) return 'bit';
  if (request.is(i, 'byte')) return 'byte';
  reply.error(ERRORS.SYNTAX);
  return null;
}
