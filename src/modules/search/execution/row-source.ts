/** The matches of a query, as FT.AGGREGATE reads them. */
import type { Slice } from '../../../base/slice.js';
import type { Value } from '../expression/value.js';

/** A byte string, or a number for a NUMERIC field, a distance or a JSON number. */
export type FieldValue = string | number;

/** Reads a value of the current match. Returns undefined if the document has none. */
export type FieldReader = () => Value | undefined;

/** A cursor over the matches in tie order. It is valid only until the command returns. */
export interface RowSource {
  /** The number of matches. */
  count(): number;
  /** Whether the query has a vector clause, whose matches depend on the other documents. */
  readonly usesVectors: boolean;
  /** The names under which the query yields vector distances. */
  readonly distanceNames: readonly string[];
  /** Moves to the next match. Throws a `SearchError` when the query's time is up. */
  next(): boolean;
  key(): string;
  /** Points `out` at the key. */
  keySlice(out: Slice): Slice;
  score(): number;
  /** The text terms of the query that the document has. */
  matchedTerms(): string[];
  /** When the document was indexed, in microseconds. */
  stamp(): number;
  /** The reader of a value that needs no LOAD: a distance or a SORTABLE field. Undefined for any other name. */
  stored(name: string): FieldReader | undefined;
  /** LOAD: the reader of a schema field, a hash field, a JSONPath or `__key`. */
  loader(nameOrPath: string): FieldReader;
  /** LOAD *: names and values in turn. A JSON document has the one name `$`. */
  loadAll(): Value[];
}
