/** The steps of an aggregation as plain data, and their syntax. */
import type { Profile } from '../../../base/profiles.js';
import { type Arguments, fail, toInteger } from '../arguments.js';
import { type Expression, MAX_EXPRESSION_BYTES, parseExpression } from '../expression/parser.js';
import { UNLIMITED } from '../schema/settings.js';
import type { Search } from '../search.js';
import { lowerCase } from '../text/case.js';

export interface SortKey {
  readonly name: string;
  readonly isDescending: boolean;
}

/** SORTBY and LIMIT. Between two GROUPBYs they form one step, which runs where the first of them stands. */
export interface OrderStep {
  readonly kind: 'order';
  keys: SortKey[] | null;
  offset: number;
  count: number | null;
  /** The name of the limit in FT.PROFILE, or null for none. Default: Pager/Limiter */
  stage?: string | null;
}

export interface Reduction {
  readonly reducer: string;
  readonly args: readonly string[];
  readonly name: string;
}

export interface GroupStep {
  readonly kind: 'group';
  readonly names: readonly string[];
  readonly reductions: readonly Reduction[];
}

export type Step =
  | { readonly kind: 'load'; readonly path: string; readonly name: string }
  | { readonly kind: 'load-all' }
  | { readonly kind: 'apply'; readonly expression: Expression; readonly name: string }
  | { readonly kind: 'filter'; readonly expression: Expression }
  | OrderStep
  | GroupStep;

export interface Aggregation {
  readonly steps: Step[];
  /** Whether documents are scored: for the property `__score` (ADDSCORES), for the reply (WITHSCORES), or both. */
  addScores: boolean;
  hasScoreProperty: boolean;
  withScores: boolean;
  /** Whether an expression may call `matched_terms`. */
  usesTerms: boolean;
  /** Each row of the result starts with the value of its first sort key. */
  withSortKeys: boolean;
  /** LIMIT reads the rows after its last one too, so that they are counted. */
  countsAll: boolean;
  /** The name of a property must start with `@` or `$` in every step. */
  needsPrefixes: boolean;
  /** The length of all expressions, which is limited and bounds the time for one row. */
  expressionBytes: number;
}

export const MAX_STEPS = 1024;
export const MAX_SORT_KEYS = 8;
/** SORTBY without MAX or LIMIT. */
export const DEFAULT_SORTED_ROWS = 10;
export const EMPTY_PAGE_WITH_OFFSET = 'The `offset` of the LIMIT must be 0 when `num` is 0';

export const createAggregation = (): Aggregation => ({
  steps: [],
  addScores: false,
  hasScoreProperty: false,
  withScores: false,
  usesTerms: false,
  withSortKeys: false,
  countsAll: false,
  needsPrefixes: false,
  expressionBytes: 0,
});
export const withoutAt = (name: string): string => (name[0] === '@' ? name.slice(1) : name);

export function checkPrefix(name: string, clause: string): void {
  if (name[0] !== '@' && name[0] !== '$')
    fail(`Missing prefix: name requires '@' prefix, JSON path require '$' prefix, got: ${name} in ${clause}`);
}

/** Consumes one step. Returns false if the next argument starts none. */
export function readStep(reader: Arguments, aggregation: Aggregation, search: Search): boolean {
  const { steps } = aggregation;
  const { profile } = search.context.engine;
  if (reader.accept('LOAD')) readLoad(reader, aggregation, profile);
  else if (reader.accept('GROUPBY')) steps.push(readGroup(reader));
  else if (reader.accept('SORTBY')) readSort(reader, orderStep(steps), aggregation, profile);
  else if (reader.accept('LIMIT')) readLimit(reader, orderStep(steps), search);
  else if (reader.accept('ADDSCORES')) aggregation.addScores = aggregation.hasScoreProperty = true;
  else if (reader.accept('FILTER'))
    steps.push({ kind: 'filter', expression: readExpression(reader, aggregation, profile) });
  else if (reader.accept('APPLY')) {
    const expression = readExpression(reader, aggregation, profile);
    const name = reader.accept('AS') ? reader.next('AS needs argument') : reader.args[reader.at - 1];
    steps.push({ kind: 'apply', expression, name });
  } else return false;
  checkCount(steps.length, 'steps and loaded fields');
  return true;
}

function checkCount(count: number, what: string): void {
  if (count > MAX_STEPS) fail(`An aggregation is limited to ${MAX_STEPS} ${what}`);
}

function readExpression(reader: Arguments, aggregation: Aggregation, profile: Profile): Expression {
  const source = reader.text('APPLY/FILTER');
  aggregation.expressionBytes += source.length;
  if (aggregation.expressionBytes > MAX_EXPRESSION_BYTES)
    fail(`An aggregation is limited to ${MAX_EXPRESSION_BYTES} bytes of expressions`);
  aggregation.usesTerms ||= source.toLowerCase().includes('matched_terms');
  return parseExpression(source, profile);
}

