/**
 * Parses requests in place, from chunks of any size, without allocating per command.
 *
 *   shared read buffer   *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nhello\r\n*2\r\n$3...
 *                        ^commandStart ^off[0]     ^off[1]   ^off[2]     ^pos      end^
 *
 * Up to BATCH pipelined commands are parsed before the first one runs, so that their keys can be prefetched with
 * overlapping cache misses. If a request cannot run yet, it and the requests after it are parsed again later. An inline
 * request cannot be parsed twice, because it is decoded in place. It therefore forms its own batch, and the parser
 * keeps the decoded result.
 *
 * All clients share one parser on the shared read buffer. When a command spans two socket reads, its client gets a
 * private parser and buffer (`carryOver`). That parser keeps its state between socket reads, so a huge command that
 * arrives in many chunks is never parsed from the start again.
 *
 * HOT path (benchmarks: all). The parser never throws on invalid input. Limits and error messages match Redis 7.0.15.
 * As in Redis, a line ends at its first CR or LF, and a NUL byte stops the search for the line ending.
 * Redis skips the byte after a CR and the two bytes after an argument. Valkey checks them.
 */
import { viewOf } from '../base/bytes.js';
import { parseInlineArguments } from './inline.js';
import { Request } from './request.js';
import { BufferPool, pooledSize } from './buffer-pool.js';

export const NEED_MORE = 0;
export const COMMAND = 1;
export const PROTOCOL_ERROR = -1;

const CR = 13;
const LF = 10;
const DOLLAR = 36;
const MINUS = 45;
const STAR = 42;
const ZERO = 48;
/** The maximum line length: Redis' PROTO_INLINE_MAX_SIZE. */
const LINE_MAX = 64 * 1024;
const MULTIBULK_MAX = 0x7fffffff;
/** The maximum argument count and the maximum argument size in bytes for an unauthenticated client. */
const MAX_UNAUTHENTICATED_ARGS = 10;
const MAX_UNAUTHENTICATED_BULK = 16384;
/** A parser status that ends the batch because the next request is inline and needs a batch of its own. */
const ANOTHER_BATCH = 2;
/** Special results of `parseCount`: more input is needed, or the number is invalid. */
const COUNT_MORE = -2147483648;
const COUNT_BAD = -2147483647;
/**
 * The maximum length of a bulk string. It is half the maximum buffer size, which leaves space for the rest of the
 * command.
 */
export const BULK_MAX = 0x3fffffff;
/** Request offsets are 32-bit integers, so a buffer cannot be longer than this, regardless of the configuration. */
export const PRIVATE_MAX = 0x7fff0000;
/** The decimal digits of the smallest 64-bit integer, -2^63, without the sign. */
const LOWEST = Buffer.from('9223372036854775808');
/**
 * `PRIVATE_MIN` is a private buffer's initial size. `GROW_MAX` limits the spare capacity that is added when the buffer
 * grows for a command with many small arguments.
 */
const PRIVATE_MIN = 16 * 1024;
const GROW_MAX = 64 << 20;
/** Extra bytes allocated after a large value for trailing options, such as `EX 60` in SET. */
const TRAILING_BYTES = 256;

const INVALID_CRLF = 'invalid CRLF in request';

export const BATCH = 64;

/** The configured request limits. They are read for each bulk string, so CONFIG SET applies immediately. */
export interface RequestLimits {
  readonly protoMaxBulkLen: number;
  /** Default: the syntax of Redis. */
  readonly profile?: { readonly valkeyRequests: boolean };
}

export class RequestParser {
  /** The commands parsed by `batch`, followed by the incomplete command, if there is one. */
  readonly reqs: Request[] = [];
  status = NEED_MORE;
  /** The last protocol error message, in Redis' wording. */
  error = '';
  unauthenticated = false;
  private pos = 0;
  private end = 0;
  private commandStart = 0;
  private argsLeft = 0;
  private bulkLen = -1; // the length of the incomplete bulk string, or -1
  private scanned = 0; // offset at which the search for an inline request's LF resumes
  private filled = 0; // number of commands parsed in the last batch
  private inline = false; // true if the last request parsed was inline
  private kept = false; // true if reqs[0] holds an inline request that was rewound
  private req: Request; // the request being parsed
  private readonly isValkey: boolean;

  constructor(
    private buf: Buffer,
    private readonly limits: RequestLimits,
    private readonly pool = new BufferPool(),
  ) {
    this.isValkey = limits.profile?.valkeyRequests ?? false;
    this.req = new Request(buf, viewOf(buf));
    this.reqs.push(this.req);
  }

