/** Access to the arena by address. HOT path. */
import { copyBytes } from '../../base/bytes.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { fromHalves, type Index } from './indexes.js';

export class Words {
  private readonly i32: Int32Array[];

  constructor(private readonly arena: Arena) {
    this.i32 = arena.i32;
  }

  get(address: number, i: number): number {
    return this.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + i];
  }

  set(address: number, i: number, value: number): void {
    this.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + i] = value;
  }

  add(address: number, i: number, n: number): void {
    this.i32[address >>> SEG_SHIFT][((address & SEG_MASK) << 1) + i] += n;
  }

  /** Reads the halves of an index, and adds an offset within its page. */
  index(address: number, offset: number): Index {
    const i32 = this.i32[address >>> SEG_SHIFT];
    const at = (address & SEG_MASK) << 1;
    return fromHalves(i32[at], i32[at + 1] | offset);
  }

  setPair(address: number, first: number, second: number): void {
    const i32 = this.i32[address >>> SEG_SHIFT];
    const at = (address & SEG_MASK) << 1;
    i32[at] = first;
    i32[at + 1] = second;
  }

  copy(to: number, from: number, bytes: number): void {
    const { u8, view } = this.arena;
    const target = to >>> SEG_SHIFT;
    const source = from >>> SEG_SHIFT;
    copyBytes(u8[target], view[target], (to & SEG_MASK) << 3, u8[source], view[source], (from & SEG_MASK) << 3, bytes);
  }

  /** Like `copyWithin`, for items of `size` bytes. */
  move(address: number, size: number, to: number, start: number, end: number): void {
    if (start === end) return;
    const at = (address & SEG_MASK) << 3;
    this.arena.u8[address >>> SEG_SHIFT].copyWithin(at + to * size, at + start * size, at + end * size);
  }
}
