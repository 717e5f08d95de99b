/** Runs both queries of FT.HYBRID on one shard. The best documents of all shards include the best of the cluster. */
import { fail } from '../arguments.js';
import { createPipeline } from '../commands/aggregate-plan.js';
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
  readonly warnings: readonly string[];
}

const CANDIDATE_BYTES = 400;

export function findCandidates(search: Search, index: SearchIndex, plan: HybridPlan, scope: Scope): CandidateTable {
  const field = index.field(plan.vector.field)?.field;
  if (field?.type !== 'VECTOR') fail(`Expected a VECTOR field \`${plan.vector.field}\``);
  for (const name of plan.aliases.keys())
    if (index.field(name) !== undefined) fail(`Property \`${name}\` already exists in schema`);

  const vectorOptions = vectorQuery(plan);
  const [text, scores] = profiled(search, 'SEARCH', () => {
    const execution = new Execution(search, index, textQuery(plan), scope);
    const scorer = execution.scorer();
    const rate = (root: DocumentIterator): number => scorer.score(root, root.doc);
    return [execution, best(execution, plan.fusion.window, rate, ['Scorer', 'Sorter'])] as const;
  });
  const nearness = profiled(search, 'VSIM', () => {
    const execution = new Execution(search, index, vectorOptions, scope);
    const rate = ({ doc }: DocumentIterator): number => -execution.distances.get(DISTANCE)!.get(doc)!;
    return best(execution, neighborCount(plan), rate, ['Metrics Applier', 'Vector Normalizer']);
  });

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
  const warnings = Object.entries(plan.warnings ?? {}).flatMap(([name, set]) =>
    [...set].map((text) => `${text} (${name})`),
  );
  return {
    warnings,
    definition: index.definition,
    metric: field.vector.metric,
    columns: [...readers.keys()],
    candidates,
  };
}

/** Gives a query its own report in FT.PROFILE. */
function profiled<T>(search: Search, name: 'SEARCH' | 'VSIM', run: () => T): T {
  const { profiler } = search;
  search.profiler = profiler?.subquery(name) ?? null;
  try {
    return run();
  } finally {
    search.profiler?.finish();
    search.profiler = profiler;
  }
}

/**
 * The `count` matches with the highest values, by document. NaN counts as the lowest value. FT.PROFILE lists the rating
 * and the selection under the two names of `stages`.
 */
function best(
  execution: Execution,
  count: number,
  rate: (root: DocumentIterator) => number,
  stages: readonly [rating: string, selection: string],
): Map<number, number> {
  const ranking = new Ranking(execution.view, count, 0);
  let total = 0;
  for (const root = execution.iterator(); execution.next(root) !== END; total++) {
    const value = rate(root);
    ranking.offer(root.doc, Number.isNaN(value) ? Number.NEGATIVE_INFINITY : value, null);
  }
  const { profiler } = execution.view.search;
  const kept = new Map(ranking.sorted().map(({ doc, score }) => [doc, score]));
  for (const type of ['Index', stages[0]]) profiler?.stage(type, total);
  for (const type of [stages[1], 'Loader', 'Depleter']) profiler?.stage(type, kept.size);
  return kept;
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
  createPipeline(search, index.definition, plan, source, scope.budget);
  return readers;
}
