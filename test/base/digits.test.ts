/** `writeDigits` and `decimalLength`, compared with `String()`, and `copyBytes`, compared with `Buffer.copy`. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { copyBytes, decimalLength, viewOf, writeDigits } from '../../src/base/bytes.js';

const EDGES = Array.from({ length: 16 }, (_, k) => 10 ** k).flatMap((n) => [n - 1, n, n + 1]);

function written(n: number): string {
  const bytes = Buffer.alloc(40, 0x2e);
  const end = writeDigits(bytes, 3, n);
  expect(end - 3).toBe(decimalLength(n));
  expect(bytes.toString('latin1', end)).toBe('.'.repeat(40 - end));
  return bytes.toString('latin1', 3, end);
}

test.each([...EDGES, 2 ** 31 - 1, 2 ** 31, Number.MAX_SAFE_INTEGER])('writeDigits() formats ±%i in decimal', (n) => {
  expect(written(n)).toBe(String(n));
  expect(written(-n)).toBe(String(n === 0 ? 0 : -n));
});

test('writeDigits() matches String() for random safe integers', () => {
  fc.assert(fc.property(fc.maxSafeInteger(), (n) => written(n) === String(n)));
});

test('writeDigits() does not round up just below a large multiple of 10^8', () => {
  for (const high of [22, 2 ** 26, 2 ** 26 + 1, 90_071_992])
    expect(written(high * 1e8 - 1)).toBe(`${high - 1}99999999`);
});

test('copyBytes() copies any length, and nothing beside it', () => {
  const source = Buffer.from(Array.from({ length: 200 }, (_, i) => i + 1));
  for (let n = 0; n < 140; n++) {
    const [actual, expected] = [Buffer.alloc(200), Buffer.alloc(200)];
    copyBytes(actual, viewOf(actual), 5, source, viewOf(source), 3, n);
    source.copy(expected, 5, 3, 3 + n);
    expect(actual).toEqual(expected);
  }
});
