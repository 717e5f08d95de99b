/**
 * Plans the roles in a new cluster. The first nodes share the slots equally, and the rest are assigned round-robin as
 * replicas.
 *
 *    six nodes, one replica each     node-1   0-5460       ◀── node-4
 *                                    node-2   5461-10922   ◀── node-5
 *                                    node-3   10923-16383  ◀── node-6
 */
import { bitmapOf, divideSlots, formatRanges, rangesIn, SLOT_COUNT, type SlotRange } from './slot-set.js';

export { divideSlots, formatRanges, SLOT_COUNT, type SlotRange };

/** The minimum number of primaries for automatic failover. With fewer, one failure leaves no majority. */
export const PRIMARIES_FOR_FAILOVER = 3;

/** Returns the index of the planned primary for the node at `index`, or null if that node is a primary. */
export function plannedPrimaryOf(index: number, primaries: number): number | null {
  return index < primaries ? null : (index - primaries) % primaries;
}

export function slotsIn(ranges: readonly SlotRange[]): number[] {
  const slots: number[] = [];
  for (const { from, to } of ranges) for (let slot = from; slot <= to; slot++) slots.push(slot);
  return slots;
}

/** Converts slots in any order to sorted ranges. */
export function rangesOf(slots: Iterable<number>): SlotRange[] {
  return rangesIn(bitmapOf(slots));
}

export function countSlots(ranges: readonly SlotRange[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
}
