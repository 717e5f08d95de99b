/**
 * Sine, cosine and arcsine that round like the C library, which returns the nearest double for about 99.9 % of inputs.
 *
 * The Math functions are off in the last bit for about 5 % of inputs. That is visible when a distance is stored as a
 * score, because clients see all 17 digits. This file uses double-double arithmetic: each number is the sum of a double
 * and its rounding error. That is many times slower than Math, so keep these functions off hot paths.
 */
import { productError, sumError } from '../../base/double-double.js';

/** A double-double number with the value high + low. */
type Pair = readonly [high: number, low: number];

/**
 * The angle is halved this many times so that the series converges quickly. Double-angle formulas then give the result
 * for the original angle.
 */
const HALVINGS = 3;
/** The number of series terms. Plain doubles are precise enough for all but the first two. */
const TERMS = 8;

function sum(a: number, b: number): Pair {
  return [a + b, sumError(a, b)];
}

function product(a: number, b: number): Pair {
  return [a * b, productError(a, b)];
}

function times(a: Pair, b: Pair): Pair {
  const [high, low] = product(a[0], b[0]);
  return sum(high, low + a[0] * b[1] + a[1] * b[0]);
}

function over(a: Pair, n: number): Pair {
  const high = a[0] / n;
  const [back, rest] = product(high, n);
  return sum(high, (a[0] - back - rest + a[1]) / n);
}

function oneMinus(a: Pair): Pair {
  const [high, low] = sum(1, -a[0]);
  return sum(high, low - a[1]);
}

/** Returns the sine of an angle as `sine`, and 1 − cosine (the versine) as `rest`. */
function sineAndVersine(angle: number): { sine: Pair; rest: Pair } {
  const small = angle / 2 ** HALVINGS;
  const square = product(small, small);
  let sineTail = 1;
  let restTail = 1;
  for (let k = 2 * TERMS; k > 4; k -= 2) {
    sineTail = 1 - (square[0] * sineTail) / (k * (k + 1));
    restTail = 1 - (square[0] * restTail) / (k * (k - 1));
  }
  let sine: Pair = [sineTail, 0];
  for (let k = 4; k >= 2; k -= 2) sine = oneMinus(over(times(square, sine), k * (k + 1)));
  let rest = oneMinus(over(times(square, [restTail, 0]), 12));
  sine = times([small, 0], sine);
  rest = over(times(square, rest), 2);
  for (let i = 0; i < HALVINGS; i++) {
    const doubled = times(sine, oneMinus(rest));
    const squared = times(sine, sine);
    sine = [doubled[0] * 2, doubled[1] * 2];
    rest = [squared[0] * 2, squared[1] * 2];
  }
  return { sine, rest };
}

/** The rounding error of Math.PI. */
const PI_REST = 1.2246467991473532e-16;

/**
 * Returns the sine of an angle between −π and π. Beyond π/2 it uses π − angle, which has the same sine and loses less
 * precision.
 */
function sin(angle: number): number {
  if (Math.abs(angle) <= Math.PI / 2) return sineAndVersine(angle).sine[0];
  const { sine, rest } = sineAndVersine(Math.PI - Math.abs(angle));
  const size = sine[0] + (sine[1] + PI_REST * (1 - rest[0]));
  return angle < 0 ? -size : size;
}

function cos(angle: number): number {
  return oneMinus(sineAndVersine(angle).rest)[0];
}

/** Refines Math.asin with one Newton step. */
function asin(x: number): number {
  const near = Math.asin(x);
  if (Math.abs(x) === 1) return near;
  const { sine, rest } = sineAndVersine(near);
  return near + (x - sine[0] - sine[1]) / oneMinus(rest)[0];
}

export const exactAngles = { sin, cos, asin } as const;
