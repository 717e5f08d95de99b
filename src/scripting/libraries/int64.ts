/**
 * Represents 64-bit integers as two 32-bit halves. A double holds only 53 bits, and a BigInt would allocate for each
 * value.
 *
 *   split(-2)  HALVES.high = -1, HALVES.low = 0xfffffffe       join(-1, 0xfffffffe)  -2
 *
 * Out-of-range conversions give the same results as Redis on x86-64.
 */

const WORD = 2 ** 32;
const BEYOND = 2 ** 63;

/** Holds the result of the last `split` or `splitUnsigned` call. `high` is signed and `low` is unsigned. */
export const HALVES = { high: 0, low: 0 };

/** Truncates toward zero. A value outside the int64 range becomes INT64_MIN. */
export function truncated(n: number): number {
  return Math.abs(n) < BEYOND ? Math.trunc(n) + 0 : -BEYOND;
}

export function split(n: number): void {
  const whole = truncated(n);
  const high = Math.floor(whole / WORD);
  HALVES.high = high | 0;
  HALVES.low = whole - high * WORD;
}

/** Splits a double like C's cast to `unsigned long`. The result is exact below 2^64, and 0 for larger values. */
export function splitUnsigned(n: number): void {
  if (n < BEYOND || Number.isNaN(n)) return split(n);
  split(n - BEYOND);
  HALVES.high = (HALVES.high ^ 0x80000000) | 0;
}

/** Combines two 32-bit halves into a signed 64-bit integer, rounded to the nearest double. */
export function join(high: number, low: number): number {
  return high * WORD + (low >>> 0);
}

export function joinUnsigned(high: number, low: number): number {
  return (high >>> 0) * WORD + (low >>> 0);
}
