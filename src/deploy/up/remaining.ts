/**
 * Computes the remaining steps to form a cluster. The result depends only on the nodes' CLUSTER NODES output, their
 * ports and the requested cluster size.
 *
 *    fresh nodes         everything: epochs, slots, MEETs, replicas
 *    complete cluster    nothing
 *    partial cluster     free slots are assigned as planned, and empty primaries become replicas
 *    formed cluster      only the joining nodes change: each takes the slots of a lost shard, or becomes a replica
 *
 * The actual state of the nodes takes precedence over the plan. For example, after a failover node-4 may own the slots
 * that were planned for node-1. Nodes are identified by their index in the list.
 */
import { primaryCountOf, type Shape } from '../spec.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { commonSlots } from '../../gossip/durable/record.js';
import { countSlots, divideSlots, plannedPrimaryOf, SLOT_COUNT, type SlotRange } from '../../slots/role-plan.js';
import { mergeViews, uncoveredSlots, type View } from '../../parsers/topology.js';
import { counted } from '../../system/user-error.js';
import { replacedNodes } from './membership.js';

export interface Remaining {
  readonly epochs: readonly { readonly node: number; readonly epoch: number }[];
  readonly slots: readonly { readonly node: number; readonly ranges: readonly SlotRange[] }[];
  readonly meetings: readonly { readonly from: number; readonly to: number }[];
  readonly follows: readonly { readonly replica: number; readonly primary: number }[];
}

/**
 * Returns the steps that are still needed. `views[i]` and `ports[i]` are the CLUSTER NODES output and the current port
 * of node i. By default, all nodes are joining.
 */
export function remainingSteps(
  views: readonly View[],
  ports: readonly number[],
  shape: Shape,
  isJoining: readonly boolean[] = views.map(() => true),
): Remaining {
  const selves = views.map(selfOf);
  const free = uncoveredSlots(mergeViews(views));
  const planned = primaryCountOf(shape);
  const joining = [...views.keys()].filter((node) => isJoining[node]);
  const empty = joining.filter((node) => selves[node]?.role === 'primary' && !ownsSlots(selves[node]));
  const slots =
    joining.length === views.length
      ? assignSlots(free, primaryIndexes(selves, shape, free), planned)
      : inheritSlots(
          free,
          replacedNodes(
            views,
            ports.filter((_, node) => isJoining[node]),
          ),
          empty,
        );
  const primaries = [...views.keys()].filter(
    (node) => ownsSlots(selves[node]) || slots.some((one) => one.node === node),
  );
  return {
    epochs: joining.filter((node) => isFresh(views[node]!)).map((node) => ({ node, epoch: node + 1 })),
    slots,
    meetings: missingMeets(views, ports).filter(({ from, to }) => isJoining[from] || isJoining[to]),
    follows: missingReplicas(selves, primaries, planned).filter(({ replica }) => isJoining[replica]),
  };
}

/** Gives the slots of each lost shard to one of the `empty` nodes. Other free slots are the user's to assign. */
function inheritSlots(
  free: readonly SlotRange[],
  replaced: readonly NodeLine[],
  empty: readonly number[],
): Remaining['slots'] {
  return replaced
    .map(({ slots }) => commonSlots(free, slots))
    .filter((ranges) => ranges.length > 0)
    .sort((a, b) => a[0]!.from - b[0]!.from)
    .slice(0, empty.length)
    .map((ranges, i) => ({ node: empty[i]!, ranges }));
}

export function isDone(remaining: Remaining): boolean {
  return remaining.epochs.length + remaining.slots.length + remaining.meetings.length + remaining.follows.length === 0;
}

/** True if the node has never joined a cluster. Only such a node accepts CLUSTER SET-CONFIG-EPOCH. */
export function isFresh(view: View): boolean {
  const self = selfOf(view);
  return view.lines.size === 1 && self.slots.length === 0 && self.configEpoch === 0;
}

function selfOf(view: View): NodeLine {
  const self = view.lines.get(view.viewer);
  if (!self) throw new Error(`${view.viewer} is not in its own view`);
  return self;
}

/**
 * Returns the indexes of the nodes that should be primaries. These are the nodes that already own slots. If some slots
 * are unassigned, primaries without slots are added until the planned number of primaries is reached.
 */
