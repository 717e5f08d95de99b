/**
 * The floating-point types of JSON.SET FPHA. RedisJSON packs an array of numbers in such a type, and prints the
 * shortest decimal that identifies each element. A slot always holds a double, so that decimal is stored here.
 */

export interface FloatType {
  /** The name in error messages. */
  readonly label: string;
  readonly fractionBits: number;
  readonly maxExponent: number;
}

// biome-ignore format: a table
export const FLOAT_TYPES: ReadonlyMap<string, FloatType> = new Map([
  ['bf16', { label: 'BF16', fractionBits: 7,  maxExponent: 127 }],
  ['fp16', { label: 'F16',  fractionBits: 10, maxExponent: 15 }],
  ['fp32', { label: 'F32',  fractionBits: 23, maxExponent: 127 }],
  ['fp64', { label: 'F64',  fractionBits: 52, maxExponent: 1023 }],
]);

const DOUBLE_BITS = 52;
const SINGLE_BITS = 23;
/** A normal single-precision value with a shorter decimal has the same decimal at this many digits. */
const SINGLE_DIGITS = 6;

/** Rounds to the nearest value of the type, and ties to even. The result is infinite if `x` is out of range. */
export function roundTo({ fractionBits, maxExponent }: FloatType, x: number): number {
  if (fractionBits === DOUBLE_BITS) return x;
  if (fractionBits === SINGLE_BITS) return Math.fround(x);
  const unit = 2 ** (Math.max(Math.floor(Math.log2(Math.abs(x))), 1 - maxExponent) - fractionBits);
  const units = Math.abs(x) / unit;
  const rounded = (units % 2 === 0.5 ? Math.floor(units) : Math.round(units)) * unit;
  return Math.sign(x) * (rounded < 2 ** (maxExponent + 1) ? rounded : Number.POSITIVE_INFINITY);
}

/** Returns the number that RedisJSON prints for `x` in this type. `x` must be in range. */
export function narrow(type: FloatType, x: number): number {
  const rounded = roundTo(type, x);
  const isSingle = type.fractionBits === SINGLE_BITS;
  if (type.fractionBits === DOUBLE_BITS || rounded === 0 || (!isSingle && Number.isInteger(rounded))) return rounded;
  for (let digits = isSingle && Math.abs(rounded) >= 2 ** -126 ? SINGLE_DIGITS : 1; ; digits++) {
    const decimal = Number(rounded.toPrecision(digits));
    if (roundTo(type, decimal) === rounded) return decimal;
  }
}
