/**
 * Handles role changes between primary and replica, both for this node and for other nodes.
 *
 * Gossip entries never change a known node's role. Only a heartbeat from that node or an UPDATE message about it does.
 */

import type { ClusterState } from '../cluster-state.js';
import { endManualFailover } from '../failover/manual-failover.js';
import { sendPongs } from '../heartbeat.js';
import { forgetUnclaimedImports } from '../lost-slots.js';
import type { Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import { forgetHeldUpdates, forgetImportsFrom } from '../recent-imports.js';
import type { StepContext } from '../step.js';

/** Records that a node is now a primary. */
export function becomePrimary(state: ClusterState, node: Node, ctx: StepContext): void {
  if (node.role === 'primary') return;
  state.table.setPrimaryOf(node, null);
  node.primarySince = ctx.now;
  state.healthIsStale = true;
  ctx.save('a node became primary');
}

/**
 * Makes this node a replica of `primary` and releases its slots (Redis' `clusterSetMaster`). `data` describes our data
 * until the first sync: `of-shard` if the new primary replaced us or our previous primary.
 */
export function becomeReplicaOf(state: ClusterState, primary: Node, data: 'of-shard' | 'none', ctx: StepContext): void {
  const { me } = state;
  if (primary === me) throw new Error('a node cannot replicate itself');
  state.unassignSlots(me); // usually none are left, unless an operator assigned slots to a replica
  if (me.role === 'primary') state.dataEpoch = me.configEpoch;
  else if (state.syncedWith !== null) state.dataEpoch = state.table.primaryOf(me)?.configEpoch ?? Infinity;
  state.emptiedEpoch = 0;
  forgetHeldUpdates(state);
  const keepsOpenSlots = state.profile.replicatedSetSlot && data === 'of-shard';
  if (!keepsOpenSlots && (me.role === 'primary' || state.profile.replicatedSetSlot)) state.moves.closeAll();
  // The new primary may have completed an import while this node was away.
  for (const { slot } of state.moves.imports())
    if (keepsOpenSlots && [state.ownerOf(slot), state.successorOf(slot)].includes(primary))
      state.moves.import(slot, null);
  if (data === 'none') forgetUnclaimedImports(state);
  if (me.role === 'primary') state.demotedAt = ctx.now;
  state.table.setPrimaryOf(me, primary);
  state.election = null;
  state.promotion = null;
  state.rescue = null;
  state.syncedWith = null;
  state.subReplicaAt = NEVER;
  state.data = state.data === 'none' ? 'none' : data;
  if (data === 'none') state.inheritance = 'none';
  state.healthIsStale = true;
  ctx.saveDurably('my primary changed');
  followPrimary(state, primary, ctx);
  if (state.rules.broadcastsNewPrimary) sendPongs(state, state.table.members(), ctx);
  endManualFailover(state, ctx); // last, so that paused clients resume only after the role change
}

/** Tells the replication module to replicate from `primary`. Called again whenever the primary's address changes. */
export function followPrimary(state: ClusterState, primary: Node, ctx: StepContext): void {
  const { ip, port } = primary.address;
  state.following = { id: primary.id, ip, port };
  ctx.emit({ kind: 'RoleChanged', role: 'replica', primary: { id: primary.id, ip, port } });
}

/** Starts replication as soon as our primary's address is known, for example after a restart. */
export function followWhenPossible(state: ClusterState, ctx: StepContext): void {
  const primary = state.me.role === 'replica' ? state.table.primaryOf(state.me) : null;
  if (!primary || state.following !== null || primary.noAddress || primary.address.ip === '') return;
  followPrimary(state, primary, ctx);
}

/** Updates a node's role from its heartbeat. If a primary has become a replica, its slots are unassigned. */
export function onRoleChange(state: ClusterState, sender: Node, primaryId: NodeId | '', ctx: StepContext): void {
  if (primaryId === '') return becomePrimary(state, sender, ctx);
  if (sender.role !== 'replica') {
    state.unassignSlots(sender);
    sender.role = 'replica';
    sender.demotionEpoch = sender.heardEpoch;
    sender.canBeOrphaned = false;
    state.healthIsStale = true;
    ctx.save('a node became replica');
  }
  const primary = state.table.get(primaryId);
  if (!primary || primary === sender || sender.primaryId === primaryId) return;
  state.table.setPrimaryOf(sender, primary);
  if (primary === state.me) forgetImportsFrom(state, sender);
  ctx.save('a replica changed its primary');
}

/** Makes this node a replica of the node that has replaced our shard's primary. */
export function followWinner(state: ClusterState, winner: Node, ctx: StepContext): void {
  ctx.log('warning', `Becoming a replica of ${winner.id}, which took the last slot`);
  becomeReplicaOf(state, winner, winner.formerPrimaryId === state.table.shardPrimary().id ? 'of-shard' : 'none', ctx);
}
