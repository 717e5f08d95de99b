/**
 * Forms a cluster from running nodes: reads their state, runs the remaining setup steps (`remaining.ts`) and waits
 * until their views converge. A node that has left the cluster gets no command (`membership.ts`).
 *
 *    epochs, slots ──▶ CLUSTER MEET for each pair ──▶ CLUSTER REPLICATE ──▶ repeat MEET where a view is stale
 *
 * Every pair of nodes is introduced directly, because a chain of MEETs would have to wait for gossip at each hop.
 *
 * MEET is repeated to speed up convergence by 0.5 to 2 s. A handshake carries no slots, and role changes otherwise
 * spread only with pings, at one node per second. A MEET to a node that already knows the sender delivers the sender's
 * slots and role immediately, and has no other effect. Until the reply arrives, the sender lists an extra node in
 * handshake state, so the cluster is not yet considered ready.
 *
 * The commands of each stage go to all nodes concurrently.
 */
import type { Shape } from '../spec.js';
import { durabilityProblem, isDurable } from '../../parsers/durability.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { count, fieldOf, type Fields, keyCountsOf, parseInfo } from '../../parsers/info.js';
import { commonSlots } from '../../gossip/durable/record.js';
import { ReplyError } from '../../resp/reply-reader.js';
import type { Connection } from '../../client/connection.js';
import { acceptsConnections } from '../../client/access.js';
import type { Tls } from '../../client/tls.js';
import { untilReplicasListed } from './listed-replicas.js';
import { describeGap, type Gap, gapsOf, membershipOf, replacedNodes } from './membership.js';
import { BUS_OFFSET, busPortOf, LOCALHOST } from '../ports.js';
import { formatRanges } from '../../slots/role-plan.js';
import {
  describeDispute,
  describeUnservedSlots,
  type Dispute,
  mergeViews,
  parseView,
  type Topology,
  uncoveredSlots,
  type View,
} from '../../parsers/topology.js';
import { describeRemaining, isDone, isFresh, type Remaining, remainingSteps } from './remaining.js';
import { counted, firstFew, UserError } from '../../system/user-error.js';
import { pause, until } from '../../system/wait.js';
import { runningMs } from '../../system/running-time.js';

export interface ManagedNode {
  readonly name: string;
  readonly host?: string;
  readonly port: number;
  readonly busPort?: number;
  readonly connection: Connection;
  /** True if the node may stay a primary without slots. */
  readonly isAdded?: boolean;
  /** True if `up` has created the node and has yet to make it a member. */
  readonly isJoining?: boolean;
}

export interface StartOutcome {
  /** Leaves out the nodes that are not in the cluster. */
  readonly topology: Topology;
  /** What only the user can repair. The nodes keep running, because the repair needs them. */
  readonly problems: readonly string[];
}

export interface Progress {
  /** Shows the current step. */
  step(text: string): void;
  /** Prints a message that stays on the screen. */
  note(text: string): void;
}

const POLLING = { everyMs: 15, atMostMs: 30_000 };
/**
 * The minimum interval between repeated MEETs for a pair of nodes. A node opens new links every 100 ms, so the previous
 * MEET should have arrived by then.
 */
const MEET_RETRY_MS = 250;

/** Slots count as unserved after this time, in which links open and a restarted primary begins to accept writes. */
const GAP_GRACE_MS = 3_000;

/** Makes the joining nodes members, resuming a partial setup if there is one, and waits for the cluster. */
export async function formCluster(
  all: readonly ManagedNode[],
  shape: Shape,
  progress: Progress,
): Promise<StartOutcome> {
  const initial = await viewsOf(all);
  const isMember = membershipOf(initial, joiningOf(all));
  const nodes = all.filter((_, i) => isMember[i]);
  const leftIds = initial.filter((_, i) => !isMember[i]).map(({ viewer }) => viewer);
  if (nodes.some(({ isJoining }) => isJoining)) await join(nodes, shape, progress);
  progress.step('waiting for the nodes to agree');
  // The heartbeat with a new replica's first offset also has its role, which saves a round of MEETs.
  if (initial.every(isFresh)) await untilReplicasListed(nodes);
  const outcome = await untilAllAgree(nodes, leftIds, progress);
  if (outcome.problems.length > 0) return outcome;
  if (!(await untilReplicasListed(nodes)))
    progress.note('A replica has not synchronized yet, so clients do not see it. See its node.log for the reason.');
  return untilAllAgree(nodes, leftIds, progress); // the announcements leave handshakes behind
}

function joiningOf(nodes: readonly ManagedNode[]): boolean[] {
  return nodes.map(({ isJoining }) => isJoining === true);
}

