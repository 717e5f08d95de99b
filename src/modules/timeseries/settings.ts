/** The defaults for new series: Redis 8's directives, and the older arguments of `loadmodule`. */
import type { ModuleSetting } from '../module.js';
import { isInteger } from '../scanning.js';
import { AGGREGATORS, type Bucketing } from './query/bucket.js';
import { MAX_RULES } from './storage/rules.js';
import { MAX_TIME } from './storage/samples.js';
import { isChunkSize, POLICIES } from './storage/series.js';

export const CHUNK_SIZES = 'value must be a multiple of 8 in the range [48 .. 1048576]';
const UNIT_MS: Record<string, number> = { m: 1, s: 1000, M: 60_000, h: 3_600_000, d: 86_400_000 };

function durationOf(text = ''): number {
  if (text === '0') return 0;
  const [count, unit] = [text.slice(0, -1), text.slice(-1)];
  return isInteger(count) ? Number(count) * (UNIT_MS[unit] ?? UNIT_MS[unit.toLowerCase()]) : Number.NaN;
}

/** Parses rules such as `max:1M:1h;avg:1d:0s:6h`. Returns null if one is invalid. */
export function parseCompactionPolicy(text: string): (Bucketing & { retention: number })[] | null {
  const rules = [];
  for (const rule of text.split(';').filter(Boolean)) {
    const [name, bucket, kept, offset = '0', extra] = rule.split(':');
    const aggregator = AGGREGATORS.indexOf(name.toLowerCase());
    const [duration, retention, alignment] = [bucket, kept, offset].map(durationOf);
    if (aggregator < 1 || extra !== undefined) return null;
    if (!(duration > 0 && duration + retention + alignment <= MAX_TIME)) return null;
    rules.push({ aggregator, duration, retention, alignment });
  }
  return rules.length > MAX_RULES ? null : rules;
}

const checkSize = (text: string): string | null => (isChunkSize(Number(text)) ? null : CHUNK_SIZES);
const checkDifference = (text: string): string | null =>
  text.trim() !== '' && Number(text) >= 0 ? null : 'value must be a number that is not negative';
const checkRules = (text: string): string | null =>
  parseCompactionPolicy(text) ? null : 'rules must look like max:1M:1h (aggregator:bucket:retention[:alignment])';

// biome-ignore format: a table
export const SETTINGS: readonly ModuleSetting[] = [
  ['ts-chunk-size-bytes',     'text',    '4096',       checkSize,         'Chunk size of a new series, in bytes.'],
  ['ts-compaction-policy',    'text',    '',           checkRules,        'Rules of a series that a sample creates.'],
  ['ts-duplicate-policy',     'one of',  'block',      POLICIES.slice(1), 'Duplicate policy of a series without one.'],
  ['ts-encoding',             'one of',  'compressed', ['compressed', 'uncompressed'], 'Encoding of a new series.'],
  ['ts-ignore-max-time-diff', 'integer', 0,            [0, MAX_TIME],     'Time limit of IGNORE for a new series.'],
  ['ts-ignore-max-val-diff',  'text',    '0',          checkDifference,   'Value limit of IGNORE for a new series.'],
  ['ts-num-threads',          'integer', 3,            [1, 16],           'No effect: queries use the main thread.'],
  ['ts-retention-policy',     'integer', 0,            [0, MAX_TIME],     'Retention of a new series, in ms.'],
];

/** The directive for an argument of `loadmodule`, such as RETENTION_POLICY. */
export function directiveOf(argument: string): string | null {
  const name = argument.toLowerCase().replaceAll('_', '-');
  if (name === 'chunk-type') return 'ts-encoding';
  return SETTINGS.find(([known]) => known === name || known === `ts-${name}`)?.[0] ?? null;
}

/** Arguments of `loadmodule` that take a value but have no directive. Shards do not log in to each other. */
const PASSWORD_ARGUMENTS = ['oss_global_password', 'global-password'];

export const isPasswordArgument = (argument: string): boolean => PASSWORD_ARGUMENTS.includes(argument.toLowerCase());

/** The indexes of the arguments of `loadmodule` that are not the value of another. */
export function argumentNames(args: readonly string[]): number[] {
  const names: number[] = [];
  for (let i = 0; i < args.length; i += takesValue(args[i]) ? 2 : 1) names.push(i);
  return names;
}

export const takesValue = (argument: string): boolean => directiveOf(argument) !== null || isPasswordArgument(argument);

/** As in RedisTimeSeries, COMPACTION_POLICY may lack its value if it is the only argument. */
export function argumentError(args: readonly string[]): string | null {
  const last = args.length - 1;
  if (last === 0 && directiveOf(args[0]) === 'ts-compaction-policy') return null;
  return argumentNames(args).includes(last) && takesValue(args[last]) ? `${args[last]} needs a value` : null;
}
