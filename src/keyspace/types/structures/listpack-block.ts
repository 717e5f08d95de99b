/**
 * The listpack encoding of small hashes and sorted sets: consecutive listpack entries in one arena block.
 *
 *   record   │ block │ bytes used (20 bits), count of entries (11 bits) │      zeros = empty, no block
 *
 *   block    │ field │ value │ field │ value │ field │ value │     a hash; sorted sets have member, score
 *            0                        p                      bytes used
 *
 * Raised limits allow a listpack whose sizes do not fit in the record. The record then holds OVERSIZED, and the two
 * sizes are in the last 8 bytes of the block.
 *
 * The entries are in Redis' format, so serialization only adds the header and terminator; `size` includes both. `p` is
 * an offset from the start of the block and is valid until the next write.
 *
 * HOT path (benchmark: HSET). Variables: `r` is a record address. Input slices must not point into the block that is
 * being modified.
 */
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import {
  backlenBytes,
  contentBytes,
  entryNumber,
  LISTPACK_FRAME,
  ListpackValue,
  readEntry,
  writeBacklen,
} from './listpack.js';

const BLOCK = 0;
const SIZES = 1;
const COUNT_BITS = 11;
const MAX_COUNT = (1 << COUNT_BITS) - 1;
const MAX_USED = (1 << (31 - COUNT_BITS)) - 1;
const OVERSIZED = -1;
const TRAILER_BYTES = 8;

/** The stride of `find`: compare every entry, or only the first of each two or three (fields but not values). */
export const EACH = 1;
export const PAIRS = 2;
export const TRIPLES = 3;

/** Blocks up to this size are not worth shrinking. */
const SMALL_BLOCK = 32;

export class Listpacks {
  private readonly encoded = new ListpackValue();

  constructor(readonly arena: Arena) {}

