/**
 * MurmurHash2 and MurmurHash64A. The probabilistic types must hash as RedisBloom does, or their dumps would mean
 * something else there.
 *
 * 64-bit numbers are held as two 32-bit halves. Math.imul gives the low half of a product, and only the carry needs
 * 16-bit arithmetic.
 *
 * HOT path (benchmarks: BF.ADD, PFADD).
 */
import { createMurmurKernel, MURMUR_STEP_BYTES, type MurmurKernel } from './murmur-kernel.js';
import type { Slice } from './slice.js';

/** The multiplier 0xc6a4a7935bd1e995 as 32-bit halves. The low half is also the multiplier of MurmurHash2. */
export const MURMUR_HIGH = 0xc6a4a793 | 0;
export const MURMUR_LOW = 0x5bd1e995;
const LOW_1 = 0x5bd1;
const LOW_0 = 0xe995;
/** For a shorter input, the copy to the kernel takes more time than it saves. */
export const MURMUR_KERNEL_FROM = 256;
/** The kernel takes time to start and reserves address space, so a few long inputs do not start it. */
export const MURMUR_KERNEL_AFTER_BYTES = 256 << 10;

let kernel: MurmurKernel | null | undefined;
let bytesBeforeKernel = 0;

/** Multiplies a 64-bit number by the 64-bit multiplier and returns the high 32 bits of the 64-bit result. */
export function multiplyHigh(high: number, low: number): number {
  const a = low & 0xffff;
  const b = low >>> 16;
  const c = (Math.imul(b, LOW_0) + (Math.imul(a, LOW_0) >>> 16)) | 0;
  const d = (Math.imul(a, LOW_1) + (c & 0xffff)) | 0;
  const carried = (Math.imul(b, LOW_1) + (c >>> 16) + (d >>> 16)) | 0;
  return (carried + Math.imul(high, MURMUR_LOW) + Math.imul(low, MURMUR_HIGH)) | 0;
}

/** Computes MurmurHash64A and keeps the result in `high` and `low`. */
export class Murmur64 {
  high = 0;
  low = 0;

  hash({ u8, view, off, len }: Slice, seedHigh: number, seedLow: number): void {
    let low = seedLow ^ Math.imul(len, MURMUR_LOW);
    let high = seedHigh ^ multiplyHigh(0, len);
    const end = off + len;
    let p = off;
    if (len >= MURMUR_KERNEL_FROM) {
      this.high = high;
      this.low = low;
      p += this.mixInKernel(view, off, len);
      ({ high, low } = this);
    }
    for (; p + 8 <= end; p += 8) {
      const word = view.getInt32(p, true);
      const up = multiplyHigh(view.getInt32(p + 4, true), word);
      const mixed = Math.imul(word, MURMUR_LOW) ^ (up >>> 15);
      low ^= Math.imul(mixed, MURMUR_LOW);
      high = multiplyHigh(high ^ multiplyHigh(up, mixed), low);
      low = Math.imul(low, MURMUR_LOW);
    }
    if (p < end) {
      for (let shift = 0; p < end; p++, shift += 8) {
        if (shift < 32) low ^= u8[p] << shift;
        else high ^= u8[p] << (shift - 32);
      }
      high = multiplyHigh(high, low);
      low = Math.imul(low, MURMUR_LOW);
    }
    low ^= high >>> 15;
    this.high = multiplyHigh(high, low);
    this.low = Math.imul(low, MURMUR_LOW) ^ (this.high >>> 15);
  }

  /** Mixes the start of the input into `high` and `low`. Returns the number of bytes, which is 0 without a kernel. */
  private mixInKernel(view: DataView, off: number, len: number): number {
    if (kernel === undefined) {
      bytesBeforeKernel += len;
      if (bytesBeforeKernel <= MURMUR_KERNEL_AFTER_BYTES) return 0;
      kernel = createMurmurKernel();
    }
    if (kernel === null) return 0;
    const n = len - (len % MURMUR_STEP_BYTES);
    kernel(this, view, off, n);
    return n;
  }
}

/** Returns MurmurHash2 as a signed 32-bit integer. */
export function murmur32({ u8, view, off, len }: Slice, seed: number): number {
  let hash = seed ^ len;
  const end = off + len;
  let p = off;
  for (; p + 4 <= end; p += 4) {
    const word = Math.imul(view.getInt32(p, true), MURMUR_LOW);
    hash = Math.imul(hash, MURMUR_LOW) ^ Math.imul(word ^ (word >>> 24), MURMUR_LOW);
  }
  if (p < end) {
    for (let shift = 0; p < end; p++, shift += 8) hash ^= u8[p] << shift;
    hash = Math.imul(hash, MURMUR_LOW);
  }
  hash = Math.imul(hash ^ (hash >>> 13), MURMUR_LOW);
  return hash ^ (hash >>> 15);
}

/** Returns an unsigned 64-bit number modulo `m`, which must be below 2^37. Every intermediate result is exact. */
export function modulo64(high: number, low: number, m: number): number {
  const upper = (high >>> 0) * 0x10000 + (low >>> 16);
  const rest = (upper - Math.floor(upper / m) * m) * 0x10000 + (low & 0xffff);
  return rest - Math.floor(rest / m) * m;
}
