/**
 * Loitsch's Grisu2 algorithm, which gives Redis 7.2 and later the digits of a double.
 *
 * JavaScript's `String` cannot replace it. Grisu2 always reads back exactly, but for about one double in a thousand it
 * gives other or more digits than the shortest form, and clients see the difference.
 *
 *    lower          value          upper      Every number between the bounds reads back as the value. All three are
 *      ├──────────────┼─ distance ───┤        multiplied by a power of ten. The result is the shortest prefix of the
 *      ├─────────── width ───────────┤        digits of `upper` that stays above `lower`.
 *
 * HOT path (benchmark: official). The algorithm's 64-bit integers are split into parts whose products are exact as
 * doubles. test/base/reference-doubles.ts has the same steps with BigInts, and is easier to read.
 */
import { writeDigits } from './bytes.js';
import type { Decimal } from './decimal.js';

const ZERO = 48;
const TWO_16 = 2 ** 16;
const TWO_20 = 2 ** 20;
const TWO_32 = 2 ** 32;
const TWO_40 = 2 ** 40;
const MASK_20 = 0xfffff;
/** The scaled value's binary exponent must be in this range, so that its integer part fits in 32 bits. */
const MIN_EXPONENT = -60;
const MAX_EXPONENT = -32;
/** The integer 1, in units of a fraction's last bit. */
const ONE = 2 ** -MIN_EXPONENT;
/** The powers of ten that scale a value are 10^(FIRST_POWER + POWER_STEP × i), for i below POWER_COUNT. */
const FIRST_POWER = -348;
const POWER_STEP = 8;
const POWER_COUNT = 87;
const LOG10_2 = Math.log10(2);

/** 10^decimal as `mantissa × 2^exponent`. The 64-bit mantissa has four parts of 16 bits, of which `m0` is the lowest. */
interface Power {
  readonly decimal: number;
  readonly exponent: number;
  readonly m0: number;
  readonly m1: number;
  readonly m2: number;
  readonly m3: number;
}

const powers: (Power | undefined)[] = new Array(POWER_COUNT).fill(undefined);
/** Longer than a double, because an access to the last bytes of a DataView deoptimizes the code on Node.js 24. */
const bits = new DataView(new ArrayBuffer(16));

/** The result of `scaleBounds`. `upper` is `whole` and a fraction of 60 bits, of which `high` has 28 and `low` 32. */
const bounds = { whole: Number.NaN, high: 0, low: Number.NaN, width: Number.NaN, distance: Number.NaN };

/** Stores the digits of a finite number other than zero in `result`. */
export function grisu2(x: number, result: Decimal): void {
  bits.setFloat64(0, Math.abs(x));
  let scale = 0 - scaleBounds();
  const { digits } = result;
  let { width, distance } = bounds;
  let count = writeDigits(digits, 0, bounds.whole);
  // The rest of `upper` after the digits is `rest + f0`. That sum would round, so a comparison subtracts first.
  let f2 = bounds.high >> 8;
  let f1 = ((bounds.high & 255) << 12) | (bounds.low >>> 20);
  let f0 = bounds.low & MASK_20;
  let rest = f2 * TWO_40 + f1 * TWO_20;
  let unit = ONE;
  if (rest - width + f0 <= 0) {
    for (; rest + (digits[count - 1] - ZERO) * unit - width + f0 <= 0; unit *= 10, scale++)
      rest += (digits[--count] - ZERO) * unit;
  } else
    do {
      f0 = Math.imul(f0, 10);
      f1 = Math.imul(f1, 10) + (f0 >> 20);
      f2 = Math.imul(f2, 10) + (f1 >> 20);
      digits[count++] = ZERO + (f2 >> 20);
      f0 &= MASK_20;
      f1 &= MASK_20;
      f2 &= MASK_20;
      rest = f2 * TWO_40 + f1 * TWO_20;
      width *= 10;
      distance *= 10;
      scale--;
    } while (rest - width + f0 >= 0);
  // Lower the last digit while that stays within the bounds and comes closer to the value.
  for (; rest + unit - width + f0 <= 0 && rest + unit / 2 - distance + f0 < 0; rest += unit) digits[count - 1]--;
  result.count = count;
  result.scale = scale;
}

