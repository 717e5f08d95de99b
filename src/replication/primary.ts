/**
 * The primary's view of its replicas: their capabilities, their progress, and when to start a full sync for them.
 *
 *   (a client) ──PSYNC──▶ waiting ──snapshot starts──▶ loading ──all sent──▶ sent ──REPLCONF ACK──▶ online
 *                  │                                      └──RDB saved──▶ sending ──all sent──────────▲
 *                  └──────── its offset is still in the backlog ──────────────────────────────────────┘
 *
 * A diskless sync serves only the replicas that were waiting when it started, so it is delayed to let more replicas
 * arrive. A replica that arrives later waits for the next full sync.
 */
export type ReplicaStage = 'none' | 'waiting' | 'loading' | 'sending' | 'sent' | 'online';

/**
 * The parts to leave out of the RDB (REPLCONF rdb-filter-only). Replicas with different filters need separate
 * snapshots.
 */
export interface RdbFilter {
  readonly withoutKeys: boolean;
  readonly withoutFunctions: boolean;
}

const NO_FILTER: RdbFilter = { withoutKeys: false, withoutFunctions: false };

/** The state of a replica, or of a client that has sent REPLCONF and is about to become one. */
export class ReplicaState {
  stage: ReplicaStage = 'none';
  /** The address announced with REPLCONF, or '' if none. The port and capabilities below also come from REPLCONF. */
  announcedAddress = '';
  listeningPort = 0;
  supportsEofMark = false;
  supportsPsync2 = false;
  /** True if the replica wants the RDB but not the replication stream (redis-cli --rdb). */
  rdbOnly = false;
  filter: RdbFilter = NO_FILTER;
  /** True if the replica used SYNC instead of PSYNC (redis-cli --replica). Such a replica never sends ACKs. */
  isPrePsync = false;
  /** The backlog offset of the next byte to send. Null until a sync starts, and always null for an rdb-only replica. */
  sendOffset: number | null = null;
  /** The replica's version from REPLCONF VERSION, as 0xMMmmpp, or 0 if it has not sent one. */
  version = 0;
  /** The replica's cluster node ID from REPLCONF SET-CLUSTER-NODE-ID, or ''. */
  nodeId = '';
  ackedOffset = 0;
  /** The offset that the replica's AOF has fsynced, or -1 if it has reported none. */
  fsyncedOffset = -1;
  /** The monotonic time of the last ACK, in milliseconds. */
  ackedAt = 0;
  requestedAt = 0;
  /** The last time at which the RDB transfer made progress. Used for the full sync timeout. */
  progressAt = 0;

  get isReplica(): boolean {
    return this.stage !== 'none';
  }

  /** True for a client that stores the RDB for a server to load later, and has not said which formats it reads. */
  get isBackup(): boolean {
    return this.isPrePsync || (this.rdbOnly && this.version === 0);
  }

  acked(offset: number, nowMs: number): void {
    if (offset > this.ackedOffset) this.ackedOffset = offset;
    this.ackedAt = nowMs;
  }
}

export interface SyncOptions {
  /** repl-diskless-sync, repl-diskless-sync-delay (in ms) and repl-diskless-sync-max-replicas. */
  readonly diskless: boolean;
  readonly delayMs: number;
  readonly maxReplicas: number;
}

export type SyncVerdict<F> =
  | { start: true; replicas: readonly F[]; target: 'sockets' | 'disk' }
  | { start: false; why: 'none-waiting' | 'delayed' };

/**
 * Decides whether to start a full sync now, and for which waiting replicas. Called only while no snapshot is running.
 */
export function decideFullSync<F extends ReplicaState>(
  all: readonly F[],
  options: SyncOptions,
  nowMs: number,
): SyncVerdict<F> {
  const waiting = all.filter(({ stage }) => stage === 'waiting');
  const first = waiting[0];
  if (first === undefined) return { start: false, why: 'none-waiting' };
  const replicas = waiting.filter(({ filter }) => sameFilter(filter, first.filter));
  const maxIdleMs = Math.max(...replicas.map(({ requestedAt }) => nowMs - requestedAt));
  const reachedMax = options.maxReplicas > 0 && replicas.length >= options.maxReplicas;
  const mayWait = options.diskless && replicas.every(({ supportsEofMark }) => supportsEofMark);
  if (mayWait && !reachedMax && maxIdleMs < options.delayMs) return { start: false, why: 'delayed' };
  return { start: true, replicas, target: targetOf(replicas, options.diskless) };
}

/**
 * Chooses between a diskless and a disk-based sync. A filtered RDB is never saved to a file. Replicas that do not
 * support the EOF mark need the length in advance, so they get a file.
 */
function targetOf(replicas: readonly ReplicaState[], diskless: boolean): 'sockets' | 'disk' {
  const allSupportEofMark = replicas.every(({ supportsEofMark }) => supportsEofMark);
  const isFiltered = replicas.some(({ filter }) => filter.withoutKeys || filter.withoutFunctions);
  return (diskless || isFiltered) && allSupportEofMark ? 'sockets' : 'disk';
}

function sameFilter(a: RdbFilter, b: RdbFilter): boolean {
  return a.withoutKeys === b.withoutKeys && a.withoutFunctions === b.withoutFunctions;
}

/** Counts the replicas that have acknowledged `offset`. */
export function countAcks(replicas: Iterable<ReplicaState>, offset: number): number {
  let count = 0;
  for (const replica of replicas) if (replica.stage === 'online' && replica.ackedOffset >= offset) count++;
  return count;
}

/** Counts the replicas that have received the RDB and sent an ACK in the last `maxLagMs` (min-replicas-max-lag). */
export function countGood(replicas: Iterable<ReplicaState>, maxLagMs: number, nowMs: number): number {
  let count = 0;
  for (const replica of replicas) if (hasReceivedRdb(replica) && lagSeconds(replica, nowMs) * 1000 <= maxLagMs) count++;
  return count;
}

/**
 * Returns true once the whole RDB has been sent. INFO then reports the replica as online, although the replica may
 * still be loading.
 */
function hasReceivedRdb({ stage }: ReplicaState): boolean {
  return stage === 'online' || stage === 'sent';
}

/** Seconds since the last ACK, as shown by INFO. */
export function lagSeconds(replica: ReplicaState, nowMs: number): number {
  return Math.floor((nowMs - replica.ackedAt) / 1000);
}

/** Returns the phase in which the replica timed out, or null if it has not timed out. */
export function checkTimeout(
  replica: ReplicaState,
  timeoutMs: number,
  nowMs: number,
): 'streaming sync' | 'full sync' | null {
  if (hasReceivedRdb(replica))
    return !replica.isPrePsync && nowMs - replica.ackedAt > timeoutMs ? 'streaming sync' : null;
  return replica.stage === 'loading' && nowMs - replica.progressAt > timeoutMs ? 'full sync' : null;
}

/** Returns the lowest backlog offset that any replica still needs, or `end` if all replicas are caught up. */
export function lowestSendOffset(replicas: Iterable<ReplicaState>, end: number): number {
  let lowest = end;
  for (const { sendOffset } of replicas) if (sendOffset !== null && sendOffset < lowest) lowest = sendOffset;
  return lowest;
}
