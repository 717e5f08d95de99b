/** What the tools and the test API know about `durability quorum`. They read a node's state from INFO replication. */
import { count, field, type Fields } from './info.js';

export const DURABILITY_MODES = ['async', 'quorum'] as const;

/** The directives of the option `durability`. Without the AOF, a shard would stay down after all its nodes crash. */
export const QUORUM_DIRECTIVES = { durability: 'quorum', appendonly: 'yes', appendfsync: 'always' } as const;

export function isDurable(info: Fields): boolean {
  return field(info, 'durability') === 'quorum';
}

/** True if the node's shard withholds or refuses replies. */
export function isShardWaiting(info: Fields): boolean {
  return isDurable(info) && !['serving', 'no-shard'].includes(field(info, 'durability_state'));
}

export function inSyncNodesOf(info: Fields): string[] {
  return field(info, 'in_sync_nodes').split(',').filter(Boolean);
}

/** The record that a restarted replica has stored may be outdated, so the replica also needs a link. */
export function isOutOfSync(info: Fields, id: string): boolean {
  if (!isDurable(info) || field(info, 'role') !== 'slave') return false;
  return field(info, 'master_link_status') !== 'up' || !inSyncNodesOf(info).includes(id);
}

/** Describes why a node is not ready for a failover in its shard. Returns null if it is, or if the mode is off. */
export function durabilityProblem(info: Fields, id: string, reachableNodes: number): string | null {
  if (isShardWaiting(info)) return `reports durability_state:${field(info, 'durability_state')}`;
  if (isOutOfSync(info, id)) return 'is not in the in-sync set';
  if (count(info, 'durability_handoffs') > 0) return 'is handing off slots';
  const voters = count(info, 'durability_voters');
  return voters > 0 && voters < reachableNodes ? `has only ${voters} of ${reachableNodes} nodes as voters` : null;
}
