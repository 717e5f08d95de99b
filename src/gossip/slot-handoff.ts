/**
 * The cluster core's part in an atomic slot migration (slots/atomic/): claiming the slots, and finding out what other
 * nodes know about the claim.
 *
 * A probe is a PING to every node. A node that has answered it has seen our configuration as of the probe, and we have
 * seen that node's configuration as of a later time.
 */

import { hasSlot, type SlotRange } from '../slots/slot-set.js';
import type { ClusterState } from './cluster-state.js';
import { bumpEpochWithoutConsensus, highestEpoch, takeNextEpoch } from './epochs.js';
import { ping, updatePacket } from './heartbeat.js';
import { sendTo } from './members/links.js';
import type { Node, NodeId } from './node-table.js';
import { forgetImports } from './recent-imports.js';
import type { StepContext } from './step.js';

export type Handoff =
  | { step: 'grant'; ranges: readonly SlotRange[] } // expect the target's claim of these slots
  | { step: 'claim'; ranges: readonly SlotRange[] } // take these slots with a new config epoch, and probe
  | { step: 'probe' }
  | { step: 'relay'; targetId: NodeId } // tell all nodes of the target's claim
  | { step: 'fence' }; // outrank a claim that an unreachable target may have saved but never announced

/** The number of pings that had been sent to each node before a probe. */
export type Probe = ReadonlyMap<NodeId, number>;

/**
 * A target's claim uses the epoch after the highest one that it knows. It may know one that has not reached us, and a
 * collision may raise it once more.
 */
const FENCE_EPOCHS = 3;

export function runHandoff(state: ClusterState, handoff: Handoff, ctx: StepContext): void {
  if (handoff.step === 'grant') return forgetImports(state, handoff.ranges);
  if (handoff.step === 'relay') return relayClaim(state, handoff.targetId, ctx);
  if (handoff.step === 'claim') {
    takeClaimEpoch(state, ctx);
    for (const { from, to } of handoff.ranges)
      for (let slot = from; slot <= to; slot++) state.assignSlot(slot, state.me);
    state.healthIsStale = true;
    ctx.saveDurably('slots were imported');
  } else if (handoff.step === 'fence') {
    state.me.configEpoch = state.currentEpoch = highestEpoch(state) + FENCE_EPOCHS;
    ctx.log('warning', `New configEpoch set to ${state.me.configEpoch}`);
    ctx.saveDurably('the claim of a failed target was fenced');
  }
  for (const node of state.table.members()) ping(state, node, ctx);
}

/**
 * The real servers keep a config epoch that is already the highest, but then the other nodes would ignore the UPDATE of
 * `relayClaim`. We keep it only until a majority has reached it. Otherwise a series of claims in a minority partition
 * would raise it above a fence.
 */
function takeClaimEpoch(state: ClusterState, ctx: StepContext): void {
  const { me } = state;
  const informed = state.voters().filter((node) => node === me || node.heardEpoch >= me.configEpoch);
  if (informed.length >= state.quorum()) takeNextEpoch(state, ctx);
  else bumpEpochWithoutConsensus(state, ctx);
}

/**
 * The target may reach no other node than the source. A replica of the source that is elected without knowing the claim
 * would take the slots back, although it has deleted their keys. The fsync lets the UPDATE leave before that deletion.
 */
function relayClaim(state: ClusterState, targetId: NodeId, ctx: StepContext): void {
  const target = state.table.get(targetId);
  if (target === null) return;
  ctx.emit({ kind: 'Fsync' });
  const others = state.table.members().filter((node) => node !== target);
  sendTo(state, others, updatePacket(state, target), ctx);
}

/** A restarted node hears from the reachable nodes within this time. */
const REJOIN_MS = 2000;

/**
 * Returns true while a restarted or replaced node may still hold a claim that the source has fenced. It must not
 * resolve an epoch collision yet, because its new epoch would outrank the fence.
 */
export function mayHoldFencedClaim(state: ClusterState, ctx: StepContext): boolean {
  if (state.profile.slotMigration === null) return false;
  return state.yieldProbe !== null || ctx.now - (state.startedAt ?? ctx.now) < REJOIN_MS;
}

/**
 * Called when a primary announces our config epoch. If a target fails before its claim is announced, its replica is
 * elected in the epoch of that claim. The election must win, so the target abandons the slots that the replica claims.
 *
 * The target keeps its epoch and the imported slots. Its claim may be on the way to the source, which will then delete
 * the keys, so only a higher epoch may take them from the target.
 *
 * A node is elected only in an epoch after its demotion. Any other claim is a delayed packet from its time as a
 * primary, perhaps from just before it yielded to us. If we yielded too, the two nodes would replicate each other.
 */
export function yieldToPromotedReplica(state: ClusterState, sender: Node, slots: Uint8Array): void {
  const { me } = state;
  if (state.profile.slotMigration === null || sender.role !== 'replica' || sender.primaryId !== me.id) return;
  if (me.configEpoch <= sender.demotionEpoch) return;
  const contested = state.slots.slotsOf(me.id).filter((slot) => hasSlot(slots, slot));
  for (const slot of contested) state.abandoned.add(slot);
  if (contested.length > 0) state.yieldProbe = beginProbe(state);
}

/** A node that has yielded knows of any fence once every working slot owner has answered it. */
export function endYield(state: ClusterState): void {
  const { me, yieldProbe } = state;
  if (
    yieldProbe !== null &&
    state.voters().every((node) => node === me || node.health === 'failed' || hasAnswered(state, yieldProbe, node.id))
  )
    state.yieldProbe = null;
}

/** Call before the step that sends the probe. */
export function beginProbe(state: Readonly<ClusterState>): Probe {
  return new Map(state.table.members().map((node) => [node.id, node.pingCount]));
}

export function hasAnswered(state: Readonly<ClusterState>, probe: Probe, id: NodeId): boolean {
  return (state.table.get(id)?.answeredPing ?? 0) > (probe.get(id) ?? 0);
}

/** Returns true if a majority of the primaries with slots, including this node, has answered. */
export function hasQuorum(state: Readonly<ClusterState>, probe: Probe): boolean {
  const answers = state.voters().filter((node) => node === state.me || hasAnswered(state, probe, node.id));
  return answers.length >= state.quorum();
}
