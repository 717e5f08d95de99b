/** The commands that change arrays. HOT path. */
import type { Slice } from '../../../base/slice.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Database } from '../../../keyspace/database.js';
import { EVENT } from '../../../keyspace/events.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { createModuleValue, replyWrongArity } from '../../module-keys.js';
import { ARRAY_TYPE } from '../array-type.js';
import { INDEX_LIMIT, type Index, modulo, plus } from '../indexes.js';
import { CELL_BYTES } from '../layout.js';
import { needsUnrolling, unroll } from '../ring.js';
import type { SparseArray } from '../sparse-array.js';
import { arrayOf, checkIndexes, INVALID, INVALID_INDEX, indexAt, readIndex, replyIndex } from './arguments.js';

/** Upper bounds on what a write allocates: for an argument, for each position of a page, and relative to a cell. */
const ARGUMENT_BYTES = 40;
const POSITION_BYTES = 10;
const MAX_GROWTH = 6;
/** The arena's reserve covers this much, and also the pages at both ends of a consecutive write. */
const UNCLAIMED_BYTES = 1 << 20;
/** A claim that exceeds the previous one allocates a block from the OS, so claims grow in steps. */
const CLAIM_STEP_BYTES = 4 << 20;

const bytesOfElements = (request: Request): number => 1.25 * request.totalBytes() + request.argc * ARGUMENT_BYTES;

function growthOf(array: SparseArray, pages: number): number {
  // Each of the other pages has at least one element.
  const elements = array.count - (array.pages - pages);
  return Math.min(pages * array.pageSize * POSITION_BYTES, elements * CELL_BYTES * MAX_GROWTH);
}

/**
 * Throws `OutOfMemoryError` if the write could fail half-way. The size of the request does not tell: each of the
 * `scattered` elements can make a whole page grow, and a snapshot may need a copy of any page.
 */
function findOrCreate(request: Request, reply: ReplyWriter, db: Database, scattered = 0): SparseArray | false {
  const array = arrayOf(db, db.find(request, 1), reply);
  if (array === false) return false;
  let bytes = bytesOfElements(request);
  if (scattered > 0 && array !== null) bytes += growthOf(array, Math.min(scattered, array.pages));
  if (bytes > UNCLAIMED_BYTES) {
    if (array?.guard) bytes = 2 * bytes + array.bytes;
    db.arena.claim(Math.ceil(bytes / CLAIM_STEP_BYTES) * CLAIM_STEP_BYTES);
  }
  return array ?? db.engine.values.modules.get(ARRAY_TYPE).at(createModuleValue(db, request, 1, ARRAY_TYPE));
}

const valueAt = (request: Request, i: number, db: Database): Slice => db.engine.slices[0].argument(request, i);
const overflows = (start: Index, count: number): boolean =>
  typeof start === 'bigint' && plus(start, count) > INDEX_LIMIT;

export function arset(request: Request, reply: ReplyWriter, db: Database): void {
  const start = readIndex(request, reply, 2);
  if (start === INVALID) return;
  const count = request.argc - 3;
  if (overflows(start, count)) return reply.error('ERR array index overflow');
  const array = findOrCreate(request, reply, db);
  if (array === false) return;
  const before = array.count;
  for (let i = 0; i < count; i++) array.set(plus(start, i), valueAt(request, 3 + i, db));
  const added = array.count - before;
  db.wrote(request, 1, EVENT.arset, count);
  reply.integer(added);
}

export function armset(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc % 2 !== 0) return replyWrongArity(request, reply);
  const array =
    checkIndexes(request, reply, 2, request.argc, 2) && findOrCreate(request, reply, db, request.argc / 2 - 1);
  if (array === false) return;
  const before = array.count;
  for (let i = 2; i < request.argc; i += 2) array.set(indexAt(request, i), valueAt(request, i + 1, db));
  const added = array.count - before;
  db.wrote(request, 1, EVENT.armset, request.argc / 2 - 1);
  reply.integer(added);
}

/** Each range has `width` arguments. */
function deleteRanges(request: Request, reply: ReplyWriter, db: Database, width: number, event: number): void {
  if (request.argc % width !== 0) return replyWrongArity(request, reply);
  if (!checkIndexes(request, reply, 2, request.argc)) return;
  const e = db.find(request, 1);
  const array = arrayOf(db, e, reply);
  if (array === false) return;
  if (array === null) return reply.integer(0);
  const before = array.count;
  for (let i = 2; i < request.argc; i += width) {
    const from = indexAt(request, i);
    const to = indexAt(request, i + width - 1);
    array.delete(from < to ? from : to, from < to ? to : from);
  }
  const left = array.count;
  if (left < before) db.wrote(request, 1, event, before - left);
  if (left === 0) {
    db.remove(e);
    db.wrote(request, 1, EVENT.del, 0);
  }
  reply.integer(before - left);
}

export function ardel(request: Request, reply: ReplyWriter, db: Database): void {
  deleteRanges(request, reply, db, 1, EVENT.ardel);
}

export function ardelrange(request: Request, reply: ReplyWriter, db: Database): void {
  deleteRanges(request, reply, db, 2, EVENT.ardelrange);
}

export function arinsert(request: Request, reply: ReplyWriter, db: Database): void {
  const array = findOrCreate(request, reply, db);
  if (array === false) return;
  const start = array.cursor;
  const count = request.argc - 2;
  if (overflows(start, count)) return reply.error('ERR insert index overflow');
  for (let i = 0; i < count; i++) array.set(plus(start, i), valueAt(request, 2 + i, db));
  array.cursor = plus(start, count);
  db.wrote(request, 1, EVENT.arinsert, count);
  replyIndex(reply, plus(start, count - 1));
}

export function arring(request: Request, reply: ReplyWriter, db: Database): void {
  const rounded = integerAt(request, 2);
  if (!(rounded > 0)) return reply.error(Number.isNaN(rounded) ? 'ERR invalid size' : 'ERR size must be positive');
  const size = rounded <= Number.MAX_SAFE_INTEGER ? rounded : indexAt(request, 2);
  const array = findOrCreate(request, reply, db);
  if (array === false) return;
  if (needsUnrolling(array, size)) unroll(array, size, bytesOfElements(request));
  let next = array.cursor;
  for (let i = 3; i < request.argc; i++) {
    const index = modulo(next, size);
    array.set(index, valueAt(request, i, db));
    next = plus(index, 1);
  }
  array.cursor = next;
  db.wrote(request, 1, EVENT.arring, request.argc - 3);
  replyIndex(reply, plus(next, -1));
}

export function arseek(request: Request, reply: ReplyWriter, db: Database): void {
  const index = indexAt(request, 2);
  if (index === INVALID) return reply.error(INVALID_INDEX);
  const array = arrayOf(db, db.find(request, 1), reply);
  if (array === false) return;
  if (array === null) return reply.integer(0);
  array.cursor = index;
  db.wrote(request, 1, EVENT.arseek, 1);
  reply.integer(1);
}
