/**
 * What a replica remembers about slots that are leaving or joining its shard, so that its promotion neither brings old
 * keys back nor deletes their only copies. This is sextet's addition, for the profiles that migrate slots atomically or
 * replicate SETSLOT.
 *
 * Only this file changes these fields of the state. A promotion uses and clears both (`dropLostSlots`).
 *
 *   undeletedSlots     set when our primary loses a slot; cleared once the deletion of its keys has been replicated
 *   unclaimedImports   set when a replicated SETSLOT NODE ends an import; cleared by our primary's claim, by another
 *                      SETSLOT, or when this node changes its shard
 */

import { hasSlot } from '../slots/slot-set.js';
import type { Sender } from './bus/packet-codec.js';
import type { ClusterState } from './cluster-state.js';
import type { Millis } from './node-table.js';
import type { StepContext } from './step.js';

/** The offset in a heartbeat is from the sender's last tick, so just after a loss it may predate the deletion. */
const DELETION_MS = 1000;

export function recordLoss(state: ClusterState, slot: number, now: Millis): void {
  if (state.profile.slotMigration !== null) state.undeletedSlots.set(slot, now);
}

export function forgetLosses(state: ClusterState, emptySlots: readonly number[]): void {
  for (const slot of emptySlots) state.undeletedSlots.delete(slot);
}

/**
 * Called with a heartbeat of our primary. A replica that has caught up has applied the deletion of the slots that the
 * primary no longer claims. Any keys in them have come back by MIGRATE, and may be the only copies.
 */
export function confirmDeletions(state: ClusterState, { replOffset, slots }: Sender, ctx: StepContext): void {
  if (state.data !== 'synced' || state.me.replOffset < replOffset) return;
  for (const [slot, lostAt] of state.undeletedSlots)
    if (ctx.now - lostAt > DELETION_MS && !hasSlot(slots, slot)) state.undeletedSlots.delete(slot);
}

export function recordUnclaimedImport(state: ClusterState, slot: number): void {
  state.unclaimedImports.add(slot);
}

/** Forgets the import of one slot, or of all. */
export function forgetUnclaimedImports(state: ClusterState, slot?: number): void {
  if (slot === undefined) state.unclaimedImports.clear();
  else state.unclaimedImports.delete(slot);
}

/** Called with the slots that our primary claims. */
export function confirmImports(state: ClusterState, slots: Uint8Array): void {
  for (const slot of state.unclaimedImports) if (hasSlot(slots, slot)) state.unclaimedImports.delete(slot);
}

/**
 * Called on a promoted replica. If its primary failed right after handing off slots, their keys have not been deleted.
 * The same holds if this node lagged or was loading a snapshot. Keys that have come back since belong to an import.
 * So do those of an import that the primary never claimed, which is opened again.
 */
export function dropLostSlots(state: ClusterState, ctx: StepContext): void {
  for (const slot of state.unclaimedImports) {
    const owner = state.ownerOf(slot);
    if (owner !== null && owner !== state.me) state.moves.import(slot, owner.id);
  }
  state.unclaimedImports.clear();
  const slots = [...state.undeletedSlots.keys()].filter(
    (slot) => !state.slots.isMine(slot) && state.moves.importingFrom(slot) === null,
  );
  state.undeletedSlots.clear();
  if (slots.length > 0) ctx.emit({ kind: 'SlotsLost', slots });
}
