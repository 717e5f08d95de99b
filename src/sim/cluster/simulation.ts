/**
 * One seeded run of a cluster. Most faults that outlive the unit tests are in a pair of features, so a seed draws its
 * profile, its modules and each feature below independently.
 *
 *   form ──▶ faults under all workloads ──▶ heal and converge ──▶ each workload's checks ──▶ fail nodes for good
 */
import { DurableCluster } from '../durable/cluster.js';
import { CHAOS_MS } from '../durable/setting.js';
import { ProxyWorkload } from '../proxy/workload.js';
import { SearchWorkload } from '../search/workload.js';
import type { Counts, Run, SeededSimulation, Steps } from '../seeded/runner.js';
import { USUAL } from '../setting.js';
import { ExpiryWorkload } from '../workloads/expiry.js';
import { Newcomer } from '../workloads/newcomer.js';
import { TransferWorkload } from '../workloads/transfers.js';
import { RestrictedUsers } from '../workloads/users.js';
import { YoungCluster } from '../workloads/young-cluster.js';
import { AsynchronousCluster } from './asynchronous.js';
import type { ClusterUnderTest, Workload } from './workload.js';

export type WorkloadRow = readonly [
  feature: string,
  share: number,
  Workload: new (cluster: ClusterUnderTest) => Workload,
];

// biome-ignore format: a table
const WORKLOADS: readonly WorkloadRow[] = [
  ['proxy',    0.15, ProxyWorkload],
  ['search',   0.15, SearchWorkload],
  ['scripts',  0.30, TransferWorkload],
  ['expiry',   0.30, ExpiryWorkload],
  ['users',    0.20, RestrictedUsers],
  ['newcomer', 0.20, Newcomer],
];

/** Its share comes last, so that the other features keep their draws. */
const YOUNG_CLUSTER: WorkloadRow = ['young-cluster', 0.2, YoungCluster];

/** This feature changes the operator of an asynchronous cluster, and only in a profile with atomic migration. */
const MIXED_MIGRATION_SHARE = 0.25;

const LABELS = {
  acknowledged: 'writes acknowledged',
  replicated: 'of them on all replicas',
  excused: 'lost as asynchronous replication allows',
  refused: 'refused',
  unknown: 'with an unknown outcome',
  reads: 'reads',
  faults: 'faults',
  elections: 'elections',
  handoffs: 'slot handoffs',
  stranded: 'shards left without a listed copy or a majority',
  takeovers: 'takeovers',
  proxied: 'writes through the proxy',
  abandoned: 'abandoned at the proxy',
  queries: 'queries answered',
  failedQueries: 'queries refused',
  definitions: 'definitions changed',
  transfers: 'scripts and transactions',
  vanished: 'keys seen expired or evicted',
  denied: 'commands denied',
  joined: 'nodes that joined after a reset',
  removals: 'RESET and FORGET in young clusters',
  followed: 'keys compared with a follower',
};

/** These features multiply the traffic. Many short runs find more than a few long ones. */
const BUSY = { features: ['proxy', 'search', 'follower', 'storm'], chaosMs: 12_000 };

function chaosMsOf(features: readonly string[]): number {
  if (features.includes('durability')) return CHAOS_MS;
  return features.some((name) => BUSY.features.includes(name)) ? BUSY.chaosMs : USUAL.chaosMs;
}

/**
 * Returns the simulation of a cluster. `shares` changes how often features are drawn, and `further` has the workloads
 * of the layers above the simulator.
 */
export function clusterSimulation(
  shares: SeededSimulation['features'] = {},
  further: readonly WorkloadRow[] = [],
): SeededSimulation {
  const rows = [...WORKLOADS, ...further];
  return {
    chaosMs: chaosMsOf,
    labels: LABELS,
    features: {
      durability: 0,
      ...Object.fromEntries(rows),
      'mixed-migration': MIXED_MIGRATION_SHARE,
      storm: 0,
      ...Object.fromEntries([YOUNG_CLUSTER]),
      ...shares,
    },
    play: (run) => play(run, [...rows, YOUNG_CLUSTER]),
  };
}

function* play(run: Run, rows: readonly WorkloadRow[]): Steps<Counts> {
  const { sim, features } = run;
  if (features.length > 0) sim.trace.note(`features: ${features.join(', ')}`);
  const cluster = features.includes('durability') ? new DurableCluster(run) : new AsynchronousCluster(run);
  const workloads = rows.filter(([name]) => features.includes(name)).map(([, , Kind]) => new Kind(cluster));
  cluster.form(workloads.flatMap(({ conf }) => conf ?? []));
  for (const workload of workloads) workload.prepare?.();
  cluster.startFaults(
    workloads.flatMap(({ hosts }) => hosts ?? []),
    (context) => workloads.flatMap((each) => run.plan(each.constructor.name, each.drawFaults?.(context) ?? [])),
  );
  for (const workload of workloads) workload.start();
  yield run.pass(run.chaosMs);
  for (const workload of workloads) workload.stop?.();
  const isWhole = yield* cluster.recover();
  for (const workload of workloads) if (isWhole && sim.violation === null) yield workload.check();
  cluster.finish();
  return Object.assign({}, cluster.counts, ...workloads.map(({ counts }) => counts));
}
