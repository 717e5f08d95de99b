/** Reads and validates the values of a field in the current key. A bad value throws a `SearchError`. */
import { isSpace, parseDouble } from '../../../base/numbers.js';
import { Slice } from '../../../base/slice.js';
import { LATITUDE_MAX, LONGITUDE_MAX, scoreOf } from '../../../commands/geo/grid.js';
import { isAscii, skipUntil } from '../../scanning.js';
import { ARRAY, BOOLEAN, isNumber, NULL, OBJECT, STRING } from '../../json/document/slots.js';
import { fail, orFail } from '../arguments.js';
import { parseNumber } from '../number-text.js';
import type { FieldValue } from '../execution/row-source.js';
import type { FieldType, TagField } from '../schema/definition.js';
import { parseShape, type Shape } from '../shapes/wkt.js';
import { foldCase } from '../text/case.js';
import { vectorsOfBlob, vectorsOfJson } from '../vector/values.js';
import type { FieldIndex } from './field-index.js';
import { type KeyReader, sliceOf } from './key-reader.js';

/** Bounds the time of one write. It also keeps positions within their 24 bits. */
export const MAX_DOCUMENT_BYTES = 8 << 20;
export const TOO_LARGE = `Indexed values are limited to ${MAX_DOCUMENT_BYTES >> 20} MiB, or 1 MiB with WITHSUFFIXTRIE`;
const NUMBER_BYTES = 8;
/** The heap that a JSON value takes as a slice or a vector, and as a number in an array. */
const OBJECT_HEAP_BYTES = 256;
const NUMBER_HEAP_BYTES = 32;
const MAX_QUOTED_BYTES = 256;
const NOTHING: readonly never[] = [];

export class FieldValues {
  texts: readonly Slice[] = NOTHING;
  numbers: readonly number[] = NOTHING;
  vectors: Uint8Array[] | null = null;
  shape: Shape | null = null;
  sortValue: FieldValue | undefined = undefined;
  /** The size that counts toward MAX_DOCUMENT_BYTES. */
  bytes = 0;
}

/** Throws unless the JavaScript heap has room. */
type ClaimHeap = (bytes: number) => void;

/** Returns null if the key lacks the field. */
export function readValues(
  reader: KeyReader,
  index: FieldIndex,
  multiTextSlop: number,
  claimHeap: ClaimHeap,
): FieldValues | null {
  const { field } = index;
  const values = reader.isJson ? readJson(reader, index, claimHeap) : readHash(reader, index);
  if (values === null) return null;
  const { texts, numbers } = values;
  values.bytes = numbers.length * NUMBER_BYTES;
  for (const { len } of texts) values.bytes += len + 1;
  if (field.type === 'TEXT' && texts.length > 1) values.bytes += (texts.length - 1) * multiTextSlop;
  if (values.bytes > MAX_DOCUMENT_BYTES) fail(TOO_LARGE);
  if (numbers.length > 0) values.sortValue = numbers[0];
  if (texts.length === 0) return values;
  if (field.type === 'GEO') values.numbers = texts.map((text) => geohashOf(reader.text(text)));
  if (field.type === 'GEOSHAPE') {
    const shape = parseShape(reader.text(texts[0]), field.coordinates);
    values.shape = typeof shape === 'string' ? fail(`Error indexing geoshape: ${shape}`) : shape;
  }
  if (field.sortable) values.sortValue = field.unnormalized ? reader.text(texts[0]) : sortKeyOf(reader.text(texts[0]));
  return values;
}

function readHash(reader: KeyReader, { field, path, value }: FieldIndex): FieldValues | null {
  if (!reader.field(path, value)) return null;
  const values = new FieldValues();
  const { u8, off, len } = value;
  if (field.type === 'VECTOR') values.vectors = orFail(vectorsOfBlob(field.vector, u8.subarray(off, off + len)));
  else if (field.type === 'NUMERIC') {
    const number = parseDouble(u8, off, len);
    if (Number.isNaN(number)) fail(`Invalid numeric value: '${reader.text(value).slice(0, MAX_QUOTED_BYTES)}'`);
    values.numbers = [number];
  } else values.texts = [value];
  return values;
}

