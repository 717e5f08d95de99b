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
import { advanceElection } from '../failover/candidate.js';
import { packetFrom, sendPongs } from '../heartbeat.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import { ageImports } from '../recent-imports.js';
import type { StepContext } from '../step.js';
import { sendTo } from './links.js';
import { countPongAfterStall } from './stall.js';

/** A primary with slots stays FAIL for at least this many node timeouts, to give a replica time to take over. */
const FAIL_UNDO_AFTER = 2;

/**
 * When a voter flags a node PFAIL, it immediately notifies this many other voters. It picks those with the smallest
 * IDs, so that all reports reach the same nodes. In a small cluster, every voter is notified.
 */
const PFAIL_RECIPIENTS = 10;

/**
 * Returns how long a node has been silent while a ping is pending, or 0 if no ping is pending. Any packet from the node
 * counts as a sign of life.
 */
export function silenceOf(node: Pick<Node, 'pingSentAt' | 'heardAt'>, now: Millis): Millis {
  return node.pingSentAt === NEVER ? 0 : Math.min(now - node.pingSentAt, now - node.heardAt);
}

/**
 * Flags the nodes that timed out as PFAIL, and marks them FAIL right away if the existing failure reports make a
 * quorum.
 */
export function markPfail(state: ClusterState, silent: readonly Node[], ctx: StepContext): void {
  const news = silent.filter(({ health }) => health === 'ok');
  if (news.length === 0) return;
  for (const node of news) {
    node.health = 'suspected';
    ctx.log('debug', `*** NODE ${node.id} possibly failing`);
  }
  state.healthIsStale = true;
  for (const node of news) failIfQuorum(state, node, ctx);
  if (state.isVoter(state.me) && news.some(({ health }) => health === 'suspected'))
    sendPongs(state, pfailRecipients(state), ctx);
}

function pfailRecipients(state: ClusterState): Node[] {
  const others = state.voters().filter((node) => node !== state.me && node.health === 'ok');
  return others.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, PFAIL_RECIPIENTS);
}

/** Redis counts the reports of all primaries, although the quorum is a majority of those with slots. */
function mayReport(state: ClusterState, node: Node): boolean {
  return state.rules.onlyVotersReport ? state.isVoter(node) : node.role === 'primary';
}

function failIfQuorum(state: ClusterState, node: Node, ctx: StepContext): void {
  if (node.health !== 'suspected') return;
  const agreeing = state.failReportCount(node, ctx.now) + (mayReport(state, state.me) ? 1 : 0);
  const isAgreed = state.decisions.isFailureAgreed?.(agreeing) ?? agreeing >= state.quorum();
  if (!isAgreed) return;
  ctx.log('notice', `Node ${node.id} goes from PFAIL to FAIL (quorum reached).`);
  announceFail(state, node, ctx);
}

/**
 * Marks a `noaddr` node FAIL once it has been silent for the node timeout. No quorum is required, because Redis nodes
 * never flag such a node PFAIL and a quorum would never form. Valkey marks the node FAIL immediately. We wait, to avoid
 * a failover when the node has only changed its address.
 */
export function failIfLost(state: ClusterState, node: Node, ctx: StepContext): void {
  if (node.pingSentAt === NEVER) node.pingSentAt = ctx.now; // no ping can be sent, but the timer starts
  if (node.health === 'failed' || silenceOf(node, ctx.now) <= state.options.nodeTimeoutMs) return;
  ctx.log('notice', `Node ${node.id} goes to FAIL (another node has its address).`);
  announceFail(state, node, ctx);
}

function announceFail(state: ClusterState, node: Node, ctx: StepContext): void {
  markFailed(state, node, null, ctx);
  sendTo(state, state.table.members(), packetFrom(state, 'FAIL', { kind: 'fail', nodeId: node.id }), ctx);
  runIfOurPrimary(state, node, ctx);
}

/** If the failed node is our primary, schedules the election now instead of on the next tick. */
function runIfOurPrimary(state: ClusterState, failed: Node, ctx: StepContext): void {
  if (state.me.primaryId === failed.id) advanceElection(state, ctx);
}

function markFailed(state: ClusterState, node: Node, by: NodeId | null, ctx: StepContext): void {
  node.health = 'failed';
  node.failedAt = ctx.now;
  node.failedBy = by;
  state.healthIsStale = true;
  ctx.save('a node failed');
}

/** Adds or removes a failure report about another node. */
export function processFailureReport(
  state: ClusterState,
  about: Node,
  sender: Node,
  isDown: boolean,
  ctx: StepContext,
): void {
  if (isDown) {
    if (!mayReport(state, sender) || (state.rules.ignoresReportsAfterFail && about.health === 'failed')) return;
    const isNew = !about.failReports.has(sender.id);
    about.failReports.set(sender.id, ctx.now);
    if (isNew) ctx.log('verbose', `Node ${sender.id} reported node ${about.id} as not reachable.`);
    failIfQuorum(state, about, ctx);
  } else if (about.failReports.delete(sender.id)) {
    ctx.log('verbose', `Failure report from ${sender.id} about ${about.id} withdrawn.`);
  }
}

export function processFail(state: ClusterState, failedId: NodeId, sender: Node, ctx: StepContext): void {
  const node = state.table.get(failedId);
  if (!node || node === state.me || node.inHandshake || node.health === 'failed') return;
  ctx.log('notice', `Node ${sender.id} announces that ${node.id} has failed`);
  markFailed(state, node, sender.id, ctx);
  runIfOurPrimary(state, node, ctx);
}

/** Handles a PONG to one of our pings. It clears PFAIL, and may clear FAIL. */
export function processPong(state: ClusterState, node: Node, ctx: StepContext): void {
  ageImports(state, node, ctx.now);
  node.pongReceivedAt = ctx.now;
  node.pingSentAt = NEVER;
  countPongAfterStall(state, node);
  if (node.unanswered > 0) node.unanswered--;
  node.answeredPing = node.pingCount - node.unanswered;
  if (node.health === 'suspected') recover(state, node, ctx);
  else if (node.health === 'failed') recoverFromFail(state, node, ctx);
}

function recoverFromFail(state: ClusterState, node: Node, ctx: StepContext): void {
  const who = node.role === 'replica' ? 'replica' : 'master without slots';
  if (node.role === 'replica' || state.slotCount(node) === 0) {
    ctx.log('notice', `Node ${node.id} is no longer FAIL: the ${who} answers again.`);
    recover(state, node, ctx);
  } else if (ctx.now - node.failedAt > state.options.nodeTimeoutMs * FAIL_UNDO_AFTER) {
    const message = 'it answers again, and no replica has taken its slots.';
    ctx.log('notice', `Node ${node.id} is no longer FAIL: ${message}`);
    recover(state, node, ctx);
  }
}

function recover(state: ClusterState, node: Node, ctx: StepContext): void {
  node.health = 'ok';
  state.healthIsStale = true;
  ctx.save('a node recovered');
}
