/**
 * Writes replies directly into one output buffer that all clients of a server share.
 *
 *   buf  |replies of A|replies of B|+OK\r\n$5\r\nhello\r\n:17\r\n......|
 *                                  ^from                        ^pos
 *
 * The replies before `from` are queued until the end of the event-loop iteration, and node/connections/reply-queue.ts
 * tracks their recipients. The replies to the commands of the current socket read start at `from`. Those commands all
 * run before the next socket read is handled, so a single buffer is enough.
 *
 * Large replies are not copied into ever larger buffers. The full buffer is moved to `spilled` and writing continues in
 * a new one, so a reply has no size limit and needs at most one copy.
 *
 * `resp` is the current client's protocol version. The methods encode for it, so handlers need not check it.
 *
 * HOT path (benchmarks: all). Methods call `reserve` once and then write without bounds checks. A small header is
 * written with a single 32-bit store.
 */
import { copyBytes, copyOf, decimalLength, tryBuffer, viewOf, writeDigits, writeLatin1 } from '../base/bytes.js';
import { type DoubleFormat, doubleFormatOf, MAX_DOUBLE_BYTES } from '../base/double-text.js';
import { errorTextsOf } from '../base/profile-errors.js';
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import type { Slice } from '../base/slice.js';

export const BASE_SIZE = 256 * 1024;
/** Once the current client's replies reach this size, a full buffer is moved to `spilled` instead of being grown. */
const SPILL_FROM = 512 * 1024;
const SPILL_SIZE = 1024 * 1024;

const CRLF16 = 0x0a0d;
const OK_WORD = 0x0d4b4f2b; // "+OK\r", little endian
const NIL_WORD = 0x0d312d24; // "$-1\r"
/** "$0\r\n", ":0\r\n" and "*0\r\n" as little-endian words. Adding `n << 8` replaces the "0" with the digit `n`. */
const BULK_WORD = 0x0a0d3024;
const INT_WORD = 0x0a0d303a;
const ARRAY_WORD = 0x0a0d302a;
const TWO_DIGIT_BULK_WORD = 0x0d303024; // "$00\r"
/** Enough space for the header and the trailing CRLF of any bulk string. */
export const MAX_HEADER_BYTES = 24;
/** Enough space for a scan cursor and the two array headers around it. */
const MAX_SCAN_HEADER_BYTES = 64;

export class ReplyWriter {
  buf: Buffer = Buffer.allocUnsafeSlow(BASE_SIZE);
  view: DataView = viewOf(this.buf);
  pos = 0;
  from = 0;
  /** The current client's protocol version, 2 or 3. */
  resp = 2;
  /**
   * Full buffers that hold the first part of the current client's replies. The rest is in `buf`, starting at `from`.
   */
  private spilled: Buffer[] = [];
  spilledBytes = 0;
  /**
   * Called after a buffer is moved to `spilled`. Returns false if the client's output buffer limit is exceeded, and the
   * writer then discards the client's replies.
   */
  maySpill: (bytes: number) => boolean = () => true;
  /** Called before allocating a large buffer. Returns false if there is no memory for it. */
  canAllocate: (bytes: number) => boolean = () => true;
  /** Called when memory for the current client's replies cannot be allocated. */
  onOutOfMemory: () => void = () => {};
  /** True once the replies exceed the client's limit. A handler that writes many elements may then stop early. */
  isOverLimit = false;
  /** The total number of error replies. The dispatcher compares it before and after a command to detect failure. */
  errorCount = 0;
  /**
   * The length of the payload that `bulk` wrote last. Commands that move an element use it to find the element's bytes
   * in the reply, just before the final CRLF.
   */
  lastBulkLength = 0;
  /** The last error message, for INFO errorstats. */
  lastError = '';
  /** True if `lastError` has already been counted in INFO errorstats. */
  isRepeated = false;
  /**
   * The number of errors in `errorCount` that were forwarded by scripts and have already been counted in INFO
   * errorstats.
   */
  repeatedErrors = 0;
  /** The profile's wording of error texts. */
  errorTexts: ReadonlyMap<string, string> | null;

  constructor(readonly profile: Profile = DEFAULT_PROFILE) {
    this.errorTexts = errorTextsOf(profile);
  }

  /**
   * Ensures space for `n` more bytes, which can then be written without bounds checks. Returns false if `n` is large
   * and memory cannot be allocated. The caller must then skip the write.
   */
  reserve(n: number): boolean {
    return this.pos + n <= this.buf.length || this.grow(n);
  }

