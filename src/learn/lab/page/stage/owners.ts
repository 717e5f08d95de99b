/**
 * Divides the slot ring into arcs according to the slots that each node claims for itself. An arc can have no owner or,
 * during a split brain, several owners.
 */
import type { NodeSnapshot } from '../../../playback/types.js';
import { SLOTS } from './layout.js';

export interface Arc {
  readonly first: number;
  readonly last: number;
  readonly owners: readonly string[];
}

export function arcsOf(nodes: readonly NodeSnapshot[]): readonly Arc[] {
  const claims = nodes.flatMap(({ name, role, slots }) =>
    role === 'primary' ? slots.map(([first, last]) => ({ name, first, last })) : [],
  );
  const borders = [0, SLOTS, ...claims.flatMap(({ first, last }) => [first, last + 1])];
  const starts = [...new Set(borders)].sort((a, b) => a - b);
  const arcs: Arc[] = [];
  for (const [at, first] of starts.slice(0, -1).entries()) {
    const owners = claims.filter((claim) => claim.first <= first && first <= claim.last).map(({ name }) => name);
    const before = arcs.at(-1);
    const last = starts[at + 1]! - 1;
    if (before?.owners.join() === owners.join()) arcs[arcs.length - 1] = { ...before, last };
    else arcs.push({ first, last, owners });
  }
  return arcs;
}

export function slotCount(node: NodeSnapshot): number {
  return node.slots.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

/** Returns the number of slots that both nodes claim. */
export function commonSlots(a: NodeSnapshot, b: NodeSnapshot): number {
  let count = 0;
  for (const [first, last] of a.slots)
    for (const [from, to] of b.slots) count += Math.max(0, Math.min(last, to) - Math.max(first, from) + 1);
  return count;
}

/** Returns true if another primary claims some of the node's slots with a higher config epoch. */
export function isSuperseded(node: NodeSnapshot, nodes: readonly NodeSnapshot[]): boolean {
  return nodes.some((other) => other.configEpoch > node.configEpoch && commonSlots(node, other) > 0);
}
