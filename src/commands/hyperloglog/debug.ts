/**
 * PFDEBUG and PFSELFTEST.
 *
 * The self-test blocks the server, so it runs a tenth of Redis' iterations.
 */
import { ERRORS, unknownPfdebug } from '../../base/errors.js';
import { viewOf } from '../../base/bytes.js';
import { NONE, STRING_RAW, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { DENSE, HllBuffer, ENCODING_AT, HEADER_BYTES } from './buffer.js';
import { estimate } from './estimate.js';
import { hashElement } from './hash.js';
import {
  countPacked,
  PACKED_BYTES,
  putRegister,
  raise,
  REGISTER_BITS,
  REGISTER_COUNT,
  registerAt,
} from './registers.js';
import { scratch, isDense, storeScratch, sketchAt, loadScratch } from './sketch.js';
import { countRuns, readRun, run } from './sparse.js';

/** PFDEBUG GETREG|DECODE|ENCODING|TODENSE key, or PFDEBUG SIMD ON|OFF */
export function pfdebug(request: Request, reply: ReplyWriter, db: Database): void {
  if (reply.profile.pfdebugSimd && request.is(1, 'simd')) {
    // The registers are always merged without SIMD, so the reply is that of a server on a CPU that lacks it.
    const isValid = request.is(2, 'on') || request.is(2, 'off');
    return isValid ? reply.simple('disabled') : reply.error('ERR Argument must be ON or OFF');
  }
  const found = db.findOf(request, 2, TYPE_STRING, reply);
  if (found === NONE) return reply.error(ERRORS.KEY_MISSING);
  const e = sketchAt(found, db, reply);
  if (e === WRONG) return;
  db.setKind(e, STRING_RAW);
  if (request.is(1, 'getreg')) writeRegisters(e, request, reply, db);
  else if (request.is(1, 'decode')) decode(e, reply, db);
  else if (request.is(1, 'encoding')) reply.simple(isDense(e, db) ? 'dense' : 'sparse');
  else if (request.is(1, 'todense')) {
    const wasDense = isDense(e, db);
    if (makeDense(e, request, reply, db) !== WRONG) reply.integer(wasDense ? 0 : 1);
  } else reply.error(unknownPfdebug(request.text(1)));
}

/**
 * Converts the HyperLogLog to the dense encoding and returns its entry. Replies with an error and returns WRONG if the
 * value is corrupt.
 */
function makeDense(e: number, request: Request, reply: ReplyWriter, db: Database): number {
  if (isDense(e, db)) return e;
  if (!loadScratch(e, db) || !scratch.makeDense()) {
    reply.error(ERRORS.CORRUPT_HYPERLOGLOG);
    return WRONG;
  }
  db.wroteSilently(request, 2, 1);
  db.engine.feed?.written(db, request.buf, request.view, request.off[2], request.len[2], EVENT.pfadd);
  return storeScratch(e, request, 2, db);
}

function writeRegisters(e: number, request: Request, reply: ReplyWriter, db: Database): void {
  const to = makeDense(e, request, reply, db);
  if (to === WRONG) return;
  const from = db.valueOffset(to) + HEADER_BYTES;
  reply.arrayHeader(REGISTER_COUNT);
  for (let i = 0; i < REGISTER_COUNT; i++) reply.integer(registerAt(db.bytes(to), from, i));
}

/** Prints the sparse opcodes: `z:` for ZERO, `Z:` for XZERO, and `v:` for VAL with its rank and length. */
function decode(e: number, reply: ReplyWriter, db: Database): void {
  if (isDense(e, db)) return reply.error(ERRORS.NOT_SPARSE);
  const bytes = db.bytes(e);
  const at = db.valueOffset(e);
  const end = at + db.valueLength(e);
  const opcodes: string[] = [];
  for (let p = at + HEADER_BYTES; p < end; ) {
    const next = readRun(bytes, p, end);
    if (run.rank > 0) opcodes.push(`v:${run.rank},${run.length}`);
    else opcodes.push(`${next - p === 2 ? 'Z' : 'z'}:${run.length}`);
    p = next;
  }
  reply.bulkText(opcodes.join(' '));
}

// ── PFSELFTEST ──────────────────────────────────────────────────────────────

const ROUNDS = 100;
const ELEMENTS = 1_000_000;
/** The largest relative error that the self-test accepts: six standard errors. */
const TOLERANCE = (6 * 1.04) / Math.sqrt(REGISTER_COUNT);

export function pfselftest(_request: Request, reply: ReplyWriter, db: Database): void {
  const { random, values } = db.engine;
  const failure = testRegisters(random) ?? testEstimates(random, values.limits.hllSparseMaxBytes);
  if (failure === null) reply.ok();
  else reply.error(`TESTFAILED ${failure}`);
}

/** Checks that writing a register does not affect its neighbours. */
function testRegisters(random: () => number): string | null {
  const packed = new Uint8Array(PACKED_BYTES);
  const expected = new Uint8Array(REGISTER_COUNT);
  for (let round = 0; round < ROUNDS; round++) {
    for (let i = 0; i < REGISTER_COUNT; i++) {
      expected[i] = random() * 64;
      putRegister(packed, 0, i, expected[i]);
    }
    for (let i = 0; i < REGISTER_COUNT; i++) {
      const rank = registerAt(packed, 0, i);
      if (rank !== expected[i]) return `Register ${i} should be ${expected[i]} but is ${rank}`;
    }
  }
  return null;
}

/** Checks at 1, 10, 100, … elements that the sparse and dense encodings agree and the estimate is accurate. */
function testEstimates(random: () => number, max: number): string | null {
  const packed = new Uint8Array(PACKED_BYTES);
  const other = new HllBuffer();
  other.clear();
  const element = new Uint8Array(8);
  const view = viewOf(element);
  view.setUint32(4, random() * 2 ** 32, true);
  const seed = random() * 2 ** 32;
  for (let n = 1, checkpoint = 1; n <= ELEMENTS; n++) {
    view.setInt32(0, n ^ seed, true);
    const hashed = hashElement(element, view, 0, element.length);
    raise(packed, 0, hashed & (REGISTER_COUNT - 1), hashed >> REGISTER_BITS);
    other.raise(hashed & (REGISTER_COUNT - 1), hashed >> REGISTER_BITS, max);
    if (n !== checkpoint) continue;
    checkpoint *= 10;
    const isPacked = other.bytes[ENCODING_AT] === DENSE;
    if (isPacked && n < max / 2) return 'sparse encoding not used';
    const count = estimateOf((to) => countPacked(to, packed, 0));
    const again = estimateOf((to) => {
      if (isPacked) countPacked(to, other.bytes, HEADER_BYTES);
      else countRuns(to, other.bytes, HEADER_BYTES, other.length);
    });
    if (count !== again) return 'dense/sparse disagree';
    const error = Math.abs(n - count);
    if (error > (n === 10 ? 1 : Math.ceil(TOLERANCE * n))) return `Too big error. card:${n} abserr:${error}`;
  }
  return null;
}

function estimateOf(count: (histogram: Int32Array) => void): number {
  const histogram = new Int32Array(64);
  count(histogram);
  return estimate(histogram);
}
