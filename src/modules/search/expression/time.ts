/** C's `strftime` and `strptime`, in the C locale and UTC. */
import { DIGITS, isInteger, skipAny, skipDigits, skipUntil, SPACES } from '../../scanning.js';
import { upperCase } from '../text/case.js';

const DAY_MS = 86_400_000;
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const MONTHS = 'January February March April May June July August September October November December'.split(' ');

// biome-ignore format: a table
const SHORTHANDS: Readonly<Record<string, string>> = {
  c: '%a %b %e %H:%M:%S %Y', D: '%m/%d/%y', F: '%Y-%m-%d', h: '%b', n: '\n', r: '%I:%M:%S %p', R: '%H:%M', t: '\t',
  T: '%H:%M:%S', x: '%m/%d/%y', X: '%H:%M:%S',
};

type NumberRow = readonly [min: number, max: number, padding: string, read: (date: Date) => number];

// biome-ignore format: a table
const NUMBERS: Readonly<Record<string, NumberRow>> = {
  C: [0, 99,   '0', (date) => Math.floor(date.getUTCFullYear() / 100)],
  d: [1, 31,   '0', (date) => date.getUTCDate()],
  e: [1, 31,   ' ', (date) => date.getUTCDate()],
  g: [0, 99,   '0', (date) => thursdayOf(date).getUTCFullYear() % 100],
  G: [0, 9999, '',  (date) => thursdayOf(date).getUTCFullYear()],
  H: [0, 23,   '0', (date) => date.getUTCHours()],
  I: [1, 12,   '0', (date) => date.getUTCHours() % 12 || 12],
  j: [1, 366,  '0', (date) => dayOfYear(date) + 1],
  k: [0, 23,   ' ', (date) => date.getUTCHours()],
  l: [1, 12,   ' ', (date) => date.getUTCHours() % 12 || 12],
  m: [1, 12,   '0', (date) => date.getUTCMonth() + 1],
  M: [0, 59,   '0', (date) => date.getUTCMinutes()],
  s: [0, 1e15, '',  (date) => date.getTime() / 1000],
  S: [0, 61,   '0', (date) => date.getUTCSeconds()],
  u: [1, 7,    '',  (date) => date.getUTCDay() || 7],
  U: [0, 53,   '0', (date) => Math.floor((dayOfYear(date) + 7 - date.getUTCDay()) / 7)],
  V: [0, 53,   '0', (date) => Math.floor(dayOfYear(thursdayOf(date)) / 7) + 1],
  w: [0, 6,    '',  (date) => date.getUTCDay()],
  W: [0, 53,   '0', (date) => Math.floor((dayOfYear(date) + 8 - (date.getUTCDay() || 7)) / 7)],
  y: [0, 99,   '0', (date) => date.getUTCFullYear() % 100],
  Y: [0, 9999, '',  (date) => date.getUTCFullYear()],
};

/** Returns the length of the word at the start of the text, or -1. */
type WordReader = (text: string) => number;

const oneOf =
  (names: readonly string[]): WordReader =>
  (text) =>
    [...names, ...names.map((name) => name.slice(0, 3))].find(
      (name) => upperCase(text.slice(0, name.length)) === upperCase(name),
    )?.length ?? -1;

const zoneName: WordReader = (text) => skipUntil(text, skipAny(text, 0, ' '), SPACES);

/** `Z`, `+01`, `+0130` or `+01:30`. */
const zoneOffset: WordReader = (text) => {
  const start = skipAny(text, 0, ' ');
  if (text[start] === 'Z') return start + 1;
  if (skipAny(text, start, '+-') === start || skipDigits(text, start + 1) < start + 3) return -1;
  const minutes = skipAny(text, start + 3, ':', 1);
  return skipDigits(text, minutes) >= minutes + 2 ? minutes + 2 : start + 3;
};

// biome-ignore format: a table
const WORDS: Readonly<Record<string, readonly [read: WordReader, write: (date: Date) => string]>> = {
  a:   [oneOf(DAYS),                   (date) => DAYS[date.getUTCDay()].slice(0, 3)],
  A:   [oneOf(DAYS),                   (date) => DAYS[date.getUTCDay()]],
  b:   [oneOf(MONTHS),                 (date) => MONTHS[date.getUTCMonth()].slice(0, 3)],
  B:   [oneOf(MONTHS),                 (date) => MONTHS[date.getUTCMonth()]],
  p:   [oneOf(['AM', 'PM']),           (date) => (date.getUTCHours() < 12 ? 'AM' : 'PM')],
  P:   [oneOf(['AM', 'PM']),           (date) => (date.getUTCHours() < 12 ? 'am' : 'pm')],
  z:   [zoneOffset,                    () => '+0000'],
  Z:   [zoneName,                      () => 'GMT'],
  '%': [oneOf(['%']),                  () => '%'],
};

const PADDINGS: Readonly<Record<string, string>> = { '-': '', _: ' ', 0: '0' };

