/**
 * The operations on hashes. Each takes the entry `e` of a key and hides the encoding.
 *
 *   HASH_LISTPACK  field, value, field, value … in one block, searched linearly      structures/listpack-block.ts
 *   HASH_TABLE     one entry per field                                               structures/members.ts
 *   …_TTL          the same two, with an expiry time per field                       hash-ttls.ts
 *
 * A hash starts as a listpack. It is converted to a hash table when it exceeds `hash-max-listpack-entries` or
 * `hash-max-listpack-value`, and is never converted back. The command handler deletes the key when the hash is empty.
 *
 * HOT path (benchmark: HSET). Returned slices are valid until the next write to the hash. Input slices must not point
 * into the hash's own memory.
 */
import { Slice } from '../../base/slice.js';
import type { Arena } from '../arena.js';
import {
  canHaveFieldTtls,
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  hasMembers,
  type Kind,
  NO_EXPIRY,
} from '../entry.js';
import type { TypeLimits } from './limits.js';
import { type Members, TableCursor } from './structures/members.js';
import { type Listpacks, PAIRS, TRIPLES } from './structures/listpack-block.js';
import { attachRecord, kindOf, newRecord, recordOf } from './record.js';
import type { HashTtls } from './hash-ttls.js';

/** An iterator over a hash. Each step sets `field`, `value` and `expireAt`. Expired fields are included. */
export class HashCursor {
  readonly field = new Slice();
  readonly value = new Slice();
  expireAt = NO_EXPIRY;
  hasTtls = false;
  /** The address of the hash's fixed-size record (see record.ts). */
  r = 0;
  isTable = false;
  p = 0;
  readonly table = new TableCursor();
}

