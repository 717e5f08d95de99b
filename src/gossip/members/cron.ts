/**
 * The periodic work of each tick (part of Redis' `clusterCron`): opens links, sends pings and detects timeouts.
 *
 *   last PONG older than T/2     ──▶ send a PING                       T = node timeout
 *   PING pending, silent for T/2 ──▶ reopen the link, in case only the connection is broken
 *   PING pending, silent for T   ──▶ flag the node PFAIL
 *
 * Once a second, it also samples five random nodes and pings the one with the oldest PONG. In a large cluster this
 * keeps most nodes fresh, so the T/2 rule rarely applies.
 */

import type { ClusterState } from '../cluster-state.js';
import { meet, ping } from '../heartbeat.js';
import type { Node } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { Turn } from '../turn.js';
import { failIfLost, silenceOf, suspect } from './failure.js';
import { forgetNode, MIN_HANDSHAKE_MS } from './handshake.js';
import { closeLink, connect } from './links.js';

const TICKS_PER_RANDOM_PING = 10;
const RANDOM_PING_SAMPLE = 5;

export function patrol(state: ClusterState, turn: Turn): void {
  const handshakeLimitMs = Math.max(state.options.nodeTimeoutMs, MIN_HANDSHAKE_MS);
  for (const node of state.table.others()) {
    if (node.inHandshake && turn.now - node.createdAt > handshakeLimitMs) forgetNode(state, node, turn);
    else connect(state, node, turn);
  }
  if (state.tickCount % TICKS_PER_RANDOM_PING === 0) pingSomebody(state, turn);
  for (const node of state.table.members()) if (node.noAddress) failIfLost(state, node, turn);
  const members = state.table.members().filter((node) => !node.noAddress);
  for (const node of members) {
    if (node.metByOrder) meetAgain(state, node, handshakeLimitMs, turn);
    watch(state, node, turn);
  }
  const silent = members.filter((node) => silenceOf(node, turn.now) > state.options.nodeTimeoutMs);
  suspect(state, silent, turn);
}

function pingSomebody(state: ClusterState, turn: Turn): void {
  const nodes = state.table.all();
  let chosen: Node | null = null;
  for (let i = 0; i < RANDOM_PING_SAMPLE; i++) {
    const node = nodes[Math.floor(state.random() * nodes.length)]!;
    if (node === state.me || node.inHandshake || node.link === null || node.pingSentAt !== NEVER) continue;
    if (chosen === null || node.pongReceivedAt < chosen.pongReceivedAt) chosen = node;
  }
  if (chosen === null) return;
  turn.log('debug', `Pinging node ${chosen.id}`);
  ping(state, chosen, turn);
}

/**
 * Sends MEET again to a node that replies to pings but opens no link to us: it missed our MEET, or its side of the
 * handshake timed out. Retries stop once an inbound link has existed long enough for that handshake to be complete. If
 * the node forgets us after that, an operator asked it to.
 */
function meetAgain(state: ClusterState, node: Node, handshakeLimitMs: number, turn: Turn): void {
  const isUp = node.link !== null && state.links.get(node.link)?.up === true;
  const answers = isUp && silenceOf(node, turn.now) <= state.options.nodeTimeoutMs / 2;
  if (node.inboundLink !== null && turn.now - node.inboundCreatedAt > handshakeLimitMs * 2) node.metByOrder = false;
  if (node.inboundLink !== null || !answers) node.uncalledAt = NEVER;
  else if (node.uncalledAt === NEVER) node.uncalledAt = turn.now;
  if (node.uncalledAt === NEVER || turn.now - node.uncalledAt <= handshakeLimitMs) return;
  node.uncalledAt = turn.now;
  turn.log('notice', `Sending MEET packet to node ${node.id} because there is no inbound link for it`);
  meet(state, node, turn);
}

function watch(state: ClusterState, node: Node, turn: Turn): void {
  const { nodeTimeoutMs } = state.options;
  if (linkLooksDead(node, nodeTimeoutMs, turn.now)) closeLink(state, node.link, turn);
  if (node.pingSentAt === NEVER && turn.now - node.pongReceivedAt > nodeTimeoutMs / 2) return ping(state, node, turn);
  if (state.manualFailover?.by === node.id && state.manualFailover.paused) ping(state, node, turn);
}

/**
 * Whether to reopen a link. This happens at most once per node timeout; a node that is really down gets flagged PFAIL.
 */
function linkLooksDead(node: Node, nodeTimeoutMs: number, now: number): boolean {
  const isOld = node.link !== null && now - node.linkCreatedAt > nodeTimeoutMs;
  return isOld && silenceOf(node, now) > nodeTimeoutMs / 2;
}
