/** The long double arithmetic of AROP, with fast paths for short decimal numbers. */
import { addLongDouble, type LongDouble, parseLongDouble } from '../../base/long-double.js';
import { formatGrisu } from '../../base/double-text.js';
import type { Slice } from '../../base/slice.js';
import { DOT, MAX_DECIMAL_BYTES, MINUS, NINE, ZERO } from './characters.js';

const LOWER_I = 0x69;
const PRECISION = 17;

/** The text that Redis stores as this double. It always has a decimal point. */
export function textOfDouble(x: number): string {
  if (Object.is(x, -0)) return '-0.0';
  const text = Number.isInteger(x) && Math.abs(x) <= 2 ** 62 ? String(BigInt(x)) : formatGrisu(x);
  return text.includes('.') || text.includes('e') ? text : `${text}.0`;
}

const BITS = new DataView(new ArrayBuffer(8));
/** By the exponent field of a double. */
const POWERS_OF_TWO = Float64Array.from({ length: 2048 }, (_, exponent) => {
  BITS.setUint16(6, exponent << 4, true);
  return BITS.getFloat64(0, true);
});

/**
 * Redis stores a value as a double if its two lowest bits are zero and it prints as the same text. AROP then sees that
 * double instead of the more precise long double, which shows in the last digit of a reply.
 */
function hasSpareBits(x: number): boolean {
  BITS.setFloat64(0, x, true);
  return (BITS.getUint8(0) & 3) === 0;
}

/** A number such as -12.5, as `digits / scale`. Both are exact. */
export class ShortDecimal {
  digits = 0;
  scale = 1;
  isDouble = false;

  get value(): number {
    return this.digits / this.scale;
  }

  parse({ u8, off, len }: Slice): boolean {
    const start = u8[off] === MINUS ? off + 1 : off;
    if (len > MAX_DECIMAL_BYTES || start >= off + len) return false;
    let digits = 0;
    let scale = 0;
    for (let at = start; at < off + len; at++) {
      scale *= 10;
      if (u8[at] >= ZERO && u8[at] <= NINE) digits = digits * 10 + (u8[at] - ZERO);
      else if (u8[at] === DOT && scale === 0 && at > start) scale = 1;
      else return false;
    }
    const isPadded = u8[off + len - 1] === ZERO || (u8[start] === ZERO && u8[start + 1] !== DOT);
    this.set(start === off ? digits : -digits, scale || 1, isPadded);
    return true;
  }

  /** `isPadded` tells that the text has a needless zero at one end. */
  set(digits: number, scale: number, isPadded: boolean): this {
    this.digits = digits;
    this.scale = scale;
    const printsWithExponent = scale > 1e6 && (Math.abs(digits) * 1e3 < scale || Math.abs(digits) >= 1e4 * scale);
    this.isDouble = scale === 1 || (!isPadded && !printsWithExponent && hasSpareBits(this.value));
    return this;
  }

  toLong(): LongDouble {
    if (this.isDouble) return toLong(this.value);
    const text = Buffer.from(String(this.value));
    return parseLongDouble(text, 0, text.length)!;
  }
}

export const mayBeNumber = ({ u8, off }: Slice): boolean => u8[off] <= NINE || (u8[off] | 0x20) === LOWER_I;

export function parseLong(value: Slice): LongDouble | null {
  const long = parseLongDouble(value.u8, value.off, value.len);
  if (long === null) return null;
  const text = value.toString();
  const x = text.includes('.') && !text.includes('e') ? Number(text) : Number.NaN;
  return Number.isFinite(x) && hasSpareBits(x) && textOfDouble(x) === text ? toLong(x) : long;
}

export function compareLong(a: LongDouble, b: LongDouble): number {
  if (a.infinite !== 0 || b.infinite !== 0) return a.infinite - b.infinite;
  const e = Math.min(a.e, b.e);
  return Number((a.m << BigInt(a.e - e)) - (b.m << BigInt(b.e - e)));
}

export function truncateToInt64(x: LongDouble): bigint | null {
  if (x.infinite !== 0) return null;
  const n = x.e >= 0 ? x.m << BigInt(x.e) : x.m / (1n << BigInt(-x.e));
  return BigInt.asIntN(64, n) === n ? n : null;
}

