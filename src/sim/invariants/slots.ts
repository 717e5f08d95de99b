/**
 * Invariants 9 and 14: when a slot may change its owner in a node's view, and what happens to its keys.
 *
 * The valid reasons are: the slot is unclaimed, the new owner has a higher config epoch, an admin command assigns it,
 * this node is promoted, or the old owner was forgotten or became a replica. An atomic migration ends with
 * the target's claim, and Valkey has two more rules for importing slots (`clusterUpdateSlotsConfigWith`).
 */
import type { Effect, Event } from '../../gossip/step.js';
import { hasSlot } from '../../slots/slot-set.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';
import { type CoreStep, isPromotion, packetOf, type SlotChange } from './core-step.js';

export function slotsMoveForAReason(step: CoreStep): string | null {
  if (step.event.kind === 'AdminCommand') return null;
  for (const change of step.changes) {
    const wrong = reasonAgainst(step, change);
    if (wrong !== null) return `slot ${change.slot}: ${change.from ?? 'nobody'} → ${change.to ?? 'nobody'}, ${wrong}`;
  }
  return null;
}

function reasonAgainst(step: CoreStep, { slot, from, to }: SlotChange): string | null {
  const { before, after } = step;
  if (to === null) return ownerStepsDown(step, from) ? null : 'although its owner is still a primary';
  if (to === before.myId)
    return isPromotion(step) || isImported(step, slot, from) ? null : 'although this node was not promoted';
  if (from === null || before.abandoned.has(slot)) return null;
  // In Valkey, an importing slot follows a failover of its source.
  if (before.importing.has(slot) && after.profile.server !== 'valkey') return 'although this node is importing it';
  if (ownerStepsDown(step, from) || (from === before.myId && yieldsToReplica(step))) return null;
  const mine = before.nodes.get(from)?.configEpoch ?? 0;
  const theirs = claimedEpoch(step, to) ?? after.table.get(to)?.configEpoch ?? 0;
  return theirs > mine ? null : `although the claim has epoch ${theirs} and the owner has ${mine}`;
}

/** True at the end of an atomic migration, and in Valkey if the source of an importing slot has released it. */
function isImported(step: CoreStep, slot: number, owner: string | null): boolean {
  const { event, before, after } = step;
  if (event.kind === 'Handoff' && event.handoff.step === 'claim')
    return event.handoff.ranges.some(({ from, to }) => from <= slot && slot <= to);
  const sender = packetOf(step)?.sender;
  if (after.profile.server !== 'valkey' || !before.importing.has(slot) || sender === undefined) return false;
  const isSource = sender.senderId === owner || before.nodes.get(sender.senderId)?.primaryId === owner;
  return isSource && !hasSlot(sender.slots, slot);
}

/**
 * True if this node's replica was promoted in this node's config epoch. With atomic slot migration, the replica wins
 * that tie, because the epoch may belong to a claim that was never announced. The real servers have no such rule.
 */
function yieldsToReplica(step: CoreStep): boolean {
  const { myId, nodes } = step.before;
  const sender = packetOf(step)?.sender;
  if (step.after.profile.slotMigration === null || sender?.primaryId !== '') return false;
  return nodes.get(sender.senderId)?.primaryId === myId && sender.configEpoch === nodes.get(myId)?.configEpoch;
}

/** True if the owner was forgotten or is now a replica. */
function ownerStepsDown({ before, after }: CoreStep, owner: string | null): boolean {
  if (owner === null) return true;
  const node = owner === before.myId ? after.me : after.table.get(owner);
  return node === null || node.role === 'replica';
}

function claimedEpoch(step: CoreStep, claimant: string): number | null {
  const packet = packetOf(step);
  if (packet?.type === 'UPDATE' && packet.body.nodeId === claimant) return packet.body.configEpoch;
  return packet?.sender.senderId === claimant ? packet.sender.configEpoch : null;
}

/** Invariant 14: a primary that loses a slot deletes all keys in that slot, as soon as it has loaded its files. */
export class LostSlotsWatcher implements Watcher {
  private readonly lost = new Map<Machine, readonly number[]>();

  constructor(private readonly sim: Simulation) {}

  stepped(machine: Machine, _event: Event, effects: readonly Effect[]): void {
    for (const effect of effects)
      if (effect.kind === 'SlotsLost') this.lost.set(machine, [...(this.lost.get(machine) ?? []), ...effect.slots]);
  }

  /** At startup, a node deletes keys only after it has saved them, which a full disk can prevent. */
  logged(machine: Machine, _level: unknown, text: string): void {
    if (machine.disk.lacksSpace && text.startsWith('Keeping these keys')) this.lost.delete(machine);
  }

  died(machine: Machine): void {
    this.lost.delete(machine);
  }

  ran(machine: Machine): void {
    const slots = this.lost.get(machine);
    if (slots === undefined || machine.node?.loading.progress !== null) return;
    this.lost.delete(machine);
    const view = machine.node?.membership?.cluster.view;
    if (machine.node === null || view === undefined || view.me.role !== 'primary') return;
    for (const slot of slots) {
      const count = view.slots.isMine(slot) ? 0 : machine.node.engine.database(0).keysInSlot(slot);
      if (count > 0)
        this.sim.violate('14: keys of a lost slot are deleted', `${machine.name} keeps ${count} keys of slot ${slot}`);
    }
  }
}
