/**
 * Parses the arguments of the commands that end in `FIELDS numfields field …`.
 *
 *   HEXPIRE key time [NX|XX|GT|LT]                             FIELDS n field …
 *   HGETEX  key [EX|PX|EXAT|PXAT time | PERSIST]               FIELDS n field …
 *   HSETEX  key [FNX|FXX] [EX|PX|EXAT|PXAT time | KEEPTTL]     FIELDS n field value …
 *   HTTL, HPERSIST, HGETDEL key                                FIELDS n field …
 *
 * Redis accepts options on either side of the fields. Valkey accepts them only before, allows an option twice, and adds
 * NX and XX to HSETEX. Each has its own errors. A primary's commands may be in either syntax.
 */
import { ERRORS, quotedLast, wrongArity } from '../../base/errors.js';
import { MAX_EXPIRE_AT } from '../../keyspace/types/hash-ttls.js';
import type { Request } from '../../resp/request.js';
import { integerAt } from '../arguments.js';
import { hugeExpireTime } from '../expire-time.js';
import type { Session } from '../handler.js';
import type { FieldRange } from './expired.js';

/** The latest expiry time that Redis accepts in a command. */
const REDIS_MAX_EXPIRE_AT = 2 ** 46 - 1;
const SECOND_MS = 1000;

export interface TimeUnit {
  readonly ms: number;
  readonly isRelative: boolean;
}

export const UNITS = {
  ex: { ms: SECOND_MS, isRelative: true },
  px: { ms: 1, isRelative: true },
  exat: { ms: SECOND_MS, isRelative: false },
  pxat: { ms: 1, isRelative: false },
} as const satisfies Record<string, TimeUnit>;

const TIMES = ['ex', 'px', 'exat', 'pxat'] as const;
type Option = (typeof TIMES)[number] | 'nx' | 'xx' | 'gt' | 'lt' | 'fnx' | 'fxx' | 'persist' | 'keepttl';

export interface Grammar {
  /** The index of the first argument after the key, or after the time of HEXPIRE. */
  readonly start: number;
  /** The number of arguments per field. */
  readonly step: number;
  /** Groups of options that exclude each other, with Redis' error for two of a group. */
  readonly groups: readonly (readonly [options: readonly Option[], error: string])[];
  /** The error of Redis for an invalid `numfields`. */
  readonly countError: string;
}

export const HEXPIRE: Grammar = {
  start: 3,
  step: 1,
  groups: [[['nx', 'xx', 'gt', 'lt'], ERRORS.FIELDS_CONDITIONS]],
  countError: ERRORS.FIELDS_COUNT_ZERO,
};
export const HGETEX: Grammar = {
  start: 2,
  step: 1,
  groups: [[[...TIMES, 'persist'], ERRORS.HGETEX_TIMES]],
  countError: ERRORS.FIELDS_COUNT_INVALID,
};
export const HSETEX: Grammar = {
  start: 2,
  step: 2,
  groups: [
    [[...TIMES, 'keepttl'], ERRORS.HSETEX_TIMES],
    [['fnx', 'fxx'], ERRORS.HSETEX_CONDITIONS],
  ],
  countError: ERRORS.FIELDS_COUNT_INVALID,
};
const VALKEY_KEY_CONDITIONS: Grammar['groups'][number] = [['nx', 'xx'], ERRORS.SYNTAX];

export class FieldArguments implements FieldRange {
  first = 0;
  end = 0;
  readonly options: Option[] = [];
  /** The argument index of the time, or 0 if there is none. */
  timeIndex = 0;
  unit: TimeUnit = UNITS.pxat;
  /** The expiry time. `resolveTime` sets it. */
  at = Number.POSITIVE_INFINITY;

  constructor(
    readonly step: number,
    readonly syntax: 'redis' | 'valkey',
  ) {}

  get count(): number {
    return (this.end - this.first) / this.step;
  }

  has(option: Option): boolean {
    return this.options.includes(option);
  }

  /** Converts the time argument to a Unix time in ms. Returns an error message or null. */
  resolveTime(request: Request, now: number): string | null {
    const { syntax, timeIndex, unit } = this;
    if (timeIndex === 0) return null;
    const n = integerAt(request, timeIndex);
    if (Number.isNaN(n)) return ERRORS.NOT_INTEGER;
    if (n < 0 && syntax === 'redis') return ERRORS.FIELDS_TIME_NEGATIVE;
    const base = unit.isRelative ? now : 0;
    let at = n * unit.ms + base;
    if (!Number.isSafeInteger(at)) at = hugeExpireTime(request, timeIndex, unit.ms, base);
    if (n < 0 || Number.isNaN(at) || (syntax === 'redis' && at > REDIS_MAX_EXPIRE_AT))
      return `ERR invalid expire time in '${request.text(0).toLowerCase()}' command`;
    this.at = Math.min(Math.max(at, 1), MAX_EXPIRE_AT); // a listpack stores 0 for "no TTL"
    return null;
  }
}

/** Parses the arguments of HEXPIRE, whose `unit` the command name implies, HGETEX or HSETEX. */
export function parseOptionsAndFields(
  request: Request,
  session: Session,
  grammar: Grammar,
  now: number,
  unit?: TimeUnit,
): FieldArguments | string {
  const parse = (syntax: 'redis' | 'valkey'): FieldArguments | string => {
    const args = new FieldArguments(grammar.step, syntax);
    if (unit !== undefined) {
      args.timeIndex = 2;
      args.unit = unit;
    }
    return (syntax === 'redis' ? parseRedis : parseValkey)(request, grammar, args, now) ?? args;
  };
  if (!session.fromPrimary) return parse(session.node.profile.fieldTtlDialect);
  const parsed = parse('valkey');
  return typeof parsed === 'string' ? parse('redis') : parsed;
}

