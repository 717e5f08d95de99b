/**
 * Reads and writes hashes with field TTLs, in the encodings of Redis 7.4 and Valkey 9.
 *
 *   listpack, 7.4    │ min expire time │ { field, value, expire time or 0 } … │
 *   table, 7.4       │ min expire time │ count │ { expire time − min + 1 or 0, field, value } … │
 *   Valkey 9         │ count │ { field, value, expire time or −1 } … │
 *
 * The Redis 7.4 release candidates store no minimum and use absolute expiry times.
 */
import { Slice } from '../../base/slice.js';
import type { Database } from '../../keyspace/database.js';
import type { Engine } from '../../keyspace/engine.js';
import { HASH_LISTPACK_TTL, NO_EXPIRY } from '../../keyspace/entry.js';
import { HashCursor, type HashType } from '../../keyspace/types/hash.js';
import { MAX_EXPIRE_AT, MAX_REDIS_EXPIRE_AT } from '../../keyspace/types/hash-ttls.js';
import { checkListpack, LISTPACK_HEADER, readEntry } from '../../keyspace/types/structures/listpack.js';
import { BAD, MORE, OK, type RdbInput, RdbString } from '../rdb-input.js';
import { TYPE } from '../rdb-layout.js';
import type { RdbOutput } from '../rdb-output.js';
import type { RdbFormat } from './formats.js';

const TIMESTAMP_BYTES = 8;
const PART_COUNT = 3;
const VALKEY_NO_TTL = -1;

/** Returns true if this type encodes a hash field by field, with an expiry time for each field. */
export function isFieldTtlTable(type: number): boolean {
  return type === TYPE.HASH_FIELDS_TTL || type === TYPE.VALKEY_HASH_TTL || type === TYPE.HASH_FIELDS_TTL_RC;
}

export function isFieldTtlListpack(type: number): boolean {
  return type === TYPE.HASH_LISTPACK_TTL || type === TYPE.HASH_LISTPACK_TTL_RC;
}

/** True if the value starts with the earliest expiry time. */
export function hasMinimum(type: number): boolean {
  return type === TYPE.HASH_FIELDS_TTL || type === TYPE.HASH_LISTPACK_TTL;
}

export class FieldTtlReader {
  /** Fields that expire before this time are dropped. By default they are loaded, and expire like any other. */
  dropsBefore = Number.NEGATIVE_INFINITY;
  onDropped: (field: Slice) => void = () => {};
  private earliest = 0;
  private readonly field = new RdbString();
  private readonly value = new RdbString();

  constructor(private readonly engine: Engine) {}

  /** Reads the earliest expiry time. Returns false if more bytes are needed. */
  readMinimum(input: RdbInput): boolean {
    if (!input.has(TIMESTAMP_BYTES)) return false;
    this.earliest = input.int64();
    return true;
  }

  /** Reads one field of a table-encoded hash and adds it to `e`. */
  readField(input: RdbInput, type: number, e: number): number {
    const { field, value } = this;
    const stored = type === TYPE.VALKEY_HASH_TTL ? 0 : input.length();
    if (stored < 0) return stored;
    const hasField = input.text(field);
    if (hasField !== OK) return hasField;
    const hasValue = input.text(value);
    if (hasValue !== OK) return hasValue;
    let at = stored === 0 ? NO_EXPIRY : type === TYPE.HASH_FIELDS_TTL ? this.earliest + stored - 1 : stored;
    if (type === TYPE.VALKEY_HASH_TTL) {
      if (!input.has(TIMESTAMP_BYTES)) return MORE;
      const time = input.int64();
      if (time !== VALKEY_NO_TTL) at = time;
    } else if (stored !== 0 && at > MAX_REDIS_EXPIRE_AT) return BAD;
    return this.add(e, field, value, at) ? OK : BAD;
  }

  /** Adds the fields of a listpack to `e`. Returns false if it is corrupt or not sorted by expiry time. */
  readListpack({ u8, view, off, len }: RdbString, e: number): boolean {
    const count = checkListpack(u8, view, off, len);
    if (count < 0 || count % PART_COUNT !== 0) return false;
    const [field, value, expireAt] = [new Slice(), new Slice(), new Slice()];
    let p = off + LISTPACK_HEADER;
    let previous = 0;
    for (let left = count; left > 0; left -= PART_COUNT) {
      p = readEntry(u8, view, readEntry(u8, view, readEntry(u8, view, p, field), value), expireAt);
      const stored = expireAt.len > 20 ? Number.NaN : Number(expireAt.toString());
      if (!Number.isInteger(stored) || stored > MAX_REDIS_EXPIRE_AT) return false;
      const at = stored === 0 ? NO_EXPIRY : stored;
      if (at < previous || !this.add(e, field, value, at)) return false;
      previous = at;
    }
    return true;
  }

  /** Returns false for a negative time or a duplicate field. */
  private add(e: number, field: Slice, value: Slice, at: number): boolean {
    if (at < 0) return false;
    if (at < this.dropsBefore) {
      this.onDropped(field);
      return true;
    }
    const time = at === NO_EXPIRY ? at : Math.min(Math.max(at, 1), MAX_EXPIRE_AT);
    return this.engine.values.hashes.ttls.put(e, field, value, time, 'after');
  }
}

/** Returns the RDB type for a hash of a kind that can have field TTLs. */
export function hashTypeFor(db: Database, e: number, format: RdbFormat): number {
  if (format.fieldTtls === 'redis' && db.kind(e) === HASH_LISTPACK_TTL) return TYPE.HASH_LISTPACK_TTL;
  if (db.engine.values.hashes.ttls.earliest(e) === NO_EXPIRY) return TYPE.HASH;
  if (format.fieldTtls === null) throw new Error(`RDB version ${format.version} cannot hold field TTLs`);
  return format.fieldTtls === 'redis' ? TYPE.HASH_FIELDS_TTL : TYPE.VALKEY_HASH_TTL;
}

export class FieldTtlWriter {
  private type = 0;
  private earliest = 0;

  constructor(private readonly out: RdbOutput) {}

  /** Writes the earliest expiry time if the encoding has it. Returns the RDB type. */
  begin(db: Database, e: number): number {
    const earliest = db.engine.values.hashes.ttls.earliest(e);
    this.type = hashTypeFor(db, e, this.out.format);
    this.earliest = earliest === NO_EXPIRY ? 0 : Math.min(earliest, MAX_REDIS_EXPIRE_AT);
    if (hasMinimum(this.type)) this.out.int64(this.earliest);
    return this.type;
  }

  field(field: Slice, value: Slice, at: number): void {
    const { out, type } = this;
    if (type === TYPE.HASH_FIELDS_TTL)
      out.length(at === NO_EXPIRY ? 0 : Math.min(at, MAX_REDIS_EXPIRE_AT) - this.earliest + 1);
    out.slice(field);
    out.slice(value);
    if (type === TYPE.VALKEY_HASH_TTL) out.int64(at === NO_EXPIRY ? VALKEY_NO_TTL : at);
  }

  /** Writes the count and all fields. */
  writeAll(hashes: HashType, e: number): void {
    const cursor = new HashCursor();
    this.out.length(hashes.count(e));
    for (hashes.start(e, cursor); hashes.next(cursor); ) this.field(cursor.field, cursor.value, cursor.expireAt);
  }
}
