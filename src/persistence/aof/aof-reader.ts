/**
 * An incremental AOF parser. It takes chunks of any size, yields commands, and tracks where the valid prefix ends.
 *
 *   #TS:1700000000\r\n │ *2\r\n$6\r\nSELECT… │ *1\r\n$5\r\nMULTI… │ *3\r\n$3\r\nSET… │ *3\r\n$3
 *                                            ▲ validBeforeMulti            validUpTo ▲ error
 *
 *   const reader = new AofReader(offset);                  0, or the end of an RDB preamble (see `isRdb`)
 *   reader.feed(bytes);
 *   for (let request = reader.next(); request !== null; request = reader.next()) run(request);
 *   if (reader.error !== null) …                           the file is corrupt; `next` keeps returning null
 *   reader.end()                                           at end of file: null, or the error
 *
 * A request is valid until the next call of `next` or `feed`. Commands inside MULTI are returned as they are read, so
 * the caller must queue them, and discard them if `end` reports a missing EXEC. redis-check-aof truncates a bad file to
 * `okUpTo`.
 *
 * The parser is as strict as redis-check-aof, which is stricter than redis-server. A wrong line terminator, a nested
 * MULTI and an EXEC without MULTI are errors. A truncated annotation is also an error, because the next appended
 * command would become part of the annotation.
 *
 * HOT path: runs for every command that is loaded from an AOF.
 */
import { viewOf } from '../../base/bytes.js';
import { Request } from '../../resp/request.js';

/** The two bytes found where CRLF was expected. A missing byte is 0. */
export type BytePair = readonly [number, number];

/** Why an AOF is invalid. Only a `truncated` file could become valid with more bytes. */
export type AofErrorReason =
  | { readonly why: 'truncated'; readonly missing: 'annotation' | 'exec' }
  | { readonly why: 'truncated'; readonly missing: 'line'; readonly found: BytePair | null }
  | { readonly why: 'truncated'; readonly missing: 'bytes'; readonly expected: number; readonly got: number }
  | { readonly why: 'no-record'; readonly found: number }
  | { readonly why: 'wrong-prefix'; readonly found: number }
  | { readonly why: 'no-line-end'; readonly found: BytePair }
  | { readonly why: 'wrong-count' | 'wrong-length'; readonly stated: number }
  | { readonly why: 'nested-multi' | 'stray-exec' };

/** An error, together with the file offset (`at`) of the line or argument that is invalid or incomplete. */
export type AofError = AofErrorReason & { readonly at: number };

/** Called for each annotation. `text` excludes the line feed, and `at` is the annotation's file offset. */
export type OnAnnotation = (text: string, at: number) => void;

const CR = 13;
const LF = 10;
const HASH = 35;
const DOLLAR = 36;
const STAR = 42;
const MINUS = 45;
const ZERO = 48;
const NINE = 57;
/** Redis reads annotations into a 1024-byte buffer and treats the rest of a longer one as the next line. */
const MAX_ANNOTATION = 1023;
/** Maximum length of a count or length line. A longer number would be out of range anyway. */
const MAX_NUMBER_LINE = 127;
const MAX_COUNT = 0x7fffffff;
/** Maximum buffer size. A request stores the offsets of its arguments as 32-bit integers. */
const MAX_BUFFER = 0x7fff0000;
/**
 * The size of the longest command that is certain to load. The buffer must also hold the rest of the chunk in which the
 * command ends. One argument may take up the whole command, because an RDB can bring values that no client could send.
 */
export const MAX_COMMAND_BYTES = MAX_BUFFER - (1 << 20);
const INITIAL_BYTES = 1 << 14;
/** Padding after the data, because hashing a key may read one word past its end. */
const PADDING = 8;
/** The signatures of Redis and Valkey RDB files. */
const RDB_SIGNATURES = [Buffer.from('REDIS'), Buffer.from('VALKE')] as const;

/** Special return values of `readNumber`: MORE if the line is incomplete, BAD if it is invalid. */
const MORE = -2147483648;
const BAD = -2147483647;
/** The value of the `bulk` field while no bulk string is being read. */
const NONE = -1;

/**
 * Returns true if a file starts with an RDB signature. `head` must contain at least the first five bytes of the file.
 */
export function isRdb(head: Uint8Array): boolean {
  return RDB_SIGNATURES.some((start) => start.equals(head.subarray(0, start.length)));
}

