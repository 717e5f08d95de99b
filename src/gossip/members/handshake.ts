/**
 * The handshake, by which an unknown node joins the cluster.
 *
 *   CLUSTER MEET b ──▶ a                                              b
 *                      │ adds b with a temporary ID ───── MEET ───────▶ │ adds a with a temporary ID
 *                      │ gives b its real ID ◀─────────── PONG ──────── │
 *                      │ ◀─────────────────────────────── PING ──────── │ on b's own outbound link
 *                      │ ──────────────────────────────── PONG ───────▶ │ gives a its real ID
 *
 * A handshake takes the real ID only from the reply to our own packet. The other nodes learn of both through gossip: an
 * entry from a known node is enough to add a node under its real ID.
 */

import { type ClusterState, type LinkRecord, randomId } from '../cluster-state.js';
import type { BusAddress, Node } from '../node-table.js';
import { newNode, roleOf } from '../node-table.js';
import type { GossipEntry, Packet } from '../bus/packet-codec.js';
import { FLAG } from '../bus/packet-layout.js';
import type { StepContext } from '../step.js';
import { closeLinksOf } from './links.js';

/** The minimum handshake timeout, used when the node timeout is shorter. */
export const MIN_HANDSHAKE_MS = 1000;

/** Starts a handshake for CLUSTER MEET, unless one with that address is already in progress. */
export function startHandshake(state: ClusterState, address: BusAddress, ctx: StepContext): void {
  const known = state.table.all().some((node) => node.inHandshake && sameAddress(node.address, address));
  if (known) return;
  const node = newNode(randomId(state.random), address, ctx.now);
  node.inHandshake = node.meetPending = node.repeatsMeet = true;
  state.table.add(node);
}

/** Starts a handshake with the sender of a MEET. The sender is trusted because an operator told it to meet us. */
export function acceptMeet(state: ClusterState, packet: Packet, link: LinkRecord, ctx: StepContext): void {
  const address = statedAddress(packet, link);
  const known = state.table.all().some((node) => node.inHandshake && sameAddress(node.address, address));
  if (known || address.ip === '') return; // a repeated MEET needs no second entry
  state.table.add(newNode(randomId(state.random), address, ctx.now)).inHandshake = true;
  ctx.save('a handshake began');
}

/**
 * Replaces a node's temporary ID with the real ID from its first reply. Returns false if the real ID is already known,
 * in which case the caller removes the duplicate node.
 */
export function completeHandshake(state: ClusterState, node: Node, packet: Packet, ctx: StepContext): boolean {
  const { senderId, flags } = packet.sender;
  if (state.table.get(senderId)) {
    ctx.log('verbose', `The handshake reached ${senderId}, which is already a member.`);
    return false;
  }
  ctx.log('debug', `The node with the temporary ID ${node.id} is ${senderId}`);
  state.table.rename(node, senderId);
  ctx.log('debug', `Node ${node.id} is now a member.`);
  node.inHandshake = false;
  if (state.rules.repeatsMeet) node.repeatsMeet = true; // its side of the handshake may have timed out
  node.role = roleOf(flags);
  ctx.save('a handshake completed');
  return true;
}

/** Adds a node from a gossip entry, unless CLUSTER FORGET removed it within the last minute. */
export function addFromGossip(state: ClusterState, entry: GossipEntry, ctx: StepContext): Node | null {
  if (entry.flags & (FLAG.noAddress | FLAG.handshake) || isForgotten(state, entry.nodeId, ctx)) return null;
  const { ip, port, busPort, plainPort } = entry;
  const node = state.table.add(newNode(entry.nodeId, { ip, port, busPort, plainPort }, ctx.now));
  node.role = roleOf(entry.flags);
  node.noFailover = (entry.flags & FLAG.noFailover) !== 0;
  if (entry.flags & FLAG.suspected) node.health = 'suspected';
  if (entry.flags & FLAG.failed) {
    node.health = 'failed';
    node.failedAt = ctx.now;
  }
  state.healthIsStale = true;
  return node;
}

/** Removes a node along with its slot assignments, slot migrations, links and failure reports. */
export function forgetNode(state: ClusterState, node: Node, ctx: StepContext): void {
  closeLinksOf(state, node, ctx);
  state.unassignSlots(node);
  state.moves.rename(node.id, null);
  state.table.remove(node);
  state.verdicts.delete(node.id);
  state.healthIsStale = true;
}

function isForgotten(state: ClusterState, id: string, ctx: StepContext): boolean {
  for (const [name, until] of state.forgotten) if (ctx.now > until) state.forgotten.delete(name);
  return state.forgotten.has(id);
}

/** Returns the sender's address from a packet header, falling back to the link's remote IP if the header has no IP. */
export function statedAddress({ sender }: Packet, link: LinkRecord): BusAddress {
  const { ip, port, busPort, plainPort } = sender;
  return { ip: ip || link.remoteIp, port, busPort, plainPort };
}

export function sameAddress(a: BusAddress, b: BusAddress): boolean {
  return a.ip.toLowerCase() === b.ip.toLowerCase() && a.port === b.port && a.busPort === b.busPort;
}
