/**
 * Runs one seed: forms a cluster, injects faults under client load, heals them and checks the result.
 *
 *   form ──▶ faults and client writes ──▶ heal ──▶ converge within a time limit ──▶ check every acknowledged write
 *
 * Safety invariants are checked after every event, and liveness invariants at the end.
 */
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { Random } from './random.js';
import { describeFault, type Fault } from './faults/fault.js';
import type { ProfileName } from '../base/profiles.js';
import { AtomicMigrator } from './clients/atomic-migrator.js';
import { SimClient, type ClientOptions } from './clients/client.js';
import { Ledger } from './clients/ledger.js';
import { SlotMigrator } from './clients/slot-migrator.js';
import { FaultInjector } from './faults/injector.js';
import { drawMigrationFaults } from './faults/migration-plan.js';
import { drawFaults, drawUnknownWrites } from './faults/plan.js';
import { watchInvariants } from './invariants/all.js';
import type { DataWatcher } from './invariants/data.js';
import { checkNoLeftovers } from './invariants/handoffs.js';
import { checkSteadyState } from './invariants/steady-state.js';
import { NODE_TIMEOUT_MS, type RunShape, settingFor } from './setting.js';
import { addMachines, agree, formCluster, clusterViewOf, type ClusterShape } from './simulation/formation.js';
import type { Machine } from './simulation/machine.js';
import { type Violation, Simulation } from './simulation/simulation.js';

export interface RunOptions extends RunShape {
  /** Faults to inject instead of the ones generated from the seed. */
  readonly faults?: readonly Fault[];
  readonly isTraced: boolean;
  readonly hashesContents?: boolean;
}

export interface RunResult {
  readonly seed: number;
  readonly compat: ProfileName;
  readonly violation: Violation | null;
  readonly faults: readonly Fault[];
  readonly checksum: string;
  readonly trace: readonly string[];
  readonly virtualMs: number;
  readonly events: number;
  readonly writes: Ledger['counts'];
}

const FIRST_PORT = 7001;
const CLIENTS = 3;
const SETTLE_MS = 3000;
const MOVES_MS = 30_000;
/**
 * The time allowed for replica migration. It covers failure detection, the 5 s for which a primary must stay orphaned,
 * and a margin for timer ticks and heartbeats.
 */
const ADOPTION_MS = 2.5 * NODE_TIMEOUT_MS + 5000 + 1000;
/** The fraction of runs that end by permanently killing as many primaries as the cluster tolerates. */
const MASS_FAILURE_SHARE = 0.25;

/**
 * Returns the convergence time limit for invariant 37: two node timeouts plus 5 s, plus 2 s for each primary after the
 * first.
 */
function convergenceMs(primaries: number): number {
  return 2 * NODE_TIMEOUT_MS + 5000 + 2000 * (primaries - 1);
}

export function run(options: RunOptions): RunResult {
  const sim = new Simulation(options.seed);
  sim.modules = BUILTIN_MODULES;
  sim.trace.isEnabled = options.isTraced;
  sim.trace.hashesContents = options.hashesContents ?? false;
  const ledger = new Ledger();
  const migrator = new SlotMigrator(sim, ledger);
  const data = watchInvariants(sim, ledger, migrator, { nodeTimeoutMs: NODE_TIMEOUT_MS });
  const { compat, conf, kinds, isAtomic } = settingFor(options);
  const operator = isAtomic ? new AtomicMigrator(sim) : migrator;
  sim.trace.note(`configuration: ${conf.join(', ')}`);
  const machines = createCluster(sim, options, conf);
  const clients = Array.from({ length: CLIENTS }, (_, i) =>
    makeClient(sim, i, ledger, data, { kinds, waitFor: options.replicasEach }),
  );
  for (const client of clients) client.start();
  const injector = new FaultInjector(sim);
  injector.onReshard = (slots, from, to) => operator.move(slots, sim.machine(from), sim.machine(to));
  const context = {
    machines: machines.map(({ name }) => name),
    others: [...clients.map(({ name }) => name), migrator.name],
    primaries: machines.slice(0, options.primaries).map(({ name }) => name),
    chaosMs: options.chaosMs,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
    hasAof: conf.includes('appendonly yes'),
  };
  const faults =
    options.faults ??
    [
      ...drawFaults(new Random(options.seed, 2), context),
      ...drawUnknownWrites(new Random(options.seed, 41), context),
      ...drawMigrationFaults(new Random(options.seed, 42), context, isAtomic),
    ].sort((a, b) => a.atMs - b.atMs);
  injector.schedule(faults);
  sim.pass(options.chaosMs);
  injector.heal();
  sim.trace.note('fault injection ends');
  const hasConverged = sim.passUntil(() => agree(machines), convergenceMs(options.primaries));
  if (!hasConverged) sim.violate('37: the cluster converges', describeViews(machines));
  drain(sim, operator, clients);
  data.checkAll();
  checkSteadyState(sim, ledger);
  if (isAtomic) checkNoLeftovers(sim);
  if (options.replicasEach > 1 && !conf.includes('cluster-allow-replica-migration no')) orphan(sim, injector);
  else if (new Random(options.seed, 5).chance(MASS_FAILURE_SHARE)) killMinorityOfPrimaries(sim, injector, ledger, data);
  return {
    seed: options.seed,
    compat,
    violation: sim.violation,
    faults,
    checksum: sim.trace.checksum,
    trace: sim.trace.lines,
    virtualMs: sim.clock.now,
    events: sim.events,
    writes: ledger.counts,
  };
}

