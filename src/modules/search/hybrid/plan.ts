/** The syntax of FT.HYBRID: a text query, a vector query, the way to fuse their results, and aggregation steps. */
import { type Aggregation, createAggregation, readStep } from '../aggregate/steps.js';
import { Arguments, checkArity, fail, OUT_OF_BOUNDS, toInteger } from '../arguments.js';
import { type AggregatePlan, readCursorOptions } from '../commands/aggregate.js';
import { createQueryOptions, type QueryOptions, readQueryOption } from '../execution/query-options.js';
import type { Search } from '../search.js';

export interface VectorClause {
  readonly field: string;
  readonly parameter: string;
  k: number;
  /** Null for KNN. */
  radius: number | null;
  filter: string;
  readonly attributes: [name: string, value: string][];
}

export interface Fusion {
  method: 'RRF' | 'LINEAR';
  /** The number of results that each query contributes at most. */
  window: number;
  constant: number;
  alpha: number;
  beta: number;
}

export type ScoreKind = 'text' | 'vector' | 'fused';
/** The names that YIELD_SCORE_AS gives. */
type Aliases = Map<string, ScoreKind>;

export interface HybridPlan extends AggregatePlan {
  readonly vector: VectorClause;
  readonly fusion: Fusion;
  readonly aliases: Aliases;
  isSorted: boolean;
}

const DEFAULT_K = 10;
const DEFAULT_ROWS = 10;
const DEFAULT_FUSION: Fusion = { method: 'RRF', window: 20, constant: 60, alpha: 0.3, beta: 0.7 };

export function parseHybrid(search: Search, args: readonly string[]): HybridPlan {
  checkArity(args, 7);
  const reader = new Arguments(args, 2);
  const aliases: Aliases = new Map();
  const plan: HybridPlan = {
    query: readText(search, reader, aliases),
    vector: readVector(reader, aliases),
    fusion: { ...DEFAULT_FUSION },
    aggregation: createAggregation(),
    aliases,
    cursor: null,
    isSorted: true,
  };
  while (!reader.done) {
    if (['PARAMS', 'TIMEOUT', 'DIALECT'].includes(reader.peek())) readQueryOption(reader, plan.query);
    else if (reader.accept('COMBINE')) readFusion(reader, plan);
    else if (reader.accept('NOSORT')) plan.isSorted = false;
    else if (reader.accept('WITHCURSOR')) plan.cursor = readCursorOptions(reader);
    else if (!readStep(reader, plan.aggregation, search.limit('search-max-aggregate-results')))
      failUnknown(reader, 'FT.HYBRID');
  }
  if (plan.query.dialect < 2) fail('FT.HYBRID needs DIALECT 2 or later');
  if (plan.cursor === null) limitRows(plan.aggregation);
  return plan;
}

function readText(search: Search, reader: Arguments, aliases: Aliases): QueryOptions {
  if (!reader.accept('SEARCH')) fail('SEARCH argument is required');
  const query = createQueryOptions(search, reader.text('SEARCH'));
  query.dialect = Math.max(2, query.dialect);
  query.scorer = 'BM25STD';
  while (!reader.accept('VSIM')) {
    if (reader.done) fail('VSIM argument is required');
    if (reader.peek() === 'SCORER') readQueryOption(reader, query);
    else if (!readAlias(reader, aliases, 'text')) failUnknown(reader, 'SEARCH');
  }
  return query;
}

function readVector(reader: Arguments, aliases: Aliases): VectorClause {
  const [field, parameter] = ['@', '$'].map((prefix) => {
    const text = reader.text('VSIM');
    return text[0] === prefix ? text.slice(1) : fail('VSIM needs a @field and a $parameter');
  });
  const clause: VectorClause = { field, parameter, k: DEFAULT_K, radius: null, filter: '*', attributes: [] };
  if (['KNN', 'RANGE'].includes(reader.peek())) readMethod(reader, clause, aliases);
  readAlias(reader, aliases, 'vector');
  if (reader.accept('FILTER')) readFilter(reader, clause);
  readAlias(reader, aliases, 'vector');
  return clause;
}

