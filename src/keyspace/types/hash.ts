/**
 * The operations on hashes. Each takes the entry `e` of a key and hides the encoding.
 *
 *   HASH_LISTPACK  field, value, field, value … in one block, searched linearly      structures/listpack-block.ts
 *   HASH_TABLE     one entry per field                                               structures/members.ts
 *
 * A hash starts as a listpack. It is converted to a hash table when it exceeds `hash-max-listpack-entries` or
 * `hash-max-listpack-value`, and is never converted back. The command handler deletes the key when the hash is empty.
 *
 * HOT path (benchmark: HSET). Returned slices are valid until the next write to the hash. Input slices must not point
 * into the hash's own memory.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import { HASH_LISTPACK, HASH_TABLE, type Kind, SEG_MASK, SEG_SHIFT } from '../entry.js';
import type { TypeLimits } from './limits.js';
import { readEntry } from './structures/listpack.js';
import { type Members, TableCursor } from './structures/members.js';
import { PAIRS, type Listpacks } from './structures/listpack-block.js';
import { kindOf, recordOf, setKind } from './record.js';

/** An iterator over a hash. Each step sets `field` and `value`. */
export class HashCursor {
  readonly field = new Slice();
  readonly value = new Slice();
  /** The address of the hash's fixed-size record (see record.ts). */
  r = 0;
  isTable = false;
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
  private readonly iterator = new HashCursor();

  constructor(
    private readonly arena: Arena,
    private readonly listpacks: Listpacks,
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
    if (kindOf(this.arena, e) === HASH_LISTPACK) {
      const p = this.listpacks.find(r, field, PAIRS);
      if (p < 0) return false;
      this.listpacks.read(r, this.listpacks.skip(r, p), out);
      return true;
    }
    const m = this.members.find(r, field);
    if (m !== 0) this.members.value(m, out);
    return m !== 0;
  }

  has(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    return kindOf(this.arena, e) === HASH_LISTPACK
      ? this.listpacks.find(r, field, PAIRS) >= 0
      : this.members.find(r, field) !== 0;
  }

