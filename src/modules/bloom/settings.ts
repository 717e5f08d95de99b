/** The `bf-…` and `cf-…` directives of RedisBloom 8, with its error texts, and the older arguments of `loadmodule`. */
import { parseDouble } from '../../base/numbers.js';
import type { Database } from '../../keyspace/database.js';
import type { ModuleSetting, NumberParser, NumberSource, SettingOf } from '../module.js';

/** The defaults and limits of new filters, by the camel-case names of their directives. */
export interface BloomSettings {
  readonly bfErrorRate: number;
  readonly bfInitialSize: number;
  /** 0 for filters that do not scale. */
  readonly bfExpansionFactor: number;
  readonly cfBucketSize: number;
  readonly cfInitialSize: number;
  readonly cfMaxIterations: number;
  readonly cfExpansionFactor: number;
  readonly cfMaxExpansions: number;
}

export function settingsOf(db: Database): BloomSettings {
  return db.engine.moduleSettings as BloomSettings;
}

const ERROR_RATE_CAP = 0.25;
const invalid = ({ name }: NumberSource): string => `Invalid value for \`${name}\``;
const outside = ({ name }: NumberSource, range: string): string =>
  `Value for \`${name}\` must be in the range ${range}`;

const errorRate: NumberParser = (text, source) => {
  if (source.isArgument) return Number(text);
  const value = parseDouble(Buffer.from(text, 'latin1'), 0, text.length);
  if (Number.isNaN(value)) return invalid(source);
  return value <= 0 || value >= 1 ? outside(source, '(0.000000, 1.000000)') : Math.min(value, ERROR_RATE_CAP);
};

function integer(min: number, max: number): NumberParser {
  return (text, source) => {
    if (source.isArgument) return Number(text);
    if (source.integer === null) return invalid(source);
    return source.integer < min || source.integer > max ? outside(source, `[${min}, ${max}]`) : source.integer;
  };
}

// A cuckoo filter has at least two buckets. In a file the lines have any order, so `conflictOf` checks that.
const bucketSize: NumberParser = (text, source) =>
  integer(1, Math.min(255, Math.floor(Number(source.current?.('cf-initial-size') ?? Infinity) / 2)))(text, source);
const cuckooSize: NumberParser = (text, source) =>
  integer(2 * Number(source.current?.('cf-bucket-size') ?? 1), 2 ** 30)(text, source);

// biome-ignore format: a table
export const SETTINGS: readonly ModuleSetting[] = [
  ['bf-error-rate',       'number', 0.01, errorRate,           'False positive rate of a new Bloom filter, at most 0.25.'],
  ['bf-initial-size',     'number', 100,  integer(1, 2 ** 30), 'Capacity of a new Bloom filter.'],
  ['bf-expansion-factor', 'number', 2,    integer(0, 32_768),  'Growth of a new Bloom filter when it is full. 0 means that it does not grow.'],
  ['cf-bucket-size',      'number', 2,    bucketSize,          'Items per bucket of a new cuckoo filter.'],
  ['cf-initial-size',     'number', 1024, cuckooSize,          'Capacity of a new cuckoo filter.'],
  ['cf-max-iterations',   'number', 20,   integer(1, 65_535),  'Swaps that a new cuckoo filter tries before it grows.'],
  ['cf-expansion-factor', 'number', 1,    integer(0, 32_768),  'Growth of a new cuckoo filter when it is full. 0 means that it does not grow.'],
  ['cf-max-expansions',   'number', 32,   integer(1, 65_536),  'Maximum number of sub-filters of a cuckoo filter.'],
];

export function conflictOf(setting: SettingOf): string | null {
  const hasTwoBuckets = Number(setting('cf-initial-size')) >= 2 * Number(setting('cf-bucket-size'));
  return hasTwoBuckets ? null : 'cf-initial-size must be at least twice cf-bucket-size';
}

const ARGUMENTS = new Map([
  ['initial_size', 'bf-initial-size'],
  ['error_rate', 'bf-error-rate'],
  ['cf_max_expansions', 'cf-max-expansions'],
]);

/** Redis 8 also accepts the arguments under the names of their directives. */
export function directiveOf(argument: string): string | null {
  const word = argument.toLowerCase();
  return ARGUMENTS.get(word) ?? [...ARGUMENTS.values()].find((known) => known === word) ?? null;
}

/** Checks `[INITIAL_SIZE n] [ERROR_RATE p] [CF_MAX_EXPANSIONS n]`, which have wider ranges than their directives. */
export function argumentError(args: readonly string[]): string | null {
  for (let i = 0; i < args.length; i += 2) {
    const name = directiveOf(args[i]);
    const value = Number(args[i + 1]);
    const isValid = value > 0 && (name === 'bf-error-rate' ? value < 1 : Number.isSafeInteger(value));
    if (name === null || !isValid)
      return `'${args.slice(i, i + 2).join(' ')}' is not INITIAL_SIZE n, ERROR_RATE p or CF_MAX_EXPANSIONS n`;
  }
  return null;
}
