/**
 * The CLUSTER subcommands that assign and migrate slots.
 *
 *   source: SETSLOT s MIGRATING target   …keys move…   SETSLOT s NODE target   releases the slot
 *   target: SETSLOT s IMPORTING source   …keys move…   SETSLOT s NODE target   takes it, bumps its epoch, broadcasts
 *
 * The target's new config epoch makes its claim win on every node. The target syncs its claim to disk before it replies
 * or announces it. Releasing a slot and the migrating and importing states are written without waiting for the sync: a
 * source that loses them in a power failure is corrected by the target's newer claim. Under the Redis profiles, the
 * slot then stays migrating until the operator closes it.
 */

import type { ClusterState } from '../cluster-state.js';
import { bumpEpochWithoutConsensus } from '../epochs.js';
import { announceImport } from '../import-claims.js';
import { becomeReplicaOf } from '../members/roles.js';
import type { Node, NodeId } from '../node-table.js';
import { forgetUnclaimedImports, recordUnclaimedImport } from '../lost-slots.js';
import { holdsUpdates, recordImport } from '../recent-imports.js';
import { logIfEmptied } from '../slot-claims.js';
import type { StepContext } from '../step.js';
import {
  ACCEPTED,
  type AdminCommand,
  type AdminReply,
  type AdminRefusal,
  refuse,
  type SetSlotAction,
} from './admin-command.js';

export function judgeAddSlots(state: ClusterState, slots: readonly number[]): AdminRefusal | null {
  return firstRefusal(slots, (slot) => {
    const owner = state.ownerOf(slot);
    return owner && { why: 'slot-busy', slot, ownerId: owner.id };
  });
}

export function addSlots(state: ClusterState, slots: readonly number[], ctx: StepContext): AdminReply {
  const refusal = judgeAddSlots(state, slots);
  if (refusal) return refuse(refusal);
  for (const slot of slots) {
    state.moves.import(slot, null); // we own the slot now
    state.assignSlot(slot, state.me);
  }
  ctx.saveDurably('slots were added');
  return done(state);
}

export function deleteSlots(state: ClusterState, slots: readonly number[], ctx: StepContext): AdminReply {
  const refusal = firstRefusal(slots, (slot) => (state.ownerOf(slot) ? null : { why: 'slot-unassigned', slot }));
  if (refusal) return refuse(refusal);
  for (const slot of slots) {
    state.moves.import(slot, null);
    state.slots.assign(slot, null);
    state.abandoned.delete(slot);
  }
  ctx.save('slots were deleted');
  return done(state);
}

/**
 * Returns the refusal for the first slot that cannot be changed or is listed twice, or null. Such a slot fails the
 * whole command, so this runs before any change is made.
 */
function firstRefusal(slots: readonly number[], judge: (slot: number) => AdminRefusal | null): AdminRefusal | null {
  const seen = new Set<number>();
  for (const slot of slots) {
    const refusal = judge(slot);
    if (refusal) return refusal;
    if (seen.has(slot)) return { why: 'slot-repeated', slot };
    seen.add(slot);
  }
  return null;
}

export function flushSlots(state: ClusterState, holdsKeys: boolean, ctx: StepContext): AdminReply {
  if (holdsKeys) return refuse({ why: 'flush-with-keys' });
  state.unassignSlots(state.me);
  ctx.save('slots were flushed');
  return done(state);
}

export function setSlot(
  state: ClusterState,
  { slot, move, how }: Extract<AdminCommand, { name: 'SETSLOT' }>,
  ctx: StepContext,
): AdminReply {
  const refusal = judgeSetSlot(state, slot, move, how === 'from-primary');
  if (refusal) return refuse(refusal);
  if (how === 'dry-run') return ACCEPTED;
  const before = slotState(state, slot);
  if (move.to !== 'node') forgetUnclaimedImports(state, slot);
  if (move.to === 'stable') state.moves.close(slot);
  else if (move.to === 'migrating') state.moves.migrate(slot, move.nodeId);
  else if (move.to === 'importing') beginImport(state, slot, state.table.get(move.nodeId)!);
  else if (state.me.role === 'replica') assignOnReplica(state, slot, state.table.get(move.nodeId)!, ctx);
  else assignTo(state, slot, state.table.get(move.nodeId)!, move.keysInSlot, ctx);
  if (slotState(state, slot) === before) return ACCEPTED; // nothing to save if gossip already made the change
  // These profiles delete the keys of another node's slots at startup, unless the slot is importing.
  if (move.to === 'importing' && state.profile.shardIds && how !== 'from-primary') ctx.saveAndConfirm('a slot was set');
  else ctx.save('a slot was set');
  return move.to === 'node' ? done(state) : ACCEPTED;
}

/** Serializes a slot's owner and migration state, so that the caller can detect a change by comparing strings. */
function slotState({ slots, moves, abandoned }: ClusterState, slot: number): string {
  return `${slots.ownerOf(slot)} ${moves.migratingTo(slot)} ${moves.importingFrom(slot)} ${abandoned.has(slot)}`;
}

