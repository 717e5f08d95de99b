/**
 * EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT, PERSIST, TTL, PTTL, EXPIRETIME and PEXPIRETIME.
 *
 *   EXPIRE k 10 [NX | XX] [GT | LT]       only if the key has no TTL, has a TTL, or the new one is greater or less
 *
 * An expire time in the past deletes the key immediately.
 *
 * HOT path (benchmark: EXPIRE).
 */
import { ERRORS, invalidExpire, unsupportedOption } from '../../base/errors.js';
import { INT64_MAX } from '../../base/numbers.js';
import { NO_EXPIRY, NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import { expireNow, hugeExpireTime, writeExpireTime } from '../expire-time.js';

const NX = 1;
const XX = 2;
const GT = 4;
const LT = 8;
/** Returned for invalid options, after the error reply is written. */
const REJECTED = -1;

export function expire(request: Request, reply: ReplyWriter, db: Database): void {
  setExpiry(request, reply, db, 'expire', 1000, true);
}

export function pexpire(request: Request, reply: ReplyWriter, db: Database): void {
  setExpiry(request, reply, db, 'pexpire', 1, true);
}

export function expireat(request: Request, reply: ReplyWriter, db: Database): void {
  setExpiry(request, reply, db, 'expireat', 1000, false);
}

export function pexpireat(request: Request, reply: ReplyWriter, db: Database): void {
  setExpiry(request, reply, db, 'pexpireat', 1, false);
}

function setExpiry(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  command: string,
  unitMs: number,
  isRelative: boolean,
): void {
  // Read the current time here instead of taking it as a parameter. V8 allocates a heap number for a timestamp that is
  // passed to a function that it did not inline.
  const baseMs = isRelative ? db.engine.now : 0;
  const options = request.argc === 3 ? 0 : readOptions(request, reply);
  if (options === REJECTED) return;
  const n = readInteger(request, 2, reply);
  if (Number.isNaN(n)) return;
  const at = Number.isFinite(n) ? n * unitMs + baseMs : hugeExpireTime(request, 2, unitMs, baseMs);
  if (Number.isNaN(at)) return reply.error(invalidExpire(command));
  const e = db.find(request, 1);
  if (e === NONE || (options !== 0 && !allows(options, db.expireAt(e), at))) return reply.integer(0);
  if (at <= db.engine.now && db.engine.mayExpire) expireNow(request, db, e);
  else {
    db.setExpire(e, at);
    if (db.engine.changes !== null && (unitMs !== 1 || baseMs !== 0)) propagateExpire(request, db, unitMs, baseMs, at);
    db.wrote(request, 1, EVENT.expire, 1);
  }
  reply.integer(1);
}

/** Propagates the command as PEXPIREAT with the same options. */
function propagateExpire(request: Request, db: Database, unitMs: number, baseMs: number, at: number): void {
  const args = db.engine.changes?.instead(db.index, request.argc).text('PEXPIREAT').argument(request, 1);
  if (args === undefined) return;
  writeExpireTime(args, request, 2, unitMs, baseMs, at);
  for (let i = 3; i < request.argc; i++) args.argument(request, i);
}

function readOptions(request: Request, reply: ReplyWriter): number {
  let options = 0;
  for (let i = 3; i < request.argc; i++) {
    const bit = optionBit(request, i);
    if (bit === 0) return refuse(reply, unsupportedOption(request.text(i)));
    options |= bit;
  }
  if ((options & NX) !== 0 && (options & (XX | GT | LT)) !== 0) return refuse(reply, ERRORS.EXPIRE_NX_WITH_OTHER);
  return (options & GT) !== 0 && (options & LT) !== 0 ? refuse(reply, ERRORS.EXPIRE_GT_WITH_LT) : options;
}

function optionBit(request: Request, i: number): number {
  if (request.is(i, 'nx')) return NX;
  if (request.is(i, 'xx')) return XX;
  if (request.is(i, 'gt')) return GT;
  return request.is(i, 'lt') ? LT : 0;
}

function refuse(reply: ReplyWriter, text: string): number {
  reply.error(text);
  return REJECTED;
}

/**
 * Whether the NX, XX, GT and LT options allow the new expire time. For GT and LT, a key without a TTL counts as having
 * an infinite TTL.
 */
function allows(options: number, current: number, at: number): boolean {
  if ((options & NX) !== 0 && current !== NO_EXPIRY) return false;
  if ((options & XX) !== 0 && current === NO_EXPIRY) return false;
  if ((options & GT) !== 0 && at <= current) return false;
  return (options & LT) === 0 || at < current;
}

export function persist(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.find(request, 1);
  if (e === NONE || db.expireAt(e) === NO_EXPIRY) return reply.integer(0);
  db.setExpire(e, NO_EXPIRY);
  db.wrote(request, 1, EVENT.persist, 1);
  reply.integer(1);
}

export function ttl(request: Request, reply: ReplyWriter, db: Database): void {
  writeTtl(request, reply, db, 1000, db.engine.now);
}

export function pttl(request: Request, reply: ReplyWriter, db: Database): void {
  writeTtl(request, reply, db, 1, db.engine.now);
}

export function expiretime(request: Request, reply: ReplyWriter, db: Database): void {
  writeTtl(request, reply, db, 1000, 0);
}

export function pexpiretime(request: Request, reply: ReplyWriter, db: Database): void {
  writeTtl(request, reply, db, 1, 0);
}

/** Replies with -2 for a missing key and -1 for a key without a TTL. Seconds are rounded half up. */
function writeTtl(request: Request, reply: ReplyWriter, db: Database, unitMs: number, baseMs: number): void {
  const e = db.lookupNoTouch(request, 1);
  if (e === NONE) return reply.integer(-2);
  const at = db.expireAt(e);
  if (at === NO_EXPIRY) return reply.integer(-1);
  if (!Number.isSafeInteger(at)) return writeHugeTtl(at, reply, unitMs, baseMs);
  const ms = Math.max(0, at - baseMs);
  reply.integer(unitMs === 1 ? ms : Math.floor((ms + 500) / 1000));
}

/**
 * Writes the reply for an expire time after the year 287,396. Such times are rounded to doubles, so the result may be
 * off by up to half a second.
 */
function writeHugeTtl(at: number, reply: ReplyWriter, unitMs: number, baseMs: number): void {
  const exact = BigInt(at);
  const ms = (exact < INT64_MAX ? exact : INT64_MAX) - BigInt(baseMs);
  reply.bigInteger(unitMs === 1 ? ms : (ms + 500n) / 1000n);
}
