/**
 * Role changes, of other nodes and of this one.
 *
 * Gossip never changes the role of a known node. Only its own heartbeat or an UPDATE about it does.
 */

import type { ClusterState } from '../cluster-state.js';
import { endManualFailover } from '../failover/manual-failover.js';
import type { Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { Turn } from '../turn.js';

/** Records that a node is now a primary. */
export function becomePrimary(state: ClusterState, node: Node, turn: Turn): void {
  if (node.role === 'primary') return;
  state.table.setPrimaryOf(node, null);
  node.primarySince = turn.now;
  state.healthIsStale = true;
  turn.save('a node became primary');
}

/**
 * Makes this node a replica of `primary` and releases its slots (Redis' `clusterSetMaster`). `data` describes our data
 * until the first sync: `of-shard` if the new primary replaced us or our previous primary.
 */
export function becomeReplicaOf(state: ClusterState, primary: Node, data: 'of-shard' | 'none', turn: Turn): void {
  const { me } = state;
  if (primary === me) throw new Error('a node cannot replicate itself');
  state.takeSlots(me); // usually none are left, unless an operator assigned slots to a replica
  if (me.role === 'primary') state.dataEpoch = me.configEpoch;
  else if (state.syncedWith !== null) state.dataEpoch = state.table.primaryOf(me)?.configEpoch ?? Infinity;
  state.emptiedEpoch = 0;
  if (me.role === 'primary') {
    state.moves.closeAll();
    state.ledUntil = turn.now;
  }
  state.table.setPrimaryOf(me, primary);
  state.election = null;
  state.rescue = null;
  state.stall = null;
  state.syncedWith = null;
  state.subReplicaAt = NEVER;
  state.data = state.data === 'none' ? 'none' : data;
  state.healthIsStale = true;
  turn.saveDurably('my primary changed');
  followPrimary(state, primary, turn);
  endManualFailover(state, turn); // last, so that clients resume on a node that is already a replica
}

/** Points replication at a primary. Called again whenever that primary's address changes. */
export function followPrimary(state: ClusterState, primary: Node, turn: Turn): void {
  const { ip, port } = primary.address;
  state.following = { id: primary.id, ip, port };
  turn.emit({ kind: 'RoleChanged', role: 'replica', primary: { id: primary.id, ip, port } });
}

/** Starts replication as soon as our primary's address is known, for example after a restart. */
export function followWhenPossible(state: ClusterState, turn: Turn): void {
  const primary = state.me.role === 'replica' ? state.table.primaryOf(state.me) : null;
  if (!primary || state.following !== null || primary.noAddress || primary.address.ip === '') return;
  followPrimary(state, primary, turn);
}

/** Applies the role in a sender's heartbeat. A primary that became a replica loses its slots. */
export function onRoleChange(state: ClusterState, sender: Node, primaryId: NodeId | '', turn: Turn): void {
  if (primaryId === '') return becomePrimary(state, sender, turn);
  if (sender.role !== 'replica') {
    state.takeSlots(sender);
    sender.role = 'replica';
    sender.canBeOrphaned = false;
    state.healthIsStale = true;
    turn.save('a node became replica');
  }
  const primary = state.table.get(primaryId);
  if (!primary || primary === sender || sender.primaryId === primaryId) return;
  state.table.setPrimaryOf(sender, primary);
  turn.save('a replica changed its primary');
}
