/**
 * A parsed request. Argument i is the `len[i]` bytes of `buf` that start at `off[i]`.
 *
 *   buf   *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nhello\r\n
 *         ^start       ^off[0]     ^off[1]   ^off[2]
 *
 * Request objects are reused and are valid only until the handler returns. Use `copy` to keep one longer.
 *
 * HOT path (benchmarks: all).
 */
import { copyBytes, copyOf, viewOf } from '../base/bytes.js';
import { quotedLength, writeQuoted } from '../base/quoting.js';

/**
 * The maximum size of an argument that is kept as a JavaScript string, such as a channel name, client name, blocking
 * key or option.
 */
export const MAX_TEXT_BYTES = 16 << 20;

export const NO_SLOT = -1;
const NO_HASHES = new Int32Array(0);

export class Request {
  argc = 0;
  /**
   * The offset of each argument in `buf`. `off` and `len` use `declare` so that they are never initialised to
   * undefined, which would make V8 lose track of their type.
   */
  declare off: Int32Array;
  declare len: Int32Array;
  /** The offset at which the request starts in `buf`. The parser uses it to rewind. */
  start = 0;
  /** The command ID, or a negative number if the command is unknown. Set before the handler runs. */
  command = -1;
  /** True if the prefetcher has set `hash` and `slot` for argument 1. */
  hashed = false;
  hash = 0;
  slot = 0;
  /**
   * `memberArg` is the index of the argument that the prefetcher hashed as a collection member, or 0 if there is
   * none. `memberHash` is that argument's hash.
   */
  memberArg = 0;
  memberHash = 0;
  /** The slot of all keys of a multi-key command, if the prefetcher has found them to be in one slot. */
  commonSlot = NO_SLOT;
  /**
   * For a multi-key command, a hash and a slot for each argument from `hashedFrom` up to `hashedTo`. The slot is
   * NO_SLOT for an argument that was not hashed.
   */
  keyHashes = NO_HASHES;
  private hashedFrom = 0;
  private hashedTo = 0;

  constructor(
    public buf: Buffer,
    public view: DataView,
    argumentCount = 16,
  ) {
    this.off = new Int32Array(argumentCount);
    this.len = new Int32Array(argumentCount);
  }

  /** Resets the object for the next request. */
  restart(): void {
    this.argc = 0;
    this.hashed = false;
    this.memberArg = this.hashedTo = 0;
    this.commonSlot = NO_SLOT;
  }

  /** Empties `keyHashes` for the arguments from `from` up to `to`, and returns it. */
  reserveHashes(from: number, to: number): Int32Array {
    const length = (to - from) * 2;
    if (this.keyHashes.length < length) this.keyHashes = new Int32Array(length);
    const { keyHashes } = this;
    for (let at = 1; at < length; at += 2) keyHashes[at] = NO_SLOT;
    this.hashedFrom = from;
    this.hashedTo = to;
    return keyHashes;
  }

  /** Returns the index in `keyHashes` of the hash of argument `i`, or -1 if it is not there. */
  hashIndexOf(i: number): number {
    if (i >= this.hashedTo || i < this.hashedFrom) return -1;
    const at = (i - this.hashedFrom) * 2;
    return this.keyHashes[at + 1] === NO_SLOT ? -1 : at;
  }

  push(offset: number, length: number): void {
    if (this.argc === this.off.length) this.grow();
    this.off[this.argc] = offset;
    this.len[this.argc++] = length;
  }

  private grow(): void {
    const off = new Int32Array(this.argc * 2);
    const len = new Int32Array(this.argc * 2);
    off.set(this.off);
    len.set(this.len);
    this.off = off;
    this.len = len;
  }

  /**
   * Returns the argument as a latin1 string, truncated to MAX_TEXT_BYTES. It allocates, so avoid it on the hot path.
   */
  text(i: number): string {
    return this.buf.toString('latin1', this.off[i], this.off[i] + Math.min(this.len[i], MAX_TEXT_BYTES));
  }

  /** Returns a copy of argument `i`. */
  bytes(i: number): Buffer {
    return copyOf(this.buf, this.off[i], this.len[i]);
  }

  /** Returns the length of the argument when double-quoted and escaped. */
  quotedLength(i: number): number {
    return quotedLength(this.buf, this.off[i], this.len[i]);
  }

  /** Writes argument `i`, double-quoted and escaped, to `dst` at offset `p`. Returns the end offset. */
  writeQuoted(i: number, dst: Uint8Array, p: number): number {
    return writeQuoted(dst, p, this.buf, this.off[i], this.len[i]);
  }

  /** Compares the argument case-insensitively with a lower-case keyword. */
  is(i: number, word: string): boolean {
    const n = word.length;
    if (this.len[i] !== n) return false;
    const buf = this.buf;
    const at = this.off[i];
    for (let k = 0; k < n; k++) {
      const c = buf[at + k];
      if ((c >= 65 && c <= 90 ? c | 32 : c) !== word.charCodeAt(k)) return false;
    }
    return true;
  }

  /** Returns true if arguments `i` and `k` have the same bytes. */
  same(i: number, k: number): boolean {
    const n = this.len[i];
    if (n !== this.len[k]) return false;
    const { buf } = this;
    for (let p = this.off[i], q = this.off[k], left = n; left > 0; left--) if (buf[p++] !== buf[q++]) return false;
    return true;
  }

  /** Returns true if argument `i` has the same bytes in this request and in `other`. */
  sameAs(other: Request, i: number): boolean {
    const n = this.len[i];
    if (n !== other.len[i]) return false;
    // Compare from the end, where keys usually differ.
    const stop = this.off[i];
    let p = stop + n;
    let q = other.off[i] + n;
    while (p - stop >= 4) if (this.view.getInt32((p -= 4)) !== other.view.getInt32((q -= 4))) return false;
    while (p > stop) if (this.buf[--p] !== other.buf[--q]) return false;
    return true;
  }

  /** Returns the combined length of all arguments in bytes. */
  totalBytes(): number {
    let sum = 0;
    for (let i = 0; i < this.argc; i++) sum += this.len[i];
    return sum;
  }

  /** Returns a copy with its own buffer, for a request that must outlive its handler, such as a blocked command. */
  copy(): Request {
    const buf = Buffer.allocUnsafeSlow(Math.max(8, this.totalBytes()));
    return this.copyInto(new Request(buf, viewOf(buf), this.argc), 0);
  }

  /** Overwrites `copy` with this request. The arguments must fit in its buffer from offset `p` on. */
  copyInto(copy: Request, p: number): Request {
    const { buf, view } = copy;
    copy.restart();
    copy.start = p;
    for (let i = 0; i < this.argc; i++) {
      copyBytes(buf, view, p, this.buf, this.view, this.off[i], this.len[i]);
      copy.push(p, this.len[i]);
      p += this.len[i];
    }
    copy.command = this.command;
    return copy;
  }

  /** Builds a request from arguments, for internal commands and tests. Strings are encoded as UTF-8. */
  static of(...args: readonly (string | Uint8Array)[]): Request {
    const parts = args.map((arg) => (typeof arg === 'string' ? Buffer.from(arg, 'utf8') : Buffer.from(arg)));
    const buf = Buffer.concat([...parts, Buffer.alloc(8)]);
    const request = new Request(buf, viewOf(buf));
    let p = 0;
    for (const part of parts) {
      request.push(p, part.length);
      p += part.length;
    }
    return request;
  }
}
