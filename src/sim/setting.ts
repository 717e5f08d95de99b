/**
 * Chooses a run's cluster size and configuration.
 *
 * Both are derived from the seed with separate random generators, so changing the configuration does not change the
 * faults.
 */
import type { ProfileName } from '../base/profiles.js';
import { Random } from './random.js';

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

export interface RunShape {
  readonly seed: number;
  readonly primaries: number;
  readonly replicasEach: number;
  readonly chaosMs: number;
  /** The profile of all nodes. */
  readonly compat?: ProfileName | undefined;
}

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

export function usualFor(seed: number): RunShape {
  return { ...USUAL, seed, ...drawRow(SHAPES, new Random(seed, 3)) };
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

/** Returns the redis.conf lines for a seed. All nodes of a run use the same configuration. */
export function confFor(seed: number): string[] {
  const random = new Random(seed, 4);
  const files = drawRow(FILES, random);
  return [...CONF, ...files, ...OPTIONAL_DIRECTIVES.flatMap(([share, lines]) => (random.chance(share) ? lines : []))];
}

function drawRow<T>(table: readonly (readonly [share: number, row: T])[], random: Random): T {
  let left = random.next();
  const row = table.find(([share]) => (left -= share) < 0) ?? table[0];
  if (row === undefined) throw new Error('cannot draw from an empty table');
  return row[1];
}