/** Yields each conversion, such as `%_3d`, and each other character, whose letter is ''. */
function* partsOf(template: string): Generator<{ all: string; flags: string; width: string; letter: string }> {
  for (let at = 0; at < template.length; ) {
    const isConversion = template[at] === '%';
    const widthAt = isConversion ? skipAny(template, at + 1, '-_0^') : at;
    const modifierAt = isConversion ? skipAny(template, widthAt, DIGITS, 2) : at;
    const last = isConversion ? skipAny(template, modifierAt, 'EO', 1) : at;
    const [flags, width] = [template.slice(at + 1, widthAt), template.slice(widthAt, modifierAt)];
    yield { all: template.slice(at, last + 1), flags, width, letter: isConversion ? template.charAt(last) : '' };
    at = last + 1;
  }
}

/** Counts from 0. */
export function dayOfYear(date: Date): number {
  return (date.getTime() - new Date(date).setUTCMonth(0, 1)) / DAY_MS;
}

export function formatTime(date: Date, template: string): string {
  return Array.from(partsOf(expand(template)), ({ all, flags, width, letter }) => {
    const chosen: string | undefined = PADDINGS[flags.replaceAll('^', '').slice(-1)];
    if (letter in NUMBERS) {
      const [, max, padding, read] = NUMBERS[letter];
      return String(read(date))
        .padStart(String(max).length, padding && (chosen ?? padding))
        .padStart(Number(width), (chosen ?? (padding || '0')) || ' ');
    }
    const word = WORDS[letter]?.[1](date) ?? all;
    return (flags.includes('^') ? upperCase(word) : word).padStart(Number(width), chosen || ' ');
  }).join('');
}

/** Returns the Unix time in seconds. Like the real module, it ignores a time zone and any text after the format. */
export function parseTime(text: string, template: string): number | null {
  const fields: Partial<Record<string, number>> = {};
  let rest = text;
  for (const { all: literal, letter } of partsOf(expand(template))) {
    if (letter in NUMBERS || literal.trim() === '') rest = rest.trimStart();
    const read = letter === '' ? literal.trim() : readField(rest, letter, fields);
    if (read === undefined || !rest.startsWith(read)) return null;
    rest = rest.slice(read.length);
  }
  return fields.s ?? secondsOf(fields);
}

/** Stores the field under its letter, and returns the text that it took. */
function readField(text: string, letter: string, fields: Partial<Record<string, number>>): string | undefined {
  if (letter in NUMBERS) {
    const [min, max] = NUMBERS[letter];
    let digits = '';
    while (isInteger(text.charAt(digits.length)) && digits.length < String(max).length && Number(digits) * 10 <= max)
      digits += text[digits.length];
    fields[letter] = Number(digits);
    return digits !== '' && Number(digits) >= min && Number(digits) <= max ? digits : undefined;
  }
  const length = WORDS[letter]?.[0](text) ?? -1;
  const word = length < 0 ? undefined : text.slice(0, length);
  const indexIn = (names: readonly string[]): number =>
    names.findIndex((name) => name.toLowerCase().startsWith(word?.toLowerCase() ?? ''));
  if ('aA'.includes(letter)) fields.w = indexIn(DAYS);
  if ('bB'.includes(letter)) fields.m = indexIn(MONTHS) + 1;
  if ('pP'.includes(letter)) fields.p = indexIn(['AM', 'PM']);
  return word;
}

/** Fields that were not given are zero in C: the year 1900, and the day before the first of the month. */
function secondsOf(fields: Partial<Record<string, number>>): number {
  const century = fields.C ?? ((fields.y ?? 99) < 69 ? 20 : 19);
  const date = new Date(0);
  date.setUTCFullYear(fields.Y ?? century * 100 + (fields.y ?? 0));
  const day = fields.d ?? fields.e;
  const ordinal = fields.j ?? ordinalOfWeekday(fields, date.getUTCDay());
  if (day === undefined && ordinal !== undefined) date.setUTCDate(ordinal);
  else date.setUTCMonth((fields.m ?? 1) - 1, day ?? 0);
  const clockHour = fields.I ?? fields.l;
  const hour = clockHour === undefined ? (fields.H ?? fields.k ?? 0) : (clockHour % 12) + 12 * (fields.p ?? 0);
  return date.setUTCHours(hour, fields.M ?? 0, fields.S ?? 0) / 1000;
}

function ordinalOfWeekday(fields: Partial<Record<string, number>>, newYearWeekday: number): number | undefined {
  const week = fields.U ?? fields.W;
  const weekday = fields.w ?? fields.u;
  if (week === undefined || weekday === undefined) return undefined;
  const weekStart = fields.U === undefined ? 1 : 0;
  return ((7 + weekStart - newYearWeekday) % 7) + 7 * (week - 1) + ((7 + weekday - weekStart) % 7) + 1;
}

function expand(template: string): string {
  return Array.from(partsOf(template), ({ all, letter }) => SHORTHANDS[letter] ?? all).join('');
}

/** An ISO week belongs to the year of its Thursday. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (4 - (date.getUTCDay() || 7)) * DAY_MS);
}
