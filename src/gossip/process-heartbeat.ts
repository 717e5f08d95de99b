/**
 * Processes incoming PING, PONG and MEET packets. A heartbeat gives three kinds of information, applied in this order:
 *
 *   the link      which node is at the other end, and that it is alive (a PONG on our outbound link)
 *   the sender    its address, hostname, role, slots and epochs, all first-hand
 *   other nodes   that they exist, their health and their addresses; never their slots or epochs
 *
 * A packet with our own node ID can only update our own address.
 *
 * This follows Redis' `clusterProcessPacket`. Redis 7.0 lacks the following rules, which a first reading can skip:
 *
 *   - Two nodes share two links, so packets can arrive out of order. A stale one only shows that its sender is alive.
 *   - The gossip in a MEET from an unknown node adds nodes. Redis adds them only once it knows the sender.
 *   - The packet that completes a handshake is processed whole. Redis waits for the next one.
 *   - A replica confirms its primary's identity before it syncs (`completePrimaryCheck`).
 *   - The members confirm a restarted primary, which then serves at once (members/restart.ts).
 *   - The calls into slot-handoff.ts and lost-slots.ts protect slot migrations in the newer profiles.
 *   - failover/shard-failover.ts and `takeReleasedImports` are Valkey's, and rules.ts lists its other differences.
 *   - `state.durable` is null unless sextet's `durability quorum` is set.
 */

import { sameBitmap } from '../slots/slot-set.js';
import type { ClusterState, LinkRecord } from './cluster-state.js';
import { adoptConfigEpoch, adoptEpochs, resolveCollision } from './epochs.js';
import { capabilitiesIn, processExtensions } from './extensions.js';
import { processPausedOffset } from './failover/manual-failover.js';
import { followIfSuperseded, inferFailover, isSupersededBy } from './failover/shard-failover.js';
import { replyPong } from './heartbeat.js';
import { confirmDeletions, confirmImports } from './lost-slots.js';
import { completePrimaryCheck, learnMyAddress, loseAddress } from './members/addresses.js';
import { processPong, processFailureReport } from './members/failure.js';
import {
  completeHandshake,
  forgetNode,
  acceptMeet,
  sameAddress,
  statedAddress,
  addFromGossip,
} from './members/handshake.js';
import { closeLink, attachInboundLink, findInboundLink } from './members/links.js';
import { isOverruledMeet, onStrangerPing, recordMeeting } from './members/meetings.js';
import { answerRestart, type LocalState, recordConfirmation } from './members/restart.js';
import { followPrimary, onRoleChange } from './members/roles.js';
import { followGrandPrimary } from './members/sub-replica.js';
import type { BusAddress, Node } from './node-table.js';
import { NEVER } from './node-table.js';
import type { GossipEntry, Packet, PacketOf, Sender } from './bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG } from './bus/packet-layout.js';
import { takeReleasedImports } from './operator/slot-commands.js';
import { applyClaim, confirmClaim, correctOldClaim } from './slot-claims.js';
import { endYield, mayHoldFencedClaim, yieldToPromotedReplica } from './slot-handoff.js';
import type { StepContext } from './step.js';

export type Heartbeat = PacketOf<'PING'> | PacketOf<'PONG'> | PacketOf<'MEET'>;

/**
 * How far a gossiped PONG time may be ahead of our clock. Later times are ignored, because a peer with a wrong clock
 * could otherwise make a dead node look alive.
 */
const CLOCK_TOLERANCE_MS = 500;

/**
 * Processes the header of any packet from a known node: records that the sender is alive, and updates its epochs and
 * replication offset.
 */
export function processHeader(
  state: ClusterState,
  sender: Node,
  packet: Packet,
  link: LinkRecord,
  ctx: StepContext,
): void {
  attachInboundLink(state, link, sender, ctx);
  if (state.rules.findsInboundLinks && sender.inboundLink === null) findInboundLink(state, sender, ctx);
  if (packet.body.kind === 'gossip') Object.assign(sender, capabilitiesIn(packet.sender));
  if ((packet.sender.messageFlags & MESSAGE_FLAG.readsLight) !== 0) link.readsLight = true;
  sender.heardAt = ctx.now;
  sender.heardEpoch = Math.max(sender.heardEpoch, packet.sender.currentEpoch);
  sender.seesPrimaryFailed = (packet.sender.flags & FLAG.primaryFailed) !== 0;
  sender.replOffset = packet.sender.replOffset;
  if (packet.sender.primaryId !== '' || sender.replOffset < sender.inheritedOffset)
    sender.inheritedOffset = sender.replOffset;
  // The claim is discarded on the link to another node. Its config epoch alone would make us ignore UPDATE messages.
  if (link.inbound || link.node === sender) adoptEpochs(state, sender, packet.sender, ctx);
  else state.currentEpoch = Math.max(state.currentEpoch, packet.sender.currentEpoch);
  processPausedOffset(state, sender, packet.sender.messageFlags, ctx);
}

