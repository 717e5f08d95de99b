/**
 * Helpers for bytes in typed arrays: views, copies, comparisons and decimal digits.
 *
 * HOT path (benchmarks: SET, GET). Every function works in place on (array, offset, length) and allocates nothing,
 * unless its comment says otherwise.
 */

/**
 * Ranges of at least this many bytes are copied with `TypedArray.set`. That call has a fixed overhead, so a loop is
 * faster for shorter ranges.
 */
const NATIVE_COPY_FROM = 128;

/** Allocates a DataView over `bytes`, for unaligned 16- and 32-bit access. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Allocates `n` uninitialized bytes. Returns null if memory is exhausted or `n` exceeds the maximum buffer length. */
export function tryBuffer(n: number): Buffer | null {
  try {
    return Buffer.allocUnsafeSlow(n);
  } catch {
    return null;
  }
}

/**
 * Strings of at least this length, such as the replies of CLUSTER NODES and INFO, are written with `Buffer.write`. A
 * JavaScript loop is slow until V8 has optimised it, and these commands rarely run often enough to be optimised.
 */
const NATIVE_WRITE_FROM = 128;

/** Writes a Latin-1 string at offset `p` and returns the offset after it. */
export function writeLatin1(dst: Buffer, p: number, text: string): number {
  const n = text.length;
  if (n >= NATIVE_WRITE_FROM) return p + dst.write(text, p, 'latin1');
  for (let i = 0; i < n; i++) dst[p++] = text.charCodeAt(i);
  return p;
}

/** Up to this length, concatenating characters is faster than creating a Buffer, and V8 keeps the string flat. */
const SHORT_STRING = 12;

/** Allocates a Latin-1 string from `n` bytes. */
export function latin1Of(bytes: Uint8Array, at: number, n: number): string {
  if (n > SHORT_STRING) return Buffer.from(bytes.buffer, bytes.byteOffset + at, n).toString('latin1');
  let text = '';
  for (let i = 0; i < n; i++) text += String.fromCharCode(bytes[at + i]);
  return text;
}

/** Copies `n` bytes from offset `s` of `src` to offset `d` of `dst`. The ranges must not overlap. */
export function copyBytes(
  dst: Uint8Array,
  dv: DataView,
  d: number,
  src: Uint8Array,
  sv: DataView,
  s: number,
  n: number,
): void {
  if (n >= NATIVE_COPY_FROM) {
    dst.set(new Uint8Array(sv.buffer, sv.byteOffset + s, n), d); // `subarray` of a Buffer takes 40 ns longer
    return;
  }
  if (n < 4) {
    for (let k = 0; k < n; k++) dst[d + k] = src[s + k];
    return;
  }
  // The last word overlaps the previous one unless the length is a multiple of four.
  const last = s + n - 4;
  dv.setInt32(d + n - 4, sv.getInt32(last, true), true);
  // V8 repeats its checks of both views in every iteration, so each iteration copies four words.
  for (; s + 12 < last; s += 16, d += 16) {
    dv.setInt32(d, sv.getInt32(s, true), true);
    dv.setInt32(d + 4, sv.getInt32(s + 4, true), true);
    dv.setInt32(d + 8, sv.getInt32(s + 8, true), true);
    dv.setInt32(d + 12, sv.getInt32(s + 12, true), true);
  }
  for (; s < last; s += 4, d += 4) dv.setInt32(d, sv.getInt32(s, true), true);
}

/** Returns a copy of `n` bytes. For short ranges this is five times faster than `Buffer.from`. */
export function copyOf(u8: Uint8Array, at: number, n: number): Buffer {
  const copy = Buffer.allocUnsafe(n);
  if (n >= NATIVE_COPY_FROM) copy.set(u8.subarray(at, at + n));
  else for (let i = 0; i < n; i++) copy[i] = u8[at + i];
  return copy;
}

export function sameBytes(a: Uint8Array, aAt: number, b: Uint8Array, bAt: number, n: number): boolean {
  for (let i = 0; i < n; i++) if (a[aAt + i] !== b[bAt + i]) return false;
  return true;
}

/** From this length on, `sameLongBytes` is faster than a loop over words. */
export const NATIVE_COMPARE_FROM = 1024;

export function sameLongBytes(a: DataView, aAt: number, b: DataView, bAt: number, n: number): boolean {
  const left = new Uint8Array(a.buffer, a.byteOffset + aAt, n);
  return Buffer.compare(left, new Uint8Array(b.buffer, b.byteOffset + bAt, n)) === 0;
}

/** Compares like `memcmp`, then by length. The result is negative, zero or positive. */
export function compareBytes(
  a: Uint8Array,
  aAt: number,
  aLen: number,
  b: Uint8Array,
  bAt: number,
  bLen: number,
): number {
  const n = aLen < bLen ? aLen : bLen;
  for (let i = 0; i < n; i++) {
    const d = a[aAt + i] - b[bAt + i];
    if (d !== 0) return d;
  }
  return aLen - bLen;
}

/** Returns the number of characters needed to write a safe integer in decimal, including the sign. */
export function decimalLength(n: number): number {
  if (n < 0) return 1 + decimalLength(-n);
  if (n < 10) return 1;
  if (n < 100) return 2;
  if (n < 1000) return 3;
  if (n < 10_000) return 4;
  if (n < 100_000) return 5;
  if (n < 1_000_000) return 6;
  if (n < 10_000_000) return 7;
  if (n < 100_000_000) return 8;
  let length = 9;
  for (let bound = 1_000_000_000; n >= bound; bound *= 10) length++;
  return length;
}

/** Writes a safe integer in decimal at offset `p`. Returns the offset after the last digit. */
export function writeDigits(dst: Uint8Array, p: number, n: number): number {
  const stop = p + decimalLength(n);
  if (n < 0) {
    dst[p] = 45;
    n = -n;
  }
  let i = stop - 1;
  while (n > 0x7fffffff) {
    // One floating-point division leaves two parts that fit in 32 bits.
    const high = Math.floor(n / 1e8);
    let low = (n - high * 1e8) | 0;
    for (let left = 8; left > 0; left--) {
      const q = (low / 10) | 0;
      dst[i--] = 48 + (low - q * 10);
      low = q;
    }
    n = high;
  }
  let k = n | 0;
  while (k >= 100) {
    const q = (k / 100) | 0; // two digits per step, for fewer dependent divisions
    const pair = k - q * 100;
    const ten = (pair / 10) | 0;
    dst[i--] = 48 + (pair - ten * 10);
    dst[i--] = 48 + ten;
    k = q;
  }
  if (k >= 10) {
    const ten = (k / 10) | 0;
    dst[i--] = 48 + (k - ten * 10);
    k = ten;
  }
  dst[i] = 48 + k;
  return stop;
}
