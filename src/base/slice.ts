/**
 * A slice is a reusable reference to a range of bytes in another buffer, or to a short string in its own buffer.
 *
 *   u8    | ........... off [ len bytes ] ........... |      view = the same memory as a DataView
 *
 * Arguments are passed to the keyspace, and elements are returned from it, as slices. An operation fills the slice that
 * it is given, so nothing is allocated. Values that are stored as integers are formatted into the slice's own 32 bytes.
 *
 * HOT path (benchmarks: HSET, LRANGE). A slice is valid until the next write to the memory that it refers to.
 */
import { copyOf, sameBytes, viewOf, writeDigits } from './bytes.js';
import { type DoubleFormat, MAX_DOUBLE_BYTES, writeLong } from './double-text.js';

const OWN_BYTES = MAX_DOUBLE_BYTES;
const TWO_32 = 0x100000000;

/** The request fields that `Slice.argument` needs. */
export interface Arguments {
  readonly buf: Uint8Array;
  readonly view: DataView;
  readonly off: Int32Array;
  readonly len: Int32Array;
  /** The index of the argument that has a precomputed hash in `memberHash`, or 0 if there is none. */
  readonly memberArg: number;
  readonly memberHash: number;
}

export class Slice {
  u8: Uint8Array;
  view: DataView;
  off = 0;
  len = 0;
  /** True if `hash` already holds the hash of these bytes. */
  hashed = false;
  hash = 0;
  private readonly own = new Uint8Array(OWN_BYTES);
  private readonly ownView = viewOf(this.own);

  constructor() {
    this.u8 = this.own;
    this.view = this.ownView;
  }

  set(u8: Uint8Array, view: DataView, off: number, len: number): this {
    this.u8 = u8;
    this.view = view;
    this.off = off;
    this.len = len;
    this.hashed = false;
    return this;
  }

  /** Points the slice at argument `i` of a request. */
  argument(request: Arguments, i: number): this {
    this.set(request.buf, request.view, request.off[i], request.len[i]);
    this.hashed = i === request.memberArg;
    this.hash = request.memberHash;
    return this;
  }

  /**
   * Makes this slice refer to the same bytes as `other`. If those bytes are in the internal buffer of `other`, they are
   * copied instead.
   */
  setFrom(other: Slice): this {
    if (other.u8 !== other.own) return this.set(other.u8, other.view, other.off, other.len);
    this.own.set(other.own);
    return this.set(this.own, this.ownView, other.off, other.len);
  }

  /** Formats a safe integer as a decimal string and stores the string in this slice. */
  integer(n: number): this {
    return this.set(this.own, this.ownView, 0, writeDigits(this.own, 0, n));
  }

  /** Formats a signed 64-bit integer as a decimal string and stores the string in this slice. */
  int64(hi: number, lo: number): this {
    return this.set(this.own, this.ownView, 0, writeLong(this.own, 0, (hi | 0) * TWO_32, lo >>> 0));
  }

  double(x: number, format: DoubleFormat): this {
    return this.set(this.own, this.ownView, 0, format(this.own, 0, x));
  }

  /** Sets the slice to an ASCII string. Allocates if the string is longer than 32 characters. */
  text(text: string): this {
    const fits = text.length <= OWN_BYTES;
    const u8 = fits ? this.own : new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) u8[i] = text.charCodeAt(i);
    return this.set(u8, fits ? this.ownView : viewOf(u8), 0, text.length);
  }

  equals(other: Slice): boolean {
    return this.len === other.len && sameBytes(this.u8, this.off, other.u8, other.off, this.len);
  }

  copy(): Buffer {
    return copyOf(this.u8, this.off, this.len);
  }

  /** Decodes the bytes as Latin-1. Allocates, so avoid it on the hot path. */
  toString(): string {
    return Buffer.from(this.u8.buffer, this.u8.byteOffset + this.off, this.len).toString('latin1');
  }

  /** Creates a slice over the given bytes. For tests and constants. */
  static of(bytes: Uint8Array | string): Slice {
    const u8 = typeof bytes === 'string' ? Buffer.from(bytes, 'utf8') : bytes;
    return new Slice().set(u8, viewOf(u8), 0, u8.length);
  }
}
