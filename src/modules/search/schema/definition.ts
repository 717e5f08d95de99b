/** An index definition as plain data. All strings are byte strings, with one Latin-1 character for each byte. */
import type { VectorOptions } from '../vector/options.js';

interface CommonField {
  /** The name in queries: the alias after AS, or else the path. */
  readonly name: string;
  /** The hash field or the JSONPath. */
  readonly path: string;
  readonly sortable: boolean;
  /** UNF: the sortable value keeps its case. */
  readonly unnormalized: boolean;
  readonly noIndex: boolean;
  readonly indexMissing: boolean;
}

export interface TextField extends CommonField {
  readonly type: 'TEXT';
  readonly weight: number;
  readonly noStem: boolean;
  readonly phonetic: boolean;
  readonly withSuffixTrie: boolean;
  readonly indexEmpty: boolean;
}

export interface TagField extends CommonField {
  readonly type: 'TAG';
  /** One character, or '' if values are not split, which is the default for JSON. */
  readonly separator: string;
  readonly caseSensitive: boolean;
  readonly withSuffixTrie: boolean;
  readonly indexEmpty: boolean;
}

export interface NumericField extends CommonField {
  readonly type: 'NUMERIC';
}

export interface GeoField extends CommonField {
  readonly type: 'GEO';
}

export interface ShapeField extends CommonField {
  readonly type: 'GEOSHAPE';
  readonly coordinates: 'FLAT' | 'SPHERICAL';
}

export interface VectorField extends CommonField {
  readonly type: 'VECTOR';
  readonly vector: VectorOptions;
}

export type Field = TextField | TagField | NumericField | GeoField | ShapeField | VectorField;
export type FieldType = Field['type'];

export interface IndexDefinition {
  readonly name: string;
  readonly on: 'HASH' | 'JSON';
  /** Never empty: [''] covers all keys. */
  readonly prefixes: readonly string[];
  readonly filter: string | null;
  /** In lower case. */
  readonly language: string;
  readonly languageField: string | null;
  readonly score: number;
  readonly scoreField: string | null;
  readonly payloadField: string | null;
  readonly maxTextFields: boolean;
  readonly noOffsets: boolean;
  /** Set by NOHL and by NOOFFSETS. */
  readonly noHighlight: boolean;
  readonly noFields: boolean;
  readonly noFreqs: boolean;
  readonly skipInitialScan: boolean;
  /** INDEXALL ENABLE. Only FT.INFO shows it, because every index here can list its documents. */
  readonly indexAll: boolean;
  /** TEMPORARY: the idle time after which the index and its documents are deleted. */
  readonly temporaryMs: number | null;
  /** In lower case. Null selects the default list. */
  readonly stopWords: readonly string[] | null;
  readonly fields: readonly Field[];
}

/** The hash fields that hold the score, language and payload of a document. */
export type SpecialFields = Partial<Record<'scoreField' | 'languageField' | 'payloadField', string>>;

export function findField(definition: IndexDefinition, name: string): Field | undefined {
  return definition.fields.find((field) => field.name === name);
}

const NARROW_TEXT_FIELDS = 32;

/** Whether RediSearch would give the index room for more than 32 TEXT fields, which it decides in FT.CREATE. */
export function isWide({ maxTextFields, fields }: IndexDefinition): boolean {
  return maxTextFields || fields.filter(({ type, noIndex }) => type === 'TEXT' && !noIndex).length > NARROW_TEXT_FIELDS;
}
