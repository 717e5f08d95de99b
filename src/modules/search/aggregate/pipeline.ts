/**
 * Runs the steps of an aggregation over any source of rows. Each step pulls from the one before it,
 * so only GROUPBY, SORTBY and the result hold rows.
 *
 * The constructor asks the source for every reader that it will use, before the first row is read. A caller can thus
 * learn which values the steps need, by constructing a pipeline over a source that records the requests.
 */
import type { Profile } from '../../../base/profiles.js';
import { fail } from '../arguments.js';
import type { Profiler } from '../execution/profiler.js';
import type { Budget } from '../execution/scope.js';
import { compileExpression, type Evaluator } from '../expression/compile.js';
import type { Expression } from '../expression/parser.js';
import { type Row, sizeOf, toText, type Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import { Columns, type Source } from './columns.js';
import { groupRows } from './group.js';
import { Meter } from './meter.js';
import { createReducer, type ReducerContext } from './reducers.js';
import { TopRows } from './sort.js';
import { type Aggregation, DEFAULT_SORTED_ROWS, type GroupStep, type OrderStep, type Step } from './steps.js';
import { apply, buffered, filter, page, type RowStream } from './streams.js';

export interface PipelineContext extends Pick<ReducerContext, 'random' | 'maxCollected'> {
  /** GROUPBY, REDUCE and SORTBY load its fields by themselves. */
  readonly definition: IndexDefinition;
  readonly profile: Profile;
  /** Whether the scorer divides by the best score. */
  readonly normalizesScores: boolean;
  readonly budget: Pick<Budget, 'spend'>;
  /** Gets the number of rows of each step at the end. */
  readonly profiler: Pick<Profiler, 'expect' | 'stage'> | null;
}

export interface AggregateResult {
  /** Each row has names and values in turn, after the score of WITHSCORES and the key of WITHSORTKEYS. */
  readonly rows: Value[][];
  /**
   * The number of documents, or of groups, that had been read when each row was complete, and at the end. The count in
   * the real module's reply is one of these numbers.
   */
  readonly progress: number[];
  /** An estimate of the heap that the rows take. */
  readonly bytes: number;
}

export class Pipeline {
  /** The state of the LIMIT on documents. A cursor carries it from one pipeline to the next. */
  readonly pager = { position: 0 };
  private readonly meter: Meter;
  private columns: Columns;
  private rows: RowStream;
  private readonly stages: { type: string; count: number }[] = [];
  private profiledLoads = 0;
  private read = 0;
  private isGrouped = false;
  private sortColumn: number | undefined;
  private scoreColumn: number | undefined;

  /** Throws a `SearchError` if a step names a property that it cannot have. */
  constructor(
    private readonly aggregation: Aggregation,
    source: Source,
    private readonly context: PipelineContext,
  ) {
    this.meter = new Meter(context.budget, context.profile);
    this.columns = new Columns(source, context.definition);
    for (const name of source.distanceNames) this.columns.define(name, source.stored(name));
    if (aggregation.hasScoreProperty) this.columns.define('__score', () => source.score());
    if (aggregation.withScores) this.scoreColumn = this.columns.defineUnnamed(() => source.score());
    this.rows = this.documents(source, this.columns);
    if (aggregation.addScores) this.append('Scorer', () => this.rows);
    if (aggregation.addScores && context.normalizesScores) this.append('Score Max Normalizer', () => this.rows);
    for (const step of aggregation.steps) this.addStep(step);
    this.profileLoads();
  }

  run(): AggregateResult {
    const { profiler } = this.context;
    for (const { type } of this.stages) profiler?.expect(type);
    const rows: Value[][] = [];
    const progress: number[] = [];
    let bytes = 0;
    for (let row = this.rows(); row !== undefined; row = this.rows()) {
      const fields = this.columns.fieldsOf(row);
      if (this.aggregation.withSortKeys) fields.unshift(row[this.sortColumn ?? -1] ?? null);
      if (this.aggregation.withScores) fields.unshift(row[this.scoreColumn ?? -1] ?? 0);
      const size = sizeOf(fields);
      this.meter.hold(size);
      bytes += size;
      rows.push(fields);
      progress.push(this.read);
    }
    progress.push(this.read);
    for (const { type, count } of this.stages) profiler?.stage(type, type === 'Counter' ? 1 : count);
    return { rows, progress, bytes };
  }

  private addStep(step: Step): void {
    switch (step.kind) {
      case 'load':
        return this.columns.load(step.path, step.name);
      case 'load-all':
        return this.columns.loadAll();
      case 'apply': {
        const evaluate = this.compile(step.expression);
        const column = this.columns.define(step.name);
        return this.append(`Projector - ${describe(step.expression)}`, () => apply(this.rows, evaluate, column));
      }
      case 'filter': {
        const evaluate = this.compile(step.expression);
        const uncounts = Number(this.aggregation.countsAll || this.context.profile.searchAggregateCounts);
        const dropped = (): void => void (this.read -= uncounts);
        return this.append(`Filter - ${describe(step.expression)}`, () => filter(this.rows, evaluate, dropped));
      }
      case 'order':
        return this.addOrder(step);
      case 'group':
        return this.addGroup(step);
      default:
        step satisfies never;
    }
  }

  private compile(expression: Expression): Evaluator {
    const { columns, meter, aggregation } = this;
    const evaluate = compileExpression(expression, {
      environment: meter,
      checksCalls: meter.profile.searchAggregateErrors,
      columnOf: (name) => columns.find(name) ?? fail(`Property \`${name}\` not loaded nor in pipeline`),
      matchedTermsColumn: () => columns.matchedTerms(),
    });
    return (row) => {
      meter.scan(aggregation.expressionBytes);
      return evaluate(row);
    };
  }

  private addOrder({ keys, offset, count, stage = 'Pager/Limiter' }: OrderStep): void {
    const end = offset + (count ?? (keys === null ? Number.POSITIVE_INFINITY : DEFAULT_SORTED_ROWS));
    if (keys !== null) {
      const columns = keys.map(({ name, isDescending }) => ({
        column: this.columns.findOrLoad(name) ?? fail(`Property \`${name}\` not loaded nor in schema`),
        sign: isDescending ? -1 : 1,
      }));
      this.sortColumn = columns.at(0)?.column;
      const top = new TopRows(columns, end, !this.isGrouped && columns.at(-1)?.sign === -1, this.meter);
      this.appendBuffered('Sorter', (next) => {
        for (let row = next(); row !== undefined; row = next()) top.add(row);
        return top.sorted();
      });
    }
    if (offset === 0 && (keys !== null || count === null)) return;
    const { countsAll } = this.aggregation;
    const state = this.isGrouped ? { position: 0 } : this.pager;
    this.append(count === 0 ? 'Counter' : stage, () => page(this.rows, offset, end, state, countsAll));
  }

  private addGroup({ names, reductions }: GroupStep): void {
    const { columns, meter, context } = this;
    const keys = names.map((name) => columns.findOrLoad(name) ?? fail(`No such property \`${name}\``));
    const { needsPrefixes } = this.aggregation;
    const { random, maxCollected } = context;
    const reducers = reductions.map((each) =>
      createReducer(each, { columns, meter, random, needsPrefixes, maxCollected }),
    );
    this.appendBuffered('Grouper', (next) => {
      const groups = groupRows(next, keys, reducers, meter);
      this.read = groups.length;
      return groups;
    });
    this.columns = new Columns(null, context.definition);
    this.isGrouped = true;
    this.sortColumn = this.scoreColumn = undefined;
    for (const name of [...names, ...reductions.map((reduction) => reduction.name)]) {
      if (this.columns.byName.has(name)) fail(`Property \`${name}\` specified more than once`);
      this.columns.define(name);
    }
  }

  private appendBuffered(type: string, collect: (next: RowStream) => Row[]): void {
    this.append(type, () => {
      const { rows } = this;
      return buffered(() => collect(rows), this.meter);
    });
  }

  /** `create` reads from `this.rows`. FT.PROFILE does not list a step whose type is null. */
  private append(type: string | null, create: () => RowStream): void {
    this.profileLoads();
    const next = create();
    this.rows = next;
    if (this.context.profiler === null || type === null) return;
    const stage = { type, count: 0 };
    this.stages.push(stage);
    this.rows = () => {
      const row = next();
      if (row !== undefined) stage.count++;
      return row;
    };
  }

  /** All values are read when a document enters, but FT.PROFILE lists a Loader before the step that asked for them. */
  private profileLoads(): void {
    if (this.columns.loads <= this.profiledLoads) return;
    this.profiledLoads = this.columns.loads;
    this.append('Loader', () => this.rows);
  }

  private documents(source: Source, columns: Columns): RowStream {
    const holder = this.aggregation.steps.find((step) => step.kind === 'group' || (step.kind === 'order' && step.keys));
    // GROUPBY keeps no row, so one array serves all documents.
    const row: Row | undefined = holder?.kind === 'group' ? [] : undefined;
    return () => {
      if (!source.next()) return undefined;
      this.read++;
      return columns.read(this.meter, row);
    };
  }
}

/** The outermost part of an expression, as FT.PROFILE names it. */
function describe(expression: Expression): string {
  switch (expression.kind) {
    case 'constant':
      return `Literal ${toText(expression.value)}`;
    case 'property':
      return `Property ${expression.name}`;
    case 'call':
      return `Function ${expression.name}`;
    case 'not':
      return 'Inverted';
    case 'chain': {
      const [operator] = expression.rest.at(-1)!;
      return `${'+-*/%^'.includes(operator) ? 'Operator' : 'Predicate'} ${operator}`;
    }
  }
}
