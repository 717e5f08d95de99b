/**
 * INCR, DECR, INCRBY and DECRBY on 64-bit integers, and INCRBYFLOAT on an emulated C long double.
 *
 * Counters within ±2⁵³ are computed as doubles, which is exact and needs no allocation. Larger counters use BigInt.
 *
 * HOT path (benchmark: INCR), except for `addExactly`.
 */
import { decimalLength, writeDigits } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { addFloat } from '../../base/float-sum.js';
import { addInt64, parseInt64, parseInteger } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';
import { NONE, STRING, STRING_EMBSTR, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, readInteger } from '../arguments.js';

const INT64_MIN = -(2n ** 63n);
/** Not one of the engine's slices, because the reply needs it after the listeners of `wrote` have run. */
const floatSum = new Slice();

export function incr(request: Request, reply: ReplyWriter, db: Database): void {
  add(request, reply, db, 1);
}

export function decr(request: Request, reply: ReplyWriter, db: Database): void {
  add(request, reply, db, -1);
}

export function incrby(request: Request, reply: ReplyWriter, db: Database): void {
  const by = readInteger(request, 2, reply);
  if (Number.isNaN(by)) return;
  if (Number.isFinite(by)) add(request, reply, db, by);
  else addExactly(request, reply, db, int64At(request, 2) ?? 0n);
}

export function decrby(request: Request, reply: ReplyWriter, db: Database): void {
  const by = readInteger(request, 2, reply);
  if (Number.isNaN(by)) return;
  if (Number.isFinite(by)) return add(request, reply, db, -by);
  const exact = int64At(request, 2) ?? 0n;
  if (exact === INT64_MIN) return reply.error(ERRORS.DECR_OVERFLOW);
  addExactly(request, reply, db, -exact);
}

function add(request: Request, reply: ReplyWriter, db: Database, by: number): void {
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const n = e === NONE ? 0 : parseInteger(db.bytes(e), db.valueOffset(e), db.valueLength(e));
  if (Number.isNaN(n)) return reply.error(ERRORS.NOT_INTEGER);
  const sum = n + by;
  if (!Number.isSafeInteger(sum)) return addExactly(request, reply, db, BigInt(by));
  setInteger(db, e, request, sum);
  db.wrote(request, 1, EVENT.incrby, 1);
  reply.integer(sum);
}

/**
 * Stores the integer `n` in entry `e`, preserving the key's TTL. If `e` is NONE, creates the key named by argument 1.
 */
export function setInteger(db: Database, e: number, request: Request, n: number): number {
  const length = decimalLength(n);
  let to = e;
  if (e === NONE) to = db.create(request, 1, STRING, length);
  else {
    if (db.valueLength(e) !== length) to = db.resize(e, length);
    db.setKind(to, STRING);
  }
  writeDigits(db.bytes(to), db.valueOffset(to), n);
  return to;
}

function addExactly(request: Request, reply: ReplyWriter, db: Database, by: bigint): void {
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const n = e === NONE ? 0n : parseInt64(db.bytes(e), db.valueOffset(e), db.valueLength(e));
  if (n === null) return reply.error(ERRORS.NOT_INTEGER);
  const sum = addInt64(n, by);
  if (sum === null) return reply.error(ERRORS.INCR_OVERFLOW);
  db.setBytes(e, request, 1, STRING, Buffer.from(String(sum), 'latin1'));
  db.wrote(request, 1, EVENT.incrby, 1);
  reply.bigInteger(sum);
}

export function incrbyfloat(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const { slices } = db.engine;
  if (e === NONE) slices[0].integer(0);
  else slices[0].set(db.bytes(e), db.view(e), db.valueOffset(e), db.valueLength(e));
  const sum = floatSum;
  const kind = addFloat(slices[0], slices[1].argument(request, 2), sum);
  if (kind !== 'finite') return reply.error(kind === 'invalid' ? ERRORS.NOT_FLOAT : ERRORS.INCR_NOT_FINITE);
  const to = e === NONE ? db.create(request, 1, STRING_EMBSTR, sum.len) : db.resize(e, sum.len);
  db.setKind(to, STRING_EMBSTR);
  db.putBytes(to, 0, sum.u8, sum.view, sum.off, sum.len);
  const { changes } = db.engine; // propagate the result, because replicas might round differently
  if (changes !== null) changes.instead(db.index, 4).text('SET').argument(request, 1).slice(sum).text('KEEPTTL');
  db.wrote(request, 1, EVENT.incrbyfloat, 1);
  reply.bulk(sum.u8, sum.view, sum.off, sum.len);
}
