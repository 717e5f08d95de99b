/**
 * The format of a row in the command table, and the parsers for its flags and key specs.
 *
 *   ['getdel', 2, 'write fast @string', 'RW access delete @1', '6.2.0', getdel, 'Returns a string and deletes it.']
 *     │        │   │                     │                      │        │       └ summary for COMMAND DOCS
 *     │        │   │                     │                      │        └ handler; null for a container command
 *     │        │   │                     │                      └ Redis version that added the command
 *     │        │   │                     └ key specs: flags, key positions, `member@2` for prefetching
 *     │        │   └ flags as COMMAND INFO prints them, then the ACL categories that the flags do not imply
 *     │        └ arity: the argument count including the name; negative for a minimum
 *     └ name; a subcommand such as 'config|get' has its own row after its container
 *
 * Key specs are separated by `; `. Each consists of flags and a position:
 *
 *   @1          argument 1                          @1..-1      argument 1 to the last argument
 *   @1..+1      two arguments starting at 1         @1..-1/2    every second argument of that range
 *   @1..-1%2    the first half of that range        @2:numkeys  argument 2 is the number of keys that follow
 *   @?          no fixed rule: keys.ts finds the keys
 *   @STORE>6    the argument after STORE; the search starts at argument 6 (negative: backwards from the end)
 *
 * A command that only some profiles have names them among its flags: `write fast valkey-9 redis-8 @hash`. In the other
 * profiles it is hidden: unknown to clients, but applied from a primary or an AOF. A name may have several rows, one
 * after the other, if their profiles do not overlap.
 *
 * `movablekeys` and the implied categories are not written in the row. They are derived as in Redis.
 */
import { ALL_MODULE_NAMES, MODULES } from '../base/modules.js';
import { isProfileName, type Profile, type ProfileName, profilesIn } from '../base/profiles.js';
import type { Handler } from './handler.js';

export type Row<H = Handler> = readonly [
  name: string,
  arity: number,
  flags: string,
  keys: string,
  since: string,
  run: H | null,
  summary: string,
];

/** Command flags, in the order of COMMAND INFO. */
export const FLAG = {
  WRITE: 1 << 0,
  READONLY: 1 << 1,
  DENYOOM: 1 << 2,
  MODULE: 1 << 3,
  ADMIN: 1 << 4,
  PUBSUB: 1 << 5,
  NOSCRIPT: 1 << 6,
  BLOCKING: 1 << 7,
  LOADING: 1 << 8,
  STALE: 1 << 9,
  SKIP_MONITOR: 1 << 10,
  SKIP_SLOWLOG: 1 << 11,
  ASKING: 1 << 12,
  FAST: 1 << 13,
  NO_AUTH: 1 << 14,
  MAY_REPLICATE: 1 << 15,
  NO_MANDATORY_KEYS: 1 << 16,
  PROTECTED: 1 << 17,
  NO_ASYNC_LOADING: 1 << 18,
  NO_MULTI: 1 << 19,
  MOVABLEKEYS: 1 << 20,
  ALLOW_BUSY: 1 << 21,
  TOUCHES_ARBITRARY_KEYS: 1 << 22,
  /**
   * Marks a command that Redis 7.0 lacks. If such a command writes, it must propagate an equivalent Redis command with
   * `changes.instead`.
   */
  EXTENSION: 1 << 23,
  /** Marks a frequent command that takes constant time, although Redis does not flag it as fast (dispatch.ts). */
  QUICK: 1 << 24,
} as const;

/** True for an administrative command that is not also a write, as CLUSTER FLUSHSLOT is. */
export function isAdminOnly(flags: number): boolean {
  return (flags & (FLAG.ADMIN | FLAG.WRITE)) === FLAG.ADMIN;
}

/** Internal flags that COMMAND INFO does not show. */
const HIDDEN_FLAGS = FLAG.MAY_REPLICATE | FLAG.PROTECTED | FLAG.TOUCHES_ARBITRARY_KEYS | FLAG.EXTENSION | FLAG.QUICK;

