/**
 * Processes incoming PING, PONG and MEET packets. A heartbeat gives three kinds of information, applied in this order:
 *
 *   the link      which node is at the other end, and that it is alive (a PONG on our outbound link)
 *   the sender    its address, hostname, role, slots and epochs, all first-hand
 *   other nodes   that they exist, their health and their addresses; never their slots or epochs
 *
 * A packet with our own node ID can only update our own address. Two nodes share two links, so packets can arrive out
 * of order. A stale packet only shows that its sender is alive.
 */

import { sameBitmap } from '../slots/slot-set.js';
import type { ClusterState, LinkRecord } from './cluster-state.js';
import { adoptEpochs, resolveCollision } from './epochs.js';
import { hearPause } from './failover/manual-failover.js';
import { answer } from './heartbeat.js';
import { completePrimaryCheck, learnMyAddress, loseAddress } from './members/addresses.js';
import { hearAnswer, hearReport } from './members/failure.js';
import { completeHandshake, forgetNode, letIn, sameAddress, statedAddress, takeIn } from './members/handshake.js';
import { closeLink, recognise } from './members/links.js';
import { followPrimary, onRoleChange } from './members/roles.js';
import type { BusAddress, Node } from './node-table.js';
import { NEVER } from './node-table.js';
import type { GossipEntry, Packet, PacketOf, Sender } from './bus/packet-codec.js';
import { FLAG } from './bus/packet-layout.js';
import { applyClaim, correctOldClaim } from './slot-claims.js';
import type { Turn } from './turn.js';

export type Heartbeat = PacketOf<'PING'> | PacketOf<'PONG'> | PacketOf<'MEET'>;

/** How far a gossiped PONG time may be ahead of our clock. Beyond that, a wrong clock could hide a dead node. */
const CLOCK_TOLERANCE_MS = 500;

/** Records what every packet from a known node carries: proof that it is alive, its epochs and its offset. */
export function hearSender(state: ClusterState, sender: Node, packet: Packet, link: LinkRecord, turn: Turn): void {
  recognise(state, link, sender, turn);
  sender.heardAt = turn.now;
  sender.heardEpoch = Math.max(sender.heardEpoch, packet.sender.currentEpoch);
  sender.replOffset = packet.sender.replOffset;
  adoptEpochs(state, sender, packet.sender, turn);
  hearPause(state, sender, packet.sender.messageFlags, turn);
}

/** `sender` is null if the sending node is unknown. */
export function hearHeartbeat(
  state: ClusterState,
  packet: Heartbeat,
  link: LinkRecord,
  sender: Node | null,
  turn: Turn,
): void {
  if (packet.type !== 'PONG') {
    learnMyAddress(state, packet, link, turn);
    if (packet.type === 'MEET' && !sender && packet.sender.senderId !== state.me.id) {
      letIn(state, packet, link, turn);
      for (const entry of packet.body.entries) hearOfUnknown(state, entry, turn);
    }
    answer(state, link, sender, turn);
  }
  if (!link.inbound && !hearOnOurLink(state, packet, link, sender, turn)) return;
  const isNew = sender === null && !link.inbound; // this packet completed the handshake
  if (isNew) hearSender(state, link.node!, packet, link, turn);
  const member = isNew ? link.node : sender;
  if (member && !isOvertaken(state, member, packet.sender, turn)) hearMember(state, packet, link, member, turn);
}

/**
 * Whether a newer packet from the same node has already arrived on the other link.
 *
 * The sender's current epoch usually shows this, but it does not change between a replica's vote request and its
 * promotion. Believing that the winner still replicates its old primary would leave its slots unassigned, so such a
 * packet counts as stale for one node timeout. After that no old packet can be in flight, and the role is accepted.
 */
function isOvertaken(state: ClusterState, member: Node, said: Sender, turn: Turn): boolean {
  if (said.currentEpoch < member.heardEpoch) return true;
  const follows = member.role === 'primary' && said.primaryId !== '' && said.primaryId === member.formerPrimaryId;
  const isRecent = turn.now - member.primarySince <= state.options.nodeTimeoutMs;
  return follows && isRecent && said.configEpoch < member.configEpoch;
}

/**
 * Handles a heartbeat on an outbound link, where we know which node should be at the other end. Returns false if the
 * rest of the packet must be ignored.
 */
