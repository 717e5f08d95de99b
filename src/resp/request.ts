/**
 * A request as handlers see it: argument i is `len[i]` bytes of `buf` from `off[i]` on.
 *
 *   buf   *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nhello\r\n
 *         ^start       ^off[0]     ^off[1]   ^off[2]
 *
 * Requests are reused: they are good until the handler returns. What must live longer is copied (`copy`).
 *
 * HOT. bench: all
 */
import { copyBytes, copyOf, viewOf } from '../base/bytes.js';
import { quotedLength, writeQuoted } from '../base/quoting.js';

/**
 * The longest argument that may be kept as a JavaScript string: names of channels and clients, keys that a client waits
 * for, options.
 */
export const LONGEST_TEXT = 16 << 20;

export class Request {
  argc = 0;
  /** Declared: V8 knows what they are only if they have never been anything else. */
  declare off: Int32Array;
  declare len: Int32Array;
  /** The offset at which the request begins in `buf`: needed to stop a client before it. */
  start = 0;
  /** Dense id of the command, -1 if unknown; filled in before the handler runs. */
  command = -1;
  /** Whether `hash` and `slot` are those of argument 1: filled in ahead for a whole batch. */
  hashed = false;
  hash = 0;
  slot = 0;
  /** The argument that was hashed ahead as a member of a collection, 0 if none, and its hash. */
  memberArg = 0;
  memberHash = 0;

  constructor(
    public buf: Buffer,
    public view: DataView,
    argumentCount = 16,
  ) {
    this.off = new Int32Array(argumentCount);
    this.len = new Int32Array(argumentCount);
  }

  /** Begins a new request, of which nothing is known yet. */
  restart(): void {
    this.argc = 0;
    this.hashed = false;
    this.memberArg = 0;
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

  /** The argument as a latin1 string, cut at the longest string there can be: for error texts and rare options only. */
  text(i: number): string {
    return this.buf.toString('latin1', this.off[i], this.off[i] + Math.min(this.len[i], LONGEST_TEXT));
  }

  /** A copy of the argument's bytes. */
  bytes(i: number): Buffer {
    return copyOf(this.buf, this.off[i], this.len[i]);
  }

  /** The length of the argument between double quotes, as a config file has it. */
  quotedLength(i: number): number {
    return quotedLength(this.buf, this.off[i], this.len[i]);
  }

  /** Writes the argument between double quotes at p; returns the place behind it. */
  writeQuoted(i: number, dst: Uint8Array, p: number): number {
    return writeQuoted(dst, p, this.buf, this.off[i], this.len[i]);
  }

  /** True if the argument is the given lower-case word, in any case. */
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

  /** True if arguments i and k of this request are the same bytes. */
  same(i: number, k: number): boolean {
    const n = this.len[i];
    if (n !== this.len[k]) return false;
    const { buf } = this;
    for (let p = this.off[i], q = this.off[k], left = n; left > 0; left--) if (buf[p++] !== buf[q++]) return false;
    return true;
  }

  /** True if argument i is the same bytes in another request. */
  sameAs(other: Request, i: number): boolean {
    const n = this.len[i];
    if (n !== other.len[i]) return false;
    // from the end, where keys differ most often
    const stop = this.off[i];
    let p = stop + n;
    let q = other.off[i] + n;
    while (p - stop >= 4) if (this.view.getInt32((p -= 4)) !== other.view.getInt32((q -= 4))) return false;
    while (p > stop) if (this.buf[--p] !== other.buf[--q]) return false;
    return true;
  }

  /** Bytes of all arguments. */
  totalBytes(): number {
    let sum = 0;
    for (let i = 0; i < this.argc; i++) sum += this.len[i];
    return sum;
  }

  /** A request of its own memory, for clients that wait. */
  copy(): Request {
    const buf = Buffer.allocUnsafeSlow(Math.max(8, this.totalBytes()));
    return this.copyTo(buf, viewOf(buf), 0);
  }

  /** A request whose arguments stand one behind the other from p on. */
  copyTo(buf: Buffer, view: DataView, p: number): Request {
    const copy = new Request(buf, view, this.argc);
    copy.start = p;
    for (let i = 0; i < this.argc; i++) {
      copyBytes(buf, view, p, this.buf, this.view, this.off[i], this.len[i]);
      copy.push(p, this.len[i]);
      p += this.len[i];
    }
    copy.command = this.command;
    return copy;
  }

  /** A request made of given arguments: commands that the node gives itself, and tests. */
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
