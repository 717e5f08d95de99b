/**
 * The operations on sets. Each takes the entry `e` of a key and hides the encoding.
 *
 *   SET_INTSET    sorted integers in one block                 structures/intset.ts
 *   SET_LISTPACK  members in insertion order in one block      structures/listpack-block.ts
 *   SET_TABLE     one entry per member                         structures/members.ts
 *
 * A set starts as an intset. Adding a non-integer converts it to a listpack if the set is within `set-max-listpack-*`.
 * A set that exceeds the limits of its encoding becomes a hash table, and is never converted back. The command handler
 * deletes the key when the set is empty.
 *
 * Redis 7.0 has no listpack encoding for sets. Its profile still stores a small set as a listpack, in less than half of
 * the memory, but reports, scans and saves it as a hash table (`emulatesTable`).
 *
 * HOT path (benchmarks: SADD, SPOP). Returned slices are valid until the next write to the set. Input slices must not
 * point into the set's own memory.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { reverse } from '../buckets.js';
import { type Kind, SEG_MASK, SEG_SHIFT, SET_INTSET, SET_LISTPACK, SET_TABLE } from '../entry.js';
import type { Intsets } from './structures/intset.js';
import type { ElementSink } from './common.js';
import type { TypeLimits } from './limits.js';
import { ListpackValue } from './structures/listpack.js';
import { type Members, TableCursor, UNSCORED } from './structures/members.js';
import { attachRecord, kindOf, newRecord, recordOf, setKind } from './record.js';
import { EACH, type Listpacks } from './structures/listpack-block.js';

/** The maximum number of intset entries, regardless of `set-max-intset-entries`. */
const MAX_INTSET = 1 << 30;
/**
 * The most members of a listpack that emulates a hash table. Redis frees a larger table lazily, and INFO shows that.
 */
const MAX_EMULATED = 64;
/** SSCAN treats such a listpack as a table of MAX_EMULATED buckets. This shift maps a reversed hash to its bucket. */
const SCAN_SHIFT = Math.clz32(MAX_EMULATED - 1);

/** An iterator over a set. Each step sets `member`. */
export class SetCursor {
  readonly member = new Slice();
  /** The address of the set's fixed-size record (see record.ts). */
  r = 0;
  kind: Kind = SET_INTSET;
  /** The index in an intset, or the offset in a listpack. */
  index = 0;
  readonly table = new TableCursor();
}

export class SetType {
  /** A shared cursor for command handlers, valid during one command. */
  readonly cursor = new SetCursor();
  private readonly iterator = new SetCursor();
  private readonly encoded = new ListpackValue();
  /** For `scanAsTable`: the bucket of each member, and the size of each bucket. Buckets are numbered in scan order. */
  private readonly buckets = new Uint8Array(MAX_EMULATED);
  private readonly bucketSizes = new Uint8Array(MAX_EMULATED);

  constructor(
    private readonly arena: Arena,
    private readonly intsets: Intsets,
    private readonly listpacks: Listpacks,
    private readonly members: Members,
    private readonly limits: TypeLimits,
  ) {}

  /** The number of members. */
  count(e: number): number {
    return this.countOf(kindOf(this.arena, e), recordOf(this.arena, e));
  }

  /** True if the value is a listpack that clients must see as a hash table. */
  emulatesTable(e: number): boolean {
    return kindOf(this.arena, e) === SET_LISTPACK && !this.limits.listpackSetsAndLists;
  }

  isInteger(member: Slice): boolean {
    this.encoded.measure(member);
    return this.encoded.isInteger;
  }

  has(e: number, member: Slice): boolean {
    return this.hasIn(kindOf(this.arena, e), recordOf(this.arena, e), member);
  }

  /** Like `has`, for the record of a set. */
  hasIn(kind: Kind, r: number, member: Slice): boolean {
    if (kind === SET_TABLE) return this.members.find(r, member) !== 0;
    if (kind === SET_LISTPACK) return this.listpacks.find(r, member, EACH) >= 0;
    this.encoded.measure(member);
    return this.encoded.isInteger && this.intsets.has(r, this.encoded);
  }

