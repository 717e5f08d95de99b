/** The values of expressions and aggregations, and how they convert and compare. */
import { skipAny, SPACES } from '../../scanning.js';
import { formatNumber, parseNumber } from '../number-text.js';
import { SearchError } from '../search-error.js';

/** A string is a byte string. */
export type Value = number | string | null | readonly Value[];
/** Values by column. Undefined means that the row lacks the property, which is not the same as null. */
export type Row = (Value | undefined)[];

/** What an expression needs besides its row. */
export interface Environment {
  /** Counts memory that the current row needs, and the time to fill it. Throws if the query has used too much. */
  reserve(bytes: number): void;
  /** Counts the time to read a value. */
  scan(bytes: number): void;
}

export const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);

export function isTrue(value: Value): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

/** Returns undefined if the value is not a number or the text of one. */
export function toNumber(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  const number = value === '' ? 0 : parseNumber(value.slice(skipAny(value, 0, SPACES)));
  return Number.isNaN(number) ? undefined : number;
}

export function toText(value: Value): string {
  return typeof value === 'string' ? value : typeof value === 'number' ? formatNumber(value) : '';
}

/**
 * Null is the smallest value, and lists compare by their first elements. A value beside a number is converted to a
 * number. If that fails, the two compare as text, or with `isStrict` the comparison throws.
 */
export function compareValues(a: Value, b: Value, isStrict = false): number {
  if (typeof a === 'number' && typeof b === 'number') return a < b ? -1 : a > b ? 1 : 0;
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

export function areEqual(a: Value, b: Value): boolean {
  return compareValues(a, b) === 0;
}

export const textOrNull = (value: Value): string => (typeof value === 'string' ? value : '(null)');

/** An estimate of the heap bytes of a value or a row, with the reference to it. */
export function sizeOf(value: Value | Row | undefined): number {
  if (typeof value === 'string') return 32 + value.length;
  if (typeof value === 'number') return 24;
  if (value === null || value === undefined) return 8;
  let bytes = 56;
  for (let i = 0; i < value.length; i++) bytes += sizeOf(value[i]);
  return bytes;
}

function order<T extends number | string>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