function replacedIn(views: readonly View[], nodes: readonly ManagedNode[]): NodeLine[] {
  return replacedNodes(
    views,
    nodes.filter(({ isJoining }) => isJoining).map(({ port }) => port),
  );
}

async function join(nodes: readonly ManagedNode[], shape: Shape, progress: Progress): Promise<void> {
  const isQuorum = (await replicationInfosOf(nodes)).some(isDurable);
  const views = await (isQuorum ? viewsAfterElections(nodes, shape, progress) : viewsAfterTakeovers(nodes, progress));
  const ports = nodes.map(({ port }) => port);
  const steps = remainingSteps(views, ports, shape, joiningOf(nodes));
  const remaining = { ...steps, follows: steps.follows.filter(({ replica }) => !nodes[replica]?.isAdded) };
  if (isDone(remaining)) return;
  if (!views.every(isFresh)) progress.note(`Completing the existing cluster: ${describeRemaining(remaining)}.`);
  await perform(remaining, nodes, views, progress);
}

/**
 * Promotes a replica of each primary whose directory was deleted, before the empty node that replaces the primary can
 * get its slots. An election would not do: it may lack a majority, and a restarted replica does not stand for one.
 */
async function viewsAfterTakeovers(nodes: readonly ManagedNode[], progress: Progress): Promise<View[]> {
  const views = await viewsOf(nodes);
  const topology = mergeViews(views);
  const free = uncoveredSlots(topology);
  const ownsFreeSlots = (line: NodeLine | undefined): boolean => commonSlots(free, line?.slots ?? []).length > 0;
  for (const line of replacedIn(views, nodes)) {
    const { id } = line;
    const isOrphan = ({ lines, viewer }: View) => lines.get(viewer)?.primaryId === id && ownsFreeSlots(lines.get(id));
    const replica = await mostCurrentOf(nodes.filter((_, i) => isOrphan(views[i]!)));
    if (replica === undefined) {
      if (ownsFreeSlots(line))
        progress.note(`The keys of slots ${formatRanges(line.slots)} are lost: no node has their files.`);
      continue;
    }
    progress.note(`Promoting ${replica.name}, because its primary's data is missing. Writes that it lacks are lost.`);
    const reply = await replica.connection.ask('CLUSTER', 'FAILOVER', 'TAKEOVER');
    // The command also fails if the replica has just won an election.
    if ((await viewsOf([replica])).some(isOrphan)) throw new UserError(`Cannot promote ${replica.name}: ${reply}`);
  }
  return topology.unqueried.length === 0 ? views : viewsOf(nodes);
}

/** Returns the replica with the highest offset. A replica that has loaded an AOF has none, so the keys break a tie. */
async function mostCurrentOf<N extends ManagedNode>(replicas: readonly N[]): Promise<N | undefined> {
  const ranked = await Promise.all(
    replicas.map(async (node) => {
      const info = parseInfo(await node.connection.text('INFO', 'replication', 'keyspace'));
      const offset = Math.max(count(info, 'slave_repl_offset'), count(info, 'master_repl_offset'));
      return { node, offset, keys: [...keyCountsOf(info).values()].reduce((sum, keys) => sum + keys, 0) };
    }),
  );
  return ranked.sort((a, b) => b.offset - a.offset || b.keys - a.keys)[0]?.node;
}

/**
 * Under `durability quorum`, the slots of a primary whose directory was deleted still belong to its shard. They must go
 * to an elected replica, and not to the empty node that replaces the primary.
 */
async function viewsAfterElections(nodes: readonly ManagedNode[], shape: Shape, progress: Progress): Promise<View[]> {
  const awaitsElection = (views: readonly View[]): boolean => {
    const assigned = replacedIn(views, nodes).flatMap(({ slots }) => slots);
    return commonSlots(uncoveredSlots(mergeViews(views)), assigned).length > 0;
  };
  let views = await viewsOf(nodes);
  if (!awaitsElection(views)) return views;
  progress.step('waiting for a replica to replace a missing primary');
  const ports = nodes.map(({ port }) => port);
  await Promise.all(
    remainingSteps(views, ports, shape, joiningOf(nodes)).meetings.map(({ from, to }) => meet(nodes[from], nodes[to])),
  );
  const elected = await until(async () => {
    views = await viewsOf(nodes);
    return awaitsElection(views) ? null : views;
  }, POLLING);
  if (elected) return elected;
  const slots = formatRanges(uncoveredSlots(mergeViews(views)));
  throw new UserError(
    `The primary of slots ${slots} is missing, and no in-sync replica was elected. Restore its directory, or start a new cluster with another --dir`,
  );
}

function replicationInfosOf(nodes: readonly ManagedNode[]): Promise<Fields[]> {
  return Promise.all(
    nodes.map(async ({ connection }) => parseInfo(String(await connection.ask('INFO', 'replication')))),
  );
}