  /** Adds a member. Returns false if it already exists. */
  add(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_TABLE) return this.addToTable(r, member);
    if (kindOf(this.arena, e) === SET_INTSET) {
      this.encoded.measure(member);
      if (this.encoded.isInteger) {
        if (!this.intsets.add(r, this.encoded)) return false;
        if (this.intsets.count(r) > this.maxIntsetEntries) this.convertToTable(e);
        return true;
      }
      if (this.intsetFitsListpack(r, member)) this.convertToListpack(e);
      else this.convertToTable(e);
    }
    if (kindOf(this.arena, e) === SET_LISTPACK) {
      if (this.listpacks.find(r, member, EACH) >= 0) return false;
      if (this.fitsListpack(this.listpacks.count(r) + 1, member.len)) {
        this.listpacks.append(r, member);
        return true;
      }
      this.convertToTable(e);
    }
    return this.addToTable(recordOf(this.arena, e), member);
  }

  get maxIntsetEntries(): number {
    return Math.min(this.limits.setMaxIntsetEntries, MAX_INTSET);
  }

  private addToTable(r: number, member: Slice): boolean {
    if (this.members.find(r, member) !== 0) return false;
    this.members.add(r, member, 0, UNSCORED);
    return true;
  }

  fitsListpack(count: number, longest: number): boolean {
    const { limits } = this;
    const maxCount = limits.listpackSetsAndLists ? limits.setMaxListpackEntries : MAX_EMULATED;
    return count <= maxCount && longest <= limits.setMaxListpackValue;
  }

  /** True if the integers of an intset and one more member fit in a listpack. */
  private intsetFitsListpack(r: number, member: Slice): boolean {
    const count = this.intsets.count(r);
    if (!this.fitsListpack(count + 1, member.len)) return false;
    return count === 0 || this.fitsListpack(count, Math.max(this.digitsAt(r, 0), this.digitsAt(r, count - 1)));
  }

  private digitsAt(r: number, index: number): number {
    this.intsets.read(r, index, this.iterator.member);
    return this.iterator.member.len;
  }

  /**
   * Chooses the encoding before SADD adds `count` members, as if all of them were new (`setTypeCreate` and
   * `setTypeMaybeConvert`). Redis 7.0 does not do this. `mayBeIntegers` is false if the first member of a new set is
   * not an integer.
   */
  expect(e: number, count: number, mayBeIntegers = true): void {
    const kind = kindOf(this.arena, e);
    if (kind === SET_TABLE || !this.limits.listpackSetsAndLists) return;
    if (kind === SET_INTSET && mayBeIntegers ? count <= this.limits.setMaxIntsetEntries : this.fitsListpack(count, 0))
      return;
    if (this.count(e) === 0 && this.fitsListpack(count, 0)) this.convertToListpack(e);
    else this.convertToTable(e);
  }

  /**
   * Converts an intset to a hash table if it exceeds `set-max-intset-entries`. Called after a whole intset has been
   * loaded.
   */
  convertIfTooLarge(e: number): void {
    if (this.count(e) > this.limits.setMaxIntsetEntries && kindOf(this.arena, e) === SET_INTSET) this.convertToTable(e);
  }

  /** Deletes a member. Returns false if it does not exist. */
  delete(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_INTSET) {
      this.encoded.measure(member);
      return this.encoded.isInteger && this.intsets.delete(r, this.encoded);
    }
    if (kindOf(this.arena, e) === SET_LISTPACK) {
      const p = this.listpacks.find(r, member, EACH);
      if (p >= 0) this.listpacks.remove(r, p, 1);
      return p >= 0;
    }
    const m = this.members.find(r, member);
    if (m !== 0) this.members.remove(r, m);
    return m !== 0;
  }

  convertToTable(e: number): void {
    const { arena, iterator } = this;
    const table = newRecord(arena, SET_TABLE);
    for (this.start(e, iterator); this.next(iterator); ) this.addToTable(table, iterator.member);
    if (iterator.kind === SET_INTSET) this.intsets.clear(iterator.r);
    else this.listpacks.clear(iterator.r);
    attachRecord(arena, e, SET_TABLE, table);
  }

  convertToListpack(e: number): void {
    const { arena, intsets } = this;
    const r = recordOf(arena, e);
    const { member } = this.iterator;
    const count = intsets.count(r);
    const width = intsets.width(r);
    const block = intsets.detach(r);
    setKind(arena, e, SET_LISTPACK);
    if (block === 0) return;
    const view = arena.view[block >>> SEG_SHIFT];
    let at = (block & SEG_MASK) << 3;
    for (let k = count; k > 0; k--, at += width) {
      if (width === 8) member.int64(view.getInt32(at + 4, true), view.getInt32(at, true));
      else member.integer(width === 2 ? view.getInt16(at, true) : view.getInt32(at, true));
      this.listpacks.append(r, member);
    }
    arena.free(block);
  }

  // ---- iteration -----------------------------------------------------------

  /** Starts iterating over all members. Call `next` until it returns false, and do not modify the set meanwhile. */
  start(e: number, cursor: SetCursor): void {
    cursor.r = recordOf(this.arena, e);
    cursor.kind = kindOf(this.arena, e);
    cursor.index = 0;
    this.members.start(cursor.table);
  }

  next(cursor: SetCursor): boolean {
    if (cursor.kind === SET_TABLE) {
      const m = this.members.next(cursor.r, cursor.table);
      if (m !== 0) this.members.hashedKey(m, cursor.member);
      return m !== 0;
    }
    if (cursor.kind === SET_LISTPACK) {
      if (cursor.index >= this.listpacks.end(cursor.r)) return false;
      cursor.index = this.listpacks.read(cursor.r, cursor.index, cursor.member);
      return true;
    }
    if (cursor.index >= this.intsets.count(cursor.r)) return false;
    this.intsets.read(cursor.r, cursor.index++, cursor.member);
    return true;
  }

  /** Passes all members to `sink`. */
  emitAll(e: number, sink: ElementSink): void {
    const { iterator } = this;
    const { member } = iterator;
    this.start(e, iterator);
    if (iterator.kind === SET_LISTPACK) this.listpacks.emit(iterator.r, 0, sink);
    else while (this.next(iterator)) sink.bulk(member.u8, member.view, member.off, member.len);
  }

  /**
   * Implements SSCAN. Passes about `count` members to `sink`, or all members if the set is not a hash table. Returns
   * the next cursor, or 0 at the end.
   */
  scan(e: number, cursor: number, count: number, sink: ElementSink): number {
    if (this.emulatesTable(e) && (cursor !== 0 || count < this.count(e)))
      return this.scanAsTable(e, cursor, count, sink);
    if (kindOf(this.arena, e) !== SET_TABLE) {
      this.emitAll(e, sink);
      return 0;
    }
    const r = recordOf(this.arena, e);
    return this.members.scan(r, cursor, count, (m) => this.emit(m, sink));
  }

  /** Scans a listpack with the cursors of a hash table, so that a scan can continue after the set is converted. */
  private scanAsTable(e: number, cursor: number, count: number, sink: ElementSink): number {
    const { iterator, buckets, bucketSizes } = this;
    const { member } = iterator;
    bucketSizes.fill(0);
    this.start(e, iterator);
    for (let i = 0; this.next(iterator); i++) {
      buckets[i] = reverse(this.members.hashOf(member)) >>> SCAN_SHIFT;
      bucketSizes[buckets[i]]++;
    }
    const first = reverse(cursor) >>> SCAN_SHIFT;
    let end = first;
    for (let found = 0; end < MAX_EMULATED && found < count; end++) found += bucketSizes[end];
    this.start(e, iterator);
    for (let i = 0; this.next(iterator); i++)
      if (buckets[i] >= first && buckets[i] < end) sink.bulk(member.u8, member.view, member.off, member.len);
    return end === MAX_EMULATED ? 0 : reverse(end << SCAN_SHIFT);
  }

  private emit(m: number, sink: ElementSink): void {
    const { member } = this.iterator;
    this.members.key(m, member);
    sink.bulk(member.u8, member.view, member.off, member.len);
  }

  // ---- random members ------------------------------------------------------

  /** Points `out` at a random member. The set must not be empty. */
  random(e: number, random: () => number, out: Slice): void {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_TABLE) this.members.key(this.members.random(r, random), out);
    else if (kindOf(this.arena, e) === SET_LISTPACK) this.listpacks.read(r, this.randomOffset(r, random), out);
    else this.intsets.read(r, Math.floor(random() * this.intsets.count(r)), out);
  }

  private randomOffset(r: number, random: () => number): number {
    return this.listpacks.seek(r, Math.floor(random() * this.listpacks.count(r)));
  }

  /** Passes a random member to `sink` and removes it. The set must not be empty. */
  pop(e: number, random: () => number, sink: ElementSink): void {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_TABLE) {
      const m = this.members.random(r, random);
      this.emit(m, sink);
      return this.members.remove(r, m);
    }
    const { member } = this.iterator;
    if (kindOf(this.arena, e) === SET_LISTPACK) {
      const p = this.randomOffset(r, random);
      this.listpacks.read(r, p, member);
      sink.bulk(member.u8, member.view, member.off, member.len);
      return this.listpacks.remove(r, p, 1);
    }
    const index = Math.floor(random() * this.intsets.count(r));
    this.intsets.read(r, index, member);
    sink.bulk(member.u8, member.view, member.off, member.len);
    this.intsets.removeAt(r, index);
  }

  /** Passes `n` distinct, uniformly chosen members to `sink`. `n` must not exceed the size of the set. */
  sample(e: number, n: number, random: () => number, sink: ElementSink): void {
    const { iterator } = this;
    const { member } = iterator;
    let left = this.count(e);
    if (kindOf(this.arena, e) === SET_TABLE && n * 3 < left)
      return this.members.sample(recordOf(this.arena, e), n, random, (m) => this.emit(m, sink));
    for (this.start(e, iterator); n > 0 && this.next(iterator); left--) {
      if (random() * left >= n) continue;
      sink.bulk(member.u8, member.view, member.off, member.len);
      n--;
    }
  }

  // ---- operations on a record (values.ts) ----------------------------------

  countOf(kind: Kind, r: number): number {
    if (kind === SET_LISTPACK) return this.listpacks.count(r);
    return kind === SET_INTSET ? this.intsets.count(r) : this.members.count(r);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (kind === SET_INTSET) this.intsets.copy(from, to);
    else if (kind === SET_LISTPACK) this.listpacks.copy(from, to);
    else this.members.copy(from, to, this.iterator.table);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    if (kind === SET_LISTPACK) return this.listpacks.memory(r);
    return kind === SET_INTSET ? this.intsets.memory(r) : this.members.memory(r, this.iterator.table, samples);
  }
}
