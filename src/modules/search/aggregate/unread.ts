/**
 * The matches that a cursor has not loaded yet. They are kept as keys, because a key identifies a document across
 * updates, slot migrations and failovers, and so no row is repeated.
 */
import type { Aggregation } from './steps.js';

/** After FILTER has dropped rows, a page loads up to this many keys at once. */
const MAX_READ_AHEAD = 4096;

/** The number of rows after which the steps end, or infinity. */
export function lastRowOf({ steps }: Aggregation): number {
  const order = steps.find((step) => step.kind === 'order');
  return order?.count == null ? Number.POSITIVE_INFINITY : order.offset + order.count;
}

/** Whether each row depends only on its own document. Scores depend on all documents. */
export function isStreamable(aggregation: Aggregation): boolean {
  const needsAll = aggregation.steps.some(
    (step) => step.kind === 'group' || (step.kind === 'order' && step.keys !== null),
  );
  return !needsAll && !aggregation.addScores && !aggregation.usesTerms;
}

export class UnreadKeys {
  /** The number of keys that have been loaded. */
  position = 0;
  /** The number of rows that have reached LIMIT. */
  limited = 0;
  /** The number of rows that the steps have returned. */
  returned = 0;
  /** The number of loads for the current page. */
  attempts = 0;
  /** One string takes a third of the memory of an array. */
  private readonly text: string;
  private readonly ends: Uint32Array;

  /** `matchedAtWrite` is the count of the index's writes when the keys matched, or null if shards listed them. */
  constructor(
    keys: readonly string[],
    readonly matchedAtWrite: number | null,
  ) {
    this.text = keys.join('');
    this.ends = new Uint32Array(keys.length + 1);
    for (let i = 0; i < keys.length; i++) this.ends[i + 1] = this.ends[i] + keys[i].length;
  }

  get bytes(): number {
    return this.text.length + this.ends.byteLength;
  }

  get left(): number {
    return this.ends.length - 1 - this.position;
  }

  /** The keys to load for `rows` more rows. Their number doubles with each attempt that falls short. */
  next(rows: number): string[] {
    const { text, ends, position } = this;
    const length = Math.min(this.left, Math.max(rows, Math.min(rows * 2 ** this.attempts, MAX_READ_AHEAD)));
    return Array.from({ length }, (_, i) => text.slice(ends[position + i], ends[position + i + 1]));
  }
}
