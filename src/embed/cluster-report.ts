/** Explains why an embedded cluster does not settle: one sentence with the cause, then one line for each node. */
import type { Address } from '../parsers/address.js';
import { isDurable } from '../parsers/durability.js';
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { formatRanges, SLOT_COUNT } from '../slots/slot-set.js';
import { parseView } from '../parsers/topology.js';
import { durabilityProblems, type TestClusterNode } from './cluster-node.js';
import { bytesOf } from './connection.js';

type Reaches<N> = (from: N, to: N) => boolean;

/** Returns a node's own CLUSTER NODES. It is empty if the node does not answer the command. */
export async function viewOf(node: TestClusterNode): Promise<ReadonlyMap<string, NodeLine>> {
  const reply = await node.withAdminConnection((runner) => runner.execute(['CLUSTER', 'NODES'])).catch(() => null);
  return reply === null ? new Map() : parseView(bytesOf(reply)).lines;
}

/**
 * Returns a function that finds the node behind an address from CLUSTER NODES or from a redirection. It goes by ID,
 * because a node may announce any address.
 */
export async function nodeFinder<N extends TestClusterNode>(
  nodes: readonly N[],
): Promise<(address: Address) => N | undefined> {
  const views = await Promise.all(nodes.filter(({ isActive }) => isActive).map(viewOf));
  const lines = views.flatMap((view) => [...view.values()]);
  return ({ host, port }) => {
    const listed = lines.filter((line) => line.port === port);
    const id = (listed.find((line) => line.host === host) ?? listed[0])?.id;
    // A new node may have the port of one that was killed, and no other node may know it yet.
    const own = nodes.filter((node) => node.port === port);
    return own.find(({ isRunning }) => isRunning) ?? nodes.find((node) => node.id === id) ?? own[0];
  };
}

export async function reportOn<N extends TestClusterNode>(
  nodes: readonly N[],
  reaches: Reaches<N>,
): Promise<{ cause: string; details: string }> {
  const active = nodes.filter(({ isActive }) => isActive);
  const views = new Map(await Promise.all(active.map(async (node) => [node, await viewOf(node)] as const)));
  // A stopped node cannot report its own role and slots, so they come from another node.
  const [firstView] = views.values();
  const lineOf = (node: N): NodeLine | undefined => (views.get(node) ?? firstView)?.get(node.id);
  const describe = (node: N): string => {
    const { primaryId, slots = [] } = lineOf(node) ?? {};
    const primary = nodes.find(({ id }) => id === primaryId);
    const role = primary ? `replica of ${primary.address}` : `primary of slots ${formatRanges(slots) || '(none)'}`;
    const state = node.isActive ? `state ${node.state}` : node.isRunning ? node.downState[0] : 'stopped';
    return `  ${node.address} ${state}${lineOf(node) ? `, ${role}` : ''}`;
  };
  const advice = active.length > 0 ? ["A node's own reasons are in `await node.command('CLUSTER', 'EXPLAIN')`."] : [];
  return { cause: causeOf(nodes, lineOf, views, reaches), details: [...nodes.map(describe), ...advice].join('\n') };
}

function causeOf<N extends TestClusterNode>(
  nodes: readonly N[],
  lineOf: (node: N) => NodeLine | undefined,
  views: ReadonlyMap<N, ReadonlyMap<string, NodeLine>>,
  reaches: Reaches<N>,
): string {
  const active = [...views.keys()];
  if (active.length === 0) return 'every node is stopped or paused';
  const owners = nodes.filter((node) => (lineOf(node)?.slots.length ?? 0) > 0);
  const down = owners.filter(({ isActive }) => !isActive);
  const orphan = down.find(({ id }) => !active.some(({ primaryId }) => primaryId === id));
  if (orphan) return `no replica can take over from ${orphan.address}`;
  const allVote = active.some(({ replicationInfo }) => isDurable(replicationInfo));
  if (allVote && active.length * 2 <= nodes.length)
    return `only ${active.length} of ${nodes.length} nodes are up, and durability: 'quorum' needs a majority`;
  if (!allVote && down.length > 0 && down.length * 2 >= owners.length)
    return `${down.length} of ${owners.length} primaries are down, so no majority can elect a replica`;
  for (const from of active) {
    const to = active.find((node) => !reaches(from, node));
    if (to) return `${from.address} cannot reach ${to.address}; call heal() first`;
  }
  const [problem] = durabilityProblems(active);
  if (problem) return problem;
  if (down[0]) return `the replicas of ${down[0].address} have not won an election`;
  for (const [node, view] of views) {
    const unknown = active.find(({ id }) => !view.has(id));
    if (unknown) return `${node.address} does not know ${unknown.address}`;
  }
  const ranges = owners.flatMap((node) => lineOf(node)?.slots ?? []);
  const unowned = SLOT_COUNT - ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
  if (unowned > 0) return `${unowned} of ${SLOT_COUNT} slots have no primary`;
  const failing = active.find(({ state }) => state !== 'ok');
  if (failing) return `${failing.address} is in state fail`;
  const unlinked = active.find((node) => node.role === 'replica' && node.clusterView([]) === null);
  if (unlinked) return `the replica ${unlinked.address} is not connected to its primary`;
  return 'the nodes do not agree on the configuration';
}
