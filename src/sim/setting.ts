/**
 * Chooses a run's cluster size and configuration.
 *
 * Both are derived from the seed with separate random generators, so changing the configuration does not change the
 * faults.
 */
import { PROFILE_NAMES, PROFILES, type ProfileName } from '../base/profiles.js';
import type { KeyKind } from './clients/ledger.js';
import { Random } from './random.js';
import type { RunOptions } from './seeded/runner.js';

export const NODE_TIMEOUT_MS = 1000;
/**
 * The base configuration. Replication timeouts are scaled down to match the short node timeout, and a full sync starts
 * without waiting for other replicas.
 */
export const CONF: readonly string[] = [
  `cluster-node-timeout ${NODE_TIMEOUT_MS}`,
  'repl-timeout 4',
  'repl-ping-replica-period 1',
  'repl-diskless-sync-delay 0',
];

export const USUAL = { primaries: 3, replicasEach: 1, chaosMs: 25_000 } as const;

/**
 * The cluster sizes, each with its probability. Most clusters are small. Some have two replicas per primary, or enough
 * primaries to lose two at once.
 */
// biome-ignore format: a table
const SHAPES: readonly (readonly [share: number, shape: { primaries: number; replicasEach: number }])[] = [
  [0.74, { primaries: 3, replicasEach: 1 }],
  [0.12, { primaries: 3, replicasEach: 2 }],
  [0.10, { primaries: 5, replicasEach: 1 }],
  [0.04, { primaries: 4, replicasEach: 1 }],
];

export function shapeFor({ seed, primaries, replicasEach }: RunOptions): { primaries: number; replicasEach: number } {
  const drawn = drawRow(SHAPES, new Random(seed, 3));
  return { primaries: primaries ?? drawn.primaries, replicasEach: replicasEach ?? drawn.replicasEach };
}

/** A run writes only tens of KiB, so these low thresholds are needed to trigger AOF rewrites. */
const REWRITTEN_OFTEN = ['auto-aof-rewrite-min-size 4kb', 'auto-aof-rewrite-percentage 50'];

/** Persistence settings. Half of all runs use the AOF. */
// biome-ignore format: a table
const FILES: readonly (readonly [share: number, lines: readonly string[]])[] = [
  [0.25, ['appendonly yes', 'appendfsync always', ...REWRITTEN_OFTEN]],
  [0.25, ['appendonly yes', 'appendfsync everysec', ...REWRITTEN_OFTEN]],
  [0.30, ['save 1 1']],                           // a restart loads a recent or an older snapshot
  [0.20, []],
];

/** Optional directives, each with the probability that a run uses it. */
// biome-ignore format: a table
const OPTIONAL_DIRECTIVES: readonly (readonly [share: number, lines: readonly string[]])[] = [
  [0.40, ['cluster-replica-validity-factor 2']],  // 3 s, short enough for a replica's data to become stale in a run
  [0.15, ['repl-diskless-sync no']],              // a full sync uses an RDB file
  [0.15, ['repl-diskless-load swapdb']],          // the old data is kept while loading
];

/** Returns a seed's redis.conf lines for persistence and replication. They are valid in every profile. */
export function confFor(seed: number): string[] {
  const random = new Random(seed, 4);
  const files = drawRow(FILES, random);
  return [...CONF, ...files, ...drawLines(OPTIONAL_DIRECTIVES, random)];
}

// biome-ignore format: a table
const CLUSTER_DIRECTIVES: typeof OPTIONAL_DIRECTIVES = [
  [0.25, ['cluster-allow-replica-migration no']],
  [0.30, ['rdb-key-save-delay 10000']],           // clients write during snapshots, full syncs and slot exports
  [0.30, ['hash-max-listpack-entries 4']],        // hashes change their encoding
];

export const MODULES_SHARE = 0.5;
export const MODULE_LINES = ['loadmodule rejson.so', 'loadmodule redisbloom.so'];
const ATOMIC_SHARE = 0.7;

/** What a cluster run uses. All its nodes have the same configuration. */
export interface Setting {
  readonly compat: ProfileName;
  readonly conf: readonly string[];
  /** The kinds of keys that clients create. A repeated kind is more frequent. */
  readonly kinds: readonly KeyKind[];
  /** How slots migrate. With `mixed`, the operator picks the method for each migration. */
  readonly migration: 'key-by-key' | 'atomic' | 'mixed';
}

/** Naming the profile that the seed would draw does not change the run. */
export function settingFor({ seed, compat: named }: RunOptions, features: readonly string[]): Setting {
  const random = new Random(seed, 6);
  const drawn = random.pick(PROFILE_NAMES);
  const compat = named ?? drawn;
  const conf = [`compat ${compat}`, ...confFor(seed), ...drawLines(CLUSTER_DIRECTIVES, random)];
  const kinds: KeyKind[] = ['register', 'register', 'list', 'list', 'deleted', 'volatile'];
  if (compat !== 'redis-7.0') kinds.push('hash', 'hash');
  if (random.chance(MODULES_SHARE)) {
    conf.push(...MODULE_LINES);
    kinds.push('json', 'json', 'bloom');
  }
  if (PROFILES[compat].slotMigration === null) return { compat, conf, kinds, migration: 'key-by-key' };
  const method = random.chance(ATOMIC_SHARE) ? 'atomic' : 'key-by-key';
  return { compat, conf, kinds, migration: features.includes('mixed-migration') ? 'mixed' : method };
}

export function drawLines(table: typeof OPTIONAL_DIRECTIVES, random: Random): string[] {
  return table.flatMap(([share, lines]) => (random.chance(share) ? lines : []));
}

export function drawRow<T>(table: readonly (readonly [share: number, row: T])[], random: Random): T {
  let left = random.next();
  const row = table.find(([share]) => (left -= share) < 0) ?? table[0];
  if (row === undefined) throw new Error('cannot draw from an empty table');
  return row[1];
}
