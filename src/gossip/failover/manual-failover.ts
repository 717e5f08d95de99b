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
import type { Turn } from '../turn.js';

const MANUAL_FAILOVER = {
  timeoutMs: 5000,
  pauseFactor: 2, // × timeout: writes stay paused while the election may still be running
} as const;

const NOTHING_YET = { by: null, paused: false, primaryOffset: null, agreed: false } as const;

/** Starts a manual failover on the replica. */
export function beginManualFailover(state: ClusterState, how: 'agreed' | 'forced', primary: Node, turn: Turn): void {
  endManualFailover(state, turn);
  state.election = null; // an earlier election must not delay this one
  const endsAt = turn.now + MANUAL_FAILOVER.timeoutMs;
  state.manualFailover = { ...NOTHING_YET, endsAt, agreed: how === 'forced' };
  // Only heartbeats announce our role, and we may have just become a replica. A node that still sees us as a primary
  // would ignore MFSTART and refuse its vote.
  for (const node of new Set([primary, ...state.voters()])) ping(state, node, turn);
  if (how === 'forced') return turn.log('warning', 'Forced failover user request accepted.');
  turn.log('warning', 'Manual failover user request accepted.');
  sendTo(state, [primary], packetFrom(state, 'MFSTART', { kind: 'empty' }), turn);
}

/** Handles MFSTART on the primary: pauses client writes for the replica that sent it. */
export function onManualFailoverStart(state: ClusterState, replica: Node, turn: Turn): void {
  if (state.me.role !== 'primary' || replica.primaryId !== state.me.id) return;
  endManualFailover(state, turn);
  state.manualFailover = { ...NOTHING_YET, endsAt: turn.now + MANUAL_FAILOVER.timeoutMs, by: replica.id };
  const untilMs = turn.now + MANUAL_FAILOVER.timeoutMs * MANUAL_FAILOVER.pauseFactor;
  turn.emit({ kind: 'WritesPaused', untilMs });
  turn.log('warning', `Manual failover requested by replica ${replica.id}.`);
}

/** On the primary: once the host reports the offset after pausing writes, sends that offset to the replica. */
export function onOffsetKnown(state: ClusterState, turn: Turn): void {
  const { manualFailover } = state;
  if (!manualFailover || manualFailover.by === null || manualFailover.paused) return;
  manualFailover.paused = true;
  const replica = state.table.get(manualFailover.by);
  if (replica) ping(state, replica, turn);
}

/** On the replica: records the offset at which the primary paused. */
export function hearPause(state: ClusterState, sender: Node, messageFlags: number, turn: Turn): void {
  const { manualFailover, me } = state;
  if (!manualFailover || manualFailover.agreed || me.role !== 'replica' || me.primaryId !== sender.id) return;
  if ((messageFlags & MESSAGE_FLAG.paused) === 0 || manualFailover.primaryOffset !== null) return;
  manualFailover.primaryOffset = sender.replOffset;
  turn.log('warning', `Received replication offset for paused master manual failover: ${sender.replOffset}`);
  turn.emit({ kind: 'OffsetWanted' }); // our own offset dates from the last tick
}

/** On the replica: allows the election once the primary's whole replication stream is applied. */
export function agreeIfCaughtUp(state: ClusterState, turn: Turn): void {
  const { manualFailover, me } = state;
  if (!manualFailover || me.role !== 'replica' || manualFailover.agreed) return;
  if (manualFailover.primaryOffset !== me.replOffset || state.data !== 'synced') return;
  manualFailover.agreed = true;
  turn.log('warning', 'All master replication stream processed, manual failover can start.');
}

/**
 * Aborts a manual failover when the primary offers a new replication stream. The primary has restarted, so it is no
 * longer paused, and promoting this replica would lose the writes that it accepts.
 */
export function giveUpAtNewStream(state: ClusterState, turn: Turn): void {
  if (!state.manualFailover?.agreed || state.manualFailover.primaryOffset === null) return;
  turn.log('warning', 'Manual failover given up: the master has lost the replication stream that it had paused.');
  endManualFailover(state, turn);
  state.election = null; // the votes were granted for that manual failover
}

export function giveUpInTime(state: ClusterState, turn: Turn): void {
  if (!state.manualFailover || turn.now <= state.manualFailover.endsAt) return;
  turn.log('warning', 'Manual failover timed out.');
  endManualFailover(state, turn);
}

export function endManualFailover(state: ClusterState, turn: Turn): void {
  if (state.manualFailover && state.manualFailover.by !== null) turn.emit({ kind: 'WritesResumed' });
  state.manualFailover = null;
}
