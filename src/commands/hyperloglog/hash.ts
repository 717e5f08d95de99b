/**
 * Hashes an element with MurmurHash64A to get its register index and rank.
 *
 *   hash   … 0 0 1 0 0 | 14 bits: register index        rank 3: the number of trailing zeros plus one
 *
 * The loop for short elements is that of `Murmur64` (base/murmur.ts), with the result kept in local variables.
 *
 * HOT path (benchmark: PFADD).
 */
import { MURMUR_KERNEL_FROM, MURMUR_LOW, Murmur64, multiplyHigh } from '../../base/murmur.js';
import { Slice } from '../../base/slice.js';
import { REGISTER_BITS, REGISTER_COUNT } from './registers.js';

const SEED = 0xadc83b19 | 0;
/** The number of hash bits used to compute the rank. A sentinel 1 bit above them limits the trailing-zero count. */
const RANK_BITS = 64 - REGISTER_BITS;

const murmur = new Murmur64();
const element = new Slice();

/** Hashes n bytes at `off` and returns `rank << REGISTER_BITS | register`. */
export function hashElement(buf: Uint8Array, view: DataView, off: number, n: number): number {
  if (n >= MURMUR_KERNEL_FROM) {
    murmur.hash(element.set(buf, view, off, n), 0, SEED);
    element.text(''); // otherwise the slice would keep a large request buffer alive
    return rankAndRegister(murmur.high, murmur.low);
  }
  let low = SEED ^ Math.imul(n, MURMUR_LOW);
  let high = multiplyHigh(0, n);
  const end = off + n;
  let p = off;
  for (; p + 8 <= end; p += 8) {
    const l = view.getInt32(p, true);
    const h = view.getInt32(p + 4, true);
    const up = multiplyHigh(h, l);
    const mixed = Math.imul(l, MURMUR_LOW) ^ (up >>> 15);
    high ^= multiplyHigh(up, mixed);
    high = multiplyHigh(high, (low ^= Math.imul(mixed, MURMUR_LOW)));
    low = Math.imul(low, MURMUR_LOW);
  }
  if (p < end) {
    for (let shift = 0; p < end; p++, shift += 8) {
      if (shift < 32) low ^= buf[p] << shift;
      else high ^= buf[p] << (shift - 32);
    }
    high = multiplyHigh(high, low);
    low = Math.imul(low, MURMUR_LOW);
  }
  low ^= high >>> 15;
  high = multiplyHigh(high, low);
  low = Math.imul(low, MURMUR_LOW);
  low ^= high >>> 15;
  return rankAndRegister(high, low);
}

function rankAndRegister(high: number, low: number): number {
  return (rankOf(high, low) << REGISTER_BITS) | (low & (REGISTER_COUNT - 1));
}

function rankOf(high: number, low: number): number {
  const near = (low >>> REGISTER_BITS) | (high << (32 - REGISTER_BITS));
  if (near !== 0) return 32 - Math.clz32(near & -near);
  const far = (high >>> REGISTER_BITS) | (1 << (RANK_BITS - 32));
  return 64 - Math.clz32(far & -far);
}
