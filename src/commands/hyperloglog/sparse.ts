/**
 * The sparse encoding, for HyperLogLogs with few elements. Each opcode is a run of equal registers:
 *
 *   00llllll            ZERO    l + 1 zero registers, up to 64
 *   01llllll llllllll   XZERO   l + 1 zero registers, up to 16384
 *   1vvvvvll            VAL     l + 1 registers (up to 4) with the value v + 1 (up to 32)
 *
 * HOT path (benchmarks: PFADD, PFCOUNT).
 */
import { REGISTER_COUNT } from './registers.js';

/** The highest rank that a VAL opcode can hold. */
export const SPARSE_RANK_MAX = 32;
export const VAL_LENGTH_MAX = 4;
const ZERO_LENGTH_MAX = 64;
const XZERO = 0x40;
const VAL = 0x80;

/** The result of the last `readRun`. */
export const run = { rank: 0, length: 0 };

/** Decodes the opcode at p into `run` and returns the next offset. A truncated XZERO is padded with a zero byte. */
export function readRun(bytes: Uint8Array, p: number, end: number): number {
  const code = bytes[p];
  if ((code & VAL) !== 0) {
    run.rank = ((code >> 2) & 31) + 1;
    run.length = (code & 3) + 1;
    return p + 1;
  }
  run.rank = 0;
  run.length = (code & 63) + 1;
  if ((code & XZERO) === 0) return p + 1;
  run.length = (((code & 63) << 8) | (p + 1 < end ? bytes[p + 1] : 0)) + 1;
  return p + 2;
}

/** The run length of each one-byte opcode, or 0 for XZERO. */
const LENGTHS = Uint8Array.from({ length: 256 }, (_, code) => {
  if ((code & VAL) !== 0) return (code & 3) + 1;
  return (code & XZERO) !== 0 ? 0 : code + 1;
});

/**
 * The result of the last `findRun` call: the run's byte offset, the previous opcode's byte offset, and the index of the
 * run's first register.
 */
export const found = { at: 0, before: 0, first: 0 };

/**
 * Finds the run that contains register `index` and stores it in `found`. Returns false if there is none. PFADD spends
 * most of its time here. ZERO and VAL alternate unpredictably, so a lookup table avoids branch mispredictions.
 */
export function findRun(bytes: Uint8Array, from: number, end: number, index: number): boolean {
  let before = from;
  let first = 0;
  for (let p = from; p < end; ) {
    let next = p + 1;
    let length = LENGTHS[bytes[p]];
    if (length === 0) length = (((bytes[p] & 63) << 8) | (next < end ? bytes[next++] : 0)) + 1;
    if (index < first + length) {
      found.at = p;
      found.before = before;
      found.first = first;
      return true;
    }
    first += length;
    before = p;
    p = next;
  }
  return false;
}

/** Returns the encoded size of a run, which is 0 for an empty run. */
export function runBytes(rank: number, length: number): number {
  if (length === 0) return 0;
  return rank === 0 && length > ZERO_LENGTH_MAX ? 2 : 1;
}

/** Encodes a run at p and returns the next offset. An empty run writes nothing. */
export function writeRun(bytes: Uint8Array, p: number, rank: number, length: number): number {
  const n = runBytes(rank, length);
  const l = length - 1;
  if (n === 2) {
    bytes[p] = XZERO | (l >> 8);
    bytes[p + 1] = l;
  } else if (n === 1) bytes[p] = rank === 0 ? l : VAL | ((rank - 1) << 2) | l;
  return p + n;
}

export function isVal(code: number): boolean {
  return (code & VAL) !== 0;
}

/** Adds the runs to a histogram. Returns false unless they cover exactly REGISTER_COUNT registers. */
export function countRuns(histogram: Int32Array, bytes: Uint8Array, from: number, end: number): boolean {
  let count = 0;
  for (let p = from; p < end; ) {
    p = readRun(bytes, p, end);
    count += run.length;
    if (count > REGISTER_COUNT) return false;
    histogram[run.rank] += run.length;
  }
  return count === REGISTER_COUNT;
}

/**
 * Merges the runs into `registers` (one byte each), keeping the larger values. Returns false unless the runs cover
 * exactly REGISTER_COUNT registers.
 */
export function raiseToRuns(registers: Uint8Array, bytes: Uint8Array, from: number, end: number): boolean {
  let i = 0;
  for (let p = from; p < end; ) {
    p = readRun(bytes, p, end);
    const stop = i + run.length;
    if (stop > REGISTER_COUNT) return false;
    if (run.rank === 0) i = stop;
    else for (; i < stop; i++) if (run.rank > registers[i]) registers[i] = run.rank;
  }
  return i === REGISTER_COUNT;
}
