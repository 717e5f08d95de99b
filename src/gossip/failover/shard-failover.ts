/**
 * Valkey's ways of recognizing a failover from shard IDs and roles. Redis 7.0 has none of them: it learns of a failover
 * only from the winner's slot claim (slot-claims.ts). The profile decides which of these rules apply.
 */

import { hasSlot } from '../../slots/slot-set.js';
import type { Sender } from '../bus/packet-codec.js';
import type { ClusterState } from '../cluster-state.js';
import { becomePrimary, followWinner } from '../members/roles.js';
import type { Node } from '../node-table.js';
import type { StepContext } from '../step.js';

/**
 * Handles a primary that announces itself as a replica of one of its own replicas. That replica has replaced it, so it
 * gets the slots now. Otherwise they would be unassigned, and the cluster down, until the winner's own packet arrives.
 */
export function inferFailover(state: ClusterState, old: Node, header: Sender, ctx: StepContext): void {
  const winner = state.table.get(header.primaryId);
  const epoch = header.configEpoch;
  if (old.role !== 'primary' || winner === null || winner === state.me || winner.primaryId !== old.id) return;
  if (epoch < Math.max(winner.configEpoch, old.configEpoch)) return; // the packet predates an earlier failover
  const slots = state.slots.slotsOf(old.id);
  becomePrimary(state, winner, ctx);
  winner.configEpoch = epoch;
  winner.fullClaimEpoch = old.fullClaimEpoch;
  for (const slot of slots) {
    state.assignSlot(slot, winner);
    if (!hasSlot(header.slots, slot)) state.abandoned.add(slot);
  }
  ctx.saveDurably('a newer config epoch');
  const loss = `node ${old.id} lost ${slots.length} slot(s) and failed over to node ${winner.id}`;
  ctx.log('notice', `A failover occurred in shard ${state.shardIdOf(winner)}; ${loss} with a config epoch of ${epoch}`);
  redirectOpenSlots(state, old, winner, ctx);
}

function redirectOpenSlots(state: ClusterState, old: Node, winner: Node, ctx: StepContext): void {
  const imports = state.moves.imports().filter((move) => move.with === old.id);
  const migrations = state.moves.migrations().filter((move) => move.with === old.id);
  state.moves.rename(old.id, winner.id);
  const to = `to node ${winner.id} in shard ${state.shardIdOf(winner)}.`;
  for (const { slot } of imports)
    ctx.log('verbose', `Failover occurred in migration source. Update importing source for slot ${slot} ${to}`);
  for (const { slot } of migrations)
    ctx.log('verbose', `Failover occurred in migration target. Slot ${slot} is now being migrated ${to}`);
  const logTotal = (side: string, mode: string, { length }: readonly unknown[]): void => {
    const change = `Update ${mode} ${side} of ${length} slot(s) ${to}`;
    if (length > 0) ctx.log('notice', `A failover occurred in migration ${side}. ${change}`);
  };
  logTotal('source', 'importing', imports);
  logTotal('target', 'migrating', migrations);
}

/** Points our open slots at the replica that has replaced the node on their other side. */
export function followFailover(state: ClusterState, claimant: Node, epoch: number, ctx: StepContext): void {
  const replaced = claimant.formerPrimaryId === null ? null : state.table.get(claimant.formerPrimaryId);
  if (replaced === null || state.moves.isEmpty || epoch <= replaced.configEpoch) return;
  if (state.shardIdOf(replaced) !== state.shardIdOf(claimant)) return;
  const imports = state.moves.imports().filter((move) => move.with === replaced.id);
  for (const { slot } of imports) if (state.ownerOf(slot) === replaced) state.assignSlot(slot, claimant);
  redirectOpenSlots(state, replaced, claimant, ctx);
  ctx.save('the other side of an open slot failed over');
}

/** Returns true if the profile identifies failovers by shard ID, and the node is a second primary in our shard. */
export function isRivalInShard(state: ClusterState, node: Node): boolean {
  if (!state.profile.shardFailovers || node.role !== 'primary' || node === state.table.shardPrimary()) return false;
  return state.shardIdOf(node) === state.shardIdOf(state.me);
}

/** Returns true if our shard's primary has no slots, and the node has replaced it. Slots decide a tie of epochs. */
export function isSupersededBy(state: ClusterState, node: Node): boolean {
  const shardPrimary = state.table.shardPrimary();
  if (!isRivalInShard(state, node) || state.slotCount(shardPrimary) > 0) return false;
  return (node.configEpoch - shardPrimary.configEpoch || state.slotCount(node)) > 0;
}

/**
 * Handles the failovers that no claim reveals: the shard has no slots, its last slots have gone to another shard, or
 * the winner's claim has arrived before its shard ID.
 */
export function followIfSuperseded(state: ClusterState, node: Node, ctx: StepContext): void {
  if (isSupersededBy(state, node)) followWinner(state, node, ctx);
}
