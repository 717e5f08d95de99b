/** The rows that shards send for an aggregation, and their merging into the order of one server. */
import type { Source } from '../aggregate/columns.js';
import type { FieldReader, FieldValue } from '../execution/row-source.js';
import type { Budget } from '../execution/scope.js';
import type { Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';

/** The matches of one shard, ordered by `distance` and then by `tie`, or by their `place` among the requested keys. */
export interface Table {
  readonly definition: IndexDefinition;
  readonly distanceNames: readonly string[];
  /** The K of KNN, or infinity. */
  readonly k: number;
  readonly columns: readonly string[];
  /** Row after row. */
  readonly values: readonly (Value | undefined)[];
  readonly warnings: readonly string[];
}

interface Position {
  readonly values: Table['values'];
  at: number;
}

export class MergedRows implements Source {
  readonly distanceNames: readonly string[];
  readonly key: () => string;
  readonly score: () => number;
  readonly loadAll: () => Value[];
  readonly matchedTerms: () => string[];
  private readonly columns: readonly string[];
  private readonly order: readonly number[];
  private readonly positions: readonly Position[];
  private current: Position | null = null;
  private left: number;

  constructor(
    tables: readonly Table[],
    private readonly budget: Budget,
  ) {
    [{ distanceNames: this.distanceNames, columns: this.columns, k: this.left }] = tables;
    this.positions = tables.map(({ values }) => ({ values, at: 0 }));
    this.order = ['distance', 'tie', 'place'].map((name) => this.columns.indexOf(name)).filter((column) => column >= 0);
    this.key = this.reader('key');
    this.score = this.reader('score');
    this.loadAll = this.reader('all');
    this.matchedTerms = this.reader('terms');
  }

  next(): boolean {
    this.budget.spend(8 * this.positions.length);
    if (this.current !== null) this.current.at += this.columns.length;
    this.current = null;
    for (const position of this.positions)
      if (position.at < position.values.length && (this.current === null || this.precedes(position, this.current)))
        this.current = position;
    return this.current !== null && this.left-- > 0;
  }

  stored(name: string): FieldReader | undefined {
    return this.columns.includes(`stored ${name}`) ? this.reader(`stored ${name}`) : undefined;
  }

  loader(path: string): FieldReader {
    return this.reader(`loaded ${path}`);
  }

  private reader<T>(name: string): () => T {
    const column = this.columns.indexOf(name);
    return () => this.current!.values[this.current!.at + column] as T;
  }

  private precedes(a: Position, b: Position): boolean {
    for (const column of this.order) {
      const x = a.values[a.at + column] as FieldValue;
      const y = b.values[b.at + column] as FieldValue;
      if (x !== y) return x < y;
    }
    return false;
  }
}
