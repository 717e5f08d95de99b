/** Which nodes WAIT must count before a write is safe from every election (invariant 28). */
import type { SlotRange } from '../../slots/slot-set.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

/**
 * Counts the nodes that may replace `primary`, including failed ones. Returns 0 if `primary` is down.
 *
 * The primary's own table is not enough, because it learns a node's role only from that node. After a failover, it does
 * not list a sibling or a former primary that it cannot reach, and the voters may still elect that node.
 */
export function countSuccessors(sim: Simulation, primary: Machine): number {
  const view = primary.node?.membership?.cluster.view;
  if (view === undefined) return 0;
  const ids = new Set(view.table.replicasOf(view.me).map(({ id }) => id));
  const ranges = view.slots.rangesOf(view.me.id);
  for (const other of sim.running) {
    const cluster = other.node?.membership?.cluster;
    if (other === primary || cluster === undefined) continue;
    const { shardPrimaryId, slots } = cluster;
    if (shardPrimaryId === view.me.id || overlap(ranges, slots.rangesOf(shardPrimaryId))) ids.add(cluster.view.me.id);
  }
  return ids.size;
}

function overlap(some: readonly SlotRange[], others: readonly SlotRange[]): boolean {
  return some.some((a) => others.some((b) => a.from <= b.to && b.from <= a.to));
}
