/**
 * Decides what becomes of slots that are open, or whose keys are not all on their owner. The functions are pure.
 *
 * A failover removes the marks of the failed side, so a migration is recognized by whatever is left of it:
 *
 *    the owner migrates the slot                         it goes to the present primary of that target's shard
 *    a node imports it from a former owner               it goes to that node
 *    anything else                                       it stays, and its keys return to the owner
 *
 * Completing a migration makes all keys readable with its first two commands, while returning them takes longer.
 */
import type { NodeLine, SlotMove } from '../parsers/cluster-nodes.js';

export interface PrimaryState {
  readonly line: NodeLine;
  /** The slots of other nodes in which it has keys. */
  readonly strays: ReadonlySet<number>;
  /** True if it has ever been a replica, or may have been. */
  readonly wasPromoted: boolean;
}

export interface OpenSlot<Node> {
  readonly slot: number;
  /** Undefined if no reachable primary claims the slot. */
  readonly owner: Node | undefined;
  /** The node that gets the slot, or undefined if it stays. */
  readonly target: Node | undefined;
  /** The nodes other than the owner that have keys in the slot. */
  readonly holders: readonly Node[];
  /** The nodes on which the slot is open. */
  readonly marked: readonly Node[];
  /** The IDs in their marks. */
  readonly peerIds: readonly string[];
  /** The target, if it is down, has not been replaced, and so may have the only copy of some keys. */
  readonly downId: string | undefined;
}

/** `lines` has every node of the cluster. One that is down has the line that another node has for it. */
export function planOpenSlots<Node extends PrimaryState>(
  primaries: readonly Node[],
  lines: ReadonlyMap<string, NodeLine>,
): OpenSlot<Node>[] {
  const ownerOf = (slot: number): Node | undefined =>
    primaries.find(({ line }) => line.slots.some(({ from, to }) => from <= slot && slot <= to));
  const marks = new Map<number, (SlotMove & { readonly node: Node })[]>();
  for (const node of primaries)
    for (const move of node.line.moves) marks.set(move.slot, [...(marks.get(move.slot) ?? []), { ...move, node }]);
  const shardIdOf = (id: string): string => lines.get(id)?.primaryId ?? id;
  const primaryById = new Map<string, Node | undefined>(primaries.map((node) => [node.line.id, node]));
  /** Redis 7.0 does not say which replica has replaced a primary. It has that primary's keys, or a newer epoch. */
  const successorOf = (id: string, source: Node): Node | undefined => {
    const slots = source.line.moves.flatMap(({ slot, peerId }) => (shardIdOf(peerId) === id ? slot : []));
    const others = primaries.filter((node) => node !== source && node.wasPromoted);
    const epoch = lines.get(id)?.configEpoch ?? 0;
    return (
      others.find(({ strays }) => slots.some((slot) => strays.has(slot))) ??
      others.find(({ line }) => line.configEpoch > epoch && lines.get(id)?.slots.length === 0)
    );
  };

  const slots = new Set([...marks.keys(), ...primaries.flatMap(({ strays }) => [...strays])]);
  return [...slots]
    .sort((a, b) => a - b)
    .map((slot) => {
      const [owner, own = []] = [ownerOf(slot), marks.get(slot)];
      const migration = own.find(({ node, way }) => node === owner && way === 'to');
      const shardId = migration && shardIdOf(migration.peerId);
      if (owner && shardId && !primaryById.has(shardId)) primaryById.set(shardId, successorOf(shardId, owner));
      const orphaned = own.find(({ way, peerId }) => way === 'from' && peerId !== owner?.line.id);
      const target = shardId === undefined ? orphaned?.node : primaryById.get(shardId);
      return {
        slot,
        owner,
        target: target === owner ? undefined : target,
        holders: primaries.filter((node) => node !== owner && node.strays.has(slot)),
        marked: [...new Set(own.map(({ node }) => node))],
        peerIds: own.map(({ peerId }) => peerId),
        downId: target === undefined ? shardId : undefined,
      };
    });
}