/** Formats like C's "%.17Lg". */
export function formatGeneral({ m, e, infinite }: LongDouble): string {
  if (infinite !== 0) return infinite > 0 ? 'inf' : '-inf';
  if (m <= 0n) return m === 0n ? '0' : `-${formatGeneral({ m: -m, e, infinite })}`;
  const exact = e >= 0 ? m << BigInt(e) : m * 5n ** BigInt(-e);
  const dropped = Math.max(0, String(exact).length - PRECISION);
  const unit = 10n ** BigInt(dropped);
  let kept = exact / unit;
  if (2n * (exact % unit) + (kept & 1n) > unit) kept++; // ties go to even
  const exponent = String(kept).length - 1 + dropped + Math.min(e, 0);
  while (kept % 10n === 0n) kept /= 10n;
  const digits = String(kept);
  const withPoint = (at: number): string =>
    digits.length > at ? `${digits.slice(0, at)}.${digits.slice(at)}` : digits.padEnd(at, '0');
  if (exponent < -4 || exponent >= PRECISION)
    return `${withPoint(1)}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
  return exponent < 0 ? `0.${'0'.repeat(-exponent - 1)}${digits}` : withPoint(exponent + 1);
}

function toLong(x: number): LongDouble {
  let e = 0;
  while (!Number.isInteger(x * 2 ** -e)) e--;
  return { m: BigInt(x * 2 ** -e), e, infinite: 0 };
}

/** The upper 26 bits of a double (Veltkamp's split). Products of such halves are exact. */
function upperHalf(x: number): number {
  const scaled = x * (2 ** 27 + 1);
  return scaled - (scaled - x);
}

/** What the double `a + b` lacks (Knuth's TwoSum). */
function sumError(a: number, b: number): number {
  const part = a + b - a;
  return a - (a + b - part) + (b - part);
}

export class LongSum {
  isEmpty = true;
  /** While all terms are short decimals, the sum is `high + low`. Then it is `long`, or `infinite` if that is not 0. */
  private high = 0;
  private low = 0;
  private long: LongDouble | null = null;
  private infinite = 0;
  private isNegativeZero = true;

  /** True if integers below 2^52 in total can be added in any order, because no partial sum is rounded. */
  get isSmallInteger(): boolean {
    return this.long === null && this.low === 0 && Number.isInteger(this.high) && Math.abs(this.high) <= 2 ** 52;
  }

  addLong(x: LongDouble): void {
    this.isNegativeZero = false;
    this.isEmpty = false;
    if (x.infinite !== 0) this.infinite += x.infinite * Infinity;
    if (this.infinite !== 0) return;
    this.long = addLongDouble(this.total(), x);
    if (this.long === null) this.infinite = Number(x.m) * Infinity;
  }

  format(): string {
    if (this.isNegativeZero) return '-0';
    if (this.infinite === 0) return formatGeneral(this.total());
    return Number.isNaN(this.infinite) ? 'nan' : this.infinite > 0 ? 'inf' : '-inf';
  }

  private total(): LongDouble {
    return this.long ?? addLongDouble(toLong(this.high), toLong(this.low))!;
  }

  addShort(term: ShortDecimal): void {
    if (this.long !== null) return this.addLong(term.toLong());
    const { digits, scale, value, isDouble } = term;
    this.isNegativeZero &&= Object.is(digits, -0);
    this.isEmpty = false;
    let rest = sumError(this.high, value) + this.low;
    if (!isDouble) {
      const a = upperHalf(value);
      const b = upperHalf(scale);
      const productError = a * b - value * scale + a * (scale - b) + (value - a) * b + (value - a) * (scale - b);
      rest += this.roundRest(value, (digits - value * scale - productError) / scale);
    }
    const sum = this.high + value;
    this.high = sum + rest;
    this.low = rest === 0 ? 0 : this.roundRest(this.high, sumError(sum, rest));
  }

  /** Rounds `rest` so that `x + rest` has 64 significant bits, by adding a double whose last bit is the 64th. */
  private roundRest(x: number, rest: number): number {
    BITS.setFloat64(0, x, true);
    const power = POWERS_OF_TWO[(BITS.getUint16(6, true) >> 4) & 0x7ff];
    const isBelowPower = Math.abs(x) === power && x * rest < 0;
    const shifter = (power * (isBelowPower ? 0.75 : 1.5)) / 2 ** 11;
    return rest + shifter - shifter;
  }
}
