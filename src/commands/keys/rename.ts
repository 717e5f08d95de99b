/**
 * RENAME, RENAMENX, COPY and MOVE. All of them preserve the TTL.
 *
 * All databases share one arena. Moving a string copies its bytes, whereas moving a collection copies only the
 * collection's record. Only COPY duplicates the elements.
 */
import { hasOneDatabase } from '../handler.js';
import { ERRORS } from '../../base/errors.js';
import { MODULE, NONE, STRING, STRING_EMBSTR, STRING_RAW } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readDatabase } from '../arguments.js';
import type { Session } from '../handler.js';
import { encodingOf } from './object.js';
import { announceArrival } from './dump.js';

export function rename(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.find(request, 1);
  if (e === NONE) return reply.error(ERRORS.NO_KEY);
  if (!request.same(1, 2)) {
    reserveCopy(db, e);
    const old = db.find(request, 2);
    const type = db.type(e);
    const oldType = old === NONE ? null : db.type(old);
    if (old !== NONE) db.remove(old);
    moveTo(e, request, db);
    if (oldType !== null) db.overwrote(request, 2, oldType, type);
  }
  reply.ok();
}

export function renamenx(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.find(request, 1);
  if (e === NONE) return reply.error(ERRORS.NO_KEY);
  if (db.find(request, 2) !== NONE) return reply.integer(0);
  reserveCopy(db, e);
  moveTo(e, request, db);
  reply.integer(1);
}

/**
 * Reserves memory for copying a string value. The old key is unlinked before the new key is created, so an allocation
 * failure in between would lose the value.
 */
function reserveCopy(db: Database, e: number): void {
  if (db.kind(e) <= STRING_EMBSTR) db.arena.claim(db.valueLength(e));
}

/** A string that is `raw` because its key is long stays `raw` under a shorter key. */
function keepEncoding(db: Database, e: number): void {
  if (db.engine.profile.embstrRule === 'value') return;
  if (db.kind(e) === STRING && encodingOf(db, e) === 'raw') db.setKind(e, STRING_RAW);
}

function moveTo(e: number, request: Request, db: Database): void {
  keepEncoding(db, e);
  const at = db.expireAt(e);
  db.unlink(e, db.tableOf(e));
  db.adopt(e, request, 2, at);
  db.wrote(request, 1, EVENT.rename_from, 0);
  db.wrote(request, 2, EVENT.rename_to, 1);
}

export function move(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (hasOneDatabase(session)) return reply.error(ERRORS.MOVE_IN_CLUSTER);
  const index = readDatabase(request, 2, db.engine.databaseCount, reply);
  if (index < 0) return;
  if (index === db.index) return reply.error(ERRORS.SAME_OBJECT);
  const to = db.engine.database(index);
  const e = db.find(request, 1);
  if (e === NONE || to.find(request, 1) !== NONE) return reply.integer(0);
  const at = db.expireAt(e);
  reserveCopy(db, e);
  db.unlink(e, db.tableOf(e));
  to.adopt(e, request, 1, at);
  db.wrote(request, 1, EVENT.move_from, 0);
  to.wrote(request, 1, EVENT.move_to, 1);
  announceArrival(to, to.peekIncludingExpired(request, 1));
  reply.integer(1);
}

export function copy(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  let to = db;
  let replaces = false;
  let isElsewhere = false;
  for (let i = 3; i < request.argc; i++) {
    if (request.is(i, 'replace')) replaces = true;
    else if (request.is(i, 'db') && i + 1 < request.argc) {
      const index = readDatabase(request, ++i, databaseCount(session), reply);
      if (index < 0) return;
      isElsewhere = hasOneDatabase(session) && index !== 0; // only the last DB counts
      if (!isElsewhere) to = db.engine.database(index);
    } else return reply.error(ERRORS.SYNTAX);
  }
  if (isElsewhere) return reply.error(ERRORS.COPY_IN_CLUSTER);
  if (to === db && request.same(1, 2))
    return session.node.hasUpstashSyntax ? reply.integer(0) : reply.error(ERRORS.SAME_OBJECT);
  const e = db.lookup(request, 1);
  if (e === NONE) return reply.integer(0);
  const old = to.find(request, 2);
  if (old !== NONE && !replaces) return reply.integer(0);
  if (db.kind(e) === MODULE && db.engine.values.modules.typeAt(db.record(e)).copy === undefined)
    return reply.error('ERR not supported for this module key');
  const type = db.type(e);
  const oldType = old === NONE ? null : to.type(old);
  keepEncoding(db, e);
  to.copyFrom(e, old, request, 2, db.expireAt(e));
  to.wrote(request, 2, EVENT.copy_to, 1);
  if (oldType !== null) to.overwrote(request, 2, oldType, type);
  reply.integer(1);
}

/**
 * Returns the configured number of databases. A cluster node has only one, but COPY in Redis 7.0 still validates the
 * index against the configured number.
 */
function databaseCount(session: Session): number {
  const { node } = session;
  if (!hasOneDatabase(session) || !node.profile.copyChecksDatabases) return node.engine.databaseCount;
  return Number(node.configApi.show(['databases'])[0][1]);
}