  private grow(n: number): boolean {
    const spills = this.pos - this.from >= SPILL_FROM;
    const size = spills ? Math.max(SPILL_SIZE, this.from + n) : Math.max(this.buf.length * 2, this.pos + n);
    const buf = size <= SPILL_SIZE || this.canAllocate(size) ? tryBuffer(size) : null;
    if (buf === null) return this.discardReplies(n);
    if (spills) this.spill(buf);
    else this.moveTo(buf, this.pos);
    return true;
  }

  /** Discards the client's replies. Small writes still succeed afterwards, so that handlers need no error handling. */
  private discardReplies(n: number): boolean {
    this.isOverLimit = true;
    this.dropFrom(0);
    this.onOutOfMemory();
    if (n > BASE_SIZE) return false;
    if (this.pos + n > this.buf.length) this.moveTo(Buffer.allocUnsafeSlow(this.from + BASE_SIZE), this.from);
    return true;
  }

  /** Replaces the buffer with `buf`, copying the first `kept` bytes. */
  private moveTo(buf: Buffer, kept: number): void {
    this.buf.copy(buf, 0, 0, kept);
    this.buf = buf;
    this.view = viewOf(buf);
  }

  private spill(buf: Buffer): void {
    this.spilled.push(this.buf.subarray(this.from, this.pos));
    this.spilledBytes += this.pos - this.from;
    this.moveTo(buf, this.from);
    this.pos = this.from;
    if (this.maySpill(this.spilledBytes)) return;
    this.isOverLimit = true;
    this.dropFrom(0);
  }

  /** Removes and returns all chunks of the current client's replies. The caller then owns the chunks. */
  takeSpilled(): Buffer[] {
    if (this.pos > this.from) {
      this.spilled.push(this.buf.subarray(this.from, this.pos));
      this.moveTo(Buffer.allocUnsafeSlow(Math.max(BASE_SIZE, this.from)), this.from);
      this.pos = this.from;
    }
    const parts = this.spilled;
    this.spilled = [];
    this.spilledBytes = 0;
    return parts;
  }

  /** Switches to a new buffer of the base size. Used when the old buffer has grown or a socket still references it. */
  replaceBuffer(): void {
    this.buf = Buffer.allocUnsafeSlow(BASE_SIZE);
    this.view = viewOf(this.buf);
  }

  ok(): void {
    this.reserve(8);
    this.view.setInt32(this.pos, OK_WORD, true);
    this.buf[this.pos + 4] = 10;
    this.pos += 5;
  }

  /** Writes a null bulk string: `$-1`, or `_` in RESP3. */
  nil(): void {
    if (this.resp === 3) return this.raw('_\r\n');
    this.reserve(8);
    this.view.setInt32(this.pos, NIL_WORD, true);
    this.buf[this.pos + 4] = 10;
    this.pos += 5;
  }

  /** Writes a null array: `*-1`, or `_` in RESP3. */
  nilArray(): void {
    this.raw(this.resp === 3 ? '_\r\n' : '*-1\r\n');
  }

  /** Writes a simple string. Line breaks become spaces, so that an argument cannot inject a reply. */
  simple(text: string): void {
    this.raw('+');
    this.line(text);
  }

  /** Writes an error. The text must start with an error code such as ERR, without the leading '-'. */
  error(text: string): void {
    this.errorCount++;
    this.lastError = text;
    this.raw('-');
    this.line(this.reword(text));
  }

  /** Returns the profile's wording of an error text. */
  reword(text: string): string {
    return this.errorTexts?.get(text) ?? text;
  }

  /** Forwards an error that a script received from a command, without counting it in errorstats again. */
  forwardError(text: string): void {
    const { lastError } = this;
    this.error(text);
    this.lastError = lastError;
    this.isRepeated = true;
    this.repeatedErrors++;
  }

  private line(text: string): void {
    if (!this.reserve(text.length + 2)) return;
    const { buf } = this;
    let p = this.pos;
    for (let i = 0; i < text.length; i++) {
      const c = text.charCodeAt(i);
      buf[p++] = c === 13 || c === 10 ? 32 : c;
    }
    this.pos = p;
    this.crlf();
  }

  /** Writes latin1 text without any framing. */
  raw(text: string): void {
    if (this.reserve(text.length)) this.pos = writeLatin1(this.buf, this.pos, text);
  }

  rawBytes(bytes: Uint8Array): void {
    if (!this.reserve(bytes.length)) return;
    this.buf.set(bytes, this.pos);
    this.pos += bytes.length;
  }

  /** Writes an integer reply. `n` must be a safe integer. */
  integer(n: number): void {
    this.reserve(MAX_HEADER_BYTES);
    if (n >= 0 && n < 10) {
      this.view.setInt32(this.pos, INT_WORD + (n << 8), true);
      this.pos += 4;
      return;
    }
    this.buf[this.pos++] = 58;
    this.pos = writeDigits(this.buf, this.pos, n);
    this.crlf();
  }

