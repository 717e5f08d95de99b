/**
 * Finds the end of an RDB-encoded value without decoding it, and notes where it can be cut into pieces.
 *
 *   │ head │ count │ element element … │ element element … │ tail │        only streams have a tail
 *                  └─── piece ─────────┴─── piece ─────────┘
 *
 * A piece with the head and its own count is a valid value of the same type. Large values are copied piece by piece.
 *
 * HOT path (benchmark: copy).
 */
import {
  LENGTH_32,
  LENGTH_64,
  SCORE_ENCODING,
  SINGLE_STRING,
  STRING_ENCODING,
  TYPE,
} from '../persistence/rdb-layout.js';
import { isStream } from '../persistence/streams/stream-builder.js';
import { UserError } from '../system/user-error.js';

export const MORE = -1;
/** The parts of an encoding. A part that is not negative is that many raw bytes. */
export const STRING = -1;
const LENGTH = -2;
const OLD_SCORE = -3;

const PIECE_BYTES = 128 * 1024;
const ID_BYTES = 16;
const TIME_BYTES = 8;

// biome-ignore format: a table
const ELEMENTS: ReadonlyMap<number, readonly number[]> = new Map([
  [TYPE.LIST, [STRING]],                 [TYPE.LIST_QUICKLIST, [STRING]],    [TYPE.LIST_QUICKLIST_2, [LENGTH, STRING]],
  [TYPE.SET, [STRING]],                  [TYPE.ZSET, [STRING, OLD_SCORE]],   [TYPE.ZSET_2, [STRING, 8]],
  [TYPE.HASH, [STRING, STRING]],         [TYPE.VALKEY_HASH_TTL, [STRING, STRING, TIME_BYTES]],
  [TYPE.HASH_FIELDS_TTL, [LENGTH, STRING, STRING]],
  [TYPE.HASH_FIELDS_TTL_RC, [LENGTH, STRING, STRING]],
]);
/** The operand of each tag in module data. */
const MODULE_PARTS: Readonly<Record<number, number>> = { 1: LENGTH, 2: LENGTH, 3: 4, 4: 8, 5: STRING };
/** The operand of each tag in an array. */
const ARRAY_PARTS: readonly number[] = [STRING, 8, 8, STRING];

export class CorruptData extends UserError {}

/** The part of a byte stream that is in memory. The position may be beyond it, after a skip over missing bytes. */
export class Window {
  buf: Buffer = Buffer.alloc(0);
  /** The position in `buf`, and the offset of `buf` in the stream. */
  p = 0;
  base = 0;

  get offset(): number {
    return this.base + this.p;
  }

  /** Appends a chunk, and drops the first `dropped` bytes. */
  slide(dropped: number, chunk: Buffer): void {
    this.buf = dropped === this.buf.length ? chunk : Buffer.concat([this.buf.subarray(dropped), chunk]);
    this.p -= dropped;
    this.base += dropped;
  }

  has(n: number): boolean {
    return this.p + n <= this.buf.length;
  }

  /** Reads a length, or returns MORE without moving. Lengths beyond 2^53 are rounded. */
  length(): number {
    const { buf, p } = this;
    const first = buf[p];
    if (first === undefined) return MORE;
    const size = first < 64 ? 1 : first < 128 ? 2 : first === LENGTH_32 ? 5 : first === LENGTH_64 ? 9 : 0;
    if (size === 0) throw new CorruptData(`invalid length at offset ${this.offset}`);
    if (!this.has(size)) return MORE;
    this.p += size;
    if (size <= 2) return size === 1 ? first : buf.readUInt16BE(p) & 0x3fff;
    return size === 5 ? buf.readUInt32BE(p + 1) : Number(buf.readBigUInt64BE(p + 1));
  }

  /** Moves past a part. Returns false, without moving, if more bytes are needed to know its size. */
  skip(part: number): boolean {
    if (part === LENGTH) return this.length() !== MORE;
    const start = this.p;
    const first = this.buf[start];
    let bytes = part;
    if (part < 0 && first === undefined) return false;
    if (part === OLD_SCORE) bytes = (first as number) >= SCORE_ENCODING.NAN ? 1 : 1 + (first as number);
    else if (part === STRING) bytes = this.stringBytes(first as number);
    this.p = bytes === MORE ? start : this.p + bytes;
    return bytes !== MORE;
  }

  private stringBytes(first: number): number {
    if (first < STRING_ENCODING.INT8) return this.length();
    if (first > STRING_ENCODING.LZF) throw new CorruptData(`invalid string at offset ${this.offset}`);
    this.p++;
    if (first !== STRING_ENCODING.LZF) return 1 << (first - STRING_ENCODING.INT8);
    const compressed = this.length();
    return compressed === MORE || this.length() === MORE ? MORE : compressed;
  }
}

/** A range of a value. Offsets are relative to the start of the value. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

export interface Layout {
  readonly headBytes: number;
  readonly pieces: (Range & { readonly count: number })[];
  /** Streams only: where the counters and the groups start, and the ranges that older types lack. */
  tailAt: number;
  groupsAt: number;
  readonly optional: (Range & { readonly sinceType: number })[];
  /** Streams only: the numbers of entries released by XNACK, and of idempotent producers. */
  released: number;
  producers: number;
}