/** Fills `bounds` for the double in `bits`, and returns the exponent of the power of ten that has scaled it. */
function scaleBounds(): number {
  const isSubnormal = bits.getInt32(0) >> 20 === 0;
  if (isSubnormal) bits.setFloat64(0, bits.getFloat64(0) * 2 ** 64);
  const biased = (bits.getInt32(0) >> 20) - (isSubnormal ? 64 : 0);
  // The 53 bits of the mantissa, at the top of two 32-bit words.
  const high = ((bits.getInt32(0) << 11) | (bits.getInt32(4) >>> 21) | (1 << 31)) >>> 0;
  const low = (bits.getInt32(4) << 11) >>> 0;
  const exponent = biased - 1086;
  const power = powerFor(exponent);

  const halfGap = isSubnormal ? 2 ** (11 - biased) : 1024;
  const gapHigh = Math.floor(halfGap / TWO_32);
  const gapLow = halfGap - gapHigh * TWO_32;
  // The gap below a power of two is half as wide.
  const gapBelow = !isSubnormal && high === 2 ** 31 && low === 0 ? gapLow / 2 : gapLow;
  // Each bound moves inwards by one, because the product is rounded.
  const upper = partialProduct(high + gapHigh, low + gapLow, power) - 1;
  const lower = partialProduct(high - gapHigh, low - gapBelow, power) + 1;
  const gapProduct = gapHigh * power.m3 * TWO_16;

  const top = (high + gapHigh) * power.m3 + Math.floor(upper / TWO_16);
  const upperHigh = Math.floor(top / TWO_16) >>> 0;
  const upperLow = (top << 16) | (upper & 0xffff);
  const shift = exponent + power.exponent + 64 - MIN_EXPONENT;
  bounds.whole = upperHigh >>> (28 - shift);
  bounds.high = ((upperHigh << shift) | ((upperLow >>> 1) >>> (31 - shift))) & 0xfffffff;
  bounds.low = upperLow << shift;
  bounds.width = (upper - lower + 2 * gapProduct) * (1 << shift);
  bounds.distance = (upper - partialProduct(high, low, power) + gapProduct) * (1 << shift);
  return power.decimal;
}

/** The rounded upper 64 bits of `(high × 2^32 + low) × mantissa`, without their largest term, `high × m3 × 2^16`. */
function partialProduct(high: number, low: number, { m0, m1, m2, m3 }: Power): number {
  let carry = Math.floor((low * m0) / TWO_16);
  carry = Math.floor((low * m1 + carry) / TWO_16);
  carry = Math.floor((low * m2 + high * m0 + carry) / TWO_16);
  return Math.floor((low * m3 + high * m1 + TWO_16 / 2 + carry) / TWO_16) + high * m2;
}

function powerFor(exponent: number): Power {
  let index = ((((-(exponent + POWER_COUNT) * LOG10_2) | 0) - FIRST_POWER) / POWER_STEP) | 0;
  for (;;) {
    const power = (powers[index] ??= roundedPower(FIRST_POWER + index * POWER_STEP));
    const scaled = exponent + power.exponent + 64;
    if (scaled >= MIN_EXPONENT && scaled <= MAX_EXPONENT) return power;
    index += scaled < MIN_EXPONENT ? 1 : -1;
  }
}

function roundedPower(decimal: number): Power {
  const headroom = 1400; // 10^348 has 1,157 bits
  const exact = ((10n ** BigInt(Math.max(decimal, 0))) << BigInt(headroom)) / 10n ** BigInt(Math.max(-decimal, 0));
  const dropped = exact.toString(2).length - 64;
  const mantissa = ((exact >> BigInt(dropped - 1)) + 1n) >> 1n;
  const [m0, m1, m2, m3] = [0n, 16n, 32n, 48n].map((shift) => Number((mantissa >> shift) & 0xffffn));
  return { decimal, exponent: dropped - headroom, m0, m1, m2, m3 };
}
