/**
 * ZCOUNT, ZLEXCOUNT, ZREMRANGEBYRANK, ZREMRANGEBYSCORE and ZREMRANGEBYLEX.
 *
 * All kinds of bounds are converted to ranks first, so counting and removal need only one implementation each.
 */
import { NONE, TYPE_ZSET, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Session } from '../handler.js';
import { checkBounds, type By, locate, Range } from './bounds.js';

/** A scratch range shared by the commands in this file. It is valid only until the current command returns. */
const range = new Range();

export function zcount(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  count(request, reply, db, session, 'score');
}

export function zlexcount(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  count(request, reply, db, session, 'name');
}

function count(request: Request, reply: ReplyWriter, db: Database, session: Session, by: By): void {
  if (!checkBounds(by, request, 2, 3, reply, session)) return;
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  range.by = by;
  locate(range, request, db, e);
  reply.integer(Math.max(0, range.end - range.first));
}

export function zremrangebyrank(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  removeRange(request, reply, db, session, 'rank', EVENT.zremrangebyrank);
}

export function zremrangebyscore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  removeRange(request, reply, db, session, 'score', EVENT.zremrangebyscore);
}

export function zremrangebylex(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  removeRange(request, reply, db, session, 'name', EVENT.zremrangebylex);
}

function removeRange(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  by: By,
  event: number,
): void {
  if (!checkBounds(by, request, 2, 3, reply, session)) return;
  const e = db.findOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  range.by = by;
  locate(range, request, db, e);
  const n = range.end - range.first;
  if (n <= 0) return reply.integer(0);
  db.engine.values.sortedSets.deleteRange(e, range.first, n);
  db.wrote(request, 1, event, n);
  db.removeIfEmpty(request, 1, e);
  reply.integer(n);
}
