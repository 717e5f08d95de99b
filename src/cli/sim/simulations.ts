/** The seeded simulations of `sextet sim`. Settings and reports are plain data, because they pass between threads. */
import type { WasmModule } from '../../base/host.js';
import { compileLua } from '../../server/lua-module.js';
import { clusterSimulation, type WorkloadRow } from '../../sim/cluster/simulation.js';
import {
  type RunOptions,
  type RunResult,
  runSeed,
  type SeededSimulation,
  type Steps,
} from '../../sim/seeded/runner.js';
import { shrink } from '../../sim/seeded/shrink.js';
import { SENTINEL_SIMULATION } from '../../sim/sentinel/run.js';
import { adminSimulation } from '../../admin/simulation/run.js';
import { ClusterFollower } from '../../copy/simulation/cluster-follower.js';
import { COPY_SIMULATION } from '../../copy/simulation/run.js';

/** The options that the user gave. Each simulation draws the others from the seed, or has a default. */
export interface SeedSetting
  extends Pick<RunOptions, 'primaries' | 'replicasEach' | 'chaosMs' | 'compat' | 'features'> {
  readonly kind: 'cluster' | 'sentinel' | 'copy' | 'admin' | 'proxy' | 'search' | 'durability';
}

export interface SeedReport extends Pick<RunResult, 'virtualMs' | 'counts' | 'allowances'> {
  readonly hasFailed: boolean;
  /** The verdict, with the details that were requested. */
  readonly text: string;
}

/** What a report has besides its verdict: nothing, the full trace, or the smallest run that fails in the same way. */
export type Details = 'none' | 'trace' | 'shrunk';

const LAST_LINES = 60;
const DURABLE_SHARE = 0.4;
const FOLLOWER: readonly WorkloadRow[] = [['follower', 0.1, ClusterFollower]];

export const SIMULATIONS: Readonly<Record<SeedSetting['kind'], SeededSimulation>> = {
  cluster: clusterSimulation({}, FOLLOWER),
  sentinel: SENTINEL_SIMULATION,
  proxy: clusterSimulation({ proxy: 1, durability: DURABLE_SHARE }, FOLLOWER),
  search: clusterSimulation({ search: 1, durability: DURABLE_SHARE }, FOLLOWER),
  durability: clusterSimulation({ durability: 1 }, FOLLOWER),
  copy: COPY_SIMULATION,
  admin: adminSimulation(),
};

let compiledLua: WasmModule | undefined;
const lua = (): WasmModule => (compiledLua ??= compileLua());

export function runSimulation(kind: SeedSetting['kind'], options: RunOptions): Promise<RunResult> {
  return finish(runSeed(SIMULATIONS[kind], { lua, ...options }));
}

export async function finish<T>(steps: Steps<T>): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    await step.value;
  }
}

export async function reportOn(seed: number, { kind, ...given }: SeedSetting, details: Details): Promise<SeedReport> {
  const options = { ...given, seed, isTraced: details === 'trace' };
  const result = await runSimulation(kind, options);
  const { violation, virtualMs, counts, allowances, trace, checksum } = result;
  let text = describeVerdict(seed, result);
  if (details === 'trace') text = `${trace.join('\n')}\n\n${text} (checksum ${checksum})`;
  if (details === 'shrunk' && violation !== null) text = await describeShrunk(kind, options, result);
  return { hasFailed: violation !== null, text, virtualMs, counts, allowances };
}

function describeVerdict(seed: number, { violation }: RunResult): string {
  if (violation === null) return `seed ${seed}: all invariants hold`;
  return `seed ${seed}: invariant ${violation.invariant} violated: ${violation.message}`;
}

/** Describes the violated invariant, the minimized features and faults, and the end of the trace. */
async function describeShrunk(kind: SeedSetting['kind'], options: RunOptions, found: RunResult): Promise<string> {
  const smallest = await finish(shrink(SIMULATIONS[kind], { lua, ...options }, found));
  const traced = await runSimulation(kind, { ...smallest, isTraced: true });
  return [
    describeVerdict(options.seed, traced),
    ...(traced.features.length > 0 ? [`minimal features: ${traced.features.join(', ')}`] : []),
    `minimal faults:${traced.faults.length === 0 ? ' none' : ''}`,
    ...traced.faults.map(({ atMs, text }) => `${(atMs / 1000).toFixed(3).padStart(8)}  ${text}`),
    'end of the trace:',
    ...traced.trace.slice(-LAST_LINES),
  ].join('\n');
}