/** Processes a PING, PONG or MEET. `sender` is null if the sending node is unknown. */
export function processHeartbeat(
  state: ClusterState,
  packet: Heartbeat,
  link: LinkRecord,
  sender: Node | null,
  ctx: StepContext,
  local?: LocalState,
): void {
  if (packet.type === 'MEET' && !sender && isOverruledMeet(state, packet.sender, ctx)) return;
  if (packet.type !== 'PONG') {
    learnMyAddress(state, packet, link, ctx);
    if (!sender && packet.sender.senderId !== state.me.id) processUnknownSender(state, packet, link, ctx);
    const answer = sender && local ? answerRestart(state, sender, packet.sender, local) : 0;
    replyPong(state, link, sender ?? capabilitiesIn(packet.sender), ctx, answer);
    if (answer === MESSAGE_FLAG.restarted && sender?.id === state.me.primaryId) ctx.emit({ kind: 'PrimaryRestarted' });
  }
  if (!link.inbound && !processOnOutboundLink(state, packet, link, sender, ctx)) return;
  const isNew = sender === null && !link.inbound; // this packet completed the handshake
  if (isNew) processHeader(state, link.node!, packet, link, ctx);
  const member = isNew ? link.node : sender;
  if (member && !isStale(state, member, packet.sender, ctx)) processKnownSender(state, packet, link, member, ctx);
}

function processUnknownSender(state: ClusterState, packet: Heartbeat, link: LinkRecord, ctx: StepContext): void {
  const address = statedAddress(packet, link);
  if (packet.type !== 'MEET') return onStrangerPing(state, packet.sender.senderId, address);
  acceptMeet(state, address, ctx);
  recordMeeting(state, packet.sender.senderId, address, ctx.now);
  // An entry with our address is our own ID from before a hard reset.
  for (const entry of packet.body.entries)
    if (!state.table.get(entry.nodeId) && !sameAddress(entry, state.me.address)) addFromGossip(state, entry, ctx);
}

/**
 * Returns true if a newer packet from the same node has already arrived on the other link.
 *
 * A lower current epoch in the header usually reveals a stale packet. However, the epoch does not change between a
 * replica's vote request and its promotion. A packet from that period says that the winner is still a replica, and
 * accepting it would leave the winner's slots unassigned. Such a packet therefore counts as stale for one node timeout
 * after the promotion. By then no old packet can be in flight, so the announced role is accepted.
 *
 * A node without slots needs no such protection. Its promotion may itself come from a late packet: a new replica was a
 * primary just before, in the same epoch.
 */
function isStale(state: ClusterState, member: Node, header: Sender, ctx: StepContext): boolean {
  if (header.currentEpoch < member.heardEpoch) return true;
  const follows = member.role === 'primary' && header.primaryId !== '' && header.primaryId === member.formerPrimaryId;
  const isRecent = ctx.now - member.primarySince <= state.options.nodeTimeoutMs;
  return follows && isRecent && header.configEpoch < member.configEpoch && state.slotCount(member) > 0;
}

/**
 * Handles a heartbeat on an outbound link, where we know which node should be at the other end. Returns false if the
 * rest of the packet must be ignored.
 */
function processOnOutboundLink(
  state: ClusterState,
  packet: Heartbeat,
  link: LinkRecord,
  sender: Node | null,
  ctx: StepContext,
): boolean {
  const node = link.node!; // an outbound link always has a node
  if (node.inHandshake) {
    if (completeHandshake(state, node, packet, ctx)) {
      if (packet.type === 'PONG') processPong(state, node, ctx);
      return true;
    }
    if (sender) updateAddress(state, sender, statedAddress(packet, link), ctx);
    forgetNode(state, node, ctx);
    return false;
  }
  if (node !== sender) {
    loseAddress(state, node, ctx);
    return false;
  }
  if (packet.type === 'PONG') {
    processPong(state, node, ctx);
    completePrimaryCheck(state, node, packet, ctx);
  }
  return true;
}

function processKnownSender(
  state: ClusterState,
  packet: Heartbeat,
  link: LinkRecord,
  sender: Node,
  ctx: StepContext,
): void {
  const { flags, primaryId, configEpoch } = packet.sender;
  adoptConfigEpoch(state, sender, configEpoch, ctx);
  sender.isReportedPromoted = false;
  sender.noFailover = (flags & FLAG.noFailover) !== 0;
  learnPlainPort(sender, packet.sender, ctx);
  if (packet.type === 'PING' && link.inbound) updateAddress(state, sender, statedAddress(packet, link), ctx);
  if (state.durable === null) processClaim(state, packet, sender, ctx);
  else if (state.slotCount(sender) === 0) onRoleChange(state, sender, primaryId, ctx); // only a record moves slots
  // A new epoch would keep a superseded primary from following its successor.
  if (configEpoch === state.me.configEpoch && !mayHoldFencedClaim(state, ctx) && !isSupersededBy(state, sender))
    resolveCollision(state, sender, ctx);

  for (const entry of packet.body.entries) {
    const node = state.table.get(entry.nodeId);
    if (node) processGossipEntry(state, node, entry, sender, ctx);
    else addFromGossip(state, entry, ctx);
  }
  processExtensions(state, packet.body.extensions, sender, ctx);
  // After the extensions, because a replica that has left the shard announces its new shard ID in them.
  if (state.durable === null) followIfSuperseded(state, sender, ctx);
  endYield(state);
  if (packet.type === 'PONG' && !link.inbound) recordConfirmation(state, sender, packet.sender, ctx.now);
}

