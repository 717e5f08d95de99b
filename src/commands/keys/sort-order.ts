/**
 * The sorting step of SORT: numeric, or bytewise with ALPHA.
 *
 * Integer weights use an LSD radix sort, one byte per pass, which needs no comparison function:
 *
 *   weights 770 3 258
 *   indexes   0 1   2
 *   low bytes  2 3 2 ─▶ 0 2 1
 *   high bytes 3 0 1 ─▶ 1 2 0
 *
 * Elements with equal numeric weights are ordered by their bytes, so that all servers produce the same result.
 *
 * HOT path (benchmark: official). The variable `p` is an element index.
 */
import type { WeightSyntax } from '../../base/numbers.js';
import { allocate, indexes, stableSort } from '../../keyspace/scratch.js';

export interface OrderOptions {
  readonly isAlpha: boolean;
  readonly isDescending: boolean;
  readonly syntax: WeightSyntax;
}

/** The sort keys: the elements themselves, or the values that BY looked up. */
export interface Weights {
  readonly count: number;
  /** Returns NaN if weight i is not a number. */
  number(i: number, syntax: WeightSyntax): number;
  /** Compares the bytes of two weights, like memcmp. */
  compare(i: number, k: number): number;
}

/** The radix sort processes one byte per pass. A larger radix would slow down short inputs. */
const RADIX = 256;

/** Element indexes in sorted order. */
export type Permutation = Uint32Array;

/** Sorts elements by their weights. Without ALPHA, returns null if a weight is not a number. */
export function order(
  elements: Weights,
  weights: Weights,
  { isAlpha, isDescending, syntax }: OrderOptions,
): Permutation | null {
  const positions = isAlpha ? sortByBytes(weights, isDescending) : sortByNumbers(elements, weights, syntax);
  if (positions !== null && isDescending) positions.reverse();
  return positions;
}

/** Returns the identity permutation. */
export function identityOf({ count }: Weights): Permutation {
  return indexes(count);
}

/** Sorts bytewise. Equal elements keep their original order, even after the caller reverses the result for DESC. */
function sortByBytes(weights: Weights, isReversed: boolean): Permutation {
  return stableSort(identityOf(weights), (i, k) => weights.compare(i, k) || (isReversed ? k - i : i - k));
}

function sortByNumbers(elements: Weights, weights: Weights, syntax: WeightSyntax): Permutation | null {
  const { count } = weights;
  const numbers = allocate(Float64Array, count);
  let allIntegers = true;
  let low = Number.MAX_SAFE_INTEGER;
  let high = Number.MIN_SAFE_INTEGER;
  for (let i = 0; i < count; i++) {
    const number = weights.number(i, syntax);
    if (Number.isNaN(number)) return null;
    numbers[i] = number;
    allIntegers &&= Number.isInteger(number);
    if (number < low) low = number;
    if (number > high) high = number;
  }
  if (!allIntegers || high - low > Number.MAX_SAFE_INTEGER) return sortByDoubles(elements, numbers);
  return sortEqual(elements, numbers, radixSort(numbers, low, high));
}

function sortByDoubles(elements: Weights, numbers: Float64Array): Permutation {
  return stableSort(identityOf(elements), (i, k) => {
    const [a, b] = [numbers[i]!, numbers[k]!];
    return a === b ? elements.compare(i, k) : a < b ? -1 : 1;
  });
}

function radixSort(numbers: Float64Array, low: number, high: number): Uint32Array {
  const count = numbers.length;
  const counts = new Uint32Array(RADIX);
  let positions = indexes(count);
  let next: Uint32Array = allocate(Uint32Array, count);
  for (let unit = 1; (high - low) * unit >= 1; unit /= RADIX) {
    counts.fill(0);
    for (let i = 0; i < count; i++) counts[((numbers[i]! - low) * unit) & (RADIX - 1)]!++;
    for (let digit = 0, begin = 0; digit < RADIX; digit++) {
      const size = counts[digit]!;
      counts[digit] = begin;
      begin += size;
    }
    for (let i = 0; i < count; i++) {
      const p = positions[i]!;
      next[counts[((numbers[p]! - low) * unit) & (RADIX - 1)]!++] = p;
    }
    [positions, next] = [next, positions];
  }
  return positions;
}

/** Sorts each run of equal weights by the elements' bytes. */
function sortEqual(elements: Weights, numbers: Float64Array, positions: Uint32Array): Uint32Array {
  for (let from = 0, i = 1; i <= positions.length; i++) {
    if (i < positions.length && numbers[positions[i]!] === numbers[positions[from]!]) continue;
    if (i > from + 1) stableSort(positions.subarray(from, i), (a, b) => elements.compare(a, b));
    from = i;
  }
  return positions;
}
