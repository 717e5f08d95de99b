/** The values of expressions and aggregations, and how they convert and compare. */
import type { Profile } from '../../../base/profiles.js';
import { skipAny, SPACES } from '../../scanning.js';
import { formatNumber, parseNumber } from '../number-text.js';
import type { ReplyValue } from '../reply-value.js';
import { SearchError } from '../search-error.js';

/** From dialect 3 on, the matches of a JSONPath. Replies and GROUPBY use all of them, and computations the first. */
export interface JsonValue {
  /** The text of a JSON array. */
  readonly json: string;
  readonly first: number | string | null;
  /** The nested form, for FORMAT EXPAND. */
  readonly expanded?: ReplyValue;
}

/** An entry of COLLECT. */
export interface MapValue {
  /** Names and values in turn. */
  readonly map: readonly Value[];
}

/** A string is a byte string. */
export type Value = number | string | null | readonly Value[] | JsonValue | MapValue;
/** Values by column. Undefined means that the row lacks the property, which is not the same as null. */
export type Row = (Value | undefined)[];

/** What an expression needs besides its row. */
export interface Environment {
  readonly profile: Profile;
  /** Counts memory that the current row needs, and the time to fill it. Throws if the query has used too much. */
  reserve(bytes: number): void;
  /** Counts the time to read a value. */
  scan(bytes: number): void;
}

export const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);

export const isJson = (value: Value | undefined): value is JsonValue =>
  typeof value === 'object' && value !== null && 'json' in value;

/** The value that operators, functions and comparisons see. */
export const operandOf = (value: Value): Value => (isJson(value) ? value.first : value);

export function isTrue(value: Value): boolean {
  if (typeof value === 'number') return value !== 0;
  if (typeof value === 'string' || isList(value)) return value.length > 0;
  return isJson(value) ? isTrue(value.first) : value !== null;
}

/** Returns undefined if the value is not a number or the text of one. */
export function toNumber(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return isJson(value) ? toNumber(value.first) : undefined;
  const number = value === '' ? 0 : parseNumber(value.slice(skipAny(value, 0, SPACES)));
  return Number.isNaN(number) ? undefined : number;
}

export function toText(value: Value): string {
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? formatNumber(value) : isJson(value) ? value.json : '';
}

/**
 * Null is the smallest value, and lists compare by their first elements. A value beside a number is converted to a
 * number. If that fails, the two compare as text, or with `isStrict` the comparison throws.
 */
export function compareValues(a: Value, b: Value, isStrict = false): number {
  if (typeof a === 'number' && typeof b === 'number') return a < b ? -1 : a > b ? 1 : 0;
  if (isJson(a) || isJson(b)) return compareValues(operandOf(a), operandOf(b), isStrict);
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  if (isList(a) && isList(b)) return a.length && b.length ? compareValues(a[0], b[0]) : a.length - b.length;
  if (typeof a === 'number' || typeof b === 'number') {
    const x = toNumber(a);
    const y = toNumber(b);
    if (x !== undefined && y !== undefined) return order(x, y);
    if (isStrict) throw new SearchError(`Error converting string '${textOrNull(x === undefined ? a : b)}' to number`);
  }
  return order(toText(a), toText(b));
}

/** Like `compareValues`, but NaN is the largest number. If it equaled every number, it would disorder the others. */
export function compareForSort(a: Value, b: Value): number {
  return compareValues(a, b) || Number(Number.isNaN(operandOf(a))) - Number(Number.isNaN(operandOf(b)));
}

export function areEqual(a: Value, b: Value): boolean {
  return compareValues(a, b) === 0;
}

export const textOrNull = (value: Value): string => (typeof value === 'string' ? value : '(null)');

/** An estimate of the heap bytes of a value or a row, with the reference to it. */
export function sizeOf(value: Value | Row | undefined): number {
  if (typeof value === 'string') return 32 + value.length;
  if (typeof value === 'number') return 24;
  if (value === null || value === undefined) return 8;
  if (!('length' in value)) return 32 + ('json' in value ? sizeOfJson(value) : sizeOf(value.map));
  let bytes = 56;
  for (let i = 0; i < value.length; i++) bytes += sizeOf(value[i]);
  return bytes;
}

/** Two characters of JSON can expand to an object. */
const sizeOfJson = ({ json, first, expanded }: JsonValue): number =>
  sizeOf(json) + sizeOf(first) + (expanded === undefined ? 0 : 24 * json.length);

function order<T extends number | string>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
