/**
 * Hashes whose fields expire one by one, as Redis 7.4 and Valkey 9 write them. Here a hash dies as a whole or not at
 * all: fields whose time has come are left out, and where others still wait for theirs, `count` says how many.
 *
 *   listpack, 7.4    │ earliest moment │ { field, value, moment or 0 } … │
 *   table, 7.4       │ earliest moment │ count │ { moment − earliest + 1 or 0, field, value } … │
 *   Valkey 9         │ count │ { field, value, moment or −1 } … │
 *
 * The candidates for 7.4 had no earliest moment in front, and whole moments at each field.
 *
 * A hash with such fields must be refused, or they would live for ever: a session that ended, a right that was lent for
 * an hour. Without any it is a hash like others, and is loaded.
 */
import type { Engine } from '../../keyspace/engine.js';
import { NO_EXPIRY } from '../../keyspace/entry.js';
import { Slice } from '../../base/slice.js';
import { checkListpack, LISTPACK_HEADER, readEntry } from '../../keyspace/types/structures/listpack.js';
import type { EntryList } from './old-forms.js';
import { BAD, MORE, OK, type RdbInput, RdbText } from '../rdb-input.js';
import { TYPE } from '../rdb-layout.js';

const MOMENT_BYTES = 8;
const PART_COUNT = 3;

/** Whether a value is such a hash: `count` is that of the last one. */
export function mayBeMortal(type: number): boolean {
  return type >= TYPE.HASH_FIELDS_TTL_RC;
}

/** Whether a hash comes field by field, each with its time. */
export function isMortal(type: number): boolean {
  if (!mayBeMortal(type)) return false;
  return type === TYPE.HASH_FIELDS_TTL || type === TYPE.VALKEY_HASH_TTL || type === TYPE.HASH_FIELDS_TTL_RC;
}

export class MortalFields {
  /** Wall clock in ms: what died before it is left out. */
  now = 0;
  /** The number of fields of the current value that will expire, and of all that it has. */
  count = 0;
  fields = 0;
  private earliest = 0;
  private type = 0;
  private readonly field = new RdbText();
  private readonly value = new RdbText();

  constructor(private readonly engine: Engine) {}

  /** Reads what stands in front of a value; false where bytes are missing. */
  begin(input: RdbInput, type: number): boolean {
    this.count = this.fields = 0;
    this.type = type;
    if (type !== TYPE.HASH_FIELDS_TTL && type !== TYPE.HASH_PACK_TTL) return true;
    if (!input.has(MOMENT_BYTES)) return false;
    this.earliest = input.int64();
    return true;
  }

  /** Takes a field that comes alone into the hash `e`. */
  take(input: RdbInput, e: number): number {
    const { field, value, type } = this;
    const told = type === TYPE.VALKEY_HASH_TTL ? 0 : input.length();
    if (told < 0) return told;
    const hasField = input.text(field);
    if (hasField !== OK) return hasField;
    const hasValue = input.text(value);
    if (hasValue !== OK) return hasValue;
    if (type === TYPE.VALKEY_HASH_TTL && !input.has(MOMENT_BYTES)) return MORE;
    if (!this.lives(type === TYPE.VALKEY_HASH_TTL ? valkeyMoment(input) : this.momentOf(told))) return OK;
    return this.engine.values.hashes.set(e, field, value) ? OK : BAD;
  }

  private momentOf(told: number): number {
    if (told === 0) return NO_EXPIRY;
    return this.type === TYPE.HASH_FIELDS_TTL ? this.earliest + told - 1 : told;
  }

  /** Whether a field is still there; it is counted. */
  private lives(at: number): boolean {
    if (at < this.now) return false;
    this.fields++;
    if (at !== NO_EXPIRY) this.count++;
    return true;
  }

  /** Puts the fields and values of a listpack into a list; false if it is broken. */
  unpack({ u8, view, off, len }: RdbText, list: EntryList): boolean {
    const count = checkListpack(u8, view, off, len);
    if (count < 0 || count % PART_COUNT !== 0) return false;
    const [field, value, moment] = [new Slice(), new Slice(), new Slice()];
    let p = off + LISTPACK_HEADER;
    for (let left = count; left > 0; left -= PART_COUNT) {
      p = readEntry(u8, view, readEntry(u8, view, readEntry(u8, view, p, field), value), moment);
      const at = Number(moment.toString());
      if (!Number.isInteger(at)) return false;
      if (!this.lives(at === 0 ? NO_EXPIRY : at)) continue;
      list.add(field);
      list.add(value);
    }
    return true;
  }

  describe(): string {
    const how = `${this.count} of the ${this.fields} fields of this hash expire on their own`;
    return `${how} (since Redis 7.4 and Valkey 9.0), which fields do not do here: HPERSIST or HDEL them and save again.`;
  }
}

function valkeyMoment(input: RdbInput): number {
  const at = input.int64();
  return at === -1 ? NO_EXPIRY : at;
}
