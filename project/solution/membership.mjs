/**
 * A node becomes a member in two ways: an operator introduces it with CLUSTER MEET, or a member gossips about it.
 * A PING is not enough, or two clusters would merge when one reuses an address of the other.
 */
import { BUS_OFFSET, connect } from '../starter/js/runtime.mjs';
import { Member, now } from './cluster.mjs';

/** @import { Cluster, GossipEntry, Link, Packet } from './cluster.mjs' */

/**
 * The operator gives only an address. The PONG will bring the ID.
 * @type {(cluster: Cluster, ip: string, port: number) => void}
 */
export function meet(cluster, ip, port) {
  const link = connect(ip, port + BUS_OFFSET);
  cluster.meetings.add(link);
  link.send(cluster.packet('MEET'));
}

/**
 * Returns the member that sent the packet, or undefined for a stranger.
 * @type {(cluster: Cluster, packet: Packet, link: Link) => Member | undefined}
 */
export function identify(cluster, { type, sender }, link) {
  const answersMeet = cluster.meetings.delete(link);
  if (type !== 'MEET' && !answersMeet) return cluster.find(sender.id);
  const member = cluster.find(sender.id) ?? add(cluster, { ...sender, ip: sender.ip || link.remoteIp });
  if (answersMeet) {
    member.link?.close();
    member.link = link;
  }
  return member;
}

/**
 * Gossip gives only the address. The role and the slots come from the new member's own heartbeats.
 * @type {(cluster: Cluster, gossip: GossipEntry[]) => void}
 */
export function learnMembers(cluster, gossip) {
  for (const entry of gossip) if (!cluster.find(entry.id) && !entry.flags.has('noaddr')) add(cluster, entry);
}

/** @param {Cluster} cluster */
export function sendHeartbeats(cluster) {
  const intervalMs = Math.min(1000, cluster.nodeTimeoutMs / 2);
  for (const peer of cluster.peers) {
    if (peer.link === null || peer.link.isClosed) peer.link = connect(peer.ip, peer.busPort);
    else if (now() - peer.pingedAt < intervalMs) continue;
    peer.link.send(cluster.packet('PING'));
    peer.pingedAt = now();
    // Neither a new PING nor a new link restarts the wait, or a dead peer would never time out.
    peer.waitingSince ??= now();
  }
}

/** @type {(cluster: Cluster, entry: GossipEntry) => Member} */
function add(cluster, entry) {
  const member = new Member(entry);
  cluster.members.push(member);
  cluster.save();
  return member;
}
