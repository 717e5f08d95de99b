/**
 * Resolves the slot claims in heartbeats and UPDATE messages (Redis' `clusterUpdateSlotsConfigWith`).
 *
 *   claimed, and already owned by the claimant     →  confirmed
 *   claimed, and unassigned                        →  the claim wins
 *   claimed, and no longer claimed by its owner    →  the claim wins
 *   claimed while we are importing it              →  the operator decides; a newer claim is recorded as a successor
 *   claimed by the node we just imported it from   →  the claim loses, because it may predate CLUSTER SETSLOT
 *   claimed with a higher config epoch             →  the claim wins
 *   owned by the claimant, but no longer claimed   →  stays assigned until another node claims it
 *
 * A primary that loses its last slot has been replaced, and becomes a replica of the winner. So do its replicas. A
 * primary that loses only some slots deletes their keys.
 */

import { countSlots, differingSlots, firstCommonSlot, hasSlot, SLOT_COUNT } from '../slots/slot-set.js';
import type { Sender } from './bus/packet-codec.js';
import type { ClusterState, SlotUpdate } from './cluster-state.js';
import { adoptConfigEpoch } from './epochs.js';
import { updatePacket } from './heartbeat.js';
import { sendTo } from './members/links.js';
import { becomePrimary, becomeReplicaOf } from './members/roles.js';
import type { Millis, Node, NodeId } from './node-table.js';
import { NEVER } from './node-table.js';
import { holdsUpdates, isJustImported, mayUndoImport } from './recent-imports.js';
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
    ctx.log('warning', 'Discarding UPDATE message about myself.');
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
    follow(state, claimant, ctx);
  } else if (!leaveSubReplica(state, ctx) && outcome.lostByMe.length > 0) {
    logIfEmptied(state, claimant, ctx);
    ctx.emit({ kind: 'SlotsLost', slots: outcome.lostByMe });
  }
}

