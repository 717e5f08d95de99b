/** Ordinary facts about a node, which a test changes in one respect. */
import type { FenceNode } from '../../../src/copy/core/fence.js';
import type { NodeStatus } from '../../../src/copy/core/lineage.js';

export function statusOf(address: string, changes: Partial<NodeStatus> = {}): NodeStatus {
  const history = {
    runId: `run ${address}`,
    replid: `id ${address}`,
    offset: 100,
    previousReplid: '',
    previousOffset: -2,
  };
  const rest = {
    hasBacklog: true,
    replicas: 0,
    evictedKeys: 0,
    replicaOf: null,
    isStale: false,
    isShuttingDown: false,
  };
  return { address, ...history, ...rest, ...changes };
}

export function fenceNode(address: string, changes: Partial<FenceNode> = {}): FenceNode {
  const usual = { isProxy: false, replicaOf: null, isPromotable: true, isWatched: false, isChanging: false };
  return { address, isRead: true, failure: null, ...usual, ...changes };
}
