/**
 * Parses numbers as Redis does: 64-bit integers, and doubles with `strtod`.
 *
 *   parseInteger    "-12"            → -12        canonical only: no "+", no leading zero, no "-0", no space
 *                   "9007199254740993" → Infinity  fits in 64 bits but not in a double: use parseInt64
 *                   "1.5"            → NaN
 *   parseDouble     "3.0e3" "-inf" "0x1p4" ".5"   → a number; NaN if invalid ("nan", " 1", "1 ", "", "1e400", "1e-400")
 *
 * HOT path for numbers of up to 30 digits (benchmarks: INCR, ZADD). Other input may allocate strings and BigInts. Each
 * parser reads `len` bytes of `u8`, starting at `off`.
 */
import { sameBytes } from './bytes.js';
import { DoubleDouble, POWERS_OF_TEN, readDecimal } from './double-double.js';
import { type NumberParts, splitNumber } from './number-syntax.js';
import type { Profile } from './profiles.js';

const MINUS = 45;
const PLUS = 43;
const DOT = 46;
const ZERO = 48;
const LETTER_X = 120;
/**
 * An integer with up to this many digits is exactly representable as a double, so it can be parsed without rounding
 * errors.
 */
const SAFE_DIGITS = 15;
/** The length of the longest 64-bit integer, -9223372036854775808. */
const INT64_CHARS = 20;
export const INT64_MAX = 2n ** 63n - 1n;
const INT64_MIN = -(2n ** 63n);
/** Enlarges a rounding error by more than the error of `readDecimal`. */
const ERROR_MARGIN = 1 + 2 ** -30;

/** The most common range bounds. They are compared as bytes, which avoids allocating a string. */
const [LOWEST, HIGHEST] = [Buffer.from('-inf'), Buffer.from('+inf')];

const decimal = new DoubleDouble();

// ── integers ────────────────────────────────────────────────────────────────

/** Parses a canonical 64-bit integer. Returns ±Infinity if it is not a safe integer, and NaN if it is invalid. */
export function parseInteger(u8: Uint8Array, off: number, len: number): number {
  if (len === 0 || len > INT64_CHARS) return Number.NaN;
  const negative = u8[off] === MINUS;
  let p = negative ? off + 1 : off;
  const end = off + len;
  if (p === end) return Number.NaN;
  let n = u8[p] - ZERO;
  if (!(n >= 0 && n <= 9) || (n === 0 && len > 1)) return Number.NaN;
  if (end - p > SAFE_DIGITS) return parseLongInteger(u8, off, len);
  for (p++; p < end; p++) {
    const d = u8[p] - ZERO;
    if (!(d >= 0 && d <= 9)) return Number.NaN;
    n = n * 10 + d;
  }
  return negative ? -n : n;
}

function parseLongInteger(u8: Uint8Array, off: number, len: number): number {
  for (let p = off + 1; p < off + len; p++) if (u8[p] < ZERO || u8[p] > ZERO + 9) return Number.NaN;
  readDecimal(u8, off, len, decimal); // exact for an integer
  const { high: n, low } = decimal;
  if (n - 2 ** 63 + low >= 0 || n + 2 ** 63 + low < 0) return Number.NaN;
  if (Number.isSafeInteger(n)) return n;
  return n > 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
}

/** Parses a canonical 64-bit integer exactly. Returns null if it is invalid. */
export function parseInt64(u8: Uint8Array, off: number, len: number): bigint | null {
  if (len <= SAFE_DIGITS) {
    const short = parseInteger(u8, off, len);
    return Number.isNaN(short) ? null : BigInt(short);
  }
  if (len > INT64_CHARS) return null;
  let p = u8[off] === MINUS ? off + 1 : off;
  const end = off + len;
  if (u8[p] === ZERO) return null;
  for (const first = p; p < end; p++) {
    const d = u8[p] - ZERO;
    if (!(d >= 0 && d <= 9) || p - first > 18) return null;
  }
  const n = BigInt(textOf(u8, off, len));
  return n >= INT64_MIN && n <= INT64_MAX ? n : null;
}

/** Returns a + b, or null on 64-bit overflow. */
export function addInt64(a: bigint, b: bigint): bigint | null {
  const sum = a + b;
  return sum >= INT64_MIN && sum <= INT64_MAX ? sum : null;
}

// ── doubles ─────────────────────────────────────────────────────────────────

/** Parses like C's `strtod`. Returns NaN unless the whole input is a number and is in range. Rejects "nan". */
export function parseDouble(u8: Uint8Array, off: number, len: number): number {
  const x = parseDecimal(u8, off, len);
  if (!Number.isNaN(x) || len === 0 || isSpace(u8[off])) return x;
  return parseDoubleSlow(textOf(u8, off, len));
}

/**
 * Parses a ZRANGEBYSCORE bound. Unlike `parseDouble`, this function allows leading spaces, and parses "" as 0 and
 * "1e999" as infinity.
 */
export function parseBound(u8: Uint8Array, off: number, len: number): number {
  const x = parseDecimal(u8, off, len);
  if (!Number.isNaN(x)) return x;
  if (len === 4 && sameBytes(u8, off, LOWEST, 0, 4)) return Number.NEGATIVE_INFINITY;
  if (len === 4 && sameBytes(u8, off, HIGHEST, 0, 4)) return Number.POSITIVE_INFINITY;
  let p = off;
  while (p < off + len && isSpace(u8[p])) p++;
  let n = 0;
  while (p + n < off + len && u8[p + n] !== 0) n++; // a C string ends at the first NUL
  if (n === 0) return p === off ? 0 : Number.NaN;
  const text = textOf(u8, p, n);
  const parts = splitNumber(text);
  return parts === null ? Number.NaN : doubleOf(text, parts);
}