function readLoad(reader: Arguments, { steps, needsPrefixes }: Aggregation, profile: Profile): void {
  if (reader.accept('*')) {
    steps.push({ kind: 'load-all' });
    return;
  }
  if (profile.searchAggregateErrors && !reader.done && Number.isNaN(toInteger(reader.peek())))
    fail('Bad arguments for LOAD: Expected number of fields or `*`');
  const list = reader.list('LOAD');
  for (let i = 0; i < list.length && steps.length <= MAX_STEPS; i++) {
    if (needsPrefixes) checkPrefix(list[i], 'LOAD');
    const path = withoutAt(list[i]);
    const name = list[i + 1]?.toUpperCase() === 'AS' ? list[(i += 2)] : path;
    steps.push({ kind: 'load', path, name: name ?? fail('LOAD path AS name - must be accompanied with NAME') });
  }
}

function readGroup(reader: Arguments): GroupStep {
  const properties = reader.list('GROUPBY');
  checkCount(properties.length, 'properties in a GROUPBY');
  const bare = properties.find((name) => name[0] !== '@');
  if (bare !== undefined) fail(`Bad arguments for GROUPBY: Unknown property \`${bare}\`. Did you mean \`@${bare}\`?`);
  const reductions: Reduction[] = [];
  while (reader.accept('REDUCE')) {
    const reducer = reader.text('REDUCE');
    const args = reader.list(reducer);
    const name = reader.accept('AS')
      ? reader.text('AS')
      : lowerCase(`__generated_alias${reducer}${args.map(withoutAt).join(',')}`);
    checkCount(reductions.push({ reducer, args, name }), 'reducers in a GROUPBY');
  }
  return { kind: 'group', names: properties.map(withoutAt), reductions };
}

function orderStep(steps: Step[]): OrderStep {
  const last = steps.findLast(({ kind }) => kind === 'order' || kind === 'group');
  if (last?.kind === 'order') return last;
  const step: OrderStep = { kind: 'order', keys: null, offset: 0, count: null };
  steps.push(step);
  return step;
}

function readSort(reader: Arguments, step: OrderStep, { needsPrefixes }: Aggregation, profile: Profile): void {
  if (step.keys !== null) fail('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
  const words = reader.list('SORTBY');
  if (needsPrefixes) for (const word of words) if (!isDirection(word)) checkPrefix(word, 'SORTBY');
  const keys = sortKeysOf(words);
  if (keys.length > MAX_SORT_KEYS) fail(`Cannot sort by more than ${MAX_SORT_KEYS} fields`);
  step.keys = keys.length === 0 && profile.searchAggregateCounts ? null : keys;
  if (!reader.accept('MAX')) return;
  const count = reader.unsigned('MAX') || null;
  // LIMIT 0 0 asks for the number of rows, wherever it stands.
  if (step.count !== 0) step.count = count;
}

const isDirection = (word: string): boolean => ['ASC', 'DESC'].includes(word.toUpperCase());

/** Stops after the first key that exceeds the limit. */
export function sortKeysOf(words: readonly string[]): SortKey[] {
  const keys: SortKey[] = [];
  for (const word of words) {
    if (word[0] === '@') keys.push({ name: word.slice(1), isDescending: false });
    else if (keys.length === 0 || !isDirection(word)) fail(`MISSING ASC or DESC after sort field (${word})`);
    else keys.push({ name: keys.pop()!.name, isDescending: word.toUpperCase() === 'DESC' });
    if (keys.length > MAX_SORT_KEYS) break;
  }
  return keys;
}

function readLimit(reader: Arguments, step: OrderStep, search: Search): void {
  if (reader.left < 2) fail('LIMIT requires two arguments');
  step.offset = toInteger(reader.next());
  step.count = toInteger(reader.next());
  if (!(step.offset >= 0 && step.count >= 0)) fail('LIMIT needs two numeric arguments');
  const maxCount = search.limit('search-max-aggregate-results');
  const maxOffset = search.limit('search-max-search-results');
  const isStrict = search.context.engine.profile.searchAggregateErrors;
  if (isStrict && step.count === 0 && step.offset > 0) fail(EMPTY_PAGE_WITH_OFFSET);
  if (step.count > maxCount && (isStrict || maxCount !== UNLIMITED)) fail(`LIMIT exceeds maximum of ${maxCount}`);
  if (isStrict && step.offset > maxOffset) fail(`OFFSET exceeds maximum of ${maxOffset}`);
}
