/**
 * BITOP. Shorter strings are padded with zeros. The destination may also be a source.
 *
 * Besides AND, OR, XOR and NOT, Redis 8 has four operations on a first source X and the union Y of the others:
 *
 *   DIFF  X and not Y       DIFF1  Y and not X       ANDOR  X and Y       ONE  set in exactly one source
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { allows, type Session } from '../handler.js';
import { CHUNK_BYTES, getKernel } from './kernel.js';

type Operation = 'and' | 'or' | 'xor' | 'not';
type SetOperation = (typeof SET_OPERATIONS)[number];

const OPERATIONS: readonly Operation[] = ['and', 'or', 'xor', 'not'];
const SET_OPERATIONS = ['diff', 'diff1', 'andor', 'one'] as const;
/** The kernel's operation for each further source. NOT has none. */
// biome-ignore format: a table
const STEPS = {
  and: 'and', or: 'or', xor: 'xor', not: 'not', diff: 'andNot', diff1: 'or', andor: 'or', one: 'once',
} as const;
const FIRST_SOURCE = 3;
/** For shorter strings, the copies to and from the kernel take more time than it saves. */
const LONG_BYTES = 256;

/** BITOP operation destkey key … */
export function bitop(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const operation = OPERATIONS.find((name) => request.is(1, name));
  const setOperation =
    operation === undefined && allows(session, 'bitopSetOperations')
      ? SET_OPERATIONS.find((name) => request.is(1, name))
      : undefined;
  if (operation === undefined && setOperation === undefined) return reply.error(ERRORS.SYNTAX);
  if (setOperation !== undefined && setOperation !== 'one' && request.argc === FIRST_SOURCE + 1)
    return reply.error(`ERR BITOP ${setOperation.toUpperCase()} must be called with at least two source keys.`);
  if (operation === 'not' && request.argc !== FIRST_SOURCE + 1) return reply.error(ERRORS.BITOP_NOT);
  const sources: number[] = [];
  let length = 0;
  for (let i = FIRST_SOURCE; i < request.argc; i++) {
    const e = db.lookupOf(request, i, TYPE_STRING, reply);
    if (e === WRONG) return;
    sources.push(e);
    if (e !== NONE) length = Math.max(length, db.valueLength(e));
  }
  // An empty result deletes an expired destination with a `del` event, not an `expired` event.
  const before = length > 0 ? db.find(request, 2) : db.peekIncludingExpired(request, 2);
  if (length > 0) {
    const isShort = operation !== undefined && length < LONG_BYTES;
    // `combine` reads a chunk of every source before it writes that chunk, so a source can be overwritten too.
    const mayReuse = !isShort || !sources.includes(before);
    db.replaceString(before, request, 2, length, mayReuse, (to) => {
      if (isShort) combineShort(operation, db, sources, to, length);
      else combine((operation ?? setOperation)!, db, sources, to, length);
    });
    db.wrote(request, 2, EVENT.set, 1);
  } else if (before !== NONE) {
    db.remove(before);
    db.wrote(request, 2, EVENT.del, 1);
  }
  reply.integer(length);
}

/** Computes the result in place, a word at a time. */
function combineShort(
  operation: Operation,
  db: Database,
  sources: readonly number[],
  to: number,
  length: number,
): void {
  const result = db.view(to);
  const first = db.valueOffset(to);
  db.bytes(to).fill(operation === 'and' || operation === 'not' ? 0xff : 0, first, first + length);
  for (const e of sources) {
    const n = e === NONE ? 0 : db.valueLength(e);
    if (operation === 'and' && n < length) db.bytes(to).fill(0, first + n, first + length);
    if (n === 0) continue;
    const source = db.view(e);
    let s = db.valueOffset(e);
    let p = first;
    for (; p + 4 <= first + n; p += 4, s += 4)
      result.setInt32(p, apply(operation, result.getInt32(p, true), source.getInt32(s, true)), true);
    for (; p < first + n; p++, s++) result.setInt8(p, apply(operation, result.getInt8(p), source.getInt8(s)));
  }
}

/** NOT is XOR with a result that starts as all ones. */
function apply(operation: Operation, a: number, b: number): number {
  return operation === 'and' ? a & b : operation === 'or' ? a | b : a ^ b;
}

/** Computes the result one chunk at a time. */
function combine(
  operation: Operation | SetOperation,
  db: Database,
  sources: readonly number[],
  to: number,
  length: number,
): void {
  const bits = getKernel();
  const result = db.bytes(to);
  const first = db.valueOffset(to);
  // These two start with the union of the other sources, and apply the first source last.
  const isFirstLast = operation === 'diff1' || operation === 'andor';
  const start = isFirstLast ? 1 : 0;
  const step = STEPS[operation];
  for (let at = 0; at < length; at += CHUNK_BYTES) {
    const size = Math.min(CHUNK_BYTES, length - at);
    readChunk(db, sources[start], at, size, bits.into);
    if (operation === 'not') bits.not(size);
    if (operation === 'one') bits.repeated.fill(0, 0, size);
    for (let i = start + 1; i < sources.length; i++) {
      readChunk(db, sources[i], at, size, bits.from);
      bits[step](size);
    }
    if (isFirstLast) {
      readChunk(db, sources[0], at, size, bits.from);
      bits[operation === 'andor' ? 'and' : 'andNot'](size);
    }
    result.set(size < CHUNK_BYTES ? bits.into.subarray(0, size) : bits.into, first + at);
  }
}

/** Copies `size` bytes of a string from offset `at`, padding with zeros past its end. */
function readChunk(db: Database, e: number, at: number, size: number, chunk: Uint8Array): void {
  const n = e === NONE ? 0 : Math.max(0, Math.min(size, db.valueLength(e) - at));
  if (n > 0) chunk.set(db.bytes(e).subarray(db.valueOffset(e) + at, db.valueOffset(e) + at + n));
  if (n < size) chunk.fill(0, n, size);
}
