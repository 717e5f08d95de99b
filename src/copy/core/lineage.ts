/**
 * Decides whether a deployment still has all the writes that it had earlier. A failover, a restart or an eviction can
 * lose writes, and a copy that has read or written them is then out of step.
 */
import { type ConnectedReplica, count, type Fields, field, keyCountsOf, replicasOf } from '../../parsers/info.js';

/** The replication history of a primary. State files contain these objects. */
export interface Lineage {
  readonly address: string;
  readonly runId: string;
  /** Empty behind a proxy. */
  readonly replid: string;
  readonly offset: number;
  /** The ID that the node had before its promotion, and the last offset that it has of that history. */
  readonly previousReplid: string;
  readonly previousOffset: number;
  /** Without a backlog the offset stands still, and the ID changes when the first replica connects. */
  readonly hasBacklog: boolean;
  /** The replicas that are online and have acknowledged something in the last seconds. */
  readonly replicas: number;
  /** Absent if INFO does not report it, and in a state file without a key ledger. */
  readonly evictedKeys?: number;
  /** True if the node has a memory limit, and a policy that evicts keys at that limit. */
  readonly canEvict?: boolean;
  readonly hasKeys?: boolean;
}

/** What INFO says about a node that a copy reads or writes. It is a replica only if the user has named one. */
export interface NodeStatus extends Lineage {
  /** The address of the node's primary, or null if it is a primary. */
  readonly replicaOf: string | null;
  /** True for a replica that has lost its link. */
  readonly isStale: boolean;
  /** True while SHUTDOWN waits for the replicas. */
  readonly isShuttingDown: boolean;
  /** Differs after any write, and after a save or a restart. Absent if INFO does not report it. */
  readonly writeMark?: string;
}

const MAX_LAG_SECONDS = 3;

/** `info` has the default sections. */
export function statusOf(address: string, info: Fields): NodeStatus {
  const isReplica = field(info, 'role') === 'slave';
  const marks = ['run_id', 'rdb_last_save_time', 'rdb_changes_since_last_save'].map((name) => field(info, name));
  return {
    address,
    runId: field(info, 'run_id'),
    replid: field(info, 'master_replid'),
    offset: count(info, 'master_repl_offset'),
    previousReplid: field(info, 'master_replid2'),
    previousOffset: count(info, 'second_repl_offset') - 1,
    hasBacklog: field(info, 'repl_backlog_active') === '1',
    replicas: replicasOf(info).filter(isResponsive).length,
    ...(info.has('evicted_keys') ? { evictedKeys: count(info, 'evicted_keys') } : {}),
    canEvict: count(info, 'maxmemory') > 0 && field(info, 'maxmemory_policy') !== 'noeviction',
    hasKeys: keyCountsOf(info).size > 0,
    replicaOf: isReplica ? `${field(info, 'master_host')}:${field(info, 'master_port')}` : null,
    isStale: isReplica && field(info, 'master_link_status') !== 'up',
    isShuttingDown: info.has('shutdown_in_milliseconds'),
    ...(marks.includes('') ? {} : { writeMark: marks.join(' ') }),
  };
}

export function isResponsive({ state, lag }: ConnectedReplica): boolean {
  return state === 'online' && lag <= MAX_LAG_SECONDS;
}

/** Returns true if `now` continues a history up to at least `offset`. */
export function continues(now: Lineage, replid: string, offset: number): boolean {
  return (
    (now.replid === replid && now.offset >= offset) || (now.previousReplid === replid && now.previousOffset >= offset)
  );
}

/** Returns true if every earlier primary has a successor with all of its writes. */
export function hasKeptAll(before: readonly Lineage[], now: readonly Lineage[]): boolean {
  return before.every((old) => isKept(old, now));
}

/** Returns true if writes were lost in another way than by the promotion of a replica, such as a restart. */
export function hasLostHistory(before: readonly Lineage[], now: readonly Lineage[]): boolean {
  const hasFailedOver = (old: Lineage): boolean =>
    now.some((node) => node.previousReplid === old.replid && node.address !== old.address);
  return before.some((old) => !isKept(old, now) && !hasFailedOver(old));
}

function isKept(old: Lineage, now: readonly Lineage[]): boolean {
  return now.some((node) => (old.hasBacklog ? continues(node, old.replid, old.offset) : node.runId === old.runId));
}

export type TargetLoss =
  | { readonly why: 'evicted'; readonly address: string; readonly keys: number }
  /** A failover or a restart has lost writes, or has replaced a primary whose last evictions are unknown. */
  | { readonly why: 'replaced' };

/** Returns why the target may lack a key that it has acknowledged since `before`, or null if it has them all. */
export function targetLossOf(before: readonly Lineage[], now: readonly Lineage[]): TargetLoss | null {
  for (const old of before) {
    const same = now.find(({ runId }) => runId === old.runId);
    if (same === undefined && old.canEvict) return { why: 'replaced' };
    if (same?.evictedKeys === undefined || old.evictedKeys === undefined) continue;
    // CONFIG RESETSTAT starts the counter again.
    const keys = same.evictedKeys - (same.evictedKeys < old.evictedKeys ? 0 : old.evictedKeys);
    if (keys > 0) return { why: 'evicted', address: same.address, keys };
  }
  const isNew = ({ runId }: Lineage): boolean => before.length > 0 && before.every((old) => old.runId !== runId);
  const hasUnknownEvictions = now.some((node) => isNew(node) && node.canEvict && node.evictedKeys !== 0);
  return hasKeptAll(before, now) && !hasUnknownEvictions ? null : { why: 'replaced' };
}

/** Returns true if a deployment has had keys and has none now. FLUSHALL leaves no trace in its history. */
export function wasEmptied(before: readonly Lineage[], now: readonly Lineage[]): boolean {
  return before.some(({ hasKeys }) => hasKeys) && now.every(({ hasKeys }) => !hasKeys);
}

export function describeTargetLoss(loss: TargetLoss): string {
  if (loss.why === 'replaced') return 'The target may have lost writes in a failover or a restart.';
  return (
    `The target ${loss.address} has evicted ${loss.keys} ${loss.keys === 1 ? 'key' : 'keys'} at its memory limit, ` +
    'so copied keys may be missing. Raise its maxmemory, or copy fewer keys.'
  );
}

/**
 * Returns what to acknowledge to a source whose stream has been copied up to `offset`.
 *
 * FAILOVER hands over to the first replica that has acknowledged everything, even to one without a port. One byte less
 * prevents that. It does not delay WAIT, whose REPLCONF GETACK follows the writes in the stream. SHUTDOWN would wait.
 */
export function acknowledgedOffset(offset: number, isShuttingDown: boolean): number {
  return isShuttingDown ? offset : Math.max(0, offset - 1);
}
