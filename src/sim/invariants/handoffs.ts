/**
 * Invariants 45, 46 and 51, for atomic slot migration. The source deletes its keys when it sees the target's claim.
 *
 * - 45: At the claim, the target has every write to the slots that has not been lost for an allowed reason.
 * - 46: So does each replica of the target that is not marked FAIL.
 * - 51: The source yields to the claim. The target takes the source's answer as proof of that, and begins to serve. The
 *   node timeout of a run is too short for a source that ignores the claim to get as far as losing a write.
 */
import type { Event } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import { slotsOf } from '../../slots/atomic/dialect.js';
import { hasSlot, type SlotRange } from '../../slots/slot-set.js';
import { isIn, type Key, type Ledger, type Write } from '../clients/ledger.js';
import { storedValue } from '../clients/values.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { counts, placeImport } from './placement.js';

/** A target accepts a grant for this long after it has asked for it. */
const GRANT_MS = 4000;

interface Grant {
  readonly machine: string;
  readonly instance: number;
}

export class HandoffWatcher implements Watcher {
  /** When a replica was last marked FAIL by its primary during an import. */
  private readonly failedAt = new Map<string, number>();
  /** The process that last granted each slot. */
  private readonly grants = new Map<number, Grant>();
  /** The claims that have answered a grant, until the source gives up the slot. */
  private readonly claims = new Map<number, { readonly grant: Grant; readonly id: string; readonly epoch: number }>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
  ) {}

  stepped(target: Machine, event: Event): void {
    const view = target.node?.membership?.cluster.view;
    if (view !== undefined && target.node?.engine.importing != null)
      for (const { id, health } of view.table.replicasOf(view.me))
        if (health === 'failed') this.failedAt.set(id, this.sim.clock.now);
    this.checkYields(target, event);
    if (event.kind !== 'Handoff' || target.node === null) return;
    if (event.handoff.step === 'grant') this.noteGrant(target, event.handoff.ranges);
    if (event.handoff.step !== 'claim') return;
    const slots = new Set(slotsOf(event.handoff.ranges));
    for (const slot of slots) {
      const grant = this.grants.get(slot);
      if (grant !== undefined) this.claims.set(slot, { grant, id: view!.me.id, epoch: view!.me.configEpoch });
    }
    for (const key of this.ledger.keys) if (slots.has(key.slot)) this.handOver(key, target, target.node);
  }

  private checkYields({ name, node }: Machine, event: Event): void {
    const view = node?.membership?.cluster.view;
    for (const [slot, { grant, id, epoch }] of this.claims) {
      if (grant.machine !== name || view === undefined) continue;
      if (!view.slots.isMine(slot)) this.claims.delete(slot);
      else if (event.kind === 'Received' && event.packet.body.kind === 'gossip' && epoch > view.me.configEpoch) {
        const { senderId, primaryId, currentEpoch, configEpoch, slots } = event.packet.sender;
        const isClaim = senderId === id && primaryId === '' && configEpoch === epoch && hasSlot(slots, slot);
        // A packet that is stale, or that answers a ping to another node, is not an answer of the target.
        const target = view.table.get(id);
        if (isClaim && currentEpoch === target?.heardEpoch && target.configEpoch >= epoch)
          this.sim.violate('51: the source yields to the claim', `${name} keeps slot ${slot} against epoch ${epoch}`);
      }
    }
  }

  private noteGrant({ name, instanceCount }: Machine, ranges: readonly SlotRange[]): void {
    for (const slot of slotsOf(ranges)) this.grants.set(slot, { machine: name, instance: instanceCount });
  }

  /** A source holds the slot's commands after its grant, but not after a restart. */
  private excuseForgottenGrant(key: Key): void {
    const grant = this.grants.get(key.slot);
    if (grant === undefined) return;
    for (const write of key.writes)
      if (write.served?.machine === grant.machine && write.served.instance > grant.instance)
        write.excuse ??= 'forgotten-grant';
  }

  private handOver(key: Key, target: Machine, node: Node): void {
    const { sim } = this;
    this.excuseForgottenGrant(key);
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
    for (const write of writes) placeImport(write, target, sim.clock.now);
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
