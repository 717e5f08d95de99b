/**
 * Invariant 31: a replica that never synced does not win an election against a replica that did. Invariant 32: a
 * replica with stale data does not win an election.
 */
import type { Ledger } from '../clients/ledger.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

/** The cluster core rounds down both the reported data age and the time since that report, each by up to 1 ms. */
const CLOCK_MS = 2;

export class Winners {
  /** Each machine's `ClusterState.data` before the current step. */
  private readonly dataStates = new Map<Machine, string>();
  /**
   * For each machine, true if the node was already trying to replace a primary that restarted empty before the current
   * step.
   */
  private readonly rescues = new Map<Machine, boolean>();
  /** The last time at which each machine's current instance was a primary. */
  private readonly primaryUntil = new Map<Machine, number>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
    private readonly nodeTimeoutMs: number,
  ) {}

  booted(machine: Machine): void {
    this.dataStates.delete(machine);
    this.rescues.delete(machine);
    this.primaryUntil.delete(machine);
  }

  demoted(machine: Machine): void {
    this.primaryUntil.set(machine, this.sim.clock.now);
  }

  /** Must follow the `check` of the same step, which needs the state from before the promotion. */
  stepped(machine: Machine): void {
    const { view } = machine.node!.membership!.cluster;
    this.dataStates.set(machine, view.data);
    this.rescues.set(machine, view.rescue !== null);
  }

  check(machine: Machine): void {
    const { node } = machine;
    const view = node?.membership?.cluster.view;
    if (node === null || view === undefined) return;
    const { replicaValidityFactor, replicaPingPeriodMs } = view.options;
    const limitMs = replicaPingPeriodMs + this.nodeTimeoutMs * (replicaValidityFactor + 1);
    const ageMs = Math.min(node.replication.clusterInfo.ageMs, this.ageOfOwnData(machine));
    if (replicaValidityFactor > 0 && ageMs >= limitMs + CLOCK_MS)
      this.sim.violate(
        '32: a stale replica is not elected',
        `${machine.name} won with data that is ${Math.round(ageMs)} ms old`,
      );
    if (this.dataStates.get(machine) !== 'none') return;
    const better = this.sim.running.find((other) => this.wasSyncedWith(other, machine));
    if (better !== undefined)
      this.sim.violate(
        '31: an unsynced replica is not elected',
        `${machine.name} won without data, although ${better.name} is synced`,
      );
  }

  /**
   * Returns the milliseconds since the node was last a primary, or since it loaded its files. Returns Infinity unless
   * the node's primary restarted empty.
   */
  private ageOfOwnData(machine: Machine): number {
    if (this.rescues.get(machine) !== true) return Number.POSITIVE_INFINITY;
    return this.sim.clock.now - (this.primaryUntil.get(machine) ?? machine.instance?.startedAt ?? 0);
  }

  private wasSyncedWith(other: Machine, winner: Machine): boolean {
    const view = other.node?.membership?.cluster.view;
    if (other === winner || view?.me.role !== 'replica' || other.isPaused) return false;
    const slots = winner.node?.membership?.cluster.view.slots;
    const shares = this.ledger.keys.some(
      (key) => slots?.isMine(key.slot) && view.slots.ownerOf(key.slot) === view.me.primaryId,
    );
    return shares && this.dataStates.get(other) === 'synced' && (other.node?.engine.size ?? 0) > 0;
  }
}
