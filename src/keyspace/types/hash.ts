/**
 * The operations on hashes. Each takes the entry `e` of a key and hides the encoding.
 *
 *   HASH_LISTPACK  field, value, field, value … in one block, searched linearly      structures/listpack-block.ts
 *   HASH_TABLE     one entry per field                                               structures/members.ts
 *
 * A hash starts as a listpack. It is converted to a hash table when it exceeds `hash-max-listpack-entries` or
 * `hash-max-listpack-value`, and is never converted back. The command handler deletes the key when the hash is empty.
 *
 * HOT. Returned slices are valid until the next write to the hash. Input slices must not point into it. bench: HSET
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { HASH_PACK, HASH_TABLE, type Kind, SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { TypeLimits } from './limits.js';
import { readEntry } from './structures/listpack.js';
import { type Members, TableCursor } from './structures/members.js';
import { PAIRS, type Packs } from './structures/pack.js';
import { kindOf, recordOf, setKind } from './record.js';

/** An iterator over a hash. Each step sets `field` and `value`. */
export class HashCursor {
  readonly field = new Slice();
  readonly value = new Slice();
  /** The record of the hash, and whether it is encoded as a hash table. */
  r = 0;
  big = false;
  p = 0;
  readonly table = new TableCursor();
}

/** Receives fields one at a time (HSCAN). Both slices are valid only during the call. */
export interface FieldSink {
  pair(field: Slice, value: Slice): void;
}

export class HashType {
  /** A shared cursor for command handlers, valid during one command. */
  readonly cursor = new HashCursor();
  private readonly walk = new HashCursor();

  constructor(
    private readonly arena: Arena,
    private readonly packs: Packs,
    private readonly members: Members,
    private readonly limits: TypeLimits,
  ) {}

  /** The number of fields. */
  count(e: number): number {
    return this.countOf(kindOf(this.arena, e), recordOf(this.arena, e));
  }

