/**
 * Builds outgoing heartbeats: a header that describes this node, and gossip about some other nodes.
 *
 *   PING, PONG, MEET = header (role, slots, epochs, offset) · gossip entries · extensions
 *
 * A heartbeat has entries for a tenth of the nodes, at least three, plus every PFAIL node. A failure report is valid
 * for two node timeouts, in which two nodes exchange at least eight heartbeats. A tenth of the nodes in each gives 0.8
 * reports about a node from each peer, so a quorum is reached in time even if many nodes fail at once.
 */

import { type Capabilities, extensionsFor } from './extensions.js';
import type { ClusterState, LinkRecord } from './cluster-state.js';
import { sendBack, sendTo } from './members/links.js';
import { restartFlags } from './members/restart.js';
import type { Node } from './node-table.js';
import { flagsOf, NEVER } from './node-table.js';
import type { BodyOf, GossipEntry, Packet, PacketOf, Sender } from './bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG, type MessageName, STATE } from './bus/packet-layout.js';
import type { StepContext } from './step.js';

const GOSSIP_PERCENT = 10;
const GOSSIP_MINIMUM = 3;

export type HeartbeatName = 'PING' | 'PONG' | 'MEET';

export function packetFrom<T extends MessageName>(state: ClusterState, type: T, body: BodyOf<T>): PacketOf<T> {
  return { type, sender: buildHeader(state), body };
}

/**
 * Builds our packet header. A replica announces its primary's slots and config epoch, and its flags mark it as a
 * replica.
 */
export function buildHeader(state: ClusterState): Sender {
  const { me, options, table } = state;
  const shardPrimary = table.shardPrimary();
  const paused = me.role === 'primary' && state.manualFailover?.paused === true;
  return {
    ip: options.announceIp, // if empty, the receiver uses the connection's address
    port: options.port,
    plainPort: options.plainPort,
    busPort: options.busPort,
    senderId: me.id,
    primaryId: me.primaryId ?? '',
    flags: flagsOf(me, me) | (state.rules.sendsCapabilities ? valkeyFlags(shardPrimary) : 0),
    currentEpoch: state.currentEpoch,
    configEpoch: shardPrimary.configEpoch,
    slots: state.slots.snapshotOf(shardPrimary.id),
    replOffset: state.announcedOffset(),
    clusterState: state.health.state === 'ok' ? STATE.ok : STATE.fail,
    messageFlags: (paused ? MESSAGE_FLAG.paused : 0) | (state.durable ? MESSAGE_FLAG.durable : 0),
  };
}

function valkeyFlags(shardPrimary: Node): number {
  const failed = shardPrimary.health === 'failed' ? FLAG.primaryFailed : 0;
  return FLAG.supportsExtensions | FLAG.supportsLightPublish | failed;
}

function heartbeat(state: ClusterState, type: HeartbeatName, receiver: Node | Capabilities, ctx: StepContext): Packet {
  const entries = gossipTargets(state, receiver).map((node) => gossipAbout(node, state.me, ctx));
  const packet = packetFrom(state, type, { kind: 'gossip', entries, extensions: extensionsFor(state, receiver, ctx) });
  // The flag also tells the peer that we read extensions, so it is set even if the packet has none.
  if (state.profile.shardIds) packet.sender.messageFlags |= MESSAGE_FLAG.extensions;
  return packet;
}

/**
 * Chooses the nodes to gossip about: a random sample, plus all PFAIL nodes so that failure reports reach a quorum in
 * time.
 */
function gossipTargets(state: ClusterState, receiver: Node | Capabilities): Node[] {
  // A node that turns out to lack the mode would keep these entries, and never get an answer from their nodes.
  if (state.durable !== null && 'inHandshake' in receiver && receiver.inHandshake) return [];
  const suspects: Node[] = [];
  const rest: Node[] = [];
  for (const node of state.table.all()) {
    if (node === state.me || node === receiver || node.inHandshake) continue;
    if (node.noAddress && node.health !== 'failed') continue; // gossip about a `noaddr` node only if it is FAIL
    if (node.health === 'suspected') suspects.push(node);
    else if (node.link !== null || state.slotCount(node) > 0) rest.push(node);
  }
  const share = (state.table.size * (state.options.gossipPercent ?? GOSSIP_PERCENT)) / 100;
  const wanted = Math.max(GOSSIP_MINIMUM, Math.floor(share));
  return [...sample(rest, wanted, state.random), ...suspects];
}

