/**
 * Small hashes that share their field names with other hashes, as the objects of an application do.
 *
 *   block  │ list (4 bytes) │ saved (2) │ value │ DELETED │ value │ field │ value │ … │
 *               │                                                 └ fields added later, as ordinary pairs
 *               └──▶ name-lists.ts      │ name  │ name    │ name  │
 *
 * This is a second layout of HASH_LISTPACK, which clients cannot tell from the first. The entry count of the record is
 * that of the ordinary layout plus one, so an odd count marks a shared hash.
 *
 * A hash gets its list when it is loaded, or created with several fields at once. It never changes to other names, so
 * later writes look nothing up. `saved` is the number of bytes by which the block is shorter than the ordinary layout.
 * When deletions have used that up, the hash takes the ordinary layout. HDEL therefore never needs more memory.
 *
 * HOT path (benchmarks: HSET, --memory). Variables: `r` is a record address, `p` the offset of a value or pair,
 * and `q` the offset of a name.
 */
import { copyBytes, sameBytes, viewOf } from '../../../base/bytes.js';
import { type Arguments, Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { NONE, SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { Mover } from '../../memory/mover.js';
import type { ElementSink } from '../common.js';
import { appendEntry, emitEntry, type Listpacks, PAIRS } from './listpack-block.js';
import { backlenBytes, contentBytes, equalsShortText, isShortText, ListpackValue, readEntry } from './listpack.js';
import type { NameLists } from './name-lists.js';

const SAVED = 4;
const HEADER_BYTES = 6;
/** Replaces the value of a deleted field. No listpack entry starts with this byte. */
const DELETED = 0xff;
const NINE = 57;

/** Only hashes within these limits are shared. MAX_BYTES applies to the names and to the values. */
const MIN_FIELDS = 2;
const MAX_FIELDS = 128;
const MAX_BYTES = 8192;
/** A smaller saving is often lost in the rounding to a size class. */
const MIN_SAVED = 8;
/**
 * Looking for a list in vain makes loading a fifth slower. After MAX_MISSES hashes in a row without a list, `load`
 * tries only one in RETRY_EVERY, until it finds a list again.
 */
const MAX_MISSES = 1024;
const RETRY_EVERY = 7;

/** The part of a hash's cursor that reads the shared fields. They are exhausted when `q` reaches `namesEnd`. */
export class SharedCursor {
  readonly field = new Slice();
  readonly value = new Slice();
  /** The address of the hash's fixed-size record (see record.ts). */
  r = 0;
  p = 0;
  list = NONE;
  q = 0;
  namesEnd = 0;
}

/** The encoded names or values of a new hash. Entry `k` starts at `offsets[k]`. */
class Column {
  readonly u8 = new Uint8Array(MAX_BYTES);
  readonly view = viewOf(this.u8);
  readonly offsets = new Int32Array(MAX_FIELDS + 1);

  /** Sets entry `k`. Returns false if it does not fit. */
  encode(k: number, value: ListpackValue): boolean {
    if (this.offsets[k] + value.content > MAX_BYTES) return false;
    this.offsets[k + 1] = value.writeContent(this.u8, this.view, this.offsets[k]);
    return true;
  }

  /** Sets entry `k` from the entry at `p` in Redis' format, and returns the offset after that entry. */
  copyFrom(k: number, u8: Uint8Array, view: DataView, p: number): number {
    const n = contentBytes(u8, view, p);
    copyBytes(this.u8, this.view, this.offsets[k], u8, view, p, n);
    this.offsets[k + 1] = this.offsets[k] + n;
    return p + n + backlenBytes(n);
  }

  /** Copies entry `k` to `p`, and returns the offset after the copy. */
  copyTo(k: number, u8: Uint8Array, view: DataView, p: number): number {
    const n = this.offsets[k + 1] - this.offsets[k];
    copyBytes(u8, view, p, this.u8, this.view, this.offsets[k], n);
    return p + n;
  }

  /** An entry starts with its length, so entries of different lengths differ within the shorter one. */
  hasDuplicates(count: number): boolean {
    const { u8, offsets } = this;
    for (let k = 1; k < count; k++) {
      const at = offsets[k];
      const last = offsets[k + 1] - at - 1;
      const byte = u8[at + last]; // names often have a common prefix
      for (let j = 0; j < k; j++)
        if (u8[offsets[j] + last] === byte && sameBytes(u8, at, u8, offsets[j], last)) return true;
    }
    return false;
  }
}

class Columns {
  readonly names = new Column();
  readonly values = new Column();
}

export class SharedHashes {
  private readonly encoded = new ListpackValue();
  private readonly slice = new Slice();
  private columns: Columns | null = null;
  private misses = 0;
  /** Set by `find`: the size of the field's name, and whether that name is in the list. */
  private nameBytes = 0;
  private isInList = false;

  constructor(
    private readonly arena: Arena,
    private readonly listpacks: Listpacks,
    readonly lists: NameLists,
  ) {}

  /** True if the HASH_LISTPACK at `r` has this layout. */
  isShared(r: number): boolean {
    return (this.listpacks.count(r) & 1) !== 0;
  }

  listOf(r: number): number {
    const block = this.listpacks.block(r);
    return this.arena.i32[block >>> SEG_SHIFT][(block & SEG_MASK) << 1];
  }

  // ---- creating ------------------------------------------------------------

  /**
   * Fills an empty hash, in either layout, with `count` pairs from argument `first` on. Returns false and does nothing
   * if they are outside the limits, or if a field is repeated.
   */
  create(r: number, request: Arguments, first: number, count: number): boolean {
    if (count < MIN_FIELDS || count > MAX_FIELDS) return false;
    const { encoded, slice } = this;
    const columns = (this.columns ??= new Columns());
    for (let i = 0; i < count * 2; i++) {
      encoded.measure(slice.argument(request, first + i));
      if (!((i & 1) === 0 ? columns.names : columns.values).encode(i >> 1, encoded)) return false;
    }
    return this.store(r, columns, count);
  }

  /**
   * Like `create`, for entries in Redis' format that have passed `checkListpack`. Also returns false for a name in an
   * unusual encoding, which could hide a repeated field from a comparison of bytes.
   */
  load(r: number, { u8, view, off, len }: Slice, count: number): boolean {
    if (count < MIN_FIELDS || count > MAX_FIELDS || len > MAX_BYTES) return false;
    if (++this.misses > MAX_MISSES && this.misses % RETRY_EVERY !== 0) return false;
    const columns = (this.columns ??= new Columns());
    for (let k = 0, p = off; k < count; k++) {
      if (!this.isCanonical(u8, view, p)) return false;
      p = columns.values.copyFrom(k, u8, view, columns.names.copyFrom(k, u8, view, p));
    }
    return this.store(r, columns, count);
  }

  private isCanonical(u8: Uint8Array, view: DataView, p: number): boolean {
    if (isShortText(u8[p]) && u8[p + 1] > NINE) return true;
    const { encoded, slice } = this;
    readEntry(u8, view, p, slice);
    encoded.measure(slice);
    return encoded.isCanonicalAt(u8, view, p);
  }

  private store(r: number, { names, values }: Columns, count: number): boolean {
    const { arena, listpacks, lists } = this;
    const key = this.slice.set(names.u8, names.view, 0, names.offsets[count]);
    const valueBytes = values.offsets[count];
    const saved = key.len - HEADER_BYTES;
    let list = saved >= MIN_SAVED ? lists.find(key) : NONE;
    if (list === NONE) {
      if (names.hasDuplicates(count)) return false;
      if (saved >= MIN_SAVED) list = lists.admit(key);
    }
    if (list === NONE) listpacks.splice(r, 0, 0, key.len + valueBytes, count * 2);
    else listpacks.splice(r, 0, 0, HEADER_BYTES + valueBytes, count * 2 + 1);
    const block = listpacks.block(r);
    const u8 = arena.u8[block >>> SEG_SHIFT];
    const view = arena.view[block >>> SEG_SHIFT];
    let p = (block & SEG_MASK) << 3;
    if (list === NONE) {
      for (let k = 0; k < count; k++) p = values.copyTo(k, u8, view, names.copyTo(k, u8, view, p));
      return true;
    }
    this.misses = 0;
    lists.retain(list);
    arena.i32[block >>> SEG_SHIFT][p >> 2] = list;
    view.setUint16(p + SAVED, saved, true);
    copyBytes(u8, view, p + HEADER_BYTES, values.u8, values.view, 0, valueBytes);
    return true;
  }

  // ---- fields --------------------------------------------------------------

  /** The offset of the value of a field in the block, or −1. */
  find(r: number, field: Slice): number {
    const { arena, encoded, listpacks, lists } = this;
    const block = listpacks.block(r);
    const u8 = arena.u8[block >>> SEG_SHIFT];
    const view = arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    const list = arena.i32[block >>> SEG_SHIFT][first >> 2];
    const names = arena.u8[list >>> SEG_SHIFT];
    const namesView = arena.view[list >>> SEG_SHIFT];
    let isMeasured = false;
    let p = first + HEADER_BYTES;
    for (let q = lists.start(list), stop = q + lists.bytes(list); q < stop; ) {
      const isShort = isShortText(names[q]);
      if (!isShort && !isMeasured) {
        encoded.measure(field);
        isMeasured = true;
      }
      const n = contentBytes(names, namesView, q);
      if (u8[p] === DELETED) p++;
      else if (isShort ? equalsShortText(names, q, field) : encoded.equals(names, namesView, q)) {
        this.nameBytes = n;
        this.isInList = true;
        return p - first;
      } else p += contentBytes(u8, view, p);
      q += n;
    }
    return this.findPair(r, field, p - first);
  }

  private findPair(r: number, field: Slice, from: number): number {
    const p = this.listpacks.find(r, field, PAIRS, from);
    if (p < 0) return p;
    this.isInList = false;
    this.nameBytes = this.listpacks.skip(r, p) - p;
    return p + this.nameBytes;
  }

  /** Deletes the field whose value `find` has just found at `p`. */
  remove(r: number, p: number): void {
    const { listpacks } = this;
    if (!this.isInList) return listpacks.remove(r, p - this.nameBytes, 2);
    listpacks.splice(r, p, listpacks.skip(r, p) - p, 1, -2);
    const block = listpacks.block(r);
    const view = this.arena.view[block >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    view.setUint8(first + p, DELETED);
    const saved = view.getUint16(first + SAVED, true) - this.nameBytes - 1;
    if (saved > 0) view.setUint16(first + SAVED, saved, true);
    else this.unshare(r, 'pairs');
  }

  // ---- iteration -----------------------------------------------------------

  start(cursor: SharedCursor): void {
    const list = (cursor.list = this.listOf(cursor.r));
    cursor.p = HEADER_BYTES;
    cursor.q = this.lists.start(list);
    cursor.namesEnd = cursor.q + this.lists.bytes(list);
  }

  /**
   * Skips `skipped` shared fields, reads the next one and returns −1. If the cursor reaches the ordinary pairs first,
   * returns how many of those are left to skip.
   */
  next(cursor: SharedCursor, skipped: number): number {
    const { arena } = this;
    const block = this.listpacks.block(cursor.r);
    const u8 = arena.u8[block >>> SEG_SHIFT];
    const view = arena.view[block >>> SEG_SHIFT];
    const names = arena.u8[cursor.list >>> SEG_SHIFT];
    const namesView = arena.view[cursor.list >>> SEG_SHIFT];
    while (cursor.q < cursor.namesEnd) {
      const { q } = cursor;
      const p = ((block & SEG_MASK) << 3) + cursor.p;
      const isDeleted = u8[p] === DELETED;
      cursor.q += contentBytes(names, namesView, q);
      cursor.p += isDeleted ? 1 : contentBytes(u8, view, p);
      if (isDeleted || skipped-- > 0) continue;
      readEntry(names, namesView, q, cursor.field);
      readEntry(u8, view, p, cursor.value);
      break;
    }
    return skipped;
  }

  /** Passes the shared fields and their values to `sink`. Returns the offset of the ordinary pairs. */
  emit(r: number, sink: ElementSink): number {
    const { arena, lists, slice } = this;
    const block = this.listpacks.block(r);
    const u8 = arena.u8[block >>> SEG_SHIFT];
    const view = arena.view[block >>> SEG_SHIFT];
    const list = this.listOf(r);
    const names = arena.u8[list >>> SEG_SHIFT];
    const namesView = arena.view[list >>> SEG_SHIFT];
    const first = (block & SEG_MASK) << 3;
    let p = first + HEADER_BYTES;
    for (let q = lists.start(list), stop = q + lists.bytes(list); q < stop; ) {
      const isDeleted = u8[p] === DELETED;
      q += isDeleted ? contentBytes(names, namesView, q) : emitEntry(sink, names, namesView, q, slice);
      p += isDeleted ? 1 : emitEntry(sink, u8, view, p, slice);
    }
    return p - first;
  }

  // ---- other layouts -------------------------------------------------------

  /**
   * Points `out` at all fields and values as listpack entries: as ordinary pairs, as triples with an expiry time of 0,
   * or with the backlens of Redis' format. They are valid until the next call, or until `Listpacks.entries`.
   */
  expand(r: number, layout: 'pairs' | 'triples' | 'backlens', out: Slice): void {
    const { arena, listpacks, lists } = this;
    const block = listpacks.block(r);
    const u8 = arena.u8[block >>> SEG_SHIFT];
    const view = arena.view[block >>> SEG_SHIFT];
    const list = this.listOf(r);
    const names = arena.u8[list >>> SEG_SHIFT];
    const namesView = arena.view[list >>> SEG_SHIFT];
    const hasBacklens = layout === 'backlens';
    const first = (block & SEG_MASK) << 3;
    const stop = first + listpacks.end(r);
    let q = lists.start(list);
    const namesEnd = q + lists.bytes(list);
    listpacks.reserveSerialized(listpacks.end(r) + lists.bytes(list), listpacks.count(r), out);
    for (let p = first + HEADER_BYTES; p < stop; ) {
      if (u8[p] === DELETED) {
        q += contentBytes(names, namesView, q);
        p++;
        continue;
      }
      if (q < namesEnd) q += appendEntry(out, names, namesView, q, hasBacklens);
      else p += appendEntry(out, u8, view, p, hasBacklens);
      p += appendEntry(out, u8, view, p, hasBacklens);
      if (layout === 'triples') out.u8[out.len++] = 0;
    }
  }

  /** Gives a hash its own copy of the names. */
  unshare(r: number, layout: 'pairs' | 'triples'): void {
    const { arena, listpacks, slice } = this;
    const list = this.listOf(r);
    this.expand(r, layout, slice);
    listpacks.splice(r, 0, listpacks.end(r), slice.len, layout === 'pairs' ? -1 : (listpacks.count(r) >> 1) - 1);
    this.lists.release(list);
    const block = listpacks.block(r);
    const seg = block >>> SEG_SHIFT;
    copyBytes(arena.u8[seg], arena.view[seg], (block & SEG_MASK) << 3, slice.u8, slice.view, 0, slice.len);
  }

  /** Frees a HASH_LISTPACK of either layout. */
  clear(r: number): void {
    if (this.isShared(r)) this.lists.release(this.listOf(r));
    this.listpacks.clear(r);
  }

  /** Moves a HASH_LISTPACK of either layout. */
  relocate(r: number, mover: Mover): void {
    this.listpacks.relocate(r, mover);
    if (!this.isShared(r)) return;
    const block = this.listpacks.block(r);
    this.arena.i32[block >>> SEG_SHIFT][(block & SEG_MASK) << 1] = this.lists.relocate(this.listOf(r), mover);
  }
}
