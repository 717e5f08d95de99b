/**
 * Working memory for commands and snapshots whose need grows with the data: a list, a set and a sort over typed arrays.
 *
 * V8 aborts the process when its heap is full. Typed arrays lie outside that heap, and a failed allocation here throws
 * `OutOfMemoryError`, which the dispatcher turns into an OOM error. `Array`, `Set` and even `TypedArray.prototype.sort`
 * with a comparator use the heap.
 */
import { NO_MEMORY, OutOfMemoryError } from './memory/segment-pool.js';

const INITIAL_CAPACITY = 8;
/** The most items that reused working memory keeps between commands. */
export const MAX_IDLE_ITEMS = 2048;
/** Ranges with at most this many items are sorted with insertion sort. */
const SHORT_RUN = 8;

/** Allocates a zeroed typed array. */
export function allocate<T>(Type: new (length: number) => T, length: number): T {
  try {
    return new Type(length);
  } catch {
    throw new OutOfMemoryError(NO_MEMORY);
  }
}

interface ArrayType<T> {
  readonly BYTES_PER_ELEMENT: number;
  new (length: number): T;
  new (buffer: ArrayBuffer, at: number, length: number): T;
}

/** The limits of the buffer that workspaces share. An array that would end beyond the larger one is allocated alone. */
const MIN_SHARED_BYTES = 16 * 1024;
const MAX_SHARED_BYTES = 4 * 1024 * 1024;
let shared: WeakRef<ArrayBuffer> | undefined;

/**
 * The typed arrays of one command. They are valid until the next workspace is created, and are not zeroed.
 *
 * V8 runs a full garbage collection whenever new typed arrays add up to a few dozen megabytes, which can cost as much
 * as the commands that need them. Workspaces therefore share one buffer. It is held weakly, so the next full collection
 * frees it.
 */
export class Workspace {
  private buffer = shared?.deref();
  private used = 0;

  take<T>(Type: ArrayType<T>, length: number): T {
    const at = this.used;
    const end = at + length * Type.BYTES_PER_ELEMENT;
    if (end > MAX_SHARED_BYTES) return allocate(Type, length);
    if (this.buffer === undefined || end > this.buffer.byteLength) {
      // Earlier arrays stay in the old buffer. The new one has room for them too, for the next command of this size.
      this.buffer = allocate(ArrayBuffer, Math.min(Math.max(end * 2, MIN_SHARED_BYTES), MAX_SHARED_BYTES));
      shared = new WeakRef(this.buffer);
    }
    this.used = (end + 7) & ~7;
    return new Type(this.buffer, at, length);
  }
}

/** Returns an array of the integers from 0 to `count` − 1. */
export function indexes(count: number, workspace?: Workspace): Uint32Array {
  const all = workspace?.take(Uint32Array, count) ?? allocate(Uint32Array, count);
  for (let i = 0; i < count; i++) all[i] = i;
  return all;
}

export class NumberList {
  length = 0;
  private items = new Float64Array(INITIAL_CAPACITY);

  push(value: number): void {
    if (this.length === this.items.length) {
      const longer = allocate(Float64Array, this.length * 2);
      longer.set(this.items);
      this.items = longer;
    }
    this.items[this.length++] = value;
  }

  /** Empties the list. A short array is kept, because allocating one costs as much as a small command. */
  clear(): void {
    this.length = 0;
    if (this.items.length > MAX_IDLE_ITEMS) this.items = new Float64Array(INITIAL_CAPACITY);
  }

  at(i: number): number {
    return this.items[i];
  }

  *[Symbol.iterator](): Iterator<number> {
    for (let i = 0; i < this.length; i++) yield this.items[i];
  }
}

/** A set of 32-bit integers, with linear probing. At most half of the slots are in use. */
export class IntegerSet {
  size = 0;
  /** Each value is stored as an unsigned integer plus 1, so that 0 can mark a free slot. */
  private slots: Float64Array;

  constructor(expected = INITIAL_CAPACITY / 2) {
    this.slots = allocate(Float64Array, Math.max(1, expected) * 2);
  }

  has(value: number): boolean {
    return this.slots[this.find((value >>> 0) + 1)] !== 0;
  }

  /** Returns false if the value was already present. */
  add(value: number): boolean {
    if (this.has(value)) return false;
    if (this.size * 2 === this.slots.length) this.grow();
    this.store((value >>> 0) + 1);
    this.size++;
    return true;
  }

  /** Returns false if the value was not present. */
  delete(value: number): boolean {
    const { slots } = this;
    let i = this.find((value >>> 0) + 1);
    if (slots[i] === 0) return false;
    slots[i] = 0;
    this.size--;
    // Reinsert the values that follow, because a lookup for them could now stop early at the freed slot.
    while (slots[(i = (i + 1) % slots.length)] !== 0) {
      const stored = slots[i];
      slots[i] = 0;
      this.store(stored);
    }
    return true;
  }

  /** Returns the index of the slot that holds `stored`, or of the free slot where it would be inserted. */
  private find(stored: number): number {
    const { slots } = this;
    let i = Math.floor(((Math.imul(stored, 0x9e3779b1) >>> 0) / 2 ** 32) * slots.length); // Fibonacci hashing
    while (slots[i] !== 0 && slots[i] !== stored) i = (i + 1) % slots.length;
    return i;
  }

  private store(stored: number): void {
    this.slots[this.find(stored)] = stored;
  }

  private grow(): void {
    const old = this.slots;
    this.slots = allocate(Float64Array, old.length * 2);
    for (const stored of old) if (stored !== 0) this.store(stored);
  }
}

export type Compare = (a: number, b: number) => number;

/** Sorts `items` in place with a stable merge sort. */
export function stableSort(items: Uint32Array, compare: Compare): Uint32Array {
  if (items.length <= SHORT_RUN) insertionSort(items, 0, items.length, compare);
  else mergeSort(items, allocate(Uint32Array, items.length >>> 1), 0, items.length, compare);
  return items;
}

/** Sorts a range of `items`. `buffer` must have room for half of the range. */
export function mergeSort(items: Uint32Array, buffer: Uint32Array, from: number, end: number, compare: Compare): void {
  if (end - from <= SHORT_RUN) return insertionSort(items, from, end, compare);
  const half = (end - from) >>> 1;
  let right = from + half;
  mergeSort(items, buffer, from, right, compare);
  mergeSort(items, buffer, right, end, compare);
  if (compare(items[right - 1], items[right]) <= 0) return;
  for (let i = 0; i < half; i++) buffer[i] = items[from + i];
  for (let left = 0, to = from; left < half; to++)
    items[to] = right < end && compare(buffer[left], items[right]) > 0 ? items[right++] : buffer[left++];
}

export function insertionSort(items: Uint32Array, from: number, end: number, compare: Compare): void {
  for (let i = from + 1; i < end; i++) {
    const item = items[i];
    let k = i;
    for (; k > from && compare(items[k - 1], item) > 0; k--) items[k] = items[k - 1];
    items[k] = item;
  }
}
