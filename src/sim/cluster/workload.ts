/** The parts of a cluster run: one cluster, asynchronous or durable, and any number of workloads that use it. */
import type { ProfileName } from '../../base/profiles.js';
import type { Fault } from '../faults/fault.js';
import type { FaultContext } from '../faults/plan.js';
import type { Random } from '../random.js';
import type { Counts, Run, Steps } from '../seeded/runner.js';
import type { Machine, RunningMachine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

/** What a workload knows about the cluster. */
export interface ClusterUnderTest {
  readonly run: Run;
  readonly compat: ProfileName;
  /** True if the nodes have JSON and Bloom. */
  readonly hasModules: boolean;
  /** The configuration of every node. It includes the lines of the workloads once the cluster is formed. */
  readonly conf: readonly string[];
  readonly isDurable: boolean;
  /** True while the cluster promises to keep every acknowledged write. */
  readonly keepsEveryWrite: boolean;
  /** The running machines that must have every acknowledged write to the slot. */
  copiesOf(slot: number): RunningMachine[];
  /** Reports a moment at which a fault on the machine is likely to show a bug. */
  onCriticalMoment(machine: Machine): void;
}

/** The phases of a cluster, in the order in which `playCluster` calls them. */
export interface ClusterPhases extends ClusterUnderTest {
  form(lines: readonly string[]): void;
  /** Starts the cluster's own clients and faults, and those that `drawFaults` returns. `hosts` can be cut off too. */
  startFaults(hosts: readonly string[], drawFaults: (context: FaultContext) => Fault[]): void;
  /** Ends the faults and waits for convergence. Returns false if a part of the cluster may stay down. */
  recover(): Steps<boolean>;
  /** Runs the checks that leave nodes down. */
  finish(): void;
  readonly counts: Counts;
}

/** Clients with invariants of their own. A workload is created before the nodes start. */
export interface Workload {
  /** Further lines for every node's configuration. */
  readonly conf?: readonly string[];
  /** The names of its hosts that a partition can isolate. */
  readonly hosts?: readonly string[];
  readonly counts: Counts;
  /** Called when the cluster is formed. */
  prepare?(): void;
  /** Called when the faults begin. */
  start(): void;
  drawFaults?(context: FaultContext): Fault[];
  /** Called when the faults end. */
  stop?(): void;
  /** Called when the whole cluster has recovered. The result is yielded to the caller of the run. */
  check(): unknown;
}

/** The time that a workload allows for anything that must happen after the faults. */
export const RECOVERY_MS = 60_000;

/** Calls `action` at random intervals with the mean `meanMs`, for `forMs`. */
export function repeat(sim: Simulation, random: Random, meanMs: number, forMs: number, action: () => void): void {
  const delayMs = random.between(0, 2 * meanMs);
  if (delayMs >= forMs) return;
  sim.clock.after(delayMs, () => {
    action();
    repeat(sim, random, meanMs, forMs - delayMs, action);
  });
}

/** The running machines that take themselves for the owner of the slot. */
export function ownersOf(sim: Simulation, slot: number): Machine[] {
  return sim.running.filter(({ node }) => node?.membership?.cluster.slots.isMine(slot));
}