/** Whether a number starts with white space or is hexadecimal. `strtod` accepts both, and Valkey's parser neither. */
export function needsStrtod(u8: Uint8Array, off: number, len: number): boolean {
  if (len === 0) return false;
  const p = u8[off] === MINUS || u8[off] === PLUS ? off + 1 : off;
  return isSpace(u8[off]) || (p + 1 < off + len && u8[p] === ZERO && (u8[p + 1] | 0x20) === LETTER_X);
}

export type WeightSyntax = Profile['sortWeights'];

/** Parses a SORT weight. A lenient one is like a bound, but may not overflow, underflow or be subnormal. */
export function parseWeight(u8: Uint8Array, off: number, len: number, syntax: WeightSyntax = 'lenient'): number {
  const x = parseDecimal(u8, off, len);
  if (!Number.isNaN(x)) return x;
  if (syntax === 'decimal' && needsStrtod(u8, off, len)) return Number.NaN;
  if (syntax !== 'lenient') return parseDouble(u8, off, len);
  const zero = u8.subarray(off, off + len).indexOf(0);
  const end = off + (zero < 0 ? len : zero);
  if (end === off) return 0;
  let p = off;
  while (p < end && isSpace(u8[p])) p++;
  const parsed = parseDouble(u8, p, end - p);
  return parsed !== 0 && Math.abs(parsed) < 2 ** -1022 ? Number.NaN : parsed;
}

/**
 * The fast path for decimal numbers. Returns NaN if the text needs the slow path. Digits that form a safe integer are
 * divided by a power of ten. Both operands are exact doubles, so the quotient is correctly rounded.
 */
export function parseDecimal(u8: Uint8Array, off: number, len: number): number {
  if (len > SAFE_DIGITS + 2) return parseLongDecimal(u8, off, len);
  let p = off;
  const end = off + len;
  const first = u8[p];
  const signed = len > 0 && (first === MINUS || first === PLUS);
  if (signed) p++;
  let n = 0;
  let digits = 0;
  let fraction = -1;
  for (; p < end; p++) {
    const d = u8[p] - ZERO;
    if (d >= 0 && d <= 9) {
      n = n * 10 + d;
      digits++;
      if (fraction >= 0) fraction++;
    } else if (d === DOT - ZERO && fraction < 0) fraction = 0;
    else break;
  }
  if (digits === 0) return Number.NaN;
  if (p < end || n > Number.MAX_SAFE_INTEGER) return parseLongDecimal(u8, off, len);
  const x = fraction > 0 ? n / POWERS_OF_TEN[fraction] : n;
  return signed && first === MINUS ? -x : x;
}

function parseLongDecimal(u8: Uint8Array, off: number, len: number): number {
  if (!readDecimal(u8, off, len, decimal)) return Number.NaN;
  const { high, low } = decimal;
  // Halfway between two doubles, only exact arithmetic can tell which is nearer.
  return high + low * ERROR_MARGIN === high ? high : Number.NaN;
}

function parseDoubleSlow(text: string): number {
  const parts = splitNumber(text);
  if (parts === null) return Number.NaN;
  const x = doubleOf(text, parts);
  // Reject overflow to infinity, and underflow of a nonzero number to zero.
  const inRange = parts.shape === 'infinite' || (Number.isFinite(x) && (x !== 0 || parts.isZero));
  return inRange ? x : Number.NaN;
}

function doubleOf(text: string, parts: NumberParts): number {
  if (parts.shape === 'decimal') return Number(text);
  const x =
    parts.shape === 'infinite'
      ? Number.POSITIVE_INFINITY
      : scaleToDouble(BigInt(`0x${parts.digits}`), parts.exponent - parts.places * 4);
  return parts.negative ? -x : x;
}

/** Converts m × 2^exponent to the nearest double, with ties rounded to even. */
function scaleToDouble(m: bigint, exponent: number): number {
  if (m === 0n) return 0;
  const bits = m.toString(2).length;
  // A subnormal result has fewer than 53 bits, because bits below 2^-1074 cannot be represented.
  const drop = Math.max(bits - 53, -1074 - exponent);
  if (drop <= 0) return exponent > 2000 ? Number.POSITIVE_INFINITY : Number(m) * 2 ** exponent;
  if (drop > bits + 1) return 0;
  const rounded = Number(shiftHalfEven(m, drop));
  const rest = exponent + drop;
  if (rest > 2000) return Number.POSITIVE_INFINITY;
  return rest < -1000 ? rounded * 2 ** -1000 * 2 ** (rest + 1000) : rounded * 2 ** rest;
}

/** Returns m / 2^bits, rounded to the nearest integer with ties to even. */
export function shiftHalfEven(m: bigint, bits: number): bigint {
  const shift = BigInt(bits);
  const q = m >> shift;
  const rest = m - (q << shift);
  const half = 1n << (shift - 1n);
  return rest > half || (rest === half && (q & 1n) === 1n) ? q + 1n : q;
}

// ── text ────────────────────────────────────────────────────────────────────

function textOf(u8: Uint8Array, off: number, len: number): string {
  return Buffer.from(u8.buffer, u8.byteOffset + off, len).toString('latin1');
}

/** C's `isspace`: a space, or a character from tab to carriage return. */
export function isSpace(byte: number): boolean {
  return byte === 32 || (byte >= 9 && byte <= 13);
}

/** Estimates a total over `count` items from `sum`, the total over a sample of `sampled` items. */
export function extrapolate(sum: number, sampled: number, count: number): number {
  return sampled === 0 ? 0 : Math.round((sum / sampled) * count);
}

/** Adds `by` to the count of `key`. A key whose count is 0 leaves the map. */
export function addCount<K>(counts: Map<K, number>, key: K, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
