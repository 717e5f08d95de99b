/** The commands that read arrays by position. HOT path. */
import { ERRORS } from '../../../base/errors.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Database } from '../../../keyspace/database.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { replyWrongArity } from '../../module-keys.js';
import { INDEX_LIMIT, type Index, plus } from '../indexes.js';
import type { SparseArray } from '../sparse-array.js';
import {
  checkIndexes,
  INVALID,
  indexAt,
  lookupArray,
  readIndex,
  readLimit,
  replyCell,
  replyIndex,
  replyVisited,
} from './arguments.js';

/** ARGETRANGE also replies for empty positions, so the size of the array does not bound its reply. */
const MAX_RANGE = 1_000_000;

function replyAt(reply: ReplyWriter, array: SparseArray | null, index: Index): void {
  if (array === null) reply.nil();
  else replyCell(reply, array, array.find(index));
}

function replyRange(reply: ReplyWriter, array: SparseArray | null, from: Index, count: number, step: number): void {
  for (let i = 0, distance = 0; i < count; i++, distance += step) replyAt(reply, array, plus(from, distance));
}

export function arget(request: Request, reply: ReplyWriter, db: Database): void {
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  const index = readIndex(request, reply, 2);
  if (index !== INVALID) replyAt(reply, array, index);
}

export function armget(request: Request, reply: ReplyWriter, db: Database): void {
  const array = lookupArray(request, reply, db);
  if (array === false || !checkIndexes(request, reply, 2, request.argc)) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) replyAt(reply, array, indexAt(request, i));
}

export function arlen(request: Request, reply: ReplyWriter, db: Database): void {
  const array = lookupArray(request, reply, db);
  if (array !== false) replyIndex(reply, array?.length ?? 0);
}

export function arcount(request: Request, reply: ReplyWriter, db: Database): void {
  const array = lookupArray(request, reply, db);
  if (array !== false) reply.integer(array?.count ?? 0);
}

export function arnext(request: Request, reply: ReplyWriter, db: Database): void {
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  if (array?.cursor === INDEX_LIMIT) reply.nil();
  else replyIndex(reply, array?.cursor ?? 0);
}

export function argetrange(request: Request, reply: ReplyWriter, db: Database): void {
  const array = checkIndexes(request, reply, 2, 4) && lookupArray(request, reply, db);
  if (array === false) return;
  const from = indexAt(request, 2);
  const to = indexAt(request, 3);
  const distance = typeof from === 'number' && typeof to === 'number' ? to - from : Number(BigInt(to) - BigInt(from));
  const count = Math.abs(distance) + 1;
  if (count > MAX_RANGE) return reply.error(`ERR range exceeds maximum of ${MAX_RANGE} items`);
  reply.arrayHeader(count);
  replyRange(reply, array, from, count, distance < 0 ? -1 : 1);
}

export function arscan(request: Request, reply: ReplyWriter, db: Database): void {
  if (!checkIndexes(request, reply, 2, 4)) return;
  if (request.argc !== 4 && request.argc !== 6) return replyWrongArity(request, reply);
  if (request.argc === 6 && !request.is(4, 'limit')) return reply.error(ERRORS.SYNTAX);
  const limit = request.argc === 6 ? readLimit(request, 5, reply) : Infinity;
  const array = limit !== INVALID && lookupArray(request, reply, db);
  if (array === false) return;
  const mark = reply.mark();
  let count = 0;
  array?.scan(indexAt(request, 2), indexAt(request, 3), (cell) => {
    replyVisited(reply, array, cell);
    return ++count < limit;
  });
  reply.arrayAt(mark, count);
}

export function arlastitems(request: Request, reply: ReplyWriter, db: Database): void {
  const count = integerAt(request, 2);
  if (Number.isNaN(count)) return reply.error('ERR invalid COUNT');
  if (count <= 0) return reply.arrayHeader(0);
  if (request.argc > 4) return replyWrongArity(request, reply);
  const isNewestFirst = request.argc === 4;
  if (isNewestFirst && !request.is(3, 'rev')) return reply.error(ERRORS.SYNTAX);
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  if (array === null) return reply.arrayHeader(0);
  const { cursor, length } = array;
  const total = Math.min(count, array.count);
  // The positions before the cursor are the newest. Older ones continue at the end of the array.
  const newer = Math.min(total, Number(cursor));
  const older = total - newer;
  reply.arrayHeader(total);
  if (isNewestFirst) {
    replyRange(reply, array, plus(cursor, -1), newer, -1);
    replyRange(reply, array, plus(length, -1), older, -1);
  } else {
    replyRange(reply, array, plus(length, -older), older, 1);
    replyRange(reply, array, plus(cursor, -newer), newer, 1);
  }
}

export function arinfo(request: Request, reply: ReplyWriter, db: Database): void {
  const isFull = request.argc === 3 && request.is(2, 'full');
  if (request.argc > 2 && !isFull) return reply.error(ERRORS.SYNTAX);
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  if (array === null) return reply.error(ERRORS.NO_KEY);
  const integer = (name: string, value: Index): void => {
    reply.bulkText(name);
    replyIndex(reply, value);
  };
  const average = (name: string, sum: number, count: number): void => {
    reply.bulkText(name);
    reply.double(count === 0 ? 0 : sum / count);
  };
  reply.mapHeader(isFull ? 12 : 7);
  integer('count', array.count);
  integer('len', array.length);
  integer('next-insert-index', array.cursor === INDEX_LIMIT ? 0 : array.cursor);
  integer('slices', array.pages);
  integer('directory-size', array.pages);
  integer('super-dir-entries', 0);
  integer('slice-size', array.pageSize);
  if (!isFull) return;
  const [dense, sparse] = [array.statistics(true), array.statistics(false)];
  integer('dense-slices', dense.pages);
  integer('sparse-slices', sparse.pages);
  average('avg-dense-size', dense.capacity, dense.pages);
  average('avg-dense-fill', dense.count, dense.capacity);
  average('avg-sparse-size', sparse.capacity, sparse.pages);
}
