/**
 * Handles addresses that change and get reused, as in Kubernetes and Docker. Only the node ID identifies a node.
 *
 *   another node replies at a node's address ──▶ `noaddr` ──▶ silent for the node timeout ──▶ FAIL (failure.ts)
 *                                                   └──▶ it pings us, or gossip has its new address
 *
 * A replica checks the ID of its primary with CLUSTER MYID before each sync. If that command is refused, it pings the
 * primary over the bus instead, which needs no permission.
 */

import type { ClusterState, LinkRecord } from '../cluster-state.js';
import { ping } from '../heartbeat.js';
import type { Node } from '../node-table.js';
import type { Packet } from '../bus/packet-codec.js';
import type { StepContext } from '../step.js';
import { closeLink } from './links.js';

/** Clears a node's address and flags it `noaddr`, because another node replied at that address. */
export function loseAddress(state: ClusterState, node: Node, ctx: StepContext): void {
  const age = Math.floor(ctx.now - node.createdAt);
  ctx.log('notice', `PONG contains mismatching sender ID: expected ${node.id}, known for ${age} ms`);
  node.noAddress = true;
  node.address = { ip: '', port: 0, busPort: 0, plainPort: 0 };
  closeLink(state, node.link, ctx);
  ctx.save('a node lost its address');
}

/**
 * Learns our own IP address from an inbound PING or MEET, unless cluster-announce-ip is set. A MEET always updates the
 * address. A PING updates it only if we have no address yet, or if the sender is a known node and no link uses the old
 * address (as after a restart with a new IP).
 */
export function learnMyAddress(state: ClusterState, packet: Packet, link: LinkRecord, ctx: StepContext): void {
  const { me, options } = state;
  if (options.announceIp !== '' || link.localIp === '' || link.localIp === me.address.ip) return;
  const hasMoved = link.node !== null && ![...state.links.values()].some(({ localIp }) => localIp === me.address.ip);
  if (packet.type !== 'MEET' && me.address.ip !== '' && !hasMoved) return;
  me.address = { ...me.address, ip: link.localIp };
  ctx.log('warning', `Peers reach this node at ${link.localIp}`);
  ctx.save('my address was learned');
}

/**
 * Pings our primary to verify its identity. The replication link is already open, so a PONG from the same address
 * proves that the link goes to the right node.
 */
export function verifyPrimary(state: ClusterState, ctx: StepContext): void {
  const primary = state.table.primaryOf(state.me);
  if (primary === null) return;
  state.primaryCheck = { link: primary.link, stalePongs: primary.unanswered };
  ping(state, primary, ctx);
}

/**
 * Completes the primary check when a PONG arrives on an outbound link. Replies to pings sent before the check are
 * skipped, because the primary may have died after sending them.
 */
export function completePrimaryCheck(state: ClusterState, node: Node, pong: Packet, ctx: StepContext): void {
  const { primaryCheck: check, following } = state;
  if (check === null || node.id !== following?.id) return;
  if (node.link === check.link && check.stalePongs-- > 0) return;
  if (node.address.ip !== following.ip || pong.sender.port !== following.port) return;
  state.primaryCheck = null;
  ctx.emit({ kind: 'PrimaryVerified' });
}
