/**
 * The inner loop of crc64.ts in WebAssembly, whose 64-bit words halve the table lookups.
 *
 *   memory   │ eight tables of 256 words │ CRC │ a copy of the next part of the input │
 *
 * HOT path (benchmark: saving).
 */
import { END, FUNCTION, get, I32, I64, instantiate, named, number, section, set } from './wasm.js';

const TABLE_BYTES = 2048;
const CRC_AT = 8 * TABLE_BYTES;
const INPUT_AT = CRC_AT + 8;
/** The input and the tables fit into the first-level cache together. */
const INPUT_BYTES = 8192;

/** Adds `n` bytes at `off` to `crc`. `n` is a multiple of 8. */
export type CrcKernel = (crc: { hi: number; lo: number }, input: DataView, off: number, n: number) => void;

/** `table` has the high half of each word first. Returns null if WebAssembly is not available. */
export function createCrcKernel(table: Int32Array): CrcKernel | null {
  const program = instantiate<{ memory: WebAssembly.Memory; update(length: number): void }>(moduleBytes());
  if (program === null) return null;
  const bytes = new Uint8Array(program.memory.buffer);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < table.length; i++) view.setInt32((i ^ 1) * 4, table[i], true);
  return (crc, input, off, n) => {
    view.setInt32(CRC_AT, crc.lo, true);
    view.setInt32(CRC_AT + 4, crc.hi, true);
    for (let p = off; p < off + n; p += INPUT_BYTES) {
      const part = new Uint8Array(input.buffer, input.byteOffset + p, Math.min(INPUT_BYTES, off + n - p));
      bytes.set(part, INPUT_AT);
      program.update(part.length);
    }
    crc.lo = view.getInt32(CRC_AT, true);
    crc.hi = view.getInt32(CRC_AT + 4, true);
  };
}

function moduleBytes(): Uint8Array {
  const [length, p, crc] = [0, 1, 2];
  const zero = [0x41, 0];
  const load = (address: number[], at: number): number[] => [...address, 0x29, 3, ...number(at)];
  const xor = (a: number[], b: number[]): number[] => [...a, ...b, 0x85];
  // (i32(crc >>> 8 * k) & 255) << 3
  const offsetOf = (k: number): number[] => [
    ...get(crc),
    0x42,
    8 * k,
    0x88,
    0xa7,
    0x41,
    ...number(255),
    0x71,
    0x41,
    3,
    0x74,
  ];
  const lookUp = (k: number, count: number): number[] =>
    count === 1
      ? load(offsetOf(k), (7 - k) * TABLE_BYTES)
      : xor(lookUp(k, count / 2), lookUp(k + count / 2, count / 2));
  const body = [
    ...[2, 1, I32, 1, I64],
    ...[...load(zero, CRC_AT), ...set(crc)],
    ...[0x03, 0x40], // do
    ...[...xor(get(crc), load(get(p), INPUT_AT)), ...set(crc)],
    ...[...lookUp(0, 8), ...set(crc)],
    ...[...get(p), 0x41, 8, 0x6a, ...set(p)], // p += 8
    ...[...get(p), ...get(length), 0x49, 0x0d, 0, END], // while (p < length)
    ...[...zero, ...get(crc), 0x37, 3, ...number(CRC_AT), END], // store
  ];
  return Uint8Array.from([
    ...[0, 97, 115, 109, 1, 0, 0, 0],
    ...section(1, [FUNCTION, 1, I32, 0]),
    ...section(3, [0]),
    ...section(5, [0, 1]), // one page of memory
    ...section(7, named('memory', 2, 0), named('update', 0, 0)),
    ...section(10, [...number(body.length), ...body]),
  ]);
}
