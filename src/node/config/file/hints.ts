/**
 * Adds a line below an error of the configuration if its cause can be guessed: the slips of tutorials, web pages and
 * hands. '' where there is nothing to say.
 */
import { nearest } from './nearest.js';
import type { Config } from '../config.js';
import type { LookAlike } from './look-alikes.js';
import { cText, splitArguments } from '../setting.js';

/** Lines that are no directives of the table, and yet understood. */
export const OTHER_LINES = ['include', 'rename-command', 'user', 'loadmodule', 'sentinel'];

/** Directives of other versions: people take a redis.conf from the web. */
const ELSEWHERE = new Map([
  ['set-max-listpack-entries', 'Redis 7.2 and later'],
  ['set-max-listpack-value', 'Redis 7.2 and later'],
  ['locale-collate', 'Redis 7.2 and later'],
  ['cluster-announce-human-nodename', 'Redis 7.2 and later'],
  ['max-new-connections-per-cycle', 'Redis 7.4 and later'],
  ['max-new-tls-connections-per-cycle', 'Redis 7.4 and later'],
  ['gopher-enabled', 'Redis 6'],
  ['server-threads', 'KeyDB'],
  ['active-replica', 'KeyDB'],
  ['multi-master', 'KeyDB'],
]);

/** Placeholder for a value that was to be filled in: `${REDIS_PASSWORD}`. */
const VARIABLE = /^\$(?:\{\w+\}|[A-Z][A-Z0-9_]*)$/;

export const isVariable = (value: string): boolean => VARIABLE.test(value);

interface Slip {
  readonly line: string;
  readonly name: string;
  readonly args: readonly string[];
  readonly config: Config;
}

/** Functions that each know one slip, and say what to do; null if it is another one. */
const GUESSES: readonly ((slip: Slip) => string | null)[] = [
  ({ line }) => (/^(?:;|\/\/)/.test(line) ? 'a comment begins with #.' : null),
  commentBehindValue,
  severalDirectives,
  otherSyntax,
  ({ args }) => (args.some(isVariable) ? 'variables are not replaced in this file.' : null),
  valueWithBlanks,
  controlLetter,
];

/** `line` is a byte string, and `letters` are those in it that look like others. */
export function hintFor(line: string, letters: readonly LookAlike[], config: Config): string {
  const [first, ...args] = splitArguments(line) ?? line.split(' ');
  const slip = { line, name: cText(first ?? '').toLowerCase(), args, config };
  for (const guess of GUESSES) {
    const advice = guess(slip);
    if (advice !== null) return `\nHint: ${advice}`;
  }
  const [letter] = letters;
  const advice = letter === undefined ? misspelt(slip) : `there is ${letter.name} at column ${letter.column}.`;
  return advice === null ? '' : `\nHint: ${advice}`;
}

function commentBehindValue({ name, args }: Slip): string | null {
  const isComment = (word: string): boolean => (name === 'user' ? word === '#' : word.startsWith('#'));
  if (!args.some(isComment)) return null; // a user has passwords that begin so
  return 'a comment needs a line of its own; what stands behind # here is read as arguments.';
}

function severalDirectives({ args, config }: Slip): string | null {
  const next = args.slice(1).find((word) => config.find(word) !== undefined);
  if (next === undefined) return null;
  return `each directive needs a line of its own; '${next}' looks like the beginning of the next one.`;
}

/** Recognises the syntax of other files: `maxmemory=5mb` and `maxmemory: 5mb`. */
function otherSyntax({ line, config }: Slip): string | null {
  const [, name, sign] = /^([\w-]+)\s*([=:])/.exec(line) ?? [];
  if (name === undefined || config.find(name) === undefined) return null;
  return `a blank parts '${name}' from its value, without '${sign}'.`;
}

function valueWithBlanks({ name, args, config }: Slip): string | null {
  return args.length > 1 && config.find(name)?.isFreeText ? 'a value with blanks needs quotes around it.' : null;
}

/** Recognises control characters, such as colours of a terminal. */
function controlLetter({ line }: Slip): string | null {
  const at = [...line].findIndex((letter) => (letter < ' ' && letter !== '\t') || letter === '\x7f');
  return at < 0 ? null : 'there is a letter that cannot be seen in this line: type it anew.';
}

function misspelt({ name, config }: Slip): string | null {
  if (OTHER_LINES.includes(name) || config.find(name) !== undefined) return null;
  const origin = ELSEWHERE.get(name);
  if (origin !== undefined) return `'${name}' is a directive of ${origin}; this server has those of Redis 7.0.`;
  const meant = nearest(name.replaceAll('_', '-'), [...config.names(), ...OTHER_LINES]);
  return meant === null ? null : `did you mean '${meant}'?`;
}
