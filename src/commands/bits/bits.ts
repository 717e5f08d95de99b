/**
 * SETBIT, GETBIT, BITCOUNT and BITPOS.
 *
 * Counting and searching process whole words. The partial bytes at both ends of a range are handled separately.
 *
 * HOT path (benchmarks: SETBIT, BITCOUNT).
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, STRING_RAW, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, readInteger } from '../arguments.js';
import { type BitRange, growString, rangeOf, readOffset, readUnit } from './offsets.js';
import { popcount, MEMORY_BYTES, getKernel, STEP_BYTES } from './kernel.js';

/** For shorter ranges, calling kernel.ts or `Buffer.compare` takes more time than it saves. */
const LONG_BYTES = 512;
/** BITPOS' pattern stays in the CPU's cache. */
const MAX_PATTERN_BYTES = 1 << 16;

export function setbit(request: Request, reply: ReplyWriter, db: Database): void {
  const offset = readOffset(request, 2, reply, db);
  if (Number.isNaN(offset)) return;
  const bit = integerAt(request, 3);
  if (bit !== 0 && bit !== 1) return reply.error(ERRORS.BIT_VALUE);
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const byte = Math.floor(offset / 8);
  const mask = 0x80 >> (offset % 8);
  const grows = e === NONE || db.valueLength(e) <= byte;
  const to = growString(e, request, db, byte + 1);
  db.setKind(to, STRING_RAW);
  const at = db.valueOffset(to) + byte;
  const bytes = db.bytes(to);
  const before = (bytes[at] & mask) === 0 ? 0 : 1;
  if (grows || before !== bit) {
    db.engine.snapshot?.willOverwrite(to, byte, byte + 1);
    bytes[at] = bit === 1 ? bytes[at] | mask : bytes[at] & ~mask;
    db.wrote(request, 1, EVENT.setbit, 1);
  }
  reply.integer(before);
}

export function getbit(request: Request, reply: ReplyWriter, db: Database): void {
  const offset = readOffset(request, 2, reply, db);
  if (Number.isNaN(offset)) return;
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  const byte = Math.floor(offset / 8);
  if (e === NONE || byte >= db.valueLength(e)) return reply.integer(0);
  reply.integer((db.bytes(e)[db.valueOffset(e) + byte] >> (7 - (offset % 8))) & 1);
}

// ── BITCOUNT ────────────────────────────────────────────────────────────────

/** BITCOUNT key [start end [BYTE|BIT]] */
export function bitcount(request: Request, reply: ReplyWriter, db: Database): void {
  const { bitArgumentsFirst, bitcountOpenEnd } = db.engine.profile;
  const isOpen = request.argc === 3 && bitcountOpenEnd;
  if (bitArgumentsFirst && request.argc === 3 && !isOpen) return reply.error(ERRORS.SYNTAX);
  if (bitArgumentsFirst && !checkRange(request, 2, reply, !bitcountOpenEnd)) return;
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  const length = db.valueLength(e);
  if (request.argc === 2) return reply.integer(countBits(db, e, { from: 0, to: length * 8 - 1 }));
  if ((request.argc === 3 && !isOpen) || request.argc > 5) return reply.error(ERRORS.SYNTAX);
  const start = readInteger(request, 2, reply);
  if (Number.isNaN(start)) return;
  const end = isOpen ? length - 1 : readInteger(request, 3, reply);
  if (Number.isNaN(end)) return;
  if (start < 0 && end < 0 && start > end) return reply.integer(0);
  const unit = request.argc === 5 ? readUnit(request, 4, reply) : 'byte';
  if (unit !== null) reply.integer(countBits(db, e, rangeOf(start, end, length, unit === 'bit')));
}

/**
 * Validates `[start [end [BYTE|BIT]]]` at argument `from`. Replies with an error and returns false if it is invalid.
 */
function checkRange(request: Request, from: number, reply: ReplyWriter, isEndFirst: boolean): boolean {
  const count = request.argc - from;
  if (count > 3) {
    reply.error(ERRORS.SYNTAX);
    return false;
  }
  if (count > 0 && Number.isNaN(readInteger(request, from, reply))) return false;
  if (count > 1 && isEndFirst && Number.isNaN(readInteger(request, from + 1, reply))) return false;
  if (count > 2 && readUnit(request, from + 2, reply) === null) return false;
  return count < 2 || !Number.isNaN(readInteger(request, from + 1, reply));
}

