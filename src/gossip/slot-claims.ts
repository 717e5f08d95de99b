/**
 * Resolves the slot claims in heartbeats and UPDATE messages. These are the rules of Redis 7.0
 * (`clusterUpdateSlotsConfigWith`):
 *
 *   claimed, and already owned by the claimant     →  confirmed
 *   claimed while we are importing it              →  the operator decides
 *   claimed, and unassigned                        →  the claim wins
 *   claimed, and no longer claimed by its owner    →  the claim wins
 *   claimed with a higher config epoch             →  the claim wins
 *   owned by the claimant, but no longer claimed   →  stays assigned until another node claims it
 *
 * A primary that loses its last slot has been replaced, and becomes a replica of the winner. So do its replicas. A
 * primary that loses only some slots deletes their keys. `isReplaced` has the exception for disabled replica migration.
 *
 * Redis 7.0 lacks the following rules, which a first reading can skip:
 *
 *   - During an import, a claim wins a slot that nobody else claims. Otherwise a newer claimant is recorded as the
 *     successor. Either keeps the slot covered when the source fails over.
 *   - A claim loses if we have just imported the slot from the claimant, and a restarted primary holds some UPDATE
 *     messages back (recent-imports.ts).
 *   - A replica's import is its primary's, so the primary's claim ends it. The claim can overtake the replicated
 *     SETSLOT NODE, and a replica that was promoted without either would leave the slot to the failed primary.
 *   - A replica remembers the slots that its primary has lost (lost-slots.ts).
 *   - `valkey-9` recognizes a failover by shard ID (failover/shard-failover.ts), and closes an open slot that has
 *     reached its target (`closeIfMoved`).
 */

import { countSlots, differingSlots, firstCommonSlot, hasSlot, SLOT_COUNT } from '../slots/slot-set.js';
import type { ClusterState, SlotUpdate } from './cluster-state.js';
import { adoptConfigEpoch } from './epochs.js';
import { followFailover, isRivalInShard } from './failover/shard-failover.js';
import { updatePacket } from './heartbeat.js';
import { recordLoss } from './lost-slots.js';
import { sendTo } from './members/links.js';
import { becomePrimary, followWinner } from './members/roles.js';
import { leaveSubReplica } from './members/sub-replica.js';
import type { Millis, Node, NodeId } from './node-table.js';
import { forgetHeldUpdates, holdsUpdates, holdUpdate, isJustImported, mayUndoImport } from './recent-imports.js';
import type { StepContext } from './step.js';

export type SlotVerdict = 'confirmed' | 'operator-decides' | 'wins' | 'loses';

export interface SlotInfo {
  owner: { id: NodeId; configEpoch: number } | null;
  abandoned: boolean; // the owner stopped claiming it
  importing: boolean; // we are importing it
  justImported: boolean; // we have just imported it from the claimant; see recent-imports.ts
}

/**
 * Decides whether a claim to a slot wins. If the config epochs are equal, the current owner keeps the slot. Otherwise
 * the two nodes would keep taking the slot from each other.
 */
export function judgeClaim(claimantId: NodeId, claimEpoch: number, slot: SlotInfo): SlotVerdict {
  if (slot.owner?.id === claimantId) return 'confirmed';
  if (slot.owner === null) return 'wins'; // even during an import, since the source has been replaced
  if (slot.abandoned) return 'wins'; // also during an import, for the same reason
  if (slot.importing) return 'operator-decides';
  if (slot.justImported) return 'loses'; // losing the slot would delete the only copy of its keys
  return claimEpoch > slot.owner.configEpoch ? 'wins' : 'loses';
}

interface Claim {
  epoch: number;
  bitmap: Uint8Array;
}

/** How a claim changed the slots of this node and of its shard. */
interface ClaimOutcome {
  won: number;
  wonFromShard: number;
  lostByMe: number[];
}

