/**
 * Rescue: keeps a primary that restarted empty from wiping its replicas. Redis has no such protection.
 *
 *   1. Primary P is killed and restarts without its data, before any node has marked it FAIL.
 *   2. Replica R reconnects. P offers a full sync with a new replication ID and no keys, which would destroy the data.
 *   3. R refuses and starts an election with the `forceAck` flag of a manual failover, so voters do not require FAIL.
 *   4. R wins. P becomes its replica and gets the data back.
 *
 * The messages are those of Redis 7.0, so Redis nodes can vote too. A replica that stops following its primary is also
 * a risk, so it refuses only if it was in sync with this same primary, the replication histories are unrelated, the
 * snapshot has no keys, and the replica has some. That excludes FLUSHALL (the history continues), a newly elected
 * primary, and a primary that loaded its data. To accept the empty data set, run CLUSTER REPLICATE again or set
 * `cluster-replica-no-failover`.
 *
 * Replication IDs alone cannot show that two histories are unrelated: a replica that starts from an AOF has none, and a
 * primary takes a new one when it frees its backlog or restarts. So an empty snapshot says whether its keys were
 * deleted (`followsEmptyPrimary`).
 *
 * The rule also protects a former primary, or a sibling replica, that now follows a promoted replica. It has never
 * synced with the new primary, but that node should have the shard's data. Two failovers with a FLUSHALL between them
 * can also leave the histories unrelated, so one more condition applies: the offered offset is not higher than ours, so
 * no deletion can have followed our data. Both are 0 if the shard has never had a synced replica. The offset of a node
 * that was promoted before its first sync means nothing, so its snapshot says that it never synced.
 *
 * A promoted replica can also be legitimately empty: clients deleted all keys, and then it restarted. The old primary's
 * data must not come back in that case. So a promoted replica that was in sync with its predecessor records its config
 * epoch when its last key is deleted (`emptiedEpoch` in nodes.conf), and sends that epoch with an empty snapshot. A
 * node with data from an older epoch then accepts the sync. A node that merely lost its data has no such record. One
 * case remains: a replica was disconnected while the keys were deleted, and the primary then restarts without a file
 * that shows the deletion. The replica's data has the same epoch as keys written after it, so it keeps the data.
 *
 * A replica also refuses to sync with a primary that is marked FAIL and came back with an older file, because it could
 * then win the election with only the older data. If no replica wins, FAIL is cleared after two node timeouts and the
 * sync proceeds.
 */

import type { ClusterState } from '../cluster-state.js';
import type { DataKind } from './election.js';
import type { NodeId } from '../node-table.js';
import type { StepContext } from '../step.js';
import { abortOnNewStream } from './manual-failover.js';

/**
 * A full sync offered by a primary. The offer is evaluated as soon as the replica knows whether the snapshot contains
 * any keys.
 */
export interface ResyncOffer {
  /** `shared` if the replication IDs or `followsEmptyPrimary` show that the snapshot continues our data. */
  history: 'shared' | 'unknown';
  keysOffered: number;
  keysHeld: number;
  offsetOffered: number;
  offsetHeld: number;
  /** The config epoch in which the primary's shard was emptied, or 0 if it reports none. */
  emptiedEpoch: number;
  /** True if the primary was promoted before its first sync in this shard, and has had no key since. */
  neverSynced?: boolean;
}

export type ResyncVerdict =
  | { may: true; because: 'not-a-replica' | 'history-shared' | 'keys-offered' | 'nothing-to-lose' }
  | { may: true; because: 'rightly-empty' | 'another-primary' | 'primary-has-no-slots' | 'failover-switched-off' }
  | { may: false; why: 'primary-is-empty' | 'primary-has-failed'; primaryId: NodeId; keysHeld: number };

export interface ResyncInput extends ResyncOffer {
  primary: { id: NodeId; slotCount: number; failed: boolean } | null;
  syncedWith: NodeId | null;
  data: DataKind;
  /** The config epoch of our data, if it came from an earlier primary. */
  dataEpoch: number;
  noFailover: boolean;
}