  count(r: number): number {
    const sizes = this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + SIZES];
    return sizes === OVERSIZED ? this.trailerWord(r, 1) : sizes & MAX_COUNT;
  }

  /** The total size of the entries, which is also the offset after the last one. */
  end(r: number): number {
    const sizes = this.arena.i32[r >>> SEG_SHIFT][((r & SEG_MASK) << 1) + SIZES];
    return sizes === OVERSIZED ? this.trailerWord(r, 0) : sizes >> COUNT_BITS;
  }

  private trailerWord(r: number, word: number): number {
    const block = this.block(r);
    return this.arena.i32[block >>> SEG_SHIFT][this.trailerIndex(block) + word];
  }

  private trailerIndex(block: number): number {
    return ((block & SEG_MASK) << 1) + ((this.arena.capacity(block) - TRAILER_BYTES) >>> 2);
  }

  /** The size of the listpack in Redis' format, including the header and terminator. */
  size(r: number): number {
    return this.end(r) + LISTPACK_FRAME;
  }

  private block(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1];
  }

  // ---- reading -------------------------------------------------------------

  /** The offset of the first entry that equals `value`, or −1. `stride` is EACH, PAIRS or TRIPLES. */
  find(r: number, value: Slice, stride: number): number {
    const block = this.block(r);
    if (block === 0) return -1;
    const { encoded } = this;
    encoded.measure(value);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    const stop = first + this.end(r);
    for (let p = first; p < stop; p = skipEntry(u8, view, p)) {
      if (encoded.equals(u8, view, p)) return p - first;
      if (stride >= PAIRS) p = skipEntry(u8, view, p);
      if (stride === TRIPLES) p = skipEntry(u8, view, p);
    }
    return -1;
  }

  /** Reads the entry at `p` into `out` and returns the offset of the next entry. */
  read(r: number, p: number, out: Slice): number {
    const block = this.block(r);
    const first = (block & SEG_MASK) << 3;
    return readEntry(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], first + p, out) - first;
  }

  skip(r: number, p: number): number {
    const block = this.block(r);
    const first = (block & SEG_MASK) << 3;
    return skipEntry(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], first + p) - first;
  }

  /** The offset of the entry that ends at `p`. */
  back(r: number, p: number): number {
    const block = this.block(r);
    const first = (block & SEG_MASK) << 3;
    return entryBefore(this.arena.u8[block >>> SEG_SHIFT], first + p) - first;
  }

  /** The integer at `p`, or NaN if the entry is a string. */
  number(r: number, p: number): number {
    const block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + p;
    return entryNumber(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], at);
  }

  /** The offset of the entry at `index`, which may equal the count. Searches from the nearer end. */
  seek(r: number, index: number): number {
    const n = this.count(r);
    let p: number;
    if (index * 2 <= n) for (p = 0; index > 0; index--) p = this.skip(r, p);
    else for (p = this.end(r); index < n; index++) p = this.back(r, p);
    return p;
  }

  /** Points `out` at the raw entries, for serialization. */
  entries(r: number, out: Slice): void {
    const block = this.block(r);
    const seg = block >>> SEG_SHIFT;
    out.set(this.arena.u8[seg], this.arena.view[seg], (block & SEG_MASK) << 3, block === 0 ? 0 : this.end(r));
  }

  // ---- writing -------------------------------------------------------------

  append(r: number, value: Slice): void {
    this.insert(r, this.end(r), value);
  }

  /** Inserts a value at offset `p` and returns the offset after it. */
  insert(r: number, p: number, value: Slice): number {
    this.encoded.measure(value);
    this.splice(r, p, 0, this.encoded.bytes, 1);
    return this.write(r, p);
  }

  /** Replaces the entry at `p` and returns the offset after the new entry. */
  replace(r: number, p: number, value: Slice): number {
    this.encoded.measure(value);
    this.splice(r, p, this.skip(r, p) - p, this.encoded.bytes, 0);
    return this.write(r, p);
  }

  private write(r: number, p: number): number {
    const block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + p;
    this.encoded.write(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], at);
    return p + this.encoded.bytes;
  }

  /** Removes `n` entries starting at offset `p`. */
  remove(r: number, p: number, n: number): void {
    let q = p;
    for (let k = n; k > 0; k--) q = this.skip(r, q);
    this.splice(r, p, q - p, 0, -n);
  }

  /**
   * Initializes the empty listpack `r` with a copy of `count` entries from `u8`. The entries must have passed
   * `checkListpack`.
   */
  adopt(r: number, u8: Uint8Array, off: number, bytes: number, count: number): void {
    if (count === 0) return;
    this.splice(r, 0, 0, bytes, count);
    const block = this.block(r);
    this.arena.u8[block >>> SEG_SHIFT].set(u8.subarray(off, off + bytes), (block & SEG_MASK) << 3);
  }

  copy(from: number, to: number): void {
    const block = this.block(from);
    if (block === 0) return;
    const off = (block & SEG_MASK) << 3;
    this.adopt(to, this.arena.u8[block >>> SEG_SHIFT], off, this.end(from), this.count(from));
  }

  /** Replaces `cut` bytes at offset `p` with `put` uninitialized bytes, and adds `by` to the entry count. */
  private splice(r: number, p: number, cut: number, put: number, by: number): void {
    const { arena } = this;
    const used = this.end(r);
    const end = used + put - cut;
    if (end === 0) return this.clear(r);
    const count = this.count(r) + by;
    const isOversized = end > MAX_USED || count > MAX_COUNT;
    const need = isOversized ? end + TRAILER_BYTES : end;
    let block = this.block(r);
    if (block === 0) block = arena.alloc(need);
    else {
      const capacity = arena.capacity(block);
      if (need > capacity) block = arena.realloc(block, need, used);
      const u8 = arena.u8[block >>> SEG_SHIFT];
      const first = (block & SEG_MASK) << 3;
      if (p + cut < used && put !== cut) u8.copyWithin(first + p + put, first + p + cut, first + used);
      if (need * 2 < capacity && capacity > SMALL_BLOCK && !arena.isShort) block = arena.realloc(block, need, end);
    }
    const w = arena.i32[r >>> SEG_SHIFT];
    const i = (r & SEG_MASK) << 1;
    w[i + BLOCK] = block;
    w[i + SIZES] = isOversized ? OVERSIZED : (end << COUNT_BITS) | count;
    if (isOversized) this.writeTrailer(block, end, count);
  }

  private writeTrailer(block: number, end: number, count: number): void {
    const w = this.arena.i32[block >>> SEG_SHIFT];
    const i = this.trailerIndex(block);
    w[i] = end;
    w[i + 1] = count;
  }

  /** Frees the data block and resets the listpack to empty. */
  clear(r: number): void {
    const w = this.arena.i32[r >>> SEG_SHIFT];
    const i = (r & SEG_MASK) << 1;
    if (w[i + BLOCK] !== 0) this.arena.free(w[i + BLOCK]);
    w[i + BLOCK] = w[i + SIZES] = 0;
  }

  /** The number of bytes allocated for the listpack's data block. */
  memory(r: number): number {
    const block = this.block(r);
    return block === 0 ? 0 : this.arena.capacity(block);
  }
}
