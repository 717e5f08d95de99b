/**
 * The sequence of slots in a JSON array or object.
 *
 *   flat    │ length │ index │ slot │ slot │ …                    up to 511 slots
 *   paged   │ length │ index │ page │ page │ … ─▶ │ 512 slots │
 *
 * Paging keeps appends to a huge array cheap, and keeps every slot addressable: an address cannot point beyond the
 * first 16 MiB of a block. A container stays paged until it is empty. `index` belongs to objects.ts.
 *
 * These methods move slots and never free the values in them.
 *
 * HOT path (benchmark: modules). Variables: `s` is the address of the container's own slot.
 */
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import { NO_ADDRESSES, OutOfMemoryError } from '../../../keyspace/memory/segment-pool.js';
import { type JsonSlots, SLOT_BYTES } from './slots.js';

const PAGE_SHIFT = 9;
const PAGE_SLOTS = 1 << PAGE_SHIFT;
const PAGE_BYTES = PAGE_SLOTS * SLOT_BYTES;
const HEADER_BYTES = 8;
const HEADER_WORDS = 2;
const PAGED = 1;
const MAX_LENGTH = 2 ** 31 - PAGE_SLOTS;

function pagesFor(length: number): number {
  return (length + PAGE_SLOTS - 1) >>> PAGE_SHIFT;
}

export class JsonArrays {
  private readonly arena: Arena;

  constructor(private readonly slots: JsonSlots) {
    this.arena = slots.arena;
  }

  length(s: number): number {
    const header = this.slots.low(s);
    return header === 0 ? 0 : this.slots.low(header);
  }

  /** The address of slot `i`. */
  at(s: number, i: number): number {
    const header = this.slots.low(s);
    return this.isPaged(s) ? this.page(header, i >>> PAGE_SHIFT) + (i & (PAGE_SLOTS - 1)) : header + 1 + i;
  }

  /** The address of slot `i`, given that of slot `i - 1`. Faster than `at` in a loop. */
  next(s: number, i: number, previous: number): number {
    return (i & (PAGE_SLOTS - 1)) === 0 ? this.at(s, i) : previous + 1;
  }

  /** Makes `s` a container of `length` slots, which are copied from slot `from` of `words` on. */
  create(s: number, type: number, words: Int32Array, from: number, length: number): void {
    const { arena, slots } = this;
    if (length > 0 && length < PAGE_SLOTS) {
      const header = arena.alloc(HEADER_BYTES + length * SLOT_BYTES);
      const w = arena.i32[header >>> SEG_SHIFT];
      const start = (header & SEG_MASK) << 1;
      w[start] = length;
      w[start + 1] = 0;
      for (let i = 0; i < length * 2; i++) w[start + HEADER_WORDS + i] = words[from * 2 + i];
      return slots.setTagged(s, type, header);
    }
    slots.setTagged(s, type, 0);
    this.grow(s, length);
    for (let i = 0; i < length; i++) slots.setWords(this.at(s, i), words[(from + i) * 2], words[(from + i) * 2 + 1]);
  }

  /** Appends a zeroed slot and returns its address. */
  push(s: number): number {
    const length = this.length(s);
    this.grow(s, length + 1);
    return this.at(s, length);
  }

  /** Makes room for `count` zeroed slots at position `i`. */
  insert(s: number, i: number, count: number): void {
    const length = this.length(s);
    this.grow(s, length + count);
    this.shift(s, i, i + count, length - i);
    for (let k = i; k < i + count; k++) this.slots.setWords(this.at(s, k), 0, 0);
  }

  remove(s: number, i: number, count: number): void {
    const length = this.length(s);
    this.shift(s, i + count, i, length - i - count);
    this.truncate(s, length - count);
  }

  /** Copies `count` slots from position `from` to position `to`. The ranges may overlap. */
  shift(s: number, from: number, to: number, count: number): void {
    if (from === to) return;
    for (let left = count; left > 0; ) {
      // Each run lies within one page of the source and one page of the destination.
      const run =
        to < from
          ? Math.min(left, PAGE_SLOTS - Math.max((from + count - left) % PAGE_SLOTS, (to + count - left) % PAGE_SLOTS))
          : Math.min(left, 1 + Math.min((from + left - 1) % PAGE_SLOTS, (to + left - 1) % PAGE_SLOTS));
      const offset = to < from ? count - left : left - run;
      this.copyRun(this.at(s, from + offset), this.at(s, to + offset), run);
      left -= run;
    }
  }

