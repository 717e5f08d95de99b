/** FT.SEARCH in a cluster: a shard returns its best hits up to the end of the page, scored with shared statistics. */
import type { Asking, WriteReply } from '../../shards/shards.js';
import { fail } from '../arguments.js';
import { replySearch } from '../commands/search.js';
import { parseSearch, type SearchPlan } from '../commands/search-plan.js';
import { Execution } from '../execution/execution.js';
import { executeSearch, type Hit, type SearchResult } from '../execution/hits.js';
import { allowWarnings, prepareQuery, type QueryOptions } from '../execution/query-options.js';
import { compareSortKeys } from '../execution/ranking.js';
import type { Statistics } from '../execution/scope.js';
import type { SearchIndex } from '../index/search-index.js';
import type { KnnNode } from '../query/ast.js';
import type { Search } from '../search.js';
import { collect, collectStatistics } from './parts.js';
import type { Coordinator, Part, PartContext } from './questions.js';

type ShardHits = SearchResult & { readonly k: number; readonly warnings?: readonly string[] };

/** Writes may shift a page by this many hits between two rounds. Beyond that, a last round loads all hits. */
const PAGE_MARGIN = 50;

export function* searchEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  const plan = parseSearch(coordinator.search, args);
  const { offset, count } = plan;
  const usesScores = count > 0 && (plan.sortBy === null || plan.withScores || plan.highlighting !== null);
  const statistics = usesScores ? yield* collectStatistics(coordinator, STATISTICS, args) : null;
  let keys: string[] | undefined;
  // On a deep page, the skipped hits would be most of the traffic, so a round without fields finds the page first.
  if (offset > PAGE_MARGIN && count > 0 && !plan.noContent) {
    const { hits } = merge(coordinator, plan, yield* collect(coordinator, HITS, args, statistics, []));
    keys = hits.slice(offset - PAGE_MARGIN, offset + count + PAGE_MARGIN).map(({ key }) => key);
  }
  for (; ; keys = undefined) {
    const { total, hits } = merge(coordinator, plan, yield* collect(coordinator, HITS, args, statistics, keys));
    const page = hits.slice(offset, offset + count);
    const loaded = keys && new Set(keys);
    if (page.every(({ key }) => loaded?.has(key) ?? true))
      return (reply) => replySearch(coordinator.search, reply, plan, { total, hits: page });
  }
}

function merge({ search, session }: Coordinator, plan: SearchPlan, results: readonly ShardHits[]): SearchResult {
  const { direction } = plan;
  const { budget } = search.scopeOf(session, plan.query);
  const byKey = search.setting('search-tie-order') === 'key';
  const ties = (a: Hit, b: Hit): number => (byKey ? 0 : a.stamp - b.stamp) || (a.key < b.key ? -1 : 1);
  const [{ k }] = results;
  plan.query.warnings = new Set(results.flatMap(({ warnings }) => warnings ?? []));
  const hits = results.flatMap((result) => result.hits);
  if (hits.length > k) hits.sort((a, b) => a.distance! - b.distance! || ties(a, b)).length = k;
  hits.sort((a, b) => {
    budget.spend(1);
    if (direction === 0) return b.score - a.score || ties(a, b);
    return compareSortKeys(a.sortKey, b.sortKey, direction) || direction * ties(a, b);
  });
  const matches = results.reduce((sum, { total }) => sum + total, 0);
  return { total: Math.min(k, matches), hits };
}

export function knnOf(search: Search, index: SearchIndex, options: QueryOptions): KnnNode | null {
  const query = options.text.includes('=>') ? prepareQuery(search, index, options) : null;
  return query?.kind === 'knn' ? query : null;
}

export function statisticsOf({ search, args, scope }: PartContext, options: QueryOptions): Statistics {
  const index = search.open(args[1]);
  index.usage.count--; // the query itself follows
  return new Execution(search, index, options, scope(options)).statistics();
}

const STATISTICS: Part<Statistics> = {
  name: 'search-statistics',
  run: (context) => statisticsOf(context, planOf(context).query),
};

function planOf({ search, args, resp }: PartContext): SearchPlan {
  const plan = parseSearch(search, args);
  allowWarnings(search, plan.query, resp);
  return plan;
}

/** `k` is infinite without KNN. With it, a shard returns all its neighbors, because any of them may be on the page. */
export const HITS: Part<ShardHits> = {
  name: 'hits',
  run(context) {
    const { search, args, resp, scope, keys } = context;
    const plan = planOf(context);
    const index = search.open(args[1]);
    if (plan.query.expand && resp === 2) fail('EXPAND format is only supported with RESP3');
    const k = knnOf(search, index, plan.query)?.k;
    if (plan.count > 0) plan.count = k || plan.offset + plan.count;
    plan.offset = 0;
    if (keys !== undefined) plan.loadedKeys = new Set(keys);
    const { total, hits } = executeSearch(search, index, plan, scope(plan.query));
    return { total, hits, k: k ?? Number.POSITIVE_INFINITY, warnings: [...(plan.query.warnings ?? [])] };
  },
};

export const SEARCH_PARTS = [STATISTICS, HITS];
