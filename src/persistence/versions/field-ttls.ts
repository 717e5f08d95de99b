/**
 * Reads hashes with field TTLs, as written by Redis 7.4 and Valkey 9. sextet does not support field TTLs: expired
 * fields are dropped, and `count` reports how many of the remaining fields have a TTL.
 *
 *   listpack, 7.4    │ min expire time │ { field, value, expire time or 0 } … │
 *   table, 7.4       │ min expire time │ count │ { expire time − min + 1 or 0, field, value } … │
 *   Valkey 9         │ count │ { field, value, expire time or −1 } … │
 *
 * The Redis 7.4 release candidates store no minimum and use absolute expiry times.
 *
 * A hash with unexpired field TTLs must be rejected. Loading it without the TTLs would mean that fields such as
 * sessions and temporary permissions never expire. A hash with no such TTLs is loaded normally.
 */
import type { Engine } from '../../keyspace/engine.js';
import { NO_EXPIRY } from '../../keyspace/entry.js';
import { Slice } from '../../base/slice.js';
import { checkListpack, LISTPACK_HEADER, readEntry } from '../../keyspace/types/structures/listpack.js';
import type { EntryList } from './legacy-encodings.js';
import { BAD, MORE, OK, type RdbInput, RdbString } from '../rdb-input.js';
import { TYPE } from '../rdb-layout.js';

const TIMESTAMP_BYTES = 8;
const PART_COUNT = 3;

/**
 * Returns true if a value of this type may be a hash with field TTLs. `FieldTtlReader.count` is meaningful only for
 * such types.
 */
export function mayHaveFieldTtls(type: number): boolean {
  return type >= TYPE.HASH_FIELDS_TTL_RC;
}

/** Returns true if this type encodes a hash field by field, with an expiry time for each field. */
export function isFieldTtlTable(type: number): boolean {
  if (!mayHaveFieldTtls(type)) return false;
  return type === TYPE.HASH_FIELDS_TTL || type === TYPE.VALKEY_HASH_TTL || type === TYPE.HASH_FIELDS_TTL_RC;
}

export class FieldTtlReader {
  /** The current Unix time in ms. Fields that expired earlier are dropped. */
  now = 0;
  /**
   * `count` is the number of fields in the current hash that have a TTL. `fields` is the total number of unexpired
   * fields.
   */
  count = 0;
  fields = 0;
  private earliest = 0;
  private type = 0;
  private readonly field = new RdbString();
  private readonly value = new RdbString();

  constructor(private readonly engine: Engine) {}

  /** Reads the header of the value. Returns false if more bytes are needed. */
  begin(input: RdbInput, type: number): boolean {
    this.count = this.fields = 0;
    this.type = type;
    if (type !== TYPE.HASH_FIELDS_TTL && type !== TYPE.HASH_LISTPACK_TTL) return true;
    if (!input.has(TIMESTAMP_BYTES)) return false;
    this.earliest = input.int64();
    return true;
  }

  /** Reads one field of a table-encoded hash and adds it to `e`. */
  readField(input: RdbInput, e: number): number {
    const { field, value, type } = this;
    const stored = type === TYPE.VALKEY_HASH_TTL ? 0 : input.length();
    if (stored < 0) return stored;
    const hasField = input.text(field);
    if (hasField !== OK) return hasField;
    const hasValue = input.text(value);
    if (hasValue !== OK) return hasValue;
    if (type === TYPE.VALKEY_HASH_TTL && !input.has(TIMESTAMP_BYTES)) return MORE;
    if (!this.countIfLive(type === TYPE.VALKEY_HASH_TTL ? readValkeyExpireAt(input) : this.expireAtOf(stored)))
      return OK;
    return this.engine.values.hashes.set(e, field, value) ? OK : BAD;
  }

  private expireAtOf(stored: number): number {
    if (stored === 0) return NO_EXPIRY;
    return this.type === TYPE.HASH_FIELDS_TTL ? this.earliest + stored - 1 : stored;
  }

  /**
   * Returns false if a field with the expiry time `at` has already expired. Otherwise updates the counters and returns
   * true.
   */
  private countIfLive(at: number): boolean {
    if (at < this.now) return false;
    this.fields++;
    if (at !== NO_EXPIRY) this.count++;
    return true;
  }

  /** Copies the unexpired fields and values of a listpack to `list`. Returns false if the listpack is corrupt. */
  readListpack({ u8, view, off, len }: RdbString, list: EntryList): boolean {
    const count = checkListpack(u8, view, off, len);
    if (count < 0 || count % PART_COUNT !== 0) return false;
    const [field, value, expireAt] = [new Slice(), new Slice(), new Slice()];
    let p = off + LISTPACK_HEADER;
    for (let left = count; left > 0; left -= PART_COUNT) {
      p = readEntry(u8, view, readEntry(u8, view, readEntry(u8, view, p, field), value), expireAt);
      const at = Number(expireAt.toString());
      if (!Number.isInteger(at)) return false;
      if (!this.countIfLive(at === 0 ? NO_EXPIRY : at)) continue;
      list.add(field);
      list.add(value);
    }
    return true;
  }

  describe(): string {
    const how = `${this.count} of the ${this.fields} fields of this hash have a TTL`;
    return `${how} (since Redis 7.4 and Valkey 9.0), which is not supported. HPERSIST or HDEL them and save again.`;
  }
}

function readValkeyExpireAt(input: RdbInput): number {
  const at = input.int64();
  return at === -1 ? NO_EXPIRY : at;
}
