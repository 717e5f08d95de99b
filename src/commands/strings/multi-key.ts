/**
 * MGET, MSET, MSETNX and MSETEX.
 *
 * These commands prefetch their keys in batches so that the CPU cache misses overlap. The dispatcher has usually
 * prefetched the first batch already, but not in a transaction or script.
 *
 * HOT path (benchmark: MSET).
 */
import { ERRORS, wrongArity } from '../../base/errors.js';
import { NO_EXPIRY, NONE, STRING_EMBSTR } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { BATCH } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import { writeExpireTime } from '../expire-time.js';
import {
  NO_OPTIONS,
  OPTION,
  OPTIONS_END,
  readExpireTime,
  readSetOptions,
  timeArgument,
  timeBase,
  timeUnit,
} from './set-options.js';

export function mget(request: Request, reply: ReplyWriter, db: Database): void {
  reply.arrayHeader(request.argc - 1);
  for (let i = 1; i < request.argc && !reply.isOverLimit; i++) {
    if (i % BATCH === 1) db.engine.ahead.keysOf(request, i, 1, db);
    const e = db.lookup(request, i);
    if (e === NONE || db.kind(e) > STRING_EMBSTR) reply.nil();
    else db.writeValue(e, reply);
  }
}

export function mset(request: Request, reply: ReplyWriter, db: Database): void {
  if ((request.argc & 1) === 0) return reply.error(wrongArity('mset'));
  setAll(request, db);
  reply.ok();
}

export function msetnx(request: Request, reply: ReplyWriter, db: Database): void {
  if ((request.argc & 1) === 0) return reply.error(wrongArity('msetnx'));
  for (let i = 1; i < request.argc; i += 2) if (db.find(request, i) !== NONE) return reply.integer(0);
  setAll(request, db);
  reply.integer(1);
}

/** MSETEX numkeys key value … [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] */
export function msetex(request: Request, reply: ReplyWriter, db: Database): void {
  const { profile } = db.engine;
  const count = integerAt(request, 1);
  if (!(count >= 1 && count < 2 ** 31)) return reply.error(profile.msetexCountError);
  const end = 2 + count * 2;
  if (end > request.argc) return reply.error(profile.msetexPairsError);
  const options = end === request.argc ? 0 : readSetOptions(request, end);
  if (options === NO_OPTIONS || (options & OPTION.GET) !== 0) return reply.error(ERRORS.SYNTAX);
  const isTimed = options >= OPTIONS_END;
  const at = isTimed ? readExpireTime(request, options, db.engine, 'msetex', reply) : NO_EXPIRY;
  if (Number.isNaN(at)) return;
  for (let i = 2; i < end && (options & (OPTION.NX | OPTION.XX)) !== 0; i += 2)
    if ((options & (db.find(request, i) === NONE ? OPTION.XX : OPTION.NX)) !== 0) return reply.integer(0);
  for (let i = 2; i < end; i += 2) {
    const e = db.find(request, i);
    db.setString(e, request, i, i + 1, (options & OPTION.KEEPTTL) !== 0 && e !== NONE ? db.expireAt(e) : at);
    if (isTimed && profile.msetexExpiresFirst) db.wrote(request, i, EVENT.expire, 0);
    db.wrote(request, i, EVENT.set, 1);
    if (isTimed && !profile.msetexExpiresFirst) db.wrote(request, i, EVENT.expire, 0);
  }
  if (isTimed && !((options & OPTION.PXAT) !== 0 && profile.keepsSetPxat))
    propagateWithPxat(request, db, end, options, at);
  reply.integer(1);
}

/** Propagates MSETEX with its expiry rewritten as PXAT. The options start at argument `end`. */
function propagateWithPxat(request: Request, db: Database, end: number, options: number, at: number): void {
  const condition = (options & OPTION.NX) !== 0 ? 'NX' : (options & OPTION.XX) !== 0 ? 'XX' : null;
  const args = db.engine.changes?.instead(db.index, end + (condition === null ? 2 : 3));
  if (args === undefined) return;
  for (let i = 0; i < end; i++) args.argument(request, i);
  if (condition !== null) args.text(condition);
  const base = timeBase(options, db.engine.now);
  writeExpireTime(args.text('PXAT'), request, timeArgument(options), timeUnit(options), base, at);
}

function setAll(request: Request, db: Database): void {
  for (let i = 1; i < request.argc; i += 2) {
    if (i % (BATCH * 2) === 1) db.engine.ahead.keysOf(request, i, 2, db, true);
    db.setString(db.find(request, i), request, i, i + 1, NO_EXPIRY);
    db.wrote(request, i, EVENT.set, 1);
  }
}
