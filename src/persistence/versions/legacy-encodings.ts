/**
 * Converts the compact encodings of Redis before 7.0 (ziplist and zipmap) to listpack entries.
 *
 *   ziplist   │ bytes u32 │ offset of the last entry u32 │ count u16 │ entry … │ FF │
 *   entry     │ previous entry's size: 1 byte, or FE and u32 │ encoding and length │ string or integer │
 *               00xxxxxx, 01xxxxxx x, 10…… u32 big endian       a string of this length
 *               C0 16 bits · D0 32 · E0 64 · F0 24 · FE 8       an integer, little endian
 *               F1 … FD                                         0 … 12
 *
 *   zipmap    │ count, FE = unknown │ length │ field │ length │ free │ value │ `free` unused bytes │ … │ FF │
 *               a length is one byte up to 253, or FE and u32
 *
 * The input is untrusted, and any inconsistency is rejected.
 */
import { viewOf } from '../../base/bytes.js';
import { parseDouble } from '../../base/numbers.js';
import { Slice } from '../../base/slice.js';
import { ListpackValue, readEntry } from '../../keyspace/types/structures/listpack.js';
import type { RdbInput } from '../rdb-input.js';
import { SCORE_ENCODING } from '../rdb-layout.js';

const ZIPLIST_HEADER = 10;
const END = 0xff;
/** A marker byte which indicates that a four-byte size or length follows. */
const BIG = 0xfe;
const COUNT_UNKNOWN = 0xffff;
const ZIP_INT_8 = 0xfe;
const ZIP_INT_24 = 0xf0;
const FIRST_SMALL = 0xf1;
const LAST_SMALL = 0xfd;
const INITIAL_BYTES = 1 << 12;
/** A buffer larger than this is released by `clear`. */
const MAX_IDLE_BYTES = 1 << 20;

/** A reusable buffer for building listpack entries. It holds `count` entries in `u8[0..end]`. */
export class EntryList {
  u8 = new Uint8Array(INITIAL_BYTES);
  view = viewOf(this.u8);
  end = 0;
  count = 0;
  /** The length of the longest value. */
  longest = 0;
  private readonly packed = new ListpackValue();
  private readonly text = new Slice();

  clear(): void {
    this.end = this.count = this.longest = 0;
    if (this.u8.length <= MAX_IDLE_BYTES) return;
    this.u8 = new Uint8Array(INITIAL_BYTES);
    this.view = viewOf(this.u8);
  }

  add(value: Slice): void {
    const end = this.end + this.packed.measure(value);
    if (end > this.u8.length) {
      const fresh = new Uint8Array(Math.max(end, this.u8.length * 2));
      fresh.set(this.u8.subarray(0, this.end));
      this.u8 = fresh;
      this.view = viewOf(fresh);
    }
    this.packed.write(this.u8, this.view, this.end);
    this.end = end;
    this.count++;
    if (value.len > this.longest) this.longest = value.len;
  }

  /** Calls `callback` for each entry, in order. */
  each(callback: (element: Slice) => void): void {
    for (let p = 0; p < this.end; ) {
      p = readEntry(this.u8, this.view, p, this.text);
      callback(this.text);
    }
  }

  // ── ziplists ──────────────────────────────────────────────────────────────

  /** Appends all entries of a ziplist. Returns false if it is corrupt. */
  addZiplist({ u8, view, off, len: n }: Slice): boolean {
    if (n < ZIPLIST_HEADER + 1 || view.getUint32(off, true) !== n || u8[off + n - 1] !== END) return false;
    const stop = off + n - 1;
    const before = this.count;
    let last = 0;
    let p = off + ZIPLIST_HEADER;
    while (p < stop && u8[p] !== END) {
      const next = this.addZipEntry(u8, view, p, stop, last);
      if (next < 0) return false;
      last = next - p;
      p = next;
    }
    if (p !== stop || (last > 0 && view.getUint32(off + 4, true) !== p - last - off)) return false;
    const stated = view.getUint16(off + 8, true);
    return stated === COUNT_UNKNOWN || stated === this.count - before;
  }

