/**
 * Estimates the cardinality from a histogram of register values.
 *
 * The estimator is from Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches"
 * (arXiv:1702.01284). The order of operations reproduces Redis' floating-point results exactly.
 */
import { REGISTER_BITS, REGISTER_COUNT } from './registers.js';

/** The highest possible rank. It occurs when all hash bits above the register index are zero. */
const LAST_RANK = 64 - REGISTER_BITS + 1;
/** The estimator's constant, 1 / (2 ln 2). */
const ALPHA = 0.7213475204444817;

/** Returns the estimated cardinality as an integer, or Infinity for register values that no real input produces. */
export function estimate(histogram: Int32Array): number {
  const m = REGISTER_COUNT;
  let z = m * tau((m - histogram[LAST_RANK]) / m);
  for (let rank = LAST_RANK - 1; rank >= 1; rank--) z = (z + histogram[rank]) * 0.5;
  z += m * sigma(histogram[0] / m);
  return Math.round((ALPHA * m * m) / z);
}

/** Corrects for registers that are still zero. */
function sigma(share: number): number {
  if (share === 1) return Number.POSITIVE_INFINITY;
  let x = share;
  let y = 1;
  let z = share;
  for (let before = Number.NaN; before !== z; y += y) {
    x *= x;
    before = z;
    z += x * y;
  }
  return z;
}

/** Corrects for saturated registers. */
function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let x = share;
  let y = 1;
  let z = 1 - share;
  for (let before = Number.NaN; before !== z; ) {
    x = Math.sqrt(x);
    before = z;
    y *= 0.5;
    z -= (1 - x) * (1 - x) * y;
  }
  return z / 3;
}
