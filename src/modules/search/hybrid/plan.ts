/** The syntax of FT.HYBRID: a text query, a vector query, the way to fuse their results, and aggregation steps. */
import { createAggregation, EMPTY_PAGE_WITH_OFFSET, readStep } from '../aggregate/steps.js';
import { Arguments, checkArity, fail, OUT_OF_BOUNDS, toInteger } from '../arguments.js';
import { type AggregatePlan, readCursorOptions } from '../commands/aggregate-plan.js';
import { createQueryOptions, type QueryOptions, readQueryOption } from '../execution/query-options.js';
import { parseNumber } from '../number-text.js';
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
  /** Whether the forms that Redis 8 lacks are refused. */
  readonly isStrict: boolean;
  /** The warnings of each query. Null if a pattern with too many terms is an error. */
  readonly warnings: Record<'SEARCH' | 'VSIM', Set<string>> | null;
}

const NO_DIALECT =
  'DIALECT is not supported in FT.HYBRID or any of its subqueries. ' +
  'Please check the documentation on search-default-dialect configuration.';
const DEFAULT_K = 10;
const DEFAULT_ROWS = 10;
const DEFAULT_FUSION: Fusion = { method: 'RRF', window: 20, constant: 60, alpha: 0.3, beta: 0.7 };

export function parseHybrid(search: Search, args: readonly string[]): HybridPlan {
  checkArity(args, 7);
  const isStrict = search.context.engine.profile.searchStrictHybrid;
  const reader = new Arguments(args, 2);
  const aliases: Aliases = new Map();
  const plan: HybridPlan = {
    query: readText(search, reader, aliases),
    vector: readVector(reader, aliases, isStrict),
    fusion: { ...DEFAULT_FUSION },
    aggregation: { ...createAggregation(), needsPrefixes: isStrict },
    aliases,
    cursor: null,
    noContent: false,
    isSorted: true,
    isStrict,
    warnings: search.context.engine.profile.searchWarnsOfExpansions ? { SEARCH: new Set(), VSIM: new Set() } : null,
  };
  const { aggregation } = plan;
  while (!reader.done) {
    if (isStrict && reader.peek() === 'DIALECT') fail(NO_DIALECT);
    if (['PARAMS', 'TIMEOUT', 'DIALECT'].includes(reader.peek())) readQueryOption(reader, plan.query);
    else if (reader.accept('COMBINE')) readFusion(reader, plan);
    else if (reader.accept('NOSORT')) plan.isSorted = false;
    else if (reader.accept('WITHCURSOR')) plan.cursor = readCursorOptions(reader, search);
    else if (!readStep(reader, aggregation, search)) failUnknown(reader, 'FT.HYBRID');
  }
  if (plan.query.dialect < 2) fail('FT.HYBRID needs DIALECT 2 or later');
  if (isStrict && !plan.isSorted && aggregation.steps.some((step) => step.kind === 'order' && step.keys !== null))
    fail('NOSORT is not allowed with SORTBY');
  if (plan.cursor === null) limitRows(plan);
  return plan;
}

function readText(search: Search, reader: Arguments, aliases: Aliases): QueryOptions {
  if (reader.peek() !== 'SEARCH') {
    const count = toInteger(reader.next());
    if (!(count >= 0)) fail('Invalid subqueries count: expected an unsigned integer');
    if (count !== 2) fail('FT.HYBRID supports only two subqueries');
  }
  if (!reader.accept('SEARCH')) fail('SEARCH argument is required');
  const query = createQueryOptions(search, reader.text('SEARCH'));
  query.dialect = Math.max(2, query.dialect);
  // The directive applies only where its default is that of Search 8.
  if (search.context.engine.profile.searchDefaultScorer !== 'BM25STD') query.scorer = 'BM25STD';
  while (!reader.accept('VSIM')) {
    if (reader.done) fail('VSIM argument is required');
    if (reader.peek() === 'DIALECT') fail(NO_DIALECT);
    if (reader.peek() === 'SCORER') readQueryOption(reader, query);
    else if (!readAlias(reader, aliases, 'text')) failUnknown(reader, 'SEARCH');
  }
  return query;
}

function readVector(reader: Arguments, aliases: Aliases, isStrict: boolean): VectorClause {
  const [field, parameter] = [reader.text('VSIM'), reader.text('VSIM')];
  if (field[0] !== '@') fail('VSIM needs a @field and a $parameter');
  if (parameter[0] !== '$') fail('Invalid vector argument, expected a parameter name starting with $');
  const names = { field: field.slice(1), parameter: parameter.slice(1) };
  const clause: VectorClause = { ...names, k: DEFAULT_K, radius: null, filter: '*', attributes: [] };
  if (['KNN', 'RANGE'].includes(reader.peek())) readMethod(reader, clause, aliases);
  readAlias(reader, aliases, 'vector');
  if (reader.accept('FILTER')) readFilter(reader, clause, isStrict);
  readAlias(reader, aliases, 'vector');
  return clause;
}

