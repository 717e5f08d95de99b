/** The checks that disturb an asynchronous cluster once more after it has converged, and expect one exact outcome. */
import type { Effect, Event } from '../../gossip/step.js';
import type { Ledger } from '../clients/ledger.js';
import type { SlotMigrator } from '../clients/slot-migrator.js';
import type { FaultInjector } from '../faults/injector.js';
import { checkFinalValues } from '../invariants/final-values.js';
import { keepsOldData } from '../invariants/steady-state.js';
import type { Random } from '../random.js';
import { NODE_TIMEOUT_MS } from '../setting.js';
import { agree, clusterViewOf } from '../simulation/formation.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';

/**
 * The time allowed for replica migration. It covers failure detection, the 5 s for which a primary must stay orphaned,
 * and a margin for timer ticks and heartbeats.
 */
const ADOPTION_MS = 2.5 * NODE_TIMEOUT_MS + 5000 + 1000;
const RESYNC_MS = 10_000;
/** Election delays are random, so further split votes in one run point to a fault. */
const MAX_SPLIT_VOTES = 2;

/**
 * The running nodes must agree within two node timeouts plus 5 s, plus 2 s for each primary after the first. Agreement
 * alone is not enough, because right after a kill they still agree on the dead owner.
 */
function converges(sim: Simulation, machines: readonly Machine[], primaries: number): boolean {
  const owners = (): string[] => [...(machines[0]?.node?.membership?.cluster.slots.holders ?? [])];
  const hasConverged = (): boolean => agree(machines) && owners().every((id) => sim.machineOf(id) !== null);
  return sim.passUntil(hasConverged, 2 * NODE_TIMEOUT_MS + 5000 + 2000 * (primaries - 1));
}

/** Checks invariant 37 after the faults. */
export function expectConvergence(sim: Simulation, primaries: number): void {
  if (!converges(sim, sim.machines, primaries)) sim.violate('37: the cluster converges', describeViews(sim.machines));
}

/** Records the elections from now on. */
class Elections implements Watcher {
  /** The candidates of each epoch, each with the ID of the primary that it wants to replace. */
  private readonly byEpoch = new Map<number, Map<Machine, string>>();

  stepped(machine: Machine, _event: Event, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.kind !== 'Send' || effect.packet.type !== 'FAILOVER_AUTH_REQUEST') continue;
      const { currentEpoch, primaryId } = effect.packet.sender;
      this.byEpoch.set(currentEpoch, (this.byEpoch.get(currentEpoch) ?? new Map()).set(machine, primaryId));
    }
  }

  /** Counts the epochs that had several candidates and left the shard of one of them without a winner. */
  countSplitVotes(): number {
    return [...this.byEpoch].filter(([epoch, candidates]) => {
      const winner = [...candidates.keys()].find(({ node }) => {
        const me = node?.membership?.cluster.view.me;
        return me?.role === 'primary' && me.configEpoch === epoch;
      });
      const replaced = winner && candidates.get(winner);
      return candidates.size > 1 && [...candidates.values()].some((primaryId) => primaryId !== replaced);
    }).length;
  }
}

/**
 * Waits for the replacement of dead primaries. As in Redis, candidates that ask in the same epoch can split the votes.
 * They retry after four node timeouts, when their data may be too old, so the operator lifts that limit.
 */
function expectReplacements(sim: Simulation, primaries: number): void {
  const elections = new Elections();
  sim.watchers.push(elections);
  for (let splits = 0; !converges(sim, sim.running, primaries) && sim.violation === null; splits++) {
    if (splits >= Math.min(elections.countSplitVotes(), MAX_SPLIT_VOTES))
      return sim.violate('40: failed primaries are replaced in time', describeViews(sim.running));
    sim.allowances.use('split-vote', splits);
    sim.trace.note('operator: the votes were split, so replicas with old data may be elected');
    for (const machine of sim.running) machine.submit(['CONFIG', 'SET', 'cluster-replica-validity-factor', '0']);
  }
}

/**
 * Checks invariant 39 by killing all replicas of one primary. A replica of another primary must then migrate to that
 * primary in time.
 */
export function orphanOnePrimary(sim: Simulation, injector: FaultInjector): void {
  const [primary, ...others] = sim.running.filter((machine) => replicasOf(sim, machine).length > 1);
  if (sim.violation !== null || primary === undefined || others.length === 0) return;
  const dying = replicasOf(sim, primary);
  sim.trace.note(`${dying.map(({ name }) => name).join(' ')} are killed: ${primary.name} has no replica left`);
  injector.killPermanently(dying);
  const hasAnother = (): boolean => replicasOf(sim, primary).length > 0;
  if (!sim.passUntil(hasAnother, ADOPTION_MS))
    sim.violate('39: an orphaned primary gets a replica', `${primary.name} has none`);
}

/**
 * Returns the running replicas in a primary's node table, except those that have just migrated away. Returns an empty
 * array for a replica.
 */
function replicasOf(sim: Simulation, { node }: Machine): Machine[] {
  const view = node?.membership?.cluster.view;
  if (view?.me.role !== 'primary') return [];
  const listed = view.table.replicasOf(view.me).flatMap(({ id }) => sim.machineOf(id) ?? []);
  return listed.filter((replica) => replica.node?.membership?.cluster.view.me.primaryId === view.me.id);
}

/**
 * Checks invariant 40 by killing as many primaries as possible without losing the majority. A replica must then replace
 * each killed primary.
 */
export function killMinorityOfPrimaries(
  sim: Simulation,
  injector: FaultInjector,
  ledger: Ledger,
  operator: SlotMigrator,
): void {
  if (sim.violation !== null) return;
  const owners = sim.running.filter(({ node }) => {
    const view = node?.membership?.cluster.view;
    return view !== undefined && view.me.role === 'primary' && view.slots.countOf(view.me.id) > 0;
  });
  const mayBeElected = ({ node }: Machine): boolean => node !== null && !keepsOldData(sim, node);
  const dying = owners
    .filter((machine) => replicasOf(sim, machine).some(mayBeElected))
    .slice(0, Math.floor((owners.length - 1) / 2));
  if (dying.length === 0) return;
  sim.trace.note(`final failover check: ${dying.map(({ name }) => name).join(' ')} are killed and stay down`);
  const { excused } = ledger.counts;
  injector.killPermanently(dying);
  operator.closeReplacedImports();
  expectReplacements(sim, dying.length);
  checkFinalValues(sim, ledger);
  const lost = ledger.counts.excused - excused;
  if (lost > 0) sim.violate('28: replicated writes survive', `${lost} writes were lost`);
}

/**
 * Checks invariant 50 by deleting every key of a primary while one of its replicas is down. The replica must not take
 * that for a loss of data. The clients never empty a shard by themselves.
 */
export function emptyOneShard(sim: Simulation, ledger: Ledger, random: Random): void {
  const replicas = sim.running.filter(({ node }) => node?.replication.isConnected && node.engine.size > 0);
  if (sim.violation !== null || replicas.length === 0) return;
  const replica = random.pick(replicas);
  const primary = sim.machineOf(replica.node?.clusterApi?.shardPrimaryId ?? '');
  if (primary === null) return;
  ledger.keys.length = 0;
  replica.kill('kill -9, while its primary is emptied');
  primary.submit(['FLUSHALL']);
  const isEmptyCopy = (): boolean => replica.node?.replication.isConnected === true && replica.node.engine.size === 0;
  if (!sim.passUntil(isEmptyCopy, RESYNC_MS))
    sim.violate('50: a replica follows an emptied primary', `${replica.name} does not sync from ${primary.name}`);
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
