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
 * HOT. `p` is an element index. bench: SORT_1000
 */
import { allocate, indexes, stableSort } from '../../keyspace/scratch.js';

export interface OrderOptions {
  readonly isAlpha: boolean;
  readonly isDescending: boolean;
}

/** The sort keys: the elements themselves, or the values that BY looked up. */
export interface Weights {
  readonly count: number;
  /** Returns NaN if weight i is not a number. */
  number(i: number): number;
  /** Compares the bytes of two weights, like memcmp. */
  compare(i: number, k: number): number;
}

/** The radix. A larger one would slow down short inputs. */
const HEAPS = 256;

/** Element indexes in sorted order. */
export type Places = Uint32Array;

/** Sorts elements by their weights. Without ALPHA, returns null if a weight is not a number. */
export function order(elements: Weights, weights: Weights, { isAlpha, isDescending }: OrderOptions): Places | null {
  const places = isAlpha ? placesByBytes(weights, isDescending) : placesByNumbers(elements, weights);
  if (places !== null && isDescending) places.reverse();
  return places;
}

/** Returns the identity permutation. */
export function placesOf({ count }: Weights): Places {
  return indexes(count);
}

/** Equal elements keep their original order, even after the caller reverses the result for DESC. */
function placesByBytes(weights: Weights, isTurned: boolean): Places {
  return stableSort(placesOf(weights), (i, k) => weights.compare(i, k) || (isTurned ? k - i : i - k));
}

function placesByNumbers(elements: Weights, weights: Weights): Places | null {
  const { count } = weights;
  const numbers = allocate(Float64Array, count);
  let isWhole = true;
  let low = Number.MAX_SAFE_INTEGER;
  let high = Number.MIN_SAFE_INTEGER;
  for (let i = 0; i < count; i++) {
    const number = weights.number(i);
    if (Number.isNaN(number)) return null;
    numbers[i] = number;
    isWhole &&= Number.isInteger(number);
    if (number < low) low = number;
    if (number > high) high = number;
  }
  if (!isWhole || high - low > Number.MAX_SAFE_INTEGER) return placesOfAny(elements, numbers);
  return sortEqual(elements, numbers, placesOfWhole(numbers, low, high));
}

function placesOfAny(elements: Weights, numbers: Float64Array): Places {
  return stableSort(placesOf(elements), (i, k) => {
    const [a, b] = [numbers[i]!, numbers[k]!];
    return a === b ? elements.compare(i, k) : a < b ? -1 : 1;
  });
}

function placesOfWhole(numbers: Float64Array, low: number, high: number): Uint32Array {
  const count = numbers.length;
  const heaps = new Uint32Array(HEAPS);
  let places = indexes(count);
  let dealt: Uint32Array = allocate(Uint32Array, count);
  for (let unit = 1; (high - low) * unit >= 1; unit /= HEAPS) {
    heaps.fill(0);
    for (let i = 0; i < count; i++) heaps[((numbers[i]! - low) * unit) & (HEAPS - 1)]!++;
    for (let heap = 0, begin = 0; heap < HEAPS; heap++) {
      const size = heaps[heap]!;
      heaps[heap] = begin;
      begin += size;
    }
    for (let i = 0; i < count; i++) {
      const p = places[i]!;
      dealt[heaps[((numbers[p]! - low) * unit) & (HEAPS - 1)]!++] = p;
    }
    [places, dealt] = [dealt, places];
  }
  return places;
}

/** Sorts each run of equal weights by the elements' bytes. */
function sortEqual(elements: Weights, numbers: Float64Array, places: Uint32Array): Uint32Array {
  for (let from = 0, i = 1; i <= places.length; i++) {
    if (i < places.length && numbers[places[i]!] === numbers[places[from]!]) continue;
    if (i > from + 1) stableSort(places.subarray(from, i), (a, b) => elements.compare(a, b));
    from = i;
  }
  return places;
}