export function applyClaim(
  state: ClusterState,
  claimant: Node,
  epoch: number,
  bitmap: Uint8Array,
  ctx: StepContext,
): void {
  if (claimant === state.me) {
    ctx.log('warning', 'Ignoring an UPDATE that describes this node.');
    return;
  }
  if (state.profile.replicatedSetSlot) followFailover(state, claimant, epoch, ctx);
  confirmClaim(state, claimant, bitmap, ctx);
  const outcome = redistribute(state, claimant, { epoch, bitmap }, ctx.now);
  if (outcome.won > 0) {
    state.healthIsStale = true;
    // Write immediately only if our own shard lost slots. If a change between other nodes is lost in a crash, their
    // next heartbeats announce it again.
    if (outcome.lostByMe.length > 0 || outcome.wonFromShard > 0) ctx.saveWritten('slots changed their owner');
    else ctx.save('slots changed their owner');
  }
  if (isReplaced(state, claimant, outcome, bitmap)) {
    followWinner(state, claimant, ctx);
  } else if (!leaveSubReplica(state, ctx) && outcome.lostByMe.length > 0) {
    logIfEmptied(state, claimant, ctx);
    ctx.emit({ kind: 'SlotsLost', slots: outcome.lostByMe });
  }
}

export function logIfEmptied(state: ClusterState, owner: Node, ctx: StepContext): void {
  if (state.wording.lastSlotMigrated && state.me.role === 'primary' && state.slotCount(state.me) === 0)
    ctx.log('notice', state.wording.lastSlotMigrated(owner.id));
}

/** A reordered heartbeat can make a slot look abandoned. Its owner's next claim corrects that. */
export function confirmClaim(state: ClusterState, claimant: Node, bitmap: Uint8Array, ctx: StepContext): void {
  for (const slot of state.abandoned) {
    if (!hasSlot(bitmap, slot) || state.ownerOf(slot) !== claimant) continue;
    state.abandoned.delete(slot);
    // nodes.conf has the older epoch, with which stale claims would win after a restart.
    if (claimant.fullClaimEpoch < claimant.configEpoch) ctx.save('an abandoned slot was claimed again');
  }
}

/** Applies a slot claim. Only slots where `bitmap` differs from the claimant's known slots are visited. */
function redistribute(state: ClusterState, claimant: Node, { epoch, bitmap }: Claim, now: Millis): ClaimOutcome {
  const outcome: ClaimOutcome = { won: 0, wonFromShard: 0, lostByMe: [] };
  const shardPrimary = state.table.shardPrimary();
  const judge = state.decisions.judgeClaim ?? judgeClaim;
  for (const slot of state.successors.keys()) if (!hasSlot(bitmap, slot)) dropSuccessor(state, slot, claimant);
  for (const slot of differingSlots(bitmap, state.slots.bitmapOf(claimant.id))) {
    const owner = state.ownerOf(slot);
    if (owner === claimant) {
      state.abandoned.add(slot);
      continue;
    }
    const importing = claimant !== shardPrimary && state.moves.importingFrom(slot) !== null;
    const abandoned = state.abandoned.has(slot);
    const justImported = owner === state.me && isJustImported(state, slot, claimant, now);
    const verdict = judge(claimant.id, epoch, { owner, abandoned, importing, justImported });
    if (verdict === 'operator-decides' && epoch > owner!.configEpoch) recordSuccessor(state, slot, claimant);
    if (verdict === 'operator-decides' && epoch <= owner!.configEpoch) dropSuccessor(state, slot, claimant);
    if (verdict !== 'wins') continue;
    outcome.won++;
    if (owner === state.me) outcome.lostByMe.push(slot);
    if (owner === shardPrimary) outcome.wonFromShard++;
    if (owner === shardPrimary && owner !== state.me) recordLoss(state, slot, now);
    state.assignSlot(slot, claimant);
    if (state.moves.isMoving(slot)) closeIfMoved(state, slot, claimant);
  }
  return outcome;
}

