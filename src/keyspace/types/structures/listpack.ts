/**
 * The encoding of listpack entries, identical to Redis'. Small collections, list nodes and stream nodes use it.
 *
 *   entry    │ encoding and length │ bytes or integer │ backlen │
 *
 *   0xxxxxxx                      0..127              10xxxxxx             string of up to 63 bytes
 *   110xxxxx y                    13 bits, signed     1110xxxx y           string of up to 4,095 bytes
 *   F1 yy · F2 yyy · F3 y⁴ · F4 y⁸  16 to 64 bits     F0 yyyy              longer string (length little endian)
 *
 * `backlen` is the size of the rest of the entry, in seven bits per byte. It is read backwards, which allows reverse
 * iteration. A string that is a canonical 64-bit integer is always stored as an integer, in the shortest form, so a
 * search for "12" compares numbers. A complete listpack also has a 6-byte header (u32 size, u16 count) and the
 * terminator FF. They are added for serialization, and included in sizes wherever Redis includes them.
 *
 * HOT path (benchmarks: RPUSH, LRANGE, HSET). Variables: `u8` is the segment's byte array, `view` is a DataView of the
 * same memory, and `p` is the offset of an entry in it.
 */
import { copyBytes, sameBytes } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';

/** LISTPACK_HEADER is the size of the header in bytes. LISTPACK_FRAME also includes the terminator. */
export const LISTPACK_HEADER = 6;
export const LISTPACK_FRAME = 7;
const LISTPACK_END = 0xff;
/**
 * The header stores this count when the number of entries does not fit in 16 bits. A reader must then count the entries
 * itself.
 */
const LISTPACK_COUNT_UNKNOWN = 65_535;

const TEXT_6 = 0x80;
/** The first byte of a string of up to 63 bytes is this value plus the length. */
export const SHORT_TEXT = TEXT_6;
const INT_13 = 0xc0;
const TEXT_12 = 0xe0;
const TEXT_32 = 0xf0;
const INT_16 = 0xf1;
const INT_24 = 0xf2;
const INT_64 = 0xf4;

const TWO_32 = 0x100000000;
const MINUS = 45;
const ZERO = 48;
/** The length of the longest 64-bit integer, -9223372036854775808. */
const INT64_CHARS = 20;
/** Any integer with at most this many digits can be represented exactly as a double. */
const SAFE_DIGITS = 15;

/**
 * Returns the size of the backlen field for an entry of `n` bytes. The thresholds are off by one (16383 takes three
 * bytes) to match Redis.
 */
export function backlenBytes(n: number): number {
  if (n <= 127) return 1;
  if (n < 16_383) return 2;
  if (n < 2_097_151) return 3;
  return n < 268_435_455 ? 4 : 5;
}

/** Writes the backlen for an entry of `n` bytes at offset `p`. Returns the offset after it. */
export function writeBacklen(u8: Uint8Array, p: number, n: number): number {
  if (n <= 127) {
    u8[p] = n;
    return p + 1;
  }
  const stop = p + backlenBytes(n);
  for (let q = stop - 1; q > p; q--, n >>>= 7) u8[q] = (n & 127) | 128;
  u8[p] = n & 127;
  return stop;
}

/** The size of an entry that holds a string of `n` bytes. */
export function textEntryBytes(n: number): number {
  const content = n + (n < 64 ? 1 : n < 4096 ? 2 : 5);
  return content + backlenBytes(content);
}

/** The size of the entry at `p` without its backlen. */
export function contentBytes(u8: Uint8Array, view: DataView, p: number): number {
  const b = u8[p];
  if (b < TEXT_6) return 1;
  if (b < INT_13) return 1 + (b & 63);
  if (b < TEXT_12) return 2;
  if (b < TEXT_32) return 2 + ((b & 15) << 8) + u8[p + 1];
  if (b === TEXT_32) return 5 + view.getUint32(p + 1, true);
  return b === INT_64 ? 9 : b - TEXT_32 + 2;
}

/** Returns the offset just after the entry at `p`. */
export function skipEntry(u8: Uint8Array, view: DataView, p: number): number {
  const n = contentBytes(u8, view, p);
  return p + n + backlenBytes(n);
}

