/**
 * Hash commands on individual fields: HSET, HMSET, HSETNX, HGET, HMGET, HDEL, HEXISTS, HSTRLEN, HLEN, HINCRBY and
 * HINCRBYFLOAT.
 *
 * HOT path (benchmark: HSET).
 */
import { ERRORS, wrongArity } from '../../base/errors.js';
import { addFloat, kindOfFloat } from '../../base/float-sum.js';
import { addInt64, parseInt64, parseInteger } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';
import { HASH_LISTPACK, NO_EXPIRY, NONE, TYPE_HASH, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, readInteger } from '../arguments.js';
import {
  dropOverwritten,
  expireForRead,
  expireForWrite,
  finishChange,
  hasExpiredFields,
  noteField,
  notePairs,
  readLive,
  type FieldRange,
} from './expired.js';
import { dialectOf } from './dialects.js';

/** The field of a command such as HGET. */
const ONE_FIELD: FieldRange = { first: 2, end: 3, step: 1 };

/** Looks up a hash for a command that reads the fields from argument 2 on. Returns the hash, NONE or WRONG. */
function lookupFields(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG || !hasExpiredFields(db, e)) return e;
  return expireForRead(request, db, e, { first: 2, end: request.argc, step: 1 });
}

/** Looks up a hash for a command that changes the field in argument 2. Returns the hash, NONE or WRONG. */
function findField(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG || !hasExpiredFields(db, e)) return e;
  if (!dialectOf(db).overwritesExpired) return expireForWrite(request, db, e, ONE_FIELD);
  dropOverwritten(request, db, e, ONE_FIELD);
  return e;
}

/** True if a replica may still have an expired value for the field, so that it needs the result of the write. */
function needsResult(db: Database, e: number): boolean {
  return e !== NONE && db.hasFieldTtls(e) && dialectOf(db).overwritesExpired;
}

/** Points `slices[1]` at the value of the field in argument `i`. Returns false if it is missing or has expired. */
function readValue(request: Request, i: number, db: Database, e: number): boolean {
  if (e === NONE) return false;
  const { values, slices } = db.engine;
  const field = slices[0].argument(request, i);
  return db.hasFieldTtls(e) ? !Number.isNaN(readLive(db, e, field, slices[1])) : values.hashes.get(e, field, slices[1]);
}

export function hset(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc % 2 !== 0) return reply.error(wrongArity('hset'));
  const added = setPairs(request, reply, db);
  if (added !== WRONG) reply.integer(added);
}

export function hmset(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc % 2 !== 0) return reply.error(wrongArity('hmset'));
  if (setPairs(request, reply, db) !== WRONG) reply.ok();
}

/** Sets the field-value pairs that start at argument 2. Returns the number of new fields, or WRONG. */
function setPairs(request: Request, reply: ReplyWriter, db: Database): number {
  let e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return WRONG;
  const isNew = e === NONE;
  if (isNew) e = db.create(request, 1, HASH_LISTPACK, 0);
  else if (hasExpiredFields(db, e)) dropOverwritten(request, db, e, { first: 2, end: request.argc, step: 2 });
  const { values, slices } = db.engine;
  const { hashes } = values;
  const [field, value] = slices;
  convertBeforeSetting(request, 2, request.argc, db, e);
  const count = (request.argc - 2) >> 1;
  let added = 0;
  if (isNew && hashes.fill(e, request, 2, count)) added = count;
  else
    for (let i = 2; i < request.argc; i += 2)
      if (hashes.set(e, field.argument(request, i), value.argument(request, i + 1))) added++;
  db.trackFieldTtls(e);
  notePairs(request, 2, request.argc, db);
  db.wrote(request, 1, EVENT.hset, count);
  return added;
}

export function hsetnx(request: Request, reply: ReplyWriter, db: Database): void {
  let e = findField(request, reply, db);
  if (e === WRONG) return;
  const { values, slices } = db.engine;
  const field = slices[0].argument(request, 2);
  if (e === NONE) e = db.create(request, 1, HASH_LISTPACK, 0);
  else if (values.hashes.has(e, field)) return reply.integer(0);
  const sendsResult = needsResult(db, e);
  values.hashes.set(e, field, slices[1].argument(request, 3));
  db.trackFieldTtls(e);
  if (sendsResult)
    db.engine.changes?.instead(db.index, 4).text('HSET').argument(request, 1).argument(request, 2).argument(request, 3);
  noteField(request, 2, db);
  db.wrote(request, 1, EVENT.hset, 1);
  reply.integer(1);
}

export function hget(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupFields(request, reply, db);
  if (e !== WRONG) writeField(request, 2, reply, db, e);
}

function writeField(request: Request, i: number, reply: ReplyWriter, db: Database, e: number): void {
  const value = db.engine.slices[1];
  if (!readValue(request, i, db, e)) reply.nil();
  else reply.bulk(value.u8, value.view, value.off, value.len);
}

export function hmget(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupFields(request, reply, db);
  if (e === WRONG) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) writeField(request, i, reply, db, e);
}

export function hdel(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.findOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  const { values, slices } = db.engine;
  let deleted = 0;
  const skipsExpired = hasExpiredFields(db, e) && !dialectOf(db).countsExpired;
  for (let i = 2; i < request.argc && values.hashes.count(e) > 0; i++) {
    if (skipsExpired && !readValue(request, i, db, e)) continue;
    if (!values.hashes.delete(e, slices[0].argument(request, i))) continue;
    deleted++;
    noteField(request, i, db);
  }
  if (deleted > 0) {
    db.wrote(request, 1, EVENT.hdel, deleted);
    finishChange(request, db, e);
  }
  reply.integer(deleted);
}

