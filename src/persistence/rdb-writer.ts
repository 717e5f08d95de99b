/**
 * The `KeyWriter` for RDB files, used for saves and full syncs. It buffers only the bytes that have not been taken yet,
 * and reads only the current key.
 *
 * HOT path. Variables: `e` is the entry address of a key.
 */
import { parseRangesText } from '../slots/atomic/dialect.js';
import { type AuxRecord, encodeAuxRecords } from './module-aux.js';
import { SLOT_IMPORT, SLOT_IMPORT_AUX } from './versions/rdb-versions.js';
import { viewOf } from '../base/bytes.js';
import { EXTRA, KIND_MASK, KIND_SHIFT, type MemberKind } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { TypeValues } from '../keyspace/types/values.js';
import { writeLibrary } from './functions/library-encoding.js';
import {
  type ChunkedEntry,
  type KeyWriter,
  type ListNodeWriter,
  OPEN_ABOVE,
  OPEN_ABOVE_BYTES,
  type StringPartWriter,
} from './key-writer.js';
import { OPCODE, TYPE } from './rdb-layout.js';
import { type OutputOptions, RdbOutput } from './rdb-output.js';
import { isHuge, LONG_STRING, typeNumber, ValueWriter } from './rdb-values.js';
import { RdbStream } from './streams/rdb-stream.js';
import type { StreamFormat } from './streams/stream-format.js';
import type { RdbFormat } from './versions/formats.js';

/**
 * A bit mask for an entry's `meta` word. The masked bits are all zero for a string that has no TTL and has not been
 * modified in place.
 */
const NOT_PLAIN = EXTRA | (KIND_MASK << KIND_SHIFT);

export interface RdbWriterOptions extends OutputOptions {
  /** Whether to store each key's LRU idle time or LFU frequency. Depends on `maxmemory-policy`. */
  readonly usage: 'none' | 'lru' | 'lfu';
  /** Default: version 10. The format must be able to hold the data (versions/formats.ts). */
  readonly format?: RdbFormat;
}

export class RdbWriter implements KeyWriter {
  readonly openAbove: number = OPEN_ABOVE;
  readonly openAboveBytes: number = OPEN_ABOVE_BYTES;
  private readonly out: RdbOutput;
  private readonly values: ValueWriter;

  constructor(private readonly options: RdbWriterOptions) {
    this.out = new RdbOutput(options);
    this.out.matchesLiblzf = false;
    if (options.format !== undefined) this.out.format = options.format;
    this.values = new ValueWriter(this.out);
  }

  get pendingBytes(): number {
    return this.out.pendingBytes;
  }

  take(): Uint8Array {
    return this.out.take();
  }

  lend(): Uint8Array {
    return this.out.lend();
  }

  onUnloadable(listener: (reason: string) => void): void {
    this.out.onUnloadable = listener;
  }

  createSideWriter(): RdbWriter {
    const side = new RdbWriter({ ...this.options, checksum: false });
    side.out.onUnloadable = this.out.onUnloadable;
    return side;
  }

  /** Writes the signature, the version and the aux fields. */
  begin(aux: readonly (readonly [name: string, value: string])[]): void {
    const { out } = this;
    const magic = Buffer.from(out.format.magic, 'latin1');
    out.raw(magic, viewOf(magic), 0, magic.length);
    for (const [name, value] of aux) {
      if (name.startsWith(SLOT_IMPORT_AUX) && out.format.magic.startsWith('VALKEY')) {
        this.slotImport(name.slice(SLOT_IMPORT_AUX.length), value);
        continue;
      }
      out.byte(OPCODE.AUX);
      out.latin1(name);
      out.latin1(value);
    }
  }

  private slotImport(name: string, text: string): void {
    const { out } = this;
    const ranges = parseRangesText(text) ?? [];
    out.byte(SLOT_IMPORT);
    out.latin1(name);
    out.length(ranges.length);
    for (const { from, to } of ranges) {
      out.length(from);
      out.length(to);
    }
  }

