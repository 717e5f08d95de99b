/** The arguments of FT.AGGREGATE, and the pipeline that they describe. */
import type { Source } from '../aggregate/columns.js';
import { Pipeline } from '../aggregate/pipeline.js';
import type { RowFormat } from '../aggregate/reply.js';
import { type Aggregation, createAggregation, readStep } from '../aggregate/steps.js';
import { isStreamable, lastRowOf } from '../aggregate/unread.js';
import { Arguments, fail, OUT_OF_BOUNDS } from '../arguments.js';
import { createQueryOptions, type QueryOptions, readQueryOption } from '../execution/query-options.js';
import type { Budget } from '../execution/scope.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';

export interface AggregatePlan {
  readonly query: QueryOptions;
  readonly aggregation: Aggregation;
  cursor: { count: number; maxIdleMs: number } | null;
  noContent: boolean;
}

const DEFAULT_CURSOR_COUNT = 1000;
const SEARCH_ONLY_OPTIONS = ['RETURN', 'SUMMARIZE', 'HIGHLIGHT'];

export function parseAggregate(search: Search, args: readonly string[]): AggregatePlan {
  const query = createQueryOptions(search, args[2]);
  const aggregation = createAggregation();
  const plan: AggregatePlan = { query, aggregation, cursor: null, noContent: false };
  const reader = new Arguments(args, 3);
  while (!reader.done) {
    if (readStep(reader, aggregation, search) || readQueryOption(reader, query)) continue;
    if (reader.accept('WITHCURSOR')) plan.cursor = readCursorOptions(reader, search);
    else if (reader.accept('WITHCOUNT')) aggregation.countsAll = search.context.engine.profile.searchAggregateCounts;
    else if (reader.accept('WITHOUTCOUNT')) aggregation.countsAll = false;
    else if (reader.accept('WITHSCORES')) aggregation.addScores = aggregation.withScores = true;
    else if (reader.accept('WITHSORTKEYS')) aggregation.withSortKeys = true;
    else if (reader.accept('NOCONTENT')) plan.noContent = true;
    else if (SEARCH_ONLY_OPTIONS.includes(reader.peek())) fail(`${reader.peek()} is not supported on FT.AGGREGATE`);
    else fail(`Unknown argument \`${args[reader.at]}\` at position ${reader.at - 2} for <main>`);
  }
  if (plan.cursor !== null && aggregation.countsAll)
    fail('FT.AGGREGATE does not support using WITHCOUNT and WITHCURSOR together');
  return plan;
}

export function readCursorOptions(reader: Arguments, search: Search): AggregatePlan['cursor'] {
  if (search.profiler !== null) fail('FT.PROFILE does not support cursor');
  const positive = (option: string): number =>
    reader.unsigned(option) || fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
  const maxIdleMs = search.limit('search-cursor-max-idle');
  const options = { count: DEFAULT_CURSOR_COUNT, maxIdleMs };
  for (;;) {
    if (reader.accept('COUNT')) options.count = positive('COUNT');
    else if (reader.accept('MAXIDLE')) options.maxIdleMs = Math.min(positive('MAXIDLE'), maxIdleMs);
    else return options;
  }
}

/** Whether a cursor can compute its rows page by page, and may have more than one page. */
export function mayStream({ cursor, aggregation }: AggregatePlan): boolean {
  const isCount = aggregation.steps.some((step) => step.kind === 'order' && step.count === 0);
  return cursor !== null && isStreamable(aggregation) && !isCount && lastRowOf(aggregation) > cursor.count;
}

export function checkFormat({ query }: AggregatePlan, { on }: IndexDefinition, resp: number): void {
  if (query.expand && resp === 2) fail('EXPAND format is only supported with RESP3');
  if (query.expand && on !== 'JSON') fail('EXPAND format is only supported with JSON');
}

export function checkRowCount(search: Search, count: number): void {
  const limit = search.limit('search-max-aggregate-results');
  if (count > limit) fail(`The result has more than ${limit} rows (search-max-aggregate-results)`);
}

export function formatOf(search: Search, { query, aggregation, noContent }: AggregatePlan): RowFormat {
  const countsAtEnd = aggregation.countsAll ? [2, 3] : search.context.engine.profile.searchAggregateCounts ? [3] : [];
  const { withScores, withSortKeys } = aggregation;
  return { expand: query.expand, noContent, withScores, withSortKeys, countsAtEnd };
}

export function createPipeline(
  search: Search,
  definition: IndexDefinition,
  { aggregation, query }: AggregatePlan,
  source: Source,
  budget: Budget,
): Pipeline {
  const { engine, host } = search.context;
  return new Pipeline(aggregation, source, {
    definition,
    profile: engine.profile,
    normalizesScores: query.scorer === 'BM25STD.NORM',
    budget,
    random: () => host.random(),
    maxCollected: search.setting('search-enable-unstable-features')
      ? search.limit('search-max-aggregate-results')
      : null,
    profiler: search.profiler,
  });
}
