/**
 * FT.AGGREGATE in a cluster. The shards send the values that the steps read, and the coordinator runs the steps on the
 * rows in the order of one server. So every reducer is exact, including quantiles and the rounding of sums.
 */
import type { Asking, WriteReply } from '../../shards/shards.js';
import type { Source } from '../aggregate/columns.js';
import type { Aggregation } from '../aggregate/steps.js';
import { checkArity } from '../arguments.js';
import { createPipeline, parseAggregate, replyAggregate } from '../commands/aggregate.js';
import type { FieldReader, FieldValue, RowSource } from '../execution/row-source.js';
import { openRows } from '../execution/rows.js';
import type { Budget, Statistics } from '../execution/scope.js';
import { sizeOf, type Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import { knnOf, statisticsOf } from './hits.js';
import { collect, collectStatistics } from './parts.js';
import type { Coordinator, Part } from './questions.js';

type Readers = Map<string, () => Value | undefined>;

/** The matches of one shard, ordered by `distance` and then by `tie`. */
interface Table {
  readonly definition: IndexDefinition;
  readonly distanceNames: readonly string[];
  /** The K of KNN, or infinity. */
  readonly k: number;
  readonly columns: readonly string[];
  /** Row after row. */
  readonly values: readonly (Value | undefined)[];
}

const usesTerms = (args: readonly string[]): boolean => args.some((arg) => arg.toLowerCase().includes('matched_terms'));

export function* aggregateEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  const { search, session } = coordinator;
  checkArity(args, 3);
  const plan = parseAggregate(search, args);
  const usesStatistics = plan.aggregation.addScores || usesTerms(args);
  const statistics = usesStatistics ? yield* collectStatistics(coordinator, STATISTICS, args) : null;
  const tables = yield* collect(coordinator, ROWS, args, statistics);
  const [{ definition }] = tables;
  const { budget } = search.scopeOf(session, plan.query);
  const result = createPipeline(search, definition, plan.aggregation, new MergedRows(tables, budget), budget).run();
  return (reply) => replyAggregate(search, definition.name, plan, result, reply, session);
}

const STATISTICS: Part<Statistics> = {
  name: 'aggregate-statistics',
  run: (context) => statisticsOf(context, parseAggregate(context.search, context.args).query),
};

const ROWS: Part<Table> = {
  name: 'rows',
  run({ search, args, scope: scopeOf }) {
    const { query, aggregation } = parseAggregate(search, args);
    const index = search.open(args[1]);
    const scope = scopeOf(query);
    const source = openRows(search, index, query, scope);
    const knn = knnOf(search, index, query);
    const readers: Readers = new Map();
    readers.set('tie', search.setting('search-tie-order') === 'key' ? () => source.key() : () => source.stamp());
    if (knn !== null) readers.set('distance', source.stored(knn.distanceName!)!);
    if (aggregation.addScores) readers.set('score', () => source.score());
    if (usesTerms(args)) readers.set('terms', () => source.matchedTerms());
    if (aggregation.steps.some(({ kind }) => kind === 'load-all')) readers.set('all', () => source.loadAll());
    createPipeline(search, index.definition, aggregation, recording(source, readers), scope.budget);

    const values: (Value | undefined)[] = [];
    for (let left = rowsNeeded(aggregation); left > 0 && source.next(); left--)
      for (const read of readers.values()) {
        const value = read();
        scope.budget.allocate(sizeOf(value));
        values.push(value);
      }
    const k = knn?.k ?? Number.POSITIVE_INFINITY;
    return {
      definition: index.definition,
      distanceNames: source.distanceNames,
      k,
      columns: [...readers.keys()],
      values,
    };
  },
};

/** A LIMIT ends the reading of documents, unless a step before it drops, sorts or groups rows. */
function rowsNeeded({ steps }: Aggregation): number {
  const step = steps.find(({ kind }) => kind === 'order' || kind === 'filter' || kind === 'group');
  return step?.kind === 'order' && step.keys === null && step.count
    ? step.offset + step.count + 1
    : Number.POSITIVE_INFINITY;
}

/** A source without rows that notes which readers a pipeline requests. */
function recording(source: RowSource, readers: Readers): Source {
  const note = <R extends FieldReader | undefined>(column: string, read: R): R => {
    if (read !== undefined) readers.set(column, read);
    return read;
  };
  return {
    distanceNames: source.distanceNames,
    stored: (name) => note(`stored ${name}`, source.stored(name)),
    loader: (path) => note(`loaded ${path}`, source.loader(path)),
    next: () => false,
    score: () => source.score(),
    loadAll: () => source.loadAll(),
    matchedTerms: () => source.matchedTerms(),
  };
}

interface Position {
  readonly values: Table['values'];
  at: number;
}

class MergedRows implements Source {
  readonly distanceNames: readonly string[];
  readonly score: () => number;
  readonly loadAll: () => string[];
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
    this.order = ['distance', 'tie'].map((name) => this.columns.indexOf(name)).filter((column) => column >= 0);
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

export const AGGREGATE_PARTS = [STATISTICS, ROWS];
