/** Decides whether a cluster has recovered from its faults, and which shards cannot. */
import type { ShardRecord } from '../../gossip/durable/record.js';
import { diskError } from '../../node/replication/refusals.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { readDirectly } from '../invariants/read-directly.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import type { KeyHistory } from './history.js';
import { comparePositions, covers, type Observer, stateOf } from './observer.js';

export class Recovery {
  constructor(
    private readonly sim: Simulation,
    private readonly observer: Observer,
    private readonly histories: readonly KeyHistory[],
  ) {}

  /**
   * The shards whose listed copies, or half of whose voters, were destroyed. The newest stored record counts, because
   * no node can rule out that it was committed. All machines must be running.
   */
  get stranded(): ShardRecord[] {
    const { sim, observer } = this;
    const ids = [...observer.ids.values()];
    return [...observer.committed.values()].flatMap((committed) => {
      const stored = sim.machines.flatMap((machine) => stateOf(machine)?.shards.get(committed.shard)?.record ?? []);
      const record = [committed, ...stored].sort(comparePositions).at(-1)!;
      const hasMajority = 2 * record.voters.filter((id) => ids.includes(id)).length > record.voters.length;
      const isEmpty = [committed, record].every(({ slots, transfers }) => slots.length + transfers.length === 0);
      // The nodes of a shard without slots can simply join another one, unless they have the keys of a failed import.
      const hasKeys = sim.machines.some((each) => stateOf(each)?.shardId === record.shard && each.node?.engine.size);
      return (isEmpty && !hasKeys) || (hasMajority && observer.holdersOf(record).length > 0) ? [] : [committed];
    });
  }

  /** The keys that do not depend on a stranded shard. */
  get availableKeys(): KeyHistory[] {
    const lost = this.stranded.flatMap((record) => [record, ...record.transfers]).flatMap(({ slots }) => slots);
    return this.histories.filter(({ slot }) => !covers(lost, slot));
  }

  /** Returns what has yet to recover, or null. */
  describeProblem(): string | null {
    const { sim, observer } = this;
    const absent = sim.machines.find((machine) => !stateOf(machine)?.copy || machine.node?.checks.pause);
    if (absent !== undefined) return `${absent.name} is down, loading or pausing its clients`;
    const { stranded } = this;
    for (const record of observer.shards.filter((each) => !stranded.includes(each))) {
      const problem = this.describeShard(record, stranded.length === 0);
      if (problem !== null) return `the shard of ${record.primary} ${problem}`;
    }
    for (const machine of stranded.length === 0 ? sim.machines : []) {
      const problem = this.describeNode(machine);
      if (problem !== null) return `${machine.name} ${problem}`;
    }
    return null;
  }

  /** A stranded shard cannot finish a handoff, and its lost primary cannot be forgotten. */
  private describeShard(record: ShardRecord, isClusterWhole: boolean): string | null {
    const { sim, observer } = this;
    const holders: Machine[] = observer.holdersOf(record);
    const members = sim.machines.filter((machine) => stateOf(machine)?.shardId === record.shard);
    if (!holders.some((machine) => stateOf(machine)?.isServing)) return 'has no leader';
    const outsider = members.find((machine) => !holders.includes(machine));
    if (outsider !== undefined) return `does not list ${outsider.name}`;
    if (holders.length < record.inSync.length) return 'lists a lost copy';
    // The source needs no other shard to cancel an offer, but it holds the slots for up to HANDOFF_MS.
    if (record.transfers.some(({ state }) => state === 'offered')) return 'has an open offer';
    if (!isClusterWhole) return null;
    if (record.transfers.length > 0) return 'has an open handoff';
    const isComplete = [...record.voters].sort().join() === [...observer.ids.values()].sort().join();
    return isComplete ? null : `has the voters ${record.voters.join(' ')}`;
  }

  private describeNode(machine: Machine): string | null {
    const { shards } = this.observer;
    const { cluster, shardId } = stateOf(machine)!;
    const node = machine.node!;
    if (!shards.some(({ shard }) => shard === shardId)) return 'is in no shard';
    if (cluster.health.state !== 'ok') return `is down: ${cluster.health.why}`;
    if (diskError(node) !== null) return 'has not yet repeated a failed save';
    if (cluster.manualFailover) return 'is in a manual failover';
    if (node.clusterApi?.migrations.runningJob !== undefined) return 'still migrates slots';
    for (const id of this.observer.ids.values()) if (cluster.table.get(id)?.health !== 'ok') return `misses ${id}`;
    const served = shards.reduce((sum, { primary }) => sum + cluster.slots.countOf(primary), 0);
    if (served < SLOT_COUNT) return `knows no leader for ${SLOT_COUNT - served} slots`;
    for (const { key, slot } of this.histories) {
      const owner = shards.find(({ slots }) => covers(slots, slot));
      if (cluster.slots.ownerOf(slot) !== owner?.primary) return `has the wrong owner for slot ${slot}`;
      const primary = owner.shard === shardId ? this.sim.machineOf(owner.primary)?.node : null;
      if (primary === undefined) return `follows ${owner.primary}, which no longer exists`;
      const expected = primary && readDirectly(primary, key);
      if (readDirectly(node, key) !== expected) return `has a foreign or outdated key ${key}`;
    }
    return null;
  }
}