export function hexists(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupFields(request, reply, db);
  if (e !== WRONG) reply.integer(readValue(request, 2, db, e) ? 1 : 0);
}

export function hstrlen(request: Request, reply: ReplyWriter, db: Database): void {
  const e = lookupFields(request, reply, db);
  if (e !== WRONG) reply.integer(readValue(request, 2, db, e) ? db.engine.slices[1].len : 0);
}

export function hlen(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e !== WRONG) reply.integer(e === NONE ? 0 : db.engine.values.hashes.count(e));
}

// ── counters ────────────────────────────────────────────────────────────────

/** A counter's new value. The engine's slices may not outlive the listeners of `wrote`, and the reply needs it. */
const result = new Slice();

export function hincrby(request: Request, reply: ReplyWriter, db: Database): void {
  const by = readInteger(request, 3, reply);
  if (Number.isNaN(by)) return;
  const e = findField(request, reply, db);
  if (e === WRONG) return;
  const { values, slices } = db.engine;
  const old = slices[1];
  const exists = e !== NONE && values.hashes.get(e, slices[0].argument(request, 2), old);
  const n = exists ? parseInteger(old.u8, old.off, old.len) : 0;
  if (Number.isNaN(n)) return reply.error(ERRORS.HASH_NOT_INTEGER);
  const sum = n + by;
  if (!Number.isSafeInteger(sum)) return incrementExactly(request, reply, db, e, exists ? old : null);
  const sendsResult = needsResult(db, e);
  const at = put(request, db, e, result.integer(sum));
  if (sendsResult) propagateResult(request, db, at, result);
  noteField(request, 2, db);
  db.wrote(request, 1, EVENT.hincrby, 1);
  reply.integer(sum);
}

/** Implements HINCRBY with BigInt arithmetic, for values beyond ±2⁵³. */
function incrementExactly(request: Request, reply: ReplyWriter, db: Database, e: number, old: Slice | null): void {
  const n = old === null ? 0n : parseInt64(old.u8, old.off, old.len);
  if (n === null) return reply.error(ERRORS.HASH_NOT_INTEGER);
  const sum = addInt64(n, int64At(request, 3) ?? 0n);
  if (sum === null) return reply.error(ERRORS.INCR_OVERFLOW);
  const sendsResult = needsResult(db, e);
  const at = put(request, db, e, result.text(String(sum)));
  if (sendsResult) propagateResult(request, db, at, result);
  noteField(request, 2, db);
  db.wrote(request, 1, EVENT.hincrby, 1);
  reply.bigInteger(sum);
}

export function hincrbyfloat(request: Request, reply: ReplyWriter, db: Database): void {
  const { values, slices } = db.engine;
  const by = kindOfFloat(slices[0].argument(request, 3));
  if (by !== 'finite') return reply.error(by === 'invalid' ? ERRORS.NOT_FLOAT : ERRORS.HASH_BY_NOT_FINITE);
  const e = findField(request, reply, db);
  if (e === WRONG) return;
  if (e === NONE || !values.hashes.get(e, slices[0].argument(request, 2), slices[1])) slices[1].integer(0);
  const sum = addFloat(slices[1], slices[0].argument(request, 3), result);
  if (sum !== 'finite') return reply.error(sum === 'invalid' ? ERRORS.HASH_NOT_FLOAT : ERRORS.INCR_NOT_FINITE);
  propagateResult(request, db, put(request, db, e, result), result);
  noteField(request, 2, db);
  db.wrote(request, 1, EVENT.hincrbyfloat, 1);
  reply.bulk(result.u8, result.view, result.off, result.len);
}

/** Propagates a counter's new value and its expiry time. HINCRBYFLOAT always does, since replicas might round. */
function propagateResult(request: Request, db: Database, at: number, value: Slice): void {
  const { changes, profile } = db.engine;
  if (changes === null) return;
  if (at === NO_EXPIRY && !profile.hincrbyfloatAsHsetex) {
    changes.instead(db.index, 4).text('HSET').argument(request, 1).argument(request, 2).slice(value);
    return;
  }
  const keepsTtl = profile.fieldTtlDialect === 'redis';
  const args = changes
    .instead(db.index, keepsTtl ? 7 : 8)
    .text('HSETEX')
    .argument(request, 1);
  if (keepsTtl) args.text('KEEPTTL');
  else args.text('PXAT').integer(at);
  args.text('FIELDS').text('1').argument(request, 2).slice(value);
}

/** Sets the field in argument 2, creating the hash if needed. The field keeps its expiry time, which is returned. */
function put(request: Request, db: Database, e: number, value: Slice): number {
  const { values, slices } = db.engine;
  const { hashes } = values;
  const hash = e === NONE ? db.create(request, 1, HASH_LISTPACK, 0) : e;
  const field = slices[0].argument(request, 2);
  const at = db.hasFieldTtls(hash) ? hashes.getWithTtl(hash, field, slices[1]) || NO_EXPIRY : NO_EXPIRY;
  if (at === NO_EXPIRY) hashes.set(hash, field, value);
  else hashes.ttls.put(hash, field, value, at);
  db.trackFieldTtls(hash);
  return at;
}

/** Converts a listpack if the pairs in arguments `first` to `end` are assumed not to fit (`hashTypeTryConversion`). */
export function convertBeforeSetting(request: Request, first: number, end: number, db: Database, e: number): void {
  const { profile, values } = db.engine;
  let longest = 0;
  for (let i = first; i < end; i++) if (request.len[i] > longest) longest = request.len[i];
  const isMany = profile.convertsByArgumentCount && (end - first) / 2 > values.limits.hashMaxListpackEntries;
  values.hashes.convertIfTooLong(e, isMany ? Number.POSITIVE_INFINITY : longest);
}
