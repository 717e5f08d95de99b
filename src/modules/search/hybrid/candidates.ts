/** Runs both queries of FT.HYBRID on one shard. The best documents of all shards include the best of the cluster. */
import { fail } from '../arguments.js';
import { createPipeline } from '../commands/aggregate.js';
import { Execution } from '../execution/execution.js';
import { type DocumentIterator, END } from '../execution/iterator.js';
import { Ranking } from '../execution/ranking.js';
import type { RowSource } from '../execution/row-source.js';
import { rowsOf } from '../execution/rows.js';
import type { Scope } from '../execution/scope.js';
import { sizeOf, type Value } from '../expression/value.js';
import type { SearchIndex } from '../index/search-index.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';
import type { VectorOptions } from '../vector/options.js';
import { FusedRows } from './fused-rows.js';
import type { Candidate } from './fusion.js';
import type { HybridPlan } from './plan.js';
import { DISTANCE, neighborCount, textQuery, vectorQuery } from './queries.js';

export interface CandidateTable {
  readonly definition: IndexDefinition;
  readonly metric: VectorOptions['metric'];
  /** The names of each candidate's `values`. */
  readonly columns: readonly string[];
  readonly candidates: readonly Candidate[];
}

const CANDIDATE_BYTES = 400;

export function findCandidates(search: Search, index: SearchIndex, plan: HybridPlan, scope: Scope): CandidateTable {
  const field = index.field(plan.vector.field)?.field;
  if (field?.type !== 'VECTOR') fail(`Expected a VECTOR field \`${plan.vector.field}\``);
  for (const name of plan.aliases.keys())
    if (index.field(name) !== undefined) fail(`Property \`${name}\` already exists in schema`);

  const text = new Execution(search, index, textQuery(plan), scope);
  const vector = new Execution(search, index, vectorQuery(plan), scope);
  const scorer = text.scorer();
  const scores = best(text, plan.fusion.window, (root) => scorer.score(root, root.doc));
  const nearness = best(vector, neighborCount(plan), ({ doc }) => -vector.distances.get(DISTANCE)!.get(doc)!);

  const docs = [...new Set([...scores.keys(), ...nearness.keys()])];
  const rows = rowsOf(text, docs);
  const readers = requestedReaders(search, index, plan, rows, scope);
  const candidates = docs.map((doc): Candidate => {
    rows.next();
    const key = rows.key();
    scope.budget.allocate(CANDIDATE_BYTES + key.length);
    const values = Array.from(readers.values(), (read) => {
      const value = read();
      scope.budget.allocate(sizeOf(value));
      return value;
    });
    const stamp = text.view.tiesByKey ? 0 : rows.stamp();
    return { key, stamp, score: scores.get(doc), nearness: nearness.get(doc), values };
  });
  return { definition: index.definition, metric: field.vector.metric, columns: [...readers.keys()], candidates };
}

/** The `count` matches with the highest values, by document. NaN counts as the lowest value. */
function best(execution: Execution, count: number, rate: (root: DocumentIterator) => number): Map<number, number> {
  const ranking = new Ranking(execution.view, count, 0);
  for (const root = execution.iterator(); execution.next(root) !== END; ) {
    const value = rate(root);
    ranking.offer(root.doc, Number.isNaN(value) ? Number.NEGATIVE_INFINITY : value, null);
  }
  return new Map(ranking.sorted().map(({ doc, score }) => [doc, score]));
}

type Readers = Map<string, () => Value | undefined>;

/** Compiles the steps over no rows, to learn which values they read. */
function requestedReaders(
  search: Search,
  index: SearchIndex,
  plan: HybridPlan,
  rows: RowSource,
  scope: Scope,
): Readers {
  const readers: Readers = new Map();
  const source = new FusedRows(plan, [], (column, readerOf) => {
    const read = readerOf(rows);
    if (read !== undefined) readers.set(column, read);
    return read === undefined ? -1 : 0;
  });
  createPipeline(search, index.definition, plan.aggregation, source, scope.budget);
  return readers;
}
