/** Writes the fields of an index (layout.ts). */
import type { AuxField } from '../../../persistence/module-aux.js';
import { isStatic } from '../../json/document/path.js';
import { type Field, type IndexDefinition, isWide } from '../schema/definition.js';
import { parseSearchPath } from '../schema/paths.js';
import { DEFAULTS, encodeSvs, mOf, type VectorOptions } from '../vector/options.js';
import {
  ALGORITHMS,
  COORDINATES,
  ELEMENT_BYTES,
  ELEMENT_TYPES,
  FIELD_OPTION,
  FIELD_TYPES,
  INDEX_ALL,
  INDEX_FLAG,
  LANGUAGES,
  METRICS,
  packFlags,
  type StoredIndex,
  TAG_FLAG,
} from './layout.js';

const NO_TIMEOUT = -1000;
const NOT_INDEXED = 0xffff;
/** The default capacity and block size of RediSearch. */
const VECTOR_BLOCK = 1024;

export const textField = (text: string): string => `${text}\0`;
const optional = (text: string | null): AuxField[] => (text === null ? [0n] : [1n, textField(text)]);

export function listFields<T>(items: Iterable<T>, write: (item: T) => AuxField | AuxField[]): AuxField[] {
  const all = [...items];
  return [BigInt(all.length), ...all.flatMap(write)];
}

export function encodeIndex({ definition, synonyms, aliases }: StoredIndex): AuxField[] {
  const { fields, stopWords } = definition;
  const epsilons = fields.map((field) =>
    field.type === 'VECTOR' && field.vector.epsilon !== DEFAULTS.epsilon ? field.vector.epsilon : '',
  );
  const svs = fields.map((field) => (field.type === 'VECTOR' ? encodeSvs(field.vector) : ''));
  const listOf = (values: readonly (string | number)[]): string => (values.join('') === '' ? '' : values.join(','));
  const extensions = [listOf(epsilons), definition.indexAll ? INDEX_ALL : '', listOf(svs)];
  while (extensions.at(-1) === '') extensions.pop();
  return [
    textField(definition.name),
    indexFlags(definition, synonyms.size > 0),
    ...listFields(fields, (field) => encodeField(definition, field)),
    [definition.on, ...extensions].map(textField).join(''),
    ...listFields(definition.prefixes, textField),
    ...[definition.filter, definition.languageField, definition.scoreField, definition.payloadField].flatMap(optional),
    definition.score,
    BigInt(LANGUAGES.indexOf(definition.language)),
    ...(stopWords === null ? [] : listFields(stopWords, (word) => word)),
    ...(synonyms.size === 0
      ? []
      : listFields(synonyms, ([term, groups]) => [textField(term), ...listFields(groups, textField)])),
    BigInt(definition.temporaryMs ?? NO_TIMEOUT),
    ...listFields(aliases, textField),
  ];
}

function indexFlags(definition: IndexDefinition, synonyms: boolean): bigint {
  const { fields } = definition;
  const texts = fields.filter((field) => field.type === 'TEXT');
  return packFlags(INDEX_FLAG, {
    offsets: !definition.noOffsets,
    fields: !definition.noFields,
    stopWords: definition.stopWords !== null,
    frequencies: !definition.noFreqs,
    highlighting: !definition.noHighlight,
    wideSchema: isWide(definition),
    synonyms,
    temporary: definition.temporaryMs !== null,
    phonetic: texts.some(({ phonetic }) => phonetic),
    skipInitialScan: definition.skipInitialScan,
    fieldAlias: fields.some(({ name, path }) => name !== path),
    vector: fields.some(({ type }) => type === 'VECTOR'),
    suffixTrie: texts.some(({ withSuffixTrie }) => withSuffixTrie),
    undefinedOrder: texts.some((field) => hasManyValues(definition, field)),
    shape: fields.some(({ type }) => type === 'GEOSHAPE'),
    omitsEmpty: fields.some((field) => 'indexEmpty' in field && !field.indexEmpty),
  });
}

function hasManyValues({ on }: IndexDefinition, { path }: Field): boolean {
  return on === 'JSON' && !isStatic(parseSearchPath(path));
}

function encodeField(definition: IndexDefinition, field: Field): AuxField[] {
  const undefinedOrder = field.type === 'TEXT' && hasManyValues(definition, field);
  return [
    textField(field.name),
    ...optional(field.path === field.name ? null : field.path),
    BigInt(1 << FIELD_TYPES.indexOf(field.type)),
    packFlags(FIELD_OPTION, { ...field, undefinedOrder }),
    BigInt(definition.fields.filter(({ sortable }) => sortable).indexOf(field)),
    ...encodeParameters(definition, field),
  ];
}

function encodeParameters(definition: IndexDefinition, field: Field): AuxField[] {
  switch (field.type) {
    case 'TEXT': {
      const indexed = definition.fields.filter(({ type, noIndex }) => type === 'TEXT' && !noIndex);
      return [BigInt(field.noIndex ? NOT_INDEXED : indexed.indexOf(field)), field.weight];
    }
    case 'TAG':
      return [packFlags(TAG_FLAG, { ...field, always: true }), field.separator || '\0'];
    case 'GEOSHAPE':
      return [BigInt(COORDINATES.indexOf(field.coordinates))];
    case 'VECTOR':
      return encodeVector(field.vector, hasManyValues(definition, field)).map(BigInt);
    case 'NUMERIC':
    case 'GEO':
      return [];
  }
}

function encodeVector(options: VectorOptions, isMulti: boolean): number[] {
  const type = ELEMENT_TYPES.indexOf(options.type);
  const bytes = options.dimension * ELEMENT_BYTES[type];
  const algorithm = ALGORITHMS.indexOf(options.algorithm === 'FLAT' ? 'FLAT' : 'HNSW');
  const common = [type, options.dimension, METRICS.indexOf(options.metric), Number(isMulti), VECTOR_BLOCK];
  if (options.algorithm === 'FLAT') return [bytes, algorithm, ...common, VECTOR_BLOCK];
  const efRuntime = Math.min(options.efRuntime, Number.MAX_SAFE_INTEGER);
  return [
    bytes,
    ALGORITHMS.indexOf('TIERED'),
    algorithm,
    0,
    ...common,
    mOf(options),
    options.efConstruction,
    efRuntime,
  ];
}
