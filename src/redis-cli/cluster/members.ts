/** `--cluster create`, `add-node` and `del-node`. */
import type { Address } from '../../parsers/address.js';
import {
  affinityCost,
  BESIDE_PRIMARY_COST,
  planShards,
  type Shard,
  separateReplicas,
} from '../../admin/create-plan.js';
import { copyLibraries, librariesOf } from '../../admin/definitions.js';
import { contentOf, createCluster, leaveCluster, meet, requireSameDurability } from '../../admin/membership.js';
import { primariesOf, replicasOf, send, spreadChanges, viewOf } from '../../admin/operations.js';
import type { ReachableNode } from '../../admin/survey.js';
import { PRIMARIES_FOR_FAILOVER } from '../../slots/role-plan.js';
import { describeDispute, mergeViews } from '../../parsers/topology.js';
import { describeNode, printCheck } from './check.js';
import { type Cluster, type Context, nameOf, Refusal } from './context.js';

const NOT_EMPTY = {
  peers: 'This one knows other nodes; CLUSTER NODES lists them.',
  keys: 'This one has keys.',
  slots: 'This one has slots; CLUSTER RESET releases them.',
};

async function openEmpty(context: Context, address: Address): Promise<ReachableNode> {
  await context.waitForStart(address);
  const node = await context.open(address);
  const content = await contentOf(node);
  if (content === null) return node;
  // Launchers match the words up to the comma, to recognize a cluster that exists already.
  throw new Refusal(
    `[ERR] Node ${node.member.name} is not empty. Either the node already knows other nodes, or it has data. ${NOT_EMPTY[content]}`,
  );
}

export async function create(context: Context, addresses: readonly Address[]): Promise<boolean> {
  const nodes: ReachableNode[] = [];
  for (const address of addresses) {
    const node = await openEmpty(context, address);
    const twin = nodes.find(({ id }) => id === node.id);
    if (twin)
      throw new Refusal(
        `[ERR] ${twin.member.name} and ${node.member.name} have the same node ID. List each node once, and do not copy nodes.conf.`,
      );
    nodes.push(node);
  }
  const shards = planShards(nodes, context.options.clusterReplicas);
  if (shards.length < PRIMARIES_FOR_FAILOVER && !(await acceptsFewPrimaries(context, shards.length))) return false;
  const noun = context.program.isValkey ? 'node(s)' : 'nodes';
  context.print(`>>> Dividing the slots for ${nodes.length} ${noun}`);
  printAllocation(context, shards);
  if (affinityCost(shards) > 0) improveAffinity(context, shards);
  for (const node of nodes) context.print(describePlanned(node, shards));
  if (!context.assumesYes && !(await context.confirm('Can I set the above configuration?'))) return true;
  context.print('>>> The primaries have their slots');
  context.print('>>> Numbering the config epochs');
  context.print('>>> Introducing the nodes with CLUSTER MEET');
  context.print('Waiting for the cluster to join\n');
  await createCluster(nodes, shards);
  return printCheck(context, await clusterAt(context, addresses));
}

/** Uses the given addresses, because those that the nodes announce may work only outside their container. */
async function clusterAt(context: Context, addresses: readonly Address[]): Promise<Cluster> {
  const nodes = await Promise.all(addresses.map((address) => context.open(address)));
  const views = await Promise.all(nodes.map(viewOf));
  const { slotsCovered, disputes } = mergeViews(views);
  const survey = { isStandalone: false, nodes, views, slotsCovered, problems: disputes.map(describeDispute) };
  return {
    ...survey,
    credentials: context.credentials,
    entry: nodes[0] as ReachableNode,
    reachable: nodes,
    unreachable: [],
  };
}

async function acceptsFewPrimaries(context: Context, count: number): Promise<boolean> {
  if (context.program.isValkey && count > 0)
    return (
      context.assumesYes ||
      context.confirm(
        `Automatic failover needs ${PRIMARIES_FOR_FAILOVER} primaries, and this cluster will have ${count}. Are you sure?`,
      )
    );
  const { clusterReplicas } = context.options;
  throw new Refusal(
    '*** ERROR: Too few nodes.\n' +
      `*** A cluster needs ${PRIMARIES_FOR_FAILOVER} primaries, and --cluster-replicas ${clusterReplicas} leaves ${count}.\n` +
      `*** At least ${PRIMARIES_FOR_FAILOVER * (clusterReplicas + 1)} nodes are required.`,
  );
}

function printAllocation(context: Context, shards: readonly Shard<ReachableNode>[]): void {
  const { clusterReplicas } = context.options;
  const additions = (start: number, end?: number): string[] =>
    shards.flatMap(({ primary, replicas }) =>
      replicas.slice(start, end).map(({ member }) => `Adding replica ${member.name} to ${primary.member.name}`),
    );
  const ranges = shards.map(
    ({ slots }, i) => `${context.program.words.Primary}[${i}] -> Slots ${slots.from} - ${slots.to}`,
  );
  context.print([...ranges, ...additions(0, clusterReplicas)].join('\n'));
  const extra = additions(clusterReplicas);
  if (extra.length > 0) context.print(['Adding extra replicas...', ...extra].join('\n'));
}

