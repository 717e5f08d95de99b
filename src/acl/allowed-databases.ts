/**
 * The databases that a selector allows, with Valkey's rules `alldbs`, `resetdbs` and `db=0,3`.
 *
 * A command that touches data needs the selected database. SELECT, SWAPDB, MOVE and COPY need those that they name, and
 * a command that affects all databases needs each of them.
 */
import { integerAt } from '../commands/arguments.js';
import { CATEGORY } from '../commands/row.js';
import { RULE_ERRORS, type RuleError } from './rule-error.js';
import type { AclCheck } from './selector.js';

/** The allowed database numbers in ascending order, or null for all databases. */
export type AllowedDatabases = ReadonlySet<number> | null;

export const DATA_CATEGORIES = CATEGORY.KEYSPACE | CATEGORY.READ | CATEGORY.WRITE;
const MAX_DATABASE = 2 ** 31 - 1;
/** The arguments that name a database. COPY has an option instead. */
const DATABASE_ARGUMENTS = new Map([
  ['select', [1]],
  ['swapdb', [1, 2]],
  ['move', [2]],
]);
const ON_ALL_DATABASES = ['flushall', 'cluster|flushslot', 'cluster|migrateslots', 'cluster|cancelslotmigrations'];

export function isDatabaseRule(keyword: string): boolean {
  return keyword === 'alldbs' || keyword === 'resetdbs' || keyword.startsWith('db=');
}

/** Parses a database rule, given in lower case. */
export function parseDatabases(keyword: string): AllowedDatabases | RuleError {
  if (!keyword.startsWith('db=')) return keyword === 'alldbs' ? null : new Set();
  const numbers: number[] = [];
  for (const word of keyword.slice('db='.length).split(',')) {
    const digits = word.startsWith('-') || word.startsWith('+') ? word.slice(1) : word;
    if (digits === '' || [...digits].some((digit) => digit < '0' || digit > '9')) return RULE_ERRORS.syntax;
    if (Number(word) < 0 || Number(word) > MAX_DATABASE) return RULE_ERRORS.databaseRange;
    numbers.push(Number(word));
  }
  return new Set(numbers.sort((a, b) => a - b));
}

/** Formats the databases as in ACL GETUSER. */
export function describeDatabases(allowed: AllowedDatabases): string {
  if (allowed === null) return 'alldbs';
  return allowed.size === 0 ? '' : `db=${[...allowed].join(',')}`;
}

/** Returns true if the request may use its databases. Otherwise sets `check.deniedIndex`. */
export function allowsDatabases(allowed: ReadonlySet<number>, check: AclCheck): boolean {
  const { command, request, from, database, databaseCount } = check;
  let positions = DATABASE_ARGUMENTS.get(command.name)?.map((i) => from + i);
  if (command.name === 'copy') {
    positions = [];
    for (let i = from + 3; i < request.argc; i++) if (request.is(i, 'db')) positions.push(++i);
  }
  for (const i of positions ?? []) {
    const named = i < request.argc ? integerAt(request, i) : -1;
    check.deniedIndex = i;
    if (named >= 0 && named < databaseCount && !allowed.has(named)) return false; // the handler rejects other numbers
  }
  check.deniedIndex = from;
  if (ON_ALL_DATABASES.includes(command.name))
    return [...allowed].filter((n) => n < databaseCount).length === databaseCount;
  const usesSelected =
    command.keySpecs.length > 0 || (positions === undefined && (command.categories & DATA_CATEGORIES) !== 0);
  return !usesSelected || allowed.has(database);
}
