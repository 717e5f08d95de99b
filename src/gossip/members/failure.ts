/**
 * Failure detection: sets and clears the PFAIL and FAIL flags.
 *
 *   PFAIL (`suspected`)   one node's view: a ping has had no reply for the node timeout
 *   FAIL (`failed`)       a quorum of primaries reported PFAIL within two node timeouts; broadcast in a FAIL message
 *
 * Failure reports travel in heartbeats. Redis 7.0 waits for the next regular one, which in a six-node cluster takes 0.2
 * s typically and up to 0.7 s. Here a voter sends a heartbeat as soon as it flags a node PFAIL.
 *
 * This weak agreement is enough because FAIL only triggers an election. The election makes the failover safe.
 */

import type { ClusterState } from '../cluster-state.js';
import { pursueElection } from '../failover/candidate.js';
import { packetFrom, tell } from '../heartbeat.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { Turn } from '../turn.js';
import { sendTo } from './links.js';
import { hearAfterStall } from './stall.js';

/** A primary with slots stays FAIL for at least this many node timeouts, to give a replica time to take over. */
const FAIL_UNDO_AFTER = 2;

/**
 * A new PFAIL is sent immediately to this many voters, those with the smallest IDs, so that the reports collect at the
 * same nodes. In a small cluster that is every voter.
 */
const CONFIDANTS = 10;

/**
 * How long a node has been silent while a ping is pending, or 0 if none is. Any packet from the node resets the time.
 */
export function silenceOf(node: Pick<Node, 'pingSentAt' | 'heardAt'>, now: Millis): Millis {
  return node.pingSentAt === NEVER ? 0 : Math.min(now - node.pingSentAt, now - node.heardAt);
}

/** Flags nodes that timed out as PFAIL. Reports from other nodes may already complete the quorum for FAIL. */
export function suspect(state: ClusterState, silent: readonly Node[], turn: Turn): void {
  const news = silent.filter(({ health }) => health === 'ok');
  if (news.length === 0) return;
  for (const node of news) {
    node.health = 'suspected';
    turn.log('debug', `*** NODE ${node.id} possibly failing`);
  }
  state.healthIsStale = true;
  for (const node of news) failIfQuorum(state, node, turn);
  if (state.isVoter(state.me) && news.some(({ health }) => health === 'suspected'))
    tell(state, confidants(state), turn);
}

function confidants(state: ClusterState): Node[] {
  const others = state.voters().filter((node) => node !== state.me && node.health === 'ok');
  return others.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, CONFIDANTS);
}

function failIfQuorum(state: ClusterState, node: Node, turn: Turn): void {
  if (node.health !== 'suspected') return;
  const agreeing = state.failReportCount(node, turn.now) + (state.me.role === 'primary' ? 1 : 0);
  if (agreeing < state.quorum()) return;
  turn.log('notice', `Marking node ${node.id} as failing (quorum reached).`);
  announceFail(state, node, turn);
}

/**
 * Marks a `noaddr` node FAIL once it has been silent for the node timeout. A quorum would never form, because Redis
 * does not flag such a node PFAIL. Valkey needs no quorum either and does not wait; waiting avoids a failover when the
 * node has only moved.
 */
export function failIfLost(state: ClusterState, node: Node, turn: Turn): void {
  if (node.pingSentAt === NEVER) node.pingSentAt = turn.now; // no ping can be sent, but the timer starts
  if (node.health === 'failed' || silenceOf(node, turn.now) <= state.options.nodeTimeoutMs) return;
  turn.log('notice', `Marking node ${node.id} as failing (another node has its address).`);
  announceFail(state, node, turn);
}

function announceFail(state: ClusterState, node: Node, turn: Turn): void {
  markFailed(state, node, null, turn);
  sendTo(state, state.table.members(), packetFrom(state, 'FAIL', { kind: 'fail', nodeId: node.id }), turn);
  replaceIfMine(state, node, turn);
}

/** If the failed node is our primary, schedules the election now instead of on the next tick. */
function replaceIfMine(state: ClusterState, failed: Node, turn: Turn): void {
  if (state.me.primaryId === failed.id) pursueElection(state, turn);
}

function markFailed(state: ClusterState, node: Node, by: NodeId | null, turn: Turn): void {
  node.health = 'failed';
  node.failedAt = turn.now;
  node.failedBy = by;
  state.healthIsStale = true;
  turn.save('a node failed');
}

/** Adds or removes a primary's failure report about another node. The caller ignores reports from replicas. */
export function hearReport(state: ClusterState, about: Node, sender: Node, isDown: boolean, turn: Turn): void {
  if (isDown) {
    const isNews = !about.failReports.has(sender.id);
    about.failReports.set(sender.id, turn.now);
    if (isNews) turn.log('verbose', `Node ${sender.id} reported node ${about.id} as not reachable.`);
    failIfQuorum(state, about, turn);
  } else if (about.failReports.delete(sender.id)) {
    turn.log('verbose', `Node ${sender.id} reported node ${about.id} is back online.`);
  }
}

export function hearFail(state: ClusterState, failedId: NodeId, sender: Node, turn: Turn): void {
  const node = state.table.get(failedId);
  if (!node || node === state.me || node.inHandshake || node.health === 'failed') return;
  turn.log('notice', `FAIL message received from ${sender.id} about ${node.id}`);
  markFailed(state, node, sender.id, turn);
  replaceIfMine(state, node, turn);
}

/** Handles a PONG to one of our pings. It clears PFAIL, and may clear FAIL. */
export function hearAnswer(state: ClusterState, node: Node, turn: Turn): void {
  node.pongReceivedAt = turn.now;
  node.pingSentAt = NEVER;
  hearAfterStall(state, node, turn);
  if (node.unanswered > 0) node.unanswered--;
  if (node.health === 'suspected') recover(state, node, turn);
  else if (node.health === 'failed') recoverFromFail(state, node, turn);
}

function recoverFromFail(state: ClusterState, node: Node, turn: Turn): void {
  const who = node.role === 'replica' ? 'replica' : 'master without slots';
  if (node.role === 'replica' || state.slotCount(node) === 0) {
    turn.log('notice', `Clear FAIL state for node ${node.id}: ${who} is reachable again.`);
    recover(state, node, turn);
  } else if (turn.now - node.failedAt > state.options.nodeTimeoutMs * FAIL_UNDO_AFTER) {
    const words = 'is reachable again and nobody is serving its slots after some time.';
    turn.log('notice', `Clear FAIL state for node ${node.id}: ${words}`);
    recover(state, node, turn);
  }
}

function recover(state: ClusterState, node: Node, turn: Turn): void {
  node.health = 'ok';
  state.healthIsStale = true;
  turn.save('a node recovered');
}
