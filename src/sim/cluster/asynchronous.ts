/**
 * A cluster with asynchronous replication, as in Redis. Its faults are drawn before they begin, and three clients
 * record their writes in a ledger. Safety invariants are checked after every event, and liveness invariants at the end.
 */
import type { ProfileName } from '../../base/profiles.js';
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import { SimClient } from '../clients/client.js';
import { Ledger } from '../clients/ledger.js';
import { MixedMigrator } from '../clients/mixed-migrator.js';
import { SlotMigrator } from '../clients/slot-migrator.js';
import { type Fault, OWNER } from '../faults/fault.js';
import { FaultInjector } from '../faults/injector.js';
import { drawMigrationFaults, drawPlainMigrations, drawStorm } from '../faults/migration-plan.js';
import { drawFaults, drawUnknownWrites, type FaultContext } from '../faults/plan.js';
import { watchInvariants } from '../invariants/all.js';
import type { DataWatcher } from '../invariants/data.js';
import { checkFinalValues } from '../invariants/final-values.js';
import { LeftoverWatcher } from '../invariants/leftovers.js';
import { checkSteadyState } from '../invariants/steady-state.js';
import { Random } from '../random.js';
import type { Counts, Run, Steps } from '../seeded/runner.js';
import { NODE_TIMEOUT_MS, type Setting, settingFor, shapeFor } from '../setting.js';
import { addMachines, formCluster } from '../simulation/formation.js';
import type { RunningMachine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { emptyOneShard, expectConvergence, killMinorityOfPrimaries, orphanOnePrimary } from './endings.js';
import { countSuccessors } from './successors.js';
import { type ClusterPhases, ownersOf } from './workload.js';

const FIRST_PORT = 7001;
const CLIENTS = 3;
const SETTLE_MS = 3000;
const MOVES_MS = 30_000;
/** A follower waits a minute for a node that has lost power. */
const FOLLOWER_MS = 65_000;
/** The fraction of runs that end by permanently killing as many primaries as the cluster tolerates. */
const MASS_FAILURE_SHARE = 0.25;
const EMPTIED_SHARE = 0.25;

export class AsynchronousCluster implements ClusterPhases {
  readonly isDurable = false;
  readonly keepsEveryWrite = false;
  readonly compat: ProfileName;
  readonly hasModules: boolean;
  readonly conf: string[];
  private readonly sim: Simulation;
  private readonly setting: Setting;
  private readonly shape: { readonly primaries: number; readonly replicasEach: number };
  private readonly ledger = new Ledger();
  private readonly migrator: SlotMigrator;
  private readonly operator: SlotMigrator | AtomicMigrator | MixedMigrator;
  private readonly data: DataWatcher;
  private readonly leftovers: LeftoverWatcher;
  private readonly injector: FaultInjector;
  private readonly clients: SimClient[];
  private writes: Counts = {};

  constructor(readonly run: Run) {
    const { sim, options } = run;
    this.sim = sim;
    this.setting = settingFor(options, run.features);
    this.shape = shapeFor(options);
    this.compat = this.setting.compat;
    this.hasModules = this.setting.kinds.includes('json');
    this.conf = [...this.setting.conf];
    this.migrator = new SlotMigrator(sim, this.ledger);
    this.migrator.replacesOtherKeys = true;
    this.operator = this.makeOperator();
    this.data = watchInvariants(sim, this.ledger, this.migrator, { nodeTimeoutMs: NODE_TIMEOUT_MS });
    this.leftovers = new LeftoverWatcher(sim, this.ledger);
    sim.watchers.push(this.leftovers);
    this.clients = Array.from({ length: CLIENTS }, (_, i) => this.makeClient(i));
    this.injector = new FaultInjector(sim);
    this.injector.onReshard = (slots, from, to) => {
      const source = from === OWNER ? ownersOf(sim, slots[0]!)[0] : sim.machine(from);
      if (source !== undefined) this.operator.move(slots, source, sim.machine(to));
    };
  }

  get counts(): Counts {
    return this.writes;
  }

  copiesOf(): RunningMachine[] {
    return [];
  }

  onCriticalMoment(): void {}

  form(lines: readonly string[]): void {
    const { sim, conf } = this;
    conf.push(...lines);
    sim.trace.note(`configuration: ${conf.join(', ')}`);
    const shape = { ...this.shape, firstPort: FIRST_PORT, conf };
    if (!formCluster(sim, addMachines(sim, shape), shape)) sim.violate('37: a cluster forms', 'the nodes do not agree');
    sim.trace.note('the cluster is formed');
  }

  startFaults(hosts: readonly string[], drawFurther: (context: FaultContext) => Fault[]): void {
    const { sim, run, clients } = this;
    for (const client of clients) client.start();
    const machines = sim.machines.map(({ name }) => name);
    const context = {
      machines,
      others: [...clients.map(({ name }) => name), this.migrator.name, ...hosts],
      primaries: machines.slice(0, this.shape.primaries),
      chaosMs: run.chaosMs,
      nodeTimeoutMs: NODE_TIMEOUT_MS,
      hasAof: this.conf.includes('appendonly yes'),
    };
    const { migration } = this.setting;
    const faults =
      run.options.faults ??
      [
        ...drawFaults(new Random(sim.seed, 2), context),
        ...drawUnknownWrites(new Random(sim.seed, 41), context),
        ...drawMigrationFaults(new Random(sim.seed, 42), context, migration !== 'key-by-key'),
        ...(migration === 'mixed' ? drawPlainMigrations(new Random(sim.seed, 43), context) : []),
        ...(run.features.includes('storm') ? drawStorm(new Random(sim.seed, 44), context) : []),
      ].sort((a, b) => a.atMs - b.atMs);
    this.injector.schedule([...run.plan('cluster', faults), ...drawFurther(context)]);
  }

  *recover(): Steps<boolean> {
    const { sim, operator, clients } = this;
    this.injector.heal();
    sim.trace.note('fault injection ends');
    expectConvergence(sim, this.shape.primaries);
    if (this.run.features.includes('follower')) yield* this.awaitFollower();
    operator.finish();
    if (!(yield* this.run.passUntil(() => operator.isIdle, MOVES_MS)))
      sim.violate('37: slot migrations finish', 'a migration did not finish');
    for (const client of clients) client.stop();
    if (!sim.passUntil(() => clients.every((client) => client.isIdle), SETTLE_MS))
      sim.violate('37: clients get replies', 'a client is still waiting');
    sim.pass(SETTLE_MS);
    checkFinalValues(sim, this.ledger);
    checkSteadyState(sim, this.ledger);
    if (this.setting.migration !== 'key-by-key') this.leftovers.checkAll();
    const { acknowledged, replicated, excused } = this.ledger.counts;
    this.writes = { acknowledged, replicated, excused };
    return true;
  }

  finish(): void {
    const { sim, injector, ledger } = this;
    const random = new Random(sim.seed, 5);
    const killsPrimaries = random.chance(MASS_FAILURE_SHARE);
    // The workloads have written since the convergence, and their writes must not count as a replica's lag.
    checkSteadyState(sim, ledger);
    if (this.shape.replicasEach > 1 && !this.conf.includes('cluster-allow-replica-migration no'))
      orphanOnePrimary(sim, injector);
    else if (killsPrimaries) killMinorityOfPrimaries(sim, injector, ledger, this.migrator);
    else if (random.chance(EMPTIED_SHARE)) emptyOneShard(sim, ledger, random);
  }

  /** Under `valkey-9`, CLUSTER SETSLOT waits for a follower as for any replica. */
  private awaitFollower(): Steps<boolean> {
    const streams = this.sim.running.map(({ node }) => [node.replication, node.replication.history.offset] as const);
    // A follower acknowledges one byte less than it has.
    const hasCaughtUp = (): boolean =>
      streams.every(([{ replicas }, offset]) => replicas.states.every(({ ackedOffset }) => ackedOffset >= offset - 1));
    return this.run.passUntil(hasCaughtUp, FOLLOWER_MS);
  }

  private makeOperator(): SlotMigrator | AtomicMigrator | MixedMigrator {
    const { sim, migrator, setting } = this;
    if (setting.migration === 'mixed') return new MixedMigrator(sim, migrator);
    return setting.migration === 'atomic' ? new AtomicMigrator(sim) : migrator;
  }

  private makeClient(index: number): SimClient {
    const { sim, data } = this;
    return new SimClient(sim, `client-${index + 1}`, index, this.ledger, {
      kinds: this.setting.kinds,
      waitFor: this.shape.replicasEach,
      followers: this.run.features.includes('follower') ? 1 : 0,
      replicasOf: (name) => countSuccessors(sim, sim.machine(name)),
      onAcknowledged: (write) => data.acknowledged(write),
      onWaited: (write, count, askedAtMs) => data.waited(write, count, askedAtMs),
      onRead: (key, found) => data.read(key, found),
    });
  }
}
