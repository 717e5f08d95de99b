/**
 * The indexes whose FT.DROPINDEX was acknowledged. A drop is a write on every primary, so it is lost like any other
 * write if each of them restarts from an older file or is replaced. One primary that keeps it is enough. A durable
 * cluster can lose a drop in that way only after TAKEOVER.
 */
import { isDeleted } from '../../modules/search/cluster/versions.js';
import type { Node } from '../../node/node.js';
import type { ClusterUnderTest } from '../cluster/workload.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { ownsSlots, searchOf } from './invariants.js';

export class AcknowledgedDrops implements Watcher {
  /** For each index, the primaries that cannot have lost its drop. */
  private readonly keepers = new Map<string, Set<Machine>>();
  private readonly sim: Simulation;

  constructor(private readonly cluster: ClusterUnderTest) {
    this.sim = cluster.run.sim;
    this.sim.watchers.push(this);
  }

  add(index: string): void {
    // A leader that still runs can acknowledge a drop that never reaches the node that has taken over its shard.
    const hasMissed = (node: Node): boolean =>
      this.cluster.isDurable && !isDeleted(searchOf(node).cluster.copy.versions.of(`i:${index}`));
    this.keepers.set(index, new Set(this.sim.running.filter(({ node }) => ownsSlots(node) && !hasMissed(node))));
  }

  booted(machine: Machine, { config }: Node): void {
    // The faults of a durable cluster include lost files.
    if (this.cluster.isDurable || !config.appendonly || config.appendfsync !== 'always') this.forget(machine);
  }

  ran(machine: Machine): void {
    if (machine.node !== null && !ownsSlots(machine.node)) this.forget(machine);
  }

  /** The indexes that must not exist. */
  get binding(): string[] {
    const { keepsEveryWrite } = this.cluster;
    return [...this.keepers].flatMap(([index, keepers]) => (keepsEveryWrite || keepers.size > 0 ? index : []));
  }

  countLosses(): void {
    for (const [index, keepers] of this.keepers)
      if (keepers.size === 0 && this.sim.running.some(({ node }) => searchOf(node).catalog.indexes.has(index)))
        this.sim.allowances.use('lost-drop', index);
  }

  private forget(machine: Machine): void {
    for (const keepers of this.keepers.values()) keepers.delete(machine);
  }
}