function sample(nodes: Node[], wanted: number, random: () => number): Node[] {
  const picked: Node[] = [];
  while (picked.length < wanted && nodes.length > 0) {
    const i = Math.floor(random() * nodes.length);
    picked.push(nodes[i]!);
    nodes[i] = nodes.at(-1)!;
    nodes.pop();
  }
  return picked;
}

/**
 * Builds a gossip entry field by field. An object spread is several times slower, and each heartbeat has many entries.
 */
function gossipAbout(node: Node, me: Node, ctx: StepContext): GossipEntry {
  const { ip, port, busPort, plainPort } = node.address;
  return {
    ip,
    port,
    busPort,
    plainPort,
    nodeId: node.id,
    flags: flagsOf(node, me),
    pingSentSec: Math.floor(ctx.toWallTime(node.pingSentAt) / 1000),
    pongReceivedSec: Math.floor(ctx.toWallTime(node.pongReceivedAt) / 1000),
  };
}

/**
 * Sends a PING. If an earlier ping is unanswered, `pingSentAt` is not updated, so a retry does not postpone PFAIL. If
 * the link is still connecting, this only starts the ping timer, and `sendFirstPacket` sends the PING later.
 */
export function ping(state: ClusterState, node: Node, ctx: StepContext): void {
  if (node.link === null) return;
  if (node.pingSentAt === NEVER) node.pingSentAt = ctx.now;
  if (!state.links.get(node.link)?.up) return;
  node.unanswered++;
  node.pingCount++;
  if (state.wording.ping) ctx.log('debug', state.wording.ping(node.id));
  const packet = heartbeat(state, 'PING', node, ctx);
  packet.sender.messageFlags |= restartFlags(state, ctx.now);
  sendTo(state, [node], packet, ctx);
}

/** Sends a PING or MEET as soon as a link is up, so that a node that has just reconnected does not time out. */
export function sendFirstPacket(state: ClusterState, node: Node, ctx: StepContext): void {
  if (node.handshakeCause !== 'command') return ping(state, node, ctx);
  const isRepeated = !node.meetPending; // the first MEET may have been lost with its link
  node.meetPending = false;
  node.unanswered++;
  node.pingCount++;
  const meet = heartbeat(state, 'MEET', node, ctx);
  if (isRepeated) meet.sender.messageFlags |= MESSAGE_FLAG.repeated;
  sendTo(state, [node], meet, ctx);
}

export function replyPong(
  state: ClusterState,
  link: LinkRecord,
  sender: Node | Capabilities,
  ctx: StepContext,
  messageFlags: number,
): void {
  const pong = heartbeat(state, 'PONG', sender, ctx);
  pong.sender.messageFlags |= messageFlags;
  if (link.node !== null && !state.rules.sendsCapabilities) pong.sender.messageFlags |= MESSAGE_FLAG.readsLight;
  sendBack(state, link, pong, ctx);
}

/** Sends an unsolicited PONG, the quickest way to announce a configuration change. */
export function sendPongs(state: ClusterState, nodes: readonly Node[], ctx: StepContext): void {
  for (const node of nodes) sendTo(state, [node], heartbeat(state, 'PONG', node, ctx), ctx);
}

/**
 * Builds an UPDATE message about a node. Slots that the node no longer claims are omitted, so that outdated claims do
 * not spread.
 */
export function updatePacket(state: ClusterState, about: Node): Packet {
  const { id: nodeId, configEpoch } = about;
  return packetFrom(state, 'UPDATE', { kind: 'update', nodeId, configEpoch, slots: state.claimsOf(about) });
}