function readMethod(outer: Arguments, clause: VectorClause, aliases: Aliases): void {
  const method = outer.next().toUpperCase();
  const isKnn = method === 'KNN';
  const count = toInteger(outer.next('Missing argument count'));
  if (!(count >= 0)) fail('Invalid argument count: expected an unsigned integer');
  if (count > outer.left) fail(`Expected arguments ${count}, but ${outer.left} were provided`);
  const reader = new Arguments(outer.args.slice(outer.at, (outer.at += count)), 0);
  for (const seen = new Set<string>(); !reader.done; ) {
    const option = reader.peek();
    if (seen.has(option)) fail(`Duplicate ${option} argument`);
    seen.add(option);
    const value = (isValid: (x: number) => boolean, name = option): number => {
      const x = parseNumber(reader.done ? '' : reader.next());
      return isValid(x) ? x : fail(`Invalid ${name} value`);
    };
    if (isKnn && reader.accept('K')) clause.k = value(isPositiveInteger);
    else if (isKnn && reader.accept('EF_RUNTIME')) clause.attributes.push([option, String(value(isPositiveInteger))]);
    // The ratio permits a shard to return fewer than K neighbors. Returning all keeps the answer exact.
    else if (isKnn && reader.accept('SHARD_K_RATIO')) value((x) => x > 0 && x <= 1, 'shard k ratio');
    else if (!isKnn && reader.accept('RADIUS')) clause.radius = value((x) => x >= 0 && Number.isFinite(x));
    else if (!isKnn && reader.accept('EPSILON')) clause.attributes.push([option, String(value((x) => x > 0))]);
    else if (!readAlias(reader, aliases, 'vector')) failUnknown(reader, method);
  }
  if (!isKnn && clause.radius === null) fail('Missing required argument RADIUS');
}

const isPositiveInteger = (x: number): boolean => Number.isSafeInteger(x) && x > 0;

/** The count of arguments is optional. */
function readFilter(outer: Arguments, clause: VectorClause, isStrict: boolean): void {
  if (outer.done) fail('Missing argument count for FILTER');
  const count = toInteger(outer.peek());
  if (count >= outer.left)
    fail(`Not enough arguments in FILTER, specified ${count} but provided only ${outer.left - 1}`);
  const reader = count > 0 ? new Arguments(outer.list('FILTER'), 0) : outer;
  clause.filter = reader.text('FILTER');
  for (;;) {
    if (reader.accept('BATCH_SIZE')) clause.attributes.push(['BATCH_SIZE', reader.text('BATCH_SIZE')]);
    else if (reader.accept('POLICY')) {
      if (isStrict && !['ADHOC', 'BATCHES'].includes(reader.peek())) fail('POLICY: Invalid value for argument');
      clause.attributes.push(['HYBRID_POLICY', reader.accept('ADHOC') ? 'ADHOC_BF' : reader.text('POLICY')]);
    } else break;
  }
  if (count > 0 && !reader.done) failUnknown(reader, 'FILTER');
}

function readFusion(outer: Arguments, { fusion, aliases, isStrict }: HybridPlan): void {
  const isLinear = outer.accept('LINEAR');
  if (!isLinear && !outer.accept('RRF')) fail('COMBINE needs RRF or LINEAR');
  fusion.method = isLinear ? 'LINEAR' : 'RRF';
  // redis-py sends no count if there is no option.
  const options = Number.isNaN(toInteger(outer.peek())) ? [] : outer.list(fusion.method);
  const weights: { alpha?: number; beta?: number } = {};
  for (const reader = new Arguments(options, 0); !reader.done; ) {
    if (reader.accept('WINDOW')) fusion.window = positive(reader, 'WINDOW');
    else if (!isLinear && reader.accept('CONSTANT')) fusion.constant = within(reader, 'CONSTANT', 0);
    else if (isLinear && reader.accept('ALPHA')) weights.alpha = within(reader, 'ALPHA');
    else if (isLinear && reader.accept('BETA')) weights.beta = within(reader, 'BETA');
    else if (!readAlias(reader, aliases, 'fused')) failUnknown(reader, fusion.method);
  }
  if (isStrict && Object.keys(weights).length === 1) fail(`Missing value for ${'alpha' in weights ? 'BETA' : 'ALPHA'}`);
  Object.assign(fusion, weights);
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

/** In Redis, the sort by the fused score applies the limit, and FT.PROFILE names it so. */
function limitRows({ aggregation, isSorted }: HybridPlan): void {
  const { steps } = aggregation;
  aggregation.countsAll = true;
  const last = steps.findLast(({ kind }) => kind === 'order' || kind === 'group');
  if (last?.kind !== 'order')
    steps.push({ kind: 'order', keys: null, offset: 0, count: DEFAULT_ROWS, stage: isSorted ? 'Sorter' : null });
  else if (last.count === 0 && last.offset > 0) fail(EMPTY_PAGE_WITH_OFFSET);
  else if (isSorted && last.keys === null) last.stage = 'Sorter';
}

function positive(reader: Arguments, option: string): number {
  return reader.unsigned(option) || fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
}

function within(reader: Arguments, option: string, min = -Number.MAX_VALUE): number {
  const value = reader.double(option);
  return value >= min && value <= Number.MAX_VALUE ? value : fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
}

function failUnknown(reader: Arguments, clause: string): never {
  return fail(`Unknown argument \`${reader.next()}\` in ${clause}`);
}
