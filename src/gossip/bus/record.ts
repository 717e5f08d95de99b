/**
 * Records ⇄ bytes: the only code that knows how a field type of packet-layout.ts looks on the wire.
 *
 * Reading checks nothing: the caller has made sure that the record lies inside the packet. A 64-bit number above
 * 2^53 arrives rounded, and is still above 2^53: the codec refuses it.
 */

import type { FieldType, Layout, RecordOf } from './packet-layout.js';

/** Some rows of a layout, in its order: to read just these is cheaper than to drop the others. */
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

/** Writes a record. Fields that are left out stay zero, as the protocol wants of reserved bytes. */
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

/** Reads up to four bytes, the highest first. To make a DataView takes longer than all numbers of a record. */
function readNumber(bytes: Uint8Array, at: number, size: number): number {
  let n = 0;
  for (let i = 0; i < size; i++) n = (n << 8) | bytes[at + i]!;
  return n >>> 0;
}

function writeNumber(n: number, bytes: Uint8Array, at: number, size: number): void {
  for (let i = size - 1, rest = n; i >= 0; i--, rest >>>= 8) bytes[at + i] = rest;
}

/**
 * Copies bytes into memory of their own. `slice` of a Buffer would be a view: of memory that the next chunk overwrites.
 */
export function copyOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  return new Uint8Array(bytes.subarray(from, to));
}

/** Up to so many letters are joined sooner than a Buffer is made. */
const FEW_LETTERS = 12;

/** Reads one letter a byte, up to the first NUL. */
export function readText(bytes: Uint8Array, at: number, size: number): string {
  let end = at;
  while (end < at + size && bytes[end] !== 0) end++;
  if (end - at > FEW_LETTERS) return Buffer.from(bytes.buffer, bytes.byteOffset + at, end - at).toString('latin1');
  let text = '';
  for (let i = at; i < end; i++) text += String.fromCharCode(bytes[i]!);
  return text;
}

export function writeText(text: string, bytes: Uint8Array, at: number, size: number): void {
  if (text.length > size) throw new Error(`packet: "${text}" is longer than its field of ${size} bytes`);
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
}
