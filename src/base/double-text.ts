/**
 * Prints doubles in Redis' formats.
 *
 *   writeScore      0.1 → 0.10000000000000001     C's %.17g, as in Redis 7.0
 *   writeShortest   0.1 → 0.1                     `d2string` of Redis 7.2 and later
 *   writeHuman      1e-7 → 0.0000001              %.17Lf without trailing zeros
 *
 * HOT path (benchmark: official). Only the `format…` functions create a string, and %.17g outside 1e-6 to 1e17.
 */
import { decimalLength, writeDigits } from './bytes.js';
import { Decimal } from './decimal.js';
import { DoubleDouble, MAX_EXACT_POWER, POWERS_OF_TEN, productError } from './double-double.js';
import { grisu2 } from './grisu.js';
import type { Profile } from './profiles.js';

/** Writes at most `MAX_DOUBLE_BYTES` at offset `p`, and returns the offset after them. */
export type DoubleFormat = (dst: Uint8Array, p: number, x: number) => number;
export const MAX_DOUBLE_BYTES = 32;

const MINUS = 45;
/** The significant digits of %.17g, and the decimal places of %.17Lf. */
const PRECISION = 17;
/** `double2ll` treats whole numbers up to this magnitude as integers. */
const MAX_INTEGER = 2 ** 62;
const FEW_DIGITS = 15;
const BOUND_MARGIN = 1 + 1 / 32;

const decimal = new Decimal();
const scaled = new DoubleDouble();
const text = Buffer.alloc(MAX_DOUBLE_BYTES);

export function writeScore(dst: Uint8Array, p: number, x: number): number {
  if (x === 0 || !Number.isFinite(x)) return writeSpecial(dst, p, x);
  if (Number.isSafeInteger(x)) return writeDigits(dst, p, x);
  if (x < 0) dst[p++] = MINUS;
  const size = Math.abs(x);
  let places = size < 1 ? PRECISION : 0;
  while (places < MAX_EXACT_POWER && size * POWERS_OF_TEN[places] < 1e16) places++;
  scaled.high = size * POWERS_OF_TEN[places];
  scaled.low = productError(size, POWERS_OF_TEN[places]);
  const hasAllDigits = scaled.high - 1e16 + scaled.low >= 0 && scaled.high < 1e17;
  if (hasAllDigits) decimal.setRounded(scaled, 0 - places);
  else roundThroughString(size);
  const { exponent } = decimal;
  return exponent < -4 || exponent >= PRECISION ? decimal.writeScientific(dst, p, 2) : decimal.writePlain(dst, p);
}

/**
 * Rounds to 17 digits where no exact power of ten can scale the number. JavaScript rounds a tie up, but C rounds it to
 * even. A tie has exactly 18 significant digits, and `places` of them follow the dot. A double has as many binary
 * places as decimal places, so it is a tie if size × 2^places is odd.
 */
function roundThroughString(size: number): void {
  const scientific = size.toExponential(PRECISION - 1);
  const exponent = Number(scientific.slice(PRECISION + 2));
  const { digits } = decimal;
  for (let i = 0; i < PRECISION; i++) digits[i] = scientific.charCodeAt(i === 0 ? 0 : i + 1);
  const places = PRECISION - exponent;
  if (places > 0 && (size * 2 ** places) % 2 === 1) digits[PRECISION - 1] &= ~1;
  decimal.setTrimmed(PRECISION, 1 - places);
}

export function writeShortest(dst: Uint8Array, p: number, x: number): number {
  if (x === 0 || !Number.isFinite(x)) return writeSpecial(dst, p, x);
  return isLong(x) ? writeLong(dst, p, x) : writeGrisu(dst, p, x);
}

/** Whether Redis converts `x` to a 64-bit integer before it stores or prints it. */
export function isLong(x: number): boolean {
  return Number.isInteger(x) && Math.abs(x) <= MAX_INTEGER;
}

/** Writes all digits of the 64-bit integer `x + rest`. -0 becomes 0. */
export function writeLong(dst: Uint8Array, p: number, x: number, rest = 0): number {
  if (Number.isSafeInteger(x + rest)) return writeDigits(dst, p, x + rest);
  if (x < 0) dst[p++] = MINUS;
  scaled.setSum(Math.abs(x), x < 0 ? -rest : rest);
  decimal.setRounded(scaled, 0);
  return decimal.writePlain(dst, p);
}

