/**
 * The eight bytes that hold one element. A cell is named by its arena address.
 *
 *   empty     │ any                       │ 0 i32           │
 *   short     │ up to 7 bytes                  │ 1 + length │
 *   numeric   │ up to 14 of "-./0-9", 4 bits each │ 1 + length │
 *   long      │ address of the bytes      │ ~length i32     │
 *
 * HOT path. The result of `read` is valid until the next read or allocation.
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';

export const CELL_BYTES = 8;
const MAX_SHORT = 7;
const MAX_NUMERIC = 14;
const MINUS = 0x2d;
const NINE = 0x39;

function isNumeric({ u8, off, len }: Slice): boolean {
  if (len > MAX_NUMERIC) return false;
  for (let i = off; i < off + len; i++) if (u8[i] < MINUS || u8[i] > NINE) return false;
  return true;
}

export class Cells {
  private readonly value = new Slice();
  private readonly digits = new Uint8Array(MAX_NUMERIC);
  private readonly digitsView = viewOf(this.digits);

  constructor(private readonly arena: Arena) {}

  word(address: number, i: number): number {
    return this.arena.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + i];
  }

  setWord(address: number, i: number, value: number): void {
    this.arena.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + i] = value;
  }

  isEmpty(cell: number): boolean {
    return this.word(cell, 1) === 0;
  }

  read(cell: number): Slice {
    const tag = this.word(cell, 1);
    const address = tag < 0 ? this.word(cell, 0) : cell;
    const length = tag < 0 ? ~tag : (tag >> 24) - 1;
    const u8 = this.arena.u8[address >>> SEG_SHIFT];
    const at = (address & SEG_MASK) << 3;
    if (tag < 0 || length <= MAX_SHORT) return this.value.set(u8, this.arena.view[address >>> SEG_SHIFT], at, length);
    for (let i = 0; i < length; i++) this.digits[i] = MINUS + ((u8[at + (i >> 1)] >> ((i & 1) << 2)) & 15);
    return this.value.set(this.digits, this.digitsView, 0, length);
  }

  /** Fills an empty cell. */
  write(cell: number, value: Slice): void {
    const { arena } = this;
    const { u8, view, off, len } = value;
    const address = len <= MAX_SHORT || isNumeric(value) ? cell : arena.alloc(len);
    const to = arena.u8[address >>> SEG_SHIFT];
    const at = (address & SEG_MASK) << 3;
    this.setWord(cell, 0, address === cell ? 0 : address);
    this.setWord(cell, 1, address === cell ? (len + 1) << 24 : ~len);
    if (address !== cell || len <= MAX_SHORT) copyBytes(to, arena.view[address >>> SEG_SHIFT], at, u8, view, off, len);
    else for (let i = 0; i < len; i++) to[at + (i >> 1)] |= (u8[off + i] - MINUS) << ((i & 1) << 2);
  }

  /** Returns false if the cell was already empty. */
  clear(cell: number): boolean {
    const tag = this.word(cell, 1);
    if (tag < 0) this.arena.free(this.word(cell, 0));
    this.setWord(cell, 1, 0);
    return tag !== 0;
  }

  /** Moves an element into `words`, and leaves an empty string, which owns no memory. */
  take(cell: number, words: Int32Array, i: number): void {
    words[2 * i] = this.word(cell, 0);
    words[2 * i + 1] = this.word(cell, 1);
    this.setWord(cell, 1, 1 << 24);
  }

  put(cell: number, first: number, second: number): void {
    this.setWord(cell, 0, first);
    this.setWord(cell, 1, second);
  }
}
