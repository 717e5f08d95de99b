/**
 * The commands for field TTLs: HEXPIRE, HTTL and their variants, HPERSIST, HGETEX, HSETEX and HGETDEL.
 *
 * Times are propagated as absolute timestamps (HPEXPIREAT, or HSETEX with PXAT). A time in the past deletes the field
 * and is propagated as HDEL. A replica stores such a time instead, and waits for the primary's HDEL.
 */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { HASH_LISTPACK, NO_EXPIRY, NONE, TYPE_HASH, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';
import { dialectOf } from './dialects.js';
import {
  deleteExpired,
  dropOverwritten,
  expireForRead,
  expireForWrite,
  finishChange,
  noteField,
  notePairs,
  readLive,
} from './expired.js';
import { convertBeforeSetting } from './fields.js';
import {
  type FieldArguments,
  HEXPIRE,
  HGETEX,
  HSETEX,
  parseFields,
  parseOptionsAndFields,
  type TimeUnit,
  UNITS,
} from './ttl-arguments.js';

/** The reply for one field. */
const RESULT = { NO_FIELD: -2, NO_TTL: -1, NOT_SET: 0, SET: 1, DELETED: 2 } as const;

/** Only `lookupOf` counts a keyspace hit or miss. */
type Lookup = 'findOf' | 'lookupOf';

/** Replies with a syntax error. Redis checks the type of the key first. */
function refuse(request: Request, reply: ReplyWriter, db: Database, error: string, lookup: Lookup = 'findOf'): void {
  const checksTypeFirst = db.engine.profile.fieldTtlDialect === 'redis';
  if (!checksTypeFirst || db[lookup](request, 1, TYPE_HASH, reply) !== WRONG) reply.error(error);
}

/**
 * Redis converts a small hash to `listpackex` as soon as a command may change a TTL. Returns the hash, which may move.
 */
function convertEagerly(db: Database, e: number): number {
  return e !== NONE && db.kind(e) === HASH_LISTPACK && db.engine.profile.listpackHashTtls ? db.allowFieldTtls(e) : e;
}

function isPast({ engine }: Database, at: number): boolean {
  return at <= engine.now && engine.mayExpire && !engine.isExpirySuspended;
}

/** Returns the expiry time of the field in argument `i` like `readLive`. The value is left in `slices[1]`. */
function readField(request: Request, i: number, db: Database, e: number): number {
  const { slices } = db.engine;
  return readLive(db, e, slices[0].argument(request, i), slices[1]);
}

/** Like `readField`, and also writes the value or nil. */
function replyField(request: Request, i: number, reply: ReplyWriter, db: Database, e: number): number {
  const at = readField(request, i, db, e);
  const { u8, view, off, len } = db.engine.slices[1];
  if (Number.isNaN(at)) reply.nil();
  else reply.bulk(u8, view, off, len);
  return at;
}

/** Gives existing fields one new expiry time, then emits the event and propagates the change. */
class TtlChange {
  private readonly deletes: boolean;
  /** The argument indexes of the fields that were changed. */
  readonly changed: number[] = [];

  constructor(
    private readonly request: Request,
    private readonly db: Database,
    /** The hash. It moves when it gets its first TTL. */
    public e: number,
    private readonly at: number,
  ) {
    this.deletes = isPast(db, at);
  }

  apply(i: number): number {
    const { db, request } = this;
    const { slices, values } = db.engine;
    this.changed.push(i);
    if (this.deletes) {
      values.hashes.delete(this.e, slices[0].argument(request, i));
      return RESULT.DELETED;
    }
    this.e = db.allowFieldTtls(this.e);
    values.hashes.ttls.setExpireAt(this.e, slices[0].argument(request, i), this.at);
    return RESULT.SET;
  }

  /** `conditions` are the options, such as `nx`, that every named field has met. */
  finish(conditions: readonly string[] = []): void {
    const { at, changed, db, deletes, request } = this;
    if (changed.length === 0) return;
    if (deletes) propagateDeletion(request, db, changed);
    else this.propagateTime(dialectOf(db).propagatesConditions ? conditions : []);
    for (const i of changed) noteField(request, i, db);
    if (deletes) reportPast(request, db, changed.length, changed.length);
    else db.wrote(request, 1, at === NO_EXPIRY ? EVENT.hpersist : EVENT.hexpire, changed.length);
    finishChange(request, db, this.e);
  }

  private propagateTime(conditions: readonly string[]): void {
    const { at, changed, db, request } = this;
    const persists = at === NO_EXPIRY;
    const command = db.engine.changes?.instead(db.index, (persists ? 4 : 5) + conditions.length + changed.length);
    if (command === undefined) return;
    command.text(persists ? 'HPERSIST' : 'HPEXPIREAT').argument(request, 1);
    if (!persists) command.integer(at);
    for (const condition of conditions) command.text(condition.toUpperCase());
    command.text('FIELDS').integer(changed.length);
    for (const i of changed) command.argument(request, i);
  }
}

/** Propagates HDEL for the fields in the given arguments. */
function propagateDeletion(request: Request, db: Database, fields: readonly number[]): void {
  const { changes } = db.engine;
  if (changes === null) return;
  if (fields.length === 0) return changes.prevent();
  for (const group of dialectOf(db).hdelPerField ? fields.map((i) => [i]) : [fields]) {
    const command = changes.instead(db.index, 2 + group.length);
    command.text('HDEL').argument(request, 1);
    for (const i of group) command.argument(request, i);
  }
}

/** Emits the event for `count` fields that were given a time in the past. */
function reportPast(request: Request, db: Database, count: number, changes: number): void {
  const { pastEvent } = dialectOf(db);
  db.engine.expiredFields += count;
  db.wrote(request, 1, pastEvent, changes);
}

// ── HEXPIRE, HPERSIST and HTTL ──────────────────────────────────────────────

function expireIn(unit: TimeUnit): Handler {
  return (request, reply, db, session) => {
    const args = parseOptionsAndFields(request, session, HEXPIRE, db.engine.now, unit);
    if (typeof args === 'string') return refuse(request, reply, db, args);
    const e = db.findOf(request, 1, TYPE_HASH, reply);
    if (e === WRONG) return;
    const change = new TtlChange(request, db, convertEagerly(db, e), args.at);
    reply.arrayHeader(args.count);
    for (let i = args.first; i < args.end; i++) {
      const old = readField(request, i, db, change.e);
      if (Number.isNaN(old)) reply.integer(RESULT.NO_FIELD);
      else reply.integer(meetsConditions(args, old) ? change.apply(i) : RESULT.NOT_SET);
    }
    change.finish(change.changed.length === args.count ? args.options : []);
  };
}

function meetsConditions(args: FieldArguments, old: number): boolean {
  if (args.has('nx') && old !== NO_EXPIRY) return false;
  if (args.has('xx') && old === NO_EXPIRY) return false;
  return !(args.has('gt') && args.at <= old) && !(args.has('lt') && args.at >= old);
}

export const hexpire = expireIn(UNITS.ex);
export const hpexpire = expireIn(UNITS.px);
export const hexpireat = expireIn(UNITS.exat);
export const hpexpireat = expireIn(UNITS.pxat);

export const hpersist: Handler = (request, reply, db, session) => {
  const args = parseFields(request, session, ERRORS.FIELDS_COUNT_MISMATCH);
  if (typeof args === 'string') return refuse(request, reply, db, args);
  const e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  const change = new TtlChange(request, db, e, NO_EXPIRY);
  reply.arrayHeader(args.count);
  for (let i = args.first; i < args.end; i++) {
    const old = readField(request, i, db, change.e);
    if (Number.isNaN(old)) reply.integer(RESULT.NO_FIELD);
    else reply.integer(old === NO_EXPIRY ? RESULT.NO_TTL : change.apply(i));
  }
  change.finish();
};

function ttlIn({ ms, isRelative }: TimeUnit): Handler {
  return (request, reply, db, session) => {
    const args = parseFields(request, session, ERRORS.SYNTAX);
    if (typeof args === 'string') return refuse(request, reply, db, args, 'lookupOf');
    const e = db.lookupOf(request, 1, TYPE_HASH, reply);
    if (e === WRONG) return;
    const roundingMs = ms === 1 ? 0 : dialectOf(db).roundingMs;
    reply.arrayHeader(args.count);
    for (let i = args.first; i < args.end; i++) {
      const at = readField(request, i, db, e);
      const time = Math.floor((Math.max(0, at - (isRelative ? db.engine.now : 0)) + roundingMs) / ms);
      if (Number.isSafeInteger(time)) reply.integer(time);
      else if (Number.isFinite(time)) reply.bigInteger(BigInt(time));
      else reply.integer(at === NO_EXPIRY ? RESULT.NO_TTL : RESULT.NO_FIELD);
    }
  };
}

export const httl = ttlIn(UNITS.ex);
export const hpttl = ttlIn(UNITS.px);
export const hexpiretime = ttlIn(UNITS.exat);
export const hpexpiretime = ttlIn(UNITS.pxat);

// ── HGETEX, HGETDEL and HSETEX ──────────────────────────────────────────────

export const hgetex: Handler = (request, reply, db, session) => {
  const args = parseOptionsAndFields(request, session, HGETEX, db.engine.now);
  if (typeof args === 'string') return refuse(request, reply, db, args);
  const e = db[dialectOf(db).hgetexCountsHits ? 'lookupOf' : 'findOf'](request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  const error = args.resolveTime(request, db.engine.now);
  if (error !== null) return reply.error(error);
  db.willChange(e);
  const hash = expireForRead(request, db, args.options.length > 0 ? convertEagerly(db, e) : e, args);
  const change = new TtlChange(request, db, hash, args.at);
  reply.arrayHeader(args.count);
  for (let i = args.first; i < args.end; i++) {
    const old = replyField(request, i, reply, db, change.e);
    if (!Number.isNaN(old) && (args.timeIndex > 0 || (args.has('persist') && old !== NO_EXPIRY))) change.apply(i);
  }
  change.finish();
};

export const hgetdel: Handler = (request, reply, db, session) => {
  const args = parseFields(request, session, ERRORS.FIELDS_COUNT_MISMATCH);
  if (typeof args === 'string') return refuse(request, reply, db, args);
  let e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  e = expireForWrite(request, db, e, args);
  const { changes, slices, values } = db.engine;
  let deleted = 0;
  reply.arrayHeader(args.count);
  for (let i = args.first; i < args.end; i++) {
    if (Number.isNaN(replyField(request, i, reply, db, e)) || !values.hashes.delete(e, slices[0])) continue;
    deleted++;
    noteField(request, i, db);
  }
  if (deleted === 0) return;
  if (changes !== null && dialectOf(db).hgetdelAsHdel) {
    const command = changes
      .instead(db.index, 2 + args.count)
      .text('HDEL')
      .argument(request, 1);
    for (let i = args.first; i < args.end; i++) command.argument(request, i);
  }
  db.wrote(request, 1, EVENT.hdel, deleted);
  finishChange(request, db, e);
};

export const hsetex: Handler = (request, reply, db, session) => {
  const args = parseOptionsAndFields(request, session, HSETEX, db.engine.now);
  if (typeof args === 'string') return reply.error(args);
  let e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  if (args.has(e === NONE ? 'xx' : 'nx')) return reply.integer(0);
  const error = args.resolveTime(request, db.engine.now);
  if (error !== null) return reply.error(error);
  // With KEEPTTL a replica would keep the expiry time of an expired field, so it needs the HDEL.
  const overwrites = dialectOf(db).overwritesExpired && !args.has('keepttl');
  const hasDeleted = !overwrites && deleteExpired(request, db, e, args);
  // The key and its TTL stay even if no field is left. A replica deletes and recreates it, so it needs the TTL again.
  const keyExpireAt = hasDeleted && db.engine.values.hashes.count(e) === 0 ? db.expireAt(e) : NO_EXPIRY;
  if (args.has('fnx') || args.has('fxx')) {
    for (let i = args.first; i < args.end; i += 2) {
      if (Number.isNaN(readField(request, i, db, e)) !== args.has('fxx')) continue;
      if (hasDeleted) finishChange(request, db, e);
      return reply.integer(0);
    }
  }
  if (e === NONE) e = db.create(request, 1, HASH_LISTPACK, 0);
  const deletes = isPast(db, args.at);
  if (!deletes) dropOverwritten(request, db, e, args);
  if (!deletes || args.syntax === 'redis') convertBeforeSetting(request, args.first, args.end, db, e);
  finishChange(
    request,
    db,
    deletes ? setInPast(request, db, convertEagerly(db, e), args) : setFields(request, db, e, args),
  );
  if (!deletes && keyExpireAt !== NO_EXPIRY)
    db.engine.changes?.instead(db.index, 3).text('PEXPIREAT').argument(request, 1).integer(keyExpireAt);
  reply.integer(1);
};

/** Returns the hash, which may have moved. */
function setFields(request: Request, db: Database, hash: number, args: FieldArguments): number {
  const { slices, values } = db.engine;
  const { hashes } = values;
  const [field, value] = slices;
  const e = args.at === NO_EXPIRY ? hash : db.allowFieldTtls(hash);
  for (let i = args.first; i < args.end; i += 2) {
    const at = args.has('keepttl') ? readField(request, i, db, e) : args.at;
    field.argument(request, i);
    value.argument(request, i + 1);
    if (Number.isFinite(at)) hashes.ttls.put(e, field, value, at);
    else hashes.set(e, field, value);
  }
  propagateSet(request, db, args);
  notePairs(request, args.first, args.end, db);
  db.wrote(request, 1, EVENT.hset, args.count);
  if (args.timeIndex === 0) return e;
  notePairs(request, args.first, args.end, db);
  db.wrote(request, 1, EVENT.hexpire, 0);
  return e;
}

/** Propagates HSETEX with its options before the fields, which both Redis and Valkey accept. */
function propagateSet(request: Request, db: Database, args: FieldArguments): void {
  const { changes } = db.engine;
  if (changes === null) return;
  const words: string[] = dialectOf(db).propagatesConditions
    ? args.options.filter((o) => o === 'fnx' || o === 'fxx')
    : [];
  if (args.has('keepttl')) words.push('keepttl');
  if (args.timeIndex > 0) words.push('pxat', BigInt(args.at).toString());
  const command = changes
    .instead(db.index, 4 + words.length + args.end - args.first)
    .text('HSETEX')
    .argument(request, 1);
  for (const word of words) command.text(word.toUpperCase());
  for (let i = args.first - 2; i < args.end; i++) command.argument(request, i);
}

/** Implements HSETEX with a time in the past, which deletes the fields. */
function setInPast(request: Request, db: Database, e: number, args: FieldArguments): number {
  const { slices, values } = db.engine;
  const deleted: number[] = [];
  for (let i = args.first; i < args.end; i += 2) {
    // Redis stores each field before it deletes it, which can convert the hash.
    if (args.syntax === 'redis') values.hashes.set(e, slices[0].argument(request, i), slices[1].text(''));
    if (values.hashes.delete(e, slices[0].argument(request, i)) || dialectOf(db).hdelPerField) deleted.push(i);
  }
  propagateDeletion(request, db, deleted);
  const isExpiry = dialectOf(db).pastEvent === EVENT.hexpired;
  notePairs(request, args.first, args.end, db);
  db.wrote(request, 1, EVENT.hset, isExpiry ? deleted.length : args.count);
  if (isExpiry) db.wrote(request, 1, EVENT.hexpire, 0);
  notePairs(request, args.first, args.end, db);
  reportPast(request, db, args.count, 0);
  return e;
}
