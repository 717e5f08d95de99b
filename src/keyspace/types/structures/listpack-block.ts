/**
 * The listpack encoding of small hashes, sets and sorted sets: consecutive listpack entries in one arena block.
 *
 *   record   │ block │ bytes used (20 bits), count of entries (11 bits) │      zeros = empty, no block
 *
 *   block    │ field │ value │ field │ value │ field │ value │     a hash; sorted sets have member, score
 *            0                        p                      bytes used
 *
 * Raised limits allow a listpack whose sizes do not fit in the record. The record then holds OVERSIZED, and the two
 * sizes are in the last 8 bytes of the block.
 *
 * The entries are in Redis' format, but without the backlen, which would be a tenth of a typical collection. They can
 * therefore only be read forwards. `entries` adds the backlens for serialization, and `adopt` removes them. `p` is an
 * offset from the start of the block and is valid until the next write.
 *
 * HOT path (benchmark: HSET). Variables: `r` is a record address. Input slices must not point into the block that is
 * being modified.
 */
import { copyBytes, viewOf } from '../../../base/bytes.js';
import { parseDouble } from '../../../base/numbers.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import type { ElementSink } from '../common.js';
import {
  backlenBytes,
  contentBytes,
  equalsShortText,
  entryNumber,
  isShortText,
  isText,
  LISTPACK_FRAME,
  ListpackValue,
  readEntry,
  SHORT_TEXT,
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
/** The size of the first block of `push`, and the factor by which it grows. */
const FIRST_PUSH_BYTES = 1024;
const PUSH_GROWTH = 3;
/** The limits of the size of the buffer that `entries` reuses. */
const MIN_SERIALIZED_BYTES = 4096;
const MAX_IDLE_SERIALIZED_BYTES = 1 << 20;

/** Appends the entry at `p` to a slice from `reserveSerialized`. Returns its size without a backlen. */
export function appendEntry(out: Slice, u8: Uint8Array, view: DataView, p: number, hasBacklen: boolean): number {
  const n = contentBytes(u8, view, p);
  copyBytes(out.u8, out.view, out.len, u8, view, p, n);
  out.len = hasBacklen ? writeBacklen(out.u8, out.len + n, n) : out.len + n;
  return n;
}

/** Passes the entry at `p` to `sink`. Returns its size without a backlen. */
export function emitEntry(sink: ElementSink, u8: Uint8Array, view: DataView, p: number, scratch: Slice): number {
  if (isShortText(u8[p])) sink.bulk(u8, view, p + 1, u8[p] - SHORT_TEXT);
  else {
    readEntry(u8, view, p, scratch);
    sink.bulk(scratch.u8, scratch.view, scratch.off, scratch.len);
  }
  return contentBytes(u8, view, p);
}

export class Listpacks {
  /** The offset of the second entry of the pair that `readPair` has read. */
  secondAt = 0;
  private readonly encoded = new ListpackValue();
  private readonly second = new ListpackValue();
  private readonly scratch = new Slice();
  private serialized = new Uint8Array(0);
  private serializedView = viewOf(this.serialized);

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

  /** The size of the listpack in Redis' format, including the backlens, the header and the terminator. */
  size(r: number): number {
    const end = this.end(r);
    let size = end + LISTPACK_FRAME;
    for (let p = 0; p < end; ) {
      const next = this.skip(r, p);
      size += backlenBytes(next - p);
      p = next;
    }
    return size;
  }

  block(r: number): number {
    return this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1];
  }

  // ---- reading -------------------------------------------------------------

  /** The offset of the first entry from `from` on that equals `value`, or −1. `stride` is EACH, PAIRS or TRIPLES. */
  find(r: number, value: Slice, stride: number, from = 0): number {
    const block = this.block(r);
    if (block === 0) return -1;
    const { encoded } = this;
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    const stop = first + this.end(r);
    const head = SHORT_TEXT + value.len;
    // Many strings share a prefix or a suffix. A word from each end rules out most of them.
    const last = value.len - 4;
    const firstWord = last < 0 ? 0 : value.view.getInt32(value.off, true);
    const lastWord = last < 0 ? 0 : value.view.getInt32(value.off + last, true);
    let isMeasured = false;
    // Short strings are skipped without a call, because V8 may have no inlining budget left for this loop.
    for (let p = first + from; p < stop; ) {
      let b = u8[p];
      if (b >> 6 === SHORT_TEXT >> 6) {
        const mayBeEqual =
          b === head &&
          (last < 0 || (view.getInt32(p + 1 + last, true) === lastWord && view.getInt32(p + 1, true) === firstWord));
        if (mayBeEqual && equalsShortText(u8, p, value)) return p - first;
        p += b - SHORT_TEXT + 1;
      } else {
        if (!isMeasured) encoded.measure(value);
        isMeasured = true;
        if (encoded.equals(u8, view, p)) return p - first;
        p += contentBytes(u8, view, p);
      }
      if (stride === EACH) continue;
      b = u8[p];
      p += b >> 6 === SHORT_TEXT >> 6 ? b - SHORT_TEXT + 1 : contentBytes(u8, view, p);
      if (stride === TRIPLES) p += contentBytes(u8, view, p);
    }
    return -1;
  }

  /** Reads the entry at `p` into `out` and returns the offset of the next entry. */
  read(r: number, p: number, out: Slice): number {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const at = ((block & SEG_MASK) << 3) + p;
    readEntry(u8, view, at, out);
    return p + contentBytes(u8, view, at);
  }

  /** Reads the first entry of the pair at `p` into `out`, sets `secondAt`, and returns the offset of the next pair. */
  readPair(r: number, p: number, out: Slice): number {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    readEntry(u8, view, first + p, out);
    this.secondAt = p + contentBytes(u8, view, first + p);
    return this.secondAt + contentBytes(u8, view, first + this.secondAt);
  }

  /** Passes the entries from offset `from` on to `sink`. */
  emit(r: number, from: number, sink: ElementSink): void {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    for (let p = first + from, stop = first + this.end(r); p < stop; ) p += emitEntry(sink, u8, view, p, this.scratch);
  }

  skip(r: number, p: number): number {
    const block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + p;
    return p + contentBytes(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], at);
  }

  /** The integer at `p`, or NaN if the entry is a string. */
  number(r: number, p: number): number {
    const block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + p;
    return entryNumber(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], at);
  }

  /** Like `number`, but parses a string as a double. */
  double(r: number, p: number): number {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const at = ((block & SEG_MASK) << 3) + p;
    if (isShortText(u8[at])) return parseDouble(u8, at + 1, u8[at] - SHORT_TEXT);
    if (!isText(u8, at)) return entryNumber(u8, view, at);
    readEntry(u8, view, at, this.scratch);
    return parseDouble(u8, this.scratch.off, this.scratch.len);
  }

  /** The offset of the entry at `index`, which may equal the count. Counts from offset `from`. */
  seek(r: number, index: number, from = 0): number {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    let p = first + from;
    for (let k = index; k > 0; k--) p += contentBytes(u8, view, p);
    return p - first;
  }

  /** Stores the offsets of the pairs 0 to `last` in `offsets`, so that the caller can read them backwards. */
  seekPairs(r: number, last: number, offsets: Int32Array): void {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    offsets[0] = 0;
    for (let k = 1, p = first; k <= last; k++) {
      p += contentBytes(u8, view, p);
      p += contentBytes(u8, view, p);
      offsets[k] = p - first;
    }
  }

  /** Points `out` at the entries in Redis' format, for serialization. They are valid until the next call. */
  entries(r: number, out: Slice): void {
    const block = this.block(r);
    const u8 = this.arena.u8[block >>> SEG_SHIFT];
    const view = this.arena.view[block >>> SEG_SHIFT];
    const end = this.end(r);
    this.reserveSerialized(end, this.count(r), out);
    for (let p = (block & SEG_MASK) << 3, stop = p + end; p < stop; ) p += appendEntry(out, u8, view, p, true);
  }

  /** Makes `out` an empty slice with room for `count` entries of `entryBytes` bytes in total, and their backlens. */
  reserveSerialized(entryBytes: number, count: number, out: Slice): void {
    // A backlen has one byte, and at most one more for every 128 bytes of its entry.
    const bytes = entryBytes + count + (entryBytes >>> 7);
    if (bytes > this.serialized.length || this.serialized.length > MAX_IDLE_SERIALIZED_BYTES) {
      this.serialized = new Uint8Array(Math.max(bytes, MIN_SERIALIZED_BYTES));
      this.serializedView = viewOf(this.serialized);
    }
    out.set(this.serialized, this.serializedView, 0, 0);
  }

  // ---- writing -------------------------------------------------------------

  append(r: number, value: Slice): void {
    this.insert(r, this.end(r), value);
  }

  /** Like `append`, for many values in a row. It leaves spare room in the block, so call `trim` after the last one. */
  push(r: number, value: Slice): void {
    const { arena, encoded } = this;
    encoded.measure(value);
    const used = this.end(r);
    const end = used + encoded.content;
    const count = this.count(r) + 1;
    if (end > MAX_USED || count > MAX_COUNT) {
      this.trim(r);
      return this.append(r, value);
    }
    let block = this.block(r);
    if (block === 0) block = arena.alloc(Math.max(end, FIRST_PUSH_BYTES));
    else if (end > arena.capacity(block)) block = arena.realloc(block, end * PUSH_GROWTH, used);
    const w = arena.i32[r >>> SEG_SHIFT];
    const i = (r & SEG_MASK) << 1;
    w[i + BLOCK] = block;
    w[i + SIZES] = (end << COUNT_BITS) | count;
    encoded.writeContent(
      arena.u8[block >>> SEG_SHIFT],
      arena.view[block >>> SEG_SHIFT],
      ((block & SEG_MASK) << 3) + used,
    );
  }

  /** Frees the spare room that `push` has left. */
  trim(r: number): void {
    const w = this.arena.i32[r >>> SEG_SHIFT];
    const i = (r & SEG_MASK) << 1;
    if (w[i + BLOCK] === 0 || w[i + SIZES] === OVERSIZED) return;
    w[i + BLOCK] = this.arena.realloc(w[i + BLOCK], this.end(r), this.end(r));
  }

  /** Inserts a value at offset `p` and returns the offset after it. */
  insert(r: number, p: number, value: Slice): number {
    this.encoded.measure(value);
    this.splice(r, p, 0, this.encoded.content, 1);
    return this.write(r, p, this.encoded);
  }

  /** Inserts two values at offset `p`. This resizes the block once, and two calls of `insert` could do so twice. */
  insertPair(r: number, p: number, a: Slice, b: Slice): void {
    const { encoded, second } = this;
    encoded.measure(a);
    second.measure(b);
    this.splice(r, p, 0, encoded.content + second.content, 2);
    this.write(r, this.write(r, p, encoded), second);
  }

  /** Replaces the entry at `p` and returns the offset after the new entry. */
  replace(r: number, p: number, value: Slice): number {
    this.encoded.measure(value);
    this.splice(r, p, this.skip(r, p) - p, this.encoded.content, 0);
    return this.write(r, p, this.encoded);
  }

  private write(r: number, p: number, value: ListpackValue): number {
    const block = this.block(r);
    const at = ((block & SEG_MASK) << 3) + p;
    value.writeContent(this.arena.u8[block >>> SEG_SHIFT], this.arena.view[block >>> SEG_SHIFT], at);
    return p + value.content;
  }

  /** Removes `n` entries starting at offset `p`. */
  remove(r: number, p: number, n: number): void {
    let q = p;
    for (let k = n; k > 0; k--) q = this.skip(r, q);
    this.splice(r, p, q - p, 0, -n);
  }

  /**
   * Initializes the empty listpack `r` with a copy of `count` entries in Redis' format. The entries must have passed
   * `checkListpack`.
   */
  adopt(r: number, u8: Uint8Array, view: DataView, off: number, count: number): void {
    if (count === 0) return;
    let bytes = 0;
    for (let k = count, p = off; k > 0; k--) {
      const n = contentBytes(u8, view, p);
      bytes += n;
      p += n + backlenBytes(n);
    }
    this.splice(r, 0, 0, bytes, count);
    const block = this.block(r);
    const to = this.arena.u8[block >>> SEG_SHIFT];
    const toView = this.arena.view[block >>> SEG_SHIFT];
    for (let k = count, p = off, q = (block & SEG_MASK) << 3; k > 0; k--) {
      const n = contentBytes(u8, view, p);
      copyBytes(to, toView, q, u8, view, p, n);
      q += n;
      p += n + backlenBytes(n);
    }
  }

  copy(from: number, to: number): void {
    const source = this.block(from);
    if (source === 0) return;
    const end = this.end(from);
    this.splice(to, 0, 0, end, this.count(from));
    const target = this.block(to);
    const { u8 } = this.arena;
    const off = (source & SEG_MASK) << 3;
    u8[target >>> SEG_SHIFT].set(u8[source >>> SEG_SHIFT].subarray(off, off + end), (target & SEG_MASK) << 3);
  }

  /** Replaces `cut` bytes at offset `p` with `put` uninitialized bytes, and adds `by` to the entry count. */
  splice(r: number, p: number, cut: number, put: number, by: number): void {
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

  relocate(r: number, mover: Mover): void {
    mover.moveAt(r, BLOCK);
  }
}