export class AofReader {
  error: AofError | null = null;
  /** The offset after the last complete command, even inside a transaction. */
  validUpTo: number;
  /** The current line number. As in redis-check-aof, annotations are not counted. */
  lineNumber = 1;
  isInMulti = false;
  onAnnotation: OnAnnotation | null = null;

  private buf: Buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  private readonly request = new Request(this.buf, viewOf(this.buf));
  /** The file offset of the first byte in the buffer. */
  private origin: number;
  private pos = 0;
  private filled = 0;
  /** The buffer position at which the current command or annotation starts. */
  private begin = 0;
  private argsLeft = 0;
  private bulk = NONE;
  /** The offset after the last annotation or command outside a transaction. */
  private okOffset: number;
  private beforeMulti: number;
  /** The offset of the last argument or annotation, which redis-check-aof reports when EXEC is missing. */
  private lastReadAt: number;

  constructor(offset: number) {
    this.origin = this.validUpTo = this.okOffset = this.beforeMulti = this.lastReadAt = offset;
  }

  /**
   * The offset after the last complete command that is not part of an unfinished transaction. If the file is
   * incomplete, the server truncates it to this offset.
   */
  get validBeforeMulti(): number {
    return this.isInMulti ? this.beforeMulti : this.validUpTo;
  }

  /** The end of the valid prefix, including trailing annotations (ok_up_to in redis-check-aof). */
  get okUpTo(): number {
    return this.okOffset;
  }

  /** Copies the next chunk into the buffer. Call `next` until it returns null before feeding again. */
  feed(bytes: Uint8Array): void {
    if (this.error !== null) return;
    const start = this.begin;
    const held = this.filled - start;
    const need = held + bytes.length;
    if (need > MAX_BUFFER) return void this.fail(start, { why: 'wrong-length', stated: need });
    if (need + PADDING > this.buf.length) this.grow(need + PADDING);
    else if (start > 0) this.buf.copyWithin(0, start, this.filled);
    this.buf.set(bytes, held);
    if (start > 0) this.shift(start);
    this.filled = need;
  }

  private shift(by: number): void {
    const { request } = this;
    for (let i = 0; i < request.argc; i++) request.off[i] -= by;
    this.origin += by;
    this.pos -= by;
    this.begin = 0;
  }

  private grow(need: number): void {
    const { request } = this;
    const grown = Buffer.allocUnsafeSlow(Math.min(Math.max(need, this.buf.length * 2), MAX_BUFFER));
    this.buf.copy(grown, 0, this.begin, this.filled);
    request.buf = this.buf = grown;
    request.view = viewOf(grown);
  }

  /** Returns the next complete command, or null if more bytes are needed or the file is corrupt. */
  next(): Request | null {
    const { request, buf } = this;
    if (this.error !== null) return null;
    while (this.argsLeft === 0) {
      this.begin = this.pos;
      request.restart();
      if (this.pos >= this.filled) return null;
      const first = buf[this.pos];
      if (first === HASH) {
        if (!this.readAnnotation()) return null;
        continue;
      }
      if (first !== STAR) return this.fail(this.pos, { why: 'no-record', found: first });
      const count = this.readNumber();
      if (count === MORE || count === BAD) return null;
      if (count < 1 || count > MAX_COUNT) return this.fail(this.begin, { why: 'wrong-count', stated: count });
      this.argsLeft = count;
    }
    return this.readArguments() ? this.complete() : null;
  }

  private complete(): Request | null {
    const { request } = this;
    const at = this.origin + this.pos;
    const n = request.len[0];
    if (n === 5 && request.is(0, 'multi')) {
      if (this.isInMulti) return this.fail(request.off[0], { why: 'nested-multi' });
      this.isInMulti = true;
      this.beforeMulti = this.validUpTo;
    } else if (n === 4 && request.is(0, 'exec')) {
      if (!this.isInMulti) return this.fail(request.off[0], { why: 'stray-exec' });
      this.isInMulti = false;
    }
    this.lastReadAt = this.origin + request.off[request.argc - 1];
    this.validUpTo = at;
    if (!this.isInMulti) this.okOffset = at;
    this.begin = this.pos;
    return request;
  }

