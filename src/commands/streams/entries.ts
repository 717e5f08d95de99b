/**
 * XLEN, XRANGE and XREVRANGE, and the entry format shared by all stream replies.
 *
 *   *2 ─┬─ 1700000000000-5
 *       └─ *2n ─ field value field value …      in XADD order; an array in RESP3 too
 *
 * HOT path (benchmarks: XRANGE, XREAD).
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { type Side, LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { StreamCursor } from '../../keyspace/types/stream.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import { readEnd, readStart, writeId } from './ids.js';

/** Writes an array of up to `count` entries from the cursor. Returns the number of entries written. */
export function writeEntries(reply: ReplyWriter, db: Database, cursor: StreamCursor, count: number): number {
  const { streams } = db.engine.values;
  const mark = reply.mark();
  let n = 0;
  for (; n < count && !reply.isOverLimit && streams.next(cursor); n++) writeEntry(reply, db, cursor);
  reply.arrayAt(mark, n);
  return n;
}

/** Writes the cursor's current entry. The caller then adds `extra` elements to it. */
export function writeEntry(reply: ReplyWriter, db: Database, cursor: StreamCursor, extra = 0): void {
  const { slices, values } = db.engine;
  const [name, value] = slices;
  const { fieldCount } = cursor;
  reply.arrayHeader(2 + extra);
  writeId(reply, db, cursor.id);
  reply.arrayHeader(fieldCount * 2);
  for (let i = 0; i < fieldCount; i++) {
    values.streams.field(cursor, name, value);
    reply.bulk(name.u8, name.view, name.off, name.len);
    reply.bulk(value.u8, value.view, value.off, value.len);
  }
}

export function xlen(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_STREAM, reply);
  if (e !== WRONG) reply.integer(e === NONE ? 0 : db.engine.values.streams.length(e));
}

/** XRANGE key start end [COUNT count] */
export function xrange(request: Request, reply: ReplyWriter, db: Database): void {
  range(request, reply, db, RIGHT);
}

/** XREVRANGE key end start [COUNT count] */
export function xrevrange(request: Request, reply: ReplyWriter, db: Database): void {
  range(request, reply, db, LEFT);
}

function range(request: Request, reply: ReplyWriter, db: Database, towards: Side): void {
  const { streams } = db.engine.values;
  const [start, end] = streams.ids;
  if (!readStart(request, towards === RIGHT ? 2 : 3, start, reply)) return;
  if (!readEnd(request, towards === RIGHT ? 3 : 2, end, reply)) return;
  const count = readCount(request, reply);
  if (Number.isNaN(count)) return;
  const e = db.lookupOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.arrayHeader(0);
  if (count <= 0) return reply.nilArray();
  streams.seek(e, start, end, towards, streams.cursor);
  writeEntries(reply, db, streams.cursor, count);
}

/** Parses COUNT; the last one wins. Returns Infinity if it is absent, and NaN after an error reply. */
function readCount(request: Request, reply: ReplyWriter): number {
  let count = Number.POSITIVE_INFINITY;
  for (let i = 4; i < request.argc; i += 2) {
    if (i + 1 >= request.argc || !request.is(i, 'count')) {
      reply.error(ERRORS.SYNTAX);
      return Number.NaN;
    }
    count = readInteger(request, i + 1, reply);
    if (Number.isNaN(count)) return count;
  }
  return count;
}
