/**
 * Returns one node's view of the cluster as a canonical string, or null while its cluster state is `fail`. Two nodes
 * agree on the configuration if their strings are equal.
 */
import type { Cluster } from '../cluster.js';

export function configFingerprint({ view, health }: Cluster): string | null {
  if (health.state !== 'ok') return null;
  const { table, slots } = view;
  const lines = table.all().map((node) => {
    const ranges = slots.rangesOf(node.id).map(({ from, to }) => `${from}-${to}`);
    const epoch = ranges.length > 0 ? node.configEpoch : '';
    return `${node.id} ${node.role} ${node.primaryId ?? '-'} ${node.health} ${epoch} ${ranges.join(',')}`;
  });
  return lines.sort().join('\n');
}
