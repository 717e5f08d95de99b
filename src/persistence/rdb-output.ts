/**
 * The output buffer of the RDB writer. It grows as needed and encodes lengths and strings.
 *
 *   │ already taken │ pending: returned by the next `take` │ free │
 *
 * The checksum is updated in bulk when the pending bytes are taken, which is faster than updating it on each write.
 *
 * HOT path. Variables: `u8` and `view` are two views of the buffer, and `end` is the write position. `reserve` may
 * replace the buffer.
 */
import { copyBytes, viewOf } from '../base/bytes.js';
import { Crc64 } from '../base/crc64.js';
import { LzfCompressor, lzfKernelFor } from '../base/lzf.js';
import { parseInteger } from '../base/numbers.js';
import type { Slice } from '../base/slice.js';
import { INTSET_HEADER } from '../keyspace/types/structures/intset.js';
import { LISTPACK_FRAME, LISTPACK_HEADER, writeListpackHeader } from '../keyspace/types/structures/listpack.js';
import { COMPRESS_ABOVE, COMPRESS_GAIN, INTEGER_CHARS, LENGTH_32, LENGTH_64, STRING_ENCODING } from './rdb-layout.js';
import { RDB_FORMATS, type RdbFormat } from './versions/formats.js';

const NO_BYTES = new Uint8Array(0);
const INITIAL_BYTES = 1 << 16;
/** When the buffer has grown beyond this size, it is handed over to the caller and replaced with a small one. */
const MAX_IDLE_BYTES = 1 << 20;
const TWO_14 = 1 << 14;
const TWO_32 = 0x100000000;
/** The maximum size of a string header: an encoding byte and two lengths. */
const MAX_HEADER_BYTES = 19;

export interface OutputOptions {
  /** If true, strings are compressed with LZF (the rdbcompression directive). */
  readonly compress: boolean;
  /** If true, a CRC64 checksum is computed (the rdbchecksum directive). */
  readonly checksum: boolean;
}

export class RdbOutput {
  readonly crc = new Crc64();
  /** False while a client is waiting for the output, because compression makes writing ten times slower. */
  mayCompress = true;
  /** Programs compare DUMP payloads, so those need liblzf's exact output. A file may use a faster compressor. */
  matchesLiblzf = true;
  format: RdbFormat = RDB_FORMATS[10];
  /** Called before a value is written that sextet could not read back. */
  onUnloadable: ((reason: string) => void) | null = null;
  private u8 = new Uint8Array(INITIAL_BYTES);
  private view = viewOf(this.u8);
  private end = 0;
  /** The position up to which the buffer has been added to the checksum. */
  private summed = 0;
  /** Scratch space for adding the header and terminator to a listpack or intset. */
  private framed = NO_BYTES;
  private framedView = viewOf(NO_BYTES);
  private readonly lzf = new LzfCompressor();
  private lzfInputBytes = 0;

  constructor(private readonly options: OutputOptions) {}

  get pendingBytes(): number {
    return this.end;
  }

  /** Returns the pending bytes: a copy, or the buffer itself if it is too large to reuse. */
  take(): Uint8Array {
    const lent = this.lend();
    return lent.buffer === this.u8.buffer ? lent.slice() : lent;
  }

  /** Returns the pending bytes without a copy. They are valid until the next write. */
  lend(): Uint8Array {
    this.updateChecksum();
    const { end, u8 } = this;
    this.end = this.summed = 0;
    if (u8.length > MAX_IDLE_BYTES) this.grow(INITIAL_BYTES);
    return u8.subarray(0, end);
  }

  private updateChecksum(): void {
    if (this.options.checksum) this.crc.update(this.u8, this.view, this.summed, this.end - this.summed);
    this.summed = this.end;
  }

  private reserve(n: number): void {
    if (this.end + n > this.u8.length) this.grow(Math.max(this.end + n, this.u8.length * 2));
  }

  private grow(bytes: number): void {
    const fresh = new Uint8Array(bytes);
    fresh.set(this.u8.subarray(0, this.end));
    this.u8 = fresh;
    this.view = viewOf(fresh);
  }

  // ── single fields ─────────────────────────────────────────────────────────

  byte(b: number): void {
    this.reserve(1);
    this.u8[this.end++] = b;
  }

  length(n: number): void {
    this.reserve(MAX_HEADER_BYTES);
    this.putLength(n);
  }

  /** Writes a length into space that has already been reserved. */
  private putLength(n: number): void {
    if (n < 64) this.u8[this.end++] = n;
    else if (n < TWO_14) {
      this.u8[this.end++] = 0x40 | (n >> 8);
      this.u8[this.end++] = n & 255;
    } else if (n < TWO_32) {
      this.u8[this.end] = LENGTH_32;
      this.view.setUint32(this.end + 1, n);
      this.end += 5;
    } else {
      this.u8[this.end] = LENGTH_64;
      this.view.setUint32(this.end + 1, Math.floor(n / TWO_32));
      this.view.setUint32(this.end + 5, n % TWO_32);
      this.end += 9;
    }
  }