  library(code: Uint8Array): void {
    writeLibrary(this.out, code);
  }

  moduleAux(records: readonly AuxRecord[]): void {
    this.append(encodeAuxRecords(records));
  }

  selectDatabase(index: number, keys: number, volatileKeys: number): void {
    const { out } = this;
    out.byte(OPCODE.SELECTDB);
    out.length(index);
    out.byte(OPCODE.RESIZEDB);
    out.length(keys);
    out.length(volatileKeys);
  }

  entry(db: Database, e: number): void {
    const isPlain = (db.meta(e) & NOT_PLAIN) === 0 && this.options.usage === 'none';
    if (isPlain && db.valueLength(e) < LONG_STRING) return this.plainString(db, e);
    this.writeKeyHeader(db, e);
    if (!this.values.start(db, e)) this.values.step(Number.POSITIVE_INFINITY);
  }

  /**
   * The fast path for a string without a TTL. All fields of the entry are read before anything is written, so that V8
   * has to locate the entry's memory only once.
   */
  private plainString(db: Database, e: number): void {
    const { out } = this;
    const u8 = db.bytes(e);
    const view = db.view(e);
    const at = db.keyOffset(e);
    const keyLength = db.keyLength(e);
    const valueLength = db.valueLength(e);
    out.byte(TYPE.STRING);
    out.string(u8, view, at, keyLength);
    out.string(u8, view, at + keyLength, valueLength);
  }

  withoutCompression(write: () => void): void {
    this.out.mayCompress = false;
    write();
    this.out.mayCompress = true;
  }

  isHuge(db: Database, e: number): boolean {
    return isHuge(db, e);
  }

  startEntry(db: Database, e: number): ChunkedEntry {
    this.writeKeyHeader(db, e);
    const values = new ValueWriter(this.out);
    let isDone = values.start(db, e);
    return {
      writeChunk(bytes: number): boolean {
        isDone ||= values.step(bytes);
        return isDone;
      },
    };
  }

  startMembers(db: Database, e: number): void {
    this.writeKeyHeader(db, e);
    this.values.startMembers(db, e);
  }

  member(values: TypeValues, kind: MemberKind, m: number): void {
    this.values.member(values, kind, m);
  }

  startList(db: Database, e: number): ListNodeWriter {
    this.writeKeyHeader(db, e);
    this.values.start(db, e);
    return (entries, count) => this.values.listNode(entries, count);
  }

  startString(db: Database, e: number): StringPartWriter {
    this.writeKeyHeader(db, e);
    this.out.length(db.valueLength(e));
    return ({ u8, view, off, len }) => this.out.raw(u8, view, off, len);
  }

  startStream(db: Database, e: number): StreamFormat {
    this.writeKeyHeader(db, e);
    return new RdbStream(this.out, db.engine.values.streams);
  }

  private writeKeyHeader(db: Database, e: number): void {
    const { out } = this;
    const meta = db.meta(e);
    if ((meta & EXTRA) !== 0) {
      out.byte(OPCODE.EXPIRETIME_MS);
      out.int64(db.expireAt(e));
    }
    if (this.options.usage !== 'none') this.usage(db, meta);
    out.byte(typeNumber(db, e, out.format));
    out.string(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
  }

  private usage(db: Database, meta: number): void {
    const { out } = this;
    const { usageClock, now } = db.engine;
    if (this.options.usage === 'lru') {
      out.byte(OPCODE.IDLE);
      out.length(usageClock.idleSeconds(meta, now));
    } else {
      out.byte(OPCODE.FREQ);
      out.byte(usageClock.frequency(meta, now));
    }
  }

  append(bytes: Uint8Array): void {
    this.out.raw(bytes, viewOf(bytes), 0, bytes.length);
  }

  /** Writes the EOF opcode and the checksum. */
  end(): void {
    this.out.byte(OPCODE.EOF);
    this.out.checksum();
  }
}
