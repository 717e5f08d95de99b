/**
 * The sum of INCRBYFLOAT and HINCRBYFLOAT. Everyday numbers get the results of long-double.ts without its BigInts: a
 * long double is held as a double, and a second double with the last 11 bits of its 64-bit mantissa.
 *
 * HOT path (benchmark: official).
 */
import { DoubleDouble, readDecimal, sumError } from './double-double.js';
import { MAX_HUMAN, writeHuman } from './double-text.js';
import { addLongDouble, formatLongDouble, parseLongDouble } from './long-double.js';
import type { Slice } from './slice.js';

/** Far below the limit of `string2ld`, which long-double.ts applies. */
const MAX_TEXT = 64;
/** Rounding by this share of the last bit is so close to a tie that the error of `readDecimal` could decide it. */
const NEARLY_HALF = 0.5 - 2 ** -30;
/** Adding and subtracting this many units rounds a small number to whole units, with ties to even. */
const ROUNDER = 1.5 * 2 ** 52;

const sum = new DoubleDouble();
const increment = new DoubleDouble();
/** Longer than a double, because an access to the last bytes of a DataView deoptimizes the code on Node.js 24. */
const bits = new DataView(new ArrayBuffer(16));

type FloatKind = 'finite' | 'infinite' | 'invalid';

/** Classifies the text of an operand. */
export function kindOfFloat(x: Slice): FloatKind {
  if (read(x, increment)) return 'finite';
  const exact = parseLongDouble(x.u8, x.off, x.len);
  return exact === null ? 'invalid' : exact.infinite === 0 ? 'finite' : 'infinite';
}

/** Sets `result` to the text of `value + by`, if both are valid and the sum is finite. */
export function addFloat(value: Slice, by: Slice, result: Slice): FloatKind {
  if (addQuickly(value, by, result)) return 'finite';
  const a = parseLongDouble(value.u8, value.off, value.len);
  const b = parseLongDouble(by.u8, by.off, by.len);
  if (a === null || b === null) return 'invalid';
  const exact = addLongDouble(a, b);
  if (exact === null) return 'infinite';
  result.text(formatLongDouble(exact));
  return 'finite';
}

/** Returns false and changes nothing unless every step is exact. */
function addQuickly(value: Slice, by: Slice, result: Slice): boolean {
  if (!read(value, sum) || !read(by, increment)) return false;
  const lows = sum.low + increment.low;
  const carried = sumError(sum.high, increment.high);
  if (sumError(sum.low, increment.low) !== 0 || sumError(lows, carried) !== 0) return false;
  sum.setSum(sum.high + increment.high, lows + carried);
  roundToLongDouble(sum);
  if (Math.abs(sum.high) >= MAX_HUMAN) return false;
  result.double(sum.high, writeSum);
  return true;
}

function writeSum(dst: Uint8Array, p: number): number {
  return writeHuman(dst, p, sum.high, sum.low);
}

function read({ u8, off, len }: Slice, x: DoubleDouble): boolean {
  return len <= MAX_TEXT && readDecimal(u8, off, len, x) && roundToLongDouble(x);
}

/** Rounds to 64 bits. Returns false if `x` was at or near a tie. */
function roundToLongDouble(x: DoubleDouble): boolean {
  const { high, low } = x;
  if (low === 0) return true;
  bits.setFloat64(0, high);
  bits.setInt32(0, bits.getInt32(0) & 0x7ff00000);
  bits.setInt32(4, 0);
  const powerOfTwo = bits.getFloat64(0);
  const isJustBelow = Math.abs(high) === powerOfTwo && Math.sign(low) !== Math.sign(high);
  const unit = powerOfTwo / (isJustBelow ? 2 ** 64 : 2 ** 63);
  const rounded = low + ROUNDER * unit - ROUNDER * unit;
  x.setSum(high, rounded);
  return Math.abs(low - rounded) < NEARLY_HALF * unit;
}