function processClaim(state: ClusterState, packet: Heartbeat, sender: Node, ctx: StepContext): void {
  const { primaryId, configEpoch, slots } = packet.sender;
  if (primaryId === '' && configEpoch === state.me.configEpoch) yieldToPromotedReplica(state, sender, slots);
  const { infersFailover, correctsReplicaClaims } = state.rules;
  if (infersFailover) inferFailover(state, sender, packet.sender, ctx);
  onRoleChange(state, sender, primaryId, ctx);
  if (infersFailover && sender.id === state.me.primaryId) followGrandPrimary(state, ctx);

  if (sender.id === state.me.primaryId) {
    confirmDeletions(state, packet.sender, ctx);
    confirmImports(state, slots);
  }

  const shardPrimary = sender.role === 'primary' ? sender : state.table.primaryOf(sender);
  if (shardPrimary && !sameBitmap(slots, state.slots.bitmapOf(shardPrimary.id))) {
    if (sender.role === 'primary') applyClaim(state, sender, configEpoch, slots, ctx);
    if (sender.role === 'primary' && state.profile.replicatedSetSlot) takeReleasedImports(state, sender, ctx);
    if (sender.role === 'primary' || correctsReplicaClaims) correctOldClaim(state, sender, configEpoch, slots, ctx);
  } else confirmClaim(state, sender, slots, ctx);
}

/**
 * CLUSTER MEET names only one client port. Redis learns the other from the node's next PING, up to half a node timeout
 * later, and redirects plaintext clients to the TLS port until then.
 */
function learnPlainPort(node: Node, { port, plainPort }: Sender, ctx: StepContext): void {
  if (node.address.port !== port || node.address.plainPort === plainPort) return;
  node.address = { ...node.address, plainPort };
  ctx.save('a node changed its address');
}

/**
 * Updates a node's address if it has changed. The outbound link is then closed, and the next tick reconnects to the new
 * address.
 */
function updateAddress(state: ClusterState, node: Node, address: BusAddress, ctx: StepContext): void {
  const same = sameAddress(node.address, address) && node.address.plainPort === address.plainPort;
  if (same || address.ip === '' || node === state.me) return;
  moveTo(state, node, address, ctx);
  ctx.log('warning', `Node ${node.id} has moved to ${address.ip}:${address.port}`);
  ctx.save('a node changed its address');
}

function moveTo(state: ClusterState, node: Node, address: BusAddress, ctx: StepContext): void {
  closeLink(state, node.link, ctx);
  node.address = address;
  node.noAddress = false;
  state.healthIsStale = true;
  const { me, following } = state;
  if (me.primaryId !== node.id || me.role !== 'replica') return;
  const isFollowed = following?.id === node.id && following.ip === address.ip && following.port === address.port;
  if (!isFollowed) followPrimary(state, node, ctx);
}

// ── gossip ──────────────────────────────────────────────────────────────────
function processGossipEntry(state: ClusterState, node: Node, entry: GossipEntry, sender: Node, ctx: StepContext): void {
  if (node === state.me) return;
  node.isReportedPromoted = node.role === 'replica' && (entry.flags & FLAG.primary) !== 0;
  const isDown = (entry.flags & (FLAG.suspected | FLAG.failed)) !== 0;
  if (sender.role === 'primary' || state.rules.replicasWithdrawReports)
    processFailureReport(state, node, sender, isDown, ctx);
  if (isDown) return;
  adoptPongTime(state, node, entry, ctx);

  const { ip, port, busPort, plainPort } = entry;
  const reachableThere = (entry.flags & FLAG.noAddress) === 0 && ip !== '';
  const isUnreachable = node.health !== 'ok' || node.noAddress;
  if (!isUnreachable || !reachableThere || sameAddress(node.address, entry)) return;
  moveTo(state, node, { ip, port, busPort, plainPort }, ctx);
}

/**
 * Adopts a more recent PONG time from a gossip entry, which postpones our own ping to that node. In a large cluster
 * this avoids most pings.
 */
function adoptPongTime(state: ClusterState, node: Node, entry: GossipEntry, ctx: StepContext): void {
  if (node.pingSentAt !== NEVER || state.failReportCount(node, ctx.now) > 0) return;
  if (entry.pongReceivedSec === 0) return; // the sender has never had a PONG
  const pongAt = ctx.toMonotonic(entry.pongReceivedSec * 1000);
  if (pongAt <= ctx.now + CLOCK_TOLERANCE_MS && pongAt > node.pongReceivedAt) node.pongReceivedAt = pongAt;
}
