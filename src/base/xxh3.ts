/**
 * The 64-bit XXH3 hash with the default secret and seed, as the xxHash specification defines it. DIGEST returns it.
 *
 * Inputs of up to 240 bytes use BigInt. The loop for longer inputs works on 32-bit halves, because a value may have
 * hundreds of megabytes.
 */
import { viewOf } from './bytes.js';

const SECRET = viewOf(
  Buffer.from(
    'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
      'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
      'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
      '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e',
    'hex',
  ),
);
const PRIME32_1 = 0x9e3779b1n;
const PRIME32_2 = 0x85ebca77n;
const PRIME32_3 = 0xc2b2ae3dn;
const PRIME64_1 = 0x9e3779b185ebca87n;
const PRIME64_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME64_3 = 0x165667b19e3779f9n;
const PRIME64_4 = 0x85ebca77c2b2ae63n;
const PRIME64_5 = 0x27d4eb2f165667c5n;
const PRIME_MX1 = 0x165667919e3779f9n;
const PRIME_MX2 = 0x9fb21c651e98df25n;
const STRIPE_BYTES = 64;
const STRIPES_PER_BLOCK = 16;
const TWO_32 = 2 ** 32;

const u64 = (n: bigint): bigint => BigInt.asUintN(64, n);
const word = (view: DataView, at: number): bigint => view.getBigUint64(at, true);
const half = (view: DataView, at: number): bigint => BigInt(view.getUint32(at, true));
const rotate = (n: bigint, by: bigint): bigint => u64(n << by) | (n >> (64n - by));
const xorShift = (n: bigint, by: bigint): bigint => n ^ (n >> by);

/** Hashes `length` bytes at `offset`. */
export function xxh3(view: DataView, offset: number, length: number): bigint {
  const input = new DataView(view.buffer, view.byteOffset + offset, length);
  if (length <= 3) return hashTiny(input, length);
  if (length <= 16) return length <= 8 ? hash4To8(input, length) : hash9To16(input, length);
  return length <= 240 ? hashMedium(input, length) : hashLong(input, length);
}

function fold(a: bigint, b: bigint): bigint {
  const product = a * b;
  return u64(product) ^ (product >> 64n);
}

function avalanche(n: bigint): bigint {
  return xorShift(u64(xorShift(u64(n), 37n) * PRIME_MX1), 32n);
}

function hashTiny(input: DataView, length: number): bigint {
  let n = word(SECRET, 56) ^ word(SECRET, 64);
  if (length > 0) {
    const bytes = input.getUint8(length - 1) | (input.getUint8(0) << 16) | (input.getUint8(length >> 1) << 24);
    n = half(SECRET, 0) ^ half(SECRET, 4) ^ BigInt((bytes | (length << 8)) >>> 0);
  }
  return xorShift(u64(xorShift(u64(xorShift(n, 33n) * PRIME64_2), 29n) * PRIME64_3), 32n);
}

function hash4To8(input: DataView, length: number): bigint {
  let n = word(SECRET, 8) ^ word(SECRET, 16) ^ (half(input, length - 4) | (half(input, 0) << 32n));
  n = u64((n ^ rotate(n, 49n) ^ rotate(n, 24n)) * PRIME_MX2);
  return xorShift(u64((n ^ ((n >> 35n) + BigInt(length))) * PRIME_MX2), 28n);
}

function hash9To16(input: DataView, length: number): bigint {
  const low = word(SECRET, 24) ^ word(SECRET, 32) ^ word(input, 0);
  const high = word(SECRET, 40) ^ word(SECRET, 48) ^ word(input, length - 8);
  const swapped = SECRET.getBigUint64(24) ^ SECRET.getBigUint64(32) ^ input.getBigUint64(0); // `low`, big-endian
  return avalanche(BigInt(length) + swapped + high + fold(low, high));
}

function mix(input: DataView, at: number, secretAt: number): bigint {
  return fold(word(input, at) ^ word(SECRET, secretAt), word(input, at + 8) ^ word(SECRET, secretAt + 8));
}

function hashMedium(input: DataView, length: number): bigint {
  let sum = BigInt(length) * PRIME64_1;
  if (length <= 128) {
    for (let i = 0; i <= (length - 1) >> 5; i++)
      sum += mix(input, i * 16, i * 32) + mix(input, length - i * 16 - 16, i * 32 + 16);
    return avalanche(sum);
  }
  for (let i = 0; i < 8; i++) sum += mix(input, i * 16, i * 16);
  sum = avalanche(sum);
  for (let i = 8; i < length >> 4; i++) sum += mix(input, i * 16, (i - 8) * 16 + 3);
  return avalanche(sum + mix(input, length - 16, 119));
}

function hashLong(input: DataView, length: number): bigint {
  const lanes = BigUint64Array.of(
    PRIME32_3,
    PRIME64_1,
    PRIME64_2,
    PRIME64_3,
    PRIME64_4,
    PRIME32_2,
    PRIME64_5,
    PRIME32_1,
  );
  const sums = new Float64Array(lanes.length * 2);
  const stripes = Math.floor((length - 1) / STRIPE_BYTES);
  for (let stripe = 0; stripe < stripes; stripe++) {
    addStripe(sums, input, stripe * STRIPE_BYTES, (stripe % STRIPES_PER_BLOCK) * 8);
    if (stripe % STRIPES_PER_BLOCK !== STRIPES_PER_BLOCK - 1) continue;
    moveSums(sums, lanes);
    for (let i = 0; i < lanes.length; i++) lanes[i] = (xorShift(lanes[i], 47n) ^ word(SECRET, 128 + i * 8)) * PRIME32_1;
  }
  addStripe(sums, input, length - STRIPE_BYTES, 121);
  moveSums(sums, lanes);
  let sum = BigInt(length) * PRIME64_1;
  for (let i = 0; i < lanes.length; i += 2)
    sum += fold(lanes[i] ^ word(SECRET, 11 + i * 8), lanes[i + 1] ^ word(SECRET, 19 + i * 8));
  return avalanche(sum);
}

/** Adds a stripe to `sums`, which holds the low and the high half of each lane without carrying between them. */
function addStripe(sums: Float64Array, input: DataView, at: number, secretAt: number): void {
  for (let i = 0; i < 8; i++) {
    const low = input.getUint32(at + i * 8, true);
    const high = input.getUint32(at + i * 8 + 4, true);
    const a = (low ^ SECRET.getUint32(secretAt + i * 8, true)) >>> 0;
    const b = (high ^ SECRET.getUint32(secretAt + i * 8 + 4, true)) >>> 0;
    const productLow = Math.imul(a, b) >>> 0;
    sums[(i ^ 1) * 2] += low;
    sums[(i ^ 1) * 2 + 1] += high;
    sums[i * 2] += productLow;
    sums[i * 2 + 1] += Math.round((a * b - productLow) / TWO_32); // the product's rounding error is far below 2^32
  }
}

function moveSums(sums: Float64Array, lanes: BigUint64Array): void {
  for (let i = 0; i < lanes.length; i++) lanes[i] += BigInt(sums[i * 2]) + (BigInt(sums[i * 2 + 1]) << 32n);
  sums.fill(0);
}
