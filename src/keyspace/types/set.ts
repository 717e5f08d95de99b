/**
 * The operations on sets. Each takes the entry `e` of a key and hides the encoding.
 *
 *   SET_INTSET  sorted integers in one block      structures/intset.ts
 *   SET_TABLE   one entry per member              structures/members.ts
 *
 * A set starts as an intset. It is converted to a hash table when a non-integer is added or it exceeds
 * `set-max-intset-entries`, and is never converted back. The command handler deletes the key when the set is empty.
 *
 * HOT path (benchmarks: SADD, SPOP). Returned slices are valid until the next write to the set. Input slices must not
 * point into the set's own memory.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { type Kind, SEG_MASK, SEG_SHIFT, SET_INTSET, SET_TABLE } from '../entry.js';
import type { Intsets } from './structures/intset.js';
import type { ElementSink } from './common.js';
import type { TypeLimits } from './limits.js';
import { ListpackValue } from './structures/listpack.js';
import { type Members, TableCursor, UNSCORED } from './structures/members.js';
import { kindOf, recordOf, setKind } from './record.js';

/** The maximum number of intset entries, regardless of `set-max-intset-entries`. */
const MAX_INTSET = 1 << 30;

/** An iterator over a set. Each step sets `member`. */
export class SetCursor {
  readonly member = new Slice();
  /** The address of the set's fixed-size record (see record.ts). */
  r = 0;
  isTable = false;
  index = 0;
  readonly table = new TableCursor();
}

export class SetType {
  /** A shared cursor for command handlers, valid during one command. */
  readonly cursor = new SetCursor();
  private readonly iterator = new SetCursor();
  private readonly encoded = new ListpackValue();

  constructor(
    private readonly arena: Arena,
    private readonly intsets: Intsets,
    private readonly members: Members,
    private readonly limits: TypeLimits,
  ) {}

  /** The number of members. */
  count(e: number): number {
    return this.countOf(kindOf(this.arena, e), recordOf(this.arena, e));
  }

  has(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_TABLE) return this.members.find(r, member) !== 0;
    this.encoded.measure(member);
    return this.encoded.isInteger && this.intsets.has(r, this.encoded);
  }

  /** Adds a member. Returns false if it already exists. */
  add(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_INTSET) {
      this.encoded.measure(member);
      if (this.encoded.isInteger) {
        if (!this.intsets.add(r, this.encoded)) return false;
        if (this.intsets.count(r) > Math.min(this.limits.setMaxIntsetEntries, MAX_INTSET)) this.convertToTable(e);
        return true;
      }
      this.convertToTable(e);
    }
    if (this.members.find(r, member) !== 0) return false;
    this.members.add(r, member, 0, UNSCORED);
    return true;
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
    const m = this.members.find(r, member);
    if (m !== 0) this.members.remove(r, m);
    return m !== 0;
  }

  private convertToTable(e: number): void {
    const { arena, intsets, members, iterator } = this;
    const r = recordOf(arena, e);
    const { member } = iterator;
    const count = intsets.count(r);
    const width = intsets.width(r);
    const block = intsets.detach(r);
    setKind(arena, e, SET_TABLE);
    if (block === 0) return;
    const view = arena.view[block >>> SEG_SHIFT];
    let at = (block & SEG_MASK) << 3;
    for (let k = count; k > 0; k--, at += width) {
      if (width === 8) member.int64(view.getInt32(at + 4, true), view.getInt32(at, true));
      else member.integer(width === 2 ? view.getInt16(at, true) : view.getInt32(at, true));
      members.find(r, member);
      members.add(r, member, 0, UNSCORED);
    }
    arena.free(block);
  }

  // ---- iteration -----------------------------------------------------------

  /** Starts iterating over all members. Call `next` until it returns false, and do not modify the set meanwhile. */
  start(e: number, cursor: SetCursor): void {
    cursor.r = recordOf(this.arena, e);
    cursor.isTable = kindOf(this.arena, e) === SET_TABLE;
    cursor.index = 0;
    this.members.start(cursor.table);
  }

  next(cursor: SetCursor): boolean {
    if (cursor.isTable) {
      const m = this.members.next(cursor.r, cursor.table);
      if (m !== 0) this.members.key(m, cursor.member);
      return m !== 0;
    }
    if (cursor.index >= this.intsets.count(cursor.r)) return false;
    this.intsets.read(cursor.r, cursor.index++, cursor.member);
    return true;
  }

  /**
   * Implements SSCAN. Passes about `count` members to `sink`, or all members if the set is an intset. Returns the next
   * cursor, or 0 at the end.
   */
  scan(e: number, cursor: number, count: number, sink: ElementSink): number {
    const { iterator } = this;
    const { member } = iterator;
    if (kindOf(this.arena, e) === SET_INTSET) {
      for (this.start(e, iterator); this.next(iterator); ) sink.bulk(member.u8, member.view, member.off, member.len);
      return 0;
    }
    const r = recordOf(this.arena, e);
    return this.members.scan(r, cursor, count, (m) => this.emit(m, sink));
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
    else this.intsets.read(r, Math.floor(random() * this.intsets.count(r)), out);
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
    return kind === SET_INTSET ? this.intsets.count(r) : this.members.count(r);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (kind === SET_INTSET) this.intsets.copy(from, to);
    else this.members.copy(from, to, this.iterator.table);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    return kind === SET_INTSET ? this.intsets.memory(r) : this.members.memory(r, this.iterator.table, samples);
  }
}
