/** SHA-1, compared with standard test vectors and with node:crypto. */
import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sha1 } from '../../src/base/sha1.js';

test.each([
  ['', 'da39a3ee5e6b4b0d3255bfef95601890afd80709'],
  ['abc', 'a9993e364706816aba3e25717850c26c9cd0d89d'],
])('the SHA-1 digest of %j matches the test vector', (text, digest) =>
  expect(sha1(Buffer.from(text)).toString('hex')).toBe(digest),
);

test('sha1() matches node:crypto for random input and around block boundaries', () => {
  const hash = (bytes: Uint8Array): string => createHash('sha1').update(bytes).digest('hex');
  for (let n = 50; n < 140; n++) {
    const bytes = new Uint8Array(n).fill(n);
    expect(sha1(bytes).toString('hex')).toBe(hash(bytes));
  }
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
      expect(sha1(bytes).toString('hex')).toBe(hash(bytes));
    }),
  );
});
