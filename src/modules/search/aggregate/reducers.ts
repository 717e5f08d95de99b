/** The REDUCE functions of GROUPBY. QUANTILE and COUNT_DISTINCTISH are exact, where the real module estimates. */
import { Arguments, fail } from '../arguments.js';
import { compareForSort, isList, type Row, sizeOf, toNumber, type Value } from '../expression/value.js';
import { collect } from './collect.js';
import type { Columns } from './columns.js';
import type { Meter } from './meter.js';
import { checkPrefix, type Reduction, withoutAt } from './steps.js';

/** Holds the state of all groups, which are numbered from 0 as they appear. */
export interface Reducer {
  add(group: number, row: Row): void;
  result(group: number): Value;
}

export interface ReducerContext {
  readonly columns: Columns;
  readonly meter: Meter;
  /** In [0, 1). */
  readonly random: () => number;
  readonly needsPrefixes: boolean;
  /** The most entries of one COLLECT, or null if that reducer is not enabled. */
  readonly maxCollected: number | null;
}

export interface Setup extends ReducerContext {
  readonly reader: Arguments;
  /** Returns the column of a property. Default: the one that the next argument names. */
  column(property?: string): number;
}

const MAX_SAMPLE_SIZE = 1000;
export const MAP_ENTRY_BYTES = 48;
/** An empty Map, or an array after its first push. */
export const COLLECTION_BYTES = 200;

const REDUCERS: ReadonlyMap<string, (setup: Setup) => Reducer> = new Map([
  ['COUNT', (setup: Setup) => (setup.reader.done ? count() : fail('Count accepts 0 values only'))],
  ['SUM', sum],
  ['AVG', average],
  ['MIN', (setup) => fold(setup, Math.min, Number.POSITIVE_INFINITY)],
  ['MAX', (setup) => fold(setup, Math.max, Number.NEGATIVE_INFINITY)],
  ['STDDEV', standardDeviation],
  ['QUANTILE', quantile],
  ['COUNT_DISTINCT', (setup) => distinct(setup, 'count')],
  ['COUNT_DISTINCTISH', (setup) => distinct(setup, 'count')],
  ['TOLIST', (setup) => distinct(setup, 'list')],
  ['FIRST_VALUE', firstValue],
  ['RANDOM_SAMPLE', randomSample],
  ['COLLECT', collect],
]);

export function createReducer(reduction: Reduction, context: ReducerContext): Reducer {
  const { reducer, args } = reduction;
  const create = REDUCERS.get(reducer.toUpperCase()) ?? fail(`No such reducer: ${reducer}`);
  const reader = new Arguments(args, 0);
  const column = (property = reader.next(`Missing arguments for ${reducer}`)): number => {
    if (context.needsPrefixes) checkPrefix(property, reducer);
    const name = withoutAt(property);
    return context.columns.findOrLoad(name) ?? fail(`Property \`${name}\` not present in document or pipeline`);
  };
  return create({ ...context, reader, column });
}

/** A Map key that is the same for equal values. The markers are not bytes, so no string contains them. */
export function identityOf(value: Value): string | number | null {
  if (typeof value !== 'object' || value === null) return value;
  if (!isList(value)) return 'json' in value ? value.json : identityOf(value.map);
  const parts = value.map((element) => (typeof element === 'string' ? element : `\u0100${identityOf(element)}`));
  return `${value.length}\u0101${parts.join('\u0101')}`;
}

function elementsOf(value: Value | undefined): readonly Value[] {
  return value === undefined ? [] : isList(value) ? value : [value];
}

function numbersOf(value: Value | undefined): number[] {
  return elementsOf(value)
    .map(toNumber)
    .filter((x) => x !== undefined);
}

/** A reducer with an object for each group. */
function withState<T>(
  meter: Meter,
  create: () => T,
  add: (state: T, row: Row) => void,
  end: (state: T) => Value,
): Reducer {
  const states: T[] = [];
  return {
    add(group, row) {
      if (group === states.length) meter.hold(COLLECTION_BYTES);
      add((states[group] ??= create()), row);
    },
    result: (group) => end(states[group]),
  };
}

function count(): Reducer {
  const counts: number[] = [];
  return { add: (group) => (counts[group] = (counts[group] ?? 0) + 1), result: (group) => counts[group] };
}

/** The result for a group without numbers. */
const emptyResult = ({ meter }: Setup, value: number): number => (meter.profile.searchReducersSkipMissing ? value : 0);

/** Combines the numbers of each group. */
function fold(setup: Setup, combine: (a: number, b: number) => number, ofNone: number): Reducer {
  const column = setup.column();
  const empty = emptyResult(setup, ofNone);
  const totals: (number | undefined)[] = [];
  return {
    add(group, row) {
      const x = toNumber(row[column]);
      const total = totals[group];
      totals[group] = x === undefined || total === undefined ? (x ?? total) : combine(total, x);
    },
    result: (group) => totals[group] ?? empty,
  };
}

