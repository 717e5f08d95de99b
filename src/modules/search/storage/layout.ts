/**
 * The layout of an index in the aux record `ft_index0`. Only definitions are stored; loading indexes the keys again.
 *
 *   index    name, flags, fields, HASH or JSON, prefixes, filter?, language field?, score field?, payload field?,
 *            score, language, [stop words], [synonyms], timeout, aliases
 *   field    name, path?, type, options, position among the sortable fields, then by type:
 *     TEXT       position among the indexed text fields, weight
 *     TAG        flags, separator
 *     GEOSHAPE   coordinate system
 *     VECTOR     bytes per vector, algorithm, [inner algorithm, a threshold], type, dimension, metric, whether the path
 *                has many values, capacity, then the block size (FLAT) or M, EF_CONSTRUCTION and EF_RUNTIME (HNSW)
 *
 * A list starts with its count, and `x?` with 0 or 1. The format has no place for EPSILON. Where one is set, the
 * epsilons of all fields follow the NUL of the word HASH or JSON, where RediSearch stops reading. INDEXALL follows
 * them in the same way. An SVS-VAMANA field is stored as HNSW, and its other options come last in that word.
 */
import type { CatalogEntry } from '../schema/catalog.js';

export interface StoredIndex extends CatalogEntry {
  readonly aliases: readonly string[];
}

/** The version of RediSearch 2.10. */
export const INDEX_VERSION = 23;

export const INDEX_ALL = 'INDEXALL';

export const INDEX_FLAG = {
  offsets: 1 << 0,
  fields: 1 << 1,
  stopWords: 1 << 3,
  frequencies: 1 << 4,
  highlighting: 1 << 6,
  wideSchema: 1 << 7,
  synonyms: 1 << 8,
  temporary: 1 << 9,
  phonetic: 1 << 10,
  skipInitialScan: 1 << 12,
  fieldAlias: 1 << 14,
  vector: 1 << 15,
  suffixTrie: 1 << 16,
  undefinedOrder: 1 << 17,
  shape: 1 << 18,
  omitsEmpty: 1 << 19,
};

export const FIELD_OPTION = {
  sortable: 1 << 0,
  noStem: 1 << 1,
  noIndex: 1 << 2,
  phonetic: 1 << 3,
  unnormalized: 1 << 5,
  withSuffixTrie: 1 << 6,
  undefinedOrder: 1 << 7,
  indexEmpty: 1 << 8,
  indexMissing: 1 << 9,
};

export const TAG_FLAG = { caseSensitive: 1, always: 6 };
/** A field's type is stored as the bit of its position here. The items of the other lists are stored by position. */
export const FIELD_TYPES = ['TEXT', 'NUMERIC', 'GEO', 'TAG', 'VECTOR', 'GEOSHAPE'] as const;
export const COORDINATES = ['FLAT', 'SPHERICAL'] as const;
export const ALGORITHMS = ['FLAT', 'HNSW', 'TIERED'] as const;
export const ELEMENT_TYPES = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'] as const;
export const ELEMENT_BYTES = [4, 8, 2, 2, 1, 1];
export const METRICS = ['L2', 'IP', 'COSINE'] as const;
export const LANGUAGES = `english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian
  italian indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish swedish tamil turkish
  armenian serbian yiddish`
  .replaceAll('\n ', '')
  .split(' ');

export function packFlags<Name extends string>(
  bits: Record<Name, number>,
  values: { [name in NoInfer<Name>]?: boolean },
): bigint {
  return BigInt((Object.keys(bits) as Name[]).reduce((flags, name) => (values[name] ? flags | bits[name] : flags), 0));
}

export function unpackFlags<Name extends string>(bits: Record<Name, number>, flags: number): Record<Name, boolean> {
  const entries = Object.entries<number>(bits).map(([name, bit]) => [name, (flags & bit) !== 0]);
  return Object.fromEntries(entries);
}
