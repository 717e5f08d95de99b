/**
 * An RDB writer that records each key and its database. It throws if a snapshot emits a key twice, or if a value
 * changes between two chunks.
 */
import type { Engine } from '../../src/keyspace/engine.js';
import { STRING_EMBSTR } from '../../src/keyspace/entry.js';
import type { Database } from '../../src/keyspace/database.js';
import type { ChunkedEntry, ListNodeWriter } from '../../src/persistence/key-writer.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import type { StreamFormat } from '../../src/persistence/streams/stream-format.js';
import { type Content, keyOf, describeValue } from './content.js';

/** Tiny thresholds, so that chunked and open values occur often. */
const HUGE_ELEMENTS = 3;
const OPEN_ELEMENTS = 6;
const HUGE_BYTES = 40;
const OPTIONS = { compress: true, checksum: true, usage: 'none' } as const;

/** The database selected at the end of each lent buffer. Deferred stream parts are not tracked. */
const SELECTED = new WeakMap<Uint8Array, number>();

export class Recorder extends RdbWriter {
  override readonly openAbove = OPEN_ELEMENTS;
  /** The number of chunked values started. */
  begun = 0;
  private database = -1;

  constructor(readonly content: Content) {
    super(OPTIONS);
  }

  static of(engine: Engine): Recorder {
    return new Recorder(Array.from({ length: engine.databaseCount }, () => new Map()));
  }

  override createSideWriter(): RdbWriter {
    return new Recorder(this.content);
  }

  override selectDatabase(index: number, keys: number, volatileKeys: number): void {
    this.database = index;
    super.selectDatabase(index, keys, volatileKeys);
  }

  override isHuge(db: Database, e: number): boolean {
    const kind = db.kind(e);
    if (kind <= STRING_EMBSTR) return db.valueLength(e) > HUGE_BYTES;
    return db.engine.values.count(kind, db.record(e)) > HUGE_ELEMENTS;
  }

  override entry(db: Database, e: number): void {
    this.record(keyOf(db, e), describeValue(db, e));
    super.entry(db, e);
  }

  override startEntry(db: Database, e: number): ChunkedEntry {
    const value = describeValue(db, e);
    const pieces = super.startEntry(db, e);
    this.begun++;
    this.record(keyOf(db, e), value);
    return {
      writeChunk(bytes: number): boolean {
        if (describeValue(db, e) !== value) throw new Error('the value changed between two chunks');
        return pieces.writeChunk(bytes);
      },
    };
  }

  override startMembers(db: Database, e: number): void {
    this.record(keyOf(db, e), describeValue(db, e));
    super.startMembers(db, e);
  }

  override startList(db: Database, e: number): ListNodeWriter {
    this.record(keyOf(db, e), describeValue(db, e));
    return super.startList(db, e);
  }

  override startStream(db: Database, e: number): StreamFormat {
    this.record(keyOf(db, e), describeValue(db, e));
    return super.startStream(db, e);
  }

  override lend(): Uint8Array {
    const bytes = super.lend();
    SELECTED.set(bytes, this.database);
    return bytes;
  }

  override append(bytes: Uint8Array): void {
    this.database = SELECTED.get(bytes) ?? this.database;
    super.append(bytes);
  }

  private record(key: string, value: string): void {
    const keys = this.content[this.database];
    if (keys === undefined) throw new Error(`no database is selected for ${key}`);
    if (keys.has(key)) throw new Error(`emitted twice: ${key}`);
    keys.set(key, value);
  }
}