export function judgeResync(input: ResyncInput): ResyncVerdict {
  const { primary, keysHeld } = input;
  if (primary === null) return { may: true, because: 'not-a-replica' };
  if (input.history === 'shared') return { may: true, because: 'history-shared' };
  if (input.keysOffered > 0 && !primary.failed) return { may: true, because: 'keys-offered' };
  if (keysHeld === 0) return { may: true, because: 'nothing-to-lose' };
  if (input.syncedWith !== primary.id && input.emptiedEpoch > input.dataEpoch)
    return { may: true, because: 'rightly-empty' };
  if (input.syncedWith !== primary.id && !isSuccessorWithoutData(input))
    return { may: true, because: 'another-primary' };
  if (primary.slotCount === 0) return { may: true, because: 'primary-has-no-slots' };
  if (input.noFailover) return { may: true, because: 'failover-switched-off' };
  return {
    may: false,
    why: primary.failed ? 'primary-has-failed' : 'primary-is-empty',
    primaryId: primary.id,
    keysHeld,
  };
}

/**
 * Returns true if our primary is a promoted replica that never had the shard's data, or has lost it. A promoted replica
 * continues the shard's replication offset, so deleting our keys would have taken it beyond ours.
 */
function isSuccessorWithoutData({ data, keysOffered, offsetOffered, offsetHeld, neverSynced }: ResyncInput): boolean {
  return data === 'of-shard' && keysOffered === 0 && (neverSynced === true || offsetOffered <= offsetHeld);
}

/** What a replica knows about a primary that offers an empty snapshot under an unknown replication ID. */
export interface EmptyPrimary {
  /** Whether the primary's dataset has had keys, in this process or in its AOF. Null if it does not say, like Redis. */
  heldKeys: boolean | null;
  /** True if the primary's previous replication ID is ours, and it has all of our stream. */
  isDescendant: boolean;
  /** False if this replica has no replication ID for its data. */
  knowsHistory: boolean;
}

/** Returns true unless the facts allow that the primary has lost our keys, and has not deleted them. */
export function followsEmptyPrimary(state: Readonly<ClusterState>, facts: EmptyPrimary): boolean {
  if (facts.isDescendant) return true;
  // A key that comes and goes after a refusal does not undo the loss. A failed primary may have an older AOF.
  if (state.rescue !== null || state.table.primaryOf(state.me)?.health === 'failed') return false;
  return facts.heldKeys ?? !facts.knowsHistory;
}

export function describeRescue({ keysHeld }: { keysHeld: number }): string {
  return `the primary restarted without data, so this replica keeps its ${keysHeld} keys and runs for election`;
}

/**
 * Records the config epoch in which clients deleted this primary's last key. Runs on every tick. Nothing is recorded
 * unless the node has held keys since its promotion, because otherwise it may be empty only because it synced from a
 * primary that had lost its data.
 */
export function recordEmptied(state: ClusterState, keysHeld: number, ctx: StepContext): void {
  if (state.inheritance === 'taken') state.inheritance = keysHeld > 0 ? 'seen' : 'unproven';
  if (state.inheritance === 'none' && keysHeld > 0) state.inheritance = 'unproven';
  const { configEpoch } = state.me;
  if (state.inheritance !== 'seen' || keysHeld > 0 || state.emptiedEpoch === configEpoch) return;
  state.emptiedEpoch = configEpoch;
  ctx.save('the shard was emptied');
}

/** Decides whether replication may replace our data with a full sync, and starts a rescue if the primary is empty. */
export function onResyncOffered(state: ClusterState, offer: ResyncOffer, ctx: StepContext): void {
  const primary = state.me.role === 'replica' ? state.table.primaryOf(state.me) : null;
  const verdict = judgeResync({
    ...offer,
    primary: primary && { id: primary.id, slotCount: state.slotCount(primary), failed: primary.health === 'failed' },
    syncedWith: state.syncedWith,
    data: state.data,
    dataEpoch: state.dataEpoch,
    noFailover: state.options.noFailover,
  });
  ctx.emit({ kind: 'Resync', verdict });
  abortOnNewStream(state, ctx);
  if (verdict.may) {
    state.rescue = null;
    return;
  }
  if (state.rescue !== null || verdict.why === 'primary-has-failed') return; // an election is already under way
  // Data loaded from disk counts as up to date at the time this node started. If the primary and the replica both
  // restarted, that data is the shard's only copy.
  const dataAt = Math.max(state.replicatedAt, state.demotedAt, state.me.createdAt);
  state.rescue = { since: ctx.now, keysHeld: verdict.keysHeld, dataAt };
  const event = state.syncedWith === verdict.primaryId ? 'restarted' : 'took over or restarted';
  const message = `Primary ${verdict.primaryId} ${event} without data. Keeping ${verdict.keysHeld} keys`;
  ctx.log('warning', `${message} and starting a failover.`);
}