/** ACL categories, in the order of COMMAND INFO. */
export const CATEGORY = {
  KEYSPACE: 1 << 0,
  READ: 1 << 1,
  WRITE: 1 << 2,
  SET: 1 << 3,
  SORTEDSET: 1 << 4,
  LIST: 1 << 5,
  HASH: 1 << 6,
  STRING: 1 << 7,
  ARRAY: 1 << 21,
  BITMAP: 1 << 8,
  HYPERLOGLOG: 1 << 9,
  GEO: 1 << 10,
  STREAM: 1 << 11,
  PUBSUB: 1 << 12,
  ADMIN: 1 << 13,
  FAST: 1 << 14,
  SLOW: 1 << 15,
  BLOCKING: 1 << 16,
  DANGEROUS: 1 << 17,
  CONNECTION: 1 << 18,
  TRANSACTION: 1 << 19,
  SCRIPTING: 1 << 20,
} as const;
const FIRST_MODULE_CATEGORY = 22;

/** The categories that the modules add, each with the prefix of its commands. */
export const MODULE_CATEGORIES: ReadonlyMap<string, string> = new Map(
  ALL_MODULE_NAMES.toSorted().flatMap((module) => Object.entries(MODULES[module].categories)),
);

const ALL_CATEGORIES: Readonly<Record<string, number>> = {
  ...CATEGORY,
  ...Object.fromEntries(
    [...MODULE_CATEGORIES].map(([name], i) => [name.toUpperCase(), 1 << (FIRST_MODULE_CATEGORY + i)]),
  ),
};

/** Key spec flags, in the order of COMMAND INFO. */
export const KEY_FLAG = {
  RO: 1 << 0,
  RW: 1 << 1,
  OW: 1 << 2,
  RM: 1 << 3,
  ACCESS: 1 << 4,
  UPDATE: 1 << 5,
  INSERT: 1 << 6,
  DELETE: 1 << 7,
  NOT_KEY: 1 << 8,
  INCOMPLETE: 1 << 9,
  VARIABLE_FLAGS: 1 << 10,
} as const;

export interface KeySpec {
  /** The access flags of the keys, as a bit mask of KEY_FLAG values. */
  readonly flags: number;
  /** How to find the first key. 'unknown' means that there is no fixed rule and keys.ts finds the keys. */
  readonly begin: 'index' | 'keyword' | 'unknown';
  /** The index of the first key, of the numkeys argument, or of the start of the keyword search. */
  readonly at: number;
  /** The keyword, in lower case. */
  readonly keyword: string;
  readonly find: 'range' | 'keynum' | 'unknown';
  /** For a range: the offset of the last key from the first key, or from the end if negative. */
  readonly last: number;
  /** For a range: only the first 1/`limit` of the remaining arguments are keys. With 0 or 1, all of them are keys. */
  readonly limit: number;
  readonly step: number;
}

export interface Flags {
  readonly flags: number;
  readonly categories: number;
}

export interface Keys {
  readonly specs: readonly KeySpec[];
  /** The index of the argument that names a member of the collection, for prefetching; 0 if there is none. */
  readonly memberArg: number;
}

/** Parses a flags column such as `write fast @string`. */
export function parseFlags(column: string): Flags {
  let flags = 0;
  let categories = 0;
  if (column === '') return withImpliedCategories(flags, categories);
  for (const word of column.split(' ')) {
    if (word.startsWith('@')) categories |= bitOf(ALL_CATEGORIES, word.slice(1).toUpperCase());
    else if (!isProfileName(word)) flags |= bitOf(FLAG, word.toUpperCase());
  }
  return withImpliedCategories(flags, categories);
}

/** Returns the profiles that have the command of a row. */
export function profilesOf(row: Row<unknown>): readonly ProfileName[] {
  return profilesIn(row[2].split(' '));
}

