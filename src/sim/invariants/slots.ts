/**
 * Invariants 9 and 14: when a slot may change its owner in a node's view, and what happens to its keys.
 *
 * The valid reasons are: the slot is unclaimed, the new owner has a higher config epoch, an admin command assigns it,
 * this node is promoted, or the old owner was forgotten or became a replica.
 */
import type { Effect, Event } from '../../gossip/step.js';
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
  if (to === before.myId) return isPromotion(step) ? null : 'although this node was not promoted';
  if (from === null || before.abandoned.has(slot)) return null;
  if (before.importing.has(slot)) return 'although this node is importing it';
  if (ownerStepsDown(step, from)) return null;
  const mine = before.nodes.get(from)?.configEpoch ?? 0;
  const theirs = claimedEpoch(step, to) ?? after.table.get(to)?.configEpoch ?? 0;
  return theirs > mine ? null : `although the claim has epoch ${theirs} and the owner has ${mine}`;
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

/** Invariant 14: a primary that loses a slot deletes all keys in that slot. */
export class LostSlotsWatcher implements Watcher {
  private readonly lost = new Map<Machine, readonly number[]>();

  constructor(private readonly sim: Simulation) {}

  stepped(machine: Machine, _event: Event, effects: readonly Effect[]): void {
    for (const effect of effects) if (effect.kind === 'SlotsLost') this.lost.set(machine, effect.slots);
  }

  ran(machine: Machine): void {
    const slots = this.lost.get(machine);
    if (slots === undefined) return;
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