function readJson(reader: KeyReader, { field, path }: FieldIndex, claimHeap: ClaimHeap): FieldValues | null {
  const { slots, arrays } = reader.json;
  const matches = reader.matches(path, MAX_DOCUMENT_BYTES / NUMBER_BYTES + 1);
  if (matches.length === 0) return null;
  const values = new FieldValues();
  const only = matches.length === 1 ? slots.type(matches[0]) : null;
  if (only === NULL) return values;
  if (only !== null) checkType(only, field.type);
  const count = only === ARRAY ? arrays.length(matches[0]) : matches.length;
  if (count * NUMBER_BYTES > MAX_DOCUMENT_BYTES) fail(TOO_LARGE);
  if (field.type === 'VECTOR') {
    const elements = matches.reduce((sum, s) => sum + (slots.type(s) === ARRAY ? arrays.length(s) : 0), 0);
    claimHeap(matches.length * OBJECT_HEAP_BYTES + elements * NUMBER_HEAP_BYTES);
    values.vectors = orFail(
      vectorsOfJson(
        field.vector,
        matches.map((s) => reader.numbers(s)),
      ),
    );
    return values;
  }
  if (only === null && field.type === 'GEOSHAPE') checkType(ARRAY, field.type);
  claimHeap(count * (field.type === 'NUMERIC' ? NUMBER_HEAP_BYTES : OBJECT_HEAP_BYTES));
  const items = (only === ARRAY ? reader.elements(matches[0]) : matches).filter((s) => slots.type(s) !== NULL);
  if (only === BOOLEAN) values.texts = [sliceOf(String(slots.boolean(items[0])))];
  else if (field.type === 'NUMERIC') {
    if (!items.every((s) => isNumber(slots.type(s)))) fail('NUMERIC fields can only contain numeric or nulls');
    values.numbers = items.map((s) => slots.number(s));
  } else {
    if (!items.every((s) => slots.type(s) === STRING)) fail('TEXT/TAG fields can only contain strings or nulls');
    values.texts = items.map((s) => slots.string(s, new Slice()));
  }
  return values;
}

function checkType(json: number, field: FieldType): void {
  const refuse = (reason: string): never => fail(`Invalid JSON type: ${reason}`);
  if (json === STRING && (field === 'NUMERIC' || field === 'VECTOR')) {
    refuse('String type can represent only TEXT, TAG, GEO or GEOMETRY field');
  }
  if (isNumber(json) && field !== 'NUMERIC') refuse('Numeric type can represent only NUMERIC field');
  if (json === BOOLEAN && field !== 'TAG') refuse('Boolean type can be represent only TAG field');
  if (json === ARRAY && field === 'GEOSHAPE') refuse('Array type cannot represent GEOMETRY field');
  if (json === OBJECT) refuse('Object type can represent only GEOMETRY fields');
}

function geohashOf(text: string): number {
  if (text.length > 128) fail('Geo string cannot be longer than 128 bytes');
  const at = skipUntil(text, 0, ' ,');
  const longitude = parseNumber(text.slice(0, at));
  const latitude = parseNumber(text.slice(at + 1).trimStart());
  if (at === text.length || Number.isNaN(longitude) || Number.isNaN(latitude)) fail('Invalid geo string');
  if (Math.abs(longitude) > LONGITUDE_MAX || Math.abs(latitude) > LATITUDE_MAX) {
    fail(`Invalid geo coordinates: ${longitude.toFixed(6)}, ${latitude.toFixed(6)}`);
  }
  return scoreOf({ longitude, latitude });
}

/** Sort keys are folded further than terms: ß sorts as ss. */
function sortKeyOf(text: string): string {
  if (isAscii(text)) return text.toLowerCase();
  const decoded = Buffer.from(text, 'latin1').toString();
  if (decoded.includes('\ufffd')) return foldCase(text);
  return Buffer.from(decoded.toLowerCase().toUpperCase().toLowerCase()).toString('latin1');
}

export function splitTags(text: string, { separator, caseSensitive, indexEmpty }: TagField): string[] {
  const parts = separator !== '' && text.includes(separator) ? text.split(separator) : [text];
  let count = 0;
  for (const part of parts) {
    const tag = separator === '' ? part : trim(part);
    if (tag !== '' || indexEmpty || separator === '') parts[count++] = caseSensitive ? tag : foldCase(tag);
  }
  return count === parts.length ? parts : parts.slice(0, count);
}

/** `String.trim` would also remove the byte 0xA0, which can end a UTF-8 sequence. */
function trim(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && isSpace(text.charCodeAt(start))) start++;
  while (end > start && isSpace(text.charCodeAt(end - 1))) end--;
  return text.slice(start, end);
}
