/**
 * Invariants 45 to 47, for atomic slot migration. The source deletes its keys when it sees the target's claim, so:
 *
 * - 45: At the claim, the target has every write to the slots that has not been lost for an allowed reason.
 * - 46: So does each replica of the target that is not marked FAIL.
 * - 47: When all migrations have ended, no node hides a slot, and no primary has keys of another node's slots.
 */
import type { Event } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import { slotsOf } from '../../slots/atomic/dialect.js';
import { isIn, type Key, type Ledger, TAG_SLOTS, type Write } from '../clients/ledger.js';
import { storedValue } from '../clients/values.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { counts } from './data.js';

/** A target accepts a grant for this long after it has asked for it. */
const GRANT_MS = 4000;

export class HandoffWatcher implements Watcher {
  /** When a replica was last marked FAIL by its primary during an import. */
  private readonly failedAt = new Map<string, number>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
  ) {}

  stepped(target: Machine, event: Event): void {
    const view = target.node?.membership?.cluster.view;
    if (view !== undefined && target.node?.engine.importing != null)
      for (const { id, health } of view.table.replicasOf(view.me))
        if (health === 'failed') this.failedAt.set(id, this.sim.clock.now);
    if (event.kind !== 'Handoff' || event.handoff.step !== 'claim' || target.node === null) return;
    const slots = new Set(slotsOf(event.handoff.ranges));
    for (const key of this.ledger.keys) if (slots.has(key.slot)) this.handOver(key, target, target.node);
  }

  private handOver(key: Key, target: Machine, node: Node): void {
    const { sim } = this;
    const writes = key.writes.filter(counts);
    const lost = firstMissing(node, key, writes);
    if (lost !== null) sim.violate('45: a migration moves every write', `${target.name} claims without ${lost}`);
    for (const replica of this.replicasOf(node)) {
      const lacking = firstMissing(replica.node as Node, key, writes);
      const failedAt = this.failedAt.get(replica.node!.clusterApi!.myId) ?? Number.NEGATIVE_INFINITY;
      const hasJustReturned = sim.clock.now - failedAt < GRANT_MS;
      if (lacking !== null && !(hasJustReturned && sim.allowances.use('returned-replica', replica)))
        sim.violate('46: an import is replicated before its claim', `${replica.name} lacks ${lacking}`);
    }
    // From now on, the writes depend on the target's files and replicas.
    for (const write of writes) {
      write.served = { machine: target.name, instance: target.instanceCount, atMs: sim.clock.now, isImported: true };
      write.isReplicated = false;
    }
  }

  /** Leaves out a replica that has restarted or begun a full sync, which it may have done since its acknowledgement. */
  private replicasOf({ membership }: Node): Machine[] {
    const view = membership?.cluster.view;
    return (view?.table.replicasOf(view.me) ?? [])
      .flatMap(({ id, health }) => (health === 'failed' ? [] : (this.sim.machineOf(id) ?? [])))
      .filter(({ node }) => node?.isReplica && node.replication.primaryLink.isSynced);
  }
}

function firstMissing(node: Node, key: Key, writes: readonly Write[]): string | null {
  const found = storedValue(node, key);
  const missing = writes.find((write) => !isIn(found, write));
  return missing === undefined
    ? null
    : `${key.name} ${missing.token ?? 'removed'}, served by ${missing.served?.machine}`;
}

export function checkNoLeftovers(sim: Simulation): void {
  const invariant = '47: a migration leaves nothing behind';
  for (const { name, node } of sim.running) {
    if (node?.clusterApi == null) continue;
    const { engine, clusterApi } = node;
    if (engine.importing !== null) sim.violate(invariant, `${name} still hides the slots of an import`);
    const foreign = TAG_SLOTS.find((slot) => !clusterApi.slots.isMine(slot) && engine.database(0).keysInSlot(slot) > 0);
    if (!node.isReplica && foreign !== undefined) sim.violate(invariant, `${name} has keys of slot ${foreign}`);
  }
}
