/**
 * The string under a key as a HyperLogLog.
 *
 * It is read where it lies. Changes go by way of a draft, since each may lengthen it; only dense ones, which keep their
 * length, are changed in place.
 */
import { copyBytes } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { NONE, STRING_RAW, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { DENSE, DENSE_BYTES, Draft, ENCODING_AT, HEADER_BYTES, SPARSE } from './draft.js';
import { countPacked, raiseToPacked } from './registers.js';
import { countRuns, raiseToRuns } from './sparse.js';

/** 'HYLL', as an integer. */
const MAGIC = 0x48594c4c;

/** The draft of the command that runs. */
export const draft = new Draft();

/** Returns e, a string or NONE, if it is a HyperLogLog or none; otherwise WRONG, and the reply says so. */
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

/** Adds the registers to a histogram. False: they are damaged. */
export function countRegisters(histogram: Int32Array, e: number, db: Database): boolean {
  const at = db.valueOffset(e);
  if (!isDense(e, db)) return countRuns(histogram, db.bytes(e), at + HEADER_BYTES, at + db.valueLength(e));
  countPacked(histogram, db.bytes(e), at + HEADER_BYTES);
  return true;
}

/** Raises registers of a byte each to those of this one. False: these are damaged. */
export function unite(registers: Uint8Array, e: number, db: Database): boolean {
  const at = db.valueOffset(e);
  if (!isDense(e, db)) return raiseToRuns(registers, db.bytes(e), at + HEADER_BYTES, at + db.valueLength(e));
  raiseToPacked(registers, db.bytes(e), at + HEADER_BYTES);
  return true;
}

/** Begins the draft with what the key has, or anew for NONE. False: it is longer than any can be. */
export function takeUp(e: number, db: Database): boolean {
  if (e === NONE) {
    draft.clear();
    return true;
  }
  const n = db.valueLength(e);
  if (!draft.takes(n)) return false;
  copyBytes(draft.bytes, draft.view, 0, db.bytes(e), db.view(e), db.valueOffset(e), n);
  draft.length = n;
  return true;
}

/** Puts the draft under the key of argument k; e is the result of `find`. Returns the entry. */
export function putDown(e: number, request: Request, k: number, db: Database): number {
  const to = e === NONE ? db.create(request, k, STRING_RAW, draft.length) : db.resize(e, draft.length);
  db.setKind(to, STRING_RAW);
  db.putBytes(to, 0, draft.bytes, draft.view, 0, draft.length);
  return to;
}
