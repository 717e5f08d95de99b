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
 * The stall must not count against other nodes, so every pending ping gets a full node timeout again. Until then they
 * only seem reachable. A node therefore tracks its stall in every role: a replica may be promoted in that time, and a
 * primary without slots may import one.
 */

import { isStall } from '../../base/stall.js';
import type { ClusterState, Stall } from '../cluster-state.js';
import { ping } from '../heartbeat.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { StepContext } from '../step.js';

function isTickOverdue({ tickedAt, options }: Readonly<ClusterState>, now: Millis): boolean {
  return tickedAt !== NEVER && isStall(now - tickedAt, options.nodeTimeoutMs);
}

/** For code that runs between steps: true from the end of a stall until a majority has replied. */
export function hasStalled(state: Readonly<ClusterState>, now: Millis): boolean {
  return state.stall !== null || isTickOverdue(state, now);
}

/**
 * Checks whether this process has stalled. Runs at the start of every step, so that no event is handled before a stall
 * is detected.
 */
export function detectStall(state: ClusterState, ctx: StepContext): void {
  if (!isTickOverdue(state, ctx.now)) return;
  const gapMs = ctx.now - state.tickedAt;
  state.tickedAt = ctx.now;
  for (const node of state.table.others()) if (node.pingSentAt !== NEVER) node.pingSentAt = ctx.now;
  const voters = state.voters();
  if (voters.every((node) => node === state.me)) return;
  const stalePongs = new Map<NodeId, number>(state.table.all().map(({ id, unanswered }) => [id, unanswered]));
  state.stall = { at: ctx.now, gapMs, epoch: state.currentEpoch, stalePongs, heard: new Set([state.me.id]) };
  state.healthIsStale = true;
  ctx.log('verbose', `This node stalled for ${gapMs} ms. Checking with the other primaries before serving again.`);
  for (const node of voters) if (node !== state.me) ping(state, node, ctx);
}

/** Counts a PONG towards the majority that is needed after a stall. Its sender may become a voter only later. */
export function countPongAfterStall(state: ClusterState, node: Node): void {
  const { stall } = state;
  if (stall === null) return;
  const old = stall.stalePongs.get(node.id) ?? 0;
  if (old > 0) {
    stall.stalePongs.set(node.id, old - 1);
    return;
  }
  stall.heard.add(node.id);
  state.healthIsStale = true;
}

export function countVotersHeard(state: ClusterState, { heard }: Stall): number {
  return state.voters().filter(({ id }) => heard.has(id)).length;
}

/** Ends the wait once a majority has replied. A change of the voters can complete that majority without a PONG. */
export function endStallIfConfirmed(state: ClusterState, ctx: StepContext): void {
  const { stall } = state;
  if (stall === null || countVotersHeard(state, stall) < state.quorum()) return;
  if (state.isVoter(state.me) && state.currentEpoch > stall.epoch) state.inMinorityAt = ctx.now;
  state.stall = null;
  // Voters close the links to a silent node, and votes can get lost with them. If they may vote again, ask again before
  // a sibling with less data does.
  const { election, rules } = state;
  if (!rules.pausesAfterVote && election?.epoch != null && election.startsAt < stall.at) state.election = null;
}
