/** Creates a cluster from running nodes, adds nodes to it and removes them. */
import { lookup } from 'node:dns/promises';
import { isDurable, isOutOfSync } from '../../client/durability.js';
import { formatAddress } from '../../client/address.js';
import { fieldOf, keyCountsOf, parseInfo } from '../../client/info.js';
import { ReplyError } from '../../resp/reply-reader.js';
import type { Endpoint } from '../net/access.js';
import { untilReplicasListed } from '../up/listed-replicas.js';
import { type Progress, verdictOf } from '../up/manager.js';
import { withoutArguments } from '../net/errors.js';
import { arrayOf } from '../net/reply-decoder.js';
import { slotsIn } from '../plan.js';
import { type Dispute, describeDispute } from '../topology.js';
import { UserError } from '../user-error.js';
import type { Shard } from './create-plan.js';
import {
  ask,
  type CommandTarget,
  primariesOf,
  replicasOf,
  send,
  spreadChanges,
  viewOf,
  waitForAgreement,
  waitUntil,
} from './operations.js';
import { isReachable, openServer, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** Turns empty nodes into a cluster and waits until it serves. The replicas synchronize in the background. */
export async function createCluster(
  nodes: readonly ReachableNode[],
  shards: readonly Shard<ReachableNode>[],
): Promise<void> {
  for (const node of nodes) requireSameDurability(nodes, node);
  // A node that was reset keeps its epoch and refuses a new one. Gossip resolves any collision.
  await Promise.all(nodes.map((node, i) => ask(node, 'CLUSTER', 'SET-CONFIG-EPOCH', i + 1)));
  await Promise.all(shards.map(({ primary, slots }) => send(primary, 'CLUSTER', 'ADDSLOTS', ...slotsIn([slots]))));
  await Promise.all(nodes.slice(1).map((node) => meet(node, nodes[0] as ReachableNode)));
  await spreadChanges(nodes);
  await Promise.all(
    shards.flatMap(({ primary, replicas }) => replicas.map((node) => send(node, 'CLUSTER', 'REPLICATE', primary.id))),
  );
  await spreadChanges(nodes, { mustBeUp: true });
}

/** CLUSTER MEET takes no host name. IPv4 is preferred, because many servers on `localhost` do not listen on ::1. */
export async function meet(node: CommandTarget, { host, member, line }: ReachableNode): Promise<void> {
  const found = await lookup(host, { all: true }).catch(() => []);
  const ip = (found.find(({ family }) => family === 4) ?? found[0])?.address ?? host;
  await send(node, 'CLUSTER', 'MEET', ip, member.port, line.busPort);
}

export function requireSameDurability(
  nodes: readonly SurveyedNode[],
  node: Pick<SurveyedNode, 'member' | 'info'>,
): void {
  const needsQuorum = nodes.some(({ info }) => isDurable(parseInfo(info)));
  if (needsQuorum === isDurable(parseInfo(node.info))) return;
  throw new UserError(
    `${node.member.name} must run ${needsQuorum ? 'with' : 'without'} "durability quorum", as the cluster does`,
  );
}

/** Returns the source of each function library, or null if the server refuses FUNCTION LIST. */
export async function librariesOf(node: CommandTarget): Promise<Buffer[] | null> {
  const reply = await ask(node, 'FUNCTION', 'LIST', 'WITHCODE');
  if (reply instanceof ReplyError) return null;
  return arrayOf(reply).map((library) => arrayOf(library).at(-1) as Buffer);
}

/** Returns what keeps a node from joining a cluster, or null if it is empty. */
export async function contentOf(
  node: CommandTarget & { readonly info: string },
): Promise<'peers' | 'keys' | 'slots' | null> {
  const { viewer, lines } = await viewOf(node);
  if (lines.size > 1) return 'peers';
  if (keyCountsOf(parseInfo(node.info)).size > 0 || Number(await ask(node, 'DBSIZE')) > 0) return 'keys';
  return lines.get(viewer)?.slots.length === 0 ? null : 'slots';
}

/** Introduces an empty node to a cluster, as a replica of `primary` or as a primary without slots. */
export async function joinCluster(
  survey: Survey,
  endpoint: Endpoint,
  primary: ReachableNode | null,
  progress: Progress,
): Promise<void> {
  const opened = await openServer(endpoint);
  if (typeof opened === 'string') throw new UserError(opened);
  const node = { member: { name: formatAddress(endpoint.address), port: endpoint.address.port }, ...opened };
  try {
    const { name } = node.member;
    if (fieldOf(node.info, 'cluster_enabled') !== '1')
      throw new UserError(`${name} is not in cluster mode. Start it with "cluster-enabled yes"`);
    requireSameDurability(survey.nodes, node);
    const content = await contentOf(node);
    if (content === 'peers')
      throw new UserError(`${name} already belongs to a cluster. Use CLUSTER RESET to remove it`);
    if (content !== null) throw new UserError(`${name} has keys or slots. Only an empty node can be added`);
    progress.step(`introducing ${name} to the other nodes`);
    const others = survey.nodes.filter(isReachable);
    for (const { host, line } of others)
      await send(node, 'CLUSTER', 'MEET', line.host || host, line.port, line.busPort);
    await waitForAgreement([...others, node]);
    if (primary) await replicate(node, primary, [...others, node], progress);
    else await copyLibraries(primariesOf(survey)[0], node, (text) => progress.note(text));
  } finally {
    node.connection.close();
  }
}

/**
 * Functions do not move with slots. A library that the node already has is never replaced. Returns false if the source
 * does not list its libraries.
 */
export async function copyLibraries(
  from: CommandTarget | undefined,
  to: CommandTarget,
  onFailure: (text: string) => void,
): Promise<boolean> {
  const libraries = from ? await librariesOf(from) : null;
  for (const code of libraries ?? []) {
    const reply = await ask(to, 'FUNCTION', 'LOAD', code);
    if (reply instanceof ReplyError)
      onFailure(`A function library was not copied to ${to.member.name}: ${withoutArguments(reply)}`);
  }
  return libraries !== null;
}

/** Makes a cluster node a replica, and waits until it has synchronized and all `nodes` offer it to clients. */
export async function replicate(
  node: CommandTarget,
  primary: ReachableNode,
  nodes: readonly CommandTarget[],
  progress: Progress,
): Promise<void> {
  progress.step(`synchronizing ${node.member.name} with ${primary.member.name}`);
  await send(node, 'CLUSTER', 'REPLICATE', primary.id);
  await waitForAgreement(nodes);
  const { viewer } = await viewOf(node);
  await waitUntil('the initial synchronization, which continues in the background', async () => {
    const info = parseInfo(String(await send(node, 'INFO', 'replication')));
    if (info.get('master_link_status') !== 'up') return [`${node.member.name} has no link to ${primary.member.name}`];
    return isOutOfSync(info, viewer) ? [`${node.member.name} is not in the in-sync set`] : [];
  });
  if (!(await untilReplicasListed(nodes))) progress.note('Some nodes do not list all replicas in CLUSTER SLOTS yet.');
  const managed = nodes.map(({ member, connection }) => ({ ...member, connection }));
  await waitUntil('the nodes to agree', async () => {
    const { handshakes, disputes } = (await verdictOf(managed)).topology;
    // An announcement displaces the replica's link, and CLUSTER FAILOVER is refused until it is back.
    const isDisplaced = ({ what, about }: Dispute): boolean => what === 'unlinked' && about.id === primary.id;
    return [...handshakes, ...disputes.filter(isDisplaced)].map(describeDispute);
  });
}

/** Under `durability quorum`, a shard needs the other nodes to conclude a migration after the slots have moved. */
function waitForHandoffs(node: CommandTarget): Promise<void> {
  return waitUntil('the end of the slot migration', async () => {
    const handoffs = Number(fieldOf(String(await send(node, 'INFO', 'replication')), 'durability_handoffs'));
    return handoffs > 0 ? [`${node.member.name} is handing off slots`] : [];
  });
}

/** Returns the primary with slots that has the fewest replicas. */
export function leastReplicatedPrimary(survey: Survey): ReachableNode {
  const owners = primariesOf(survey).filter(({ line }) => line.slots.length > 0);
  const [primary] = owners.sort((a, b) => replicasOf(survey, a).length - replicasOf(survey, b).length);
  if (primary === undefined) throw new UserError('No reachable primary has slots');
  return primary;
}

/**
 * Removes a node that has no slots. Its replicas move to another primary, the other nodes forget it, and it forgets
 * them. The node keeps running.
 */
export async function leaveCluster(survey: Survey, leaving: SurveyedNode, progress: Progress): Promise<void> {
  const others = survey.nodes.filter(isReachable).filter((node) => node !== leaving);
  const { id, member } = leaving;
  if (id === null) return; // the node has never started
  for (const view of await Promise.all(others.map(viewOf))) {
    if ((view.lines.get(id)?.slots.length ?? 0) === 0) continue;
    throw new UserError(`${member.name} still owns slots. Restart it, or fail over to one of its replicas first`);
  }
  if (isReachable(leaving)) await waitForHandoffs(leaving);
  for (const replica of replicasOf(survey, leaving)) {
    const primary = leastReplicatedPrimary(survey);
    await send(replica, 'CLUSTER', 'REPLICATE', primary.id);
    progress.note(`${replica.member.name} is now a replica of ${primary.member.name}.`);
  }
  progress.step(`removing ${member.name} from the other nodes`);
  for (const node of others) {
    const reply = await ask(node, 'CLUSTER', 'FORGET', id);
    if (reply instanceof ReplyError && !reply.text.startsWith('ERR Unknown node'))
      throw new UserError(`${node.member.name} refused CLUSTER FORGET: ${reply.text}`);
  }
  if (isReachable(leaving)) await send(leaving, 'CLUSTER', 'RESET', 'SOFT');
  await waitForAgreement(others);
}