/** Returns the offset of the entry that ends at `p`. */
export function entryBefore(u8: Uint8Array, p: number): number {
  let q = p - 1;
  let n = u8[q] & 127;
  for (let scale = 128; (u8[q] & 128) !== 0; scale *= 128) n += (u8[--q] & 127) * scale;
  return q - n;
}

/**
 * Reads the entry at `p` into `out`. An integer is converted to a decimal string. Returns the offset after the entry.
 */
export function readEntry(u8: Uint8Array, view: DataView, p: number, out: Slice): number {
  const b = u8[p];
  if (b < TEXT_6) {
    out.integer(b);
    return p + 2;
  }
  if (b < INT_13) {
    out.set(u8, view, p + 1, b & 63);
    return p + 2 + (b & 63);
  }
  if (b >= TEXT_12 && b <= TEXT_32) {
    const head = b === TEXT_32 ? 5 : 2;
    const n = b === TEXT_32 ? view.getUint32(p + 1, true) : ((b & 15) << 8) + u8[p + 1];
    out.set(u8, view, p + head, n);
    return p + head + n + backlenBytes(head + n);
  }
  if (b === INT_64) {
    out.int64(view.getInt32(p + 5, true), view.getInt32(p + 1, true));
    return p + 10;
  }
  out.integer(smallInteger(u8, view, p));
  return p + contentBytes(u8, view, p) + 1;
}

/** Reads an integer entry of up to 32 bits. */
function smallInteger(u8: Uint8Array, view: DataView, p: number): number {
  const b = u8[p];
  if (b < TEXT_6) return b;
  if (b < TEXT_12) return (((b & 31) << 27) >> 19) | u8[p + 1];
  if (b === INT_16) return view.getInt16(p + 1, true);
  if (b === INT_24) return (view.getInt16(p + 2, true) << 8) | u8[p + 1];
  return view.getInt32(p + 1, true);
}

/** Returns true if an entry with this first byte is a string of `byte - SHORT_TEXT` bytes. */
export function isShortText(byte: number): boolean {
  return byte >= TEXT_6 && byte < INT_13;
}

/** Compares such an entry with a value. Many strings share a prefix or a suffix, so it starts at both ends. */
export function equalsShortText(u8: Uint8Array, p: number, value: Slice): boolean {
  if (u8[p] - TEXT_6 !== value.len) return false;
  const { u8: other, off } = value;
  for (let i = 0, k = value.len - 1; i <= k; i++, k--)
    if (u8[p + 1 + k] !== other[off + k] || u8[p + 1 + i] !== other[off + i]) return false;
  return true;
}

/** Returns true if the entry at `p` holds a string rather than an integer. */
export function isText(u8: Uint8Array, p: number): boolean {
  const b = u8[p];
  return (b >= TEXT_6 && b < INT_13) || (b >= TEXT_12 && b <= TEXT_32);
}

/** The integer in the entry at `p` as a double (rounded beyond 2^53), or NaN for a string. */
export function entryNumber(u8: Uint8Array, view: DataView, p: number): number {
  if (isText(u8, p)) return Number.NaN;
  if (u8[p] === INT_64) return view.getInt32(p + 5, true) * TWO_32 + view.getUint32(p + 1, true);
  return smallInteger(u8, view, p);
}

/** A value prepared for a listpack. Its encoding is computed once; it can then be written or compared repeatedly. */
export class ListpackValue {
  /** The size of the encoded entry. */
  bytes = 0;
  /** The length of the value as a string. */
  length = 0;
  isInteger = false;
  /** `n` is the integer as a double, rounded above 2^53. `hi` and `lo` hold the exact value as two 32-bit halves. */
  n = 0;
  hi = 0;
  lo = 0;
  /** The size of the encoded entry without its backlen. */
  content = 0;
  private u8: Uint8Array;
  private view: DataView;
  private off = 0;

  constructor() {
    this.u8 = new Uint8Array(0);
    this.view = new DataView(this.u8.buffer);
  }

  /** Computes the encoding of a value and returns the entry size. The value's bytes must stay valid until `write`. */
  measure(value: Slice): number {
    this.u8 = value.u8;
    this.view = value.view;
    this.off = value.off;
    this.length = value.len;
    this.isInteger = this.parse(value.u8, value.off, value.len);
    const n = value.len;
    if (this.isInteger) this.content = this.integerBytes();
    else this.content = n + (n < 64 ? 1 : n < 4096 ? 2 : 5);
    return (this.bytes = this.content + backlenBytes(this.content));
  }