  /** Extends the container to `length` slots. The new slots are zeroed. */
  grow(s: number, length: number): void {
    const before = this.length(s);
    if (length === before) return;
    if (length >= PAGE_SLOTS || this.isPaged(s)) this.addPages(s, before, length);
    else this.reserve(s, HEADER_BYTES + length * SLOT_BYTES, HEADER_BYTES + before * SLOT_BYTES);
    this.setLength(s, length);
    for (let i = before; i < length; i++) this.slots.setWords(this.at(s, i), 0, 0);
  }

  /** Drops the slots from position `length` on. Never fails for lack of memory. */
  truncate(s: number, length: number): void {
    const { arena, slots } = this;
    const header = slots.low(s);
    if (header === 0) return;
    const isPaged = this.isPaged(s);
    if (isPaged) for (let p = pagesFor(this.length(s)); p > pagesFor(length); p--) arena.free(this.page(header, p - 1));
    if (length === 0) {
      if (slots.high(header) !== 0) arena.free(slots.high(header));
      arena.free(header);
      return slots.setTagged(s, slots.type(s), 0);
    }
    this.setLength(s, length);
    const bytes = HEADER_BYTES + length * SLOT_BYTES;
    if (isPaged || arena.isShort || arena.fits(header, bytes)) return;
    slots.setWords(s, arena.realloc(header, bytes, bytes), slots.high(s));
  }

  /** The bytes of the container's own blocks, without the values in it. */
  memory(s: number): number {
    const header = this.slots.low(s);
    if (header === 0) return 0;
    const index = this.slots.high(header);
    const pages = this.isPaged(s) ? pagesFor(this.length(s)) : 0;
    return this.arena.capacity(header) + pages * PAGE_BYTES + (index === 0 ? 0 : this.arena.capacity(index));
  }

  private isPaged(s: number): boolean {
    return (this.slots.high(s) & PAGED) !== 0;
  }

  private page(header: number, p: number): number {
    return this.arena.i32[header >>> SEG_SHIFT][((header & SEG_MASK) << 1) + HEADER_WORDS + p];
  }

  private setPage(header: number, p: number, page: number): void {
    this.arena.i32[header >>> SEG_SHIFT][((header & SEG_MASK) << 1) + HEADER_WORDS + p] = page;
  }

  private setLength(s: number, length: number): void {
    const header = this.slots.low(s);
    this.slots.setWords(header, length, this.slots.high(header));
  }

  /** Ensures that the header block has `bytes` bytes, and keeps the first `kept`. */
  private reserve(s: number, bytes: number, kept: number): void {
    const { arena, slots } = this;
    let header = slots.low(s);
    if (header === 0) slots.setWords((header = arena.alloc(bytes)), 0, 0);
    else if (bytes > arena.capacity(header)) header = arena.realloc(header, bytes, kept);
    slots.setWords(s, header, slots.high(s));
  }

  private addPages(s: number, before: number, length: number): void {
    const { arena, slots } = this;
    if (length > MAX_LENGTH) throw new OutOfMemoryError(NO_ADDRESSES);
    const pages = pagesFor(length);
    const pagesBefore = pagesFor(before);
    if (!this.isPaged(s) && before > 0) {
      const flat = slots.low(s);
      const page = arena.alloc(PAGE_BYTES);
      this.copyRun(flat + 1, page, before);
      const header = arena.realloc(flat, HEADER_BYTES + 4, HEADER_BYTES);
      this.setPage(header, 0, page);
      slots.setWords(s, header, slots.high(s) | PAGED);
    }
    this.reserve(s, HEADER_BYTES + pages * 4, HEADER_BYTES + pagesBefore * 4);
    slots.setWords(s, slots.low(s), slots.high(s) | PAGED);
    let p = pagesBefore;
    try {
      for (; p < pages; p++) this.setPage(slots.low(s), p, arena.alloc(PAGE_BYTES));
    } catch (error) {
      while (p > pagesBefore) arena.free(this.page(slots.low(s), --p));
      throw error;
    }
  }

  private copyRun(from: number, to: number, count: number): void {
    const source = this.arena.i32[from >>> SEG_SHIFT];
    const target = this.arena.i32[to >>> SEG_SHIFT];
    const start = (from & SEG_MASK) << 1;
    if (source === target) target.copyWithin((to & SEG_MASK) << 1, start, start + count * 2);
    else target.set(source.subarray(start, start + count * 2), (to & SEG_MASK) << 1);
  }
}