/** Closes an open slot that has reached its target although this node has missed the last SETSLOT. */
function closeIfMoved(state: ClusterState, slot: number, owner: Node): void {
  const { me, moves } = state;
  if (me.role === 'primary' && !state.profile.replicatedSetSlot) return; // in Redis, only the operator closes it
  if (moves.migratingTo(slot) === owner.id) moves.migrate(slot, null);
  if (owner.id === me.primaryId) moves.import(slot, null);
}

function recordSuccessor(state: ClusterState, slot: number, successor: Node): void {
  if (state.successors.get(slot) === successor.id) return;
  state.successors.set(slot, successor.id);
  state.healthIsStale = true;
}

function dropSuccessor(state: ClusterState, slot: number, claimant: Node): void {
  if (state.successors.get(slot) !== claimant.id) return;
  state.successors.delete(slot);
  state.healthIsStale = true;
}

/**
 * Returns true if the claimant has replaced our shard's primary by winning its last slots. If replica migration is
 * disabled, the claimant must also be in our shard. Redis, and Valkey beside a node without a shard ID, assume that if
 * the claimant owns no slots other than those it won from our shard.
 */
function isReplaced(state: ClusterState, claimant: Node, { wonFromShard }: ClaimOutcome, claims: Uint8Array): boolean {
  const shardPrimary = state.table.shardPrimary();
  if (wonFromShard === 0 || state.slotCount(shardPrimary) > 0) return false;
  if (state.options.allowReplicaMigration || isRivalInShard(state, claimant)) return true;
  const hasShardIds = state.profile.shardFailovers && claimant.shardId !== '' && shardPrimary.shardId !== '';
  return !hasShardIds && countSlots(claims) === wonFromShard;
}

/**
 * Sends an UPDATE to a node that claims slots with an outdated config epoch. The new owner may be unable to reach that
 * node, so any node that notices sends the correction. Each heartbeat triggers at most one UPDATE.
 */
export function correctOldClaim(
  state: ClusterState,
  sender: Node,
  epoch: number,
  bitmap: Uint8Array,
  ctx: StepContext,
): void {
  let newer: Node | null = null;
  let first = SLOT_COUNT;
  for (const id of state.slots.holders) {
    const owner = state.table.get(id);
    if (owner === null || owner === sender || owner.configEpoch <= epoch) continue;
    const slot = firstCommonSlot(bitmap, state.slots.bitmapOf(id), state.abandoned);
    if (slot >= first) continue;
    first = slot;
    newer = owner;
  }
  if (newer === null) return;
  ctx.log('verbose', `Node ${sender.id} has old slots configuration, sending an UPDATE message about ${newer.id}`);
  sendTo(state, [sender], updatePacket(state, newer), ctx);
}

/**
 * Handles an UPDATE message. The message is ignored unless it has a higher config epoch than we have recorded for that
 * node.
 */
export function processUpdate(state: ClusterState, update: SlotUpdate, ctx: StepContext): void {
  const node = state.table.get(update.nodeId);
  if (!node || node.inHandshake || node.configEpoch >= update.configEpoch) return;
  if (node === state.me) return ctx.log('warning', 'Ignoring an UPDATE that describes this node.');
  if (mayUndoImport(state, node, update.slots, ctx.now)) return holdUpdate(state, update);
  if (node.role === 'replica') becomePrimary(state, node, ctx);
  adoptConfigEpoch(state, node, update.configEpoch, ctx);
  // A heartbeat that this message has overtaken lacks the node's new slots, and must not mark them as abandoned.
  node.heardEpoch = Math.max(node.heardEpoch, update.configEpoch);
  ctx.saveDurably('a newer config epoch');
  applyClaim(state, node, update.configEpoch, update.slots, ctx);
}

/** Processes the held UPDATE messages when they are due. Only those about nodes that stayed silent are still news. */
export function releaseUpdates(state: ClusterState, ctx: StepContext): void {
  if (holdsUpdates(state, ctx.now)) return;
  for (const update of state.heldUpdates.values()) processUpdate(state, update, ctx);
  forgetHeldUpdates(state);
}
