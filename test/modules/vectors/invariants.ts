import type { Hnsw } from '../../../src/modules/vectors/hnsw.js';

/** Every link must be reciprocal and unique, and the bottom layer must be connected. */
export function faultsOf(graph: Hnsw): string[] {
  const faults: string[] = [];
  const reached = new Set([0]);
  for (const node of reached) {
    for (let layer = graph.level(node); layer >= 0; layer--) {
      const others = Array.from({ length: graph.degree(node, layer) }, (_, i) => graph.neighbor(node, layer, i));
      const isValid = (other: number) =>
        other < graph.count && graph.level(other) >= layer && graph.areLinked(other, node, layer);
      if (
        !others.every(isValid) ||
        new Set([node, ...others]).size <= others.length ||
        others.length > graph.maxDegree(layer)
      )
        faults.push(`node ${node} has the links ${others} in layer ${layer}`);
      if (layer === 0) for (const other of others) reached.add(other);
    }
  }
  return reached.size === graph.count ? faults : [...faults, `${reached.size} of ${graph.count} nodes are connected`];
}
