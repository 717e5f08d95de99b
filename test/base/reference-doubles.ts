/** Redis' formats of doubles with BigInts and strings: the slow, plain model of src/base/double-text.ts. */
import { formatLongDouble } from '../../src/base/long-double.js';

const ZERO = 48;
const SCORE_DIGITS = 17;
/** Whole numbers up to this magnitude are printed as integers. */
const MAX_INTEGER = 2 ** 62;
const HIDDEN_BIT = 1n << 52n;
/** The scaled value's binary exponent must be in this range, so that its integer part fits in 32 bits. */
const MIN_EXPONENT = -60;
const MAX_EXPONENT = -32;
/** The powers of ten that scale a value are 10^(FIRST_POWER + POWER_STEP × i), for i below POWER_COUNT. */
const FIRST_POWER = -348;
const POWER_STEP = 8;
const POWER_COUNT = 87;

/** The number `mantissa × 2^exponent`, with a 64-bit mantissa. */
interface Power {
  readonly mantissa: bigint;
  readonly exponent: number;
}

const powers: Power[] = [];
const bits = new DataView(new ArrayBuffer(8));

/** Formats a double like C's %.17g. Used for scores and for all RESP3 doubles. */
export function formatScore(x: number): string {
  if (Number.isSafeInteger(x)) return Object.is(x, -0) ? '-0' : String(x);
  if (!Number.isFinite(x)) return x > 0 ? 'inf' : x < 0 ? '-inf' : 'nan';
  // With at most nine integer and six fractional digits, `String` is exact and five times faster.
  if (Number.isSafeInteger(x * 64) && Math.abs(x) < 1e9) return String(x);
  const scientific = x.toExponential(SCORE_DIGITS - 1);
  const at = scientific.indexOf('e');
  const exponent = Number(scientific.slice(at + 1));
  const digits = halfToEven(x, exponent, scientific.slice(x < 0 ? 1 : 0, at).replace('.', ''));
  const sign = x < 0 ? '-' : '';
  if (exponent < -4 || exponent >= SCORE_DIGITS) {
    const size = Math.abs(exponent);
    return `${sign}${trimmed(digits.slice(0, 1), digits.slice(1))}e${exponent < 0 ? '-' : '+'}${size < 10 ? '0' : ''}${size}`;
  }
  if (exponent < 0) return sign + trimmed('0', '0'.repeat(-exponent - 1) + digits);
  return sign + trimmed(digits.slice(0, exponent + 1), digits.slice(exponent + 1));
}

/**
 * Corrects the 17th digit when the value is exactly halfway between two 17-digit results. JavaScript rounds such a tie
 * up, but C rounds it to even. A tie has exactly 18 significant digits and ends in 5, and `places` of those digits
 * follow the dot. A double has as many binary places as decimal places, so a tie is detected by checking that x ×
 * 2^places is odd.
 */
function halfToEven(x: number, exponent: number, digits: string): string {
  const places = SCORE_DIGITS - exponent;
  if (places <= 0 || places > 1000 || Math.abs(x * 2 ** places) % 2 !== 1) return digits;
  const last = digits.charCodeAt(SCORE_DIGITS - 1) - ZERO;
  return last % 2 === 0 ? digits : digits.slice(0, -1) + String(last - 1);
}

function trimmed(integerPart: string, fraction: string): string {
  let n = fraction.length;
  while (n > 0 && fraction.charCodeAt(n - 1) === ZERO) n--;
  return n === 0 ? integerPart : `${integerPart}.${fraction.slice(0, n)}`;
}

/** Like `formatLongDouble`, for a double. */
export function formatHuman(x: number): string {
  if (!Number.isFinite(x)) return x > 0 ? 'inf' : '-inf';
  if (Number.isSafeInteger(x)) return String(x);
  let e = 0;
  let m = x;
  for (; !Number.isInteger(m); e--) m *= 2;
  return formatLongDouble({ m: BigInt(m), e, infinite: 0 });
}

export function formatShortest(x: number): string {
  if (Number.isSafeInteger(x) || !Number.isFinite(x)) return formatScore(x);
  if (Number.isSafeInteger(x * 64) && Math.abs(x) < 1e9) return String(x); // exact in at most 15 digits
  if (Number.isInteger(x) && Math.abs(x) <= MAX_INTEGER) return BigInt(x).toString();
  return formatGrisu(x);
}