export function logIfEmptied(state: ClusterState, owner: Node, ctx: StepContext): void {
  if (state.wording.lastSlotMigrated && state.me.role === 'primary' && state.slotCount(state.me) === 0)
    ctx.log('notice', state.wording.lastSlotMigrated(owner.id));
}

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
function followFailover(state: ClusterState, claimant: Node, epoch: number, ctx: StepContext): void {
  const replaced = claimant.formerPrimaryId === null ? null : state.table.get(claimant.formerPrimaryId);
  if (replaced === null || state.moves.isEmpty || epoch <= replaced.configEpoch) return;
  if (state.shardIdOf(replaced) !== state.shardIdOf(claimant)) return;
  const imports = state.moves.imports().filter((move) => move.with === replaced.id);
  for (const { slot } of imports) if (state.ownerOf(slot) === replaced) state.assignSlot(slot, claimant);
  redirectOpenSlots(state, replaced, claimant, ctx);
  ctx.save('the other side of an open slot failed over');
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
    const importing = state.moves.importingFrom(slot) !== null;
    const abandoned = state.abandoned.has(slot);
    const justImported = owner === state.me && isJustImported(state, slot, claimant, now);
    const verdict = judge(claimant.id, epoch, { owner, abandoned, importing, justImported });
    if (verdict === 'operator-decides' && epoch > owner!.configEpoch) recordSuccessor(state, slot, claimant);
    if (verdict === 'operator-decides' && epoch <= owner!.configEpoch) dropSuccessor(state, slot, claimant);
    if (verdict !== 'wins') continue;
    outcome.won++;
    if (owner === state.me) outcome.lostByMe.push(slot);
    if (owner === shardPrimary) outcome.wonFromShard++;
    if (owner === shardPrimary && owner !== state.me && state.profile.slotMigration !== null)
      state.undeletedSlots.set(slot, now);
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

/** Returns true if the profile identifies failovers by shard ID, and the node is a second primary in our shard. */
function isRivalInShard(state: ClusterState, node: Node): boolean {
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
  if (isSupersededBy(state, node)) follow(state, node, ctx);
}

function follow(state: ClusterState, winner: Node, ctx: StepContext): void {
  ctx.log('warning', `Configuration change detected. Reconfiguring myself as a replica of ${winner.id}`);
  becomeReplicaOf(state, winner, winner.formerPrimaryId === state.table.shardPrimary().id ? 'of-shard' : 'none', ctx);
}

/**
 * If our primary has itself become a replica, makes this node replicate our primary's new primary. No slot changes
 * owner in that case, so no other rule would reconfigure this node. Returns true if this node was reconfigured.
 */
function leaveSubReplica(state: ClusterState, ctx: StepContext): boolean {
  const primary = state.table.primaryOf(state.me);
  const grandPrimary = primary && state.table.primaryOf(primary);
  if (!grandPrimary || grandPrimary === state.me) return false; // a replication cycle is left to the operator
  const { text, isVerbatim } = state.wording.subReplica(grandPrimary.id, primary.id);
  if (isVerbatim) ctx.logVerbatim('warning', text);
  else ctx.log('warning', text);
  const changesShard = state.rules.subReplicaChecksShard && grandPrimary.formerPrimaryId !== primary.id;
  becomeReplicaOf(state, grandPrimary, changesShard ? 'none' : 'of-shard', ctx);
  return true;
}

/** Like `checkSubReplica`, but without its delay, which `inferFailover` makes unnecessary. */
export function followGrandPrimary(state: ClusterState, ctx: StepContext): void {
  const primary = state.table.primaryOf(state.me);
  if (primary !== null && state.table.primaryOf(primary)?.role === 'primary') leaveSubReplica(state, ctx);
}

/**
 * How long a replica waits before leaving a primary that CLUSTER REPLICATE turned into a replica. No slots change owner
 * in that case, so only this timer triggers the reconfiguration.
 */
const SUB_REPLICA_FOR_MS = 1000;

/**
 * Checks on each tick whether our primary is itself a replica. The one-second delay lets a newly promoted replica of
 * our shard announce itself first.
 */
export function checkSubReplica(state: ClusterState, ctx: StepContext): void {
  const primary = state.table.primaryOf(state.me);
  const grandPrimary = primary && state.table.primaryOf(primary);
  if (grandPrimary?.role !== 'primary') state.subReplicaAt = NEVER;
  else if (state.subReplicaAt === NEVER) state.subReplicaAt = ctx.now;
  else if (ctx.now - state.subReplicaAt >= SUB_REPLICA_FOR_MS) leaveSubReplica(state, ctx);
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
  if (node === state.me) return ctx.log('warning', 'Discarding UPDATE message about myself.');
  if (mayUndoImport(state, node, update.slots, ctx.now)) return holdUpdate(state, update);
  if (node.role === 'replica') becomePrimary(state, node, ctx);
  adoptConfigEpoch(state, node, update.configEpoch, ctx);
  // A heartbeat that this message has overtaken lacks the node's new slots, and must not mark them as abandoned.
  node.heardEpoch = Math.max(node.heardEpoch, update.configEpoch);
  ctx.saveDurably('a newer config epoch');
  applyClaim(state, node, update.configEpoch, update.slots, ctx);
}

function holdUpdate({ heldUpdates }: ClusterState, { nodeId, configEpoch, slots }: SlotUpdate): void {
  if (configEpoch > (heldUpdates.get(nodeId)?.configEpoch ?? 0))
    heldUpdates.set(nodeId, { nodeId, configEpoch, slots: Uint8Array.from(slots) });
}

/** Processes the held UPDATE messages when they are due. Only those about nodes that stayed silent are still news. */
export function releaseUpdates(state: ClusterState, ctx: StepContext): void {
  if (holdsUpdates(state, ctx.now)) return;
  for (const update of state.heldUpdates.values()) processUpdate(state, update, ctx);
  state.heldUpdates.clear();
}
