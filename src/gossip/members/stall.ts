/**
 * Detects that this process stalled (it was stopped, swapped out, or its VM was migrated) and may have been replaced.
 *
 *        ticks │ │ │ │                     │ │ │
 *   time ──────┴─┴─┴─┴──── no tick ────────┴─┴─┴──────▶
 *            longer than T/2 and three ticks  ▲ from here, commands wait until a majority has replied
 *
 * After a stall, Redis 7.0 briefly accepts writes although a replica may have taken over its slots. Here a primary
 * first pings every voter. Only a reply to a ping sent after the stall counts, because older replies may have been
 * waiting in socket buffers. Replies on a link arrive in order, so the number of older ones is known.
 *
 * Until then the primary is in doubt. Most stalls are harmless, so it holds commands instead of refusing them, and its
 * cluster state stays ok. It refuses them only if no majority has replied after a node timeout (coverage.ts).
 *
 * Why a majority is enough: a replica that was elected meanwhile has the votes of a majority, and each of those voters
 * has reached the epoch of that election. Any two majorities overlap. So if no reply has a higher current epoch than
 * ours, no election took place. If one has, the doubt lasts until the other nodes have shown that the epoch concerns
 * another shard, and at most as long as the wait after a minority partition. CLUSTER FAILOVER TAKEOVER needs no votes
 * and is not covered.
 *
 * The stall must not count against other nodes, so every pending ping gets a full node timeout again. Until then they
 * only seem reachable. A node therefore tracks its stall in every role: a replica may be promoted in that time, and a
 * primary without slots may import one.
 */

import { isStall, MIN_STALL_MS } from '../../base/stall.js';
import type { ClusterState, Stall } from '../cluster-state.js';
import { ping } from '../heartbeat.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import type { StepContext } from '../step.js';
import { type Doubt, rejoinDelayMs } from './coverage.js';

/** A busy machine can stall every second. Within this time, further stalls are logged only at the verbose level. */
const LOG_INTERVAL_MS = 60_000;

/**
 * A replica waits for news before it changes its primary (replica-migration.ts, sub-replica.ts). It reads none while it
 * does not run, so a long gap between ticks is left out of these delays. On a throttled machine, and while a virtual
 * clock advances, every gap is long. A gap and the run before it therefore count for at least MIN_STALL_MS together.
 */
export function recordTick(state: ClusterState, now: Millis): void {
  const { tickedAt, resumedAt } = state;
  state.tickedAt = now;
  if (tickedAt === NEVER || now - tickedAt <= MIN_STALL_MS) return;
  state.resumedAt = now;
  const leftOutMs = now - Math.max(tickedAt, resumedAt + MIN_STALL_MS);
  for (const node of state.table.all()) node.orphanedAt += leftOutMs; // NEVER stays NEVER
  state.subReplicaAt += leftOutMs;
}

export function isTickOverdue({ tickedAt, options }: Readonly<ClusterState>, now: Millis): boolean {
  return tickedAt !== NEVER && isStall(now - tickedAt, options.nodeTimeoutMs);
}

/** For code that runs between steps: true from the end of a stall until a majority has replied. */
export function hasStalled(state: Readonly<ClusterState>, now: Millis): boolean {
  return state.stall?.majorityAt === null || isTickOverdue(state, now);
}

/**
 * Checks whether this process has stalled. Runs at the start of every step, so that no event is handled before a stall
 * is detected.
 */
export function detectStall(state: ClusterState, ctx: StepContext): void {
  if (!isTickOverdue(state, ctx.now)) return;
  const gapMs = ctx.now - state.tickedAt;
  recordTick(state, ctx.now);
  for (const node of state.table.others()) if (node.pingSentAt !== NEVER) node.pingSentAt = ctx.now;
  const voters = state.voters();
  const isAlone = voters.every((node) => node === state.me);
  logStall(state, gapMs, !isAlone && state.me.role === 'primary', ctx);
  if (isAlone) return;
  const stalePongs = new Map<NodeId, number>(state.table.all().map(({ id, unanswered }) => [id, unanswered]));
  const epoch = state.stall?.epoch ?? state.currentEpoch; // an election during the previous stall is still unexplained
  state.stall = { at: ctx.now, gapMs, epoch, stalePongs, heard: new Set([state.me.id]), majorityAt: null };
  state.healthIsStale = true;
  for (const node of voters) if (node !== state.me) ping(state, node, ctx);
}

function logStall({ stallLog }: ClusterState, gapMs: Millis, holdsCommands: boolean, ctx: StepContext): void {
  const effect = holdsCommands ? ' Commands wait until the other primaries confirm that it has not been replaced.' : '';
  const text = `This node stalled for ${gapMs} ms.${effect}`;
  if (ctx.now - stallLog.loggedAt < LOG_INTERVAL_MS) {
    stallLog.omitted++;
    return ctx.log('verbose', text);
  }
  ctx.log('notice', stallLog.omitted === 0 ? text : `${text} Other stalls since the last notice: ${stallLog.omitted}.`);
  stallLog.loggedAt = ctx.now;
  stallLog.omitted = 0;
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

function countVotersHeard(state: ClusterState, { heard }: Stall): number {
  return state.voters().filter(({ id }) => heard.has(id)).length;
}

/** Ends the wait once a majority has replied. A change of the voters can complete that majority without a PONG. */
export function endStallIfConfirmed(state: ClusterState, ctx: StepContext): void {
  const { stall } = state;
  if (stall === null) return;
  const hadMajority = stall.majorityAt !== null;
  if (!hadMajority && countVotersHeard(state, stall) < state.quorum()) return;
  stall.majorityAt ??= ctx.now;
  const isOver = ctx.now - stall.majorityAt >= rejoinDelayMs(state.options.nodeTimeoutMs);
  if (isOver || !mayHaveLostElection(state, stall)) state.stall = null;
  if (hadMajority) return;
  if (state.stall !== null)
    for (const node of state.table.members()) if (!stall.heard.has(node.id)) ping(state, node, ctx);
  // Voters close the links to a silent node, and votes can get lost with them. If they may vote again, ask again before
  // a sibling with less data does.
  const { election, rules } = state;
  if (!rules.pausesAfterVote && election?.epoch != null && election.startsAt < stall.at) state.election = null;
}

/**
 * A newer epoch is harmless once it has a known owner, so that its election is over, and every node that could have
 * taken our slots has replied without claiming them. A replica of ours may have won although it is marked FAIL.
 */
function mayHaveLostElection(state: ClusterState, { epoch, heard }: Stall): boolean {
  const { me, table, currentEpoch } = state;
  if (!state.isVoter(me) || currentEpoch === epoch) return false;
  const isAwaited = (node: Node): boolean => !heard.has(node.id) && (node.health === 'ok' || node.primaryId === me.id);
  return !state.voters().some((node) => node.configEpoch === currentEpoch) || table.members().some(isAwaited);
}

/** Returns what a primary still waits for after a stall, or null. */
export function doubtOf(state: ClusterState, now: Millis): Doubt | null {
  const { stall } = state;
  if (stall === null || state.me.role !== 'primary') return null;
  const { gapMs, at, majorityAt } = stall;
  const heard = countVotersHeard(state, stall);
  return { gapMs, forMs: now - at, heard, quorum: state.quorum(), awaits: majorityAt === null ? 'majority' : 'winner' };
}
