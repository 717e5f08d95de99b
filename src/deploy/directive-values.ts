/** Converts the strings, numbers and lists of sextet.toml and of the API to the values of redis.conf lines. */
import { splitArguments } from '../node/config/setting.js';
import { ALIASES, DIRECTIVES, type Kind } from '../node/config/table.js';
import { PROFILE_ALIASES } from '../node/config/profile-rows.js';
import { inQuotes, settingOf } from './redis-conf.js';

export type Scalar = string | number | boolean;

/** Each line of these directives adds to the earlier ones. The number is that of a line's arguments, if it is fixed. */
// biome-ignore format: a table
const REPEATED: Readonly<Record<string, number | null>> = {
  'save':                       2,
  'client-output-buffer-limit': 4,
  'rename-command':             2,
  'user':                       null,
  'loadmodule':                 null,
  'include':                    null,
  'sentinel':                   null,
};

/** The separators of the directives whose single argument is a list. */
const SEPARATORS: readonly (readonly [name: RegExp, separator: string])[] = [
  [/^notify-keyspace-events$/, ''],
  [/^((metrics|rest|rdma)-bind|tls-protocols|ignore-warnings)$/, ' '],
  [/^tls-cipher(s|suites)$/, ':'],
  [/cpulist$|^cluster-announce-rules$/, ','],
];

/** An empty value turns these off, and `no` is invalid. */
const MAY_BE_EMPTY = ['save', 'notify-keyspace-events', 'latency-tracking-info-percentiles'];

/** The highest file mode. TOML reads 0o700 as 448, and the digits of a usable mode form a higher number. */
const MAX_MODE = 0o777;

export function isRepeatable(name: string): boolean {
  return Object.hasOwn(REPEATED, name);
}

function kindOf(given: string): Kind | undefined {
  const name =
    [...ALIASES].find(([alias]) => alias === given)?.[1] ?? PROFILE_ALIASES.find(([, alias]) => alias === given)?.[2];
  return DIRECTIVES.find(([other]) => other === (name ?? given))?.[1];
}

/** Returns the value of the line that a string, a number or a boolean stands for. */
export function scalarValue(name: string, value: Scalar): string {
  const kind = kindOf(name);
  if (value === false && MAY_BE_EMPTY.includes(name)) return '';
  if (typeof value === 'number' && kind === 'octal' && value <= MAX_MODE) return value.toString(8);
  if (typeof value !== 'string' || value === '' || !/^(text|bytes)/.test(kind ?? '')) return settingOf(name, value)[1];
  // A value may have the quotes of redis.conf already.
  return /^(["']).*\1$/.test(value) && splitArguments(value)?.length === 1 ? value : asArgument(value);
}

/** Returns the values of the lines that a list stands for, or null if the directive takes no list. */
export function listValues(name: string, list: readonly (Scalar | readonly Scalar[])[]): string[] | null {
  const textOf = (one: Scalar): string => settingOf(name, one)[1];
  const lineOf = (args: readonly Scalar[]): string => args.map(textOf).map(asArgument).join(' ');
  const words = list.flat().map(textOf);
  if (list.length === 0) return MAY_BE_EMPTY.includes(name) ? [''] : [];
  if (isRepeatable(name)) {
    const size = REPEATED[name];
    const areArguments = size && !list.some(Array.isArray) && words.length > 1 && !words.some((one) => /\s/.test(one));
    if (!areArguments) return list.map((one) => (typeof one === 'object' ? lineOf(one) : textOf(one)));
    return words.flatMap((_, i) => (i % size === 0 ? lineOf(words.slice(i, i + size)) : []));
  }
  if (list.length === 1 && words.length === 1) return null;
  const separator = SEPARATORS.find(([pattern]) => pattern.test(name))?.[1];
  if (separator !== undefined) return [asArgument(words.join(separator))];
  return ['special list', 'some of'].includes(kindOf(name) ?? '') ? [words.join(' ')] : null;
}

function asArgument(text: string): string {
  return /^[^\s"'\p{Cc}]+$/u.test(text) ? text : inQuotes(text);
}
