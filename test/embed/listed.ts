import { expect } from 'vitest';
import type { Cluster } from '../../src/embed/public.js';

/** Checks that each node offers all nodes to clients, and knows no others. */
export async function expectListed({ nodes }: Cluster): Promise<void> {
  for (const node of nodes) {
    const listed = (await node.command('CLUSTER', 'SLOTS')).flatMap((range) => range.slice(2).map(([, port]) => port));
    expect(new Set(listed)).toEqual(new Set(nodes.map(({ port }) => port)));
    expect(await node.command('CLUSTER', 'INFO')).toContain(`cluster_known_nodes:${nodes.length}\r`);
  }
}
