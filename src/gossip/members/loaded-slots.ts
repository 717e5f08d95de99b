/**
 * Reconciles the keys loaded from disk with the slot assignment in nodes.conf (Redis' `verifyClusterConfigWithData`).
 *
 *   the key's slot is ours or importing ──▶ no change
 *   the slot is unassigned              ──▶ assign it to this node
 *   another node owns the slot          ──▶ set it to importing: no key is deleted, and redis-cli reports the slot
 *
 * The profiles with atomic slot migration delete the keys in the last case, as their servers do, but save them to a
 * file first. Replicas skip this check, because their data comes from the primary.
 */

import { bitmapOf, formatRanges, rangesIn } from '../../slots/slot-set.js';
import type { ClusterState } from '../cluster-state.js';
import type { NodeId } from '../node-table.js';
import type { StepContext } from '../step.js';

export interface SlotRecord {
  ownerOf(slot: number): NodeId | null;
  importingFrom(slot: number): NodeId | null;
}

export interface Adoption {
  take: number[];
  import: { slot: number; from: NodeId }[];
}

/** Decides, for each slot that has keys, whether to assign it to this node or set it to importing. */
export function reconcile(populatedSlots: readonly number[], myId: NodeId, record: SlotRecord): Adoption {
  const adoption: Adoption = { take: [], import: [] };
  for (const slot of populatedSlots) {
    const owner = record.ownerOf(slot);
    if (owner === myId || record.importingFrom(slot) !== null) continue;
    if (owner === null) adoption.take.push(slot);
    else adoption.import.push({ slot, from: owner });
  }
  return adoption;
}

export function adoptLoadedSlots(state: ClusterState, populatedSlots: readonly number[], ctx: StepContext): void {
  if (state.me.role === 'replica' || state.durable !== null) return;
  const { slots, moves, me } = state;
  const adoption = reconcile(populatedSlots, me.id, {
    ownerOf: (slot) => slots.ownerOf(slot),
    importingFrom: (slot) => moves.importingFrom(slot),
  });
  for (const slot of adoption.take) {
    ctx.log('warning', `Claiming slot ${slot}: it has no owner, and the loaded data has keys in it.`);
    state.assignSlot(slot, me);
  }
  const deletes = state.profile.slotMigration !== null;
  if (deletes && adoption.import.length > 0) {
    const foreign = adoption.import.splice(0).map(({ slot }) => slot);
    const ranges = formatRanges(rangesIn(bitmapOf(foreign)));
    ctx.log('warning', `I have keys for slots that are assigned to another node. Deleting the keys in: ${ranges}`);
    ctx.emit({ kind: 'SlotsLost', slots: foreign, needsBackup: true });
  }
  for (const { slot, from } of adoption.import) {
    const message = `The loaded data has keys in slot ${slot}, which another node owns.`;
    ctx.log('warning', `${message} The slot is marked as importing.`);
    moves.import(slot, from);
  }
  if (adoption.take.length + adoption.import.length === 0) return;
  state.healthIsStale = true;
  ctx.saveDurably('loaded keys need slots');
}
