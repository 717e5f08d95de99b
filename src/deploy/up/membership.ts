/**
 * Decides which nodes of a data directory are in its cluster, and what that cluster lacks. It does no I/O.
 *
 * Once a cluster has been formed, its membership belongs to the user. `up` configures only the joining nodes: those
 * that it has started without a nodes.conf. cluster.json lists them until they have joined.
 */
import { formatAddress } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { commonSlots } from '../../gossip/durable/record.js';
import { countSlots, formatRanges, rangesOf, type SlotRange, slotsIn } from '../../slots/role-plan.js';
import { mergeViews, uncoveredSlots, type View } from '../../parsers/topology.js';
import { LOCALHOST } from '../ports.js';

/** Returns for each view whether its node is in the cluster, or may join it. */
export function membershipOf(views: readonly View[], isJoining: readonly boolean[] = []): boolean[] {
  const cluster = largestGroupOf(views.filter((_, i) => !isJoining[i]));
  const known = cluster.flatMap(({ lines }) => [...lines.values()]);
  // A node claims the slots of the keys that it loads. If its epoch won, these keys would replace those of the shard.
  const mayJoin = (view: View): boolean =>
    known.some(({ id }) => id === view.viewer) ||
    known.every(({ slots, flags }) => flags.includes('noaddr') || commonSlots(slots, ownSlotsOf(view)).length === 0);
  return views.map((view, i) => (isJoining[i] ? mayJoin(view) : cluster.includes(view)));
}

/**
 * The nodes of a group know each other, directly or through others, so gossip completes their views. One direction is
 * not enough: a forgotten node still lists the others, and they still list a node that was reset.
 */
function largestGroupOf(views: readonly View[]): View[] {
  const byId = new Map(views.map((view) => [view.viewer, view]));
  const reached = new Map(views.map(({ viewer }) => [viewer, reachedFrom(viewer, byId)]));
  const reaches = (from: string, to: string): boolean => reached.get(from)?.has(to) ?? true;
  const groups = [...reached].map(([viewer, all]) => {
    const ids = [...all].filter((id) => reaches(id, viewer));
    const group = ids.flatMap((id) => byId.get(id) ?? []);
    const hasSlots = group.some(({ lines }) => ids.some((id) => lines.get(id)?.slots.length));
    return { group, hasSlots: Number(hasSlots), size: ids.length, slots: countSlots(group.flatMap(ownSlotsOf)) };
  });
  // Forgotten replicas may outnumber the rest. The number of slots comes last, because a removed node may claim any.
  return groups.sort((a, b) => b.hasSlots - a.hasSlots || b.size - a.size || b.slots - a.slots)[0]?.group ?? [];
}

function reachedFrom(start: string, byId: ReadonlyMap<string, View>): Set<string> {
  const ids = new Set([start]);
  for (const from of ids)
    for (const { id, flags } of byId.get(from)?.lines.values() ?? []) if (!flags.includes('handshake')) ids.add(id);
  return ids;
}

function ownSlotsOf({ lines, viewer }: View): readonly SlotRange[] {
  return lines.get(viewer)?.slots ?? [];
}

/**
 * Returns the former nodes that the joining nodes replace. Such a node has the local port of a joining node, until a
 * reply with another ID makes it `noaddr`.
 */
export function replacedNodes(views: readonly View[], joiningPorts: readonly number[]): NodeLine[] {
  if (joiningPorts.length === 0) return [];
  const { members, unqueried } = mergeViews(views);
  const own = views.flatMap(({ lines }) => [...lines.values()].filter(({ id }) => members.has(id)));
  const hosts = new Set([LOCALHOST, ...own.map(({ host }) => host)]);
  return unqueried.filter(
    ({ host, port, flags }) => flags.includes('noaddr') || (hosts.has(host) && joiningPorts.includes(port)),
  );
}

/** Slots that the cluster does not serve. */
export type Gap =
  | { readonly why: 'unassigned'; readonly slots: readonly SlotRange[] }
  | {
      readonly why: 'owner-left' | 'owner-unreachable';
      readonly slots: readonly SlotRange[];
      readonly owner: NodeLine;
    };

/** `views` are those of the cluster's nodes, and `leftIds` are the IDs of the directory's other nodes. */
export function gapsOf(views: readonly View[], leftIds: readonly string[]): Gap[] {
  const topology = mergeViews(views);
  const free = new Set(slotsIn(uncoveredSlots(topology)));
  const gaps = topology.unqueried.flatMap((owner): Gap[] => {
    const slots = rangesOf(new Set(slotsIn(owner.slots).filter((slot) => free.delete(slot))));
    if (slots.length === 0) return [];
    if (leftIds.includes(owner.id) || owner.flags.includes('noaddr')) return [{ why: 'owner-left', slots, owner }];
    const seen = views.flatMap(({ lines }) => lines.get(owner.id) ?? []);
    const isAnswering = seen.every(({ linked, isPingPending }) => linked && !isPingPending);
    return isAnswering ? [] : [{ why: 'owner-unreachable', slots, owner }];
  });
  return free.size === 0 ? gaps : [...gaps, { why: 'unassigned', slots: rangesOf(free) }];
}

export function describeGap(gap: Gap): string {
  const slots = `Slots ${formatRanges(gap.slots)}`;
  const assign = 'assign them with CLUSTER ADDSLOTS';
  switch (gap.why) {
    case 'unassigned':
      return `${slots} have no owner. To serve them, ${assign}.`;
    case 'owner-left':
      return `${slots} belong to a node that has left. Send CLUSTER FAILOVER TAKEOVER to its replica. If it has none, send CLUSTER FORGET ${gap.owner.id} to each node and ${assign}.`;
    case 'owner-unreachable':
      return `${slots} belong to ${formatAddress(gap.owner)}, which is unreachable and not in this directory. Start that server.`;
  }
}