  /** Returns true once all arguments of the command have been read. */
  private readArguments(): boolean {
    const { request, buf, filled: end } = this;
    while (this.argsLeft > 0) {
      if (this.bulk === NONE) {
        if (this.pos >= end) return false;
        if (buf[this.pos] !== DOLLAR) {
          this.fail(this.pos, { why: 'wrong-prefix', found: buf[this.pos] });
          return false;
        }
        const at = this.pos;
        const n = this.readNumber();
        if (n === MORE || n === BAD) return false;
        if (n < 0 || n > MAX_BUFFER) {
          this.fail(at, { why: 'wrong-length', stated: n });
          return false;
        }
        this.bulk = n;
      }
      const stop = this.pos + this.bulk;
      if (stop + 2 > end) return false;
      if (buf[stop] !== CR || buf[stop + 1] !== LF) {
        this.fail(this.pos, { why: 'no-line-end', found: [buf[stop], buf[stop + 1]] });
        return false;
      }
      request.push(this.pos, this.bulk);
      this.pos = stop + 2;
      this.bulk = NONE;
      this.argsLeft--;
      this.lineNumber++;
    }
    return true;
  }

  /**
   * Parses the line `<prefix><number>\r\n` at `pos` and advances past it. Returns the number, MORE, or BAD with `error`
   * set.
   */
  private readNumber(): number {
    const { buf, filled: end, pos } = this;
    const limit = Math.min(end, pos + MAX_NUMBER_LINE);
    let p = pos + 1;
    const isNegative = p < limit && buf[p] === MINUS;
    if (isNegative) p++;
    let n = 0;
    for (; p < limit && buf[p] >= ZERO && buf[p] <= NINE; p++) n = n * 10 + buf[p] - ZERO;
    if (p + 1 >= end) return MORE;
    if (p === limit || buf[p] !== CR || buf[p + 1] !== LF) {
      // Redis stops reading a line at LF
      this.fail(pos, { why: 'no-line-end', found: [buf[p], buf[p] === LF ? 0 : buf[p + 1]] });
      return BAD;
    }
    this.pos = p + 2;
    this.lineNumber++;
    // A negative number is clamped so that it cannot be mistaken for MORE or BAD. Both callers reject negative numbers.
    return isNegative ? Math.max(-n, -MAX_BUFFER) : n;
  }

  /** Skips an annotation. Returns false if it is incomplete. */
  private readAnnotation(): boolean {
    const { buf, pos } = this;
    const limit = Math.min(this.filled, pos + MAX_ANNOTATION);
    let p = pos;
    while (p < limit && buf[p] !== LF) p++;
    if (p === this.filled && p - pos < MAX_ANNOTATION) return false;
    this.pos = p < limit ? p + 1 : p;
    const at = (this.lastReadAt = this.origin + pos);
    if (!this.isInMulti) this.okOffset = this.origin + this.pos;
    this.onAnnotation?.(buf.toString('latin1', pos, p), at);
    return true;
  }

  private fail(position: number, error: AofErrorReason): null {
    this.error = { ...error, at: this.origin + position };
    return null;
  }

  /** Signals the end of the file. Returns null if the file is complete, otherwise the error. */
  end(): AofError | null {
    const { begin, pos, filled: end, bulk } = this;
    if (this.error !== null) return this.error;
    if (begin < end && this.buf[begin] === HASH) this.fail(begin, { why: 'truncated', missing: 'annotation' });
    else if (bulk !== NONE) this.fail(pos, { why: 'truncated', missing: 'bytes', expected: bulk + 2, got: end - pos });
    else if (begin < end) this.endInLine(pos);
    else if (this.isInMulti) this.fail(this.lastReadAt - this.origin, { why: 'truncated', missing: 'exec' });
    return this.error;
  }

  private endInLine(at: number): void {
    const last = this.buf[this.filled - 1];
    if (at === this.filled) this.fail(at, { why: 'truncated', missing: 'line', found: null });
    else if (last === CR) this.fail(at, { why: 'truncated', missing: 'line', found: [CR, 0] });
    else if (at === this.filled - 1 || isNumberChar(last))
      this.fail(at, { why: 'truncated', missing: 'line', found: [0, 0] });
    else this.fail(at, { why: 'no-line-end', found: [last, 0] });
  }
}

function isNumberChar(byte: number): boolean {
  return byte === MINUS || (byte >= ZERO && byte <= NINE);
}
