/**
 * Forms a cluster from running nodes: reads their state, runs the remaining setup steps (`remaining.ts`) and waits
 * until their views converge.
 *
 *
 *    epochs, slots ──▶ CLUSTER MEET for each pair ──▶ CLUSTER REPLICATE ──▶ repeat MEET where a view is stale
 *
 * Every pair meets directly, because a chain of MEETs would wait for gossip at each hop. MEET is repeated because a
 * handshake carries no slots, and role changes spread only with pings, at one node per second. A MEET to a node that
 * already knows the sender delivers its slots and role immediately and has no other effect, which saves 0.5 to 2 s.
 * Until the reply arrives, the sender lists an extra handshake node, so the cluster is not yet considered ready.
 *
 * The commands of each stage go to all nodes concurrently.
 */
import type { Connection } from './connection.js';
import { BUS_OFFSET, LOCALHOST } from './ports.js';
import { primaryCountOf, type Shape, SLOT_COUNT } from './plan.js';
import {
  type Dispute,
  describeDispute,
  mergeViews,
  type NodeLine,
  parseView,
  type Topology,
  type View,
} from './topology.js';
import { describeRemaining, isDone, isFresh, type Remaining, whatIsLeft } from './remaining.js';
import { counted, firstFew, UserError } from './trouble.js';
import { until } from './wait.js';

export interface ManagedNode {
  readonly name: string;
  readonly port: number;
  readonly connection: Connection;
}

export interface Progress {
  /** Shows the current step. */
  step(text: string): void;
  /** Prints a message that stays on the screen. */
  note(text: string): void;
}

const PATIENCE = { everyMs: 15, atMostMs: 30_000 };
/** A node opens links every 100 ms, so a MEET should have arrived by this time. */
const NUDGE_AGAIN_MS = 250;

/** Turns the nodes into one healthy cluster, resuming a partial setup if there is one. */
export async function formCluster(nodes: readonly ManagedNode[], shape: Shape, progress: Progress): Promise<Topology> {
  const views = await viewsOf(nodes);
  const ports = nodes.map(({ port }) => port);
  const remaining = whatIsLeft(views, ports, shape);
  if (!isDone(remaining)) {
    if (!views.every(isFresh)) progress.note(`Completing the existing cluster: ${describeRemaining(remaining)}.`);
    await perform(remaining, nodes, views, progress);
  }
  progress.step('waiting for the nodes to agree');
  return untilAllAgree(nodes, primaryCountOf(shape), progress);
}

function viewsOf(nodes: readonly ManagedNode[]): Promise<View[]> {
  return Promise.all(nodes.map(async ({ connection }) => parseView(await connection.text('CLUSTER', 'NODES'))));
}

async function perform(
  remaining: Remaining,
  nodes: readonly ManagedNode[],
  views: readonly View[],
  progress: Progress,
): Promise<void> {
  const order = (place: number, ...args: (string | number)[]) => nodes[place]?.connection.order('CLUSTER', ...args);
  progress.step(remaining.slots.length > 0 ? 'assigning slots and connecting the nodes' : 'connecting the nodes');
  await Promise.all([
    ...remaining.epochs.map(({ node, epoch }) => order(node, 'SET-CONFIG-EPOCH', epoch)),
    ...remaining.slots.map(({ node, ranges }) =>
      order(node, 'ADDSLOTSRANGE', ...ranges.flatMap(({ from, to }) => [from, to])),
    ),
    ...remaining.meetings.map(({ from, to }) => introduce(nodes[from], nodes[to])),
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
      await follower.connection.order('CLUSTER', 'REPLICATE', primaryId);
    }),
  );
}

function introduce(from: ManagedNode | undefined, to: ManagedNode | undefined): Promise<unknown> {
  if (!from || !to) return Promise.resolve();
  return from.connection.order('CLUSTER', 'MEET', LOCALHOST, to.port, to.port + BUS_OFFSET);
}

async function untilKnown(node: ManagedNode, id: string, other: ManagedNode | undefined): Promise<void> {
  const known = await until(async () => {
    const line = parseView(await node.connection.text('CLUSTER', 'NODES')).lines.get(id);
    return line && !line.flags.includes('handshake') ? line : null;
  }, PATIENCE);
  if (!known)
    throw new UserError(`${node.name} cannot complete the handshake with ${other?.name}. ${hintAtBus(other?.port)}`);
}

