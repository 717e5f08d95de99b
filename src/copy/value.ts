/** A value in its RDB encoding, as it travels from a source to a target, and the DUMP payloads around it. */
import { viewOf } from '../base/bytes.js';
import { Crc64 } from '../base/crc64.js';
import { findModuleType } from '../keyspace/types/modules/module-type.js';
import { moduleName, moduleVersion, RdbInput } from '../persistence/rdb-input.js';
import { LENGTH_32, OPCODE, RDB_TYPE_NAMES, TYPE, UNSUPPORTED_TYPES } from '../persistence/rdb-layout.js';
import { isStream } from '../persistence/streams/stream-builder.js';
import { headerOfPayload, typeIn, typeInFile } from '../persistence/versions/rdb-versions.js';
import type { Bytes } from '../client/spool.js';
import { CorruptData, isKnownType, isSingleString, type Layout, readLayout, Window } from './value-layout.js';

export interface Value {
  /** The internal type number from `typeIn`. */
  readonly type: number;
  /** The encoding is the range from `from` to `to` of `bytes`. */
  readonly bytes: Bytes;
  readonly from: number;
  readonly to: number;
  /** Null for a single string, and for a type that sextet does not know. */
  readonly layout: Layout | null;
}

export interface Entry {
  readonly database: number;
  readonly key: Buffer;
  /** Unix time in ms, or null without a TTL. */
  readonly expireAt: number | null;
  readonly value: Value;
}

const FOOTER_BYTES = 10;
/** What a payload adds to the encoding of a value: its type and the footer. */
export const PAYLOAD_FRAME_BYTES = 1 + FOOTER_BYTES;
export const READ_BYTES = 1 << 20;

/** The TYPE names by RDB type. Other types are hashes, streams, module types or unknown. */
// biome-ignore format: a table
const TYPE_NAMES: ReadonlyMap<number, string> = new Map(Object.entries({
  string: [TYPE.STRING],
  list: [TYPE.LIST, TYPE.LIST_ZIPLIST, TYPE.LIST_QUICKLIST, TYPE.LIST_QUICKLIST_2],
  set: [TYPE.SET, TYPE.SET_INTSET, TYPE.SET_LISTPACK],
  zset: [TYPE.ZSET, TYPE.ZSET_2, TYPE.ZSET_ZIPLIST, TYPE.ZSET_LISTPACK],
}).flatMap(([name, types]) => types.map((type) => [type, name] as const)));

/** Returns the bytes of a value between two offsets that are relative to its start. */
export function bytesOf({ bytes, from, to }: Value, start = 0, end = to - from): Buffer {
  return bytes.subarray(from + start, Math.min(from + end, to));
}

export function sizeOf({ from, to }: Value): number {
  return to - from;
}

function moduleIdOf(value: Value): { name: string; version: number } {
  const input = new RdbInput(false);
  input.accept(bytesOf(value, 0, 9));
  const name = moduleName(input);
  return { name: String(name), version: typeof name === 'string' ? moduleVersion(input) : -1 };
}

/** Returns the name that the TYPE command gives the value. */
export function typeNameOf(value: Value): string {
  const { type } = value;
  if (type === TYPE.MODULE_2) return moduleIdOf(value).name;
  if (type === TYPE.ARRAY) return 'array';
  if (!isKnownType(type))
    return (UNSUPPORTED_TYPES.get(type) ?? RDB_TYPE_NAMES.get(type))?.split(',')[0] ?? `type ${type}`;
  return TYPE_NAMES.get(type) ?? (isStream(type) ? 'stream' : 'hash');
}

/** True if sextet can decode the value, and not only pass it on. */
export function isDecodable(value: Value): boolean {
  if (value.type !== TYPE.MODULE_2) return isKnownType(value.type);
  const { name, version } = moduleIdOf(value);
  return findModuleType(name, version) >= 0;
}

export function hasFieldTtlEncoding(type: number): boolean {
  return type >= TYPE.HASH_FIELDS_TTL_RC && !isStream(type) && type !== TYPE.ARRAY;
}

/** Returns the value inside a DUMP payload. */
export function valueOfPayload(bytes: Bytes): Value {
  const to = bytes.length - FOOTER_BYTES;
  const header = to > 0 ? headerOfPayload(bytes.subarray(to, to + 2).readUInt16LE(), true) : null;
  if (header === null) throw new CorruptData('DUMP returned a payload that is too short');
  const type = typeIn(header, bytes.subarray(0, 1).readUInt8());
  if (isSingleString(type) || !isKnownType(type)) return { type, bytes, from: 1, to, layout: null };
  const window = new Window();
  const parser = readLayout(window, type);
  for (let at = 1; at < to; at += READ_BYTES) {
    window.slide(Math.min(window.p, window.buf.length), bytes.subarray(at, Math.min(at + READ_BYTES, to)));
    const { done, value: layout } = parser.next();
    if (done) return { type, bytes, from: 1, to, layout };
  }
  throw new CorruptData('DUMP returned an incomplete payload');
}

/** Returns the payload for RESTORE. The parts are the encoding of a value of this type. */
export function payloadOf(type: number, parts: readonly Buffer[], rdbVersion: number): Buffer {
  const end = parts.reduce((sum, part) => sum + part.length, 1);
  const payload = Buffer.allocUnsafe(end + FOOTER_BYTES);
  payload[0] = typeInFile(type);
  let at = 1;
  for (const part of parts) at += part.copy(payload, at);
  payload.writeUInt16LE(rdbVersion, end);
  const view = viewOf(payload);
  const crc = new Crc64();
  crc.update(payload, view, 0, end + 2);
  crc.write(view, end + 2);
  return payload;
}

/** Yields a key with its TTL and value as in an RDB file, in parts of bounded size. */
export function* rdbRecordOf({ key, expireAt, value }: Entry): Generator<Buffer> {
  const expiry = Buffer.alloc(expireAt === null ? 0 : 9, OPCODE.EXPIRETIME_MS);
  if (expireAt !== null) expiry.writeBigInt64LE(BigInt(Math.min(expireAt, 2 ** 63 - 1024)), 1);
  yield Buffer.concat([expiry, Buffer.from([typeInFile(value.type)]), lengthBytes(key.length), key]);
  for (let at = 0; at < sizeOf(value); at += READ_BYTES) yield bytesOf(value, at, at + READ_BYTES);
}

/** Encodes a length below 2^32. */
export function lengthBytes(n: number): Buffer {
  const bytes = Buffer.from([LENGTH_32, 0, 0, 0, 0]);
  bytes.writeUInt32BE(n, 1);
  return bytes;
}

/** Returns the encoding of a stream from offset `from` on, without the fields that `type` lacks. */
export function streamPartsFor(value: Value, type: number, from: number): Buffer[] {
  const parts: Buffer[] = [];
  let at = from;
  for (const range of value.layout?.optional ?? []) {
    if (range.sinceType <= type || range.from < from) continue;
    parts.push(bytesOf(value, at, range.from));
    at = range.to;
  }
  return [...parts, bytesOf(value, at)];
}
