/**
 * GET, GETDEL, GETSET, STRLEN and GETRANGE (formerly SUBSTR). GETEX is in set.ts and MGET is in multi-key.ts.
 *
 * HOT path (benchmark: GET).
 */
import { ERRORS } from '../../base/errors.js';
import { NO_EXPIRY, NONE, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, integerAt } from '../arguments.js';

export function get(request: Request, reply: ReplyWriter, db: Database): void {
  readString(request, reply, db);
}

/** Replies with the string at argument 1 and returns its entry, or WRONG after a WRONGTYPE error. */
export function readString(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return WRONG;
  if (e === NONE) reply.nil();
  else db.writeValue(e, reply);
  return e;
}

export function getdel(request: Request, reply: ReplyWriter, db: Database): void {
  const e = readString(request, reply, db);
  if (e === WRONG || e === NONE) return;
  db.removeForUser(e);
  db.propagateAsDeletion(request, 1, db.engine.lazily.userDelete && db.engine.profile.getdelUnlinks);
  db.wrote(request, 1, EVENT.del, 1);
}

export function getset(request: Request, reply: ReplyWriter, db: Database): void {
  const e = readString(request, reply, db);
  if (e === WRONG) return;
  db.willChange(e);
  db.touchModified(e);
  db.setString(e, request, 1, 2, NO_EXPIRY);
  const { changes } = db.engine;
  if (changes !== null) changes.instead(db.index, 3).text('SET').argument(request, 1).argument(request, 2);
  db.wrote(request, 1, EVENT.set, 1);
}

export function strlen(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e !== WRONG) reply.integer(e === NONE ? 0 : db.valueLength(e));
}

export function getrange(request: Request, reply: ReplyWriter, db: Database): void {
  let start = integerAt(request, 2);
  let end = integerAt(request, 3);
  if (Number.isNaN(start) || Number.isNaN(end)) return reply.error(ERRORS.NOT_INTEGER);
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const n = e === NONE ? 0 : db.valueLength(e);
  if (n === 0 || (start < 0 && end < 0 && isInverted(request, start, end))) return reply.bulkText('');
  // Both offsets are clamped to 0. Unlike in LRANGE, `0 -100` on a short string returns its first byte.
  if (start < 0) start = Math.max(0, n + start);
  if (end < 0) end = Math.max(0, n + end);
  end = Math.min(end, n - 1);
  if (start > end) return reply.bulkText('');
  reply.bulk(db.bytes(e), db.view(e), db.valueOffset(e) + start, end - start + 1);
}

/** Returns true if `start` is greater than `end`. Compares them as BigInts if both are below −2⁵³. */
function isInverted(request: Request, start: number, end: number): boolean {
  if (Number.isFinite(start) || Number.isFinite(end)) return start > end;
  return (int64At(request, 2) ?? 0n) > (int64At(request, 3) ?? 0n);
}
