/** Creates a cluster from running nodes, adds nodes to it and removes them. */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { isDurable, isOutOfSync } from '../parsers/durability.js';
import { fieldOf, keyCountsOf, parseInfo } from '../parsers/info.js';
import { ReplyError } from '../resp/reply-reader.js';
import { untilReplicasListed } from '../deploy/up/listed-replicas.js';
import type { Progress } from '../deploy/up/manager.js';
import { slotsIn } from '../slots/role-plan.js';
import { addressedLineOf, type Dispute, describeDispute, isHandshakeWith, mergeViews } from '../parsers/topology.js';
import type { Shard } from './create-plan.js';
import { NodeDown, Refusal } from './errors.js';
import { withoutManualFailover } from './handoff.js';
import {
  ask,
  type CommandTarget,
  infoOf,
  isError,
  primariesOf,
  replyFailure,
  replicasOf,
  type Server,
  send,
  spreadChanges,
  viewOf,
  waitForAgreement,
  waitUntil,
} from './operations.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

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

/** Introduces a node to a peer at the address that this program uses. */
export async function meet(node: CommandTarget, { host, member, line }: ReachableNode): Promise<void> {
  await send(node, 'CLUSTER', 'MEET', await ipOf(host), member.port, line.busPort);
}

/** CLUSTER MEET takes no host name. IPv4 is preferred, because many servers on `localhost` do not listen on ::1. */
async function ipOf(host: string): Promise<string> {
  const found = isIP(host) ? [] : await lookup(host, { all: true }).catch(() => []);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address ?? host;
}

export function requireSameDurability(
  nodes: readonly SurveyedNode[],
  node: Pick<SurveyedNode, 'member' | 'info'>,
): void {
  const needsQuorum = nodes.some(({ info }) => isDurable(parseInfo(info)));
  if (needsQuorum === isDurable(parseInfo(node.info))) return;
  throw new Refusal(
    `${node.member.name} must run ${needsQuorum ? 'with' : 'without'} "durability quorum", as the cluster does`,
  );
}

/** Returns what keeps a node from joining a cluster, or null if it is empty. */
export async function contentOf(node: Server): Promise<'peers' | 'keys' | 'slots' | null> {
  const { viewer, lines } = await viewOf(node);
  if (lines.size > 1) return 'peers';
  if (await hasKeys(node)) return 'keys';
  return lines.get(viewer)?.slots.length === 0 ? null : 'slots';
}

export async function hasKeys(node: Server): Promise<boolean> {
  return keyCountsOf(parseInfo(node.info)).size > 0 || Number(await ask(node, 'DBSIZE')) > 0;
}

/**
 * Gives a new ID to an empty node that has been in a cluster. The nodes ban a forgotten ID for a minute. Since Redis
 * 7.2 they gossip that ban, and so would remove the node again just after it has joined.
 */
export async function renewId(node: CommandTarget, progress: Progress): Promise<void> {
  if (fieldOf(String(await send(node, 'CLUSTER', 'INFO')), 'cluster_current_epoch') === '0') return;
  if (!isError(await ask(node, 'CLUSTER', 'RESET', 'HARD')))
    progress.note(`${node.member.name} has been in a cluster before, and gets a new ID.`);
}

/** Introduces a node to each member that it does not know or that does not know it, and waits until all agree. */
export async function introduce(node: CommandTarget, members: readonly ReachableNode[]): Promise<void> {
  const [own, ...views] = await Promise.all([node, ...members].map(viewOf));
  for (const [i, { id, host, line }] of members.entries()) {
    if (own?.lines.has(id) && views[i]?.lines.has(own.viewer)) continue;
    const listed = addressedLineOf(views, id) ?? line;
    await send(node, 'CLUSTER', 'MEET', listed.host || (await ipOf(host)), listed.port, listed.busPort);
  }
  await waitForAgreement([...members, node]);
  // A node that restarts without its peers ignores their pings.
  await ask(node, 'CLUSTER', 'SAVECONFIG');
}

/** Makes a cluster node a replica, and waits until it has synchronized and all `nodes` offer it to clients. */
export async function replicate(
  node: CommandTarget,
  primary: ReachableNode,
  nodes: readonly CommandTarget[],
  progress: Progress,
): Promise<void> {
  progress.step(`synchronizing ${node.member.name} with ${primary.member.name}`);
  const { viewer, lines } = await viewOf(node);
  if (lines.get(viewer)?.primaryId !== primary.id) await send(node, 'CLUSTER', 'REPLICATE', primary.id);
  await waitForAgreement(nodes);
  await waitUntil(node, 'the initial synchronization, which continues in the background', async () => {
    const info = await infoOf(node, 'replication');
    if (info.get('role') === 'master') return []; // a failover has promoted it
    if (info.get('master_link_status') !== 'up')
      return [`${node.member.name} has no link to ${primary.member.name}; its log has the cause`];
    return isOutOfSync(info, viewer) ? [`${node.member.name} is not in the in-sync set`] : [];
  });
  if (!(await untilReplicasListed(nodes))) progress.note('Some nodes do not list all replicas in CLUSTER SLOTS yet.');
  await waitUntil(node, 'the nodes to agree', async () => {
    const { handshakes, disputes } = mergeViews(await Promise.all(nodes.map(viewOf)));
    // An announcement displaces the replica's link, and CLUSTER FAILOVER is refused until it is back.
    const isDisplaced = ({ what, about }: Dispute): boolean => what === 'unlinked' && about.id === primary.id;
    return [...handshakes, ...disputes.filter(isDisplaced)].map(describeDispute);
  });
}

