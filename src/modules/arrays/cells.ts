/**
 * The eight bytes that hold one element (see layout.ts). A cell is named by its arena address. Each text has exactly
 * one form, so values other than long ones are equal if their cells are.
 *
 * HOT path. The result of `read` is valid until the next read or allocation.
 */
import { copyBytes, viewOf, writeDigits } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { DOT, MAX_DECIMAL_BYTES, MAX_INTEGER_BYTES, MINUS, ZERO } from './characters.js';
import { FORM_SHIFT, INTEGER, MAX_SHORT } from './layout.js';
import { Words } from './words.js';

/** The digits of a cell that holds a number. */
export function digitsOf(word: number, tag: number): number {
  const high = (tag << 8) >> 8;
  return high === word >> 31 ? word : high * 0x1_0000_0000 + (word >>> 0);
}

export class Cells {
  /** The result of `encode`. A long value has no address yet. */
  word = 0;
  tag = 0;
  readonly words: Words;
  private readonly value = new Slice();
  private readonly number = new Slice();

  constructor(private readonly arena: Arena) {
    const text = new Uint8Array(MAX_INTEGER_BYTES);
    this.number.set(text, viewOf(text), 0, 0);
    this.words = new Words(arena);
  }

  isEmpty(cell: number): boolean {
    return this.words.get(cell, 1) === 0;
  }

  isInteger(cell: number): boolean {
    return this.words.get(cell, 1) >> FORM_SHIFT === INTEGER;
  }

  integer(cell: number): number {
    const i32 = this.arena.i32[cell >>> SEG_SHIFT];
    return digitsOf(i32[(cell & SEG_MASK) << 1], i32[((cell & SEG_MASK) << 1) + 1]);
  }

  read(cell: number): Slice {
    const { arena, value } = this;
    const i32 = arena.i32[cell >>> SEG_SHIFT];
    const word = i32[(cell & SEG_MASK) << 1];
    const tag = i32[((cell & SEG_MASK) << 1) + 1];
    const form = tag >> FORM_SHIFT;
    if (form >= INTEGER) return this.format(digitsOf(word, tag), form - INTEGER);
    const address = tag < 0 ? word : cell;
    const segment = address >>> SEG_SHIFT;
    // Storing the same references again would cost two write barriers for each element of a scan.
    if (value.u8 !== arena.u8[segment]) value.set(arena.u8[segment], arena.view[segment], 0, 0);
    value.off = (address & SEG_MASK) << 3;
    value.len = tag < 0 ? ~tag : form - 1;
    return value;
  }

  encode({ u8, off, len }: Slice): void {
    if (len > 0 && len <= MAX_INTEGER_BYTES && u8[off] <= ZERO + 9 && this.encodeNumber(u8, off, len)) return;
    let word = 0;
    let tag = ~len;
    if (len <= MAX_SHORT) {
      tag = (len + 1) << FORM_SHIFT;
      for (let i = 0; i < len && i < 4; i++) word |= u8[off + i] << (i << 3);
      for (let i = 4; i < len; i++) tag |= u8[off + i] << ((i - 4) << 3);
    }
    this.word = word;
    this.tag = tag;
  }

  encodeDigits(digits: number, places: number): void {
    this.word = digits | 0;
    this.tag = ((INTEGER + places) << FORM_SHIFT) | (Math.floor(digits / 0x1_0000_0000) & 0xff_ffff);
  }

  /** Copies a long value to the arena, and returns its address. */
  store({ u8, view, off, len }: Slice): number {
    const { arena } = this;
    const address = arena.alloc(len);
    const segment = address >>> SEG_SHIFT;
    copyBytes(arena.u8[segment], arena.view[segment], (address & SEG_MASK) << 3, u8, view, off, len);
    return address;
  }

  /** Counts the consecutive cells that hold a value. */
  countEqual(first: number, count: number, wanted: Slice): number {
    this.encode(wanted);
    const { word, tag } = this;
    const i32 = this.arena.i32[first >>> SEG_SHIFT];
    let equal = 0;
    for (let i = 0, at = (first & SEG_MASK) << 1; i < count; i++, at += 2)
      if (i32[at + 1] === tag && (tag < 0 ? this.read(first + i).equals(wanted) : i32[at] === word)) equal++;
    return equal;
  }

  /** Empties consecutive cells, and returns the number of elements that they held. */
  clear(first: number, count: number): number {
    const i32 = this.arena.i32[first >>> SEG_SHIFT];
    let cleared = 0;
    for (let at = (first & SEG_MASK) << 1, end = at + 2 * count; at < end; at += 2) {
      if (i32[at + 1] === 0) continue;
      if (i32[at + 1] < 0) this.arena.free(i32[at]);
      i32[at + 1] = 0;
      cleared++;
    }
    return cleared;
  }

  /** Returns false unless `format` would give the same text. */
  private encodeNumber(u8: Uint8Array, off: number, len: number): boolean {
    const start = u8[off] === MINUS ? off + 1 : off;
    const last = off + len - 1;
    if (start < last && u8[start] === ZERO && u8[start + 1] !== DOT) return false;
    let digits = 0;
    let places = 0;
    for (let at = start; at <= last; at++) {
      const digit = u8[at] - ZERO;
      if (digit >= 0 && digit <= 9) digits = digits * 10 + digit;
      else if (u8[at] === DOT && places === 0 && at > start && at < last && len <= MAX_DECIMAL_BYTES)
        places = last - at;
      else return false;
    }
    if (digits > Number.MAX_SAFE_INTEGER || (digits === 0 && start > off)) return false;
    this.encodeDigits(start > off ? -digits : digits, places);
    return true;
  }

  private format(digits: number, places: number): Slice {
    const { number } = this;
    const { u8 } = number;
    number.len = writeDigits(u8, 0, digits);
    if (places === 0) return number;
    const start = digits < 0 ? 1 : 0;
    let from = number.len;
    number.len = Math.max(from, start + places + 1) + 1;
    const point = number.len - places - 1;
    for (let to = number.len - 1; to > point; to--) u8[to] = from > start ? u8[--from] : ZERO;
    u8[point] = DOT;
    if (from === start) u8[start] = ZERO;
    return number;
  }
}
