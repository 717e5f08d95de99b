/**
 * Opens slots: marks them as importing on the target and as migrating on the source.
 *
 * The lease does not bind other programs, such as redis-cli. If two moves shared a slot, its keys would go to two
 * targets, and the one with the lower epoch would delete its share. So no mark is overwritten that the survey has not
 * seen, and no slot with such a mark is claimed.
 */
import type { NodeLine, SlotMove } from '../parsers/cluster-nodes.js';
import { formatRanges, rangesOf, slotsIn } from '../slots/role-plan.js';
import type { View } from '../parsers/topology.js';
import { ChangeError } from './errors.js';
import { ownLineOf, replicasOf, setSlots, viewOf, waitUntil } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import type { ReachableNode, Survey } from './survey.js';

/** Returns the marks that another program has set on a side of a transfer since the survey. `line` is that side's. */
export function foreignMarks({ from, to, slots }: Transfer<ReachableNode>, line: NodeLine): SlotMove[] {
  const [side, peer] = line.id === from.id ? [from, to] : [to, from];
  const others = line.moves.filter(({ peerId }) => peerId !== peer.id);
  if (others.length === 0) return [];
  const [wanted, surveyed] = [new Set(slots), new Map(side.line.moves.map(({ slot, peerId }) => [slot, peerId]))];
  return others.filter(({ slot, peerId }) => wanted.has(slot) && surveyed.get(slot) !== peerId);
}

export function requireNoForeignMarks(transfer: Transfer<ReachableNode>, line: NodeLine): void {
  const slots = foreignMarks(transfer, line).map(({ slot }) => slot);
  if (slots.length > 0) throw movedByOther(slots);
}

function movedByOther(slots: readonly number[]): ChangeError {
  return new ChangeError('failed', `Another program is moving these slots: ${formatRanges(rangesOf(slots))}`);
}

/** Marks the slots on both nodes, so that clients reach the keys on either. */
export async function openSlots(transfer: Transfer<ReachableNode>): Promise<void> {
  await markTarget(transfer, await Promise.all([transfer.from, transfer.to].map(viewOf)));
  await markSource(transfer);
}

/** The first half of `openSlots`, which clients do not notice. `views` are fresh ones of the source and the target. */
export async function markTarget(transfer: Transfer<ReachableNode>, views: readonly View[]): Promise<void> {
  const { from, to, slots } = transfer;
  const [source, target] = views as [View, View];
  const own = source.lines.get(from.id) as NodeLine;
  if (own.role === 'replica') throw new ChangeError('failed', `${from.member.name} has become a replica`);
  const gone = slots.filter((slot) => !own.slots.some((range) => range.from <= slot && slot <= range.to));
  if (gone.length > 0) throw movedByOther(gone);
  for (const line of [own, target.lines.get(to.id) as NodeLine]) requireNoForeignMarks(transfer, line);
  await markImporting(to, slots, from, target);
}

/** The source reports its marks directly before it gets the new ones, so that an overwritten mark can be restored. */
export async function markSource(transfer: Transfer<ReachableNode>): Promise<void> {
  const { from, to, slots } = transfer;
  const [before] = await Promise.all([ownLineOf(from), setSlots(from, slots, 'MIGRATING', to.id)]);
  for (const { slot, peerId } of foreignMarks(transfer, before)) await setSlots(from, [slot], 'MIGRATING', peerId);
  requireNoForeignMarks(transfer, before);
}

/**
 * Closes the slots that are open only on replicas, and returns true if there were any. Valkey replicates SETSLOT, but
 * not the other commands that close a slot. A replica that is promoted with such a mark may not serve the slot.
 */
export async function closeOnReplicas(survey: Survey, primaries: readonly ReachableNode[]): Promise<boolean> {
  const close = async (primary: ReachableNode): Promise<boolean> => {
    const findStale = async (): Promise<number[]> => {
      const replicas = await Promise.all(replicasOf(survey, primary).map(ownLineOf));
      const stale = new Set(replicas.flatMap(({ moves }) => moves.map(({ slot }) => slot)));
      const own = stale.size > 0 ? await ownLineOf(primary) : null;
      for (const { slot } of own?.moves ?? []) stale.delete(slot);
      return own?.role === 'primary' ? [...stale] : [];
    };
    const stale = await findStale();
    if (stale.length === 0) return false;
    await setSlots(primary, stale, 'STABLE');
    const goal = `the replicas of ${primary.member.name} to close slots`;
    await waitUntil(primary, goal, async () => (await findStale()).map(String));
    return true;
  };
  return (await Promise.all(primaries.map(close))).includes(true);
}

/**
 * An importing node may run MIGRATE in a slot that it does not own. It ignores gossip about the slot's owner, so after
 * a failover it must be told.
 */
export async function markImporting(
  node: ReachableNode,
  slots: readonly number[],
  owner: ReachableNode,
  view?: View,
): Promise<void> {
  const known = new Set(slotsIn((view ?? (await viewOf(node))).lines.get(owner.id)?.slots ?? []));
  const unknown = slots.filter((slot) => !known.has(slot));
  await setSlots(node, unknown, 'NODE', owner.id);
  await setSlots(node, slots, 'IMPORTING', owner.id);
}
