/**
 * Manual failover (CLUSTER FAILOVER): a replica replaces a healthy primary without losing a write.
 *
 *   replica                                         primary
 *      │ PING (to all voters), MFSTART                 │
 *      ├──────────────────────────────────────────────▶│ pauses client writes
 *      │ PING with the `paused` flag and offset o      │
 *      │◀──────────────────────────────────────────────┤
 *      │ reaches offset o, then requests votes with the `forceAck` flag, because the primary is not FAIL
 *
 * FORCE skips the exchange with the primary. TAKEOVER also skips the election.
 *
 * The primary sets `paused` only after the pause has taken effect and it has read its offset again. An earlier offset
 * could miss a write, and the replica would be promoted without it.
 */

import type { ClusterState } from '../cluster-state.js';
import { packetFrom, ping } from '../heartbeat.js';
import { sendTo } from '../members/links.js';
import type { Node } from '../node-table.js';
import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { StepContext } from '../step.js';
import { electionTimes } from './election.js';

const MANUAL_FAILOVER = {
  timeoutMs: 5000,
  pauseFactor: 2, // writes stay paused for this multiple of `timeoutMs`, to outlast the election
} as const;

const INITIAL_STATE = { by: null, paused: false, primaryOffset: null, agreed: false } as const;

/** Starts a manual failover on the replica. `handed-over` is FORCE, requested by a primary that shuts down. */
export function beginManualFailover(
  state: ClusterState,
  how: 'agreed' | 'forced' | 'handed-over',
  primary: Node,
  ctx: StepContext,
): void {
  endManualFailover(state, ctx);
  reuseOrDropElection(state, ctx);
  const endsAt = ctx.now + timeoutOf(state);
  state.manualFailover = { ...INITIAL_STATE, endsAt, agreed: how !== 'agreed' };
  // Only heartbeats announce our role, and we may have just become a replica. A node that still sees us as a primary
  // would ignore MFSTART and refuse its vote.
  for (const node of new Set([primary, ...state.voters()])) ping(state, node, ctx);
  if (how === 'handed-over') return ctx.log('warning', 'Forced failover primary request accepted.');
  if (how === 'forced') return ctx.log('warning', 'CLUSTER FAILOVER FORCE: starting an election without the primary.');
  ctx.log('warning', 'Manual failover: asking the primary to pause writes.');
  sendTo(state, [primary], packetFrom(state, 'MFSTART', { kind: 'empty' }), ctx);
}

/**
 * An earlier election must not delay a manual failover. But a voter that pauses after its vote would refuse a new
 * election for two node timeouts, so one that can still be won continues, as in Redis.
 */
function reuseOrDropElection(state: ClusterState, ctx: StepContext): void {
  const { election } = state;
  state.election = null;
  if (election === null || election.epoch === null) return;
  const { epoch, startsAt, votes } = election;
  const ageMs = ctx.now - startsAt;
  const isOpen =
    ageMs < electionTimes(state.options.nodeTimeoutMs).timeoutMs &&
    (ageMs < timeoutOf(state) || votes.size >= state.quorum()) &&
    state.voters().every(({ configEpoch }) => configEpoch < epoch);
  if (isOpen && state.rules.pausesAfterVote) {
    election.claimEpoch = -1; // a voter may have missed the request, or refused one that was not forced
    state.election = election;
  } else if (state.wording.electionReset) ctx.log('warning', state.wording.electionReset(epoch));
}

/** Handles MFSTART on the primary: pauses client writes for the replica that sent it. */
export function onManualFailoverStart(state: ClusterState, replica: Node, ctx: StepContext): void {
  if (state.me.role !== 'primary' || replica.primaryId !== state.me.id) return;
  endManualFailover(state, ctx);
  state.manualFailover = { ...INITIAL_STATE, endsAt: ctx.now + timeoutOf(state), by: replica.id };
  const untilMs = ctx.now + timeoutOf(state) * MANUAL_FAILOVER.pauseFactor;
  ctx.emit({ kind: 'WritesPaused', untilMs });
  ctx.log('warning', `Manual failover requested by replica ${replica.id}.`);
}

/** On the primary: once the host reports the offset after pausing writes, sends that offset to the replica. */
export function onOffsetKnown(state: ClusterState, ctx: StepContext): void {
  const { manualFailover } = state;
  if (!manualFailover || manualFailover.by === null || manualFailover.paused) return;
  manualFailover.paused = true;
  const replica = state.table.get(manualFailover.by);
  if (replica) ping(state, replica, ctx);
}

/**
 * On the replica: records the offset of the paused primary. That offset can still grow, because a primary tells its
 * replicas when an atomic slot migration ends. A replica that has passed the recorded offset takes the next one.
 */
export function processPausedOffset(state: ClusterState, sender: Node, messageFlags: number, ctx: StepContext): void {
  const { manualFailover, me } = state;
  if (!manualFailover || manualFailover.agreed || me.role !== 'replica' || me.primaryId !== sender.id) return;
  const { primaryOffset } = manualFailover;
  const isWanted = primaryOffset === null || Math.min(me.replOffset, sender.replOffset) > primaryOffset;
  if ((messageFlags & MESSAGE_FLAG.paused) === 0 || !isWanted) return;
  manualFailover.primaryOffset = sender.replOffset;
  ctx.log('warning', `Manual failover: the primary has paused at offset ${sender.replOffset}`);
  ctx.emit({ kind: 'OffsetWanted' }); // our recorded offset may be up to one tick old
}

/** On the replica: allows the election once the primary's whole replication stream is applied. */
export function agreeIfCaughtUp(state: ClusterState, ctx: StepContext): void {
  const { manualFailover, me } = state;
  if (!manualFailover || me.role !== 'replica' || manualFailover.agreed) return;
  // Under `durability quorum`, rounds keep advancing the offset of a paused primary.
  const isAhead = state.durable !== null && me.replOffset > (manualFailover.primaryOffset ?? Infinity);
  if ((manualFailover.primaryOffset !== me.replOffset && !isAhead) || state.data !== 'synced') return;
  manualFailover.agreed = true;
  ctx.log('warning', 'Manual failover: this replica has caught up, so the election begins.');
}

/**
 * Aborts a manual failover when the primary offers a full sync. The primary has restarted and is no longer paused, so
 * promoting this replica would lose new writes.
 */
export function abortOnNewStream(state: ClusterState, ctx: StepContext): void {
  if (!state.manualFailover?.agreed || state.manualFailover.primaryOffset === null) return;
  ctx.log('warning', 'Manual failover aborted: the primary lost its replication history after pausing writes.');
  endManualFailover(state, ctx);
  state.election = null; // discard votes granted for the aborted failover
}

export function abortOnTimeout(state: ClusterState, ctx: StepContext): void {
  if (!state.manualFailover || ctx.now <= state.manualFailover.endsAt) return;
  ctx.log('warning', 'Manual failover timed out.');
  endManualFailover(state, ctx);
}

export function endManualFailover(state: ClusterState, ctx: StepContext): void {
  if (state.manualFailover && state.manualFailover.by !== null) ctx.emit({ kind: 'WritesResumed' });
  state.manualFailover = null;
}

function timeoutOf({ options }: ClusterState): number {
  return options.manualFailoverTimeoutMs ?? MANUAL_FAILOVER.timeoutMs;
}