function hearOnOurLink(
  state: ClusterState,
  packet: Heartbeat,
  link: LinkRecord,
  sender: Node | null,
  turn: Turn,
): boolean {
  const node = link.node!; // an outbound link always has a node
  if (node.inHandshake) {
    if (completeHandshake(state, node, packet, turn)) {
      if (packet.type === 'PONG') hearAnswer(state, node, turn);
      return true;
    }
    if (sender) updateAddress(state, sender, statedAddress(packet, link), turn);
    forgetNode(state, node, turn);
    return false;
  }
  if (node !== sender) {
    loseAddress(state, node, turn);
    return false;
  }
  if (packet.type === 'PONG') {
    hearAnswer(state, node, turn);
    completePrimaryCheck(state, node, packet, turn);
  }
  return true;
}

function hearMember(state: ClusterState, packet: Heartbeat, link: LinkRecord, sender: Node, turn: Turn): void {
  const { flags, primaryId, configEpoch, slots } = packet.sender;
  sender.noFailover = (flags & FLAG.noFailover) !== 0;
  if (packet.type === 'PING' && link.inbound) updateAddress(state, sender, statedAddress(packet, link), turn);
  onRoleChange(state, sender, primaryId, turn);

  const speaksFor = sender.role === 'primary' ? sender : state.table.primaryOf(sender);
  if (speaksFor && !sameBitmap(slots, state.slots.bitmapOf(speaksFor.id))) {
    if (sender.role === 'primary') applyClaim(state, sender, configEpoch, slots, turn);
    correctOldClaim(state, sender, configEpoch, slots, turn);
  }
  if (configEpoch === state.me.configEpoch) resolveCollision(state, sender, turn);

  for (const entry of packet.body.entries) {
    const node = state.table.get(entry.nodeId);
    if (node) hearOfKnown(state, node, entry, sender, turn);
    else takeIn(state, entry, turn);
  }
  hearHostname(packet, sender, turn);
}

/**
 * Updates a node's address to the one that it announces or connects from. The next tick reconnects the outbound link.
 */
function updateAddress(state: ClusterState, node: Node, address: BusAddress, turn: Turn): void {
  const same = sameAddress(node.address, address) && node.address.plainPort === address.plainPort;
  if (same || address.ip === '' || node === state.me) return;
  moveTo(state, node, address, turn);
  turn.log('warning', `Address updated for node ${node.id}, now ${address.ip}:${address.port}`);
  turn.save('a node changed its address');
}

function moveTo(state: ClusterState, node: Node, address: BusAddress, turn: Turn): void {
  closeLink(state, node.link, turn);
  node.address = address;
  node.noAddress = false;
  state.healthIsStale = true;
  const { me, following } = state;
  if (me.primaryId !== node.id || me.role !== 'replica') return;
  const isFollowed = following?.id === node.id && following.ip === address.ip && following.port === address.port;
  if (!isFollowed) followPrimary(state, node, turn);
}

// ── gossip ──────────────────────────────────────────────────────────────────
function hearOfUnknown(state: ClusterState, entry: GossipEntry, turn: Turn): void {
  if (!state.table.get(entry.nodeId)) takeIn(state, entry, turn);
}

function hearOfKnown(state: ClusterState, node: Node, entry: GossipEntry, sender: Node, turn: Turn): void {
  if (node === state.me) return;
  const isDown = (entry.flags & (FLAG.suspected | FLAG.failed)) !== 0;
  if (sender.role === 'primary') hearReport(state, node, sender, isDown, turn);
  if (isDown) return;
  trustPongTime(state, node, entry, turn);

  const { ip, port, busPort, plainPort } = entry;
  const reachableThere = (entry.flags & FLAG.noAddress) === 0 && ip !== '';
  const isUnreachable = node.health !== 'ok' || node.noAddress;
  if (!isUnreachable || !reachableThere || sameAddress(node.address, entry)) return;
  moveTo(state, node, { ip, port, busPort, plainPort }, turn);
}

/** Adopts a more recent PONG time from gossip. This saves a ping, and in a large cluster it saves most of them. */
function trustPongTime(state: ClusterState, node: Node, entry: GossipEntry, turn: Turn): void {
  if (node.pingSentAt !== NEVER || state.failReportCount(node, turn.now) > 0) return;
  const pongAt = turn.momentOf(entry.pongReceivedSec * 1000);
  if (pongAt <= turn.now + CLOCK_TOLERANCE_MS && pongAt > node.pongReceivedAt) node.pongReceivedAt = pongAt;
}

/** Stores the sender's hostname, or clears it if the packet has none. Logs the unknown extensions of later versions. */
function hearHostname(packet: Heartbeat, sender: Node, turn: Turn): void {
  let hostname = '';
  for (const extension of packet.body.extensions) {
    if (extension.kind === 'hostname') hostname = extension.hostname;
    else turn.log('warning', `Received unknown extension type ${extension.type}`);
  }
  if (sender.hostname === hostname) return;
  sender.hostname = hostname;
  turn.save('a node changed its hostname');
}
