/** The steps of an aggregation as plain data, and their syntax. */
import { type Arguments, fail, toInteger } from '../arguments.js';
import { type Expression, MAX_EXPRESSION_BYTES, parseExpression } from '../expression/parser.js';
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
  addScores: boolean;
  /** The length of all expressions, which is limited and bounds the time for one row. */
  expressionBytes: number;
}

export const MAX_STEPS = 1024;
const MAX_SORT_KEYS = 8;

export const createAggregation = (): Aggregation => ({ steps: [], addScores: false, expressionBytes: 0 });
export const withoutAt = (name: string): string => (name[0] === '@' ? name.slice(1) : name);

/** Consumes one step. Returns false if the next argument starts none. `maxCount` is the largest LIMIT. */
export function readStep(reader: Arguments, aggregation: Aggregation, maxCount: number): boolean {
  const { steps } = aggregation;
  if (reader.accept('LOAD')) readLoad(reader, steps);
  else if (reader.accept('GROUPBY')) steps.push(readGroup(reader));
  else if (reader.accept('SORTBY')) readSort(reader, orderStep(steps));
  else if (reader.accept('LIMIT')) readLimit(reader, orderStep(steps), maxCount);
  else if (reader.accept('ADDSCORES')) aggregation.addScores = true;
  else if (reader.accept('FILTER')) steps.push({ kind: 'filter', expression: readExpression(reader, aggregation) });
  else if (reader.accept('APPLY')) {
    const expression = readExpression(reader, aggregation);
    const name = reader.accept('AS') ? reader.next('AS needs argument') : reader.args[reader.at - 1];
    steps.push({ kind: 'apply', expression, name });
  } else return false;
  checkCount(steps.length, 'steps and loaded fields');
  return true;
}

function checkCount(count: number, what: string): void {
  if (count > MAX_STEPS) fail(`An aggregation is limited to ${MAX_STEPS} ${what}`);
}

function readExpression(reader: Arguments, aggregation: Aggregation): Expression {
  const source = reader.text('APPLY/FILTER');
  aggregation.expressionBytes += source.length;
  if (aggregation.expressionBytes > MAX_EXPRESSION_BYTES)
    fail(`An aggregation is limited to ${MAX_EXPRESSION_BYTES} bytes of expressions`);
  return parseExpression(source);
}

function readLoad(reader: Arguments, steps: Step[]): void {
  if (reader.accept('*')) {
    steps.push({ kind: 'load-all' });
    return;
  }
  const list = reader.list('LOAD');
  for (let i = 0; i < list.length && steps.length <= MAX_STEPS; i++) {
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

function readSort(reader: Arguments, step: OrderStep): void {
  if (step.keys !== null) fail('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
  const keys: SortKey[] = (step.keys = []);
  for (const word of reader.list('SORTBY')) {
    if (word[0] === '@') keys.push({ name: word.slice(1), isDescending: false });
    else if (keys.length === 0 || !['ASC', 'DESC'].includes(word.toUpperCase()))
      fail(`MISSING ASC or DESC after sort field (${word})`);
    else keys.push({ name: keys.pop()!.name, isDescending: word.toUpperCase() === 'DESC' });
    if (keys.length > MAX_SORT_KEYS) fail(`Cannot sort by more than ${MAX_SORT_KEYS} fields`);
  }
  if (reader.accept('MAX')) step.count = reader.unsigned('MAX') || null;
}

function readLimit(reader: Arguments, step: OrderStep, maxCount: number): void {
  if (reader.left < 2) fail('LIMIT requires two arguments');
  step.offset = toInteger(reader.next());
  step.count = toInteger(reader.next());
  if (!(step.offset >= 0 && step.count >= 0)) fail('LIMIT needs two numeric arguments');
  if (step.count > maxCount) fail(`LIMIT exceeds maximum of ${maxCount}`);
}
