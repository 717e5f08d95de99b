/**
 * A partial quicksort that orders the results of a search with COUNT exactly as Redis' pqsort does.
 *
 *   = = = │ < < < │ ? ? ? │ > > > │ = = =        relative to the pivot; equal elements are then moved to the middle
 *
 * The sort is unstable, and the COUNT limit can fall between members at equal distances. To return the same members as
 * Redis, this code must make the same comparisons and swaps. The algorithm is from Bentley and McIlroy, "Engineering a
 * Sort Function" (1993), modified to skip partitions that start after the first `count` elements.
 */
import { type Compare, insertionSort } from '../../keyspace/scratch.js';

/** Partitions smaller than this use insertion sort. */
const INSERTION_SORT_MAX = 7;
/** Partitions larger than this use the median of three medians as the pivot. */
const NINTHER_MIN = 40;

/** Moves the `count` smallest elements to the front in sorted order. The rest may remain unsorted. */
export function sortFirst(items: Uint32Array, count: number, compare: Compare): void {
  sortPart(items, 0, items.length, count, compare);
}

function sortPart(items: Uint32Array, first: number, length: number, count: number, compare: Compare): void {
  let from = first;
  let n = length;
  while (n >= INSERTION_SORT_MAX) {
    const end = from + n;
    swap(items, from, pivotOf(items, from, n, compare));
    const { less, more } = part(items, from, end, compare);
    if (less > 1) sortPart(items, from, less, count, compare);
    from = end - more;
    n = more;
    if (n <= 1 || from >= count) return;
  }
  insertionSort(items, from, from + n, compare);
}

function pivotOf(items: Uint32Array, from: number, n: number, compare: Compare): number {
  const median = (a: number, b: number, c: number): number => medianOf(items, a, b, c, compare);
  const middle = from + (n >> 1);
  const last = from + n - 1;
  if (n === INSERTION_SORT_MAX) return middle;
  if (n <= NINTHER_MIN) return median(from, middle, last);
  const d = n >> 3;
  return median(
    median(from, from + d, from + 2 * d),
    median(middle - d, middle, middle + d),
    median(last - 2 * d, last - d, last),
  );
}

function medianOf(items: Uint32Array, a: number, b: number, c: number, compare: Compare): number {
  const [x, y, z] = [items[a], items[b], items[c]];
  if (compare(x, y) < 0) return compare(y, z) < 0 ? b : compare(x, z) < 0 ? c : a;
  return compare(y, z) > 0 ? b : compare(x, z) < 0 ? a : c;
}

/** Partitions around the first element. Returns the sizes of the smaller (left) and greater (right) parts. */
function part(items: Uint32Array, from: number, end: number, compare: Compare): { less: number; more: number } {
  const pivot = items[from];
  let equalLow = from + 1;
  let low = from + 1;
  let high = end - 1;
  let equalHigh = end - 1;
  for (;;) {
    for (let order = 0; low <= high && (order = compare(items[low], pivot)) <= 0; low++)
      if (order === 0) swap(items, equalLow++, low);
    for (let order = 0; low <= high && (order = compare(items[high], pivot)) >= 0; high--)
      if (order === 0) swap(items, high, equalHigh--);
    if (low > high) break;
    swap(items, low++, high--);
  }
  const less = low - equalLow;
  const more = equalHigh - high;
  swapRanges(items, from, low, Math.min(equalLow - from, less));
  swapRanges(items, low, end, Math.min(more, end - equalHigh - 1));
  return { less, more };
}

/** Swaps the n elements starting at `from` with the n elements before `end`. */
function swapRanges(items: Uint32Array, from: number, end: number, n: number): void {
  for (let i = 0; i < n; i++) swap(items, from + i, end - n + i);
}

function swap(items: Uint32Array, i: number, k: number): void {
  const item = items[i];
  items[i] = items[k];
  items[k] = item;
}
