/**
 * Guesses the cause of a configuration error and returns a hint to print below it. The hints cover typos and mistakes
 * that come from copying tutorials and web pages.
 */
import { nearest } from './nearest.js';
import type { Config } from '../config.js';
import type { LookAlike } from './look-alikes.js';
import { cText, splitArguments } from '../setting.js';

/** Keywords that the loader accepts although they are not in the directive table. */
export const OTHER_LINES = ['include', 'rename-command', 'user', 'loadmodule', 'sentinel'];

/** Directives of other versions and forks, which appear in redis.conf files copied from the web. */
const FOREIGN_DIRECTIVES = new Map([
  ['cluster-announce-human-nodename', 'Redis 7.2 and later'],
  ['gopher-enabled', 'Redis 6'],
  ['server-threads', 'KeyDB'],
  ['active-replica', 'KeyDB'],
  ['multi-master', 'KeyDB'],
]);

/** Matches an unexpanded environment variable, such as `${REDIS_PASSWORD}`. */
const VARIABLE = /^\$(?:\{\w+\}|[A-Z][A-Z0-9_]*)$/;

export const isVariable = (value: string): boolean => VARIABLE.test(value);

interface BadLine {
  readonly line: string;
  readonly name: string;
  readonly args: readonly string[];
  readonly config: Config;
}

/** Each function checks for one kind of mistake. It returns a hint, or null if the line does not have that mistake. */
const GUESSES: readonly ((badLine: BadLine) => string | null)[] = [
  ({ line }) => (/^(?:;|\/\/)/.test(line) ? 'a comment begins with #.' : null),
  trailingComment,
  severalDirectives,
  otherSyntax,
  ({ args }) => (args.some(isVariable) ? 'environment variables are not expanded in this file.' : null),
  unquotedSpaces,
  controlCharacter,
];

/** Returns a hint, or '' if there is none. `line` is a byte string, and `chars` are its look-alike characters. */
export function hintFor(line: string, chars: readonly LookAlike[], config: Config): string {
  const [first, ...args] = splitArguments(line) ?? line.split(' ');
  const badLine = { line, name: cText(first ?? '').toLowerCase(), args, config };
  for (const guess of GUESSES) {
    const advice = guess(badLine);
    if (advice !== null) return `\nHint: ${advice}`;
  }
  const [char] = chars;
  const advice = char === undefined ? misspelt(badLine) : `there is ${char.name} at column ${char.column}.`;
  return advice === null ? '' : `\nHint: ${advice}`;
}

function trailingComment({ name, args }: BadLine): string | null {
  const isComment = (word: string): boolean => (name === 'user' ? word === '#' : word.startsWith('#'));
  if (!args.some(isComment)) return null; // in a user line, # starts a password hash
  return 'a comment needs its own line; the text after # is parsed as arguments.';
}

function severalDirectives({ args, config }: BadLine): string | null {
  const next = args.slice(1).find((word) => config.find(word) !== undefined);
  if (next === undefined) return null;
  return `each directive needs its own line; '${next}' looks like the start of another directive.`;
}

/** Recognises the syntax of other file formats: `maxmemory=5mb` and `maxmemory: 5mb`. */
function otherSyntax({ line, config }: BadLine): string | null {
  const [, name, sign] = /^([\w-]+)\s*([=:])/.exec(line) ?? [];
  if (name === undefined || config.find(name) === undefined) return null;
  return `separate '${name}' from its value with a space, not with '${sign}'.`;
}

function unquotedSpaces({ name, args, config }: BadLine): string | null {
  return args.length > 1 && config.find(name)?.isFreeText ? 'a value that contains spaces must be quoted.' : null;
}

/** Recognises control characters, such as terminal colour codes. */
function controlCharacter({ line }: BadLine): string | null {
  const at = [...line].findIndex((char) => (char < ' ' && char !== '\t') || char === '\x7f');
  return at < 0 ? null : 'this line contains an invisible character; retype it.';
}

function misspelt({ name, config }: BadLine): string | null {
  if (OTHER_LINES.includes(name) || config.find(name) !== undefined) return null;
  const origin = FOREIGN_DIRECTIVES.get(name);
  if (origin !== undefined)
    return `'${name}' is a directive of ${origin}; this server supports the directives of Redis 7.0.`;
  const meant = nearest(name.replaceAll('_', '-'), [...config.names(), ...OTHER_LINES]);
  return meant === null ? null : `did you mean '${meant}'?`;
}