function viewsOf(nodes: readonly Pick<ManagedNode, 'connection'>[]): Promise<View[]> {
  return Promise.all(nodes.map(async ({ connection }) => parseView(await connection.text('CLUSTER', 'NODES'))));
}

async function perform(
  remaining: Remaining,
  nodes: readonly ManagedNode[],
  views: readonly View[],
  progress: Progress,
): Promise<void> {
  const send = (index: number, ...args: (string | number)[]) => nodes[index]?.connection.call('CLUSTER', ...args);
  progress.step(remaining.slots.length > 0 ? 'assigning slots and connecting the nodes' : 'connecting the nodes');
  await Promise.all([
    ...remaining.epochs.map(({ node, epoch }) => send(node, 'SET-CONFIG-EPOCH', epoch)),
    ...remaining.slots.map(({ node, ranges }) =>
      send(node, 'ADDSLOTSRANGE', ...ranges.flatMap(({ from, to }) => [from, to])),
    ),
    ...remaining.meetings.map(({ from, to }) => meet(nodes[from], nodes[to])),
  ]);
  const { length: replicas } = remaining.follows;
  if (replicas > 0)
    progress.step(
      counted(replicas, 'replica is connecting to its primary', 'replicas are connecting to their primaries'),
    );
  await Promise.all(
    remaining.follows.map(async ({ replica, primary }) => {
      const follower = nodes[replica];
      const primaryId = views[primary]?.viewer;
      if (!follower || !primaryId) return;
      await untilKnown(follower, primaryId, nodes[primary]);
      await follower.connection.call('CLUSTER', 'REPLICATE', primaryId);
    }),
  );
}

function meet(from: ManagedNode | undefined, to: ManagedNode | undefined): Promise<unknown> {
  if (!from || !to) return Promise.resolve();
  return from.connection.call('CLUSTER', 'MEET', to.host ?? LOCALHOST, to.port, busPortOf(to));
}

async function untilKnown(node: ManagedNode, id: string, other: ManagedNode | undefined): Promise<void> {
  const known = await until(async () => {
    const line = parseView(await node.connection.text('CLUSTER', 'NODES')).lines.get(id);
    return line && !line.flags.includes('handshake') ? line : null;
  }, POLLING);
  if (!known)
    throw new UserError(`${node.name} cannot complete the handshake with ${other?.name}. ${busPortHint(other?.port)}`);
}

async function untilAllAgree(
  nodes: readonly ManagedNode[],
  leftIds: readonly string[],
  progress: Progress,
): Promise<StartOutcome> {
  const retries = new MeetRetries(nodes);
  const tls = nodes[0]?.connection.tls ?? null;
  const isNew = nodes.every(({ isJoining }) => isJoining);
  const startedAt = runningMs();
  let coveredAt = startedAt;
  for (;;) {
    const { topology, views, unsettled } = await verdictOf(nodes);
    await forget(replacedIn(views, nodes), nodes);
    const gaps = gapsOf(views, leftIds);
    if (gaps.length === 0 && unsettled.length === 0) gaps.push(...(await probeOutsideOwners(topology, tls)));
    const problems = [...gaps.map(describeGap), ...unsettled, ...topology.handshakes.map(describeDispute)];
    if (problems.length === 0) return { topology, problems };
    const now = runningMs();
    if (gaps.length === 0) coveredAt = now;
    if (!isNew && now - coveredAt > GAP_GRACE_MS) return outcomeWith(gaps, topology);
    if (now - startedAt > POLLING.atMostMs) {
      const unlinked = topology.disputes.find(({ what }) => what === 'unlinked' || (isNew && what === 'unknown'));
      if (unlinked) problems.unshift(busPortHint(unlinked.about.port));
      if (!isNew) return { topology, problems };
      throw new UserError(`The cluster is not healthy after ${POLLING.atMostMs / 1000} s:\n${firstFew(problems)}`);
    }
    if (gaps.length === 0) progress.step(`waiting for the nodes to agree: ${problems[0]}`);
    await retries.resend(topology.disputes);
    await pause(POLLING.everyMs);
  }
}

/** While its first connection or TLS handshake hangs, a node lists a peer as connected, and has not pinged it yet. */
async function probeOutsideOwners(topology: Topology, tls: Tls | null): Promise<Gap[]> {
  const uncovered = uncoveredSlots(topology);
  const probes = topology.unqueried.map(async (owner): Promise<Gap[]> => {
    const slots = commonSlots(uncovered, owner.slots);
    if (slots.length === 0 || (await acceptsConnections({ host: owner.host, port: owner.busPort }, tls))) return [];
    return [{ why: 'owner-unreachable', slots, owner }];
  });
  return (await Promise.all(probes)).flat();
}

