/**
 * Emulates C's `long double` on x86-64, which Redis uses for INCRBYFLOAT and HINCRBYFLOAT.
 *
 *   value = ± m × 2^e      m < 2^64, e ≥ −16445        80 bits in C, a BigInt and a number here
 *
 * Redis prints 17 decimal places ("%.17Lf") and strips trailing zeros. With a 64-bit mantissa most decimal inputs then
 * print as they were typed: 0.1 + 0.2 gives 0.3. Doubles are not precise enough for that, so the sum is computed
 * exactly and rounded once, as the FPU does. This is a COLD path, because float-sum.ts adds everyday numbers.
 */
import { type NumberParts, splitNumber } from './number-syntax.js';
import { isSpace, shiftHalfEven } from './numbers.js';

const MANTISSA_BITS = 64;
/** The range of the exponent `e` in m × 2^e, where `m` is an integer mantissa of at most 64 bits. */
const MIN_EXPONENT = -16_445;
const MAX_EXPONENT = 16_320;
/** A number whose decimal exponent is beyond ± this limit always overflows or underflows. */
const MAX_DECIMAL_EXPONENT = 12_000;
/** The size of the buffer in Redis' `string2ld`. The input must be shorter. */
const MAX_TEXT = 5 * 1024;
const PLACES = 17;
const SCALE = 10n ** BigInt(PLACES);

/**
 * A long double with the value m × 2^e, where the mantissa `m` is signed. `infinite` is 1 or -1 for an infinite value,
 * and 0 for a finite one.
 */
export interface LongDouble {
  readonly m: bigint;
  readonly e: number;
  readonly infinite: -1 | 0 | 1;
}

const INFINITE: LongDouble = { m: 0n, e: 0, infinite: 1 };
const MINUS_INFINITE: LongDouble = { m: 0n, e: 0, infinite: -1 };
const ZERO: LongDouble = { m: 0n, e: 0, infinite: 0 };

/** Parses like C's `strtold`. Returns null unless the whole input is a number and is in range. */
export function parseLongDouble(u8: Uint8Array, off: number, len: number): LongDouble | null {
  if (len === 0 || len >= MAX_TEXT || isSpace(u8[off])) return null;
  const parts = splitNumber(Buffer.from(u8.buffer, u8.byteOffset + off, len).toString('latin1'));
  if (parts === null) return null;
  if (parts.shape === 'infinite') return parts.negative ? MINUS_INFINITE : INFINITE;
  const x = parts.shape === 'hex' ? fromHex(parts) : fromDecimal(parts);
  if (x.infinite !== 0 || (x.m === 0n && !parts.isZero)) return null;
  return parts.negative ? { ...x, m: -x.m } : x;
}

function fromHex(parts: NumberParts): LongDouble {
  const m = BigInt(`0x${parts.digits}`);
  const exponent = parts.exponent - parts.places * 4;
  return exponent > MAX_EXPONENT * 2 && m !== 0n ? INFINITE : rounded(m, Math.max(exponent, MIN_EXPONENT * 4), false);
}

function fromDecimal(parts: NumberParts): LongDouble {
  const m = BigInt(parts.digits);
  const exponent = parts.exponent - parts.places;
  if (m === 0n) return ZERO;
  if (exponent > MAX_DECIMAL_EXPONENT) return INFINITE;
  if (exponent < -MAX_DECIMAL_EXPONENT) return ZERO;
  if (exponent >= 0) return rounded(m * 10n ** BigInt(exponent), 0, false);
  // Scale so that the quotient has enough bits. The remainder becomes the sticky bit.
  const divisor = 10n ** BigInt(-exponent);
  const shift = Math.max(0, bitLength(divisor) - bitLength(m) + MANTISSA_BITS + 2);
  const scaled = m << BigInt(shift);
  return rounded(scaled / divisor, -shift, scaled % divisor !== 0n);
}

/** Rounds m × 2^e to 64 bits, ties to even. `sticky` is true if nonzero bits below `m` were already dropped. */
function rounded(m: bigint, e: number, sticky: boolean): LongDouble {
  if (m === 0n) return ZERO;
  const negative = m < 0n;
  let size = ((negative ? -m : m) << 1n) | (sticky ? 1n : 0n);
  let exponent = e - 1;
  const drop = Math.max(bitLength(size) - MANTISSA_BITS, MIN_EXPONENT - exponent);
  if (drop > 0) {
    size = drop > bitLength(size) + 1 ? 0n : shiftHalfEven(size, drop);
    exponent += drop;
  }
  if (size !== 0n && exponent + bitLength(size) > MAX_EXPONENT + MANTISSA_BITS)
    return negative ? MINUS_INFINITE : INFINITE;
  return { m: negative ? -size : size, e: exponent, infinite: 0 };
}

function bitLength(m: bigint): number {
  return m === 0n ? 0 : m.toString(2).length;
}

/** Returns a + b, or null if the result is infinite or NaN. */
export function addLongDouble(a: LongDouble, b: LongDouble): LongDouble | null {
  if (a.infinite !== 0 || b.infinite !== 0) return null;
  const e = Math.min(a.e, b.e);
  const sum = (a.m << BigInt(a.e - e)) + (b.m << BigInt(b.e - e));
  const x = rounded(sum, e, false);
  return x.infinite === 0 ? x : null;
}

/** Formats like %.17Lf and strips trailing zeros (`ld2string` with LD_STR_HUMAN). */
export function formatLongDouble(x: LongDouble): string {
  if (x.infinite !== 0) return x.infinite > 0 ? 'inf' : '-inf';
  const negative = x.m < 0n;
  const scaled = (negative ? -x.m : x.m) * SCALE;
  const units = x.e >= 0 ? scaled << BigInt(x.e) : shiftHalfEven(scaled, -x.e);
  if (units === 0n) return '0';
  const digits = units.toString().padStart(PLACES + 1, '0');
  let end = digits.length;
  while (end > digits.length - PLACES && digits[end - 1] === '0') end--;
  const dot = digits.length - PLACES;
  const text = end === dot ? digits.slice(0, dot) : `${digits.slice(0, dot)}.${digits.slice(dot, end)}`;
  return negative ? `-${text}` : text;
}