function readMethod(outer: Arguments, clause: VectorClause, aliases: Aliases): void {
  const method = outer.next().toUpperCase();
  const isKnn = method === 'KNN';
  for (const reader = new Arguments(outer.list(method), 0); !reader.done; ) {
    const option = reader.peek();
    if (isKnn && reader.accept('K')) clause.k = positive(reader, option);
    else if (!isKnn && reader.accept('RADIUS')) clause.radius = within(reader, option, 0);
    else if (reader.accept(isKnn ? 'EF_RUNTIME' : 'EPSILON')) clause.attributes.push([option, reader.text(option)]);
    // The ratio permits a shard to return fewer than K neighbors. Returning all keeps the answer exact.
    else if (isKnn && reader.accept('SHARD_K_RATIO')) within(reader, option, Number.MIN_VALUE, 1);
    else if (!readAlias(reader, aliases, 'vector')) failUnknown(reader, method);
  }
  if (!isKnn && clause.radius === null) fail('Missing required argument RADIUS');
}

/** The count of arguments is optional. */
function readFilter(outer: Arguments, clause: VectorClause): void {
  const isCounted = toInteger(outer.peek()) > 0;
  const reader = isCounted ? new Arguments(outer.list('FILTER'), 0) : outer;
  clause.filter = reader.text('FILTER');
  if (reader.accept('POLICY'))
    clause.attributes.push(['HYBRID_POLICY', reader.accept('ADHOC') ? 'ADHOC_BF' : reader.text('POLICY')]);
  if (reader.accept('BATCH_SIZE')) clause.attributes.push(['BATCH_SIZE', reader.text('BATCH_SIZE')]);
  if (isCounted && !reader.done) failUnknown(reader, 'FILTER');
}

function readFusion(outer: Arguments, { fusion, aliases }: HybridPlan): void {
  const isLinear = outer.accept('LINEAR');
  if (!isLinear && !outer.accept('RRF')) fail('COMBINE needs RRF or LINEAR');
  fusion.method = isLinear ? 'LINEAR' : 'RRF';
  // redis-py sends no count if there is no option.
  const options = Number.isNaN(toInteger(outer.peek())) ? [] : outer.list(fusion.method);
  for (const reader = new Arguments(options, 0); !reader.done; ) {
    if (reader.accept('WINDOW')) fusion.window = positive(reader, 'WINDOW');
    else if (!isLinear && reader.accept('CONSTANT')) fusion.constant = within(reader, 'CONSTANT', 0);
    else if (isLinear && reader.accept('ALPHA')) fusion.alpha = within(reader, 'ALPHA');
    else if (isLinear && reader.accept('BETA')) fusion.beta = within(reader, 'BETA');
    else if (!readAlias(reader, aliases, 'fused')) failUnknown(reader, fusion.method);
  }
  readAlias(outer, aliases, 'fused');
}

function readAlias(reader: Arguments, aliases: Aliases, kind: ScoreKind): boolean {
  if (!reader.accept('YIELD_SCORE_AS')) return false;
  const name = reader.text('YIELD_SCORE_AS');
  if ([...aliases.values()].includes(kind)) fail('Duplicate YIELD_SCORE_AS argument');
  if (aliases.has(name) || name === '__key') fail(`Property \`${name}\` specified more than once`);
  aliases.set(name, kind);
  return true;
}

function limitRows({ steps }: Aggregation): void {
  const last = steps.findLast(({ kind }) => kind === 'order' || kind === 'group');
  if (last?.kind !== 'order') steps.push({ kind: 'order', keys: null, offset: 0, count: DEFAULT_ROWS });
  else if (last.count === 0 && last.offset > 0) fail('The `offset` of the LIMIT must be 0 when `num` is 0');
}

function positive(reader: Arguments, option: string): number {
  return reader.unsigned(option) || fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
}

function within(reader: Arguments, option: string, min = -Number.MAX_VALUE, max = Number.MAX_VALUE): number {
  const value = reader.double(option);
  return value >= min && value <= max ? value : fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
}

function failUnknown(reader: Arguments, clause: string): never {
  return fail(`Unknown argument \`${reader.next()}\` in ${clause}`);
}