  /** Writes a length with full 64-bit precision, given as two 32-bit halves. */
  length64(high: number, low: number): void {
    if (high === 0) return this.length(low);
    this.reserve(MAX_HEADER_BYTES);
    this.u8[this.end] = LENGTH_64;
    this.view.setUint32(this.end + 1, high);
    this.view.setUint32(this.end + 5, low);
    this.end += 9;
  }

  /** Writes a timestamp or another integer below 2^53 as 64 bits, little endian. */
  int64(n: number): void {
    this.bits64(Math.floor(n / TWO_32), n | 0);
  }

  bits64(high: number, low: number): void {
    this.reserve(8);
    this.view.setInt32(this.end, low, true);
    this.view.setInt32(this.end + 4, high, true);
    this.end += 8;
  }

  double(x: number): void {
    this.reserve(8);
    this.view.setFloat64(this.end, x, true);
    this.end += 8;
  }

  /** Writes bytes without a length prefix. */
  raw(u8: Uint8Array, view: DataView, off: number, n: number): void {
    this.reserve(n);
    copyBytes(this.u8, this.view, this.end, u8, view, off, n);
    this.end += n;
  }

  /** Writes the CRC64 of all bytes so far, or zeros if checksums are disabled. */
  checksum(): void {
    this.updateChecksum();
    this.reserve(8);
    if (this.options.checksum) this.crc.write(this.view, this.end);
    else this.view.setFloat64(this.end, 0);
    this.end += 8;
    this.summed = this.end; // the checksum does not cover itself
  }

  // ── strings ───────────────────────────────────────────────────────────────

  latin1(text: string): void {
    const bytes = Buffer.from(text, 'latin1');
    this.string(bytes, viewOf(bytes), 0, bytes.length);
  }

  slice(slice: Slice): void {
    this.string(slice.u8, slice.view, slice.off, slice.len);
  }

  /** Writes a string in its shortest encoding: integer, LZF or raw. */
  string(u8: Uint8Array, view: DataView, off: number, n: number): void {
    this.reserve(n + MAX_HEADER_BYTES);
    if (n <= INTEGER_CHARS && this.putInteger(parseInteger(u8, off, n))) return;
    if (n > COMPRESS_ABOVE && this.compressed(u8, view, off, n, n - COMPRESS_GAIN)) return;
    this.putLength(n);
    copyBytes(this.u8, this.view, this.end, u8, view, off, n);
    this.end += n;
  }

  /** Writes `n` in the integer encoding. Returns false and writes nothing if `n` is not a 32-bit integer. */
  private putInteger(n: number): boolean {
    const { u8, view, end } = this;
    if ((n | 0) !== n) return false;
    if (n >= -128 && n <= 127) {
      u8[end] = STRING_ENCODING.INT8;
      u8[end + 1] = n;
      this.end = end + 2;
    } else if (n >= -32_768 && n <= 32_767) {
      u8[end] = STRING_ENCODING.INT16;
      view.setInt16(end + 1, n, true);
      this.end = end + 3;
    } else {
      u8[end] = STRING_ENCODING.INT32;
      view.setInt32(end + 1, n, true);
      this.end = end + 5;
    }
    return true;
  }

  /** Writes a string in the LZF encoding. Returns false and writes nothing if that is off or exceeds `maxBytes`. */
  compressed(u8: Uint8Array, view: DataView, off: number, n: number, maxBytes: number): boolean {
    if (!this.mayCompress || !this.options.compress) return false;
    this.lzfInputBytes += n;
    const lzf = this.matchesLiblzf ? this.lzf : (lzfKernelFor(n, this.lzfInputBytes) ?? this.lzf);
    const compressed = lzf.compress(u8, view, off, n, maxBytes);
    if (compressed === 0) return false;
    this.reserve(compressed + MAX_HEADER_BYTES);
    this.u8[this.end++] = STRING_ENCODING.LZF;
    this.putLength(compressed);
    this.putLength(n);
    copyBytes(this.u8, this.view, this.end, lzf.out, lzf.outView, 0, compressed);
    this.end += compressed;
    return true;
  }

  /**
   * Adds a listpack header and terminator to `entries`, which holds `count` entries, and writes the result as a string.
   */
  listpack(entries: Slice, count: number): void {
    const n = entries.len;
    this.frame(n + LISTPACK_FRAME);
    writeListpackHeader(this.framed, this.framedView, n, count);
    copyBytes(this.framed, this.framedView, LISTPACK_HEADER, entries.u8, entries.view, entries.off, n);
    this.string(this.framed, this.framedView, 0, n + LISTPACK_FRAME);
  }

  /** Adds an intset header to `integers`, which are `width` bytes each, and writes the result as a string. */
  intset(integers: Slice, width: number): void {
    const n = integers.len;
    this.frame(n + INTSET_HEADER);
    this.framedView.setUint32(0, width, true);
    this.framedView.setUint32(4, n / width, true);
    copyBytes(this.framed, this.framedView, INTSET_HEADER, integers.u8, integers.view, integers.off, n);
    this.string(this.framed, this.framedView, 0, n + INTSET_HEADER);
  }

  private frame(n: number): void {
    if (n <= this.framed.length && this.framed.length <= MAX_IDLE_BYTES) return;
    this.framed = new Uint8Array(Math.max(n, INITIAL_BYTES));
    this.framedView = viewOf(this.framed);
  }
}
