/**
 * Moves the timestamps inside a DUMP payload: the expiry times of hash fields, and the times from which a stream
 * computes the idle times of pending entries and consumers. RESTORE takes a relative TTL only for the key itself.
 *
 * The payload must come from a sextet server, because it is not validated. versions/field-ttls.ts and
 * streams/rdb-stream.ts show the layouts.
 */
import { viewOf } from '../base/bytes.js';
import { Slice } from '../base/slice.js';
import { NO_EXPIRY } from '../keyspace/entry.js';
import { MAX_EXPIRE_AT, MAX_REDIS_EXPIRE_AT } from '../keyspace/types/hash-ttls.js';
import { checkListpack, LISTPACK_HEADER, readEntry } from '../keyspace/types/structures/listpack.js';
import { RdbInput, RdbString } from './rdb-input.js';
import { CHECKSUM_BYTES, TYPE } from './rdb-layout.js';
import { RdbOutput } from './rdb-output.js';
import { isStream } from './streams/stream-builder.js';
import { hasMinimum } from './versions/field-ttls.js';
import { headerOfPayload, NO_HEADER, typeIn } from './versions/rdb-versions.js';

const FOOTER_BYTES = 2 + CHECKSUM_BYTES;
const ID_BYTES = 16;
const TIMESTAMP_BYTES = 8;
/** The length, three IDs and the number of entries added. */
const STREAM_COUNTERS = 8;
/** The last ID and the number of entries read. */
const GROUP_COUNTERS = 3;
/** A field without a TTL in Valkey, or a consumer that has never been active. */
const NEVER = -1;

interface Field {
  readonly name: string;
  readonly value: string;
  readonly at: number;
}

export class PayloadTimes {
  private readonly out = new RdbOutput({ compress: false, checksum: true });
  private readonly text = new RdbString();

  hasTimes(payload: Uint8Array): boolean {
    const { type, input } = open(payload);
    return hasMinimum(type) ? input.int64() !== 0 : this.timeOffsets(type, input).length > 0;
  }

  /** Returns a payload whose times are `ms` later. The payload must have times. */
  shift(payload: Uint8Array, ms: number): Uint8Array {
    if (ms === 0) return payload;
    const { out } = this;
    const { type, input } = open(payload);
    const view = viewOf(payload);
    const copy = (from: number, to: number): void => out.raw(payload, view, from, to - from);
    let copied = 0;
    out.crc.reset();
    if (hasMinimum(type)) {
      this.writeFields(this.readFields(type, input), ms);
      copied = payload.length - FOOTER_BYTES;
    }
    for (const offset of this.timeOffsets(type, input)) {
      copy(copied, offset);
      const at = Number(view.getBigInt64(offset, true));
      out.int64(at === NEVER ? at : Math.min(Math.max(at + ms, 0), MAX_EXPIRE_AT));
      copied = offset + TIMESTAMP_BYTES;
    }
    copy(copied, payload.length - CHECKSUM_BYTES);
    out.checksum();
    return out.take();
  }

  /** Finds the times of the types that store them in eight bytes each. */
  private timeOffsets(type: number, input: RdbInput): number[] {
    const offsets: number[] = [];
    const repeat = (count: number, read: () => unknown): void => {
      for (let i = 0; i < count; i++) read();
    };
    const string = (): unknown => input.text(this.text);
    const counter = (): unknown => input.length64();
    const id = (): unknown => (input.p += ID_BYTES);
    const time = (): void => {
      offsets.push(input.p);
      input.p += TIMESTAMP_BYTES;
    };
    const list = (...parts: (() => unknown)[]): void =>
      repeat(input.length(), () => {
        for (const read of parts) read();
      });
    if (type === TYPE.VALKEY_HASH_TTL) list(string, string, time);
    if (!isStream(type)) return offsets;
    const consumerTimes = type === TYPE.STREAM_LISTPACKS_2 ? [time] : [time, time];
    list(string, string);
    repeat(STREAM_COUNTERS, counter);
    list(string, () => {
      repeat(GROUP_COUNTERS, counter);
      list(id, time, counter);
      list(string, ...consumerTimes, () => list(id));
      if (type === TYPE.STREAM_LISTPACKS_5) list(id);
    });
    return offsets;
  }

  private readFields(type: number, input: RdbInput): Field[] {
    const { text } = this;
    const earliest = input.int64();
    const string = (): string => {
      input.text(text);
      return text.toString();
    };
    if (type === TYPE.HASH_FIELDS_TTL)
      return Array.from({ length: input.length() }, () => {
        const stored = input.length();
        return { name: string(), value: string(), at: stored === 0 ? NO_EXPIRY : earliest + stored - 1 };
      });
    input.text(text);
    const { u8, view, off, len } = text;
    const entry = new Slice();
    let p = off + LISTPACK_HEADER;
    const next = (): string => {
      p = readEntry(u8, view, p, entry);
      return entry.toString();
    };
    const length = checkListpack(u8, view, off, len) / 3;
    return Array.from({ length }, () => ({ name: next(), value: next(), at: Number(next()) || NO_EXPIRY }));
  }

  /** Writes a table, which RESTORE converts to a listpack if it is small. */
  private writeFields(fields: readonly Field[], ms: number): void {
    const { out } = this;
    const shifted = (at: number): number => Math.min(Math.max(at + ms, 1), MAX_REDIS_EXPIRE_AT);
    const earliest = shifted(fields.reduce((least, { at }) => Math.min(least, at), NO_EXPIRY));
    out.byte(TYPE.HASH_FIELDS_TTL);
    out.int64(earliest);
    out.length(fields.length);
    for (const { name, value, at } of fields) {
      out.length(at === NO_EXPIRY ? 0 : shifted(at) - earliest + 1);
      out.latin1(name);
      out.latin1(value);
    }
  }
}

function open(payload: Uint8Array): { type: number; input: RdbInput } {
  const input = new RdbInput(false);
  input.accept(payload);
  const version = input.view.getUint16(payload.length - FOOTER_BYTES, true);
  return { type: typeIn(headerOfPayload(version, false) ?? NO_HEADER, input.byte()), input };
}