/** Like `formatShortest`, but without its special case for integers. `x` must be finite and not zero. */
export function formatGrisu(x: number): string {
  const [digits, scale] = grisu2(Math.abs(x));
  const sign = x < 0 ? '-' : '';
  const exponent = scale + digits.length - 1;
  if (scale >= 0 && exponent < digits.length + 7) return sign + digits + '0'.repeat(scale);
  if (scale < 0 && (scale > -7 || Math.abs(exponent) < 4)) {
    const whole = digits.length + scale;
    return (
      sign + (whole <= 0 ? `0.${'0'.repeat(-whole)}${digits}` : `${digits.slice(0, whole)}.${digits.slice(whole)}`)
    );
  }
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
  return `${sign}${digits[0]}${fraction}e${exponent < 0 ? '-' : '+'}${Math.abs(exponent)}`;
}

/** Returns the digits and the decimal exponent of the last digit. */
function grisu2(x: number): [digits: string, scale: number] {
  bits.setFloat64(0, x);
  const biased = bits.getUint16(0) >> 4;
  const mantissa = (bits.getBigUint64(0) & (HIDDEN_BIT - 1n)) | (biased === 0 ? 0n : HIDDEN_BIT);
  const shift = biased === 0 ? 64 - mantissa.toString(2).length : 11;
  const exponent = Math.max(biased, 1) - 1075 - shift;
  const value = mantissa << BigInt(shift);
  const halfGap = 1n << BigInt(shift - 1);
  const index = powerIndexFor(exponent);
  const power = powerAt(index);
  const scaled = (n: bigint): bigint => (n * power.mantissa + (1n << 63n)) >> 64n;
  // Every number between the bounds reads back as x. The gap below a power of two is half as wide.
  const upper = scaled(value + halfGap) - 1n;
  const lower = scaled(value - (mantissa === HIDDEN_BIT ? halfGap >> 1n : halfGap)) + 1n;
  const [digits, scale] = digitsBetween(lower, scaled(value), upper, BigInt(-(exponent + power.exponent + 64)));
  return [digits, scale - (FIRST_POWER + index * POWER_STEP)];
}

/**
 * Finds the largest decimal unit that has a multiple between the bounds, and of those multiples the one nearest to
 * `value`. The three numbers have `point` fractional bits.
 */
function digitsBetween(lower: bigint, value: bigint, upper: bigint, point: bigint): [string, number] {
  let unit = 1_000_000_000n << point;
  let top = upper;
  let width = upper - lower;
  let distance = upper - value;
  let scale = 9;
  while (scale >= 0 ? top % unit > width : top % unit >= width) {
    if (scale-- > 0) unit /= 10n;
    else [top, width, distance] = [top * 10n, width * 10n, distance * 10n];
  }
  let digits = top / unit;
  for (let rest = top % unit; rest < distance && width - rest >= unit; rest += unit) {
    if (rest + unit >= distance && distance - rest <= rest + unit - distance) break;
    digits--;
  }
  return [digits.toString(), scale];
}

function powerIndexFor(exponent: number): number {
  let index = Math.trunc((Math.trunc(-(exponent + POWER_COUNT) * Math.log10(2)) - FIRST_POWER) / POWER_STEP);
  for (;;) {
    const scaled = exponent + powerAt(index).exponent + 64;
    if (scaled >= MIN_EXPONENT && scaled <= MAX_EXPONENT) return index;
    index += scaled < MIN_EXPONENT ? 1 : -1;
  }
}

/** Returns a power of ten, rounded to 64 bits. Each is computed on first use. */
function powerAt(index: number): Power {
  const known = powers[index];
  if (known !== undefined) return known;
  const decimal = FIRST_POWER + index * POWER_STEP;
  const headroom = 1400; // 10^348 has 1,157 bits
  const exact = ((10n ** BigInt(Math.max(decimal, 0))) << BigInt(headroom)) / 10n ** BigInt(Math.max(-decimal, 0));
  const dropped = exact.toString(2).length - 64;
  return (powers[index] = { mantissa: ((exact >> BigInt(dropped - 1)) + 1n) >> 1n, exponent: dropped - headroom });
}