function withImpliedCategories(flags: number, categories: number): Flags {
  if (flags & FLAG.MODULE) return { flags, categories }; // a module names all categories itself
  if (flags & FLAG.WRITE) categories |= CATEGORY.WRITE;
  if (flags & FLAG.READONLY && !(categories & CATEGORY.SCRIPTING)) categories |= CATEGORY.READ;
  if (flags & FLAG.ADMIN) categories |= CATEGORY.ADMIN | CATEGORY.DANGEROUS;
  if (flags & FLAG.PUBSUB) categories |= CATEGORY.PUBSUB;
  if (flags & FLAG.FAST) categories |= CATEGORY.FAST;
  if (flags & FLAG.BLOCKING) categories |= CATEGORY.BLOCKING;
  if (!(categories & CATEGORY.FAST)) categories |= CATEGORY.SLOW;
  return { flags, categories };
}

const NO_KEYS: Keys = { specs: [], memberArg: 0 };

/** Parses a keys column such as `RO access @1; OW update @STORE>6`. */
export function parseKeys(column: string): Keys {
  if (column === '') return NO_KEYS;
  const member = column.lastIndexOf(' member@');
  const specs = (member < 0 ? column : column.slice(0, member)).split('; ').map(parseKeySpec);
  return { specs, memberArg: member < 0 ? 0 : Number(column.slice(member + ' member@'.length)) };
}

function parseKeySpec(text: string): KeySpec {
  const words = text.split(' ');
  const position = words[words.length - 1];
  if (!position.startsWith('@')) throw new Error(`missing position in key spec '${text}'`);
  if (position === '@?')
    return { ...parseKeySpec([...words.slice(0, -1), '@1'].join(' ')), begin: 'unknown', find: 'unknown' };
  const [start, counted] = position.slice(1).split(':');
  const [begin, range = '+0'] = start.split('..');
  const [last, step = '1'] = range.split('%')[0].split('/');
  const [from, keyword = ''] = begin.split('>').reverse();
  let flags = 0;
  for (let i = 0; i < words.length - 1; i++) flags |= bitOf(KEY_FLAG, words[i].toUpperCase());
  return {
    flags,
    begin: keyword === '' ? 'index' : 'keyword',
    at: parseWhole(from, text),
    keyword: keyword.toLowerCase(),
    find: counted === 'numkeys' ? 'keynum' : 'range',
    last: parseWhole(last, text),
    limit: parseWhole(range.split('%')[1] ?? '0', text),
    step: parseWhole(step, text),
  };
}

function parseWhole(digits: string, text: string): number {
  const n = Number(digits);
  if (digits === '' || !Number.isInteger(n)) throw new Error(`invalid number '${digits}' in key spec '${text}'`);
  return n;
}

function bitOf(bits: Readonly<Record<string, number>>, word: string): number {
  const bit = bits[word];
  if (bit === undefined) throw new Error(`unknown flag '${word}' in a command row`);
  return bit;
}

/** Returns the flag names that COMMAND INFO shows. */
export function flagNames(flags: number): string[] {
  return namesOf(FLAG, flags & ~HIDDEN_FLAGS).map((word) => word.toLowerCase());
}

/** The categories of all profiles and modules by name, in the order of ACL CAT. */
export const CATEGORIES: ReadonlyMap<string, number> = new Map(
  Object.entries(ALL_CATEGORIES).map(([name, bit]) => [name.toLowerCase(), bit]),
);

/** Returns the categories that a server with these visible commands has. */
export function categoriesOf(profile: Profile, visible: readonly Flags[]): ReadonlyMap<string, number> {
  const used = visible.reduce((bits, { categories }) => bits | categories, 0);
  const exists = ([name, bit]: [string, number]): boolean =>
    bit === CATEGORY.ARRAY ? profile.aclKnowsArrays : !MODULE_CATEGORIES.has(name) || (used & bit) !== 0;
  return new Map([...CATEGORIES].filter(exists));
}

export function categoryNames(categories: number): string[] {
  return namesOf(ALL_CATEGORIES, categories).map((word) => `@${word.toLowerCase()}`);
}

/** Redis prints RO, RW, OW and RM in upper case and the other key flags in lower case. */
export function keyFlagNames(flags: number): string[] {
  return namesOf(KEY_FLAG, flags).map((word) => (word.length === 2 ? word : word.toLowerCase()));
}

function namesOf(bits: Readonly<Record<string, number>>, value: number): string[] {
  return Object.keys(bits).filter((word) => (value & bits[word]) !== 0);
}
