/**
 * The matches that a cursor has not loaded yet. They are kept as keys, because a key identifies a document across
 * updates, slot migrations and failovers, and so no row is repeated.
 */
import type { Slice } from '../../../base/slice.js';
import type { Budget } from '../execution/scope.js';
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
  private count = 0;
  /** The keys, one after the other. Strings would take three times the memory, and most of the first page's time. */
  private data = Buffer.alloc(0);
  private readonly ends: Uint32Array;

  /** `matchedAtWrite` is the count of the index's writes when the keys matched, or null if shards listed them. */
  constructor(
    capacity: number,
    readonly matchedAtWrite: number | null,
    private readonly budget: Pick<Budget, 'allocate'>,
  ) {
    this.ends = new Uint32Array(capacity + 1);
  }

  get bytes(): number {
    return this.data.length + this.ends.byteLength;
  }

  get left(): number {
    return this.count - this.position;
  }

  add({ u8, off, len }: Slice): void {
    const start = this.append(len);
    const { data } = this;
    for (let i = 0; i < len; i++) data[start + i] = u8[off + i];
  }

  addText(key: string): void {
    const start = this.append(key.length);
    const { data } = this;
    for (let i = 0; i < key.length; i++) data[start + i] = key.charCodeAt(i);
  }

  /** The keys to load for `rows` more rows. Their number doubles with each attempt that falls short. */
  next(rows: number): string[] {
    const { data, ends, position } = this;
    const length = Math.min(this.left, Math.max(rows, Math.min(rows * 2 ** this.attempts, MAX_READ_AHEAD)));
    const start = ends[position];
    const text = data.toString('latin1', start, ends[position + length]);
    return Array.from({ length }, (_, i) => text.slice(ends[position + i] - start, ends[position + i + 1] - start));
  }

  /** Makes room for one more key, and returns its offset. */
  private append(length: number): number {
    const start = this.ends[this.count];
    if (start + length > this.data.length) {
      const size = Math.ceil(1.5 * (start + length));
      this.budget.allocate(size - this.data.length);
      this.data = Buffer.concat([this.data], size);
    }
    this.ends[++this.count] = start + length;
    return start;
  }
}
