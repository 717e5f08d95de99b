/** Compares the WebAssembly kernel with the JavaScript implementation of LZF. */
import { createHash } from 'node:crypto';
import { afterEach, expect, test, vi } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { createLzfKernel, KERNEL_MAX_BYTES } from '../../src/base/lzf-kernel.js';
import { decompressInJs, LzfCompressor } from '../../src/base/lzf.js';
import { jsonDocument } from '../support/json-document.mjs';

const kernel = createLzfKernel();
const reference = new LzfCompressor();
const noise = (outputLength: number): Buffer => createHash('shake128', { outputLength }).digest();

afterEach(() => vi.unstubAllGlobals());

function compress(by: typeof kernel | LzfCompressor, bytes: Uint8Array, maxLength = 2 * bytes.length + 8): Uint8Array {
  const length = by.compress(bytes, viewOf(bytes), 0, bytes.length, maxLength);
  return by.out.slice(0, length);
}

/** Returns the output of each decoder, or null where it rejects the input. */
function decoded(bytes: Uint8Array, length: number): (string | null)[] {
  return [decompressInJs, kernel.decompress.bind(kernel)].map((decompress) => {
    const out = Buffer.alloc(length);
    return decompress(bytes, 0, bytes.length, out, length) ? out.toString('latin1') : null;
  });
}

test('both decoders restore the output of both compressors, at the limits of runs, matches and distances', () => {
  const inputs = [Buffer.alloc(KERNEL_MAX_BYTES, jsonDocument(0))];
  for (let period = 1; period <= 66; period++)
    for (const more of [0, 3, 4, 8, 9, 16, 17, 264, 265, 600]) inputs.push(Buffer.alloc(period + more, noise(period)));
  for (const distance of [8191, 8192, 8193]) inputs.push(Buffer.from(`${'marker'.padEnd(distance)}marker`));
  for (const input of inputs)
    for (const by of [kernel, reference])
      expect(decoded(compress(by, input), input.length)).toEqual(Array(2).fill(input.toString('latin1')));
});

test('the longest incompressible input is refused', () =>
  expect(compress(kernel, noise(KERNEL_MAX_BYTES), KERNEL_MAX_BYTES)).toHaveLength(0));

test('JSON shrinks about as much as with liblzf, whatever was compressed before', () => {
  const input = Buffer.from(jsonDocument(1));
  const first = compress(createLzfKernel(), input);
  expect(first.length).toBeLessThan(compress(reference, input).length * 1.03);
  const view = viewOf(input);
  for (let i = 0; i < 140_000; i++) kernel.compress(input, view, 1, 8, 8); // until the table is cleared
  for (let i = 0; i < 2; i++) expect(compress(kernel, input)).toEqual(first);
});

test('the decoders agree on damaged input, truncated input and wrong lengths', () => {
  const input = Buffer.from(jsonDocument(2));
  const whole = compress(reference, input);
  for (let at = 0; at < whole.length; at++) {
    for (const byte of [0, 31, 32, 255]) {
      const [expected, actual] = decoded(whole.slice().fill(byte, at, at + 1), input.length);
      expect(actual).toBe(expected);
    }
    expect([...decoded(whole.subarray(0, at), input.length), ...decoded(whole, at)]).toEqual(Array(4).fill(null));
  }
});

test('there is no kernel without WebAssembly', () => {
  vi.stubGlobal('WebAssembly', undefined);
  expect(createLzfKernel()).toBeNull();
});
