/**
 * SET, SETNX, SETEX, PSETEX and GETEX, which shares the expiry options of SET.
 *
 * These commands do not choose an encoding. OBJECT ENCODING derives the encoding from the string's bytes.
 *
 * HOT path (benchmark: SET).
 */
import { ERRORS } from '../../base/errors.js';
import { NO_EXPIRY, NONE, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { expireNow, writeExpireTime } from '../expire-time.js';
import type { Session } from '../handler.js';
import { readSetCondition, testCondition } from './conditions.js';
import { readString } from './get.js';
import {
  NO_OPTIONS,
  OPTION,
  OPTIONS_END,
  readGetexOptions,
  readExpireTime,
  readSetOptions,
  timeArgument,
  timeBase,
  timeUnit,
} from './set-options.js';

export function set(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (request.argc > 3) return setWithOptions(request, reply, db, session);
  db.setString(db.find(request, 1), request, 1, 2, NO_EXPIRY);
  db.wrote(request, 1, EVENT.set, 1);
  reply.ok();
}

function setWithOptions(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const plain = readSetOptions(request, 3);
  const condition = plain === NO_OPTIONS ? readSetCondition(request, session) : null;
  const options = condition?.options ?? plain;
  if (options === NO_OPTIONS) return reply.error(ERRORS.SYNTAX);
  const isTimed = options >= OPTIONS_END;
  let at: number = NO_EXPIRY;
  if (isTimed) at = readExpireTime(request, options, db.engine, 'set', reply);
  if (Number.isNaN(at)) return;
  const returnsOld = (options & OPTION.GET) !== 0;
  const mark = reply.mark();
  if (returnsOld && readString(request, reply, db) === WRONG) return;
  const e = db.find(request, 1);
  const isExcluded = (options & (e === NONE ? OPTION.XX : OPTION.NX)) !== 0;
  const { engine } = db;
  if (condition !== null && !isExcluded && e !== NONE && engine.profile.setCountsMore) engine.hits++;
  const verdict = isExcluded ? false : condition === null || testCondition(request, condition.at, db, e);
  if (typeof verdict === 'string') {
    reply.dropFrom(mark); // Redis sends both the old value and the error, which breaks the protocol
    return reply.error(verdict);
  }
  if (!verdict) {
    if (!returnsOld) reply.nil();
    return;
  }
  if (isTimed && isOverdue(db, at)) {
    if (engine.profile.setCountsMore) engine.expiredKeys++;
    if (e !== NONE) expireNow(request, db, e);
    if (!returnsOld) reply.ok();
    return;
  }
  if ((options & OPTION.KEEPTTL) !== 0 && e !== NONE) at = db.expireAt(e);
  db.setString(e, request, 1, 2, at);
  db.wrote(request, 1, EVENT.set, 1);
  if (isTimed) db.wrote(request, 1, EVENT.expire, 0);
  if (!returnsOld) reply.ok();
  if (db.engine.changes !== null) propagateSet(request, db, options, at, condition?.at ?? 0);
}

/** True if the profile does not store a key with this expire time. */
function isOverdue({ engine }: Database, at: number): boolean {
  return at <= engine.now && engine.mayExpire && engine.profile.setDeletesExpired;
}

/** Propagates SET without the GET option, and with any expiry rewritten as PXAT. */
function propagateSet(request: Request, db: Database, options: number, at: number, conditionAt: number): void {
  if ((options & (OPTION.PXAT | OPTION.GET)) === OPTION.PXAT && db.engine.profile.keepsSetPxat) return;
  if (options >= OPTIONS_END) return propagateSetPxat(request, db, 2, options, at);
  if ((options & OPTION.GET) === 0) return;
  const isKept = (i: number): boolean => i < 3 || !request.is(i, 'get') || i === conditionAt + 1;
  let count = 3;
  for (let i = 3; i < request.argc; i++) if (isKept(i)) count++;
  const args = db.engine.changes?.instead(db.index, count);
  for (let i = 0; i < request.argc; i++) if (isKept(i)) args?.argument(request, i);
}

function propagateSetPxat(request: Request, db: Database, value: number, options: number, at: number): void {
  const { changes, now } = db.engine;
  if (changes === null) return;
  const args = changes.instead(db.index, 5).text('SET').argument(request, 1).argument(request, value).text('PXAT');
  writeExpireTime(args, request, timeArgument(options), timeUnit(options), timeBase(options, now), at);
}

export function setnx(request: Request, reply: ReplyWriter, db: Database): void {
  if (db.find(request, 1) !== NONE) return reply.integer(0);
  db.setString(NONE, request, 1, 2, NO_EXPIRY);
  db.wrote(request, 1, EVENT.set, 1);
  reply.integer(1);
}

export function setex(request: Request, reply: ReplyWriter, db: Database): void {
  setFor(request, reply, db, OPTION.EX, 'setex');
}

export function psetex(request: Request, reply: ReplyWriter, db: Database): void {
  setFor(request, reply, db, OPTION.PX, 'psetex');
}

function setFor(request: Request, reply: ReplyWriter, db: Database, unit: number, command: string): void {
  const options = unit + 2 * OPTIONS_END; // the time is argument 2
  const at = readExpireTime(request, options, db.engine, command, reply);
  if (Number.isNaN(at)) return;
  db.setString(db.find(request, 1), request, 1, 3, at);
  db.wrote(request, 1, EVENT.set, 1);
  db.wrote(request, 1, EVENT.expire, 0);
  propagateSetPxat(request, db, 3, options, at);
  reply.ok();
}

export function getex(request: Request, reply: ReplyWriter, db: Database): void {
  const options = readGetexOptions(request);
  if (options === NO_OPTIONS) return reply.error(ERRORS.SYNTAX);
  const checksFirst = db.engine.profile.getexTimeFirst && options >= OPTIONS_END;
  if (checksFirst && Number.isNaN(readExpireTime(request, options, db.engine, 'getex', reply))) return;
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.nil();
  const { now, changes, mayExpire } = db.engine;
  const at = options < OPTIONS_END ? NO_EXPIRY : readExpireTime(request, options, db.engine, 'getex', reply);
  if (Number.isNaN(at)) return;
  db.writeValue(e, reply);
  if (at <= now && mayExpire && (options & (OPTION.EXAT | OPTION.PXAT)) !== 0) expireNow(request, db, e);
  else if (at !== NO_EXPIRY) {
    db.touchModified(e);
    db.setExpire(e, at);
    if (changes !== null) {
      const args = changes.instead(db.index, 3).text('PEXPIREAT').argument(request, 1);
      writeExpireTime(args, request, timeArgument(options), timeUnit(options), timeBase(options, now), at);
    }
    db.wrote(request, 1, EVENT.expire, 1);
  } else if ((options & OPTION.PERSIST) !== 0 && db.expireAt(e) !== NO_EXPIRY) {
    db.touchModified(e);
    db.setExpire(e, NO_EXPIRY);
    if (changes !== null) changes.instead(db.index, 2).text('PERSIST').argument(request, 1);
    db.wrote(request, 1, EVENT.persist, 1);
  }
}
