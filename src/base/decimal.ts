/**
 * The decimal digits of a number, between their generation and their layout as text.
 *
 * HOT path (benchmark: official). The methods that write return the offset after the text, and check no bounds.
 */
import { writeDigits } from './bytes.js';
import { type DoubleDouble, POWERS_OF_TEN, productError } from './double-double.js';

const PLUS = 43;
const MINUS = 45;
const DOT = 46;
const ZERO = 48;
const LETTER_E = 101;
/** Digits are generated in groups that fit in 32 bits. */
const GROUP_DIGITS = 9;
const GROUP = 1e9;

/** The number `digits × 10^scale`, without a sign. */
export class Decimal {
  /** ASCII digits. */
  readonly digits = new Uint8Array(24);
  count = 0;
  scale = 0;

  /** The decimal exponent of the first digit. */
  get exponent(): number {
    return this.scale + this.count - 1;
  }

  /** Takes the digits of the integer nearest to `x`, with ties to even and without trailing zeros. 0 ≤ x < 2^64. */
  setRounded(x: DoubleDouble, scale: number): void {
    const whole = Math.floor(x.high);
    // `low` is smaller than the last bit of `high`, so it changes the integer part only if `high` has no fraction.
    const carry = whole === x.high ? Math.floor(x.low) : 0;
    const excess = x.high - whole - carry - 0.5 + x.low;
    let upper = Math.floor(whole / GROUP);
    let lower = (whole - upper * GROUP - productError(upper, GROUP) + carry) | 0;
    if (excess > 0 || (excess === 0 && (lower & 1) === 1)) lower++;
    for (; lower < 0; upper--) lower += GROUP;
    for (; lower >= GROUP; upper++) lower -= GROUP;

    const { digits } = this;
    let count = writeDigits(digits, 0, upper === 0 ? lower : upper);
    if (upper !== 0) {
      for (let i = count + GROUP_DIGITS - 1; i >= count; i--) {
        const rest = (lower / 10) | 0;
        digits[i] = ZERO + lower - rest * 10;
        lower = rest;
      }
      count += GROUP_DIGITS;
    }
    this.setTrimmed(count, scale);
  }

  /** Takes the digits of a positive safe integer, without trailing zeros. */
  setInteger(n: number, scale: number): void {
    // Most digits of a scaled number are zeros, and a division is cheaper than writing them.
    for (let zeros = 8; zeros > 0; zeros >>= 1) {
      const quotient = n / POWERS_OF_TEN[zeros];
      if (quotient !== Math.floor(quotient)) continue;
      n = quotient;
      scale += zeros;
    }
    this.count = writeDigits(this.digits, 0, n);
    this.scale = scale;
  }

  /** Takes the first `count` digits, without trailing zeros. */
  setTrimmed(count: number, scale: number): void {
    for (; count > 0 && this.digits[count - 1] === ZERO; count--) scale++;
    this.count = count;
    this.scale = scale;
  }

  /** Writes the number as `1200`, `1.2` or `0.012`. It must not be zero. */
  writePlain(dst: Uint8Array, p: number): number {
    const { digits, count } = this;
    const whole = count + this.scale;
    if (whole <= 0) dst[p++] = ZERO;
    for (let i = 0; i < whole; i++) dst[p++] = i < count ? digits[i] : ZERO;
    return this.writeFraction(dst, p, whole);
  }

  /** Writes the number as `1.2e+03`, with at least one or two digits in the exponent. */
  writeScientific(dst: Uint8Array, p: number, exponentDigits: 1 | 2): number {
    const { exponent } = this;
    dst[p] = this.digits[0];
    p = this.writeFraction(dst, p + 1, 1);
    dst[p++] = LETTER_E;
    dst[p++] = exponent < 0 ? MINUS : PLUS;
    if (exponentDigits === 2 && Math.abs(exponent) < 10) dst[p++] = ZERO;
    return writeDigits(dst, p, Math.abs(exponent));
  }

  /** Writes a dot and the digits from index `from` on, if there are any. A negative index stands for a leading zero. */
  writeFraction(dst: Uint8Array, p: number, from: number): number {
    const { digits, count } = this;
    if (from >= count) return p;
    dst[p++] = DOT;
    for (let i = from; i < count; i++) dst[p++] = i < 0 ? ZERO : digits[i];
    return p;
  }
}
