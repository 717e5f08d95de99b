/**
 * A rule that accepts known findings. It has one of two forms:
 *
 *   cross-slot MGET user:*                           kind [command [glob…]]: all occurrences that the globs cover
 *   exactly transaction EXEC(HSET,SADD) all user:*   the one finding with this title; reports offer this form
 */
import { Glob } from '../../base/glob.js';
import { ALL_GROUPS } from '../../modules/builtin.js';
import { nearest } from '../../node/config/file/nearest.js';
import { describeValue, invalidOption } from '../validate.js';
import { exactPatternsOf } from './key-patterns.js';
import { KINDS, type Occurrence, reportedName } from './kinds.js';

export const EXACTLY = 'exactly';

export type AcceptRule = (occurrence: Occurrence, exactRule: string) => boolean;

/** The rule has no character that is special between double quotes in a shell, JavaScript or Python. */
export function exactRuleOf({ kind, command, keys, queued = [], script, serviceRule }: Occurrence): string {
  const program = script?.code ? script.name.slice(0, 8) : script?.name;
  const detail = serviceRule?.name ?? program ?? [...queued].sort().join();
  return [EXACTLY, kind, detail === '' ? command : `${command}(${detail})`, ...exactPatternsOf(keys)].join(' ');
}

export function parseAcceptRule(text: string): AcceptRule {
  const words = text.trim().split(/\s+/);
  // Only a title has parentheses, so such a title needs no keyword.
  if (words[0] !== EXACTLY && !words[1]?.endsWith(')')) return parseGlobRule(text, words);
  const [kind = '', call = '', ...patterns] = words.slice(words[0] === EXACTLY ? 1 : 0);
  const command = call.replace(/\([\w.|,-]+\)$/, '');
  parseGlobRule(text, [kind, command]); // refuses an unknown kind or command
  const rule = [EXACTLY, kind, reportedName(command) + call.slice(command.length), ...patterns].join(' ');
  return (_, exactRule) => exactRule === rule;
}

function parseGlobRule(text: string, [kind = '', command, ...patterns]: readonly string[]): AcceptRule {
  if (!Object.hasOwn(KINDS, kind))
    throw invalidOption(
      `Cannot accept ${describeValue(text)}. A rule looks like 'cross-slot MGET user:*', and starts with one of ` +
        `${Object.keys(KINDS).join(', ')}.`,
    );
  if (command !== undefined && !/^[\w.|]+$/.test(command))
    throw invalidOption(
      `Cannot accept ${describeValue(text)}. The second word must be a command, as in 'cross-slot MGET user:*'.`,
    );
  const name = command === undefined ? undefined : reportedName(command);
  if (name !== undefined) checkCommand(text, name, patterns[0]);
  // In `SCRIPT LOAD`, the word after the command is a subcommand. `SCRIPT` alone stands for all subcommands.
  const subcommandPrefix = `${name}|${patterns[0]?.toUpperCase() ?? ''}`;
  const takesAnyKey = patterns.length === 0 || patterns.includes('*'); // as a glob, * does not match an empty key
  const globs = patterns.map((pattern) => new Glob(Buffer.from(pattern)));
  return (found) =>
    found.kind === kind &&
    (name === undefined || found.command === name || found.command.startsWith(subcommandPrefix)) &&
    (takesAnyKey || found.keys.every(({ name }) => globs.some((glob) => glob.matches(Buffer.from(name, 'latin1')))));
}

/** Knows the commands of all profiles and modules, so that one list of rules serves every configuration. */
function checkCommand(rule: string, name: string, nextWord: string | undefined): void {
  const names = ALL_GROUPS.flatMap(({ rows }) => rows.map((row) => reportedName(row[0])));
  const hasSubcommand = nextWord !== undefined && names.some((each) => each.startsWith(`${name}|`));
  const fullName = hasSubcommand ? `${name}|${nextWord.toUpperCase()}` : name;
  if (names.includes(fullName)) return;
  const meant = nearest(fullName, names);
  const advice = meant === null ? '' : ` Did you mean ${meant.replace('|', ' ')}?`;
  throw invalidOption(
    `Cannot accept ${describeValue(rule)}. There is no command ${fullName.replace('|', ' ')}.${advice}`,
  );
}
