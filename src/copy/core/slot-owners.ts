/**
 * Tracks which slots of a source cluster have changed their shard since their keys were copied.
 *
 * A slot can change its owner without its keys: by CLUSTER DELSLOTS and ADDSLOTS, or by a migration from a primary that
 * has restarted empty. The old owner's keys then vanish for clients, and any that the new owner had kept appear. No
 * stream or keyspace event names them, so a follower audits every slot that has moved.
 */
import { hasKeptAll, type Lineage } from './lineage.js';

/** Consecutive ranges from slot 0 on, each with the index of its primary. Empty if the source is not a cluster. */
export type SlotOwners = readonly (readonly [lastSlot: number, owner: number])[];

/** The owner of a slot that awaits its audit. */
const MOVED = -1;

/** Converts indexes in `before` to indexes in `now`. A promoted replica keeps the slots of its primary. */
export function renumberOwners(owners: SlotOwners, before: readonly Lineage[], now: readonly Lineage[]): SlotOwners {
  const successors = before.map((old) => now.findIndex((node) => hasKeptAll([old], [node])));
  return owners.map(([lastSlot, owner]) => [lastSlot, successors[owner] ?? MOVED]);
}

/** Marks the slots whose owners differ. A mark stays if the slot moves back. */
export function markMoves(known: SlotOwners, now: SlotOwners): SlotOwners {
  if (known.length === 0) return now;
  const marked: [number, number][] = [];
  for (let i = 0, j = 0; i < known.length && j < now.length; ) {
    const [a, b] = [known[i], now[j]] as [SlotOwners[number], SlotOwners[number]];
    const [lastSlot, owner] = [Math.min(a[0], b[0]), a[1] === b[1] ? a[1] : MOVED];
    if (marked.at(-1)?.[1] === owner) marked.pop();
    marked.push([lastSlot, owner]);
    if (a[0] === lastSlot) i++;
    if (b[0] === lastSlot) j++;
  }
  return marked;
}

export function movedSlotsOf(owners: SlotOwners): number[] {
  const slots: number[] = [];
  for (const [i, [lastSlot, owner]] of owners.entries())
    if (owner === MOVED) for (let slot = (owners[i - 1]?.[0] ?? -1) + 1; slot <= lastSlot; slot++) slots.push(slot);
  return slots;
}