  /** Writes an integer that may exceed 2^53. */
  bigInteger(n: bigint): void {
    this.raw(`:${n}\r\n`);
  }

  boolean(yes: boolean): void {
    if (this.resp === 3) this.raw(yes ? '#t\r\n' : '#f\r\n');
    else this.integer(yes ? 1 : 0);
  }

  arrayHeader(n: number): void {
    if (n < 10) {
      this.reserve(8);
      this.view.setInt32(this.pos, ARRAY_WORD + (n << 8), true);
      this.pos += 4;
    } else this.header(42, n);
  }

  /** Starts a map of n pairs: `%n`, or an array of 2n elements in RESP2. */
  mapHeader(n: number): void {
    if (this.resp === 3) this.header(37, n);
    else this.arrayHeader(n * 2);
  }

  setHeader(n: number): void {
    if (this.resp === 3) this.header(126, n);
    else this.arrayHeader(n);
  }

  pushHeader(n: number): void {
    if (this.resp === 3) this.header(62, n);
    else this.arrayHeader(n);
  }

  private header(type: number, n: number): void {
    this.reserve(MAX_HEADER_BYTES);
    this.buf[this.pos++] = type;
    this.pos = writeDigits(this.buf, this.pos, n);
    this.crlf();
  }

  /**
   * Returns the current position, for a reply whose length is not known in advance. Write the elements, then insert the
   * header with `arrayAt`, `mapAt` or `setAt`. The insertion moves the elements once.
   */
  mark(): number {
    return this.spilledBytes + this.pos - this.from;
  }

  arrayAt(mark: number, n: number): void {
    this.headerAt(mark, 42, n);
  }

  mapAt(mark: number, n: number): void {
    if (this.resp === 3) this.headerAt(mark, 37, n);
    else this.headerAt(mark, 42, n * 2);
  }

  setAt(mark: number, n: number): void {
    this.headerAt(mark, this.resp === 3 ? 126 : 42, n);
  }

  /**
   * Turns the raw text written since `mark` into a bulk string, or into a verbatim string in RESP3. In RESP3 the text
   * must already start with `txt:`.
   */
  endVerbatim(mark: number): void {
    if (mark > this.mark()) return;
    const length = this.mark() - mark;
    this.raw('\r\n');
    this.headerAt(mark, this.resp === 3 ? 61 : 36, length);
  }

  /** Turns the `n` elements written since `mark` into the reply of HSCAN, SSCAN or ZSCAN. */
  scanAt(mark: number, cursor: number, n: number): void {
    this.reserve(MAX_SCAN_HEADER_BYTES * 2);
    const start = this.pos;
    this.arrayHeader(2);
    this.bulkInteger(cursor);
    this.arrayHeader(n);
    this.moveToMark(mark, start);
  }

  private headerAt(mark: number, type: number, n: number): void {
    this.reserve(MAX_HEADER_BYTES * 2);
    const start = this.pos;
    this.header(type, n);
    this.moveToMark(mark, start);
  }

  /** Moves the header that was written from `start` on back to `mark`. `buf` must have room for a second copy. */
  private moveToMark(mark: number, start: number): void {
    const { buf, view, pos } = this;
    const size = pos - start;
    this.pos = start;
    if (mark > this.mark()) return; // the elements exceeded the client's limit and were dropped
    if (mark < this.spilledBytes) return this.insertSpilled(mark, copyOf(buf, start, size));
    const at = this.from + mark - this.spilledBytes;
    buf.copyWithin(at + size, at, pos);
    copyBytes(buf, view, at, buf, view, pos, size);
    this.pos = pos;
  }

  private insertSpilled(mark: number, header: Buffer): void {
    const { spilled } = this;
    let i = 0;
    for (; mark >= spilled[i].length; i++) mark -= spilled[i].length;
    const part = spilled[i];
    if (mark === 0) spilled.splice(i, 0, header);
    else spilled.splice(i, 1, part.subarray(0, mark), header, part.subarray(mark));
    this.spilledBytes += header.length;
  }

  /** Returns a copy of the bytes written since `mark`, or null if some of them were spilled or discarded. */
  copyFrom(mark: number): Buffer | null {
    if (this.isOverLimit || mark < this.spilledBytes) return null;
    return copyOf(this.buf, this.from + mark - this.spilledBytes, this.mark() - mark);
  }

  /** Removes the bytes written since `mark` and returns a copy of them. */
  takeFrom(mark: number): Buffer {
    const written = Buffer.concat([...this.spilled, this.buf.subarray(this.from, this.pos)]).subarray(mark);
    this.dropFrom(mark);
    return written;
  }

