/**
 * Decides whether CLIENT PAUSE can stop all writes at a source. A pause belongs to one process, so it must reach every
 * node that takes writes now or could be promoted.
 */

export interface FenceNode {
  readonly address: string;
  /** True for a node that the copy reads, and false for a replica of such a node. */
  readonly isRead: boolean;
  /** Why the node cannot be paused, or null. The other fields are then unknown. */
  readonly failure: string | null;
  readonly isProxy: boolean;
  /** The address of the node's primary, or null if it is a primary. */
  readonly replicaOf: string | null;
  /** False for a replica with `replica-priority 0`. */
  readonly isPromotable: boolean;
  /** Whether sentinels are connected to the node, or null if it does not tell. False in a cluster. */
  readonly isWatched: boolean | null;
  /** True while the node hands over to a replica. */
  readonly isChanging: boolean;
}

export type FenceVerdict =
  | { readonly holds: true }
  | { readonly holds: false; readonly why: 'unpausable'; readonly address: string; readonly failure: string }
  | { readonly holds: false; readonly why: 'replica'; readonly address: string; readonly primary: string }
  | { readonly holds: false; readonly why: 'sentinels'; readonly address: string; readonly isCertain: boolean }
  | { readonly holds: false; readonly why: 'proxy' | 'changing'; readonly address: string };

export function decideFence(nodes: readonly FenceNode[]): FenceVerdict {
  const holds = false;
  for (const { address, isRead, isProxy, replicaOf } of nodes) {
    if (isProxy) return { holds, why: 'proxy', address };
    if (isRead && replicaOf !== null) return { holds, why: 'replica', address, primary: replicaOf };
  }
  for (const { address, isRead, failure, replicaOf, isChanging } of nodes) {
    if (failure !== null) return { holds, why: 'unpausable', address, failure };
    if (isChanging || (!isRead && replicaOf === null)) return { holds, why: 'changing', address };
  }
  // A sentinel's PING waits behind its paused PUBLISH, so the primary seems down and a replica is promoted.
  const promotable = nodes.find(({ isRead, isPromotable }) => !isRead && isPromotable);
  if (promotable === undefined || nodes.every(({ isWatched }) => isWatched === false)) return { holds: true };
  return { holds, why: 'sentinels', address: promotable.address, isCertain: nodes.some(({ isWatched }) => isWatched) };
}

export function describeFenceRefusal(verdict: FenceVerdict & { holds: false }): string {
  return `A cutover could not stop all writes at the source: ${reasonOf(verdict)}`;
}

function reasonOf(verdict: FenceVerdict & { holds: false }): string {
  const { address } = verdict;
  switch (verdict.why) {
    case 'proxy':
      return `${address} is a proxy that hides its servers. Use the address of a server.`;
    case 'replica':
      return `${address} is a replica of ${verdict.primary}. Use the address of the primary.`;
    case 'unpausable':
      return `${verdict.failure.replace(/\.$/, '')}. Every primary and replica must accept CLIENT PAUSE from here.`;
    case 'changing':
      return `${address} takes part in a failover. Try again when that has ended.`;
    case 'sentinels':
      return (
        `${verdict.isCertain ? 'sentinels watch it' : 'PUBSUB is refused, so sentinels may watch it'}, and they ` +
        `would promote ${address} during the pause. Run CONFIG SET replica-priority 0 on every replica first.`
      );
    default:
      return verdict satisfies never;
  }
}