/** Under `durability quorum`, a shard needs the other nodes to conclude a migration after the slots have moved. */
function waitForHandoffs(node: CommandTarget): Promise<void> {
  return waitUntil(node, 'the end of the slot migration', async () => {
    const handoffs = Number((await infoOf(node, 'replication')).get('durability_handoffs'));
    return handoffs > 0 ? [`${node.member.name} is handing off slots`] : [];
  });
}

/** Returns the primary with slots that has the fewest replicas. */
export function leastReplicatedPrimary(survey: Survey): ReachableNode {
  const owners = primariesOf(survey).filter(({ line }) => line.slots.length > 0);
  const [primary] = owners.sort((a, b) => replicasOf(survey, a).length - replicasOf(survey, b).length);
  if (primary === undefined) throw new Refusal('No reachable primary has slots');
  return primary;
}

/** The refusal to remove a node that is down. */
export function stillOwnsSlots({ member }: SurveyedNode): NodeDown {
  return new NodeDown(`${member.name} still owns slots. Restart it, or fail over to one of its replicas first`);
}

export function isListedWithSlots({ views }: Survey, { id }: SurveyedNode): boolean {
  return views.some(({ lines }) => lines.get(id ?? '')?.slots.length);
}

/**
 * Removes a node that has no slots. Its replicas move to another primary, the other nodes forget it, and it forgets
 * them. The node keeps running.
 *
 * A second run finds the node through the first one of the survey. That one is therefore told last, together with the
 * node itself.
 */
export async function leaveCluster(survey: Survey, leaving: SurveyedNode, progress: Progress): Promise<void> {
  const others = survey.nodes.filter(isReachable).filter((node) => node !== leaving);
  const { id, member } = leaving;
  if (id === null) return; // the node has never started
  if (isListedWithSlots(survey, leaving)) {
    if (!isReachable(leaving)) throw stillOwnsSlots(leaving);
    // The nodes count as agreed while a Valkey replica still imports a slot that its primary has taken.
    await waitUntil(leaving, `the nodes to learn that ${member.name} has no slots`, async () => {
      const views = await Promise.all(others.map(viewOf));
      const listing = others.filter((_, i) => views[i]?.lines.get(id)?.slots.length);
      return listing.map((node) => `${node.member.name} still lists some`);
    });
  }
  if (isReachable(leaving)) await waitForHandoffs(leaving);
  const orphans = replicasOf(survey, leaving);
  for (const replica of orphans) {
    const primary = leastReplicatedPrimary(survey);
    await send(replica, 'CLUSTER', 'REPLICATE', primary.id);
    progress.note(`${replica.member.name} is now a replica of ${primary.member.name}.`);
  }
  if (orphans.length > 0) await waitForAgreement(others);
  progress.step(`removing ${member.name} from the other nodes`);
  const tellMost = (): Promise<unknown> => Promise.all(others.slice(1).map((node) => forget(node, id)));
  const primary = primariesOf(survey).find((node) => node.id === leaving.line?.primaryId);
  // A replica that is promoted now would take its shard's slots along. Afterwards it gets no votes.
  await (primary && isReachable(leaving) ? withoutManualFailover(primary, [leaving], tellMost) : tellMost());
  // This must follow the pause: Valkey 9.1 aborts if a paused replica is reset.
  const reset = isReachable(leaving) ? [send(leaving, 'CLUSTER', 'RESET', 'SOFT')] : [];
  await Promise.all([...others.slice(0, 1).map((node) => forget(node, id)), ...reset]);
  // A handshake that was in progress adds the node again.
  const address = addressedLineOf(survey.views, id);
  await waitUntil(others[0], `the nodes to forget ${member.name}`, async () => {
    const views = await Promise.all(others.map(viewOf));
    const lists = (line: NodeLine): boolean => line.id === id || (!!address && isHandshakeWith(line, address));
    const knowing = others.filter((_, i) => [...(views[i]?.lines.values() ?? [])].some(lists));
    await Promise.all(knowing.map((node) => forget(node, id)));
    return knowing.map((node) => `${node.member.name} still lists it`);
  });
}

export async function forget(node: CommandTarget, id: string): Promise<void> {
  const reply = await ask(node, 'CLUSTER', 'FORGET', id);
  if (reply instanceof ReplyError && !reply.text.startsWith('ERR Unknown node'))
    throw replyFailure(`${node.member.name} refused CLUSTER FORGET`, reply);
}
