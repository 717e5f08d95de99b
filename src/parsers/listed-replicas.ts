/**
 * Makes the replicas of an idle cluster visible to clients. A node lists a replica in CLUSTER SLOTS only after the
 * replica has announced an offset other than 0. Without help, that takes the primary's next PING and then a heartbeat.
 *
 *   WAIT on the primary       blocks, and so puts REPLCONF GETACK into the replication stream
 *   MEET from the replica     delivers a heartbeat; the handshake ends once the other node turns out to be known
 *
 * A replica that sextet has launched sends that heartbeat by itself, and needs a MEET only where it had no link.
 */
import type { NodeLine } from './cluster-nodes.js';

export interface ReplicaViewer {
  readonly id: string;
  readonly primaryId: string | null;
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  /** The IDs of the replicas that this node does not offer to clients yet. */
  readonly unlistedReplicas: readonly string[];
}

type Announcement<N> = readonly [node: N, args: readonly (string | number)[]];

/** Compares a node's CLUSTER NODES with its reply to CLUSTER SLOTS. A node that refuses the command has no result. */
export function unlistedReplicasIn(lines: ReadonlyMap<string, NodeLine>, slotsReply: unknown): string[] {
  if (!Array.isArray(slotsReply)) return [];
  const listed = new Set(slotsReply.flat(2).map(String));
  return [...lines.values()]
    .filter(({ id, primaryId }) => listed.has(primaryId ?? '-') && !listed.has(id))
    .map(({ id }) => id);
}

/** Returns the next commands to send. There are none once each of the nodes lists all replicas that can reach it. */
export function announcementsFor<N extends ReplicaViewer>(
  nodes: readonly N[],
  canConnect: (from: N, to: N) => boolean = () => true,
): Announcement<N>[] {
  const unlisted = nodes.map(({ unlistedReplicas }) => new Set(unlistedReplicas));
  return nodes.flatMap((replica): Announcement<N>[] => {
    const viewers = nodes.filter((node, i) => unlisted[i]!.has(replica.id) && canConnect(replica, node));
    if (!viewers.includes(replica))
      return viewers.map(({ host, port, busPort }) => [replica, ['CLUSTER', 'MEET', host, port, busPort]]);
    return nodes.filter(({ id }) => id === replica.primaryId).map((primary) => [primary, ['WAIT', nodes.length, 1]]);
  });
}