  /** Points `out` at the value of a field. Returns false if the field does not exist. */
  get(e: number, field: Slice, out: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_PACK) {
      const p = this.packs.find(r, field, PAIRS);
      if (p < 0) return false;
      this.packs.read(r, this.packs.skip(r, p), out);
      return true;
    }
    const m = this.members.find(r, field);
    if (m !== 0) this.members.value(m, out);
    return m !== 0;
  }

  has(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    return kindOf(this.arena, e) === HASH_PACK
      ? this.packs.find(r, field, PAIRS) >= 0
      : this.members.find(r, field) !== 0;
  }

  /** Sets a field. Returns true if it is new. */
  set(e: number, field: Slice, value: Slice): boolean {
    const { limits, packs } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_TABLE) return this.members.setField(r, field, value);
    if (field.len > limits.hashMaxListpackValue || value.len > limits.hashMaxListpackValue) {
      this.enlarge(e);
      return this.members.setField(r, field, value);
    }
    const p = packs.find(r, field, PAIRS);
    if (p >= 0) {
      packs.replace(r, packs.skip(r, p), value);
      return false;
    }
    packs.append(r, field);
    packs.append(r, value);
    if (packs.count(r) > limits.hashMaxListpackEntries * 2) this.enlarge(e);
    return true;
  }

  /** Converts a listpack before HSET writes anything, if the longest argument is too long (`hashTypeTryConversion`). */
  expect(e: number, longest: number): void {
    if (longest > this.limits.hashMaxListpackValue && kindOf(this.arena, e) === HASH_PACK) this.enlarge(e);
  }

  /** Converts a listpack that was loaded as a whole, if it exceeds `hash-max-listpack-entries`. */
  settle(e: number): void {
    if (this.count(e) > this.limits.hashMaxListpackEntries && kindOf(this.arena, e) === HASH_PACK) this.enlarge(e);
  }

  /** Deletes a field. Returns false if it does not exist. */
  delete(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_PACK) {
      const p = this.packs.find(r, field, PAIRS);
      if (p >= 0) this.packs.remove(r, p, 2);
      return p >= 0;
    }
    const m = this.members.find(r, field);
    if (m !== 0) this.members.remove(r, m);
    return m !== 0;
  }

  private enlarge(e: number): void {
    const { arena, members, packs, walk } = this;
    const r = recordOf(arena, e);
    const end = packs.end(r);
    const block = packs.detach(r);
    setKind(arena, e, HASH_TABLE);
    if (block === 0) return;
    const seg = block >>> SEG_SHIFT;
    const first = (block & SEG_MASK) << 3;
    for (let p = first; p < first + end; ) {
      p = readEntry(arena.u8[seg], arena.view[seg], p, walk.field);
      p = readEntry(arena.u8[seg], arena.view[seg], p, walk.value);
      members.setField(r, walk.field, walk.value);
    }
    arena.free(block);
  }

  // ---- iteration -----------------------------------------------------------

  /** Starts iterating over all fields. Call `next` until it returns false, and do not modify the hash meanwhile. */
  start(e: number, cursor: HashCursor): void {
    this.startAt(kindOf(this.arena, e), recordOf(this.arena, e), cursor);
  }

  private startAt(kind: Kind, r: number, cursor: HashCursor): void {
    cursor.r = r;
    cursor.big = kind === HASH_TABLE;
    cursor.p = 0;
    this.members.start(cursor.table);
  }

  next(cursor: HashCursor): boolean {
    const { members, packs } = this;
    const { r } = cursor;
    if (cursor.big) {
      const m = members.next(r, cursor.table);
      if (m !== 0) this.look(m, cursor);
      return m !== 0;
    }
    if (cursor.p >= packs.end(r)) return false;
    cursor.p = packs.read(r, packs.read(r, cursor.p, cursor.field), cursor.value);
    return true;
  }

  private look(m: number, cursor: HashCursor): void {
    this.members.key(m, cursor.field);
    this.members.value(m, cursor.value);
  }

  /** HSCAN: emits about `count` fields of a table, or a whole listpack. Returns the next cursor, or 0 at the end. */
  scan(e: number, cursor: number, count: number, sink: FieldSink): number {
    const r = recordOf(this.arena, e);
    const { walk } = this;
    if (kindOf(this.arena, e) === HASH_PACK) {
      for (this.start(e, walk); this.next(walk); ) sink.pair(walk.field, walk.value);
      return 0;
    }
    return this.members.scan(r, cursor, count, (m) => this.give(m, sink));
  }

  private give(m: number, sink: FieldSink): void {
    this.look(m, this.walk);
    sink.pair(this.walk.field, this.walk.value);
  }

  // ---- random fields -------------------------------------------------------

  /** Points the slices of `cursor` at a random field. The hash must not be empty. */
  random(e: number, random: () => number, cursor: HashCursor): void {
    const { packs } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_TABLE) return this.look(this.members.random(r, random), cursor);
    const p = packs.seek(r, Math.floor((random() * packs.count(r)) / 2) * 2);
    packs.read(r, packs.read(r, p, cursor.field), cursor.value);
  }

  /** Emits `n` distinct fields, chosen uniformly. `n` must not exceed the number of fields. */
  sample(e: number, n: number, random: () => number, sink: FieldSink): void {
    const { walk } = this;
    let left = this.count(e);
    if (kindOf(this.arena, e) === HASH_TABLE && n * 3 < left)
      return this.members.draw(recordOf(this.arena, e), n, random, (m) => this.give(m, sink));
    for (this.start(e, walk); n > 0 && this.next(walk); left--) {
      if (random() * left >= n) continue;
      sink.pair(walk.field, walk.value);
      n--;
    }
  }

  // ---- operations on a record (values.ts) ----------------------------------

  countOf(kind: Kind, r: number): number {
    return kind === HASH_PACK ? this.packs.count(r) / 2 : this.members.count(r);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (kind === HASH_PACK) this.packs.copy(from, to);
    else this.members.copy(from, to, this.walk.table);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    return kind === HASH_PACK ? this.packs.memory(r) : this.members.memory(r, this.walk.table, samples);
  }
}