  /** True if the entry at `p`, which holds the measured value, has the encoding that `write` would give it. */
  isCanonicalAt(u8: Uint8Array, view: DataView, p: number): boolean {
    return this.isInteger !== isText(u8, p) && this.content === contentBytes(u8, view, p);
  }

  /** Like `measure`, for a 64-bit integer given as two halves. `hi` carries the sign. */
  measureInteger(hi: number, lo: number): number {
    this.isInteger = true;
    this.n = hi * TWO_32 + (lo >>> 0);
    this.hi = hi;
    this.lo = lo | 0;
    this.content = this.integerBytes();
    return (this.bytes = this.content + 1);
  }

  /** Writes the encoded entry at offset `p`. Returns the offset after the entry. */
  write(u8: Uint8Array, view: DataView, p: number): number {
    const stop = p + this.bytes;
    writeBacklen(u8, this.writeContent(u8, view, p), this.content);
    return stop;
  }

  /** Like `write`, without the backlen. */
  writeContent(u8: Uint8Array, view: DataView, p: number): number {
    if (this.isInteger) this.writeInteger(u8, view, p);
    else this.writeText(u8, view, p);
    return p + this.content;
  }

  /** Returns true if the entry at offset `p` holds this value. */
  equals(u8: Uint8Array, view: DataView, p: number): boolean {
    const b = u8[p];
    if (b < INT_13 && b >= TEXT_6) return (b & 63) === this.length && this.sameText(u8, view, p + 1);
    if (b >= TEXT_12 && b <= TEXT_32) {
      const n = b === TEXT_32 ? view.getUint32(p + 1, true) : ((b & 15) << 8) + u8[p + 1];
      return n === this.length && this.sameText(u8, view, p + (b === TEXT_32 ? 5 : 2));
    }
    if (!this.isInteger) return false;
    if (b !== INT_64) return smallInteger(u8, view, p) === this.n;
    return view.getInt32(p + 1, true) === this.lo && view.getInt32(p + 5, true) === this.hi;
  }

  private sameText(u8: Uint8Array, view: DataView, p: number): boolean {
    let q = this.off;
    const stop = q + this.length;
    for (const last = stop - 3; q < last; p += 4, q += 4) {
      if (view.getInt32(p, true) !== this.view.getInt32(q, true)) return false;
    }
    return sameBytes(u8, p, this.u8, q, stop - q);
  }

  private integerBytes(): number {
    const n = this.n;
    if (n >= -4096 && n <= 4095) return n >= 0 && n <= 127 ? 1 : 2;
    if (n >= -32_768 && n <= 32_767) return 3;
    if (n >= -8_388_608 && n <= 8_388_607) return 4;
    return n >= -2_147_483_648 && n <= 2_147_483_647 ? 5 : 9;
  }

  private writeInteger(u8: Uint8Array, view: DataView, p: number): void {
    const n = this.n;
    if (this.content === 1) u8[p] = n;
    else if (this.content === 2) {
      u8[p] = INT_13 | ((n >> 8) & 31);
      u8[p + 1] = n & 255;
    } else if (this.content === 9) {
      u8[p] = INT_64;
      view.setInt32(p + 1, this.lo, true);
      view.setInt32(p + 5, this.hi, true);
    } else {
      u8[p] = TEXT_32 + this.content - 2;
      u8[p + 1] = n & 255;
      u8[p + 2] = n >> 8;
      if (this.content > 3) u8[p + 3] = n >> 16;
      if (this.content > 4) u8[p + 4] = n >> 24;
    }
  }

  private writeText(u8: Uint8Array, view: DataView, p: number): void {
    const n = this.length;
    let at = p + 1;
    if (n < 64) u8[p] = TEXT_6 | n;
    else if (n < 4096) {
      u8[p] = TEXT_12 | (n >> 8);
      u8[at++] = n & 255;
    } else {
      u8[p] = TEXT_32;
      view.setUint32(p + 1, n, true);
      at = p + 5;
    }
    copyBytes(u8, view, at, this.u8, this.view, this.off, n);
  }

