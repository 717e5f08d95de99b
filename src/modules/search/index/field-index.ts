/** The structures of one field of an index. */
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import type { FieldValue } from '../execution/row-source.js';
import type { Field } from '../schema/definition.js';
import { ShapeIndex } from '../shapes/shape-index.js';
import { VectorIndex } from '../vector/vector-index.js';
import { allocText, bytesOf, Column, getWord, readText, startOf } from './blocks.js';
import { ValuePath } from './key-reader.js';
import { NumberIndex } from './number-index.js';
import type { SearchIndex } from './search-index.js';
import type { TermDictionary } from './term-dictionary.js';

const CACHED_TEXTS = 256;
const MAX_CACHED_BYTES = 40;

/** The documents that could not be indexed, for FT.INFO. */
export class Failures {
  count = 0;
  lastError = 'N/A';
  lastKey = 'N/A';

  add(key: string, error: string): void {
    this.count++;
    this.lastError = error;
    this.lastKey = key;
  }
}

/** The values of a SORTABLE field: numbers with NaN for none, or addresses of strings with 0 for none. */
export class SortColumn {
  private readonly column: Column<Float64Array>;
  private readonly texts: string[] = new Array(CACHED_TEXTS).fill('');
  private textBytes = 0;

  constructor(
    private readonly arena: Arena,
    private readonly isNumeric: boolean,
  ) {
    this.column = new Column(arena, Float64Array);
  }

  get bytes(): number {
    return this.column.values.byteLength + this.textBytes;
  }

  reserve(length: number): void {
    const before = this.column.values.length;
    this.column.reserve(length);
    if (this.isNumeric) this.column.values.fill(Number.NaN, before);
  }

  get(doc: number): FieldValue | undefined {
    const value = this.column.values[doc];
    if (this.isNumeric) return Number.isNaN(value) ? undefined : value;
    return value === 0 ? undefined : this.text(value);
  }

  /** Sorting and grouping read the same few values again and again, so short ones are kept as strings. */
  private text(block: number): string {
    const length = getWord(this.arena, block, 0);
    if (length > MAX_CACHED_BYTES) return readText(this.arena, 0, block);
    const bytes = bytesOf(this.arena, block);
    const start = (startOf(block) + 1) * 4;
    let slot = 0;
    for (let i = 0; i < length; i++) slot = (slot * 31 + bytes[start + i]) & (CACHED_TEXTS - 1);
    const cached = this.texts[slot];
    let isSame = cached.length === length;
    for (let i = 0; isSame && i < length; i++) isSame = cached.charCodeAt(i) === bytes[start + i];
    return isSame ? cached : (this.texts[slot] = readText(this.arena, 0, block));
  }

  set(doc: number, value: FieldValue | undefined): void {
    const { arena } = this;
    const { values } = this.column;
    if (this.isNumeric) values[doc] = Number(value);
    else {
      const before = arena.used;
      if (values[doc] !== 0) arena.free(values[doc]);
      values[doc] = value === undefined ? 0 : allocText(arena, 0, String(value));
      this.textBytes += arena.used - before;
    }
  }
}

export class FieldIndex {
  readonly path: ValuePath;
  /** The hash value of the document that is being indexed. */
  readonly value = new Slice();
  readonly failures = new Failures();
  /** The number of a TEXT field in postings. */
  readonly textId: number;
  readonly sortColumn: SortColumn | null = null;
  readonly tags: TermDictionary | null = null;
  /** The values of a NUMERIC field, or the geohashes of a GEO field. */
  readonly numbers: NumberIndex | null = null;
  readonly vectors: VectorIndex | null = null;
  readonly shapes: ShapeIndex | null = null;

  constructor(
    readonly field: Field,
    index: SearchIndex,
  ) {
    const { arena, postings, documents, context } = index;
    this.path = new ValuePath(field.path);
    this.textId = index.fields.filter((other) => other.field.type === 'TEXT').length;
    if (field.sortable) this.sortColumn = documents.addColumn(new SortColumn(arena, field.type === 'NUMERIC'));
    if (field.noIndex) return;
    if (field.type === 'TAG') this.tags = postings.createDictionary();
    if (field.type === 'NUMERIC' || field.type === 'GEO') this.numbers = new NumberIndex(postings.triples);
    if (field.type === 'VECTOR')
      this.vectors = new VectorIndex(arena, field.vector, () => context.host.random(), context);
    if (field.type === 'GEOSHAPE') this.shapes = new ShapeIndex(arena, field.coordinates);
    if ('withSuffixTrie' in field && field.withSuffixTrie) (this.tags ?? index.terms).indexSuffixes();
  }

  /** Removes what the forward record does not name. */
  remove(doc: number): void {
    this.sortColumn?.set(doc, undefined);
    this.vectors?.remove(doc);
    this.shapes?.remove(doc);
  }
}
