/** The cluster that a seed uses. */
import { PROFILE_NAMES, type ProfileName } from '../../base/profiles.js';
import { Random } from '../random.js';
import type { RunOptions } from '../seeded/runner.js';
import { drawLines, drawRow, MODULE_LINES, MODULES_SHARE } from '../setting.js';
import type { ClusterShape } from '../simulation/formation.js';

export const NODE_TIMEOUT_MS = 500;
export const CHAOS_MS = 5000;
export const FIRST_PORT = 7001;

export const CONF = [
  'durability quorum',
  `cluster-node-timeout ${NODE_TIMEOUT_MS}`,
  'cluster-require-full-coverage no',
  'repl-diskless-sync-delay 0',
  'repl-backlog-size 16kb',
  'repl-timeout 5',
  'shutdown-timeout 1',
  'auto-aof-rewrite-min-size 1kb',
];

export const PERSISTENCE = {
  always: ['appendonly yes', 'appendfsync always'],
  everysec: ['appendonly yes', 'appendfsync everysec'],
  rdb: ['save 1 1'],
  none: [],
};

export type Persistence = keyof typeof PERSISTENCE;

/** The cost of a run grows with the square of its nodes, so most clusters are small. */
// biome-ignore format: a table
const SHAPES = [
  [0.03, { primaries: 1, replicasEach: 1 }],
  [0.35, { primaries: 1, replicasEach: 2 }],
  [0.45, { primaries: 2, replicasEach: 1 }],
  [0.06, { primaries: 2, replicasEach: 2 }],
  [0.10, { primaries: 3, replicasEach: 1 }],
  [0.01, { primaries: 3, replicasEach: 2 }],
] as const;

// biome-ignore format: a table
const OPTIONAL_DIRECTIVES = [
  [0.15, ['repl-diskless-sync no']],
  [0.15, ['repl-diskless-load swapdb']],
  [0.30, ['rdb-key-save-delay 10000']],           // clients write during snapshots, full syncs and slot exports
  [0.30, ['cluster-allow-reads-when-down yes']],  // no timeout keeps a deposed primary from reading
] as const;

export interface DurableSetting extends ClusterShape {
  readonly compat: ProfileName;
  /** The workloads add their lines. */
  readonly conf: string[];
  readonly persistence: Persistence;
  readonly hasModules: boolean;
  readonly movesSlots: boolean;
}

export function drawSetting({ seed, compat: named, primaries, replicasEach }: RunOptions): DurableSetting {
  const random = new Random(seed, 83);
  const drawn = random.pick(PROFILE_NAMES);
  const compat = named ?? drawn;
  const persistence = random.chance(0.5) ? 'always' : random.pick(['everysec', 'rdb', 'none'] as const);
  const shape = drawRow<Pick<ClusterShape, 'primaries' | 'replicasEach'>>(SHAPES, random);
  const conf = [`compat ${compat}`, ...CONF, ...PERSISTENCE[persistence], ...drawLines(OPTIONAL_DIRECTIVES, random)];
  const hasModules = random.chance(MODULES_SHARE);
  return {
    primaries: primaries ?? shape.primaries,
    replicasEach: replicasEach ?? shape.replicasEach,
    firstPort: FIRST_PORT,
    compat,
    conf: hasModules ? [...conf, ...MODULE_LINES] : conf,
    persistence,
    hasModules,
    movesSlots: compat !== 'redis-7.0',
  };
}