function primaryIndexes(selves: readonly NodeLine[], shape: Shape, free: readonly SlotRange[]): number[] {
  const planned = primaryCountOf(shape);
  const indexes = selves.map((_, index) => index);
  const owners = indexes.filter((index) => ownsSlots(selves[index]));
  if (free.length === 0) return owners;
  const others = indexes.filter((index) => !owners.includes(index) && selves[index]?.role === 'primary');
  return [...owners, ...others.slice(0, Math.max(planned - owners.length, 0))].sort((a, b) => a - b);
}

function ownsSlots(node: NodeLine | undefined): boolean {
  return node?.role === 'primary' && node.slots.length > 0;
}

/**
 * Assigns each unassigned slot to its planned owner. If that node is not a primary, the slot goes to the first primary.
 */
function assignSlots(free: readonly SlotRange[], primaries: readonly number[], planned: number): Remaining['slots'] {
  const shares = divideSlots(planned);
  const given = new Map<number, SlotRange[]>();
  shares.forEach((share, index) => {
    const node = primaries.includes(index) ? index : primaries[0];
    const mine = free.flatMap((range) => overlap(range, share));
    if (node === undefined || mine.length === 0) return;
    given.set(node, [...(given.get(node) ?? []), ...mine]);
  });
  return [...given].map(([node, ranges]) => ({ node, ranges }));
}

function overlap(a: SlotRange, b: SlotRange): SlotRange[] {
  const from = Math.max(a.from, b.from);
  const to = Math.min(a.to, b.to);
  return from <= to ? [{ from, to }] : [];
}

/**
 * Returns the CLUSTER MEET commands that are still needed. One per pair is enough, because a handshake introduces both
 * nodes. The node with the higher index sends the MEET, because the last nodes become replicas and must know their
 * primary before CLUSTER REPLICATE.
 */
function missingMeets(views: readonly View[], ports: readonly number[]): Remaining['meetings'] {
  const meetings: { from: number; to: number }[] = [];
  for (let from = 1; from < views.length; from++) {
    for (let to = 0; to < from; to++) {
      if (!knows(views[from], views[to], ports[to]) || !knows(views[to], views[from], ports[from])) {
        meetings.push({ from, to });
      }
    }
  }
  return meetings;
}

function knows(view: View | undefined, other: View | undefined, port: number | undefined): boolean {
  const line = view?.lines.get(other?.viewer ?? '');
  return line !== undefined && line.port === port && !line.flags.includes('handshake');
}

/**
 * Returns the replica assignments that are still needed. Each remaining node without slots becomes a replica of its
 * planned primary. If that node is not a primary, the primary with the fewest replicas is chosen.
 */
function missingReplicas(
  selves: readonly NodeLine[],
  primaries: readonly number[],
  planned: number,
): Remaining['follows'] {
  const replicaCount = new Map(primaries.map((index) => [index, 0]));
  const add = (index: number) => replicaCount.set(index, (replicaCount.get(index) ?? 0) + 1);
  for (const node of selves) {
    if (node.role === 'replica') add(selves.findIndex((one) => one.id === node.primaryId));
  }
  const follows: { replica: number; primary: number }[] = [];
  selves.forEach((node, replica) => {
    if (node.role === 'replica' || primaries.includes(replica)) return;
    const wanted = plannedPrimaryOf(replica, planned);
    const fewest = [...primaries].sort((a, b) => (replicaCount.get(a) ?? 0) - (replicaCount.get(b) ?? 0))[0];
    const primary = wanted !== null && primaries.includes(wanted) ? wanted : fewest;
    if (primary === undefined) return;
    add(primary);
    follows.push({ replica, primary });
  });
  return follows;
}

/** Summarises the remaining steps for the progress output. */
export function describeRemaining(remaining: Remaining): string {
  const parts: string[] = [];
  const slotCount = remaining.slots.reduce((sum, { ranges }) => sum + countSlots(ranges), 0);
  if (slotCount > 0) parts.push(slotCount === SLOT_COUNT ? 'all slots' : counted(slotCount, 'slot', 'slots'));
  if (remaining.meetings.length > 0) parts.push(counted(remaining.meetings.length, 'introduction', 'introductions'));
  if (remaining.follows.length > 0) parts.push(counted(remaining.follows.length, 'replica', 'replicas'));
  return parts.join(', ');
}
