/**
 * Accesses a string value as a HyperLogLog.
 *
 * Reads work in place, as do updates of the fixed-size dense encoding. Sparse updates go through a scratch buffer,
 * because they can change the length.
 */
import { copyBytes } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { NONE, STRING_RAW, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { DENSE, DENSE_BYTES, HllBuffer, ENCODING_AT, HEADER_BYTES, SPARSE } from './buffer.js';
import { countRuns, raiseToRuns } from './sparse.js';
import { emptyUnion, type Union } from './union.js';

/** 'HYLL' as a big-endian integer. */
const MAGIC = 0x48594c4c;

/** The scratch buffer, shared by all HyperLogLog commands. */
export const scratch = new HllBuffer();

/** Returns the entry `e` if it is NONE or holds a valid HyperLogLog. Otherwise returns WRONG after an error reply. */
export function sketchAt(e: number, db: Database, reply: ReplyWriter): number {
  if (e === NONE || e === WRONG || isSketch(e, db)) return e;
  reply.error(ERRORS.NOT_HYPERLOGLOG);
  return WRONG;
}

function isSketch(e: number, db: Database): boolean {
  const n = db.valueLength(e);
  if (n < HEADER_BYTES || db.view(e).getInt32(db.valueOffset(e)) !== MAGIC) return false;
  const encoding = db.bytes(e)[db.valueOffset(e) + ENCODING_AT];
  return encoding === DENSE ? n === DENSE_BYTES : encoding === SPARSE;
}

export function isDense(e: number, db: Database): boolean {
  return db.bytes(e)[db.valueOffset(e) + ENCODING_AT] === DENSE;
}

/** Counts the registers in a histogram that starts at zero. Returns false if they are corrupt. */
export function countRegisters(histogram: Int32Array, e: number, db: Database): boolean {
  const at = db.valueOffset(e);
  if (!isDense(e, db)) return countRuns(histogram, db.bytes(e), at + HEADER_BYTES, at + db.valueLength(e));
  const union = emptyUnion();
  union.merge(db.bytes(e), at + HEADER_BYTES);
  histogram.set(union.count());
  return true;
}

/** Merges the HyperLogLog in entry `e` into the union. Returns false if the value is corrupt. */
export function mergeInto(union: Union, e: number, db: Database): boolean {
  const at = db.valueOffset(e);
  if (!isDense(e, db)) return raiseToRuns(union.registers, db.bytes(e), at + HEADER_BYTES, at + db.valueLength(e));
  union.merge(db.bytes(e), at + HEADER_BYTES);
  return true;
}

/** Loads the value into the scratch buffer, or an empty HyperLogLog for NONE. Returns false if it is too long. */
export function loadScratch(e: number, db: Database): boolean {
  if (e === NONE) {
    scratch.clear();
    return true;
  }
  const n = db.valueLength(e);
  if (!scratch.fits(n)) return false;
  copyBytes(scratch.bytes, scratch.view, 0, db.bytes(e), db.view(e), db.valueOffset(e), n);
  scratch.length = n;
  return true;
}

/**
 * Stores the scratch buffer as the value of the key in argument `k`. `e` is the key's current entry, or NONE if the key
 * does not exist. Returns the new entry.
 */
export function storeScratch(e: number, request: Request, k: number, db: Database): number {
  const to = e === NONE ? db.create(request, k, STRING_RAW, scratch.length) : db.resize(e, scratch.length);
  db.setKind(to, STRING_RAW);
  db.putBytes(to, 0, scratch.bytes, scratch.view, 0, scratch.length);
  return to;
}