  /** Returns true if the bytes are a canonical 64-bit integer, and sets `n`, `hi` and `lo` if so. */
  private parse(u8: Uint8Array, off: number, len: number): boolean {
    if (len === 0 || len > INT64_CHARS) return false;
    const negative = u8[off] === MINUS;
    let p = negative ? off + 1 : off;
    const end = off + len;
    let d = u8[p] - ZERO;
    if (p === end || !(d >= 0 && d <= 9) || (d === 0 && len > 1)) return false;
    const safe = end - p <= SAFE_DIGITS ? end : p + SAFE_DIGITS;
    let n = d;
    for (p++; p < safe; p++) {
      d = u8[p] - ZERO;
      if (!(d >= 0 && d <= 9)) return false;
      n = n * 10 + d;
    }
    if (p < end) return this.parseRest(n, u8, p, end, negative);
    if (negative) n = -n;
    this.n = n;
    this.hi = Math.floor(n / TWO_32) | 0;
    this.lo = (n - Math.floor(n / TWO_32) * TWO_32) | 0;
    return true;
  }

  /**
   * Parses the digits after the 15th. The value is accumulated in two 32-bit halves, because a single double would lose
   * precision.
   */
  private parseRest(n: number, u8: Uint8Array, p: number, end: number, negative: boolean): boolean {
    let hi = Math.floor(n / TWO_32);
    let lo = n - hi * TWO_32;
    for (; p < end; p++) {
      const d = u8[p] - ZERO;
      if (!(d >= 0 && d <= 9)) return false;
      lo = lo * 10 + d;
      const carry = Math.floor(lo / TWO_32);
      lo -= carry * TWO_32;
      hi = hi * 10 + carry;
    }
    if (hi > 0x7fffffff && !(negative && hi === 0x80000000 && lo === 0)) return false;
    if (negative) {
      hi = -hi - (lo === 0 ? 0 : 1);
      lo = lo === 0 ? 0 : TWO_32 - lo;
    }
    this.n = hi * TWO_32 + lo;
    this.hi = hi | 0;
    this.lo = lo | 0;
    return true;
  }
}

/** Writes the header and the terminator of a listpack. */
export function writeListpackHeader(u8: Uint8Array, view: DataView, entryBytes: number, count: number): void {
  view.setUint32(0, entryBytes + LISTPACK_FRAME, true);
  view.setUint16(4, Math.min(count, LISTPACK_COUNT_UNKNOWN), true);
  u8[entryBytes + LISTPACK_HEADER] = LISTPACK_END;
}

/** Returns the offset of the terminator of an untrusted listpack, or -1 if its size or terminator is invalid. */
export function listpackEnd(u8: Uint8Array, view: DataView, off: number, len: number): number {
  const end = off + len - 1;
  return len >= LISTPACK_FRAME && view.getUint32(off, true) === len && u8[end] === LISTPACK_END ? end : -1;
}

/** Returns true if the count in a listpack's header equals `count` or is unknown. */
export function matchesHeaderCount(view: DataView, off: number, count: number): boolean {
  const stated = view.getUint16(off + 4, true);
  return stated === LISTPACK_COUNT_UNKNOWN || stated === count;
}

/** Validates an untrusted listpack. Returns the number of entries, or -1 if it is corrupt. */
export function checkListpack(u8: Uint8Array, view: DataView, off: number, len: number): number {
  const end = listpackEnd(u8, view, off, len);
  if (end < 0) return -1;
  let count = 0;
  for (let p = off + LISTPACK_HEADER; p < end; count++) {
    p = checkedSkip(u8, view, p, end);
    if (p < 0) return -1;
  }
  return matchesHeaderCount(view, off, count) ? count : -1;
}

/** Like `skipEntry`, for untrusted bytes. Returns -1 if the entry is corrupt or extends past `end`. */
export function checkedSkip(u8: Uint8Array, view: DataView, p: number, end: number): number {
  const b = u8[p];
  if (b < INT_13) {
    const n = b < TEXT_6 ? 1 : 1 + (b & 63);
    return p + n < end && u8[p + n] === n ? p + n + 1 : -1;
  }
  if (b > INT_64) return -1;
  if (p + (b === TEXT_32 ? 5 : b >= TEXT_12 ? 2 : 1) > end) return -1;
  const next = skipEntry(u8, view, p);
  return next <= end && entryBefore(u8, next) === p ? next : -1;
}
