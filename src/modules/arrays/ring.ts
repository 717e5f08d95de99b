/** An array as a ring buffer, whose newest element is the one before the insert cursor. */
import { type Index, modulo, plus } from './indexes.js';
import { NO_CELL } from './layout.js';
import type { SparseArray } from './sparse-array.js';

/** Counts the consecutive elements before `end`, up to `limit`. */
function countRun(array: SparseArray, end: Index, limit: number): number {
  const most = Math.min(limit, Number(end));
  if (most === 0 || array.countBetween(plus(end, -most), plus(end, -1)) === most) return most;
  let count = 0;
  while (array.find(plus(end, -1 - count)) !== NO_CELL) count++;
  return count;
}

/** True for a ring that is too long, or that has wrapped short of `size`. */
export function needsUnrolling(array: SparseArray, size: Index): boolean {
  const { length } = array;
  return size < length || (size > length && array.cursor > 0 && array.cursor < length);
}

/** Moves the newest elements to the start, oldest first. Elements older than a gap are dropped. */
export function unroll(array: SparseArray, size: Index, extraBytes: number): void {
  const { length } = array;
  const end = modulo(array.cursor, length);
  const limit = Math.min(Number(size), array.count);
  const newer = countRun(array, end, limit);
  const older = newer === end ? countRun(array, length, limit - newer) : 0;
  array.renumber(
    [
      [plus(length, -older), older],
      [plus(end, -newer), newer],
    ],
    extraBytes,
  );
  array.cursor = array.count;
}
