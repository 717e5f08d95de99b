/**
 * Hashes an element with MurmurHash64A to get its register index and rank.
 *
 *   hash   … 0 0 1 0 0 | 14 bits: register index        rank 3: the number of trailing zeros plus one
 *
 * 64-bit numbers are held as two 32-bit halves. Math.imul gives the low half of a product, and only the carry needs
 * 16-bit arithmetic.
 *
 * HOT path (benchmark: PFADD).
 */
import { REGISTER_BITS, REGISTER_COUNT } from './registers.js';

const SEED = 0xadc83b19 | 0;
/** The multiplier 0xc6a4a7935bd1e995 as 32-bit halves, and its low half as 16-bit parts. */
const HIGH = 0xc6a4a793 | 0;
const LOW = 0x5bd1e995;
const LOW_1 = 0x5bd1;
const LOW_0 = 0xe995;
/** The number of hash bits used to compute the rank. A sentinel 1 bit above them limits the trailing-zero count. */
const RANK_BITS = 64 - REGISTER_BITS;

/** Hashes n bytes at `off` and returns `rank << REGISTER_BITS | register`. */
export function hashElement(buf: Uint8Array, view: DataView, off: number, n: number): number {
  let low = SEED ^ Math.imul(n, LOW);
  let high = upper(0, n);
  const end = off + n;
  let p = off;
  for (; p + 8 <= end; p += 8) {
    const l = view.getInt32(p, true);
    const h = view.getInt32(p + 4, true);
    const up = upper(h, l);
    const mixed = Math.imul(l, LOW) ^ (up >>> 15);
    high ^= upper(up, mixed);
    high = upper(high, (low ^= Math.imul(mixed, LOW)));
    low = Math.imul(low, LOW);
  }
  if (p < end) {
    for (let shift = 0; p < end; p++, shift += 8) {
      if (shift < 32) low ^= buf[p] << shift;
      else high ^= buf[p] << (shift - 32);
    }
    high = upper(high, low);
    low = Math.imul(low, LOW);
  }
  low ^= high >>> 15;
  high = upper(high, low);
  low = Math.imul(low, LOW);
  low ^= high >>> 15;
  return (rankOf(high, low) << REGISTER_BITS) | (low & (REGISTER_COUNT - 1));
}

/** Multiplies a 64-bit number by the MurmurHash multiplier and returns the high 32 bits of the 64-bit result. */
function upper(high: number, low: number): number {
  const a = low & 0xffff;
  const b = low >>> 16;
  const c = (Math.imul(b, LOW_0) + (Math.imul(a, LOW_0) >>> 16)) | 0;
  const d = (Math.imul(a, LOW_1) + (c & 0xffff)) | 0;
  const carried = (Math.imul(b, LOW_1) + (c >>> 16) + (d >>> 16)) | 0;
  return (carried + Math.imul(high, LOW) + Math.imul(low, HIGH)) | 0;
}

function rankOf(high: number, low: number): number {
  const near = (low >>> REGISTER_BITS) | (high << (32 - REGISTER_BITS));
  if (near !== 0) return 32 - Math.clz32(near & -near);
  const far = (high >>> REGISTER_BITS) | (1 << (RANK_BITS - 32));
  return 64 - Math.clz32(far & -far);
}