  /** Sets the value of a field. Returns true if the field is new. */
  set(e: number, field: Slice, value: Slice): boolean {
    const { limits, listpacks } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_TABLE) return this.members.setField(r, field, value);
    if (field.len > limits.hashMaxListpackValue || value.len > limits.hashMaxListpackValue) {
      this.convertToTable(e);
      return this.members.setField(r, field, value);
    }
    const p = listpacks.find(r, field, PAIRS);
    if (p >= 0) {
      listpacks.replace(r, listpacks.skip(r, p), value);
      return false;
    }
    listpacks.append(r, field);
    listpacks.append(r, value);
    if (listpacks.count(r) > limits.hashMaxListpackEntries * 2) this.convertToTable(e);
    return true;
  }

  /**
   * Converts a listpack to a hash table if the longest HSET argument exceeds `hash-max-listpack-value`. Called before
   * HSET writes anything (`hashTypeTryConversion`).
   */
  convertIfTooLong(e: number, longest: number): void {
    if (longest > this.limits.hashMaxListpackValue && kindOf(this.arena, e) === HASH_LISTPACK) this.convertToTable(e);
  }

  /**
   * Converts a listpack to a hash table if it exceeds `hash-max-listpack-entries`. Called after a whole listpack has
   * been loaded.
   */
  convertIfTooLarge(e: number): void {
    if (this.count(e) > this.limits.hashMaxListpackEntries && kindOf(this.arena, e) === HASH_LISTPACK)
      this.convertToTable(e);
  }

  /** Deletes a field. Returns false if it does not exist. */
  delete(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_LISTPACK) {
      const p = this.listpacks.find(r, field, PAIRS);
      if (p >= 0) this.listpacks.remove(r, p, 2);
      return p >= 0;
    }
    const m = this.members.find(r, field);
    if (m !== 0) this.members.remove(r, m);
    return m !== 0;
  }

  private convertToTable(e: number): void {
    const { arena, members, listpacks, iterator } = this;
    const r = recordOf(arena, e);
    const end = listpacks.end(r);
    const block = listpacks.detach(r);
    setKind(arena, e, HASH_TABLE);
    if (block === 0) return;
    const seg = block >>> SEG_SHIFT;
    const first = (block & SEG_MASK) << 3;
    for (let p = first; p < first + end; ) {
      p = readEntry(arena.u8[seg], arena.view[seg], p, iterator.field);
      p = readEntry(arena.u8[seg], arena.view[seg], p, iterator.value);
      members.setField(r, iterator.field, iterator.value);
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
    cursor.isTable = kind === HASH_TABLE;
    cursor.p = 0;
    this.members.start(cursor.table);
  }

  next(cursor: HashCursor): boolean {
    const { members, listpacks } = this;
    const { r } = cursor;
    if (cursor.isTable) {
      const m = members.next(r, cursor.table);
      if (m !== 0) this.readField(m, cursor);
      return m !== 0;
    }
    if (cursor.p >= listpacks.end(r)) return false;
    cursor.p = listpacks.read(r, listpacks.read(r, cursor.p, cursor.field), cursor.value);
    return true;
  }

  private readField(m: number, cursor: HashCursor): void {
    this.members.key(m, cursor.field);
    this.members.value(m, cursor.value);
  }

  /**
   * Implements HSCAN. Passes about `count` fields to `sink`, or all fields if the hash is a listpack. Returns the next
   * cursor, or 0 at the end.
   */
  scan(e: number, cursor: number, count: number, sink: FieldSink): number {
    const r = recordOf(this.arena, e);
    const { iterator } = this;
    if (kindOf(this.arena, e) === HASH_LISTPACK) {
      for (this.start(e, iterator); this.next(iterator); ) sink.pair(iterator.field, iterator.value);
      return 0;
    }
    return this.members.scan(r, cursor, count, (m) => this.emit(m, sink));
  }

  private emit(m: number, sink: FieldSink): void {
    this.readField(m, this.iterator);
    sink.pair(this.iterator.field, this.iterator.value);
  }

  // ---- random fields -------------------------------------------------------

  /** Sets `cursor.field` and `cursor.value` to a random field and its value. The hash must not be empty. */
  random(e: number, random: () => number, cursor: HashCursor): void {
    const { listpacks } = this;
    const r = recordOf(this.arena, e);
    if (kindOf(this.arena, e) === HASH_TABLE) return this.readField(this.members.random(r, random), cursor);
    const p = listpacks.seek(r, Math.floor((random() * listpacks.count(r)) / 2) * 2);
    listpacks.read(r, listpacks.read(r, p, cursor.field), cursor.value);
  }

  /** Passes `n` distinct, uniformly chosen fields to `sink`. `n` must not exceed the number of fields. */
  sample(e: number, n: number, random: () => number, sink: FieldSink): void {
    const { iterator } = this;
    let left = this.count(e);
    if (kindOf(this.arena, e) === HASH_TABLE && n * 3 < left)
      return this.members.sample(recordOf(this.arena, e), n, random, (m) => this.emit(m, sink));
    for (this.start(e, iterator); n > 0 && this.next(iterator); left--) {
      if (random() * left >= n) continue;
      sink.pair(iterator.field, iterator.value);
      n--;
    }
  }

  // ---- operations on a record (values.ts) ----------------------------------

  countOf(kind: Kind, r: number): number {
    return kind === HASH_LISTPACK ? this.listpacks.count(r) / 2 : this.members.count(r);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (kind === HASH_LISTPACK) this.listpacks.copy(from, to);
    else this.members.copy(from, to, this.iterator.table);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    return kind === HASH_LISTPACK ? this.listpacks.memory(r) : this.members.memory(r, this.iterator.table, samples);
  }
}
