/**
 * Decides whether one user may send every request that another may send. It takes the rules as ACL LIST of any server
 * prints them, so it also accepts commands and categories that no table here has.
 */
import { CATEGORIES, KEY_FLAG, MODULE_CATEGORIES } from '../commands/row.js';
import type { Command } from '../commands/table.js';
import { type AllowedDatabases, DATA_CATEGORIES, isDatabaseRule, parseDatabases } from './allowed-databases.js';
import { channelsOf } from './command-catalog.js';
import { patternsCover } from './pattern-cover.js';
import { PERMISSIONS, requiredPermissions } from './selector.js';

/** The commands that are compared. Those that a rule names are compared too. */
export interface Comparison {
  readonly commands: readonly Command[];
  /** True if both servers have the command. */
  isShared(command: Command): boolean;
  /** True if the command rules of the two servers cannot be compared. */
  readonly skipsCommandRules: boolean;
}

interface ListedSelector {
  readonly commands: string[];
  readonly keys: { readonly pattern: string; readonly permissions: number }[];
  readonly channels: string[];
  databases: AllowedDatabases;
}

/** A command, a command with one first argument, or any command of an unknown `@category`. */
interface Subject {
  readonly name: string;
  readonly command: Command | undefined;
}

export function rulesCover(own: readonly string[], wanted: readonly string[], comparison: Comparison): boolean {
  const [offers, needs] = [selectorsOf(own), selectorsOf(wanted)];
  const answers = new Map<string, boolean>();
  const covers = (patterns: readonly string[], pattern: string): boolean => {
    const question = `${pattern} ${patterns.join(' ')}`;
    if (!answers.has(question)) answers.set(question, patternsCover(patterns, pattern));
    return answers.get(question)!;
  };
  return subjectsOf([...offers, ...needs], comparison).every((subject) => {
    const able = offers.filter((offer) => comparison.skipsCommandRules || allows(offer, subject));
    const isServed = (need: ListedSelector): boolean => able.some((offer) => serves(offer, need, subject, covers));
    return needs.every(
      (need) => !allows(need, subject) || isServed(need) || partsOf(need, subject.command).every(isServed),
    );
  });
}

/** A selector's listing ends with a command rule. Any other rule may end with a parenthesis of its own. */
function selectorsOf(words: readonly string[]): ListedSelector[] {
  const create = (): ListedSelector => ({ commands: [], keys: [], channels: [], databases: null });
  const selectors = [create()];
  for (const word of words) {
    if (word.startsWith('(')) selectors.push(create());
    const [selector, rule] = [selectors.at(-1)!, word.replace(/^\(/, '')];
    const tilde = rule.indexOf('~');
    if (/^[+-]/.test(rule)) selector.commands.push(rule.replace(/\)$/, '').toLowerCase());
    else if (rule.startsWith('&')) selector.channels.push(rule.slice(1));
    else if (tilde >= 0) {
      const permissions = PERMISSIONS.get(rule.slice(0, tilde).toLowerCase()) ?? 0;
      selector.keys.push({ pattern: rule.slice(tilde + 1), permissions });
    } else if (isDatabaseRule(rule)) {
      const databases = parseDatabases(rule);
      selector.databases = typeof databases === 'string' ? new Set() : databases;
    }
  }
  return selectors;
}

function subjectsOf(selectors: readonly ListedSelector[], { commands, isShared }: Comparison): Subject[] {
  const byName = new Map(commands.map((command) => [command.name, command]));
  const named = selectors.flatMap((selector) => selector.commands.map((rule) => rule.slice(1)));
  const isCategory = (name: string): boolean => name === '@all' || (name[0] === '@' && CATEGORIES.has(name.slice(1)));
  // A server need not have a module, so its commands count only if a rule names them or their category.
  const prefixes = named.flatMap((name) => (name[0] === '@' ? (MODULE_CATEGORIES.get(name.slice(1)) ?? []) : []));
  const counts = (command: Command): boolean =>
    command.module === null ? isShared(command) : prefixes.some((prefix) => command.name.startsWith(prefix));
  const names = new Set([...commands.filter(counts).map(({ name }) => name), ...named.filter((n) => !isCategory(n))]);
  return [...names]
    .filter((name) => !byName.get(name)?.subcommands.length)
    .map((name) => ({ name, command: byName.get(name) ?? byName.get(name.split('|')[0]!) }));
}

/** The last rule that applies decides. */
function allows({ commands }: ListedSelector, { name, command }: Subject): boolean {
  const applies = (target: string): boolean =>
    target === '@all' ||
    target === name ||
    name.startsWith(`${target}|`) ||
    (target[0] === '@' && ((command?.categories ?? 0) & (CATEGORIES.get(target.slice(1)) ?? 0)) !== 0);
  return commands.findLast((rule) => applies(rule.slice(1)))?.[0] === '+';
}

/** True if the offer has the databases, keys and channels that the command can use under the needed selector. */
function serves(
  offer: ListedSelector,
  need: ListedSelector,
  { command }: Subject,
  covers: typeof patternsCover,
): boolean {
  const usesDatabase =
    !command || command.keySpecs.length > 0 || command.name === 'select' || command.categories & DATA_CATEGORIES;
  const { databases } = offer;
  if (usesDatabase && databases && !(need.databases && [...need.databases].every((n) => databases.has(n))))
    return false;
  const keysWith = ({ keys }: ListedSelector, access: number): string[] =>
    keys.flatMap(({ pattern, permissions }) => ((permissions & access) === access ? pattern : []));
  for (const access of accessesOf(command)) {
    const offered = keysWith(offer, access);
    if (!keysWith(need, access).every((pattern) => covers(offered, pattern))) return false;
  }
  const channels = command ? channelsOf(command) : null;
  if (channels === null || offer.channels.includes('*')) return true;
  // PSUBSCRIBE needs the very pattern.
  return need.channels.every((name) =>
    channels === 'patterns' ? offer.channels.includes(name) : covers(offer.channels, name),
  );
}

/** Returns the permissions that the command can need for a key. With variable flags, SET needs no read permission. */
function accessesOf(command: Command | undefined): number[] {
  const isAny = command === undefined || command.keySpecs.some(({ flags }) => flags & KEY_FLAG.VARIABLE_FLAGS);
  return isAny ? [...new Set(PERMISSIONS.values())] : command.keySpecs.map(({ flags }) => requiredPermissions(flags));
}

/** One selector must allow a whole request, but requests for other databases or single keys can use other ones. */
function partsOf(need: ListedSelector, command: Command | undefined): ListedSelector[] {
  const [spec, other] = command?.keySpecs ?? [];
  const hasOneKey = other === undefined && spec?.find === 'range' && spec.last === 0;
  const hasOneChannel = command !== undefined && channelsOf(command) === 'first';
  const split = <T>(list: T[], isSplit: boolean): T[][] => (isSplit && list.length > 1 ? list.map((x) => [x]) : [list]);
  const databaseSets = need.databases && split([...need.databases], true).map((list) => new Set(list));
  return (databaseSets ?? [null]).flatMap((databases) =>
    split(need.keys, hasOneKey).flatMap((keys) =>
      split(need.channels, hasOneChannel).map((channels) => ({ ...need, databases, keys, channels })),
    ),
  );
}
