/** The directives of Search. commands/config.ts has their older names. */
import type { ModuleSetting, SettingOf } from '../../module.js';
import { SCORERS } from '../execution/scorer.js';

/** Stands for -1 and `unlimited` in the two limits on results. */
export const UNLIMITED = 2 ** 31;
export const MAX_WORKERS = 16;
const INT_MAX = 2 ** 31 - 1;
const UINT_MAX = 2 ** 32 - 1;
const LONG_MAX = 2n ** 63n - 1n;
const ON_TIMEOUT = ['fail', 'return', 'return-strict'];

const checkScorer = (name: string): string | null =>
  SCORERS.some((scorer) => scorer === name.toUpperCase()) ? null : 'Invalid default scorer value';
const checkExtension = (path: string): string | null => (path === '' ? null : 'Search extensions are not supported');
const ON_OOM = ['return', 'fail', 'ignore'];
const anyText = (): null => null;

/** The settings of a query. In a cluster, those of the node that gets the command apply on all shards. */
// biome-ignore format: a table
export const SETTINGS = [
  ['search-min-prefix',            'integer', 2,         [1, LONG_MAX],  'The fewest characters before or after the * of a pattern.'],
  ['search-max-search-results',    'integer', 1_000_000, [0, UNLIMITED], 'The largest LIMIT of FT.SEARCH.'],
  ['search-max-aggregate-results', 'integer', UNLIMITED, [0, UNLIMITED], 'The largest LIMIT of FT.AGGREGATE.'],
  ['search-max-prefix-expansions', 'integer', 100_000,   [1, LONG_MAX],  'A query fails if a pattern matches more terms than this.'],
  ['search-timeout',               'integer', 500,       [0, LONG_MAX],  'The default TIMEOUT, in milliseconds.'],
  ['search-max-timeout',           'integer', 5000,      [1, INT_MAX],   'The milliseconds that replace TIMEOUT 0 and any longer TIMEOUT.'],
  ['search-max-build-wait',        'integer', 10_000,    [1, INT_MAX],   'The milliseconds that a query waits for an index that is being built.'],
  ['search-default-dialect',       'integer', 1,         [1, 4],         'The dialect of a query without DIALECT.'],
  ['search-default-scorer',        'text',    'tfidf',   checkScorer,    'The scorer of a query without SCORER. Under redis-8, the default is BM25STD.'],
  ['search-bm25std-tanh-factor',   'integer', 4,         [1, 10_000],    'The divisor of the scorer BM25STD.TANH.'],
  ['search-tie-order',             'one of',  'indexed', ['indexed', 'key'], 'Orders equal results by the time of indexing, or by key.'],
] as const satisfies readonly ModuleSetting[];

// biome-ignore format: a table
const NODE_SETTINGS = [
  ['search-min-stem-len',             'integer', 4,        [2, UINT_MAX], 'The shortest word that is stemmed. A change rebuilds the indexes.'],
  ['search-min-phonetic-term-len',    'integer', 3,        [1, LONG_MAX], 'The shortest word that is indexed by its sound. A change rebuilds the indexes.'],
  ['search-multi-text-slop',          'integer', 100,      [0, UINT_MAX], 'The distance in words between the values of a JSON array.'],
  ['search-index-cursor-limit',       'integer', 128,      [0, LONG_MAX], 'The most cursors of one index.'],
  ['search-cursor-max-idle',          'integer', 300_000,  [1, LONG_MAX], 'The longest idle time of a cursor, in ms.'],
  ['search-on-timeout',               'one of',  'fail',   ON_TIMEOUT,    'A query that times out always fails. Any other value logs a warning.'],
  ['search-on-oom',                   'one of',  'ignore', ON_OOM,        'Above maxmemory, a query gets an empty result with return, an error with fail, and runs with ignore.'],
  ['search-monitor-expiration',       'yes/no',  'yes',    null,          'With no, expired keys and fields match until they are deleted.'],
  ['search-enable-unstable-features', 'yes/no',  'no',     null,          'Allows unstable features.'],
  ['search-_print-profile-clock',     'yes/no',  'yes',    null,          'FT.PROFILE reports times.'],
  ['search-_info-on-zero-indexes',    'yes/no',  'no',     null,          'Under redis-8, INFO has all sections of Search even without an index.'],
  ['search-ext-load',                 'text',    '',       checkExtension, 'Must be empty: no extensions.'],
] as const satisfies readonly ModuleSetting[];

const NO_THREADS = 'No effect: Search has no threads.';
const NO_GC = 'No effect: an index frees memory at once.';
const NO_STRUCTURE = 'No effect: the indexes have other structures.';
const NO_PACING = 'No effect: background work runs in slices of 1 ms.';
const NO_OOM_STOP = 'No effect: maxmemory does not stop a build.';
const NO_FRISO = 'No effect: the runtime splits Chinese text.';
const NO_COORDINATOR = 'No effect: the shards are asked over the cluster bus.';