/** A replica skips the checks of ownership, because its view of the slots may lag behind its primary's. */
function judgeSetSlot(
  state: ClusterState,
  slot: number,
  move: SetSlotAction,
  fromPrimary: boolean,
): AdminRefusal | null {
  if (state.me.role === 'replica' && !fromPrimary) return { why: 'setslot-on-replica' };
  if (move.to === 'stable') return null;
  const mine = state.slots.ownerOf(slot) === state.me.id;
  if (move.to === 'migrating' && !mine && !fromPrimary) return { why: 'not-slot-owner', slot };
  if (move.to === 'importing' && mine) return { why: 'already-slot-owner', slot };
  const node = state.table.get(move.nodeId);
  if (!node) return { why: move.to === 'node' ? 'node-unknown' : 'node-not-heard-of', nodeId: move.nodeId };
  if (move.to !== 'node' && node === state.me && state.profile.replicatedSetSlot) return { why: 'target-is-myself' };
  if (node.role === 'replica') return { why: 'target-not-primary' };
  const keepsKeys = move.to === 'node' && mine && node !== state.me && move.keysInSlot > 0;
  return keepsKeys ? { why: 'slot-holds-keys', slot } : null;
}

function assignTo(state: ClusterState, slot: number, node: Node, keysInSlot: number, ctx: StepContext): void {
  const { me } = state;
  const wasMine = state.slots.ownerOf(slot) === me.id;
  if (keysInSlot === 0) state.moves.migrate(slot, null);
  state.assignSlot(slot, node);
  if (wasMine && node !== me) followIfEmpty(state, me, node, ctx);
  // The reply lets the source release the slot. If we then lost our claim, each node would redirect to the other.
  // A repeated command waits too, because the fsync of the first may be pending.
  if (node === me) ctx.saveAndConfirm('a slot was assigned to me');
  const sourceId = state.moves.importingFrom(slot);
  if (node === me && sourceId !== null) finishImport(state, slot, sourceId, ctx);
}

function assignOnReplica(state: ClusterState, slot: number, node: Node, ctx: StepContext): void {
  const primary = state.table.shardPrimary();
  const wasOurs = state.slots.ownerOf(slot) === primary.id;
  state.moves.migrate(slot, null);
  if (node !== primary) forgetUnclaimedImports(state, slot);
  else if (!wasOurs && state.moves.importingFrom(slot) !== null) recordUnclaimedImport(state, slot);
  if (node === primary) state.moves.import(slot, null);
  state.assignSlot(slot, node);
  if (wasOurs && node !== primary) followIfEmpty(state, primary, node, ctx);
}

/** A shard that has given away its last slot follows the slot's new owner. */
function followIfEmpty(state: ClusterState, shardPrimary: Node, owner: Node, ctx: StepContext): void {
  if (state.slotCount(shardPrimary) > 0) return;
  if (!state.options.allowReplicaMigration) return logIfEmptied(state, owner, ctx);
  ctx.log('warning', `Becoming a replica of ${owner.id}, which took the last slot`);
  becomeReplicaOf(state, owner, 'none', ctx);
}

function beginImport(state: ClusterState, slot: number, source: Node): void {
  state.moves.import(slot, source.id);
  source.pingCountAtImport = source.pingCount;
}

/**
 * Takes the importing slots that their source has stopped claiming, as Valkey does. The source has had SETSLOT NODE but
 * this node has not, so nobody would serve them.
 *
 * A heartbeat from before the source got a slot lacks that slot too. The source must therefore have answered a ping
 * that was sent after the import began.
 */
export function takeReleasedImports(state: ClusterState, source: Node, ctx: StepContext): void {
  if (state.me.role !== 'primary' || source.answeredPing <= source.pingCountAtImport) return;
  // After a restart or a stall, a replica may have replaced this node. A new epoch would take the shard back from it.
  if (holdsUpdates(state, ctx.now) || state.doubt !== null) return;
  for (const slot of [...state.abandoned]) {
    if (state.moves.importingFrom(slot) !== source.id || state.ownerOf(slot) !== source) continue;
    if (state.successors.has(slot)) continue; // a third node has the slot and its keys
    ctx.log('notice', `The import of slot ${slot} ends, because node ${source.id} has released it.`);
    assignTo(state, slot, state.me, 0, ctx);
    state.healthIsStale = true;
  }
}

function finishImport(state: ClusterState, slot: number, sourceId: NodeId, ctx: StepContext): void {
  recordImport(state, slot, sourceId);
  const isNewEpoch = bumpEpochWithoutConsensus(state, ctx);
  if (isNewEpoch) ctx.log('warning', `Raised the config epoch, so that the claim to imported slot ${slot} wins`);
  state.moves.import(slot, null);
  announceImport(state, sourceId, isNewEpoch, ctx);
}

function done(state: ClusterState): AdminReply {
  state.healthIsStale = true;
  return ACCEPTED;
}
