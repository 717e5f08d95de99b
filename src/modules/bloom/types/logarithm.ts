/**
 * A correctly rounded natural logarithm. `Math.log` can differ from the C library's in the last bit, and that bit is
 * part of a Bloom filter's dump.
 */
const FRACTION_BITS = 100;
const SHIFT = BigInt(FRACTION_BITS);
const ONE = 1n << SHIFT;
/** ln(2) × 2^100. */
const LN2 = 0xb17217f7d1cf79abc9e3b3980n;

/** Returns ln(x) for x in (0, 1), and −Infinity for 0. */
export function logarithm(x: number): number {
  if (x === 0) return Number.NEGATIVE_INFINITY;
  let mantissa = x;
  let halvings = 0n;
  for (; mantissa < Math.SQRT1_2; halvings++) mantissa *= 2;
  // ln(m) = 2 · (z + z³/3 + z⁵/5 + …) with z = (m − 1) / (m + 1), in fixed-point arithmetic
  const fixed = BigInt(mantissa * 2 ** FRACTION_BITS);
  const z = ((fixed - ONE) << SHIFT) / (fixed + ONE);
  const zSquared = (z * z) >> SHIFT;
  let sum = 0n;
  for (let power = z, n = 1n; power !== 0n; power = (power * zSquared) / ONE, n += 2n) sum += power / n;
  return Number(2n * sum - halvings * LN2) / 2 ** FRACTION_BITS;
}