/** Yields whenever the window needs more bytes. */
export type Parser<T> = Generator<void, T, void>;

/** Types that are one string, after `headBytesOf` bytes. They have no layout. */
export function isSingleString(type: number): boolean {
  return type === TYPE.STRING || SINGLE_STRING.has(type);
}

export function isKnownType(type: number): boolean {
  return isSingleString(type) || ELEMENTS.has(type) || isStream(type) || isModuleValue(type);
}

/** Types that a module implements. They have no pieces, and only RESTORE recreates them. */
export function isModuleValue(type: number): boolean {
  return type === TYPE.MODULE_2 || type === TYPE.ARRAY;
}

export function headBytesOf(type: number): number {
  return type === TYPE.HASH_FIELDS_TTL || type === TYPE.HASH_LISTPACK_TTL ? TIME_BYTES : 0;
}

export function* readLength(window: Window): Parser<number> {
  for (;;) {
    const n = window.length();
    if (n !== MORE) return n;
    yield;
  }
}

export function* skipParts(window: Window, ...parts: readonly number[]): Parser<void> {
  for (const part of parts) while (!window.skip(part)) yield;
}

export function* skipLengths(window: Window, count: number): Parser<void> {
  for (let i = 0; i < count; i++) yield* readLength(window);
}

/** Skips a module's type ID and its tagged fields. */
function* skipModuleData(window: Window): Parser<void> {
  yield* readLength(window);
  for (let tag = yield* readLength(window); tag !== 0; tag = yield* readLength(window)) {
    const part = MODULE_PARTS[tag];
    if (part === undefined) throw new CorruptData(`invalid module data at offset ${window.offset}`);
    while (!window.skip(part)) yield;
  }
}

/** modules/arrays/array-type.ts shows the encoding. */
function* skipArray(window: Window): Parser<void> {
  const count = yield* readLength(window);
  if ((yield* readLength(window)) !== 0) yield* readLength(window);
  for (let i = 0; i < count; i++) {
    while (!window.skip(LENGTH)) yield;
    const part = ARRAY_PARTS[yield* readLength(window)];
    if (part === undefined) throw new CorruptData(`invalid array element at offset ${window.offset}`);
    while (!window.skip(part)) yield;
  }
}

/** Moves past a value of a known type that is not a single string. */
export function* readLayout(window: Window, type: number): Parser<Layout> {
  const start = window.offset;
  const headBytes = headBytesOf(type);
  const layout: Layout = { headBytes, pieces: [], tailAt: 0, groupsAt: 0, optional: [], released: 0, producers: 0 };
  if (isModuleValue(type)) {
    yield* type === TYPE.ARRAY ? skipArray(window) : skipModuleData(window);
    return layout;
  }
  window.skip(headBytes);
  const parts = ELEMENTS.get(type) ?? [STRING, STRING];
  let left = yield* readLength(window);
  while (left > 0) {
    const from = window.offset - start;
    let count = 0;
    for (; left > 0 && window.offset - start - from < PIECE_BYTES; left--, count++)
      for (const part of parts) while (!window.skip(part)) yield;
    layout.pieces.push({ from, to: window.offset - start, count });
  }
  if (isStream(type)) yield* readStreamTail(window, type, layout, start);
  return layout;
}

/** persistence/streams/rdb-stream.ts shows the encoding. */
function* readStreamTail(window: Window, type: number, layout: Layout, start: number): Parser<void> {
  function* since(sinceType: number, parser: Parser<void>): Parser<void> {
    if (type < sinceType) return;
    const from = window.offset - start;
    yield* parser;
    layout.optional.push({ from, to: window.offset - start, sinceType });
  }
  function* readReleased(): Parser<void> {
    const count = yield* readLength(window);
    layout.released += count;
    window.skip(count * ID_BYTES);
  }
  layout.tailAt = window.offset - start;
  yield* skipLengths(window, 3);
  yield* since(TYPE.STREAM_LISTPACKS_2, skipLengths(window, 5));
  layout.groupsAt = window.offset - start;
  for (let groups = yield* readLength(window); groups > 0; groups--) {
    yield* skipParts(window, STRING, LENGTH, LENGTH);
    yield* since(TYPE.STREAM_LISTPACKS_2, skipLengths(window, 1));
    for (let pending = yield* readLength(window); pending > 0; pending--)
      yield* skipParts(window, ID_BYTES + TIME_BYTES, LENGTH);
    for (let consumers = yield* readLength(window); consumers > 0; consumers--) {
      yield* skipParts(window, STRING, TIME_BYTES);
      yield* since(TYPE.STREAM_LISTPACKS_3, skipParts(window, TIME_BYTES));
      window.skip((yield* readLength(window)) * ID_BYTES);
    }
    yield* since(TYPE.STREAM_LISTPACKS_5, readReleased());
  }
  yield* since(TYPE.STREAM_LISTPACKS_4, readProducers(window, layout));
}

function* readProducers(window: Window, layout: Layout): Parser<void> {
  yield* skipLengths(window, 2);
  layout.producers = yield* readLength(window);
  for (let producers = layout.producers; producers > 0; producers--) {
    yield* skipParts(window, STRING);
    for (let ids = yield* readLength(window); ids > 0; ids--) yield* skipParts(window, STRING, LENGTH, LENGTH);
  }
  yield* skipLengths(window, 2);
}