  /** Starts parsing `length` new bytes at the start of the buffer. */
  feed(length: number): void {
    this.pos = this.commandStart = 0;
    this.end = length;
  }

  /**
   * Parses up to `BATCH` commands into `reqs` and returns the count. Sets `status` to the reason why parsing stopped.
   */
  batch(): number {
    const reqs = this.reqs;
    if (this.kept) {
      this.kept = false;
      this.status = COMMAND;
      return (this.filled = 1);
    }
    if (this.argsLeft > 0) {
      const partial = reqs[this.filled];
      reqs[this.filled] = reqs[0];
      reqs[0] = partial;
    }
    const max = this.unauthenticated ? 1 : BATCH;
    let n = 0;
    let status = COMMAND;
    while (n < max) {
      if (n === reqs.length) reqs.push(new Request(this.buf, this.req.view));
      this.req = reqs[n];
      this.filled = n;
      status = this.next();
      if (status !== COMMAND) break;
      n++;
      if (this.inline) break;
    }
    this.filled = n;
    this.status = status === ANOTHER_BATCH ? COMMAND : status;
    return n;
  }

  /** Rewinds the parser to `reqs[k]`, so that the next batch starts with that request. */
  rewind(k: number): void {
    if (k < this.filled && this.inline) this.kept = true;
    else if (k < this.filled) this.pos = this.commandStart = this.reqs[k].start;
    else if (this.status === COMMAND) this.commandStart = this.pos;
    else this.pos = this.commandStart;
    this.argsLeft = this.filled = this.scanned = 0;
    this.bulkLen = -1;
    this.status = NEED_MORE;
    this.error = '';
  }

  /** True if the last batch was an inline request. */
  get isInline(): boolean {
    return this.inline && this.filled > 0;
  }

  /** Returns the number of buffered bytes that follow the command `reqs[k]`. */
  bytesAfter(k: number): number {
    if (k + 1 < this.filled) return this.end - this.reqs[k + 1].start;
    return this.end - (this.argsLeft > 0 ? this.commandStart : this.pos);
  }

  /** Parses one request into `req`. Returns COMMAND, NEED_MORE, ANOTHER_BATCH or PROTOCOL_ERROR. */
  private next(): number {
    const buf = this.buf,
      req = this.req;
    while (this.argsLeft === 0) {
      this.commandStart = this.pos;
      if (this.pos >= this.end) return NEED_MORE;
      req.restart();
      req.start = this.pos;
      this.inline = false;
      if (buf[this.pos] !== STAR) {
        if (this.filled > 0) return ANOTHER_BATCH;
        this.inline = true;
        const status = this.parseInline();
        if (status !== COMMAND || req.argc > 0) return status;
        continue;
      }
      // Fast path: "*<digit>\r\n".
      const d = buf[this.pos + 1] - ZERO;
      if (d > 0 && d <= 9 && buf[this.pos + 2] === CR && this.pos + 4 <= this.end) {
        if (this.isValkey && buf[this.pos + 3] !== LF) return this.fail(INVALID_CRLF);
        this.pos += 4;
        this.argsLeft = d;
        break;
      }
      const n = this.parseCount('mbulk');
      if (n === COUNT_MORE) return this.error === '' ? NEED_MORE : PROTOCOL_ERROR;
      if (n === COUNT_BAD || n > MULTIBULK_MAX) return this.fail('invalid multibulk length');
      if (n > MAX_UNAUTHENTICATED_ARGS && this.unauthenticated) return this.fail('unauthenticated multibulk length');
      if (n > 0) this.argsLeft = n;
    }
    return this.parseBulks();
  }