/** Marks the unreachable owners as unlinked, whatever CLUSTER NODES says. */
function outcomeWith(gaps: readonly Gap[], topology: Topology): StartOutcome {
  const unreachable = gaps.flatMap((gap) => (gap.why === 'owner-unreachable' ? gap.owner.id : []));
  const unqueried = topology.unqueried.map((line) =>
    unreachable.includes(line.id) ? { ...line, linked: false } : line,
  );
  return { topology: { ...topology, unqueried }, problems: gaps.map(describeGap) };
}

async function forget(obsolete: readonly NodeLine[], nodes: readonly ManagedNode[]): Promise<void> {
  const requests = obsolete.flatMap(({ id }) => nodes.map(({ connection }) => connection.ask('CLUSTER', 'FORGET', id)));
  await Promise.all(requests); // errors for unknown ids are ignored
}

/**
 * Resends CLUSTER MEET when a node has outdated information about another node's role or slots. Retries are
 * rate-limited per pair of nodes.
 */
class MeetRetries {
  private readonly sentAt = new Map<string, number>();

  constructor(private readonly nodes: readonly ManagedNode[]) {}

  async resend(disputes: readonly Dispute[]): Promise<void> {
    const now = runningMs();
    const due = disputes.filter((one) => {
      if (one.what !== 'role' && one.what !== 'slots') return false;
      return now - (this.sentAt.get(pairOf(one)) ?? -MEET_RETRY_MS) >= MEET_RETRY_MS;
    });
    for (const one of due) this.sentAt.set(pairOf(one), now);
    await Promise.all(due.map(({ about, viewer }) => meet(this.nodeAt(about.port), this.nodeAt(viewer.port))));
  }

  private nodeAt(port: number): ManagedNode | undefined {
    return this.nodes.find((node) => node.port === port);
  }
}

function pairOf({ about, viewer }: Dispute): string {
  return `${about.id} ${viewer.id}`;
}

export interface Verdict {
  readonly topology: Topology;
  /** Descriptions of the remaining problems. Empty if the cluster is healthy. */
  readonly open: readonly string[];
  /** The same without the unserved slots. */
  readonly unsettled: readonly string[];
  /** The same without the disputes. */
  readonly unready: readonly string[];
  readonly views: readonly View[];
  /** True if each primary with slots has `cluster_state:fail`, and so refuses commands for its own slots too. */
  readonly isClusterDown: boolean;
}

export async function verdictOf(nodes: readonly ManagedNode[]): Promise<Verdict> {
  const [views, states, infos] = await Promise.all([
    viewsOf(nodes),
    Promise.all(nodes.map(stateOf)),
    replicationInfosOf(nodes),
  ]);
  return judge(nodes.map(({ name }, i) => ({ name, view: views[i]!, state: states[i] ?? null, info: infos[i]! })));
}

/** What one node says about the cluster. `state` is its `cluster_state`, and `info` includes INFO replication. */
export interface NodeState {
  readonly name: string;
  readonly view: View;
  readonly state: string | null;
  readonly info: Fields;
}

export function judge(nodes: readonly NodeState[]): Verdict {
  const views = nodes.map(({ view }) => view);
  const topology = mergeViews(views);
  const unready: string[] = [];
  for (const { name, view, state, info } of nodes) {
    if (state !== 'ok' && state !== null) unready.push(`${name} reports cluster_state:${state}`);
    const problem = durabilityProblem(info, view.viewer, nodes.length);
    if (problem !== null) unready.push(`${name} ${problem}`);
  }
  const unsettled = [...topology.disputes.map(describeDispute), ...unready];
  const open = [...describeUnservedSlots(topology), ...unsettled];
  const owners = nodes.filter(({ view }) => view.lines.get(view.viewer)?.slots.length);
  const isClusterDown = owners.length > 0 && owners.every(({ state }) => state === 'fail');
  return { topology, views, unsettled, unready, open, isClusterDown };
}

/** Returns null if the node lacks CLUSTER INFO, as one of the course project may. */
async function stateOf({ connection }: ManagedNode): Promise<string | null> {
  const reply = await connection.ask('CLUSTER', 'INFO');
  if (reply instanceof ReplyError && reply.code === 'ERR') return null;
  // `text` waits while the node loads, and throws the other errors.
  return fieldOf(Buffer.isBuffer(reply) ? String(reply) : await connection.text('CLUSTER', 'INFO'), 'cluster_state');
}

function busPortHint(port: number | undefined): string {
  const bus = port === undefined ? '' : ` (here ${port + BUS_OFFSET})`;
  return `The cluster bus uses the client port + ${BUS_OFFSET}${bus}; check that no firewall blocks it`;
}
