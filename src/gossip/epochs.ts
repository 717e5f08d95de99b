/**
 * Epochs, the logical clock of the cluster.
 *
 *   currentEpoch   per node: the highest epoch seen. Only an election, a collision or an operator increments it.
 *   configEpoch    per primary: the current epoch in which it won its slots. The claim with the higher one wins a slot.
 *
 * An election creates a config epoch with the agreement of a majority, so that epoch is unique. Finishing a slot
 * migration and CLUSTER FAILOVER TAKEOVER create one without agreement, so two primaries can collide. The node with the
 * smaller ID then takes a new epoch. The node with the greatest ID never does, so all config epochs end up distinct.
 *
 * All of that is Redis' protocol. Redis 7.0 lacks two rules that keep a node's new epoch apart from slots that it has
 * given up: `claimsKnownSlots` delays the epoch, and `fullClaimEpoch` keeps the older one for nodes.conf.
 */

import { containsSlots } from '../slots/slot-set.js';
import type { Sender } from './bus/packet-codec.js';
import type { ClusterState } from './cluster-state.js';
import type { Node } from './node-table.js';
import type { StepContext } from './step.js';

export function highestEpoch(state: ClusterState): number {
  return state.table.all().reduce((highest, node) => Math.max(highest, node.configEpoch), state.currentEpoch);
}

/**
 * Raises our current epoch and the sender's config epoch to the values in a packet header.
 *
 * A config epoch must not be paired with slots that the sender has given up. That claim would beat their new owner's,
 * and an UPDATE would make the owner drop its keys. The epoch of such a sender waits for its next heartbeat, which also
 * updates its role and slots.
 */
export function adoptEpochs(state: ClusterState, sender: Node, header: Sender, ctx: StepContext): void {
  state.currentEpoch = Math.max(state.currentEpoch, header.currentEpoch);
  if (header.configEpoch > sender.configEpoch && claimsKnownSlots(state, sender, header))
    adoptConfigEpoch(state, sender, header.configEpoch, ctx);
}

/** A replica claims no slots: its header has the slots and the config epoch of its primary. */
function claimsKnownSlots(state: ClusterState, sender: Node, header: Sender): boolean {
  if (state.slotCount(sender) === 0) return true;
  return header.primaryId === '' && containsSlots(header.slots, state.claimsOf(sender));
}

/** Call before the claim of this epoch is applied. */
export function adoptConfigEpoch(state: ClusterState, sender: Node, epoch: number, ctx: StepContext): void {
  if (!state.hasAbandonedSlots(sender)) sender.fullClaimEpoch = sender.configEpoch;
  if (epoch <= sender.configEpoch) return;
  sender.configEpoch = epoch;
  // A config epoch matters only for a node with slots. An fsync for every other node would slow down cluster creation.
  if (state.isVoter(sender)) ctx.saveDurably('a newer config epoch');
  else ctx.save('a newer config epoch');
}

/**
 * Assigns this node a new config epoch without an election (Redis' `clusterBumpConfigEpochWithoutConsensus`). Returns
 * false if our config epoch is already the highest.
 */
export function bumpEpochWithoutConsensus(state: ClusterState, ctx: StepContext): boolean {
  const { me } = state;
  if (me.configEpoch !== 0 && me.configEpoch === highestEpoch(state)) return false;
  takeNextEpoch(state, ctx);
  return true;
}

export function takeNextEpoch(state: ClusterState, ctx: StepContext): void {
  state.currentEpoch++;
  state.me.configEpoch = state.currentEpoch;
  ctx.saveAndConfirm('my config epoch was bumped');
  ctx.log('warning', `New configEpoch set to ${state.me.configEpoch}`);
}

/**
 * Returns true if both nodes are primaries with the same config epoch and `me` has the smaller ID, so `me` must bump
 * its epoch.
 */
export function mustBumpEpoch(me: Claimant, other: Claimant): boolean {
  const collide = me.role === 'primary' && other.role === 'primary' && me.configEpoch === other.configEpoch;
  return collide && me.id < other.id;
}

type Claimant = Pick<Node, 'id' | 'role' | 'configEpoch'>;

export function resolveCollision(state: ClusterState, sender: Node, ctx: StepContext): void {
  if (!(state.decisions.mustBumpEpoch ?? mustBumpEpoch)(state.me, sender)) return;
  state.currentEpoch++;
  state.me.configEpoch = state.currentEpoch;
  ctx.saveDurably('a config epoch collision');
  const message = `Node ${sender.id} has the same config epoch, so this node moves to ${state.me.configEpoch}`;
  ctx.log('verbose', message);
}
