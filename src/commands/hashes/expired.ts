/**
 * Lazy expiry of hash fields: what a command does about fields that have expired but are still stored.
 *
 * A command never returns such a field. A replica applies a write without looking at the clock, so the primary either
 * deletes the expired fields that the write names and propagates HDEL, or propagates a write that replaces them. Redis
 * also deletes them on a read, while Valkey leaves that to active expiry. HLEN counts them in both.
 */
import type { Slice } from '../../base/slice.js';
import type { Database } from '../../keyspace/database.js';
import { NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import { MAX_TEXT_BYTES, type Request } from '../../resp/request.js';
import { dialectOf } from './dialects.js';

/** The fields that a command names: every `step`th argument from `first` up to, but excluding, `end`. */
export interface FieldRange {
  readonly first: number;
  readonly end: number;
  readonly step: number;
}

/** Names the field in argument `i` in the next event, for subkey notifications. */
export function noteField(request: Request, i: number, { engine }: Database): void {
  // A field that is too long for a string cannot be part of a channel name or message.
  if (engine.subkeys !== null && request.len[i] <= MAX_TEXT_BYTES) engine.subkeys.push(request.text(i));
}

/** Like `noteField`, for the field-value pairs from argument `first` up to `end`. */
export function notePairs(request: Request, first: number, end: number, db: Database): void {
  if (db.engine.subkeys !== null) for (let i = first; i < end; i += 2) noteField(request, i, db);
}

export function hasExpiredFields(db: Database, e: number): boolean {
  const { engine } = db;
  return e !== NONE && db.hasFieldTtls(e) && engine.values.hashes.ttls.earliest(e) < engine.expiredBefore;
}

/**
 * Points `out` at the value of a field and returns its expiry time, which is Infinity without a TTL. Returns NaN if the
 * field is missing or has expired, or if `e` is NONE.
 */
export function readLive(db: Database, e: number, field: Slice, out: Slice): number {
  const at = e === NONE ? Number.NaN : db.engine.values.hashes.getWithTtl(e, field, out);
  return at < db.engine.expiredBefore ? Number.NaN : at;
}

/** Deletes the named fields that have expired. Returns the hash, or NONE if that has deleted the key. */
export function expireForWrite(request: Request, db: Database, e: number, fields: FieldRange): number {
  return deleteExpired(request, db, e, fields) ? finishChange(request, db, e) : e;
}

/** Deletes the named fields that have expired. Returns true if there were any; the caller must then `finishChange`. */
export function deleteExpired(request: Request, db: Database, e: number, fields: FieldRange): boolean {
  if (!hasExpiredFields(db, e)) return false;
  const { engine } = db;
  const { hashes } = engine.values;
  const [field, value] = engine.slices;
  const before = engine.expiredFields;
  for (let i = fields.first; i < fields.end; i += fields.step) {
    if (!(hashes.getWithTtl(e, field.argument(request, i), value) < engine.expiredBefore)) continue;
    db.willChange(e);
    hashes.delete(e, field);
    engine.expiredFields++;
    noteField(request, i, db);
    engine.changes?.expired(db.index, 3).text('HDEL').argument(request, 1).argument(request, i);
  }
  if (engine.expiredFields === before) return false;
  db.wrote(request, 1, EVENT.hexpired, 0);
  return true;
}

/**
 * Deletes the expired fields that a write is about to replace, if the dialect does so. The hash may be empty until the
 * caller has set the fields. No HDEL is propagated, so the write must reach replicas with its values and expiry times.
 */
export function dropOverwritten(request: Request, db: Database, e: number, fields: FieldRange): void {
  if (!hasExpiredFields(db, e) || !dialectOf(db).overwritesExpired) return;
  const { engine } = db;
  const { hashes } = engine.values;
  const [field, value] = engine.slices;
  const before = engine.expiredFields;
  for (let i = fields.first; i < fields.end; i += fields.step)
    if (Number.isNaN(readLive(db, e, field.argument(request, i), value)) && hashes.delete(e, field))
      engine.expiredFields++;
  if (engine.expiredFields > before) db.wrote(request, 1, EVENT.hexpired, 0);
}

/** Like `expireForWrite`, for a command that only reads the fields. */
export function expireForRead(request: Request, db: Database, e: number, fields: FieldRange): number {
  return db.engine.mayExpire && dialectOf(db).readsDelete ? expireForWrite(request, db, e, fields) : e;
}

/**
 * Ends a change that may have removed fields or changed TTLs. Returns the hash, or NONE if it was empty and is deleted.
 */
export function finishChange(request: Request, db: Database, e: number): number {
  const isEmpty = db.engine.values.hashes.count(e) === 0;
  if (isEmpty) db.removeIfEmpty(request, 1, e);
  else db.trackFieldTtls(e);
  return isEmpty ? NONE : e;
}
