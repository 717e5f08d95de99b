/** The functions of expressions. The types of their arguments are checked when they are called, as in Redis. */
import { distance, exactDistance } from '../../../commands/geo/distance.js';
import type { Position } from '../../../commands/geo/grid.js';
import { skipUntil } from '../../scanning.js';
import { SearchError } from '../search-error.js';
import { lowerCase, upperCase } from '../text/case.js';
import { dayOfYear, formatTime, parseTime } from './time.js';
import { type Environment, isList, isTrue, sizeOf, textOrNull, toNumber, toText, type Value } from './value.js';

type Implementation = (args: readonly Value[], environment: Environment) => Value;

const MAX_MATCHED_TERMS = 100;
/** As in Redis, a longer result of `timefmt` is null. */
const MAX_TIME_BYTES = 1023;
/** More than any conversion of a time format produces for each of its characters. */
const TIME_BYTES_PER_CHARACTER = 64;

// biome-ignore format: a table
const ROWS: readonly (readonly [name: string, minArgs: number, maxArgs: number, Implementation])[] = [
  ['abs',           1, 1, ofNumber(Math.abs)],
  ['ceil',          1, 1, ofNumber(Math.ceil)],
  ['exp',           1, 1, ofNumber(Math.exp)],
  ['floor',         1, 1, ofNumber(Math.floor)],
  ['log',           1, 1, ofNumber(Math.log)],
  ['log2',          1, 1, ofNumber(Math.log2)],
  ['sqrt',          1, 1, ofNumber(Math.sqrt)],
  ['lower',         1, 1, ([text]) => (typeof text === 'string' ? lowerCase(text) : null)],
  ['upper',         1, 1, ([text]) => (typeof text === 'string' ? upperCase(text) : null)],
  ['strlen',        1, 1, (args) => textAt(args, 0, 'strlen').length],
  ['startswith',    2, 2, (args) => Number(textAt(args, 0, 'startswith').startsWith(textAt(args, 1, 'startswith')))],
  ['contains',      2, 2, contains],
  ['substr',        3, 3, substring],
  ['split',         1, 3, split],
  ['format',        0, Number.POSITIVE_INFINITY, format],
  ['to_number',     1, 1, convertToNumber],
  ['to_str',        1, 1, ([value]) => toText(value)],
  // compile.ts handles `exists` of a property, evaluates only one branch of `case`, and adds the terms as an argument.
  ['exists',        1, 1, () => 1],
  ['case',          3, 3, ([condition, ifTrue, ifFalse]) => (isTrue(condition) ? ifTrue : ifFalse)],
  ['matched_terms', 0, Number.POSITIVE_INFINITY, matchedTerms],
  ['timefmt',       1, 2, timeText],
  ['parsetime',     2, 2, timestamp],
  ['minute',        1, 1, ofTime((date) => date.setUTCSeconds(0) / 1000)],
  ['hour',          1, 1, ofTime((date) => date.setUTCMinutes(0, 0) / 1000)],
  ['day',           1, 1, ofTime((date) => date.setUTCHours(0, 0, 0) / 1000)],
  ['month',         1, 1, ofTime((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000)],
  ['dayofweek',     1, 1, ofTime((date) => date.getUTCDay())],
  ['dayofmonth',    1, 1, ofTime((date) => date.getUTCDate())],
  ['dayofyear',     1, 1, ofTime(dayOfYear)],
  ['monthofyear',   1, 1, ofTime((date) => date.getUTCMonth())],
  ['year',          1, 1, ofTime((date) => date.getUTCFullYear())],
  ['geodistance',   2, 4, geoDistance],
];

export const FUNCTIONS: ReadonlyMap<string, Implementation> = new Map(
  ROWS.map(([name, minArgs, maxArgs, implementation]) => [
    name,
    (args, environment) => {
      if (args.length >= minArgs && args.length <= maxArgs) return implementation(args, environment);
      throw argumentCountError(name);
    },
  ]),
);

/** RediSearch 2.10 has two texts for this error, and uses the names from its C source for `abs` and `timefmt`. */
function argumentCountError(name: string): SearchError {
  if (Object.hasOwn(Math, name) || name === 'split')
    return new SearchError(`Invalid number of arguments for ${name === 'abs' ? 'fabs' : name}`);
  return new SearchError(`Invalid arguments for function '${name === 'timefmt' ? 'time' : name}'`);
}

export function checkArgumentCount(name: string, count: number): void {
  const [, min, max] = ROWS.find((row) => row[0] === name)!;
  if (count >= min && count <= max) return;
  const expected = min === max ? min : `between ${min} and ${max}`;
  throw new SearchError(`Function '${name}' expects ${expected} arguments, but got ${count}`);
}

function ofNumber(compute: (x: number) => number): Implementation {
  return (args) => compute(toNumber(args[0]) ?? Number.NaN);
}

function ofTime(compute: (date: Date) => number): Implementation {
  return ([value]) => {
    const date = dateOf(value);
    return date === null || toNumber(value)! < 0 ? null : compute(date);
  };
}

function dateOf(seconds: Value): Date | null {
  const date = new Date(Math.trunc(toNumber(seconds) ?? Number.NaN) * 1000);
  return Number.isNaN(date.getTime()) ? null : date;
}

function typeError(value: Value, index: number, name: string, check: string, stringType = 3): SearchError {
  const type = typeof value === 'number' ? 1 : typeof value === 'string' ? stringType : value === null ? 4 : 6;
  return new SearchError(
    `Invalid type (${type}) for argument ${index} in function '${name}'. VALIDATE_ARG__${check} was false.`,
  );
}

function textAt(args: readonly Value[], index: number, name: string, check = 'STRING(v, 0)'): string {
  const value = args[index];
  if (typeof value !== 'string') throw typeError(value, index, name, check);
  return value;
}

/** Counts the occurrences, which may overlap. */
function contains(args: readonly Value[], environment: Environment): number {
  const text = textAt(args, 0, 'contains');
  const part = textAt(args, 1, 'contains');
  if (part === '') return text.length + 1;
  // The time of `indexOf` can be the product of the lengths, so it only looks for the start of a long part.
  const opening = part.slice(0, 64);
  let count = 0;
  for (let at = text.indexOf(opening); at >= 0; at = text.indexOf(opening, at + 1)) {
    environment.scan(part.length);
    if (text.startsWith(part, at)) count++;
  }
  return count;
}

function substring(args: readonly Value[], { profile }: Environment): string {
  const stringType = profile.searchAggregateErrors ? 2 : 3;
  const [offset, length] = [1, 2].map((index) => {
    const value = args[index];
    if (typeof value !== 'number') throw typeError(value, index, 'substr', 'TYPE(v, RSValue_Number)', stringType);
    return Math.trunc(value);
  });
  if (typeof args[0] !== 'string') throw new SearchError('Invalid type for substr. Expected string');
  return offset < -args[0].length ? '' : detach(args[0].slice(offset).slice(0, length));
}

/** In V8 a slice keeps its whole source alive, which the memory limits would not see. Short slices are copies. */
function detach(slice: string): string {
  return slice.length < 13 ? slice : Buffer.from(slice, 'latin1').toString('latin1');
}

function split(args: readonly Value[], environment: Environment): string[] {
  const text = textAt(args, 0, 'split');
  const separators = new Set(args.length > 1 ? textAt(args, 1, 'split') : ',');
  const trimmed = new Set(args.length > 2 ? textAt(args, 2, 'split') : ' ');
  const parts: string[] = [];
  for (let at = 0; at < text.length; at++) {
    let start = at;
    while (at < text.length && !separators.has(text[at])) at++;
    let end = at;
    while (start < end && trimmed.has(text[start])) start++;
    while (start < end && trimmed.has(text[end - 1])) end--;
    environment.reserve(sizeOf(''));
    if (start < end) parts.push(detach(text.slice(start, end)));
  }
  return parts;
}

function format(args: readonly Value[], environment: Environment): string {
  if (args.length === 0) throw new SearchError('Need at least one argument for format');
  const template = textAt(args, 0, 'format');
  const parts: string[] = [];
  let next = 1;
  let start = 0;
  for (let at = template.indexOf('%'); at >= 0; at = template.indexOf('%', start)) {
    const specifier = template[at + 1];
    if (specifier === undefined) throw new SearchError('Bad format string!');
    if (specifier !== '%' && next === args.length) throw new SearchError('Not enough arguments for format');
    if (specifier !== '%' && specifier !== 's') throw new SearchError('Unknown format specifier passed');
    const text = specifier === '%' ? '%' : toText(args[next++] ?? '(null)');
    environment.reserve(sizeOf(text));
    parts.push(template.slice(start, at), text);
    start = at + 2;
  }
  return parts.join('') + template.slice(start);
}

function convertToNumber([value]: readonly Value[]): number {
  const number = toNumber(value);
  if (number === undefined) throw new SearchError(`to_number: cannot convert string '${textOrNull(value)}'`);
  return number;
}

function matchedTerms([terms, limit]: readonly Value[]): Value {
  if (!isList(terms) || terms.length === 0) return null;
  const count = toNumber(limit) ?? 0;
  return terms.slice(0, count >= 1 ? Math.min(count, MAX_MATCHED_TERMS) : MAX_MATCHED_TERMS);
}

function timeText(args: readonly Value[], environment: Environment): Value {
  const template = args.length > 1 ? textAt(args, 1, 'time', 'TYPE(v, RSValue_String)') : '%FT%TZ';
  environment.reserve(template.length * TIME_BYTES_PER_CHARACTER);
  const date = dateOf(args[0]);
  const text = date === null ? '' : formatTime(date, template);
  return text === '' || text.length > MAX_TIME_BYTES ? null : text;
}

function timestamp(args: readonly Value[], environment: Environment): Value {
  const text = textAt(args, 0, 'parsetime');
  const template = textAt(args, 1, 'parsetime');
  environment.reserve(template.length * TIME_BYTES_PER_CHARACTER);
  return parseTime(text, template);
}

/**
 * Each of the two points is one string, or a longitude and a latitude, which can also be strings. As in Redis,
 * arguments after the second point are ignored. The result is in meters.
 */
function geoDistance(args: readonly Value[]): number {
  const pointAt = (at: number) => args.slice(at, at + (args.length > 2 && toNumber(args[at]) !== undefined ? 2 : 1));
  const first = pointAt(0);
  const [from, to] = [positionOf(first), positionOf(pointAt(first.length))];
  // Redis accepts any angle, but the series of `exactDistance` are accurate only for real coordinates.
  const meters = (isOnEarth(from) && isOnEarth(to) ? exactDistance : distance)(from, to);
  return Math.round(meters * 100) / 100;
}

const isOnEarth = ({ longitude, latitude }: Position): boolean =>
  Math.abs(longitude) <= 180 && Math.abs(latitude) <= 90;

/** A single number, also as a string, is a longitude whose latitude is NaN. */
function positionOf(args: readonly Value[]): Position {
  const isText = args.length === 1 && typeof args[0] === 'string' && toNumber(args[0]) === undefined;
  const text = isText ? toText(args[0]) : '';
  const at = skipUntil(text, 0, ' ,');
  const parts = !isText ? args : at < text.length ? [text.slice(0, at), text.slice(at + 1)] : [];
  const [longitude = Number.NaN, latitude = Number.NaN] = parts.map(toNumber);
  if (isText && Number.isNaN(longitude + latitude)) throw new SearchError('Invalid geo string');
  return { longitude, latitude };
}
