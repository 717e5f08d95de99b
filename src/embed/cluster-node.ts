/**
 * The nodes of an embedded cluster, and their layout: which node owns which slots, or replicates which primary.
 *
 * No CLUSTER MEET is needed to start a layout: each node gets a nodes.conf that lists all nodes, as after a restart.
 */
import { durabilityProblem, inSyncNodesOf } from '../parsers/durability.js';
import type { Fields } from '../parsers/info.js';
import type { SavedNode } from '../gossip/node-table.js';
import { formatNodesConf, nodeWithoutLine } from '../gossip/nodes-conf.js';
import { formatRanges, type SlotRange } from '../slots/slot-set.js';
import type { Transport, TransportEvents } from '../client/client-host.js';
import type { SlotClaimer } from './event-poller.js';
import { HOST } from './ports.js';
import type { TestServer } from './server.js';

/** The interface that `TestCluster` requires of its nodes. */
export type TestClusterNode = TestServer &
  Omit<SlotClaimer, keyof TestServer> & {
    readonly primaryId: string | null;
    readonly replicationInfo: Fields;
    /** The IDs of the replicas that this node does not offer to clients yet. */
    readonly unlistedReplicas: readonly string[];
    /** The slots that this node imports, each with the ID of its source. */
    readonly imports: readonly { readonly slot: number; readonly peerId: string }[];
    /** The password that a connection of `dialAsAdmin` needs. */
    readonly adminPassword: string | null;
    /** Like `withAdminConnection`, for a caller that encodes its requests and decodes the replies. */
    dialAsAdmin(events: TransportEvents): Transport;
    knows(id: string): boolean;
    /** True if this node has an outbound link on the cluster bus to the node with this ID. */
    hasLinkTo(id: string): boolean;
    /**
     * Returns this node's view of the cluster with a line for each node, which starts with its ID. Returns null if
     * the node is not in state `ok`, is disconnected from its primary, or has not yet marked all of `downIds` as FAIL.
     */
    clusterView(downIds: readonly string[]): string | null;
    /** Writes the node's nodes.conf. Must be called before `start`. */
    writeNodesConf(nodesConf: string): void;
  };

export interface Placement<N extends TestClusterNode = TestClusterNode> {
  readonly node: N;
  /** Null for a primary. */
  readonly primaryId: string | null;
  readonly slots: readonly SlotRange[];
}

export function placementOf<N extends TestClusterNode>(node: N): Placement<N> {
  return { node, primaryId: node.role === 'replica' ? node.primaryId : null, slots: node.slots };
}

export function isInPlace({ node, primaryId, slots }: Placement): boolean {
  const current = placementOf(node);
  return current.primaryId === primaryId && formatRanges(current.slots) === formatRanges(slots);
}

/** Describes each node that is not ready for a failover under `durability quorum`. */
export function durabilityProblems(active: readonly TestClusterNode[]): string[] {
  return active.flatMap(({ replicationInfo: info, id, address }) => {
    const awaitsStopped = inSyncNodesOf(info).some((listed) => active.every((node) => node.id !== listed));
    const problem = durabilityProblem(info, id, active.length) ?? (awaitsStopped && 'awaits a node that is down');
    return problem ? `${address} ${problem}` : [];
  });
}

/** With `isDurable` the file has no slots, because only the leader of a shard can record them. */
export function nodesConfOf(myself: TestClusterNode, layout: readonly Placement[], isDurable = false): string {
  const primaryIds = layout.filter(({ primaryId }) => primaryId === null).map(({ node }) => node.id);
  const saved = ({ node, primaryId, slots }: Placement): SavedNode => ({
    ...nodeWithoutLine(node.id),
    myself: node === myself,
    address: { ip: node.ip ?? HOST, port: node.port, busPort: node.busPort, plainPort: 0 },
    ...(node.host !== (node.ip ?? HOST) && { hostname: node.host }),
    role: primaryId === null ? 'primary' : 'replica',
    primaryId,
    configEpoch: primaryIds.indexOf(primaryId ?? node.id) + 1,
    connected: true,
    slots: isDurable ? [] : [...slots],
  });
  const epochs = { currentEpoch: primaryIds.length, lastVoteEpoch: 0 };
  const shards = isDurable && { durable: { shardId: null, shards: [] } };
  return formatNodesConf({ nodes: layout.map(saved), ...epochs, ...shards, migrating: [], importing: [] });
}
