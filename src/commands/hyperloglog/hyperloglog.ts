/**
 * PFADD, PFCOUNT and PFMERGE. A HyperLogLog estimates the number of distinct elements using about 12 KiB of memory.
 *
 * HOT path (benchmarks: PFADD, PFCOUNT).
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, STRING_RAW, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { CARDINALITY_AT, CORRUPT, HEADER_BYTES, STALE, STALE_AT } from './buffer.js';
import { estimate } from './estimate.js';
import { hashElement } from './hash.js';
import { RANK_COUNT, raise, REGISTER_BITS, REGISTER_COUNT } from './registers.js';
import { countRegisters, scratch, isDense, storeScratch, sketchAt, loadScratch, mergeInto } from './sketch.js';
import { emptyUnion, type Union } from './union.js';

/** Scratch space, which is cleared before each use. */
const histogram = new Int32Array(RANK_COUNT);

/** PFADD key [element …] */
export function pfadd(request: Request, reply: ReplyWriter, db: Database): void {
  const e = sketchAt(db.findOf(request, 1, TYPE_STRING, reply), db, reply);
  if (e === WRONG) return;
  let to = e;
  let changes = 0;
  if (e !== NONE && isDense(e, db)) changes = addDense(e, request, db);
  else {
    if (!loadScratch(e, db)) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
    const raised = addToScratch(request, db.engine.values.limits.hllSparseMaxBytes);
    if (e === NONE || raised !== 0) to = storeScratch(e, request, 1, db);
    if (raised === CORRUPT) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
    changes = e === NONE ? raised + 1 : raised;
  }
  db.setKind(to, STRING_RAW);
  if (changes > 0) {
    db.bytes(to)[db.valueOffset(to) + STALE_AT] |= STALE;
    db.wrote(request, 1, EVENT.pfadd, changes);
  }
  reply.integer(changes > 0 ? 1 : 0);
}

function addDense(e: number, request: Request, db: Database): number {
  const bytes = db.bytes(e);
  const from = db.valueOffset(e) + HEADER_BYTES;
  let raised = 0;
  for (let i = 2; i < request.argc; i++) {
    const hashed = hashElement(request.buf, request.view, request.off[i], request.len[i]);
    raised += raise(bytes, from, hashed & (REGISTER_COUNT - 1), hashed >> REGISTER_BITS);
  }
  return raised;
}

/**
 * Adds the request's elements to the scratch buffer. Returns the number of elements that changed a register, or
 * CORRUPT.
 */
function addToScratch(request: Request, max: number): number {
  let raised = 0;
  for (let i = 2; i < request.argc; i++) {
    const hashed = hashElement(request.buf, request.view, request.off[i], request.len[i]);
    const one = scratch.raise(hashed & (REGISTER_COUNT - 1), hashed >> REGISTER_BITS, max);
    if (one === CORRUPT) return CORRUPT;
    raised += one;
  }
  return raised;
}

/** PFCOUNT key [key …] */
export function pfcount(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc > 2) return countUnion(request, reply, db);
  const e = sketchAt(db.lookupOf(request, 1, TYPE_STRING, reply), db, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  const isStale = (db.bytes(e)[db.valueOffset(e) + STALE_AT] & STALE) !== 0;
  if (isStale || db.kind(e) !== STRING_RAW) db.willChange(e);
  db.setKind(e, STRING_RAW);
  const view = db.view(e);
  const at = db.valueOffset(e) + CARDINALITY_AT;
  if (isStale) {
    db.touchModified(e);
    histogram.fill(0);
    if (!countRegisters(histogram, e, db)) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
    const count = estimate(histogram);
    if (Number.isSafeInteger(count)) {
      view.setInt32(at, count, true);
      view.setInt32(at + 4, count / 2 ** 32, true);
    } else view.setBigInt64(at, asLong(count), true);
    // Updating the cached cardinality modifies the value, so PFCOUNT is propagated.
    db.wrote(request, 1, EVENT.none, 1);
  }
  const count = view.getUint32(at, true) + view.getInt32(at + 4, true) * 2 ** 32;
  if (Number.isSafeInteger(count)) reply.integer(count);
  else reply.bigInteger(view.getBigInt64(at, true));
}

function countUnion(request: Request, reply: ReplyWriter, db: Database): void {
  const union = emptyUnion();
  for (let i = 1; i < request.argc; i++) {
    const e = sketchAt(db.lookupOf(request, i, TYPE_STRING, reply), db, reply);
    if (e === WRONG) return;
    if (e !== NONE && !mergeInto(union, e, db)) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
  }
  const count = estimate(union.count());
  if (Number.isSafeInteger(count)) reply.integer(count);
  else reply.bigInteger(asLong(count));
}

/** Converts an estimate above 2^53 as a C cast does: an overflow yields the minimum 64-bit integer. */
function asLong(count: number): bigint {
  return count < 2 ** 63 ? BigInt(count) : -(2n ** 63n);
}

/** PFMERGE destkey [sourcekey …]. The destination also counts as a source. */
export function pfmerge(request: Request, reply: ReplyWriter, db: Database): void {
  let becomesDense = false;
  const union = emptyUnion();
  for (let i = 1; i < request.argc; i++) {
    const e = sketchAt(db.lookupOf(request, i, TYPE_STRING, reply), db, reply);
    if (e === WRONG) return;
    if (e === NONE) continue;
    if (isDense(e, db)) becomesDense = true;
    if (!mergeInto(union, e, db)) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
  }
  const e = db.find(request, 1);
  let to = e;
  if (e !== NONE && isDense(e, db)) union.pack(db.bytes(e), db.valueOffset(e) + HEADER_BYTES);
  else {
    if (!loadScratch(e, db)) return reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
    raiseScratch(union, becomesDense, db.engine.values.limits.hllSparseMaxBytes);
    to = storeScratch(e, request, 1, db);
  }
  db.setKind(to, STRING_RAW);
  db.bytes(to)[db.valueOffset(to) + STALE_AT] |= STALE;
  db.wrote(request, 1, EVENT.pfadd, 1);
  reply.ok();
}

function raiseScratch(union: Union, becomesDense: boolean, max: number): void {
  if (becomesDense) {
    union.pack(scratch.bytes, HEADER_BYTES);
    scratch.markDense();
  } else {
    const { registers, byFours } = union;
    for (let four = 0; four < byFours.length; four++) {
      if (byFours[four] === 0) continue;
      for (let i = four * 4; i < four * 4 + 4; i++) if (registers[i] !== 0) scratch.raise(i, registers[i], max);
    }
  }
}
