/**
 * The input buffer of the RDB parser. It takes chunks of any size and decodes lengths and strings.
 *
 *   left over │ new chunk                 a reader tries to read a whole item; if bytes are missing, it rewinds
 *         p ▸ ............. end           to the start of the item and waits for more
 *
 * Unread bytes are carried over, so the buffer holds at most one item (a key with a string, or an element) and one
 * chunk. The buffer grows only with the bytes received, so a bogus length in the file cannot exhaust memory. A decoded
 * string is valid until the next chunk arrives.
 *
 * HOT path. Methods return numbers: a non-negative result is OK or a length, and a negative result is an error code.
 */
import { viewOf } from '../base/bytes.js';
import { Crc64 } from '../base/crc64.js';
import { LZF_MAX_RATIO, lzfDecompress } from '../base/lzf.js';
import { Slice } from '../base/slice.js';
import { MAX_STRING } from '../keyspace/entry.js';
import { LENGTH_32, LENGTH_64, STRING_ENCODING } from './rdb-layout.js';

export const OK = 0;
/** More bytes are needed. */
export const MORE = -1;
/** The input is corrupt. */
export const BAD = -2;
/**
 * An integer-encoded or compressed string follows. The `encoding` field holds the byte that identifies the encoding.
 */
const ENCODED = -3;

const TWO_32 = 0x100000000;
/** Buffers larger than this are released after use. */
const MAX_IDLE_BYTES = 1 << 20;
const INITIAL_BYTES = 1 << 12;

const NO_BYTES = new Uint8Array(0);
const NO_VIEW = viewOf(NO_BYTES);

/**
 * A decoded string. An uncompressed string points into the input buffer, and a compressed string is decompressed into a
 * separate buffer.
 */
export class RdbString extends Slice {
  private buffer = NO_BYTES;
  private bufferView = NO_VIEW;

  /** Decompresses `n` bytes of LZF into `length` bytes. Returns false if the data is corrupt. */
  decompress(u8: Uint8Array, off: number, n: number, length: number): boolean {
    if (this.buffer.length < length || this.buffer.length > MAX_IDLE_BYTES) {
      this.buffer = new Uint8Array(Math.max(length, INITIAL_BYTES));
      this.bufferView = viewOf(this.buffer);
    }
    if (!lzfDecompress(u8, off, n, this.buffer, length)) return false;
    this.set(this.buffer, this.bufferView, 0, length);
    return true;
  }
}

export class RdbInput {
  u8: Uint8Array = NO_BYTES;
  view: DataView = NO_VIEW;
  /** The read position. The unread bytes are those from `p` up to `end`. */
  p = 0;
  end = 0;
  readonly crc = new Crc64();
  /** The number of bytes that must be available before an incomplete read is retried. */
  wanted = 0;
  /** The 32-bit halves of the last `length64` result. */
  high = 0;
  low = 0;
  private store = NO_BYTES;
  private encoding = 0;
  /**
   * `checked` is the end of the bytes that have been added to the checksum. `needed` is the position at which the last
   * incomplete read would have ended.
   */
  private checked = 0;
  private needed = 0;

  constructor(private readonly checksum: boolean) {}

  /** Appends a chunk to the unread bytes. The chunk must stay unchanged until `retain` is called. */
  accept(bytes: Uint8Array): void {
    if (this.p === this.end) {
      this.setWindow(bytes, 0, bytes.length);
      return;
    }
    const held = this.end - this.p;
    const ahead = this.checked - this.p;
    if (this.store.length < held + bytes.length) {
      const fresh = new Uint8Array(Math.max(held + bytes.length, this.store.length * 2, INITIAL_BYTES));
      fresh.set(this.u8.subarray(this.p, this.end));
      this.store = fresh;
    } else if (this.p > 0) this.store.copyWithin(0, this.p, this.end);
    this.store.set(bytes, held);
    this.setWindow(this.store, 0, held + bytes.length);
    this.checked = ahead;
  }

  /** Reads from `n` bytes at `off`, which are the whole input. Unlike `accept`, this allocates nothing. */
  open(u8: Uint8Array, view: DataView, off: number, n: number): this {
    this.u8 = u8;
    this.view = view;
    this.p = this.checked = off;
    this.end = off + n;
    return this;
  }

  /** Drops the input, so that its buffer can be collected. */
  close(): void {
    this.open(NO_BYTES, NO_VIEW, 0, 0);
  }

  private setWindow(u8: Uint8Array, p: number, end: number): void {
    if (this.u8 !== u8) {
      this.u8 = u8;
      this.view = viewOf(u8);
    }
    this.p = this.checked = p;
    this.end = end;
  }

  /** Copies the unread bytes into the internal buffer, so that the caller can reuse the chunk. */
  retain(): void {
    this.updateChecksum(this.p);
    const held = this.end - this.p;
    if (held === 0) {
      if (this.store.length > MAX_IDLE_BYTES) this.store = NO_BYTES;
      this.setWindow(NO_BYTES, 0, 0);
      return;
    }
    if (this.u8 === this.store) return;
    const ahead = this.checked - this.p;
    if (this.store.length < held) this.store = new Uint8Array(Math.max(held, INITIAL_BYTES));
    this.store.set(this.u8.subarray(this.p, this.end));
    this.setWindow(this.store, 0, held);
    this.checked = ahead;
  }

  /**
   * Like `retain`, but also adds the unread bytes to the checksum. A long value is thus checksummed as it arrives,
   * which avoids one long pause when it is complete.
   */
  wait(): void {
    this.updateChecksum(this.end);
    this.retain();
  }

