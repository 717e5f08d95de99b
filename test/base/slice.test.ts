/** Slice, which either refers to bytes in another buffer or stores the digits of a number in its own buffer. */
import { expect, test } from 'vitest';
import { Slice } from '../../src/base/slice.js';
import { Request } from '../../src/resp/request.js';

// biome-ignore format: a table
test.each([
  [0, 0, '0'],
  [0, 1, '1'],
  [-1, -1, '-1'],
  [-1, 0, '-4294967296'],
  [0, -1, '4294967295'],
  [0x1fffff, -1, '9007199254740991'],
  [0x200000, 1, '9007199254740993'],
  [0x7fffffff, -1, '9223372036854775807'],
  [-0x80000000, 0, '-9223372036854775808'],
])('Slice.int64(%d, %d) formats as %s', (hi, lo, text) => expect(new Slice().int64(hi, lo).toString()).toBe(text));

test('Slice.int64() formats like BigInt on both sides of multiples of a billion', () => {
  const slice = new Slice();
  for (let billions = 9_007_199n; billions < 9_223_372_036n; billions += billions / 9n)
    for (const offset of [-513n, -1n, 0n, 1n, 513n])
      for (const n of [offset + billions * 10n ** 9n, offset - billions * 10n ** 9n])
        expect(slice.int64(Number(n >> 32n), Number(BigInt.asIntN(32, n))).toString()).toBe(String(n));
});

test('Slice.argument() shares the bytes of the request, and copy() returns an independent copy', () => {
  const buf = Buffer.from('xxkeyxx');
  const request = {
    buf,
    view: new DataView(buf.buffer, buf.byteOffset, 7),
    off: Int32Array.of(2),
    len: Int32Array.of(3),
    memberArg: 0,
    memberHash: 0,
  };
  const a = new Slice().argument(request, 0);
  expect(a.toString()).toBe('key');
  expect(a.equals(Slice.of('key'))).toBe(true);
  expect(a.equals(Slice.of('kex'))).toBe(false);
  expect(a.equals(Slice.of('ke'))).toBe(false);
  const copy = a.copy();
  buf.fill('y');
  expect(copy.toString()).toBe('key');
  expect(new Slice().setFrom(a).toString()).toBe('yyy');
});

test('a Slice keeps the precomputed hash of an argument until the Slice is assigned another value', () => {
  const request = Request.of('SADD', 'k', 'm', 'n');
  request.memberArg = 2;
  request.memberHash = 77;
  const a = new Slice().argument(request, 2);
  expect([a.hashed, a.hash]).toEqual([true, 77]);
  expect(a.argument(request, 3).hashed).toBe(false);
  expect(a.argument(request, 2).integer(5).hashed).toBe(false);
  expect(new Slice().setFrom(a.argument(request, 2)).hashed).toBe(false);
});

test('Slice.setFrom() copies the digits of a number, so reusing the source does not change them', () => {
  const a = new Slice().integer(-12);
  const b = new Slice().setFrom(a);
  a.integer(345);
  expect(b.toString()).toBe('-12');
  expect(a.toString()).toBe('345');
  expect(new Slice().text('x'.repeat(40)).toString()).toBe('x'.repeat(40));
});
