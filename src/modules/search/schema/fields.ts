/** Converts between the SCHEMA arguments of FT.CREATE and FT.ALTER and field definitions. */
import { formatScore } from '../../../base/double-text.js';
import type { Profile } from '../../../base/profiles.js';
import { type Arguments, fail, orFail } from '../arguments.js';
import { parseVectorOptions, vectorArguments } from '../vector/options.js';
import type { Field, IndexDefinition, TagField, TextField } from './definition.js';

type Draft<T> = { -readonly [Name in keyof T]: T[Name] };

const MAX_FIELDS = 1024;
/** A posting has seven bits for the field. */
const MAX_TEXT_FIELDS = 128;
const PHONETIC_FORMAT =
  'Matcher Format: <2 chars algorithm>:<2 chars language>. Support algorithms: double metaphone (dm). ' +
  'Supported languages: English (en), French (fr), Portuguese (pt) and Spanish (es)';

/** Reads all remaining arguments as new fields of `definition`. The profile only words errors. */
export function parseFields(reader: Arguments, definition: IndexDefinition, profile?: Profile): Field[] {
  if (reader.done) fail('Fields arguments are missing');
  const fields = [...definition.fields];
  while (!reader.done) {
    if (fields.length === MAX_FIELDS) fail(`Schema is limited to ${MAX_FIELDS} fields`);
    const path = reader.next();
    const name = reader.accept('AS') ? reader.next('AS requires an argument') : path;
    if (fields.some((field) => field.name === name)) fail(`Duplicate field in schema - ${name}`);
    const field = readType(reader, name, path, definition.on, profile);
    if (reader.accept('INDEXMISSING')) field.indexMissing = true;
    if (field.type !== 'VECTOR') readModifiers(reader, field, definition.on);
    fields.push(field);
  }
  if (fields.filter(({ type }) => type === 'TEXT').length > MAX_TEXT_FIELDS) {
    fail(`Schema is limited to ${MAX_TEXT_FIELDS} TEXT fields`);
  }
  return fields.slice(definition.fields.length);
}

function readType(
  reader: Arguments,
  name: string,
  path: string,
  on: IndexDefinition['on'],
  profile?: Profile,
): Draft<Field> {
  const common = { name, path, sortable: false, unnormalized: false, noIndex: false, indexMissing: false };
  const textual = { ...common, withSuffixTrie: false, indexEmpty: false };
  const type = reader.next(`Field \`${name}\` does not have a type`).toUpperCase();
  if (type === 'TEXT')
    return readOptions(reader, { ...textual, type: 'TEXT', weight: 1, noStem: false, phonetic: false });
  if (type === 'TAG')
    return readOptions(reader, { ...textual, type: 'TAG', separator: on === 'HASH' ? ',' : '', caseSensitive: false });
  if (type === 'NUMERIC' || type === 'GEO') return { ...common, type };
  if (type === 'GEOSHAPE') {
    return {
      ...common,
      type,
      coordinates: !reader.accept('SPHERICAL') && reader.accept('FLAT') ? 'FLAT' : 'SPHERICAL',
    };
  }
  if (type !== 'VECTOR') fail(`Invalid field type for field \`${name}\``);
  const { options, next } = orFail(parseVectorOptions(reader.args, reader.at, profile?.searchVectorErrors8));
  reader.at = next;
  return { ...common, type, vector: options };
}

function readOptions(reader: Arguments, field: Draft<TextField | TagField>): Field {
  for (;;) {
    if (reader.accept('WITHSUFFIXTRIE')) field.withSuffixTrie = true;
    else if (reader.accept('INDEXEMPTY')) field.indexEmpty = true;
    else if (reader.accept('INDEXMISSING')) field.indexMissing = true;
    else if (!(field.type === 'TEXT' ? readTextOption(reader, field) : readTagOption(reader, field))) return field;
  }
}

function readTextOption(reader: Arguments, field: Draft<TextField>): boolean {
  if (reader.accept('NOSTEM')) field.noStem = true;
  else if (reader.accept('WEIGHT')) field.weight = reader.double('weight');
  else if (!reader.accept('PHONETIC')) return false;
  else
    field.phonetic =
      ['dm:en', 'dm:fr', 'dm:pt', 'dm:es'].includes(reader.next('PHONETIC requires an argument')) ||
      fail(PHONETIC_FORMAT);
  return true;
}

function readTagOption(reader: Arguments, field: Draft<TagField>): boolean {
  if (reader.accept('CASESENSITIVE')) field.caseSensitive = true;
  else if (reader.accept('SEPARATOR')) {
    field.separator = reader.next('SEPARATOR requires an argument');
    if (field.separator.length !== 1) fail(`Tag separator must be a single character. Got \`${field.separator}\``);
  } else return false;
  return true;
}

function readModifiers(reader: Arguments, field: Draft<Field>, on: IndexDefinition['on']): void {
  for (;;) {
    if (reader.accept('NOINDEX')) field.noIndex = true;
    else if (reader.accept('SORTABLE')) {
      const keepsCase = on === 'JSON' || field.type === 'NUMERIC' || (field.type === 'TAG' && field.caseSensitive);
      field.sortable = true;
      field.unnormalized = reader.accept('UNF') || keepsCase;
    } else break;
  }
  if (field.noIndex && field.indexMissing) {
    fail(`'Field \`${field.name}\` cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\`'`);
  }
}

/** The keywords without a value, in the order of FT.INFO. */
export function fieldFlags(field: Field): string[] {
  const flags = {
    CASESENSITIVE: field.type === 'TAG' && field.caseSensitive,
    SORTABLE: field.sortable,
    UNF: field.unnormalized,
    NOSTEM: field.type === 'TEXT' && field.noStem,
    NOINDEX: field.noIndex,
    WITHSUFFIXTRIE: 'withSuffixTrie' in field && field.withSuffixTrie,
    INDEXEMPTY: 'indexEmpty' in field && field.indexEmpty,
    INDEXMISSING: field.indexMissing,
  };
  return Object.entries(flags).flatMap(([keyword, isSet]) => (isSet ? [keyword] : []));
}

export function fieldArguments(field: Field): string[] {
  const args = field.name === field.path ? [field.path, field.type] : [field.path, 'AS', field.name, field.type];
  if (field.type === 'TEXT') args.push('WEIGHT', formatScore(field.weight));
  if (field.type === 'TEXT' && field.phonetic) args.push('PHONETIC', 'dm:en');
  if (field.type === 'TAG' && field.separator !== '') args.push('SEPARATOR', field.separator);
  if (field.type === 'GEOSHAPE') args.push(field.coordinates);
  if (field.type === 'VECTOR') args.push(...vectorArguments(field.vector));
  const last = ['SORTABLE', 'UNF', 'NOINDEX'];
  return args.concat(fieldFlags(field).sort((a, b) => last.indexOf(a) - last.indexOf(b)));
}
