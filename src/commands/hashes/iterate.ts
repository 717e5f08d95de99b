/**
 * Commands that iterate over a hash: HGETALL, HKEYS, HVALS, HSCAN and HRANDFIELD.
 *
 * The cursor's `field` and `value` slices point into the hash's memory, so the hash must not change during iteration.
 * Fields that have expired but are still stored are skipped.
 */
import { ERRORS } from '../../base/errors.js';
import { Slice } from '../../base/slice.js';
import { HASH_LISTPACK, NONE, TYPE_HASH, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { Workspace } from '../../keyspace/scratch.js';
import { Copies } from '../../keyspace/types/copies.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { fitsWhenDoubled, readSignedCount } from '../arguments.js';
import { readCursor, readScanOptions, ScanReply, writeEmptyScan } from '../cursor.js';
import { hasExpiredFields } from './expired.js';
import { dialectOf } from './dialects.js';
import { deleteExpiredFields } from '../../keyspace/maintenance/field-expiry.js';
import { EVENT } from '../../keyspace/events.js';
import { allows, type Session } from '../handler.js';

/** HRANDFIELD deletes at most this many expired fields, which bounds its latency. */
const MAX_DELETED = 10_000;

function liveCount(db: Database, e: number): number {
  if (e === NONE) return 0;
  const { expiredBefore, values } = db.engine;
  return values.hashes.count(e) - (db.hasFieldTtls(e) ? values.hashes.ttls.countBefore(e, expiredBefore) : 0);
}

export function hgetall(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  reply.mapHeader(liveCount(db, e));
  if (e !== NONE) writeAll(reply, db, e, 'both');
}

export function hkeys(request: Request, reply: ReplyWriter, db: Database): void {
  list(request, reply, db, 'fields');
}

export function hvals(request: Request, reply: ReplyWriter, db: Database): void {
  list(request, reply, db, 'values');
}

type Part = 'fields' | 'values' | 'both';

function list(request: Request, reply: ReplyWriter, db: Database, part: Part): void {
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  reply.arrayHeader(liveCount(db, e));
  if (e !== NONE) writeAll(reply, db, e, part);
}

function writeAll(reply: ReplyWriter, db: Database, e: number, part: Part): void {
  const { hashes } = db.engine.values;
  if (part === 'both' && db.kind(e) === HASH_LISTPACK) return hashes.emitListpack(e, reply);
  const { cursor } = hashes;
  for (hashes.start(e, cursor); hashes.next(cursor); ) {
    if (cursor.expireAt < db.engine.expiredBefore) continue;
    if (part !== 'values') writeSlice(reply, cursor.field);
    if (part !== 'fields') writeSlice(reply, cursor.value);
  }
}

function writeSlice(reply: ReplyWriter, slice: Slice): void {
  reply.bulk(slice.u8, slice.view, slice.off, slice.len);
}

export function hscan(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const cursor = readCursor(request, 2, reply);
  if (Number.isNaN(cursor)) return;
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG) return;
  if (e === NONE) return writeEmptyScan(reply);
  const options = readScanOptions(request, 3, reply, allows(session, 'hscanNoValues') ? 'novalues' : 'no type');
  if (options === null) return;
  const { expiredBefore, values } = db.engine;
  const page = new ScanReply(reply, options);
  const pair = (field: Slice, value: Slice, expireAt: number): void => {
    if (expireAt >= expiredBefore && page.startPair(field)) writeSlice(reply, value);
  };
  page.end(values.hashes.scan(e, cursor, options.count, { pair }));
}

/** HRANDFIELD key [count [WITHVALUES]] */
export function hrandfield(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc > 2) return randomFields(request, reply, db);
  const e = lookupForRandom(request, reply, db);
  if (e === WRONG) return;
  if (liveCount(db, e) === 0) return reply.nil();
  if (hasExpiredFields(db, e)) return pickLive(db, e, 1, reply, (field) => writeSlice(reply, field));
  const { hashes } = db.engine.values;
  const { cursor } = hashes;
  hashes.random(e, db.engine.random, cursor);
  writeSlice(reply, cursor.field);
}

function randomFields(request: Request, reply: ReplyWriter, db: Database): void {
  const count = readSignedCount(request, 2, reply);
  if (Number.isNaN(count)) return;
  if (request.argc > 4 || (request.argc === 4 && !request.is(3, 'withvalues'))) return reply.error(ERRORS.SYNTAX);
  const withValues = request.argc === 4;
  if (withValues && !fitsWhenDoubled(request, 2)) return reply.error(ERRORS.OUT_OF_RANGE);
  const e = lookupForRandom(request, reply, db);
  if (e === WRONG) return;
  const live = liveCount(db, e);
  if (live === 0) return reply.arrayHeader(0);
  const { hashes } = db.engine.values;
  const n = count < 0 ? -count : Math.min(count, live);
  reply.arrayHeader(withValues && reply.resp === 2 ? n * 2 : n);
  const pair = (field: Slice, value: Slice): void => {
    if (withValues && reply.resp === 3) reply.arrayHeader(2);
    writeSlice(reply, field);
    if (withValues) writeSlice(reply, value);
  };
  if (hasExpiredFields(db, e)) return pickLive(db, e, count < 0 ? count : n, reply, pair);
  if (count >= 0) return hashes.sample(e, n, db.engine.random, { pair });
  const { cursor } = hashes;
  for (let i = 0; i < n && !reply.isOverLimit; i++) {
    hashes.random(e, db.engine.random, cursor);
    pair(cursor.field, cursor.value);
  }
}

/** Looks up the hash of HRANDFIELD. Redis first deletes its expired fields. */
function lookupForRandom(request: Request, reply: ReplyWriter, db: Database): number {
  const e = db.lookupOf(request, 1, TYPE_HASH, reply);
  if (e === WRONG || !hasExpiredFields(db, e) || !db.engine.mayExpire || !dialectOf(db).readsDelete) return e;
  const count = db.engine.values.hashes.count(e);
  return deleteExpiredFields(db, e, MAX_DELETED, EVENT.hexpired) === count ? NONE : e;
}

/** Picks among the fields that have not expired: `count` distinct ones, or `-count` with repetitions. */
function pickLive(
  db: Database,
  e: number,
  count: number,
  reply: ReplyWriter,
  pair: (field: Slice, value: Slice) => void,
): void {
  const { expiredBefore, random, values } = db.engine;
  const { cursor } = values.hashes;
  const live = new Copies(new Workspace());
  for (values.hashes.start(e, cursor); values.hashes.next(cursor); ) {
    if (cursor.expireAt < expiredBefore) continue;
    live.add(cursor.field);
    live.add(cursor.value);
  }
  const size = live.count / 2;
  const [field, value] = [new Slice(), new Slice()];
  const emit = (i: number): void => pair(live.read(2 * i, field), live.read(2 * i + 1, value));
  for (let n = count; n < 0 && !reply.isOverLimit; n++) emit(Math.floor(random() * size));
  for (let i = 0, wanted = count; wanted > 0; i++) {
    if (random() * (size - i) >= wanted) continue;
    emit(i);
    wanted--;
  }
}
