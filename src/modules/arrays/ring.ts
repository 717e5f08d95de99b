/** An array as a ring buffer, whose newest element is the one before the insert cursor. */
import { allocate } from '../../keyspace/scratch.js';
import { type Index, modulo, plus } from './indexes.js';
import { NO_CELL, type SparseArray } from './sparse-array.js';

/** Returns the cells before `end`, newest first and wrapping at 0. There are never more than the array has elements. */
export function cellsBefore(array: SparseArray, end: Index, limit: number): Int32Array {
  const { length } = array;
  const cells = allocate(Int32Array, Math.min(limit, array.count));
  for (let i = 0, index = end; i < cells.length; i++) {
    index = plus(index === 0 ? length : index, -1);
    cells[i] = array.find(index);
  }
  return cells;
}

/** Unrolls a ring that is too long, or that has wrapped short of `size`. Elements older than a gap are dropped. */
export function fitRing(array: SparseArray, size: Index): void {
  const { length, cursor } = array;
  const hasWrapped = cursor > 0 && cursor < length;
  if (size === length || (size > length && !hasWrapped)) return;
  const newest = cellsBefore(array, modulo(cursor, length), Number(size));
  const gap = newest.indexOf(NO_CELL);
  array.renumber((gap < 0 ? newest : newest.subarray(0, gap)).reverse());
  array.cursor = array.count;
}
