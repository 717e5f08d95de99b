/**
 * Reads and writes the fixed-size structs defined in packet-layout.ts. Only this file knows how each field type is
 * encoded.
 *
 * Reads are not bounds-checked, so the caller must ensure that the struct lies inside the packet. A 64-bit number above
 * 2^53 is rounded, but the result still fails `Number.isSafeInteger`, so the codec rejects the packet.
 */

import { latin1Of } from '../../base/bytes.js';
import type { FieldType, Layout, RecordOf } from './packet-layout.js';

/** Returns the named rows of a layout, in layout order, so that unused fields are never decoded. */
export function only<L extends Layout, Name extends L[number][3]>(
  layout: L,
  ...names: Name[]
): Extract<L[number], readonly [number, FieldType, number, Name, string]>[] {
  const isWanted = (name: string): boolean => (names as string[]).includes(name);
  return layout.filter(([, , , name]) => isWanted(name)) as ReturnType<typeof only<L, Name>>;
}

export function readRecord<L extends Layout>(layout: L, bytes: Uint8Array, base: number): RecordOf<L> {
  const record: Record<string, number | string | Uint8Array> = {};
  for (const row of layout) {
    const at = base + row[0];
    const name = row[3];
    switch (row[1]) {
      case 'u8':
      case 'u16':
      case 'u32':
        record[name] = readNumber(bytes, at, row[2]);
        break;
      case 'u64':
        record[name] = readNumber(bytes, at, 4) * 2 ** 32 + readNumber(bytes, at + 4, 4);
        break;
      case 'text':
        record[name] = readText(bytes, at, row[2]);
        break;
      case 'bytes':
        record[name] = copyOf(bytes, at, at + row[2]);
        break;
    }
  }
  return record as RecordOf<L>;
}

/** Writes a record. Omitted fields stay zero, as the protocol requires for reserved bytes. */
export function writeRecord<L extends Layout>(
  layout: L,
  bytes: Uint8Array,
  base: number,
  values: Partial<RecordOf<L>>,
): void {
  for (const row of layout) {
    const value = (values as Record<string, unknown>)[row[3]];
    if (value === undefined) continue;
    const at = base + row[0];
    const size = row[2];
    const type = row[1];
    switch (type) {
      case 'u8':
      case 'u16':
      case 'u32':
        writeNumber(value as number, bytes, at, size);
        break;
      case 'u64':
        writeNumber(Math.floor((value as number) / 2 ** 32), bytes, at, 4);
        writeNumber((value as number) % 2 ** 32, bytes, at + 4, 4);
        break;
      case 'text':
        writeText(value as string, bytes, at, size);
        break;
      case 'bytes':
        if ((value as Uint8Array).length !== size) throw new Error(`packet: ${row[3]} takes ${size} bytes`);
        bytes.set(value as Uint8Array, at);
        break;
      default:
        return type satisfies never;
    }
  }
}

/**
 * Reads a big-endian integer of up to four bytes. This avoids a DataView, which costs more to create than reading a
 * whole struct.
 */
export function readNumber(bytes: Uint8Array, at: number, size: number): number {
  let n = 0;
  for (let i = 0; i < size; i++) n = (n << 8) | bytes[at + i]!;
  return n >>> 0;
}

function writeNumber(n: number, bytes: Uint8Array, at: number, size: number): void {
  for (let i = size - 1, rest = n; i >= 0; i--, rest >>>= 8) bytes[at + i] = rest;
}

/** Copies a byte range. `Buffer.slice` would share memory with the input, which the next chunk overwrites. */
export function copyOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  return new Uint8Array(bytes.subarray(from, to));
}

/** Reads a Latin-1 string up to the first NUL. */
export function readText(bytes: Uint8Array, at: number, size: number): string {
  let end = at;
  while (end < at + size && bytes[end] !== 0) end++;
  if (end === at) return '';
  return Buffer.isBuffer(bytes) ? bytes.toString('latin1', at, end) : latin1Of(bytes, at, end - at);
}

export function writeText(text: string, bytes: Uint8Array, at: number, size: number): void {
  if (text.length > size) throw new Error(`packet: "${text}" is longer than its field of ${size} bytes`);
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
}
