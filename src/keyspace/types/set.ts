/**
 * The operations on sets. Each takes the entry `e` of a key and hides the encoding.
 *
 *   SET_INTSET  sorted integers in one block      structures/intset.ts
 *   SET_TABLE   one entry per member              structures/members.ts
 *
 * A set starts as an intset. It is converted to a hash table when a non-integer is added or it exceeds
 * `set-max-intset-entries`, and is never converted back. The command handler deletes the key when the set is empty.
 *
 * HOT. Returned slices are valid until the next write to the set. Input slices must not point into it.
 * bench: SADD, SPOP
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { type Kind, SEG_MASK, SEG_SHIFT, SET_INTSET, SET_TABLE } from '../entry.js';
import type { Intsets } from './structures/intset.js';
import type { Sink } from './door.js';
import type { TypeLimits } from './limits.js';
import { Packed } from './structures/listpack.js';
import { type Members, TableCursor, UNSCORED } from './structures/members.js';
import { kindOf, recordOf, setKind } from './record.js';

/** The maximum number of intset entries, regardless of `set-max-intset-entries`. */
const MAX_INTSET = 1 << 30;

/** An iterator over a set. Each step sets `member`. */
export class SetCursor {
  readonly member = new Slice();
  /** The record of the set, and whether it is encoded as a hash table. */
  r = 0;
  big = false;
  index = 0;
  readonly table = new TableCursor();
}

export class SetType {
  /** A shared cursor for command handlers, valid during one command. */
  readonly cursor = new SetCursor();
  private readonly walk = new SetCursor();
  private readonly packed = new Packed();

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
    this.packed.measure(member);
    return this.packed.isInteger && this.intsets.has(r, this.packed);
  }

  /** Adds a member. Returns false if it already exists. */
  add(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_INTSET) {
      this.packed.measure(member);
      if (this.packed.isInteger) {
        if (!this.intsets.add(r, this.packed)) return false;
        if (this.intsets.count(r) > Math.min(this.limits.setMaxIntsetEntries, MAX_INTSET)) this.enlarge(e);
        return true;
      }
      this.enlarge(e);
    }
    if (this.members.find(r, member) !== 0) return false;
    this.members.add(r, member, 0, UNSCORED);
    return true;
  }

  /** Converts an intset that was loaded as a whole, if it exceeds `set-max-intset-entries`. */
  settle(e: number): void {
    if (this.count(e) > this.limits.setMaxIntsetEntries && kindOf(this.arena, e) === SET_INTSET) this.enlarge(e);
  }

  /** Deletes a member. Returns false if it does not exist. */
  delete(e: number, member: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_INTSET) {
      this.packed.measure(member);
      return this.packed.isInteger && this.intsets.delete(r, this.packed);
    }
    const m = this.members.find(r, member);
    if (m !== 0) this.members.remove(r, m);
    return m !== 0;
  }

  private enlarge(e: number): void {
    const { arena, intsets, members, walk } = this;
    const r = recordOf(arena, e);
    const { member } = walk;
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
    cursor.big = kindOf(this.arena, e) === SET_TABLE;
    cursor.index = 0;
    this.members.start(cursor.table);
  }

  next(cursor: SetCursor): boolean {
    if (cursor.big) {
      const m = this.members.next(cursor.r, cursor.table);
      if (m !== 0) this.members.key(m, cursor.member);
      return m !== 0;
    }
    if (cursor.index >= this.intsets.count(cursor.r)) return false;
    this.intsets.read(cursor.r, cursor.index++, cursor.member);
    return true;
  }

  /** SSCAN: emits about `count` members of a table, or a whole intset. Returns the next cursor, or 0 at the end. */
  scan(e: number, cursor: number, count: number, sink: Sink): number {
    const { walk } = this;
    const { member } = walk;
    if (kindOf(this.arena, e) === SET_INTSET) {
      for (this.start(e, walk); this.next(walk); ) sink.bulk(member.u8, member.view, member.off, member.len);
      return 0;
    }
    const r = recordOf(this.arena, e);
    return this.members.scan(r, cursor, count, (m) => this.give(m, sink));
  }

  private give(m: number, sink: Sink): void {
    const { member } = this.walk;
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

  /** Emits a random member and removes it. The set must not be empty. */
  pop(e: number, random: () => number, sink: Sink): void {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === SET_TABLE) {
      const m = this.members.random(r, random);
      this.give(m, sink);
      return this.members.remove(r, m);
    }
    const { member } = this.walk;
    const index = Math.floor(random() * this.intsets.count(r));
    this.intsets.read(r, index, member);
    sink.bulk(member.u8, member.view, member.off, member.len);
    this.intsets.removeAt(r, index);
  }

  /** Emits `n` distinct members, chosen uniformly. `n` must not exceed the size of the set. */
  sample(e: number, n: number, random: () => number, sink: Sink): void {
    const { walk } = this;
    const { member } = walk;
    let left = this.count(e);
    if (kindOf(this.arena, e) === SET_TABLE && n * 3 < left)
      return this.members.draw(recordOf(this.arena, e), n, random, (m) => this.give(m, sink));
    for (this.start(e, walk); n > 0 && this.next(walk); left--) {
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
    else this.members.copy(from, to, this.walk.table);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    return kind === SET_INTSET ? this.intsets.memory(r) : this.members.memory(r, this.walk.table, samples);
  }
}
