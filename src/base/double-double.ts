/**
 * Double-double arithmetic: a number is the sum of a double and that double's rounding error, which gives about 106
 * bits. That is enough to convert everyday decimal numbers without BigInts.
 *
 * HOT path (benchmark: official).
 */

/** The number `high + low`, where `high` is the double nearest to that sum. */
export class DoubleDouble {
  high = Number.NaN;
  low = Number.NaN;

  /** Becomes the exact sum of two doubles. */
  setSum(a: number, b: number): void {
    this.high = a + b;
    this.low = sumError(a, b);
  }

  multiply(factor: number): void {
    this.setSum(this.high * factor, productError(this.high, factor) + this.low * factor);
  }

  divide(divisor: number): void {
    const quotient = this.high / divisor;
    const remainder = this.high - quotient * divisor - productError(quotient, divisor) + this.low;
    this.setSum(quotient, remainder / divisor);
  }
}

/** The highest power of ten that a double holds exactly. */
export const MAX_EXACT_POWER = 22;
export const POWERS_OF_TEN = Float64Array.from({ length: MAX_EXACT_POWER + 1 }, (_, i) => Number(`1e${i}`));

/** Splits a double into two halves whose products are exact (Dekker's method). */
const SPLITTER = 2 ** 27 + 1;

/** Returns what rounding drops from `a + b`. */
export function sumError(a: number, b: number): number {
  const sum = a + b;
  const part = sum - a;
  return a - (sum - part) + (b - part);
}

/** Returns what rounding drops from `a * b`. */
export function productError(a: number, b: number): number {
  const a1 = SPLITTER * a - (SPLITTER * a - a);
  const b1 = SPLITTER * b - (SPLITTER * b - b);
  const a2 = a - a1;
  const b2 = b - b1;
  return a1 * b1 - a * b + a1 * b2 + a2 * b1 + a2 * b2;
}

const PLUS = 43;
const MINUS = 45;
const DOT = 46;
const ZERO = 48;
const LETTER_E = 101;
/** An integer below this stays exact when it gets another digit. */
const HEAD_LIMIT = 1e14;
const MAX_TAIL_DIGITS = 15;
/** Within this decimal exponent, neither half of a number overflows or becomes subnormal. */
const MAX_POWER = 250;

/**
 * Reads a decimal number of up to 30 significant digits, with a relative error below 2^-98. Returns false for any other
 * text, which may still be a valid number.
 */
export function readDecimal(u8: Uint8Array, off: number, len: number, result: DoubleDouble): boolean {
  const end = off + len;
  const first = u8[off] === MINUS || u8[off] === PLUS ? off + 1 : off;
  let head = 0;
  let tail = 0;
  let tailDigits = 0;
  let dot = -1;
  let p = first;
  for (; p < end; p++) {
    const digit = u8[p] - ZERO;
    if (digit < 0 || digit > 9) {
      if (digit !== DOT - ZERO || dot >= 0) break;
      dot = p;
    } else if (head < HEAD_LIMIT) head = head * 10 + digit;
    else if (++tailDigits > MAX_TAIL_DIGITS) return false;
    else tail = tail * 10 + digit;
  }
  if (p - first === (dot < 0 ? 0 : 1)) return false;
  const power = (p === end ? 0 : readExponent(u8, p, end)) - (dot < 0 ? 0 : p - dot - 1);
  if (!(Math.abs(power) <= MAX_POWER)) return false;
  const shift = POWERS_OF_TEN[tailDigits];
  result.setSum(head * shift, productError(head, shift) + tail);
  for (let n = power; n > 0; n -= MAX_EXACT_POWER) result.multiply(POWERS_OF_TEN[Math.min(n, MAX_EXACT_POWER)]);
  for (let n = -power; n > 0; n -= MAX_EXACT_POWER) result.divide(POWERS_OF_TEN[Math.min(n, MAX_EXACT_POWER)]);
  if (u8[off] === MINUS) {
    result.high = -result.high;
    result.low = -result.low;
  }
  return true;
}

/** Reads a suffix such as `e-7`, with up to three digits. Returns NaN for anything else. */
function readExponent(u8: Uint8Array, at: number, end: number): number {
  const first = u8[at + 1] === MINUS || u8[at + 1] === PLUS ? at + 2 : at + 1;
  if ((u8[at] | 0x20) !== LETTER_E || first >= end || end - first > 3) return Number.NaN;
  let n = 0;
  for (let p = first; p < end; p++) {
    const digit = u8[p] - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    n = n * 10 + digit;
  }
  return u8[at + 1] === MINUS ? 0 - n : n;
}
