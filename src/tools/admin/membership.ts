/** Adds nodes to a running cluster and removes them, like `redis-cli --cluster add-node` and `del-node`. */
import { isDurable, isOutOfSync } from '../../client/durability.js';
import { formatAddress } from '../../client/address.js';
import { fieldOf, keyCountsOf, parseInfo } from '../../client/info.js';
import { ReplyError } from '../../resp/reply-reader.js';
import type { Endpoint } from '../net/access.js';
import type { Progress } from '../up/manager.js';
import { parseView, type View } from '../topology.js';
import { UserError } from '../user-error.js';
import { ask, type CommandTarget, primariesOf, replicasOf, send, waitForAgreement, waitUntil } from './operations.js';
import { isReachable, openServer, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

async function viewOf(node: CommandTarget): Promise<View> {
  return parseView(String(await send(node, 'CLUSTER', 'NODES')));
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
    const needsQuorum = survey.nodes.some(({ info }) => isDurable(parseInfo(info)));
    if (needsQuorum !== isDurable(parseInfo(node.info)))
      throw new UserError(
        `${name} must run ${needsQuorum ? 'with' : 'without'} "durability quorum", as the cluster does`,
      );
    const { viewer, lines } = await viewOf(node);
    if (lines.size > 1) throw new UserError(`${name} already belongs to a cluster. Use CLUSTER RESET to remove it`);
    const hasKeys = keyCountsOf(parseInfo(node.info)).size > 0 || Number(await send(node, 'DBSIZE')) > 0;
    if (hasKeys || lines.get(viewer)?.slots.length !== 0)
      throw new UserError(`${name} has keys or slots. Only an empty node can be added`);
    progress.step(`introducing ${name} to the other nodes`);
    const others = survey.nodes.filter(isReachable);
    for (const { host, line } of others)
      await send(node, 'CLUSTER', 'MEET', line.host || host, line.port, line.busPort);
    await waitForAgreement([...others, node]);
    if (primary) await replicate(node, primary, [...others, node], progress);
  } finally {
    node.connection.close();
  }
}

/** Makes a cluster node a replica, and waits until it has synchronized and all `nodes` know its new role. */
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