function findOption(request: Request, i: number, options: readonly Option[]): Option | undefined {
  return options.find((option) => request.is(i, option));
}

function isTime(option: Option): option is keyof typeof UNITS {
  return option in UNITS;
}

function parseRedis(request: Request, grammar: Grammar, args: FieldArguments, now: number): string | null {
  let error = args.resolveTime(request, now);
  for (let i = grammar.start; i < request.argc && error === null; i++) {
    if (request.is(i, 'fields')) {
      error = readRedisFields(request, i, grammar, args);
      i = args.end - 1;
      continue;
    }
    const group = grammar.groups.find(([options]) => findOption(request, i, options) !== undefined);
    const option = group && findOption(request, i, group[0]);
    if (group === undefined || option === undefined) return `ERR unknown argument: ${quotedLast(request.text(i))}`;
    if (grammar !== HEXPIRE && group[0].some((other) => args.has(other))) return group[1];
    if (!args.has(option)) args.options.push(option);
    if (!isTime(option)) continue;
    if (++i === request.argc) return ERRORS.FIELDS_NO_TIME;
    args.timeIndex = i;
    args.unit = UNITS[option];
    error = args.resolveTime(request, now);
  }
  if (error !== null || args.first === 0) return error ?? ERRORS.FIELDS_MISSING;
  return grammar === HEXPIRE && args.options.length > 1 ? grammar.groups[0][1] : null;
}

function readRedisFields(request: Request, i: number, grammar: Grammar, args: FieldArguments): string | null {
  if (args.first !== 0) return ERRORS.FIELDS_TWICE;
  if (grammar === HEXPIRE && i + 2 >= request.argc) return ERRORS.FIELDS_TOO_SHORT;
  if (i + 1 === request.argc) return wrongArity(request.text(0).toLowerCase());
  const count = integerAt(request, i + 1);
  if (!(count >= 1 && count < 2 ** 31)) return grammar.countError;
  args.first = i + 2;
  args.end = args.first + count * grammar.step;
  return args.end > request.argc ? ERRORS.FIELDS_ARITY : null;
}

/** Valkey checks the time of HGETEX and HSETEX after it has looked up the key, so the caller resolves it. */
function parseValkey(request: Request, grammar: Grammar, args: FieldArguments, now: number): string | null {
  let keyword = grammar.start;
  while (keyword < request.argc - 1 && !request.is(keyword, 'fields')) keyword++;
  if (keyword >= request.argc - 1) return ERRORS.FIELDS_COUNT_MISMATCH;
  const error =
    grammar === HEXPIRE ? readConditions(request, keyword, args) : readOptions(request, keyword, grammar, args);
  if (error !== null) return error;
  const count = integerAt(request, keyword + 1);
  if (Number.isNaN(count)) return ERRORS.NOT_INTEGER;
  args.first = keyword + 2;
  args.end = request.argc;
  if (count === 0 || count !== args.count) return ERRORS.FIELDS_COUNT_MISMATCH;
  return grammar === HEXPIRE ? args.resolveTime(request, now) : null;
}

/** Valkey's HEXPIRE has the conditions of EXPIRE, where XX can be combined with GT or LT. */
function readConditions(request: Request, end: number, args: FieldArguments): string | null {
  for (let i = HEXPIRE.start; i < end; i++) {
    const option = findOption(request, i, HEXPIRE.groups[0][0]);
    if (option === undefined) return `ERR Unsupported option ${quotedLast(request.text(i))}`;
    if (!args.has(option)) args.options.push(option);
  }
  if (args.has('nx') && args.options.length > 1) return ERRORS.EXPIRE_NX_WITH_OTHER;
  return args.has('gt') && args.has('lt') ? ERRORS.EXPIRE_GT_WITH_LT : null;
}

function readOptions(request: Request, end: number, grammar: Grammar, args: FieldArguments): string | null {
  const groups = grammar === HSETEX ? [...grammar.groups, VALKEY_KEY_CONDITIONS] : grammar.groups;
  for (let i = grammar.start; i < end; i++) {
    const [options = []] = groups.find(([each]) => findOption(request, i, each) !== undefined) ?? [];
    const option = findOption(request, i, options);
    if (option === undefined || options.some((other) => other !== option && args.has(other))) return ERRORS.SYNTAX;
    if (!args.has(option)) args.options.push(option);
    if (!isTime(option)) continue;
    if (++i === end) return ERRORS.SYNTAX;
    args.timeIndex = i;
    args.unit = UNITS[option];
  }
  return null;
}

/** Parses `key FIELDS n field …`. `valkeyError` is Valkey's error for a wrong count, which depends on the command. */
export function parseFields(request: Request, session: Session, valkeyError: string): FieldArguments | string {
  const args = new FieldArguments(1, session.node.profile.fieldTtlDialect);
  const isRedis = args.syntax === 'redis';
  if (!request.is(2, 'fields')) return isRedis ? ERRORS.FIELDS_POSITION : ERRORS.SYNTAX;
  const count = integerAt(request, 3);
  args.first = 4;
  args.end = request.argc;
  if (count === args.count) return args;
  if (isRedis) return count >= 1 ? ERRORS.FIELDS_COUNT_PARAMETER : ERRORS.FIELDS_COUNT_POSITIVE;
  return Number.isNaN(count) ? ERRORS.NOT_INTEGER : valkeyError;
}
