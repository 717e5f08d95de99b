/**
 * The documents of an index. A document is a small positive number, which indexes the columns here. Numbers are reused,
 * so the columns do not grow under updates; `stamps` has the order in which documents were indexed.
 */
import { compareBytes } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_SHIFT } from '../../../keyspace/entry.js';
import { bytesOf, Column, getWord, setWord } from './blocks.js';
import { NameTable } from './name-table.js';

/** The words of a key's entry. */
const DOCUMENT = 0;
const SLOT = 1;

export class DocumentTable {
  /** All documents are below this number. */
  limit = 1;
  /** The entry of the key, or 0 if the number is free. */
  readonly keys: Column<Int32Array>;
  /** The forward record (see postings.ts). For a free number, the next free number. */
  readonly records: Column<Int32Array>;
  /** The weighted number of words. */
  readonly lengths: Column<Int32Array>;
  /** The divisor of the TFIDF scorer. */
  readonly norms: Column<Int32Array>;
  readonly scores: Column<Float32Array>;
  /** The Unix time of indexing in microseconds. No two are equal. */
  readonly stamps: Column<Float64Array>;
  keyBytes = 0;
  private readonly columns: { reserve(length: number): void }[] = [];
  private readonly names: NameTable;
  private capacity = 16;
  private firstFree = 0;

  constructor(
    private readonly arena: Arena,
    seed: number,
  ) {
    this.names = new NameTable(arena, SLOT + 1, seed);
    this.keys = this.addColumn(new Column(arena, Int32Array));
    this.records = this.addColumn(new Column(arena, Int32Array));
    this.lengths = this.addColumn(new Column(arena, Int32Array));
    this.norms = this.addColumn(new Column(arena, Int32Array));
    this.scores = this.addColumn(new Column(arena, Float32Array));
    this.stamps = this.addColumn(new Column(arena, Float64Array));
  }

  get size(): number {
    return this.names.size;
  }

  /** The size of the keys and of the six columns here. */
  get bytes(): number {
    return this.keyBytes + this.capacity * 28;
  }

  /** Keeps a column long enough for all documents. */
  addColumn<T extends { reserve(length: number): void }>(column: T): T {
    column.reserve(this.capacity);
    this.columns.push(column);
    return column;
  }

  /** Returns the document of a key, or 0. */
  find(key: string): number {
    const entry = this.names.find(key);
    return entry === 0 ? 0 : getWord(this.arena, entry, DOCUMENT);
  }

  add(key: string, slot: number): number {
    if (this.limit === this.capacity) {
      this.capacity += this.capacity >> 1;
      for (const column of this.columns) column.reserve(this.capacity);
    }
    const entry = this.names.add(key);
    this.keyBytes += this.arena.capacity(entry);
    const doc = this.firstFree || this.limit++;
    this.firstFree = this.records.values[doc];
    this.records.values[doc] = 0;
    this.keys.values[doc] = entry;
    setWord(this.arena, entry, DOCUMENT, doc);
    setWord(this.arena, entry, SLOT, slot);
    return doc;
  }

  remove(doc: number): void {
    this.keyBytes -= this.arena.capacity(this.keys.values[doc]);
    this.names.remove(this.keys.values[doc]);
    this.keys.values[doc] = 0;
    this.records.values[doc] = this.firstFree;
    this.firstFree = doc;
  }

  each(visit: (doc: number) => void): void {
    for (let doc = 1; doc < this.limit; doc++) if (this.keys.values[doc] !== 0) visit(doc);
  }

  key(doc: number): string {
    return this.names.name(this.keys.values[doc]);
  }

  /** Points `out` at the key. */
  keySlice(doc: number, out: Slice): Slice {
    const { arena, names } = this;
    const entry = this.keys.values[doc];
    return out.set(
      bytesOf(arena, entry),
      arena.view[entry >>> SEG_SHIFT],
      names.nameOffset(entry),
      names.nameLength(entry),
    );
  }

  slot(doc: number): number {
    return getWord(this.arena, this.keys.values[doc], SLOT);
  }

  compareKeys(docA: number, docB: number): number {
    const { arena, names } = this;
    const a = this.keys.values[docA];
    const b = this.keys.values[docB];
    return compareBytes(
      bytesOf(arena, a),
      names.nameOffset(a),
      names.nameLength(a),
      bytesOf(arena, b),
      names.nameOffset(b),
      names.nameLength(b),
    );
  }
}
