/** The two queries of FT.HYBRID, in the form that an `Execution` takes. */
import { fail } from '../arguments.js';
import type { QueryOptions } from '../execution/query-options.js';
import { childrenOf, createNode, type QueryNode } from '../query/ast.js';
import type { HybridPlan } from './plan.js';

export const DISTANCE = '__hybrid_distance';

export function textQuery({ query, warnings }: HybridPlan): QueryOptions {
  return { ...query, warnings: warnings?.SEARCH ?? null, rewrite: (root) => prepare(root, 'SEARCH', true) };
}

export function vectorQuery(plan: HybridPlan): QueryOptions {
  const { field, parameter, radius, attributes, filter: text } = plan.vector;
  const blob = plan.query.params?.get(parameter) ?? fail(`No such parameter \`${parameter}\``);
  const search = { field, parameter, blob, attributes, distanceName: DISTANCE };
  const rewrite = (root: QueryNode): QueryNode => {
    const filter = root.kind === 'all' ? null : prepare(root, 'VSIM FILTER', !plan.isStrict);
    if (radius === null) return createNode({ ...search, kind: 'knn', k: neighborCount(plan), filter });
    const range = createNode({ ...search, kind: 'vector-range', radius });
    return filter === null ? range : createNode({ kind: 'intersect', children: [filter, range] });
  };
  return { ...plan.query, text, warnings: plan.warnings?.VSIM ?? null, rewrite };
}

export function neighborCount({ vector, fusion }: HybridPlan): number {
  return vector.radius === null ? Math.min(vector.k, fusion.window) : fusion.window;
}

/** As in Redis 8, a tag selects documents here and adds nothing to their text score. */
function prepare(node: QueryNode, clause: string, allowsWeights: boolean): QueryNode {
  if (node.kind === 'knn' || node.kind === 'vector-range')
    fail(`Vector expressions are not allowed in FT.HYBRID ${clause}`);
  if (!allowsWeights && node.weight !== 1) fail(`Weight attributes are not allowed in FT.HYBRID ${clause}`);
  if (node.kind === 'tag') node.weight = 0;
  for (const child of childrenOf(node)) prepare(child, clause, allowsWeights);
  return node;
}