/** Receives fields one at a time (HSCAN). Both slices are valid only during the call. */
export interface FieldSink {
  pair(field: Slice, value: Slice, expireAt: number): void;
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
    readonly ttls: HashTtls,
  ) {}

  /** The number of fields. */
  count(e: number): number {
    return this.countOf(kindOf(this.arena, e), recordOf(this.arena, e));
  }

  /** Points `out` at the value of a field. Returns false if the field does not exist. */
  get(e: number, field: Slice, out: Slice): boolean {
    const r = recordOf(this.arena, e);
    const kind = kindOf(this.arena, e);
    if (!hasMembers(kind)) {
      const p = this.listpacks.find(r, field, strideOf(kind));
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
    const kind = kindOf(this.arena, e);
    return hasMembers(kind) ? this.members.find(r, field) !== 0 : this.listpacks.find(r, field, strideOf(kind)) >= 0;
  }

  /** Like `get`, but returns the expiry time: Infinity for a field without a TTL, and NaN for a missing field. */
  getWithTtl(e: number, field: Slice, out: Slice): number {
    if (canHaveFieldTtls(kindOf(this.arena, e))) return this.ttls.get(e, field, out);
    return this.get(e, field, out) ? NO_EXPIRY : Number.NaN;
  }

  /** Sets the value of a field and removes its TTL. Returns true if the field is new. */
  set(e: number, field: Slice, value: Slice): boolean {
    const { limits, listpacks } = this;
    const r = recordOf(this.arena, e);
    const kind = kindOf(this.arena, e);
    if (kind === HASH_TABLE) return this.members.setField(r, field, value);
    if (kind !== HASH_LISTPACK) return this.ttls.put(e, field, value, NO_EXPIRY);
    if (field.len > limits.hashMaxListpackValue || value.len > limits.hashMaxListpackValue) {
      this.convertToTable(e);
      return this.set(e, field, value);
    }
    const p = listpacks.find(r, field, PAIRS);
    if (p >= 0) {
      listpacks.replace(r, listpacks.skip(r, p), value);
      return false;
    }
    listpacks.insertPair(r, listpacks.end(r), field, value);
    if (listpacks.count(r) > limits.hashMaxListpackEntries * 2) this.convertToTable(e);
    return true;
  }

  /**
   * Converts a listpack to a hash table if the longest HSET argument exceeds `hash-max-listpack-value`. Called before
   * HSET writes anything (`hashTypeTryConversion`).
   */
  convertIfTooLong(e: number, longest: number): void {
    if (longest <= this.limits.hashMaxListpackValue) return;
    const kind = kindOf(this.arena, e);
    if (kind === HASH_LISTPACK) this.convertToTable(e);
    else if (kind === HASH_LISTPACK_TTL) this.ttls.convertToTable(e);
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
    const kind = kindOf(this.arena, e);
    if (canHaveFieldTtls(kind)) return this.ttls.delete(e, field);
    if (kind === HASH_LISTPACK) {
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
    const table = newRecord(arena, HASH_TABLE);
    for (let p = 0; p < listpacks.end(r); members.setField(table, iterator.field, iterator.value))
      p = listpacks.read(r, listpacks.read(r, p, iterator.field), iterator.value);
    listpacks.clear(r);
    attachRecord(arena, e, HASH_TABLE, table);
  }

  // ---- iteration -----------------------------------------------------------

  /** Starts iterating over all fields. Call `next` until it returns false, and do not modify the hash meanwhile. */
  start(e: number, cursor: HashCursor): void {
    this.startAt(kindOf(this.arena, e), recordOf(this.arena, e), cursor);
  }

  private startAt(kind: Kind, r: number, cursor: HashCursor): void {
    cursor.r = r;
    cursor.isTable = hasMembers(kind);
    cursor.hasTtls = canHaveFieldTtls(kind);
    cursor.expireAt = NO_EXPIRY;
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
    if (cursor.hasTtls) {
      cursor.expireAt = this.ttls.timeAt(r, cursor.p);
      cursor.p = listpacks.skip(r, cursor.p);
    }
    return true;
  }

  private readField(m: number, cursor: HashCursor): void {
    this.members.key(m, cursor.field);
    this.members.value(m, cursor.value);
    if (cursor.hasTtls) cursor.expireAt = this.members.expireAt(m);
  }

  /**
   * Implements HSCAN. Passes about `count` fields to `sink`, or all fields if the hash is a listpack. Returns the next
   * cursor, or 0 at the end.
   */
  scan(e: number, cursor: number, count: number, sink: FieldSink): number {
    const r = recordOf(this.arena, e);
    const { iterator } = this;
    this.start(e, iterator);
    if (!iterator.isTable) {
      while (this.next(iterator)) sink.pair(iterator.field, iterator.value, iterator.expireAt);
      return 0;
    }
    return this.members.scan(r, cursor, count, (m) => this.emit(m, sink));
  }

  private emit(m: number, sink: FieldSink): void {
    this.readField(m, this.iterator);
    sink.pair(this.iterator.field, this.iterator.value, this.iterator.expireAt);
  }

  // ---- random fields -------------------------------------------------------

  /** Sets `cursor.field` and `cursor.value` to a random field and its value. The hash must not be empty. */
  random(e: number, random: () => number, cursor: HashCursor): void {
    const { listpacks } = this;
    const r = recordOf(this.arena, e);
    this.start(e, cursor);
    if (cursor.isTable) return this.readField(this.members.random(r, random), cursor);
    const stride = strideOf(kindOf(this.arena, e));
    cursor.p = listpacks.seek(r, Math.floor((random() * listpacks.count(r)) / stride) * stride);
    this.next(cursor);
  }

  /** Passes `n` distinct, uniformly chosen fields to `sink`. `n` must not exceed the number of fields. */
  sample(e: number, n: number, random: () => number, sink: FieldSink): void {
    const { iterator } = this;
    let left = this.count(e);
    this.start(e, iterator);
    if (iterator.isTable && n * 3 < left)
      return this.members.sample(recordOf(this.arena, e), n, random, (m) => this.emit(m, sink));
    for (; n > 0 && this.next(iterator); left--) {
      if (random() * left >= n) continue;
      sink.pair(iterator.field, iterator.value, iterator.expireAt);
      n--;
    }
  }

  // ---- operations on a record (values.ts) ----------------------------------

  countOf(kind: Kind, r: number): number {
    return hasMembers(kind) ? this.members.count(r) : this.listpacks.count(r) / strideOf(kind);
  }

  copy(kind: Kind, from: number, to: number): void {
    if (hasMembers(kind)) this.members.copy(from, to, this.iterator.table);
    else this.listpacks.copy(from, to);
    if (kind === HASH_TABLE_TTL) this.ttls.buildIndex(to);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    if (!hasMembers(kind)) return this.listpacks.memory(r);
    const index = kind === HASH_TABLE_TTL ? this.ttls.indexMemory(r, samples) : 0;
    return this.members.memory(r, this.iterator.table, samples) + index;
  }
}

/** The number of listpack entries per field. */
function strideOf(kind: Kind): number {
  return kind === HASH_LISTPACK ? PAIRS : TRIPLES;
}
