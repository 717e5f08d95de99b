/**
 * The way in which a stranger becomes a member.
 *
 *   operator: MEET b ──▶ a                                              b
 *                        │ knows b under a made-up name, connects ────▶ │ MEET from a stranger: it is let in, under
 *                        │                                              │ a made-up name too, and gets a PONG
 *                        │ ◀─────────────── PONG, with b's true name ── │
 *                        │ renames b: done       b connects to a, sends PING, takes a's true name from the PONG: done
 *
 * A true name is only ever taken from the answer to our own packet, not on trust. All others learn of the two by
 * gossip: a member's word is enough to add a node under its true name.
 */

import { type ClusterState, type LinkRecord, randomId } from '../cluster-state.js';
import type { BusAddress, Node } from '../node-table.js';
import { newNode, roleOf } from '../node-table.js';
import type { GossipEntry, Packet } from '../bus/packet-codec.js';
import { FLAG } from '../bus/packet-layout.js';
import type { Turn } from '../turn.js';
import { closeLinksOf } from './links.js';

/** A handshake that takes longer than the node timeout is given up, but not within a second. */
export const MIN_HANDSHAKE_MS = 1000;

/** Begins a handshake by CLUSTER MEET. A second one for the same address changes nothing. */
export function startHandshake(state: ClusterState, address: BusAddress, turn: Turn): void {
  const known = state.table.all().some((node) => node.inHandshake && sameAddress(node.address, address));
  if (known) return;
  const node = newNode(randomId(state.random), address, turn.now);
  state.table.add({ ...node, inHandshake: true, meetPending: true, metByOrder: true });
}

/** Begins a handshake by a MEET packet. Its gossip is believed, too: an operator has ordered its sender to meet us. */
export function letIn(state: ClusterState, packet: Packet, link: LinkRecord, turn: Turn): void {
  const address = statedAddress(packet, link);
  const known = state.table.all().some((node) => node.inHandshake && sameAddress(node.address, address));
  if (known || address.ip === '') return; // the MEET was repeated: one provisional entry is enough
  state.table.add({ ...newNode(randomId(state.random), address, turn.now), inHandshake: true });
  turn.save('a handshake began');
}

/** Takes the name of a node from its first answer; false if the name is known already, and this entry is removed. */
export function completeHandshake(state: ClusterState, node: Node, packet: Packet, turn: Turn): boolean {
  const { senderId, flags } = packet.sender;
  if (state.table.get(senderId)) {
    turn.log('verbose', `Handshake: we already know node ${senderId}, updating the address if needed.`);
    return false;
  }
  turn.log('debug', `Renaming node ${node.id} into ${senderId}`);
  state.table.rename(node, senderId);
  turn.log('debug', `Handshake with node ${node.id} completed.`);
  node.inHandshake = false;
  node.role = roleOf(flags);
  turn.save('a handshake completed');
  return true;
}

/** Adds a node that a member gossips about, unless it was forgotten by order a short while ago. */
export function takeIn(state: ClusterState, entry: GossipEntry, turn: Turn): void {
  if (entry.flags & (FLAG.noAddress | FLAG.handshake) || isForgotten(state, entry.nodeId, turn)) return;
  const { ip, port, busPort, plainPort } = entry;
  const node = state.table.add(newNode(entry.nodeId, { ip, port, busPort, plainPort }, turn.now));
  node.role = roleOf(entry.flags);
  node.noFailover = (entry.flags & FLAG.noFailover) !== 0;
  if (entry.flags & FLAG.suspected) node.health = 'suspected';
  if (entry.flags & FLAG.failed) {
    node.health = 'failed';
    node.failedAt = turn.now;
  }
  state.healthIsStale = true;
}

/** Removes a node with everything that belongs to it: slots, moves, links, reports. */
export function forgetNode(state: ClusterState, node: Node, turn: Turn): void {
  closeLinksOf(state, node, turn);
  state.takeSlots(node);
  state.moves.rename(node.id, null);
  state.table.remove(node);
  state.verdicts.delete(node.id);
  state.healthIsStale = true;
}

function isForgotten(state: ClusterState, id: string, turn: Turn): boolean {
  for (const [name, until] of state.forgotten) if (turn.now > until) state.forgotten.delete(name);
  return state.forgotten.has(id);
}

/** The address that a node states; without an ip, the one it connects from. */
export function statedAddress({ sender }: Packet, link: LinkRecord): BusAddress {
  const { ip, port, busPort, plainPort } = sender;
  return { ip: ip || link.remoteIp, port, busPort, plainPort };
}

export function sameAddress(a: BusAddress, b: BusAddress): boolean {
  return a.ip.toLowerCase() === b.ip.toLowerCase() && a.port === b.port && a.busPort === b.busPort;
}