function sum(setup: Setup): Reducer {
  return fold(setup, (a, b) => a + b, Number.NaN);
}

/** The profile decides whether a row without a number counts as 0. */
function average(setup: Setup): Reducer {
  const column = setup.column();
  const skipsMissing = setup.meter.profile.searchReducersSkipMissing;
  const sums: number[] = [];
  const counts: number[] = [];
  return {
    add(group, row) {
      if (group === sums.length) sums[group] = counts[group] = 0;
      const x = toNumber(row[column]);
      if (x !== undefined) sums[group] += x;
      if (x !== undefined || !skipsMissing) counts[group]++;
    },
    result: (group) => sums[group] / counts[group],
  };
}

/** Of a sample, by Welford's algorithm. */
function standardDeviation(setup: Setup): Reducer {
  const column = setup.column();
  return withState(
    setup.meter,
    () => ({ n: 0, mean: 0, squares: 0 }),
    (state, row) => {
      for (const x of numbersOf(row[column])) {
        const delta = x - state.mean;
        state.mean += delta / ++state.n;
        state.squares += delta * (x - state.mean);
      }
    },
    ({ n, squares }) => (n > 1 ? Math.sqrt(squares / (n - 1)) : 0),
  );
}

function quantile(setup: Setup): Reducer {
  const { reader, meter } = setup;
  const column = setup.column();
  const fraction = reader.double('QUANTILE');
  if (fraction < 0 || fraction > 1) fail('Percentage must be between 0.0 and 1.0');
  // An exact result satisfies any resolution.
  if (!reader.done && reader.unsigned('<resolution>') < 1) fail('Invalid resolution');
  expectEnd(reader, 'QUANTILE');
  return withState(
    meter,
    (): number[] => [],
    (numbers, row) => {
      for (const x of numbersOf(row[column])) {
        meter.hold(sizeOf(x));
        numbers.push(x);
      }
    },
    (numbers) =>
      Float64Array.from(numbers).sort()[Math.max(0, Math.ceil(fraction * numbers.length) - 1)] ??
      emptyResult(setup, Number.NaN),
  );
}

/** A list takes the elements of a list, while a count takes it as one value. */
function distinct(setup: Setup, result: 'count' | 'list'): Reducer {
  const column = setup.column();
  const include = (seen: Map<unknown, Value>, value: Value): void => {
    const identity = identityOf(value);
    if (seen.has(identity)) return;
    setup.meter.hold(MAP_ENTRY_BYTES + sizeOf(value) + (typeof value === 'object' ? 2 * sizeOf(identity) : 0));
    seen.set(identity, value);
  };
  return withState(
    setup.meter,
    () => new Map<unknown, Value>(),
    (seen, row) => {
      const value = row[column];
      if (result === 'list') for (const element of elementsOf(value)) include(seen, element);
      else if (value !== undefined && value !== null) include(seen, value);
    },
    (seen) => (result === 'list' ? [...seen.values()] : seen.size),
  );
}

/** With BY, a row without the value is skipped, and a row without the sort key comes last in both directions. */
function firstValue(setup: Setup): Reducer {
  const { reader, meter } = setup;
  const column = setup.column();
  const by = reader.accept('BY') ? setup.column() : undefined;
  const sign = by !== undefined && !reader.accept('ASC') && reader.accept('DESC') ? -1 : 1;
  expectEnd(reader, 'FIRST_VALUE');
  const firsts: [value: Value, key: Value][] = [];
  return {
    add(group, row) {
      if (by !== undefined && row[column] === undefined) return;
      const key = by === undefined ? null : (row[by] ?? null);
      const first = firsts.at(group);
      if (first && (key === null || (first[1] !== null && sign * compareForSort(key, first[1]) >= 0))) return;
      meter.release(sizeOf(first));
      meter.hold(sizeOf((firsts[group] = [row[column] ?? null, key])));
    },
    result: (group) => firsts.at(group)?.[0] ?? null,
  };
}

/** Reservoir sampling. */
function randomSample(setup: Setup): Reducer {
  const { reader, meter, random } = setup;
  const column = setup.column();
  const size = reader.unsigned('<sample size>');
  if (size > MAX_SAMPLE_SIZE) fail('Sample size too large');
  return withState(
    meter,
    () => ({ seen: 0, sample: [] as Value[] }),
    (state, row) => {
      const value = row[column];
      if (value === undefined) return;
      const place = ++state.seen <= size ? state.sample.length : Math.floor(random() * state.seen);
      if (place >= size) return;
      meter.release(sizeOf(state.sample[place]));
      meter.hold(sizeOf((state.sample[place] = value)));
    },
    ({ sample }) => sample,
  );
}

function expectEnd(reader: Arguments, reducer: string): void {
  if (!reader.done) fail(`Unknown argument \`${reader.args[reader.at]}\` at position ${reader.at} for ${reducer}`);
}
