/**
 * The output format of a snapshot: an RDB file (rdb-writer.ts) or AOF commands (aof/aof-writer.ts).
 *
 *   begin ▸ library … ▸ selectDatabase ▸ entry entry entry … ▸ selectDatabase ▸ … ▸ end          take at any time
 *
 * A huge value can be written in chunks, and nothing else may be written between the chunks. Keys that must be written
 * in the meantime go to a second writer (`createSideWriter`) and are added later with `append`.
 *
 * HOT path. Variables: `e` is the entry address of a key.
 */
import type { Slice } from '../base/slice.js';
import type { MemberKind } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { TypeValues } from '../keyspace/types/values.js';
import type { AuxRecord } from './module-aux.js';
import type { StreamFormat } from './streams/stream-format.js';

/**
 * A collection with more members than this is written incrementally. Each member takes about 0.3 µs, so writing such a
 * collection in one step would block clients for too long.
 */
export const OPEN_ABOVE = 16_384;
/** So is a value of more bytes than this, however few elements it has. Copying them takes about 2 ms. */
export const OPEN_ABOVE_BYTES = 4 << 20;

/** Writes the next node of a list: `count` listpack entries. */
export type ListNodeWriter = (entries: Slice, count: number) => void;
export type StringPartWriter = (part: Slice, isLast: boolean) => void;

/** A huge value that is being written in chunks. */
export interface ChunkedEntry {
  /** Writes about `bytes` more bytes. Returns true when the value is complete. */
  writeChunk(bytes: number): boolean;
}

export interface KeyWriter {
  /** A value with more elements or bytes than this may change while it is written (open-value.ts). */
  readonly openAbove: number;
  readonly openAboveBytes: number;
  /** The number of bytes that `take` would return. */
  readonly pendingBytes: number;
  /** Returns the bytes written since the last call. The caller owns the buffer. */
  take(): Uint8Array;
  /** Like `take`, but without a copy. The bytes are valid until the next write. */
  lend(): Uint8Array;
  /** Calls `listener` before a value is written that sextet could not read back, also by a later side writer. */
  onUnloadable?(listener: (reason: string) => void): void;
  /** Creates a writer of the same format, for keys that must wait until a chunked value is complete. */
  createSideWriter(): KeyWriter;
  /** Writes the file header, including the aux fields if the format has them. */
  begin(aux: readonly (readonly [name: string, value: string])[]): void;
  /** Writes a function library. Libraries must be written before the first key. */
  library(code: Uint8Array): void;
  /** Writes the state of modules outside keys, in one of its two forms. It must precede the first key. */
  moduleAux(records: readonly AuxRecord[], commands: () => readonly (readonly string[])[]): void;
  /** Selects the database for the following keys. `keys` and `volatileKeys` are size hints for the loader. */
  selectDatabase(index: number, keys: number, volatileKeys: number): void;
  /** Writes a complete key. */
  entry(db: Database, e: number): void;
  /** Calls `write` with compression turned off, which shortens the pause when a client is waiting for the write. */
  withoutCompression(write: () => void): void;
  /** Whether a key is large enough to be written in chunks. */
  isHuge(db: Database, e: number): boolean;
  /** Starts a key whose value is written in chunks. */
  startEntry(db: Database, e: number): ChunkedEntry;
  /** Starts a large set, hash or sorted set. Each member must then be written exactly once, in any order. */
  startMembers(db: Database, e: number): void;
  /** Writes one member of the collection started by `startMembers`. */
  member(values: TypeValues, kind: MemberKind, m: number): void;
  /** Starts a huge list. Each of its present nodes must then be written, in order. */
  startList(db: Database, e: number): ListNodeWriter;
  /** Starts a huge string. All its present bytes must then be written, in order. */
  startString(db: Database, e: number): StringPartWriter;
  /** Starts a huge stream. The caller writes the stream incrementally through the returned `StreamFormat`. */
  startStream(db: Database, e: number): StreamFormat;
  /** Appends complete keys produced by another writer. */
  append(bytes: Uint8Array): void;
  /** Writes the file trailer. */
  end(): void;
}