  /** Discards the bytes written since `mark`. */
  dropFrom(mark: number): void {
    const { spilled } = this;
    if (mark >= this.mark()) return;
    this.pos = this.from + Math.max(0, mark - this.spilledBytes);
    while (mark < this.spilledBytes) {
      const last = spilled.pop() as Buffer;
      const kept = Math.max(0, mark - (this.spilledBytes - last.length));
      if (kept > 0) spilled.push(last.subarray(0, kept));
      this.spilledBytes -= last.length - kept;
    }
  }

  private bulkHeader(n: number): void {
    if (n < 10) {
      this.view.setInt32(this.pos, BULK_WORD + (n << 8), true);
      this.pos += 4;
    } else if (n < 100) {
      const tens = (n / 10) | 0;
      this.view.setInt32(this.pos, TWO_DIGIT_BULK_WORD + (tens << 8) + ((n - tens * 10) << 16), true);
      this.buf[this.pos + 4] = 10;
      this.pos += 5;
    } else {
      this.buf[this.pos++] = 36;
      this.pos = writeDigits(this.buf, this.pos, n);
      this.crlf();
    }
  }

  /** Writes `n` bytes of `src`, starting at `off`, as a bulk string. `sv` is a DataView of `src`. */
  bulk(src: Uint8Array, sv: DataView, off: number, n: number): void {
    this.lastBulkLength = n;
    if (!this.reserve(n + MAX_HEADER_BYTES)) return;
    this.bulkHeader(n);
    const { view, pos } = this;
    copyBytes(this.buf, view, pos, src, sv, off, n);
    view.setInt16(pos + n, CRLF16, true);
    this.pos = pos + n + 2;
  }

  bulkBytes(bytes: Uint8Array): void {
    if (!this.reserve(bytes.length + MAX_HEADER_BYTES)) return;
    this.bulkHeader(bytes.length);
    this.buf.set(bytes, this.pos);
    this.pos += bytes.length;
    this.crlf();
  }

  /** Writes latin1 text as a bulk string. */
  bulkText(text: string): void {
    if (!this.reserve(text.length + MAX_HEADER_BYTES)) return;
    this.bulkHeader(text.length);
    this.raw(text);
    this.crlf();
  }

  /** Writes a safe integer as a bulk string. */
  bulkInteger(n: number): void {
    this.reserve(MAX_HEADER_BYTES * 2);
    this.bulkHeader(decimalLength(n));
    this.pos = writeDigits(this.buf, this.pos, n);
    this.crlf();
  }

  /** Writes a verbatim string (`=15\r\ntxt:…`), or a bulk string in RESP2. `format` has three characters. */
  verbatim(text: string, format = 'txt'): void {
    if (this.resp === 2) return this.bulkText(text);
    this.raw(`=${text.length + 4}\r\n${format}:`);
    this.raw(text);
    this.raw('\r\n');
  }

  /** Writes a double: `,3.5` in RESP3, or a bulk string in RESP2. */
  double(x: number, format: DoubleFormat = doubleFormatOf(this.profile)): void {
    if (this.resp === 3) {
      this.reserve(MAX_HEADER_BYTES + MAX_DOUBLE_BYTES);
      this.buf[this.pos] = 44;
      this.pos = format(this.buf, this.pos + 1, x);
      this.crlf();
    } else if (Number.isSafeInteger(x) && x !== 0) this.bulkInteger(x);
    else this.bulkDouble(x, format);
  }

  /** Writes a double as a bulk string, also in RESP3. */
  bulkDouble(x: number, format: DoubleFormat): void {
    this.reserve(MAX_HEADER_BYTES + MAX_DOUBLE_BYTES);
    const { buf, view } = this;
    // The text goes behind a header with two digits, and moves if its length has only one.
    const at = this.pos + 5;
    const n = format(buf, at, x) - at;
    if (n < 10) {
      view.setInt32(at - 1, view.getInt32(at, true), true);
      view.setInt32(at + 3, view.getInt32(at + 4, true), true);
      buf[at + 7] = buf[at + 8];
    }
    this.bulkHeader(n);
    this.pos += n;
    this.crlf();
  }

  /** Writes a sorted set member followed by its score. */
  scored(member: Slice, score: number): void {
    this.bulk(member.u8, member.view, member.off, member.len);
    this.double(score);
  }

  /** Writes an array of simple strings, as in a HELP reply. */
  lines(texts: readonly string[]): void {
    this.arrayHeader(texts.length);
    for (const text of texts) this.simple(text);
  }

  private crlf(): void {
    this.reserve(2);
    this.view.setInt16(this.pos, CRLF16, true);
    this.pos += 2;
  }
}
