/** CRC64, compared with its check value and with a bitwise implementation. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { Crc64 } from '../../src/base/crc64.js';

function crcOf(bytes: Uint8Array, ...cuts: number[]): string {
  const crc = new Crc64();
  let from = 0;
  for (const to of [...cuts.sort((a, b) => a - b), bytes.length]) {
    crc.update(bytes, viewOf(bytes), from, to - from);
    from = to;
  }
  return crc.toString();
}

/** The bitwise reference implementation. */
function referenceCrc(bytes: Uint8Array): string {
  let crc = 0n;
  for (const byte of bytes) {
    crc ^= BigInt(byte);
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1n) === 1n ? (crc >> 1n) ^ 0x95ac9329ac4bc9b5n : crc >> 1n;
  }
  return crc.toString(16).padStart(16, '0');
}

test('the CRC-64 of "123456789" is the standard check value', () =>
  expect(crcOf(Buffer.from('123456789'))).toBe('e9c6d914c4b8d9ca'));

test('a CRC computed in several chunks matches the bitwise reference implementation', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), fc.array(fc.nat(100), { maxLength: 3 }), (bytes, cuts) => {
      const inside = cuts.filter((cut) => cut <= bytes.length);
      expect(crcOf(bytes, ...inside)).toBe(referenceCrc(bytes));
    }),
  );
});

test('the WebAssembly kernel for long inputs gives the same CRC as short updates', () => {
  const bytes = Buffer.alloc(4_300_003, Uint8Array.from(fc.sample(fc.noBias(fc.nat(255)), 1009)));
  const shortCuts = Array.from({ length: 21_500 }, (_, i) => i * 200);
  expect(crcOf(bytes, 5, 4_200_002, 4_200_009, 4_208_201)).toBe(crcOf(bytes, ...shortCuts));
});

test('medium inputs at odd offsets match the reference implementation once the kernel has started', () => {
  crcOf(Buffer.alloc(1 << 20));
  const bytes = Buffer.alloc(9000).map((_, i) => (i * i) % 251);
  for (const length of [255, 256, 257, 263, 1035, 8191, 8192, 8201]) {
    const part = bytes.subarray(3, 3 + length);
    expect([crcOf(part), crcOf(part, 1)]).toEqual([referenceCrc(part), referenceCrc(part)]);
  }
});

test('Crc64.write() stores the CRC in little-endian order, and isAt() verifies the stored CRC', () => {
  const crc = new Crc64();
  const bytes = Buffer.from('123456789');
  crc.update(bytes, viewOf(bytes), 0, 9);
  const view = new DataView(new ArrayBuffer(10));
  crc.write(view, 1);
  expect([crc.isAt(view, 1), crc.isAt(view, 0), view.getBigUint64(1, true)]).toEqual([
    true,
    false,
    0xe9c6d914c4b8d9can,
  ]);
});
