/** Reads the fields of an index (layout.ts). The result has the right shape, but its values are not validated. */
import type { Field, IndexDefinition } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { DEFAULTS, decodeSvs, type VectorOptions } from '../vector/options.js';
import type { FieldReader } from './field-reader.js';
import {
  ALGORITHMS,
  COORDINATES,
  ELEMENT_TYPES,
  FIELD_OPTION,
  FIELD_TYPES,
  INDEX_ALL,
  INDEX_FLAG,
  LANGUAGES,
  METRICS,
  type StoredIndex,
  TAG_FLAG,
  unpackFlags,
} from './layout.js';

/** The versions that changed the layout. */
const SINCE = { vectors: 20, multiVectors: 21, indexAll: 24, epsilon: 25 };
const NEWEST_VERSION = 26;

export function decodeIndex(reader: FieldReader, version: number): StoredIndex {
  if (version < SINCE.vectors || version > NEWEST_VERSION) throw new SearchError('this version is not supported');
  const name = reader.text();
  const flags = unpackFlags(INDEX_FLAG, reader.integer());
  const fields = reader.list(() => decodeField(reader, version));
  const [on, epsilons = '', indexAllMark, svs = ''] = reader.text().split('\0');
  if (on !== 'HASH' && on !== 'JSON') throw new SearchError('the type of documents is unknown');
  const rule = {
    prefixes: reader.list(() => reader.text()),
    filter: reader.optionalText(),
    languageField: reader.optionalText(),
    scoreField: reader.optionalText(),
    payloadField: reader.optionalText(),
    score: reader.double(),
    language: reader.oneOf(LANGUAGES, 'language'),
  };
  const indexAll = version >= SINCE.indexAll ? reader.integer() !== 0 : indexAllMark === INDEX_ALL;
  const stopWords = flags.stopWords ? reader.list(() => reader.bytes()) : null;
  const readSynonym = (): [string, string[]] => [reader.text(), reader.list(() => reader.text())];
  const synonyms = new Map(flags.synonyms ? reader.list(readSynonym) : []);
  const timeoutMs = reader.integer();
  const definition: IndexDefinition = {
    name,
    on,
    ...rule,
    maxTextFields: flags.wideSchema,
    noOffsets: !flags.offsets,
    noHighlight: !flags.highlighting,
    noFields: !flags.fields,
    noFreqs: !flags.frequencies,
    skipInitialScan: flags.skipInitialScan,
    indexAll,
    temporaryMs: flags.temporary ? timeoutMs : null,
    stopWords,
    fields: withExtensions(fields, epsilons.split(','), svs.split(',')),
  };
  return { definition, synonyms, aliases: reader.list(() => reader.text()) };
}

function withExtensions(fields: readonly Field[], epsilons: readonly string[], svs: readonly string[]): Field[] {
  return fields.map((field, i) => {
    if (field.type !== 'VECTOR') return field;
    const vector = epsilons[i] ? { ...field.vector, epsilon: Number(epsilons[i]) } : field.vector;
    return { ...field, vector: svs[i] ? decodeSvs(vector, svs[i]) : vector };
  });
}

function decodeField(reader: FieldReader, version: number): Field {
  const name = reader.text();
  const path = reader.optionalText() ?? name;
  const type = FIELD_TYPES[Math.log2(reader.integer())];
  const {
    noStem,
    phonetic,
    withSuffixTrie,
    indexEmpty,
    undefinedOrder: _,
    ...options
  } = unpackFlags(FIELD_OPTION, reader.integer());
  const common = { name, path, ...options };
  reader.integer(); // the position among the sortable fields
  switch (type) {
    case 'TEXT':
      reader.integer(); // the position among the text fields
      return { ...common, type, weight: reader.double(), noStem, phonetic, withSuffixTrie, indexEmpty };
    case 'TAG': {
      const { caseSensitive } = unpackFlags(TAG_FLAG, reader.integer());
      return {
        ...common,
        type,
        separator: reader.bytes().replace('\0', ''),
        caseSensitive,
        withSuffixTrie,
        indexEmpty,
      };
    }
    case 'GEOSHAPE':
      return { ...common, type, coordinates: reader.oneOf(COORDINATES, 'coordinate system') };
    case 'VECTOR':
      return { ...common, type, vector: decodeVector(reader, version) };
    case 'NUMERIC':
    case 'GEO':
      return { ...common, type };
    default:
      throw new SearchError('the type of a field is unknown');
  }
}

/** Skips the fields that follow from the others, and those that only tune the allocations of RediSearch. */
function decodeVector(reader: FieldReader, version: number): VectorOptions {
  reader.integer();
  let algorithm = reader.oneOf(ALGORITHMS, 'vector algorithm');
  if (algorithm === 'TIERED') {
    algorithm = reader.oneOf(['FLAT', 'HNSW'] as const, 'vector algorithm');
    reader.integer();
  }
  const common = {
    ...DEFAULTS,
    algorithm,
    type: reader.oneOf(ELEMENT_TYPES, 'vector type'),
    dimension: reader.integer(),
    metric: reader.oneOf(METRICS, 'metric'),
  };
  if (version >= SINCE.multiVectors) reader.integer();
  if (version < SINCE.epsilon) for (let left = algorithm === 'FLAT' ? 2 : 1; left > 0; left--) reader.integer();
  if (algorithm === 'FLAT') return common;
  const graph = { ...common, m: reader.integer(), efConstruction: reader.integer(), efRuntime: reader.integer() };
  return version < SINCE.epsilon ? graph : { ...graph, epsilon: reader.double() || DEFAULTS.epsilon };
}