function createCluster(sim: Simulation, { primaries, replicasEach }: RunOptions, conf: readonly string[]): Machine[] {
  const shape: ClusterShape = { primaries, replicasEach, firstPort: FIRST_PORT, conf };
  const machines = addMachines(sim, shape);
  if (!formCluster(sim, machines, shape)) sim.violate('37: a cluster forms', 'the nodes do not agree');
  sim.trace.note('the cluster is formed');
  return machines;
}

function drain(sim: Simulation, migrator: SlotMigrator | AtomicMigrator, clients: readonly SimClient[]): void {
  migrator.finish();
  if (!sim.passUntil(() => migrator.isIdle, MOVES_MS))
    sim.violate('37: slot migrations finish', 'a migration did not finish');
  for (const client of clients) client.stop();
  if (!sim.passUntil(() => clients.every((client) => client.isIdle), SETTLE_MS))
    sim.violate('37: clients get replies', 'a client is still waiting');
  sim.pass(SETTLE_MS);
}

/**
 * Checks invariant 39 by killing all replicas of one primary. A replica of another primary must then migrate to that
 * primary in time.
 */
function orphan(sim: Simulation, injector: FaultInjector): void {
  const [primary, ...others] = sim.running.filter((machine) => replicasOf(machine).length > 1);
  if (sim.violation !== null || primary === undefined || others.length === 0) return;
  const dying = replicasOf(primary).flatMap((id) => sim.machineOf(id) ?? []);
  sim.trace.note(`${dying.map(({ name }) => name).join(' ')} are killed: ${primary.name} has no replica left`);
  injector.killPermanently(dying);
  const hasAnother = (): boolean => replicasOf(primary).some((id) => sim.machineOf(id)?.isRunning);
  if (!sim.passUntil(hasAnother, ADOPTION_MS))
    sim.violate('39: an orphaned primary gets a replica', `${primary.name} has none`);
}

/**
 * Returns the IDs of a primary's replicas, as listed in the primary's node table. Returns an empty array for a replica.
 */
function replicasOf({ node }: Machine): string[] {
  const view = node?.membership?.cluster.view;
  return view?.me.role === 'primary' ? view.table.replicasOf(view.me).map(({ id }) => id) : [];
}

/**
 * Checks invariant 40 by killing as many primaries as possible without losing the majority. A replica must then replace
 * each killed primary.
 */
function killMinorityOfPrimaries(sim: Simulation, injector: FaultInjector, ledger: Ledger, data: DataWatcher): void {
  if (sim.violation !== null) return;
  const owners = sim.running.filter(({ node }) => {
    const view = node?.membership?.cluster.view;
    return view !== undefined && view.me.role === 'primary' && view.slots.countOf(view.me.id) > 0;
  });
  const dying = owners
    .filter((machine) => replicasOf(machine).length > 0)
    .slice(0, Math.floor((owners.length - 1) / 2));
  if (dying.length === 0) return;
  sim.trace.note(`final failover check: ${dying.map(({ name }) => name).join(' ')} are killed and stay down`);
  const { excused } = ledger.counts;
  injector.killPermanently(dying);
  const hasConverged = sim.passUntil(() => agree(sim.running), convergenceMs(dying.length));
  if (!hasConverged) sim.violate('40: failed primaries are replaced in time', describeViews(sim.running));
  data.checkAll();
  const lost = ledger.counts.excused - excused;
  if (lost > 0) sim.violate('28: replicated writes survive', `${lost} writes were lost`);
}

function makeClient(
  sim: Simulation,
  index: number,
  ledger: Ledger,
  data: DataWatcher,
  load: Pick<ClientOptions, 'kinds' | 'waitFor'>,
): SimClient {
  const replicasOf = (name: string): number => {
    const view = sim.machine(name).node?.membership?.cluster.view;
    return view === undefined ? 0 : view.table.replicasOf(view.me).length;
  };
  return new SimClient(sim, `client-${index + 1}`, index, ledger, {
    ...load,
    replicasOf,
    onWaited: (write, count, askedAtMs) => data.waited(write, count, askedAtMs),
    onRead: (key, found) => data.read(key, found),
  });
}

/** Describes each node's view of the cluster, for the report of a run that did not converge. */
function describeViews(machines: readonly Machine[]): string {
  const lines = machines.map((machine) => {
    const health = machine.node?.membership?.cluster.health;
    const state = health === undefined ? 'down' : health.state === 'ok' ? 'ok' : `fail (${health.why})`;
    return `${machine.name}: ${state}\n${clusterViewOf(machine) ?? ''}`;
  });
  return lines.join('\n');
}

export function describeFaults(faults: readonly Fault[]): string[] {
  return faults.map((fault) => `${(fault.atMs / 1000).toFixed(3).padStart(8)}  ${describeFault(fault)}`);
}
