/** The arguments and replies that the array commands share. */
import { ERRORS } from '../../../base/errors.js';
import { INT64_MAX, isSpace } from '../../../base/numbers.js';
import { int64At } from '../../../commands/arguments.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { moduleRecord } from '../../module-keys.js';
import { ARRAY_TYPE } from '../array-type.js';
import { MINUS, NINE, PLUS, ZERO } from '../characters.js';
import { INDEX_LIMIT, type Index, indexOf } from '../indexes.js';
import { NO_CELL } from '../layout.js';
import type { SparseArray } from '../sparse-array.js';

/** The result for an argument that has been answered with an error. */
export const INVALID = -1;
const MAX_INDEX_DIGITS = 20;

/** Follows C's `strtoull`, which allows leading spaces, a sign and zeros, and negates modulo 2^64. */
function parseUnusualIndex(bytes: Buffer): Index {
  let at = 0;
  while (at < bytes.length && isSpace(bytes[at])) at++;
  const isNegative = bytes[at] === MINUS;
  if (isNegative || bytes[at] === PLUS) at++;
  while (at < bytes.length - 1 && bytes[at] === ZERO) at++;
  const digits = bytes.subarray(at);
  if (digits.length === 0 || digits.length > MAX_INDEX_DIGITS) return INVALID;
  if (digits.some((byte) => byte < ZERO || byte > NINE)) return INVALID;
  const n = BigInt(digits.toString('latin1'));
  return n > INDEX_LIMIT ? INVALID : indexOf(isNegative ? BigInt.asUintN(64, -n) : n);
}

/** Returns an unsigned 64-bit integer, or INVALID. */
export function indexAt(request: Request, i: number): Index {
  const { buf, off, len } = request;
  const end = off[i] + len[i];
  let at = off[i];
  let n = 0;
  while (at < end && buf[at] >= ZERO && buf[at] <= NINE) n = n * 10 + (buf[at++] - ZERO);
  if (at === end && len[i] > 0 && n <= Number.MAX_SAFE_INTEGER) return n;
  return (int64At(request, i) ?? 0n) < 0n ? INVALID : parseUnusualIndex(request.bytes(i));
}

export const INVALID_INDEX = 'ERR invalid array index';

/** Returns the index of an element, or INVALID after replying with an error. */
export function readIndex(request: Request, reply: ReplyWriter, i: number): Index {
  const index = indexAt(request, i);
  if (typeof index === 'number' ? index !== INVALID : index !== INDEX_LIMIT) return index;
  reply.error(INVALID_INDEX);
  return INVALID;
}

/** Checks every `step`th argument from `start` to before `end`. Replies with an error unless all are indexes. */
export function checkIndexes(request: Request, reply: ReplyWriter, start: number, end: number, step = 1): boolean {
  for (let i = start; i < end; i += step) if (readIndex(request, reply, i) === INVALID) return false;
  return true;
}

export function readLimit(request: Request, i: number, reply: ReplyWriter): number {
  const limit = int64At(request, i);
  if (limit !== null && limit > 0n) return Number(limit);
  reply.error(limit === null ? ERRORS.NOT_INTEGER : 'ERR LIMIT must be positive');
  return INVALID;
}

/** Returns the array of an entry, or null for no entry. Replies with WRONGTYPE and returns false for another type. */
export function arrayOf(db: Database, e: number, reply: ReplyWriter): SparseArray | null | false {
  const r = moduleRecord(db, e, ARRAY_TYPE);
  if (r !== WRONG) return r === NONE ? null : db.engine.values.modules.get(ARRAY_TYPE).at(r);
  reply.error(ERRORS.WRONGTYPE);
  return false;
}

export function lookupArray(request: Request, reply: ReplyWriter, db: Database): SparseArray | null | false {
  return arrayOf(db, db.lookup(request, 1), reply);
}

/** A RESP integer is signed, so a larger index is a big number, or a string in RESP2. */
export function replyIndex(reply: ReplyWriter, index: Index): void {
  if (typeof index === 'number') reply.integer(index);
  else if (index <= INT64_MAX) reply.bigInteger(index);
  else if (reply.resp === 3) reply.raw(`(${index}\r\n`);
  else reply.bulkText(String(index));
}

export function replyCell(reply: ReplyWriter, array: SparseArray, cell: number): void {
  if (cell === NO_CELL) return reply.nil();
  if (array.cells.isInteger(cell)) return reply.bulkInteger(array.cells.integer(cell));
  const { u8, view, off, len } = array.cells.read(cell);
  reply.bulk(u8, view, off, len);
}

/** Replies with the index and the value of the element that a scan is visiting. */
export function replyVisited(reply: ReplyWriter, array: SparseArray, cell: number): void {
  reply.arrayHeader(2);
  replyIndex(reply, array.visited);
  replyCell(reply, array, cell);
}
