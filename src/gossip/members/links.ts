/**
 * Cluster bus links. Each pair of nodes has two, because each side opens one.
 *
 *      we ──PING──▶ peer        `link`: outbound, reopened on the next tick if closed. A PONG on it shows liveness.
 *      we ◀──PONG── peer
 *      we ◀──PING── peer        `inboundLink`: attributed to the peer when its first packet arrives.
 *      we ──PONG──▶ peer
 *
 * Closing a link deletes its record immediately, so later events for that link are ignored.
 */

import type { ClusterState, LinkRecord } from '../cluster-state.js';
import type { LinkId, Node } from '../node-table.js';
import { NEVER } from '../node-table.js';
import { type Packet, packetSize } from '../bus/packet-codec.js';
import type { StepContext } from '../step.js';

/** Opens the outbound link to a node, if the node has an address and no link. */
export function connect(state: ClusterState, node: Node, ctx: StepContext): void {
  const { ip, busPort } = node.address;
  if (node.link !== null || node.noAddress || ip === '' || busPort === 0) return;
  const id = ++state.linksOpened;
  const createdMs = ctx.toWallTime(ctx.now);
  state.links.set(id, { id, inbound: false, node, up: false, remoteIp: ip, localIp: '', createdMs });
  node.link = id;
  node.linkCreatedAt = ctx.now;
  node.unanswered = 0;
  state.stall?.stalePongs.delete(node.id); // a new link has no PONGs in flight
  ctx.emit({ kind: 'Connect', link: id, nodeId: node.id, ip, busPort });
}

export function acceptLink(state: ClusterState, id: LinkId, remoteIp: string, localIp: string): void {
  state.links.set(id, { id, inbound: true, node: null, up: true, remoteIp, localIp, createdMs: 0 });
}

/** Associates an inbound link with the node that sent a packet on it, and closes that node's previous inbound link. */
export function attachInboundLink(state: ClusterState, link: LinkRecord, sender: Node, ctx: StepContext): void {
  if (!link.inbound || link.node === sender) return;
  if (link.node?.inboundLink === link.id) link.node.inboundLink = null;
  if (sender.inboundLink !== null) {
    ctx.log('debug', `Node ${sender.id} reconnected: link ${link.id} takes over from link ${sender.inboundLink}`);
    closeLink(state, sender.inboundLink, ctx);
  }
  link.node = sender;
  link.createdMs = ctx.toWallTime(ctx.now);
  sender.inboundLink = link.id;
}

/**
 * Finds the inbound link on which a node spoke before it was known. Gossip can postpone its next packet on that link
 * for many node timeouts, and until then CLUSTER LINKS would omit the link.
 */
export function findInboundLink(state: ClusterState, node: Node, ctx: StepContext): void {
  const link = [...state.links.values()].findLast((each) => each.inbound && !each.node && each.senderId === node.id);
  if (link !== undefined) attachInboundLink(state, link, node, ctx);
}

export function closeLink(state: ClusterState, id: LinkId | null, ctx: StepContext): void {
  if (id === null) return;
  dropLink(state, id);
  ctx.emit({ kind: 'CloseLink', link: id });
}

export function closeLinksOf(state: ClusterState, node: Node, ctx: StepContext): void {
  closeLink(state, node.link, ctx);
  closeLink(state, node.inboundLink, ctx);
}

/**
 * Handles a link that was closed by the peer or could not connect. For an outbound link this starts the ping timer:
 * without a link no ping is sent, so the node would otherwise never time out.
 */
export function onLinkDown(state: ClusterState, id: LinkId, reason: string, ctx: StepContext): void {
  const link = state.links.get(id);
  if (!link) return;
  const { node } = link;
  dropLink(state, id);
  if (link.inbound || node === null) return;
  if (node.pingSentAt === NEVER) node.pingSentAt = ctx.now;
  if (link.up) return ctx.log('debug', `A bus link broke: ${reason}`);
  const { ip, busPort } = node.address;
  ctx.log('verbose', `Cannot open a bus link to ${node.id} at ${ip}:${busPort}: ${reason}`);
}

/** Closes a link whose send buffer is over the limit. An outbound link is reopened on the next tick. */
export function onLinkCongested(state: ClusterState, id: LinkId, queuedBytes: number, ctx: StepContext): void {
  const link = state.links.get(id);
  if (!link) return;
  const direction = link.inbound ? 'from' : 'to';
  const peer = `${direction} node ${link.node?.id ?? ''}, ${queuedBytes} bytes unsent`;
  ctx.log('warning', `Closing a bus link (${peer}) that exceeds cluster-link-sendbuf-limit.`);
  state.linksOverLimit++;
  closeLink(state, id, ctx);
}

function dropLink(state: ClusterState, id: LinkId): void {
  const link = state.links.get(id);
  if (!link) return;
  state.links.delete(id);
  if (link.node?.link === id) link.node.link = null;
  if (link.node?.inboundLink === id) link.node.inboundLink = null;
}

/**
 * Sends a packet to each node over its outbound link. Nodes without a link are skipped, and catch up from a later
 * heartbeat.
 */
export function sendTo(state: ClusterState, nodes: readonly Node[], packet: Packet, ctx: StepContext): void {
  const links = nodes.flatMap((node) => (node.link === null ? [] : [node.link]));
  state.countSent(packet.type, links.length, links.length * packetSize(packet.body));
  ctx.send(links, packet);
}

/** Sends a reply over the link on which the request arrived. */
export function sendBack(state: ClusterState, link: LinkRecord, packet: Packet, ctx: StepContext): void {
  state.countSent(packet.type, 1, packetSize(packet.body));
  ctx.send([link.id], packet);
}
