/** Compares the stores by their counts of rows, keys and elements, which IDs and times do not change. */
import { isIdentifier } from '../../embed/check/key-patterns.js';
import { LENGTH_COMMANDS } from '../length-commands.js';
import { type Difference, shortest } from './pattern.js';

/** A table or a key. A key with a TTL is usually a cache, a session or a rate limiter, and is not counted. */
export interface Stored {
  readonly name: string;
  /** `table`, or the reply of TYPE. */
  readonly type: string;
  /** The number of rows or elements, or 1. */
  readonly size: number;
  readonly hasTtl?: boolean;
}

/** The stores after each run of one serial order. */
type Runs<T = Stored> = readonly (readonly T[])[];

/** Two misses of a cache leave other entries and statistics than a miss and a hit. */
const CACHE = /(?<![a-z])(cache|hits|misses|stats|metrics)(?![a-z])/i;

/**
 * Rows and elements must all be as after one of the orders in `alike`, or an item could end in both "approved" and
 * "rejected". If `alike` is empty, each count may come from any order. So may that of keys and fields, which may be
 * cache entries that are filled or not whatever the order of the writes was.
 */
export function compareCounts(
  stored: readonly Stored[],
  orders: readonly Runs[],
  alike: readonly Runs[],
  isStrict = false,
): Difference[] {
  const generalize = generalizer(orders);
  const fields = new Set<string>();
  const count = (run: readonly Stored[]): Map<string, number> => {
    const counts = new Map<string, number>();
    for (const { name, type, size } of run) {
      const what = type === 'hash' ? 'fields of' : type in LENGTH_COMMANDS ? 'elements of' : 'keys';
      const field = type === 'table' ? `rows of ${name}` : `${what} ${generalize(name)}`;
      if (isStrict || !CACHE.test(field)) fields.add(field);
      counts.set(field, (counts.get(field) ?? 0) + size);
    }
    return counts;
  };
  const counts = count(stored);
  const serial = new Map(orders.map((order) => [order, order.map(count)]));
  const countsOf = (order: Runs, field: string): number[] => serial.get(order)!.map((run) => run.get(field) ?? 0);
  const outside = (among: readonly Runs[], kinds: RegExp): Difference[] =>
    [...fields].flatMap((field) => {
      if (!kinds.test(field) || orders.some((order) => new Set(countsOf(order, field)).size > 1)) return [];
      const [count, usual] = [counts.get(field) ?? 0, among.flatMap((order) => countsOf(order, field))];
      if (count <= Math.max(...usual) && count >= Math.min(...usual)) return [];
      return { field, actual: String(count), expected: [...new Set(usual)].join(' or ') };
    });
  const groups = alike.length > 0 ? alike.map((order) => [order]) : [orders];
  return [...shortest(groups.map((each) => outside(each, /^(rows|elements)/))), ...outside(orders, /^(keys|fields)/)];
}

/** Replaces the IDs in a key by `*`. A short random ID can look like a word, but no equal run repeats it. */
export function generalizer(orders: readonly Runs<{ readonly name: string }>[]): (name: string) => string {
  const repeated = orders.flatMap((runs) => {
    const [first = [], ...others] = runs.map((run) => new Set(run.flatMap(({ name }) => name.split(':'))));
    return [...first].filter((word) => others.every((each) => each.has(word)));
  });
  const words = new Set(repeated.filter((word) => !isIdentifier(word)));
  return (name) => name.replace(/[^:]+/g, (word) => (words.has(word) ? word : '*'));
}