function countBits(db: Database, e: number, { from, to }: BitRange): number {
  if (from > to) return 0;
  const bytes = db.bytes(e);
  const offset = db.valueOffset(e);
  const at = offset + Math.floor(from / 8);
  const last = offset + Math.floor(to / 8);
  const trailingBits = 7 - (to % 8);
  const first = bytes[at] & (0xff >> (from % 8));
  if (at === last) return popcount(first >> trailingBits);
  return popcount(first) + popcountBytes(bytes, db.view(e), at + 1, last) + popcount(bytes[last] >> trailingBits);
}

function popcountBytes(bytes: Uint8Array, view: DataView, at: number, end: number): number {
  let count = 0;
  if (end - at >= LONG_BYTES) {
    const bits = getKernel();
    for (; at < end; at += MEMORY_BYTES) {
      const n = Math.min(MEMORY_BYTES, end - at);
      bits.memory.set(bytes.subarray(at, at + n));
      if (n < MEMORY_BYTES) bits.memory.fill(0, n, n + STEP_BYTES);
      count += bits.ones(n);
    }
    return count;
  }
  for (; at + 4 <= end; at += 4) count += popcount(view.getInt32(at));
  for (; at < end; at++) count += popcount(bytes[at]);
  return count;
}

// ── BITPOS ──────────────────────────────────────────────────────────────────

/** BITPOS key bit [start [end [BYTE|BIT]]] */
export function bitpos(request: Request, reply: ReplyWriter, db: Database): void {
  const bit = readInteger(request, 2, reply);
  if (Number.isNaN(bit)) return;
  if (bit !== 0 && bit !== 1) return reply.error(ERRORS.BIT_ARGUMENT);
  if (db.engine.profile.bitArgumentsFirst && !checkRange(request, 3, reply, false)) return;
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(bit === 1 ? -1 : 0);
  const length = db.valueLength(e);
  if (request.argc > 6) return reply.error(ERRORS.SYNTAX);
  const start = request.argc > 3 ? readInteger(request, 3, reply) : 0;
  if (Number.isNaN(start)) return;
  const unit = request.argc === 6 ? readUnit(request, 5, reply) : 'byte';
  if (unit === null) return;
  const end = request.argc > 4 ? readInteger(request, 4, reply) : length - 1;
  if (Number.isNaN(end)) return;
  const range = rangeOf(start, end, length, unit === 'bit');
  if (range.from > range.to) return reply.integer(-1);
  const found = findBit(db, e, bit, range);
  // Without an end argument, the string is treated as zero-padded, so the first clear bit may be past its end.
  reply.integer(found < 0 && bit === 0 && request.argc < 5 ? length * 8 : found);
}

/** Returns the position of the first matching bit in the range, or -1. */
function findBit(db: Database, e: number, bit: number, { from, to }: BitRange): number {
  const bytes = db.bytes(e);
  const offset = db.valueOffset(e);
  const last = offset + Math.floor(to / 8);
  const filler = bit === 1 ? 0 : 0xff;
  let at = offset + Math.floor(from / 8);
  let matches = (bytes[at] ^ filler) & (0xff >> (from % 8));
  if (matches === 0 && at < last) {
    at = skipFiller(bytes, db.view(e), at + 1, last, filler);
    matches = bytes[at] ^ filler;
  }
  const found = (at - offset) * 8 + Math.clz32(matches) - 24;
  return matches !== 0 && found <= to ? found : -1;
}

/**
 * Returns the offset of the first byte that is not `filler`, or `end`. After a run of filler, the run itself is the
 * pattern for `Buffer.compare`, which uses the C library's vectorized `memcmp` and needs no copy.
 */
function skipFiller(bytes: Uint8Array, view: DataView, start: number, end: number, filler: number): number {
  let at = skipWords(view, start, Math.min(end, start + LONG_BYTES), filler);
  for (let most = MAX_PATTERN_BYTES; ; ) {
    const n = Math.min(most, at - start, end - at);
    if (n < LONG_BYTES) break;
    if (Buffer.compare(bytes.subarray(start, start + n), bytes.subarray(at, at + n)) === 0) at += n;
    else most = n >> 1;
  }
  at = skipWords(view, at, end, filler);
  while (at < end && bytes[at] === filler) at++;
  return at;
}

function skipWords(view: DataView, at: number, end: number, filler: number): number {
  const word = filler === 0 ? 0 : -1;
  while (at + 4 <= end && view.getInt32(at, true) === word) at += 4;
  return at;
}
