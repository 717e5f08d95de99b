/**
 * Decides whether a deployment still has all the writes that it had earlier. A failover or a restart can lose the
 * latest writes, and a copy that has read or written them is then out of step.
 */
import { type ConnectedReplica, replicasOf } from '../../client/info.js';
import type { Deployment } from '../net/deployment.js';

/** The replication history of a primary, from INFO. */
export interface Lineage {
  readonly address: string;
  readonly runId: string;
  readonly replid: string;
  readonly offset: number;
  /** The ID that the node had before its promotion, and the last offset that it has of that history. */
  readonly previousReplid: string;
  readonly previousOffset: number;
  /** Without a backlog the offset stands still, and the ID changes when the first replica connects. */
  readonly hasBacklog: boolean;
  /** The replicas that are online and have acknowledged something in the last seconds. */
  readonly replicas: number;
}

const MAX_LAG_SECONDS = 3;

/** Returns the lineage of each primary, in the order of `deployment.primaries`. */
export function readLineages(deployment: Deployment): Promise<Lineage[]> {
  return deployment.onPrimaries(async (link) => {
    const [server, info] = await Promise.all([link.info('server'), link.info('replication')]);
    const replicas = replicasOf(info).filter(isResponsive);
    return {
      address: link.name,
      runId: server.get('run_id') ?? '',
      replid: info.get('master_replid') ?? '',
      offset: Number(info.get('master_repl_offset') ?? 0),
      previousReplid: info.get('master_replid2') ?? '',
      previousOffset: Number(info.get('second_repl_offset') ?? 0) - 1,
      hasBacklog: info.get('repl_backlog_active') === '1',
      replicas: replicas.length,
    };
  });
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
