/** MurmurHash64A, compared with an implementation on BigInts. */
import { expect, test } from 'vitest';
import { MURMUR_PART_BYTES } from '../../src/base/murmur-kernel.js';
import { MURMUR_KERNEL_AFTER_BYTES, MURMUR_KERNEL_FROM, Murmur64 } from '../../src/base/murmur.js';
import { Slice } from '../../src/base/slice.js';
import { hashElement } from '../../src/commands/hyperloglog/hash.js';

function referenceHash(bytes: Buffer, seed: bigint): bigint {
  const multiply = (n: bigint): bigint => BigInt.asUintN(64, n * 0xc6a4a7935bd1e995n);
  const shift = (n: bigint): bigint => n ^ (n >> 47n);
  let hash = seed ^ multiply(BigInt(bytes.length));
  for (let p = 0; p < bytes.length; p += 8) {
    const word = Buffer.concat([bytes.subarray(p, p + 8)], 8).readBigUInt64LE();
    hash = multiply(hash ^ (p + 8 <= bytes.length ? multiply(shift(multiply(word))) : word));
  }
  return shift(multiply(shift(hash)));
}

/** The input does not start at the start of its buffer. */
const BYTES = Buffer.alloc(3 * MURMUR_PART_BYTES)
  .map((_, i) => (i * i) % 251)
  .subarray(3);

function expectHashes(lengths: readonly number[]): void {
  const { view } = Slice.of(BYTES);
  const murmur = new Murmur64();
  for (const length of lengths) {
    const off = length % 11;
    const part = BYTES.subarray(off, off + length);
    murmur.hash(new Slice().set(BYTES, view, off, length), -2, 5);
    const hash = (BigInt(murmur.high >>> 0) << 32n) | BigInt(murmur.low >>> 0);
    expect(hash).toBe(referenceHash(part, 0xffff_fffe_0000_0005n));

    const bits = referenceHash(part, 0xadc83b19n).toString(2).padStart(64, '0');
    const rank = 50 - bits.lastIndexOf('1', 49);
    expect(hashElement(BYTES, view, off, length)).toBe((rank << 14) | Number.parseInt(bits.slice(50), 2));
  }
}

test('Murmur64 and PFADD hash like the reference implementation, before and after the kernel starts', () => {
  const around = (edge: number): number[] => Array.from({ length: 42 }, (_, i) => edge - 2 + i);
  expectHashes([2, MURMUR_KERNEL_FROM].flatMap(around));
  new Murmur64().hash(Slice.of(Buffer.alloc(MURMUR_KERNEL_AFTER_BYTES)), 0, 0);
  expectHashes([MURMUR_KERNEL_FROM, MURMUR_PART_BYTES, 2 * MURMUR_PART_BYTES].flatMap(around));
});
