/** Compares the stores by their counts of rows, keys and elements, which IDs and times do not change. */
import { isIdentifier } from '../../check/key-patterns.js';
import { type Difference, shortest } from './pattern.js';

/** A table or a key. */
export interface Stored {
  readonly name: string;
  /** `table`, or the reply of TYPE. */
  readonly type: string;
  /** Null for a key without elements. */
  readonly size: number | null;
  readonly hasTtl?: boolean;
  /** The start of a list. */
  readonly elements?: readonly string[];
}

interface Runs {
  /** The stores after each run of one serial order. */
  readonly stored: readonly (readonly Stored[])[];
}

/**
 * - `data` must all be as after one order, or an item could end in both "approved" and "rejected".
 * - `record` may be a cache entry, which is filled or not whatever the order of the writes was.
 * - `volatile` is usually a cache, a session or a rate limiter, so only a surplus is worth a warning.
 */
type Kind = 'data' | 'record' | 'volatile';

/** Two misses of a cache leave other entries and statistics than a miss and a hit. */
const CACHE = /(?<![a-z])(cache|hits|misses|stats|metrics)(?![a-z])/i;

/** `alike` has the orders whose other state fits. If it is empty, each count may come from any order. */
export function compareStores(
  stored: readonly Stored[],
  orders: readonly Runs[],
  alike: readonly Runs[],
): Record<'wrong' | 'odd', Difference[]> {
  const counter = new Counter(orders);
  const counts = counter.count(stored);
  const serial = new Map(orders.map((order) => [order, order.stored.map((run) => counter.count(run))]));
  const countsOf = (order: Runs, field: string): number[] => serial.get(order)!.map((run) => run.get(field) ?? 0);
  const outside = (among: readonly Runs[], wanted: Kind): Difference[] =>
    [...counter.kinds].flatMap(([field, kind]) => {
      if (kind !== wanted || orders.some((order) => new Set(countsOf(order, field)).size > 1)) return [];
      const [count, usual] = [counts.get(field) ?? 0, among.flatMap((order) => countsOf(order, field))];
      if (count <= Math.max(...usual) && (kind === 'volatile' || count >= Math.min(...usual))) return [];
      return { field, actual: String(count), expected: [...new Set(usual)].join(' or ') };
    });
  const data = alike.length > 0 ? shortest(alike.map((order) => outside([order], 'data'))) : outside(orders, 'data');
  return {
    wrong: [...data, ...outside(orders, 'record')],
    odd: [...outside(orders, 'volatile'), ...stored.flatMap((each) => reorderingOf(each, orders))],
  };
}

/** Adds up the keys whose names differ only in IDs. */
class Counter {
  readonly kinds = new Map<string, Kind>();
  /** A short random ID can look like a word, but it does not come back in an equal run. */
  private readonly words: ReadonlySet<string>;

  constructor(orders: readonly Runs[]) {
    const repeated = orders.flatMap(({ stored }) => {
      const [first = [], ...others] = stored.map((run) => new Set(run.flatMap(({ name }) => name.split(':'))));
      return [...first].filter((word) => others.every((each) => each.has(word)));
    });
    this.words = new Set(repeated.filter((word) => !isIdentifier(word)));
  }

  count(stored: readonly Stored[]): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { name, type, size, hasTtl } of stored) {
      const pattern = name.replace(/[^:]+/g, (word) => (this.words.has(word) ? word : '*'));
      const what = type === 'hash' ? 'fields of' : size === null ? 'keys' : 'elements of';
      const field = type === 'table' ? `rows of ${name}` : `${what} ${pattern}${hasTtl ? ' with a TTL' : ''}`;
      this.kinds.set(
        field,
        hasTtl || CACHE.test(field) ? 'volatile' : size === null || type === 'hash' ? 'record' : 'data',
      );
      counts.set(field, (counts.get(field) ?? 0) + (size ?? 1));
    }
    return counts;
  }
}

function reorderingOf({ name, elements }: Stored, orders: readonly Runs[]): Difference[] {
  if (elements === undefined) return [];
  const usual = orders
    .flatMap(({ stored }) => stored.map((run) => run.find((each) => each.name === name)?.elements ?? []))
    .filter((each) => String(each.toSorted()) === String(elements.toSorted()))
    .map((each) => each.join(', '));
  const actual = elements.join(', ');
  return usual.length === 0 || usual.includes(actual)
    ? []
    : [{ field: `order of ${name}`, actual, expected: usual[0]! }];
}
