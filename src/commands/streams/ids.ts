/**
 * Parses and writes stream IDs.
 *
 *   1700000000000-5   1700000000000      an ID; the sequence number is optional
 *   -   +   (1700000000000-5             only in ranges: the minimum, the maximum, and an exclusive bound
 *
 * HOT path (benchmarks: XADD, XRANGE).
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import type { StreamId } from '../../keyspace/types/stream-id.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';

const PLUS = 43;
const MINUS = 45;
const BRACKET = 40;

/** Parses argument i as an ID. Replies with an error and returns false if it is invalid. */
export function readId(request: Request, i: number, id: StreamId, reply: ReplyWriter): boolean {
  return id.parse(request.buf, request.off[i], request.len[i], 'first') || refuse(reply, ERRORS.STREAM_ID);
}

/** Like `readId`, for the start of a range. */
export function readStart(request: Request, i: number, id: StreamId, reply: ReplyWriter): boolean {
  if (!parseBound(request, i, id, 'first')) return refuse(reply, ERRORS.STREAM_ID);
  return !isExcluded(request, i) || id.increment() || refuse(reply, ERRORS.STREAM_START);
}

/** Like `readId`, for the end of a range. */
export function readEnd(request: Request, i: number, id: StreamId, reply: ReplyWriter): boolean {
  if (!parseBound(request, i, id, 'last')) return refuse(reply, ERRORS.STREAM_ID);
  return !isExcluded(request, i) || id.decrement() || refuse(reply, ERRORS.STREAM_END);
}

function parseBound(request: Request, i: number, id: StreamId, missingSeq: 'first' | 'last'): boolean {
  const skipped = isExcluded(request, i) ? 1 : 0;
  if (skipped === 0 && isCharacter(request, i, MINUS)) id.min();
  else if (skipped === 0 && isCharacter(request, i, PLUS)) id.max();
  else return id.parse(request.buf, request.off[i] + skipped, request.len[i] - skipped, missingSeq);
  return true;
}

function isExcluded(request: Request, i: number): boolean {
  return request.len[i] > 1 && request.buf[request.off[i]] === BRACKET;
}

function refuse(reply: ReplyWriter, error: string): false {
  reply.error(error);
  return false;
}

/** Whether argument i is this single character. Like Redis, treats a zero byte as the end of the string. */
export function isCharacter(request: Request, i: number, character: number): boolean {
  const { buf } = request;
  const off = request.off[i];
  const len = request.len[i];
  return len > 0 && buf[off] === character && (len === 1 || buf[off + 1] === 0);
}

export function writeId(reply: ReplyWriter, db: Database, id: StreamId): void {
  const { u8, view, off, len } = id.text(db.engine.slices[3]);
  reply.bulk(u8, view, off, len);
}