function writeGrisu(dst: Uint8Array, p: number, x: number): number {
  if (x < 0) dst[p++] = MINUS;
  if (!setFewDigits(Math.abs(x))) grisu2(x, decimal);
  const { scale, exponent } = decimal;
  const isPlain = scale >= 0 ? scale < 8 : scale > -7 || Math.abs(exponent) < 4;
  return isPlain ? decimal.writePlain(dst, p) : decimal.writeScientific(dst, p, 1);
}

/**
 * Finds the digits of a number such as 19.99 in a third of Grisu2's time. Returns false if Grisu2 must decide.
 *
 * At most one decimal of up to 15 digits reads back as a given double. Grisu2 finds that decimal too, unless it lies
 * within 1% of the bound at which it would read back as another double.
 */
function setFewDigits(size: number): boolean {
  if (size >= 1e14) return false;
  const places = FEW_DIGITS - decimalLength(Math.floor(size));
  const power = POWERS_OF_TEN[places];
  const product = size * power;
  const digits = Math.round(product);
  const error = (digits - product - productError(size, power)) / power;
  if (size + error * BOUND_MARGIN !== size) return false;
  decimal.setInteger(digits, 0 - places);
  return true;
}

/** `writeHuman` takes numbers below this magnitude, whose text fits in `MAX_DOUBLE_BYTES`. */
export const MAX_HUMAN = 1e13;

/** Writes the long double `x + rest` like `ld2string` with LD_STR_HUMAN. `x` must be the double nearest to it. */
export function writeHuman(dst: Uint8Array, p: number, x: number, rest = 0): number {
  const high = Math.abs(x);
  const low = x < 0 ? -rest : rest;
  let whole = Math.floor(high);
  if (whole === high && low === 0) return writeDigits(dst, p, x);
  if (whole === high && low < 0) whole--;
  // A long double has 64 bits, and 10^17 has 40 above its trailing zeros, so the product is exact.
  scaled.setSum(high - whole, low);
  scaled.multiply(POWERS_OF_TEN[PRECISION]);
  decimal.setRounded(scaled, -PRECISION);
  const { count, exponent } = decimal;
  if (x < 0 && (whole > 0 || count > 0)) dst[p++] = MINUS;
  if (count === 0) return writeDigits(dst, p, whole);
  if (exponent === 0) return writeDigits(dst, p, whole + 1);
  return decimal.writeFraction(dst, writeDigits(dst, p, whole), exponent + 1);
}

function writeSpecial(dst: Uint8Array, p: number, x: number): number {
  if (x < 0 || Object.is(x, -0)) dst[p++] = MINUS;
  const name = x === 0 ? '0' : Number.isNaN(x) ? 'nan' : 'inf';
  for (let i = 0; i < name.length; i++) dst[p++] = name.charCodeAt(i);
  return p;
}

/** The profile's format for scores and RESP3 doubles. */
export function doubleFormatOf(profile: Profile): DoubleFormat {
  return profile.shortestDoubles ? writeShortest : writeScore;
}

// ── as strings ──────────────────────────────────────────────────────────────

function stringOf(x: number, format: DoubleFormat): string {
  return text.toString('latin1', 0, format(text, 0, x));
}

export function formatDouble(x: number, profile: Profile): string {
  return profile.shortestDoubles ? formatShortest(x) : formatScore(x);
}

export function formatScore(x: number): string {
  return isShortAndExact(x) ? String(x) : stringOf(x, writeScore);
}

export function formatShortest(x: number): string {
  return isShortAndExact(x) ? String(x) : stringOf(x, writeShortest);
}

/** Like `formatShortest`, but without its special case for integers. `x` must be finite and not zero. */
export function formatGrisu(x: number): string {
  return stringOf(x, writeGrisu);
}

/** Whether `String`, which is faster than decoding bytes, gives the exact value, as every format does. */
function isShortAndExact(x: number): boolean {
  return !Object.is(x, -0) && (Number.isSafeInteger(x) || (Number.isSafeInteger(x * 64) && Math.abs(x) < 1e9));
}