  private parseBulks(): number {
    const buf = this.buf,
      req = this.req,
      end = this.end;
    while (this.argsLeft > 0) {
      let n = this.bulkLen;
      if (n < 0) {
        const p = this.pos;
        // Fast path: "$<digit>\r\n" and "$<digit><digit>\r\n".
        const d = buf[p + 1] - ZERO,
          e = buf[p + 2];
        if (p + 5 <= end && buf[p] === DOLLAR && d >= 0 && d <= 9 && e === CR) {
          n = d;
          this.pos = p + 4;
        } else if (p + 5 <= end && buf[p] === DOLLAR && d > 0 && d <= 9 && e >= ZERO && e <= 57 && buf[p + 3] === CR) {
          n = d * 10 + e - ZERO;
          this.pos = p + 5;
        } else {
          if (p >= end) return NEED_MORE;
          n = this.parseCount('bulk');
          if (n === COUNT_MORE) return this.error === '' ? NEED_MORE : PROTOCOL_ERROR;
          if (n < 0 || n > this.limits.protoMaxBulkLen || n > BULK_MAX) return this.fail('invalid bulk length');
          if (n > MAX_UNAUTHENTICATED_BULK && this.unauthenticated) return this.fail('unauthenticated bulk length');
        }
        if (this.isValkey && buf[this.pos - 1] !== LF) return this.fail(INVALID_CRLF);
      }
      if (this.pos + n + 2 > end) {
        this.bulkLen = n;
        return NEED_MORE;
      }
      if (this.isValkey && (buf[this.pos + n] !== CR || buf[this.pos + n + 1] !== LF)) return this.fail(INVALID_CRLF);
      this.bulkLen = -1;
      req.push(this.pos, n);
      this.pos += n + 2;
      this.argsLeft--;
    }
    return COMMAND;
  }

  /** Parses an array or bulk string header at `pos`, such as "*3\r\n", and returns its number. */
  private parseCount(what: string): number {
    const buf = this.buf,
      end = this.end;
    const limit = Math.min(end, this.pos + LINE_MAX + 1);
    let p = this.pos;
    while (p < limit && buf[p] !== CR && buf[p] !== 0) p++;
    if (p >= limit || buf[p] === 0) {
      if (end - this.pos > LINE_MAX) this.fail(`too big ${what} count string`);
      return COUNT_MORE;
    }
    if (p + 1 >= end) return COUNT_MORE;
    if (what === 'bulk' && buf[this.pos] !== DOLLAR) {
      this.fail(`expected '$', got '${String.fromCharCode(buf[this.pos])}'`);
      return COUNT_MORE;
    }
    if (this.isValkey && buf[p + 1] !== LF) {
      this.fail(INVALID_CRLF);
      return COUNT_MORE;
    }
    const n = countOf(buf, this.pos + 1, p);
    if (n !== COUNT_BAD) this.pos = p + 2;
    return n;
  }

  /** Parses an inline request in place, with Redis' quoting rules. */
  private parseInline(): number {
    const buf = this.buf;
    const limit = Math.min(this.end, this.pos + LINE_MAX + 1);
    let nl = Math.max(this.pos, this.scanned);
    while (nl < limit && buf[nl] !== LF && buf[nl] !== 0) nl++;
    if (nl >= limit || buf[nl] === 0) {
      this.scanned = nl;
      if (this.end - this.pos > LINE_MAX) return this.fail('too big inline request');
      return NEED_MORE;
    }
    this.scanned = 0;
    const start = this.pos;
    const stop = nl > start && buf[nl - 1] === CR ? nl - 1 : nl;
    this.pos = nl + 1;
    if (parseInlineArguments(buf, start, stop, this.req, this.isValkey)) return COMMAND;
    this.pos = start;
    return this.fail('unbalanced quotes in request');
  }

  private fail(text: string): number {
    this.error = text;
    return PROTOCOL_ERROR;
  }

  /** Discards all state, for example after a protocol error. */
  reset(): void {
    this.argsLeft = this.pos = this.end = this.commandStart = this.scanned = 0;
    this.bulkLen = -1;
    this.filled = 0;
    this.kept = false;
    this.error = '';
  }

  /** The number of buffered bytes from the start of the current command. */
  get pendingBytes(): number {
    return this.end - this.commandStart;
  }

  /** The number of bytes not yet parsed into arguments. This corresponds to Redis' query buffer length. */
  get unparsedBytes(): number {
    return this.end - this.pos;
  }

  /** The size of the arguments that have arrived for a request that is not complete. */
  get partialArgumentBytes(): number {
    return this.argsLeft > 0 ? this.req.totalBytes() : 0;
  }

  /** Returns a copy of up to `max` unparsed bytes. */
  unparsed(max: number): Buffer {
    return Buffer.from(this.buf.subarray(this.pos, Math.min(this.end, this.pos + max)));
  }

  /** The bytes that a private parser holds. The next `append` keeps only the last `pendingBytes` of them. */
  get buffered(): Buffer {
    return this.buf.subarray(0, this.end);
  }

  /** The size of the buffer in bytes. */
  get capacity(): number {
    return this.buf.length;
  }

  /** The bytes by which the buffer has yet to grow for an argument whose length has been declared. */
  get missingCapacity(): number {
    const missing = this.awaitedBytes - this.buf.length;
    return missing > 0 ? missing + TRAILING_BYTES : 0;
  }

