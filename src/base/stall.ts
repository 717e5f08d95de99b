/** When a cluster node counts as stalled. The cluster core acts on it in gossip/members/stall.ts. */

/**
 * A gap between ticks counts as a stall if it exceeds this fraction of the node timeout. Other nodes need a full
 * timeout to flag us PFAIL, so half of it leaves a safe margin.
 */
const STALL_FACTOR = 1 / 2;
/**
 * A gap of up to three ticks never counts as a stall, however short the node timeout is. A primary cannot be replaced
 * that quickly, because a replica waits at least 500 ms before its election. Under Valkey's rules a replica may not
 * wait, so this holds only for a node timeout of 300 ms or more.
 */
export const MIN_STALL_MS = 300;

export function isStall(tickGapMs: number, nodeTimeoutMs: number): boolean {
  return tickGapMs > Math.max(nodeTimeoutMs * STALL_FACTOR, MIN_STALL_MS);
}