/** These tune parts of RediSearch that do not exist here. They are checked, stored and reported. */
// biome-ignore format: a table
const TUNING_SETTINGS = [
  ['search-workers',                              'integer', 0,         [0, MAX_WORKERS], `${NO_THREADS} Under redis-8, the default is the number of CPUs.`],
  ['search-min-operation-workers',                'integer', 4,         [0, MAX_WORKERS], NO_THREADS],
  ['search-workers-priority-bias-threshold',      'integer', 1,         [0, LONG_MAX],    NO_THREADS],
  ['search-tiered-hnsw-buffer-limit',             'integer', 1024,      [0, LONG_MAX],    NO_THREADS],
  ['search-_free-resource-on-thread',             'yes/no',  'yes',     null,             NO_THREADS],
  ['search-threads',                              'integer', 20,        [1, LONG_MAX],    NO_THREADS],
  ['search-io-threads',                           'integer', 1,         [1, 256],         NO_THREADS],
  ['search-no-gc',                                'yes/no',  'no',      null,             NO_GC],
  ['search-gc-scan-size',                         'integer', 100,       [1, LONG_MAX],    NO_GC],
  ['search-fork-gc-clean-threshold',              'integer', 100,       [0, LONG_MAX],    NO_GC],
  ['search-fork-gc-retry-interval',               'integer', 5,         [1, LONG_MAX],    NO_GC],
  ['search-fork-gc-run-interval',                 'integer', 30,        [1, LONG_MAX],    NO_GC],
  ['search-fork-gc-sleep-before-exit',            'integer', 0,         [0, LONG_MAX],    NO_GC],
  ['search-max-doctablesize',                     'integer', 1_000_000, [1, 100_000_000], NO_STRUCTURE],
  ['search-union-iterator-heap',                  'integer', 20,        [1, LONG_MAX],    NO_STRUCTURE],
  ['search-vss-max-resize',                       'integer', 0,         [0, UINT_MAX],    NO_STRUCTURE],
  ['search-_numeric-ranges-parents',              'integer', 0,         [0, 2],           NO_STRUCTURE],
  ['search-_numeric-compress',                    'yes/no',  'no',      null,             NO_STRUCTURE],
  ['search-_prioritize-intersect-union-children', 'yes/no',  'no',      null,             NO_STRUCTURE],
  ['search-no-mem-pools',                         'yes/no',  'no',      null,             NO_STRUCTURE],
  ['search-partial-indexed-docs',                 'yes/no',  'no',      null,             NO_STRUCTURE],
  ['search-raw-docid-encoding',                   'yes/no',  'no',      null,             NO_STRUCTURE],
  ['search-disk-buffer-percentage',               'integer', 20,        [0, 100],         NO_STRUCTURE],
  ['search-friso-ini',                            'text',    '',        anyText,          NO_FRISO],
  ['search-bg-index-sleep-gap',                   'integer', 100,       [1, UINT_MAX],    NO_PACING],
  ['search-bg-index-sleep-duration-us',           'integer', 1,         [1, 999_999],     NO_PACING],
  ['search-indexer-yield-every-ops',              'integer', 1000,      [1, UINT_MAX],    NO_PACING],
  ['search-_bg-index-mem-pct-thr',                'integer', 100,       [0, 100],         NO_OOM_STOP],
  ['search-_bg-index-oom-pause-time',             'integer', 0,         [0, UINT_MAX],    NO_OOM_STOP],
  ['search-topology-validation-timeout',          'integer', 30_000,    [0, LONG_MAX],    NO_COORDINATOR],
  ['search-cursor-reply-threshold',               'integer', 1,         [1, LONG_MAX],    NO_COORDINATOR],
  ['search-conn-per-shard',                       'integer', 0,         [0, UINT_MAX],    NO_COORDINATOR],
  ['search-connect-timeout',                      'integer', 10_000,    [0, INT_MAX],     NO_COORDINATOR],
  ['search-_min-trim-delay-ms',                   'integer', 2000,      [1, UINT_MAX],    NO_COORDINATOR],
  ['search-_max-trim-delay-ms',                   'integer', 5000,      [1, UINT_MAX],    NO_COORDINATOR],
  ['search-_trimming-state-check-delay-ms',       'integer', 100,       [1, UINT_MAX],    NO_COORDINATOR],
] as const satisfies readonly ModuleSetting[];

export const ALL_SETTINGS = [...SETTINGS, ...NODE_SETTINGS, ...TUNING_SETTINGS] as const;
export type SettingName = (typeof ALL_SETTINGS)[number][0];

export const STARTUP_SETTINGS: readonly SettingName[] = [
  'search-multi-text-slop',
  'search-ext-load',
  'search-friso-ini',
  'search-workers-priority-bias-threshold',
  'search-tiered-hnsw-buffer-limit',
  'search-threads',
  'search-io-threads',
  'search-no-gc',
  'search-gc-scan-size',
  'search-max-doctablesize',
  'search-no-mem-pools',
  'search-partial-indexed-docs',
  'search-raw-docid-encoding',
  'search-bg-index-sleep-gap',
];

export function conflictOf(setting: SettingOf, changed: string | null): string | null {
  const [min, max] = [Number(setting('search-_min-trim-delay-ms')), Number(setting('search-_max-trim-delay-ms'))];
  if (min < max) return null;
  return changed === 'search-_max-trim-delay-ms'
    ? `_MAX_TRIM_DELAY_MS (${max}) must be greater than _MIN_TRIM_DELAY_MS (${min})`
    : `_MIN_TRIM_DELAY_MS (${min}) must be less than _MAX_TRIM_DELAY_MS (${max})`;
}

/** The settings that shape the stored terms. An index keeps them for its lifetime, so that it equals a rebuilt one. */
export interface WordRules {
  readonly minStemLength: number;
  readonly minPhoneticLength: number;
  /** The distance in words between the values of a JSON array, which keeps a phrase from spanning two of them. */
  readonly multiTextSlop: number;
}

export function wordRulesOf(setting: (name: SettingName) => unknown): WordRules {
  return {
    minStemLength: Number(setting('search-min-stem-len')),
    minPhoneticLength: Number(setting('search-min-phonetic-term-len')),
    multiTextSlop: Math.max(1, Number(setting('search-multi-text-slop'))),
  };
}
