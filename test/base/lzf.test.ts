/**
 * LZF round trips, incompressible input and corrupt input. The golden DUMP payloads (test/commands/dump.test.ts) check
 * that the output is identical to liblzf's.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { LZF_MAX_RATIO, LzfCompressor, lzfDecompress } from '../../src/base/lzf.js';
import { tries } from '../support/tries.js';

const compressor = new LzfCompressor();
const repetitive = fc
  .array(fc.tuple(fc.constantFrom('a', 'b', 'ab', 'abc', 'lorem ipsum ', '\0'), fc.integer({ min: 1, max: 300 })), {
    maxLength: 20,
  })
  .map((parts) => Buffer.from(parts.map(([text, n]) => text.repeat(n)).join('')));

function compress(bytes: Uint8Array): Uint8Array | null {
  const n = compressor.compress(bytes, viewOf(bytes), 0, bytes.length, bytes.length - 4);
  return n === 0 ? null : compressor.out.slice(0, n);
}

test('LZF decompression restores the data that was compressed', () => {
  fc.assert(
    fc.property(fc.oneof(repetitive, fc.uint8Array({ maxLength: 600 })), (bytes) => {
      const compressed = compress(bytes);
      if (compressed === null) return;
      const back = new Uint8Array(bytes.length);
      expect(compressed.length).toBeLessThanOrEqual(bytes.length - 4);
      expect(bytes.length).toBeLessThanOrEqual(compressed.length * LZF_MAX_RATIO);
      expect(lzfDecompress(compressed, 0, compressed.length, back, back.length)).toBe(true);
      expect(Buffer.compare(back, bytes)).toBe(0);
    }),
    { numRuns: tries(500) },
  );
});

test('a long run of one byte compresses to 3 bytes for every 264 input bytes', () =>
  expect(compress(Buffer.alloc(26_401, 'x'))?.length).toBe(306));
test('compress() returns 0 if compression would not make the input shorter', () =>
  expect(compress(Buffer.from('abcdefghijklmnopqrstuvwxyz'))).toBeNull());

test('the output of compress() does not depend on earlier calls', () => {
  const fresh = new LzfCompressor();
  const text = Buffer.from('abcabcabcabcabcabcabcabcabcabc');
  const n = fresh.compress(text, viewOf(text), 0, text.length, 26);
  const expected = fresh.out.slice(0, n);
  for (let i = 0; i < 5; i++) expect(compress(text)).toEqual(expected);
});

test('a long input that is damaged or cut off stays within both buffers', () => {
  const text = Buffer.from(Array.from({ length: 60 }, (_, i) => `${7 ** i}`.repeat(i % 20)).join());
  const whole = compress(text) as Uint8Array;
  for (let at = 0; at < whole.length; at++) {
    const out = new Uint8Array(text.length);
    expect(lzfDecompress(whole.slice(0, at), 0, at, out, out.length)).toBe(false);
    expect(lzfDecompress(whole, 0, whole.length, out.subarray(0, 512 + at), 512 + at)).toBe(false);
    const damaged = whole.slice().fill(0xff, at, at + 1);
    expect(() => lzfDecompress(damaged, 0, whole.length, out, out.length)).not.toThrow();
  }
});

test('corrupt input never overruns the output buffer, and a wrong length is rejected', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(300), (bytes, length) => {
      const out = new Uint8Array(length + 8).fill(7);
      lzfDecompress(bytes, 0, bytes.length, out, length);
      expect(out.subarray(length).every((byte) => byte === 7)).toBe(true);
    }),
    { numRuns: tries(2000) },
  );
  const compressed = compress(Buffer.alloc(100, 'x')) ?? new Uint8Array(0);
  for (const length of [0, 99, 101])
    expect(lzfDecompress(compressed, 0, compressed.length, new Uint8Array(200), length)).toBe(false);
});