function improveAffinity(context: Context, shards: readonly Shard<ReachableNode>[]): void {
  const { primary, replicas } = context.program.words;
  context.print(`>>> Looking for ${replicas} to swap, so that each shard spans several hosts`);
  separateReplicas(shards);
  const cost = affinityCost(shards);
  if (cost === 0) context.print('[OK] Perfect anti-affinity obtained!');
  else if (cost < BESIDE_PRIMARY_COST)
    context.print(`[WARNING] Some ${replicas} of the same ${primary} are in the same host`);
  else context.print(`[WARNING] Some ${replicas} are in the same host as their ${primary}`);
}

function describePlanned(node: ReachableNode, shards: readonly Shard<ReachableNode>[]): string {
  const replicated = shards.find(({ replicas }) => replicas.includes(node));
  if (replicated) return `S: ${node.id} ${node.member.name}\n   replicates ${replicated.primary.id}`;
  const slots = shards.filter(({ primary }) => primary === node).map((shard) => shard.slots);
  return describeNode({ ...node, line: { ...node.line, slots } }, 0);
}

export async function addNode(context: Context, address: Address, entry: Address): Promise<boolean> {
  context.print(`>>> Adding node ${nameOf(address)} to cluster ${nameOf(entry)}`);
  await context.waitForStart(entry);
  return context.withCluster(entry, async (cluster) => {
    if (!(await printCheck(context, cluster))) return false;
    const primary = choosePrimary(context, cluster);
    const node = await openEmpty(context, address);
    const nodes = [...cluster.reachable, node];
    requireSameDurability(cluster.nodes, node);
    if (primary === null) await copyFunctions(context, cluster.entry, node);
    context.print(`>>> Introducing ${node.member.name} with CLUSTER MEET`);
    await meet(node, cluster.entry);
    if (primary !== null) {
      context.print('Waiting for the cluster to join\n');
      await spreadChanges(nodes);
      context.print(`>>> Making it replicate ${primary.member.name}`);
      await send(node, 'CLUSTER', 'REPLICATE', primary.id);
    }
    await spreadChanges(nodes);
    context.print('[OK] New node added correctly.');
    return true;
  });
}

function choosePrimary(context: Context, cluster: Cluster): ReachableNode | null {
  const { clusterAsReplica, clusterPrimaryId: wanted } = context.options;
  const { words } = context.program;
  if (!clusterAsReplica) {
    if (wanted !== null)
      context.print('*** The node becomes a primary, because --cluster-master-id needs --cluster-slave.');
    return null;
  }
  const [primary] = primariesOf(cluster)
    .filter(({ id }) => wanted === null || id === wanted.toLowerCase())
    .sort((a, b) => replicasOf(cluster, a).length - replicasOf(cluster, b).length);
  if (primary === undefined) throw new Refusal(`[ERR] No such ${words.primary} ID ${wanted}`);
  if (wanted === null) context.print(`Automatically selected ${words.primary} ${primary.member.name}`);
  return primary;
}

async function copyFunctions(context: Context, from: ReachableNode, to: ReachableNode): Promise<void> {
  context.print('>>> Copying the function libraries');
  if ((await librariesOf(to))?.size)
    throw new Refusal('>>> New node already contains functions. FUNCTION FLUSH deletes them.');
  const isListed = await copyLibraries(from, to, (failure) => {
    throw new Refusal(`[ERR] ${failure}`);
  });
  if (!isListed) context.print(`*** No functions are copied, because ${from.member.name} refuses FUNCTION LIST.`);
}

export function deleteNode(context: Context, entry: Address, nodeId: string): Promise<boolean> {
  context.print(`>>> Removing node ${nodeId} from cluster ${nameOf(entry)}`);
  return context.withCluster(entry, async (cluster) => {
    // Only valkey-cli removes a node that is down.
    const node = (context.program.isValkey ? cluster.nodes : cluster.reachable).find(
      ({ id }) => id === nodeId.toLowerCase(),
    );
    if (node === undefined) throw new Refusal(`[ERR] No such node ID ${nodeId}`);
    if (node.line?.role === 'primary' && (node.line.slots.length > 0 || node.usage?.keys))
      throw new Refusal(`[ERR] Node ${node.member.name} is not empty! Move its slots with --cluster reshard first.`);
    await context.takeLease(cluster, 'del-node');
    context.print('>>> Making the other nodes forget it');
    await leaveCluster(cluster, node, { step: () => {}, note: (text) => context.print(`>>> ${text}`) });
    if (node.line !== null) context.print('>>> Sending CLUSTER RESET SOFT, so that it forgets them too');
    return true;
  });
}
