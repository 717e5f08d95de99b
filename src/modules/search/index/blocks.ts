/** Access to blocks of an arena as 32-bit words and as byte strings. HOT path (benchmark: search). */
import { latin1Of } from '../../../base/bytes.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';

/** The words of the segment that holds a block. */
export function wordsOf(arena: Arena, block: number): Int32Array {
  return arena.i32[block >>> SEG_SHIFT];
}

export function bytesOf(arena: Arena, block: number): Uint8Array {
  return arena.u8[block >>> SEG_SHIFT];
}

/** The index of a block's first word in `wordsOf`. */
export function startOf(block: number): number {
  return (block & SEG_MASK) << 1;
}

export function getWord(arena: Arena, block: number, word: number): number {
  return arena.i32[block >>> SEG_SHIFT][((block & SEG_MASK) << 1) + word];
}

export function setWord(arena: Arena, block: number, word: number, value: number): void {
  arena.i32[block >>> SEG_SHIFT][((block & SEG_MASK) << 1) + word] = value;
}

/** Allocates `header` zeroed words, followed by the length and the bytes of `text`. */
export function allocText(arena: Arena, header: number, text: string): number {
  const block = arena.alloc((header + 1) * 4 + text.length);
  const words = wordsOf(arena, block);
  const start = startOf(block);
  for (let i = 0; i < header; i++) words[start + i] = 0;
  words[start + header] = text.length;
  const bytes = bytesOf(arena, block);
  for (let i = 0, at = (start + header + 1) * 4; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
  return block;
}

export function readText(arena: Arena, header: number, block: number): string {
  return latin1Of(bytesOf(arena, block), (startOf(block) + header + 1) * 4, getWord(arena, block, header));
}

type ColumnType<T> = { new (buffer: ArrayBuffer, offset: number, length: number): T; BYTES_PER_ELEMENT: number };

/** A growing typed array in an arena. New elements are 0. */
export class Column<T extends Int32Array | Float32Array | Float64Array> {
  /** Replaced by `reserve`. */
  values: T;
  private block = 0;

  constructor(
    private readonly arena: Arena,
    private readonly type: ColumnType<T>,
  ) {
    this.values = new type(new ArrayBuffer(0), 0, 0);
  }

  reserve(length: number): void {
    const { arena, type, values } = this;
    if (length <= values.length) return;
    const block = arena.alloc(length * type.BYTES_PER_ELEMENT);
    this.values = new type(bytesOf(arena, block).buffer as ArrayBuffer, startOf(block) * 4, length);
    this.values.set(values);
    this.values.fill(0, values.length);
    if (this.block !== 0) arena.free(this.block);
    this.block = block;
  }

  /** The column cannot be used afterwards. */
  free(): void {
    if (this.block !== 0) this.arena.free(this.block);
  }
}