  /** The size of the current command up to the end of the argument that is arriving, or 0. */
  private get awaitedBytes(): number {
    return this.bulkLen >= 0 ? this.pos - this.commandStart + this.bulkLen + 2 : 0;
  }

  get idle(): boolean {
    return this.argsLeft === 0 && this.pos >= this.end && !this.kept;
  }

  /** Moves the incomplete command into a new private parser and resets this one. */
  carryOver(): RequestParser {
    const rest = this.end - this.commandStart;
    const buf = this.pool.take(Math.max(PRIVATE_MIN, rest * 2));
    this.buf.copy(buf, 0, this.commandStart, this.end);
    const p = new RequestParser(buf, this.limits, this.pool);
    p.unauthenticated = this.unauthenticated;
    p.argsLeft = this.argsLeft;
    p.bulkLen = this.bulkLen;
    p.pos = this.pos - this.commandStart;
    p.scanned = Math.max(0, this.scanned - this.commandStart);
    p.end = rest;
    p.kept = p.inline = this.kept;
    if (this.argsLeft > 0 || this.kept)
      for (let i = 0; i < this.req.argc; i++) p.req.push(this.req.off[i] - this.commandStart, this.req.len[i]);
    this.reset();
    return p;
  }

  /**
   * Appends newly received bytes to a private parser's buffer and discards the completed commands. Returns false if the
   * buffer would be too large.
   */
  append(src: Buffer, length: number): boolean {
    const start = this.commandStart,
      rest = this.end - start,
      need = rest + length;
    if (need > PRIVATE_MAX) return false;
    if (need > this.buf.length) this.grow(need, this.capacityFor(length));
    else if (start > 0) this.buf.copyWithin(0, start, this.end);
    src.copy(this.buf, rest, 0, length);
    if (start > 0) {
      const { req } = this;
      req.start -= start;
      for (let i = 0; i < req.argc; i++) req.off[i] -= start;
    }
    this.pos -= start;
    this.scanned = Math.max(0, this.scanned - start);
    this.commandStart = 0;
    this.end = need;
    return true;
  }

  /**
   * Returns the buffer size needed to append `length` bytes, or 0 if they already fit. The buffer grows faster for a
   * single huge value, so that the value is copied only a few times.
   */
  capacityFor(length: number): number {
    const need = this.pendingBytes + length;
    if (need <= this.buf.length) return 0;
    const awaited = this.awaitedBytes;
    const isOneValue = awaited >= need && this.bulkLen > awaited / 2;
    // Spare room must not select the pool's next size, or a few large requests would fill the pool.
    const size = isOneValue
      ? Math.min(awaited + TRAILING_BYTES, need * 4)
      : Math.min(need * 1.5, need + GROW_MAX, pooledSize(need));
    return Math.min(Math.floor(size), PRIVATE_MAX);
  }

  /** Returns a private parser's buffer to the pool. The parsed requests point into that buffer and become invalid. */
  release(): void {
    this.pool.release(this.buf);
  }

  /** The pool rounds sizes up, so there may be room for `need` bytes behind the buffer. */
  private grow(need: number, size: number): void {
    const { buffer } = this.buf;
    const hasRoom = need <= buffer.byteLength;
    const grown = hasRoom ? Buffer.from(buffer, 0, Math.min(size, buffer.byteLength)) : this.pool.take(size);
    if (!hasRoom || this.commandStart > 0) this.buf.copy(grown, 0, this.commandStart, this.end);
    if (!hasRoom) this.release();
    this.buf = grown;
    const view = viewOf(grown);
    for (const req of this.reqs) {
      req.buf = grown;
      req.view = view;
    }
  }
}

/**
 * Parses the number in buf[at, end) as strictly as Redis' string2ll: no leading zeros and no plus sign. Any valid
 * negative number returns -1. Large numbers are inexact, but they exceed every limit anyway.
 */
function countOf(buf: Buffer, at: number, end: number): number {
  const negative = buf[at] === MINUS;
  if (negative) at++;
  const digits = end - at;
  if (digits <= 0 || digits > 19 || (buf[at] === ZERO && (negative || digits > 1))) return COUNT_BAD;
  let n = 0;
  for (let i = at; i < end; i++) {
    const d = buf[i] - ZERO;
    if (d < 0 || d > 9) return COUNT_BAD;
    n = n * 10 + d;
  }
  if (!negative) return n;
  return digits < 19 || buf.compare(LOWEST, 0, LOWEST.length, at, end) <= 0 ? -1 : COUNT_BAD;
}
