/** How the profiles change directives that Redis 7.0 already has: their defaults, values, traits and names. */
import type { ProfileName } from '../../base/profiles.js';
import type { DirectiveRow, Range } from './table.js';

interface Change {
  readonly initial?: string | number;
  readonly range?: Range;
  /** Replaces the row's `change` column. */
  readonly traits?: string;
}

const VALKEY = ['valkey-9'] as const;
const REDIS = ['redis-8'] as const;
const BOTH = ['valkey-9', 'redis-8'] as const;

const SHUTDOWN = ['default', 'save', 'nosave', 'now', 'force', 'safe', 'failover'] as const;
// biome-ignore format: a table
const POLICIES = [
  'volatile-lru', 'volatile-lfu', 'volatile-random', 'volatile-ttl', 'volatile-lrm',
  'allkeys-lru', 'allkeys-lfu', 'allkeys-random', 'allkeys-lrm', 'noeviction',
] as const;

// biome-ignore format: a table
export const PROFILE_CHANGES = [
  [BOTH,   'loglevel',                  { range: ['debug', 'verbose', 'notice', 'warning', 'nothing'] }],
  [BOTH,   'maxmemory-samples',         { range: [1, 64] }],
  [BOTH,   'aof-disable-auto-gc',       { traits: 'live hidden' }],
  [BOTH,   'io-threads-do-reads',       { traits: 'start hidden' }],
  [BOTH,   'tls-key-file-pass',         { traits: 'live secret' }],
  [BOTH,   'tls-client-key-file-pass',  { traits: 'live secret' }],

  [VALKEY, 'dynamic-hz',                { traits: 'live hidden' }],
  [VALKEY, 'io-threads',                { range: [1, 256], traits: 'live' }],
  [VALKEY, 'lazyfree-lazy-eviction',    { initial: 'yes' }],
  [VALKEY, 'lazyfree-lazy-expire',      { initial: 'yes' }],
  [VALKEY, 'lazyfree-lazy-server-del',  { initial: 'yes' }],
  [VALKEY, 'lazyfree-lazy-user-del',    { initial: 'yes' }],
  [VALKEY, 'lazyfree-lazy-user-flush',  { initial: 'yes' }],
  [VALKEY, 'replica-lazy-flush',        { initial: 'yes' }],
  [VALKEY, 'hide-user-data-from-log',   { initial: 'yes' }],
  [VALKEY, 'lua-enable-deprecated-api', { traits: 'live hidden protected' }],
  [VALKEY, 'repl-backlog-size',         { initial: 10_485_760 }],
  [VALKEY, 'syslog-ident',              { initial: 'valkey' }],
  [VALKEY, 'log-format',                { initial: 'legacy', range: ['legacy', 'logfmt', 'json'], traits: 'live' }],
  [VALKEY, 'repl-diskless-load',        { range: ['disabled', 'on-empty-db', 'swapdb', 'flush-before-load'] }],
  [VALKEY, 'shutdown-on-sigint',        { range: SHUTDOWN }],
  [VALKEY, 'shutdown-on-sigterm',       { range: SHUTDOWN }],

  [REDIS,  'appendonly',                { traits: 'live' }],
  [REDIS,  'loading-process-events-interval-bytes', { initial: 524_288 }],
  [REDIS,  'maxmemory-policy',          { range: POLICIES }],
  [REDIS,  'prefetch-batch-max-size',   { traits: 'live hidden redis-8' }],
  [REDIS,  'repl-diskless-load',        { range: ['disabled', 'on-empty-db', 'swapdb', 'flushdb'] }],
  [REDIS,  'tls-auth-clients-user',     { range: ['CN', 'off'] }],
] as const satisfies readonly (readonly [readonly ProfileName[], string, Change])[];

/** Other names of directives. As with the aliases in table.ts, CONFIG REWRITE writes the name of Redis 7.0. */
// biome-ignore format: a table
export const PROFILE_ALIASES: readonly (readonly [profiles: readonly ProfileName[], alias: string, name: string])[] = [
  [BOTH,   'server-cpulist',                    'server_cpulist'],
  [BOTH,   'bio-cpulist',                       'bio_cpulist'],
  [BOTH,   'aof-rewrite-cpulist',               'aof_rewrite_cpulist'],
  [BOTH,   'bgsave-cpulist',                    'bgsave_cpulist'],
  [VALKEY, 'primaryauth',                       'masterauth'],
  [VALKEY, 'primaryuser',                       'masteruser'],
  [VALKEY, 'commandlog-execution-slower-than',  'slowlog-log-slower-than'],
  [VALKEY, 'commandlog-slow-execution-max-len', 'slowlog-max-len'],
  [VALKEY, 'lua-enable-insecure-api',           'lua-enable-deprecated-api'],
];

const changesOf = (name: string): readonly (readonly [readonly ProfileName[], string, Change])[] =>
  PROFILE_CHANGES.filter((change) => change[1] === name);

/** Returns a directive's row as a profile has it. */
export function rowIn(profile: ProfileName, row: DirectiveRow): DirectiveRow {
  const [name, kind, initial, range, traits, ...rest] = row;
  const change = changesOf(name).find(([profiles]) => profiles.includes(profile))?.[2];
  return [name, kind, change?.initial ?? initial, change?.range ?? range, change?.traits ?? traits, ...rest];
}

/** Returns the words that any profile allows for a directive. A configuration file may use all of them. */
export function allChoicesOf(row: DirectiveRow): readonly string[] {
  const ranges = [row[3], ...changesOf(row[0]).map((change) => change[2].range)];
  return [...new Set(ranges.flatMap((range) => range?.map(String) ?? []))];
}