  /** Updates the checksum up to position `to`. */
  updateChecksum(to: number): void {
    if (to <= this.checked) return;
    if (this.checksum) this.crc.update(this.u8, this.view, this.checked, to - this.checked);
    this.checked = to;
  }

  /** Rewinds to `start`, records how many bytes the retry needs, and returns MORE. */
  rewind(start: number): number {
    this.p = start;
    this.wanted = this.needed - start;
    return MORE;
  }

  /** Whether `n` more bytes are available. */
  has(n: number): boolean {
    if (this.p + n <= this.end) return true;
    this.needed = this.p + n;
    return false;
  }

  /** Reads a byte, or returns MORE. */
  byte(): number {
    return this.has(1) ? this.u8[this.p++] : MORE;
  }

  /** Reads a length, or returns MORE or BAD. */
  length(): number {
    const n = this.lengthOrEncoding();
    return n === ENCODED ? BAD : n;
  }

  private lengthOrEncoding(): number {
    if (!this.has(1)) return MORE;
    const { u8, view, p } = this;
    const b = u8[p];
    if (b < 64) {
      this.p = p + 1;
      return b;
    }
    if (b < 128) {
      if (!this.has(2)) return MORE;
      this.p = p + 2;
      return ((b & 63) << 8) | u8[p + 1];
    }
    if (b >= STRING_ENCODING.INT8) {
      this.encoding = b;
      this.p = p + 1;
      return ENCODED;
    }
    if (b === LENGTH_32) {
      if (!this.has(5)) return MORE;
      this.p = p + 5;
      return view.getUint32(p + 1);
    }
    if (b !== LENGTH_64) return BAD;
    if (!this.has(9)) return MORE;
    this.p = p + 9;
    return view.getUint32(p + 1) * TWO_32 + view.getUint32(p + 5);
  }

  /** Reads a length with full 64-bit precision into `high` and `low`. Returns OK, MORE or BAD. */
  length64(): number {
    if (!this.has(1)) return MORE;
    if (this.u8[this.p] !== LENGTH_64) {
      this.high = 0;
      this.low = this.length();
      return Math.min(this.low, OK);
    }
    if (!this.has(9)) return MORE;
    this.high = this.view.getUint32(this.p + 1);
    this.low = this.view.getUint32(this.p + 5);
    this.p += 9;
    return OK;
  }

  /**
   * If the next item is an uncompressed string of at least `minLength` bytes that has not fully arrived, consumes its
   * length prefix and returns the length. Otherwise returns −1 and consumes nothing.
   */
  longString(minLength: number): number {
    const start = this.p;
    const n = this.lengthOrEncoding();
    if (n >= minLength && n <= MAX_STRING && n > this.end - this.p) return n;
    this.p = start;
    return -1;
  }

  /** Reads a string into `out`. Returns OK, MORE or BAD. */
  text(out: RdbString): number {
    const n = this.lengthOrEncoding();
    if (n >= 0) {
      if (n > MAX_STRING) return BAD;
      if (!this.has(n)) return MORE;
      out.set(this.u8, this.view, this.p, n);
      this.p += n;
      return OK;
    }
    if (n !== ENCODED) return n;
    return this.encoding === STRING_ENCODING.LZF ? this.compressed(out) : this.integer(out);
  }

  private integer(out: RdbString): number {
    if (this.encoding > STRING_ENCODING.INT32) return BAD;
    const bytes = 1 << (this.encoding - STRING_ENCODING.INT8);
    if (!this.has(bytes)) return MORE;
    const { view, p } = this;
    if (bytes === 1) out.integer(view.getInt8(p));
    else out.integer(bytes === 2 ? view.getInt16(p, true) : view.getInt32(p, true));
    this.p = p + bytes;
    return OK;
  }

  private compressed(out: RdbString): number {
    const n = this.length();
    if (n < 0) return n;
    const length = this.length();
    if (length < 0) return length;
    if (length > MAX_STRING || length > n * LZF_MAX_RATIO) return BAD;
    if (!this.has(n)) return MORE;
    this.p += n;
    return out.decompress(this.u8, this.p - n, n, length) ? OK : BAD;
  }

  /** Reads a little-endian 64-bit integer. Values beyond 2^53 are rounded. The caller must check `has(8)` first. */
  int64(): number {
    this.p += 8;
    return this.view.getInt32(this.p - 4, true) * TWO_32 + this.view.getUint32(this.p - 8, true);
  }

  double(): number {
    this.p += 8;
    return this.view.getFloat64(this.p - 8, true);
  }
}

export const MODULE_NAME_CHARS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const MODULE_NAME_LENGTH = 9;
const MODULE_ID_BYTES = 9;

/** Reads a module type ID and returns its name (nine characters of six bits each), or MORE. */
export function moduleName(input: RdbInput): string | typeof MORE {
  if (!input.has(MODULE_ID_BYTES)) return MORE;
  let id = input.view.getBigUint64(input.p + 1) >> 10n;
  input.p += MODULE_ID_BYTES;
  let name = '';
  for (let i = 0; i < MODULE_NAME_LENGTH; i++, id >>= 6n) name = MODULE_NAME_CHARS[Number(id & 63n)] + name;
  return name;
}

/** Returns the encoding version in the module type ID that `moduleName` has just read. */
export function moduleVersion(input: RdbInput): number {
  return input.view.getUint16(input.p - 2) & 1023;
}
