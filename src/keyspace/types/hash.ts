/**
 * The operations on hashes. Each takes the entry `e` of a key and hides the encoding.
 *
 *   HASH_LISTPACK  field, value, field, value … in one block, searched linearly      structures/listpack-block.ts
 *                  or only the values, if other hashes have the same field names    structures/shared-hashes.ts
 *   HASH_TABLE     one entry per field                                               structures/members.ts
 *   …_TTL          the same two, with an expiry time per field                       hash-ttls.ts
 *
 * A hash starts as a listpack. It is converted to a hash table when it exceeds `hash-max-listpack-entries` or
 * `hash-max-listpack-value`, and is never converted back. The command handler deletes the key when the hash is empty.
 *
 * HOT path (benchmark: HSET). Returned slices are valid until the next write to the hash. Input slices must not point
 * into the hash's own memory.
 */
import type { Arguments, Slice } from '../../base/slice.js';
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
import type { ElementSink } from './common.js';
import type { TypeLimits } from './limits.js';
import { type Members, TableCursor } from './structures/members.js';
import { type Listpacks, PAIRS, TRIPLES } from './structures/listpack-block.js';
import { SharedCursor, type SharedHashes } from './structures/shared-hashes.js';
import { attachRecord, kindOf, newRecord, recordOf } from './record.js';
import type { HashTtls } from './hash-ttls.js';

/** An iterator over a hash. Each step sets `field`, `value` and `expireAt`. Expired fields are included. */
export class HashCursor extends SharedCursor {
  expireAt = NO_EXPIRY;
  hasTtls = false;
  isTable = false;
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
    readonly shared: SharedHashes,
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
      const p = this.findValue(kind, r, field);
      if (p < 0) return false;
      this.listpacks.read(r, p, out);
      return true;
    }
    const m = this.members.find(r, field);
    if (m !== 0) this.members.value(m, out);
    return m !== 0;
  }

  has(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    const kind = kindOf(this.arena, e);
    return hasMembers(kind) ? this.members.find(r, field) !== 0 : this.findValue(kind, r, field) >= 0;
  }

  /** The offset of a field's value in a listpack, or −1. */
  private findValue(kind: Kind, r: number, field: Slice): number {
    if (this.isShared(kind, r)) return this.shared.find(r, field);
    const p = this.listpacks.find(r, field, strideOf(kind));
    return p < 0 ? p : this.listpacks.skip(r, p);
  }

  private isShared(kind: Kind, r: number): boolean {
    return kind === HASH_LISTPACK && this.shared.isShared(r);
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
    const p = this.findValue(kind, r, field);
    if (p >= 0) {
      listpacks.replace(r, p, value);
      return false;
    }
    listpacks.insertPair(r, listpacks.end(r), field, value);
    if (this.countOf(kind, r) > limits.hashMaxListpackEntries) this.convertToTable(e);
    return true;
  }

  /**
   * Fills a new hash with `count` pairs from argument `first` on, after `convertIfTooLong`. Returns false if the caller
   * must set them one by one instead.
   */
  fill(e: number, request: Arguments, first: number, count: number): boolean {
    if (kindOf(this.arena, e) !== HASH_LISTPACK || count > this.limits.hashMaxListpackEntries) return false;
    return this.shared.create(recordOf(this.arena, e), request, first, count);
  }

  /** Passes all fields and values of a HASH_LISTPACK to `sink`. This is faster than a cursor. */
  emitListpack(e: number, sink: ElementSink): void {
    const r = recordOf(this.arena, e);
    this.listpacks.emit(r, this.shared.isShared(r) ? this.shared.emit(r, sink) : 0, sink);
  }

  /** Points `out` at the entries of a HASH_LISTPACK in Redis' format, as `Listpacks.entries` does. */
  serialize(e: number, out: Slice): void {
    const r = recordOf(this.arena, e);
    if (this.shared.isShared(r)) this.shared.expand(r, 'backlens', out);
    else this.listpacks.entries(r, out);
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

  /** Gives the record of a HASH_LISTPACK the layout of HASH_LISTPACK_TTL. */
  addTtlColumn(r: number): void {
    if (this.shared.isShared(r)) this.shared.unshare(r, 'triples');
    else this.ttls.addTtlColumn(r);
  }

  /** Deletes a field. Returns false if it does not exist. */
  delete(e: number, field: Slice): boolean {
    const r = recordOf(this.arena, e);
    const kind = kindOf(this.arena, e);
    if (canHaveFieldTtls(kind)) return this.ttls.delete(e, field);
    if (this.isShared(kind, r)) {
      const p = this.shared.find(r, field);
      if (p >= 0) this.shared.remove(r, p);
      return p >= 0;
    }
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
    const { arena, members, iterator } = this;
    const table = newRecord(arena, HASH_TABLE);
    for (this.start(e, iterator); this.next(iterator); ) members.setField(table, iterator.field, iterator.value);
    this.shared.clear(iterator.r);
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
    cursor.p = cursor.q = cursor.namesEnd = 0;
    if (this.isShared(kind, r)) this.shared.start(cursor);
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
    if (cursor.q < cursor.namesEnd && this.shared.next(cursor, 0) < 0) return true;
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
    let skipped = Math.floor(random() * this.count(e));
    if (cursor.q < cursor.namesEnd) skipped = this.shared.next(cursor, skipped);
    if (skipped < 0) return;
    cursor.p = listpacks.seek(r, skipped * strideOf(kindOf(this.arena, e)), cursor.p);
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
    if (kind === HASH_LISTPACK) return this.listpacks.count(r) >> 1; // the count of a shared hash is odd
    return hasMembers(kind) ? this.members.count(r) : this.listpacks.count(r) / TRIPLES;
  }

  copy(kind: Kind, from: number, to: number): void {
    if (hasMembers(kind)) this.members.copy(from, to, this.iterator.table);
    else this.listpacks.copy(from, to);
    if (this.isShared(kind, to)) this.shared.lists.retain(this.shared.listOf(to));
    if (kind === HASH_TABLE_TTL) this.ttls.buildIndex(to);
  }

  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    const { shared } = this;
    if (this.isShared(kind, r)) return this.listpacks.memory(r) + shared.lists.memoryPerHash(shared.listOf(r));
    if (!hasMembers(kind)) return this.listpacks.memory(r);
    const index = kind === HASH_TABLE_TTL ? this.ttls.indexMemory(r, samples) : 0;
    return this.members.memory(r, this.iterator.table, samples) + index;
  }
}

/** The number of listpack entries per field. */
function strideOf(kind: Kind): number {
  return kind === HASH_LISTPACK ? PAIRS : TRIPLES;
}
