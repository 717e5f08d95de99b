/**
 * The sorting step of SORT: numeric, or bytewise with ALPHA.
 *
 * Numbers are distributed over buckets of equal width, which needs no comparison function. A bucket with many numbers
 * is distributed again. A merge sort does the rest: short ranges, equal numbers, and numbers that are very unevenly
 * spread.
 *
 *   weights   770 3 258 9 512
 *   buckets   │ 3 9 │ 258 │ 512 │     │ 770 │
 *
 * Elements with equal numeric weights are ordered by their bytes, so that all servers produce the same result.
 *
 * HOT path (benchmark: official). The variable `p` is an element index.
 */
import type { WeightSyntax } from '../../base/numbers.js';
import { type Compare, mergeSort, type Workspace } from '../../keyspace/scratch.js';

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

/** More buckets would not stay in the first-level cache. */
const MAX_BUCKETS = 2048;
/** Comparing is faster for a range with fewer numbers. */
const DISTRIBUTED_FROM = 12;
/** Bounds the passes over numbers that a distribution hardly separates, such as the powers of two. */
const MAX_DEPTH = 6;

/** Element indexes in sorted order. */
export type Permutation = Uint32Array;

/** Sorts `positions` by the elements' weights. Without ALPHA, returns false if a weight is not a number. */
export function order(
  positions: Permutation,
  elements: Weights,
  weights: Weights,
  { isAlpha, isDescending, syntax }: OrderOptions,
  workspace: Workspace,
): boolean {
  const { count } = weights;
  if (isAlpha) {
    // Equal elements keep their original order, even after the reversal for DESC.
    const compare: Compare = (i, k) => weights.compare(i, k) || (isDescending ? k - i : i - k);
    mergeSort(positions, workspace.take(Uint32Array, count >>> 1), 0, count, compare);
  } else {
    const numbers = workspace.take(Float64Array, count);
    if (!readNumbers(weights, syntax, numbers)) return false;
    new NumberSort(positions, numbers, elements, workspace).sort(0, count, 0);
  }
  if (isDescending) positions.reverse();
  return true;
}

function readNumbers(weights: Weights, syntax: WeightSyntax, numbers: Float64Array): boolean {
  for (let i = 0; i < numbers.length; i++) {
    numbers[i] = weights.number(i, syntax);
    if (Number.isNaN(numbers[i])) return false;
  }
  return true;
}

class NumberSort {
  private readonly buffer: Uint32Array;
  /** The bucket of the number at each index of `positions`. A nested distribution overwrites only its own range. */
  private readonly buckets: Uint16Array;
  private readonly starts: Uint32Array;
  private readonly compare: Compare;

  constructor(
    private readonly positions: Permutation,
    private readonly numbers: Float64Array,
    elements: Weights,
    workspace: Workspace,
  ) {
    this.buffer = workspace.take(Uint32Array, numbers.length);
    this.buckets = workspace.take(Uint16Array, numbers.length);
    this.starts = workspace.take(Uint32Array, Math.min(numbers.length, MAX_BUCKETS));
    this.compare = (i, k) => (numbers[i] === numbers[k] ? elements.compare(i, k) : numbers[i] < numbers[k] ? -1 : 1);
  }

  sort(from: number, end: number, depth: number): void {
    if (end - from < DISTRIBUTED_FROM || depth === MAX_DEPTH || !this.distribute(from, end))
      return mergeSort(this.positions, this.buffer, from, end, this.compare);
    const { buckets } = this;
    for (let first = from, i = from + 1; first < end; i++) {
      if (i < end && buckets[i] === buckets[first]) continue;
      if (i > first + 1) this.sort(first, i, depth + 1);
      first = i;
    }
  }

  /** Orders a range by bucket. Returns false if its numbers are all equal, or too far apart to subtract. */
  private distribute(from: number, end: number): boolean {
    const { positions, numbers, buffer, buckets, starts } = this;
    let low = Number.POSITIVE_INFINITY;
    let high = Number.NEGATIVE_INFINITY;
    for (let i = from; i < end; i++) {
      const p = (buffer[i] = positions[i]);
      if (numbers[p] < low) low = numbers[p];
      if (numbers[p] > high) high = numbers[p];
    }
    const size = Math.min(end - from, MAX_BUCKETS);
    // Rounding never reverses the order of two numbers, and cannot move the highest one beyond the last bucket.
    const scale = (size - 0.5) / (high - low);
    if (!(scale > 0 && scale < Number.POSITIVE_INFINITY)) return false;
    starts.fill(0, 0, size);
    for (let i = from; i < end; i++) starts[((numbers[buffer[i]] - low) * scale) | 0]++;
    for (let bucket = 0, start = from; bucket < size; bucket++) {
      const count = starts[bucket];
      starts[bucket] = start;
      start += count;
    }
    for (let i = from; i < end; i++) {
      const p = buffer[i];
      const bucket = ((numbers[p] - low) * scale) | 0;
      const to = starts[bucket]++;
      positions[to] = p;
      buckets[to] = bucket;
    }
    return true;
  }
}
