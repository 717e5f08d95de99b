/**
 * Detects that this process stalled (it was stopped, swapped out, or its VM was migrated) and may have been replaced.
 *
 *        ticks │ │ │ │                     │ │ │
 *   time ──────┴─┴─┴─┴──── no tick ────────┴─┴─┴──────▶
 *            longer than T/2 and three ticks  ▲ from here, no writes until a majority has replied
 *
 * After a stall, Redis 7.0 briefly accepts writes although a replica may have taken over its slots. Here a primary
 * first pings every voter. Only a reply to a ping sent after the stall counts, because older replies may have been
 * waiting in socket buffers. Replies on a link arrive in order, so the number of older ones is known.
 *
 * Why a majority is enough: a replica that was elected meanwhile has the votes of a majority, and each of those voters
 * has reached the epoch of that election. Any two majorities overlap. So if no reply has a higher current epoch than
 * ours, no election took place. If one has, the node waits for the new configuration as it does after a minority
 * partition. CLUSTER FAILOVER TAKEOVER needs no votes and is not covered.
 *
 * The stall must not count against other nodes, so every pending ping gets a full node timeout again.
 */

import type { ClusterState } from '../cluster-state.js';
import { ping } from '../heartbeat.js';
import type { Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { Turn } from '../turn.js';

/** The shortest stall, in node timeouts. Other nodes need a full timeout to flag us PFAIL, so half is a safe margin. */
const STALL_FACTOR = 1 / 2;
/**
 * The lower bound for that limit: three ticks. No node is replaced faster, because a candidate waits at least 500 ms.
 */
const MIN_STALL_MS = 300;

/** Runs first in every step, so that a stall is detected before the first event after it is handled. */
export function noteStall(state: ClusterState, turn: Turn): void {
  const gapMs = turn.now - state.tickedAt;
  const limitMs = Math.max(state.options.nodeTimeoutMs * STALL_FACTOR, MIN_STALL_MS);
  if (state.tickedAt === NEVER || gapMs <= limitMs) return;
  state.tickedAt = turn.now;
  for (const node of state.table.others()) if (node.pingSentAt !== NEVER) node.pingSentAt = turn.now;
  const voters = state.voters();
  if (!voters.includes(state.me) || voters.length < 2) return;
  const oldAnswers = new Map<NodeId, number>(voters.map(({ id, unanswered }) => [id, unanswered]));
  state.stall = { at: turn.now, gapMs, epoch: state.currentEpoch, oldAnswers, heard: new Set([state.me.id]) };
  state.healthIsStale = true;
  turn.log('verbose', `No tick for ${gapMs} milliseconds: asking the other masters before serving again.`);
  for (const node of voters) if (node !== state.me) ping(state, node, turn);
}

/** Counts a PONG towards the majority that a primary needs after a stall. */
export function hearAfterStall(state: ClusterState, node: Node, turn: Turn): void {
  const { stall } = state;
  if (stall === null) return;
  const old = stall.oldAnswers.get(node.id) ?? 0;
  if (old > 0) {
    stall.oldAnswers.set(node.id, old - 1);
    return;
  }
  if (!state.isVoter(node)) return;
  stall.heard.add(node.id);
  state.healthIsStale = true;
  if (state.voters().filter(({ id }) => stall.heard.has(id)).length < state.quorum()) return;
  if (state.currentEpoch > stall.epoch) state.inMinorityAt = turn.now;
  state.stall = null;
}