  /**
   * Appends the ziplist entry at offset `p`. Returns the offset of the next entry, or −1 if the entry is corrupt.
   * `size` is the size of the previous entry.
   */
  private addZipEntry(u8: Uint8Array, view: DataView, p: number, stop: number, size: number): number {
    let q = p + (u8[p] === BIG ? 5 : 1);
    if (q >= stop || (u8[p] === BIG ? view.getUint32(p + 1, true) : u8[p]) !== size) return -1;
    const kind = u8[q];
    const head = kind < 0x40 || kind >= 0xc0 ? 1 : kind < 0x80 ? 2 : 5;
    if (q + head > stop) return -1;
    const n = zipLength(u8, view, q);
    if (n < 0) return -1;
    q += head;
    if (q + n > stop) return -1;
    if (kind < 0xc0) this.text.set(u8, view, q, n);
    else this.readZipInteger(u8, view, q, kind);
    this.add(this.text);
    return q + n;
  }

  private readZipInteger(u8: Uint8Array, view: DataView, p: number, kind: number): void {
    const { text } = this;
    if (kind >= FIRST_SMALL && kind <= LAST_SMALL) text.integer(kind - FIRST_SMALL);
    else if (kind === ZIP_INT_8) text.integer(view.getInt8(p));
    else if (kind === 0xc0) text.integer(view.getInt16(p, true));
    else if (kind === ZIP_INT_24) text.integer((view.getInt16(p + 1, true) << 8) | u8[p]);
    else if (kind === 0xd0) text.integer(view.getInt32(p, true));
    else text.int64(view.getInt32(p + 4, true), view.getInt32(p, true));
  }

  // ── zipmaps ───────────────────────────────────────────────────────────────

  /** Appends all fields and values of a zipmap. Returns false if it is corrupt or empty. */
  addZipmap({ u8, view, off, len: n }: Slice): boolean {
    if (n < 2 || u8[off + n - 1] !== END) return false;
    const stop = off + n - 1;
    const before = this.count;
    let p = off + 1;
    while (p < stop && u8[p] !== END) {
      p = this.addMapText(u8, view, p, stop, 0);
      if (p < 0) return false;
      p = this.addMapText(u8, view, p, stop, 1);
      if (p < 0) return false;
    }
    const pairs = (this.count - before) / 2;
    return p === stop && pairs > 0 && (u8[off] === BIG || u8[off] === pairs);
  }

  /**
   * Appends a zipmap field (`free` is 0) or value (`free` is 1). Returns the offset of the next item, or −1 if the data
   * is corrupt.
   */
  private addMapText(u8: Uint8Array, view: DataView, p: number, stop: number, free: number): number {
    const head = u8[p] < BIG ? 1 : 5;
    if (u8[p] > BIG || p + head + free > stop) return -1;
    const n = head === 1 ? u8[p] : view.getUint32(p + 1, true);
    if (head === 5 && n < BIG) return -1;
    const at = p + head + free;
    const end = at + n + (free === 0 ? 0 : u8[p + head]);
    if (end > stop) return -1;
    this.add(this.text.set(u8, view, at, n));
    return end;
  }
}

/** Returns the content size of the ziplist entry whose encoding byte is at `q`, or −1 for an unknown encoding. */
function zipLength(u8: Uint8Array, view: DataView, q: number): number {
  const kind = u8[q];
  if (kind < 0x40) return kind;
  if (kind < 0x80) return ((kind & 63) << 8) | u8[q + 1];
  if (kind < 0xc0) return view.getUint32(q + 1);
  if (kind >= FIRST_SMALL && kind <= LAST_SMALL) return 0;
  return INTEGER_BYTES.get(kind) ?? -1;
}

const INTEGER_BYTES: ReadonlyMap<number, number> = new Map([
  [ZIP_INT_8, 1],
  [0xc0, 2],
  [ZIP_INT_24, 3],
  [0xd0, 4],
  [0xe0, 8],
]);

// ── scores ────────────────────────────────────────────────────────────────────

/** The size of a text-encoded score, including its length byte. */
export function oldScoreBytes(input: RdbInput): number {
  const n = input.u8[input.p];
  return n < SCORE_ENCODING.NAN ? n + 1 : 1;
}

export function oldScore(input: RdbInput): number {
  const n = input.byte();
  if (n === SCORE_ENCODING.INFINITE) return Number.POSITIVE_INFINITY;
  if (n === SCORE_ENCODING.MINUS_INFINITE) return Number.NEGATIVE_INFINITY;
  if (n === SCORE_ENCODING.NAN) return Number.NaN;
  input.p += n;
  return parseDouble(input.u8, input.p - n, n);
}