async function untilAllAgree(nodes: readonly ManagedNode[], primaries: number, progress: Progress): Promise<Topology> {
  let last: Verdict | null = null;
  const nudge = new Nudges(nodes);
  const agreed = await until(async () => {
    last = withIntroductions(await verdictOf(nodes));
    const { strangers } = last.topology;
    if (strangers.some((one) => !isReplaced(one, nodes))) throw new UserError(strangerText(last.topology));
    await forget(strangers, nodes);
    if (last.open.length === 0) return last.topology;
    progress.step(`waiting for the nodes to agree: ${last.open[0]}`);
    await nudge.unheard(last.topology.disputes);
    return null;
  }, PATIENCE);
  if (agreed) return agreed;
  throw new UserError(unfinishedText(nodes.length, primaries, last));
}

/** Adds pending handshakes between members to the open problems. Handshakes with other nodes are ignored. */
function withIntroductions(verdict: Verdict): Verdict {
  return { ...verdict, open: [...verdict.open, ...verdict.topology.introductions.map(describeDispute)] };
}

/** True for a node whose directory was deleted: a new node has its port, or it is flagged `noaddr`. */
function isReplaced({ port, flags }: NodeLine, nodes: readonly ManagedNode[]): boolean {
  return flags.includes('noaddr') || nodes.some((node) => node.port === port);
}

async function forget(strangers: readonly NodeLine[], nodes: readonly ManagedNode[]): Promise<void> {
  const orders = strangers.flatMap(({ id }) => nodes.map(({ connection }) => connection.ask('CLUSTER', 'FORGET', id)));
  await Promise.all(orders); // errors for unknown ids are ignored
}

/** Repeats CLUSTER MEET where a node has a stale view of another node's role or slots, rate-limited per pair. */
class Nudges {
  private readonly nudgedAt = new Map<string, number>();

  constructor(private readonly nodes: readonly ManagedNode[]) {}

  async unheard(disputes: readonly Dispute[]): Promise<void> {
    const now = performance.now();
    const due = disputes.filter((one) => {
      if (one.what !== 'role' && one.what !== 'slots') return false;
      return now - (this.nudgedAt.get(pairOf(one)) ?? -NUDGE_AGAIN_MS) >= NUDGE_AGAIN_MS;
    });
    for (const one of due) this.nudgedAt.set(pairOf(one), now);
    await Promise.all(due.map(({ about, viewer }) => introduce(this.nodeAt(about.port), this.nodeAt(viewer.port))));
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
}

export async function verdictOf(nodes: readonly ManagedNode[]): Promise<Verdict> {
  const [views, states] = await Promise.all([viewsOf(nodes), Promise.all(nodes.map(stateOf))]);
  const topology = mergeViews(views);
  const missing = SLOT_COUNT - topology.slotsCovered;
  const open = missing > 0 ? [`${missing} slots have no owner`] : [];
  open.push(...topology.disputes.map(describeDispute));
  nodes.forEach(({ port }, i) => {
    if (states[i] !== 'ok') open.push(`${port} reports cluster_state:${states[i]}`);
  });
  return { topology, open };
}

async function stateOf({ connection }: ManagedNode): Promise<string> {
  return fieldOf(await connection.text('CLUSTER', 'INFO'), 'cluster_state');
}

/** Returns a field of INFO-style output, or '' if it is missing. */
export function fieldOf(text: string, name: string): string {
  const line = text.split('\r\n').find((one) => one.startsWith(`${name}:`));
  return line?.slice(name.length + 1) ?? '';
}

function strangerText({ strangers }: Topology): string {
  const places = strangers.map(({ id, host, port }) => `${host}:${port} (${id.slice(0, 8)})`).join(', ');
  return `The cluster includes nodes that are not in this data directory: ${places}. Restore them, or remove them with CLUSTER FORGET`;
}

function unfinishedText(count: number, primaries: number, last: Verdict | null): string {
  const unlinked = last?.topology.disputes.find(({ what }) => what === 'unlinked' || what === 'unknown');
  const hint = unlinked ? `\n${hintAtBus(unlinked.about.port)}` : '';
  return `${count} nodes (${primaries} primaries) are running, but the cluster is not healthy after ${PATIENCE.atMostMs / 1000} s:\n${firstFew(last?.open ?? [])}${hint}`;
}

function hintAtBus(port: number | undefined): string {
  const bus = port === undefined ? '' : ` (here ${port + BUS_OFFSET})`;
  return `The cluster bus uses the client port + ${BUS_OFFSET}${bus}; check that no firewall blocks it`;
}
