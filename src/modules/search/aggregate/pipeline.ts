/**
 * Runs the steps of an aggregation over any source of rows. Each step pulls from the one before it,
 * so only GROUPBY, SORTBY and the result hold rows.
 *
 * The constructor asks the source for every reader that it will use, before the first row is read. A caller can thus
 * learn which values the steps need, by constructing a pipeline over a source that records the requests.
 */
import { fail } from '../arguments.js';
import type { Budget } from '../execution/scope.js';
import { compileExpression, type Evaluator } from '../expression/compile.js';
import type { Expression } from '../expression/parser.js';
import { type Row, sizeOf, type Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import { Columns, type Source } from './columns.js';
import { groupRows } from './group.js';
import { Meter } from './meter.js';
import { createReducer } from './reducers.js';
import { topRows } from './sort.js';
import type { Aggregation, GroupStep, OrderStep, Step } from './steps.js';
import { apply, buffered, filter, page, type RowStream } from './streams.js';

export interface PipelineContext {
  /** GROUPBY, REDUCE and SORTBY load its fields by themselves. */
  readonly definition: IndexDefinition;
  readonly budget: Pick<Budget, 'spend'>;
  /** In [0, 1). */
  readonly random: () => number;
  /** Gets the number of rows of each step at the end. */
  readonly profiler: { stage(type: string, count: number): void } | null;
}

export interface AggregateResult {
  /** Each row has names and values in turn. */
  readonly rows: Value[][];
  /**
   * The number of documents, or of groups, that had been read when each row was complete, and at the end. The count in
   * the real module's reply is this number for its first row.
   */
  readonly progress: number[];
  /** An estimate of the heap that the rows take. */
  readonly bytes: number;
}

/** SORTBY without MAX or LIMIT. */
const DEFAULT_SORTED_ROWS = 10;

export class Pipeline {
  private readonly meter: Meter;
  private columns: Columns;
  private rows: RowStream;
  private readonly stages: { type: string; count: number }[] = [];
  private read = 0;
  private isGrouped = false;

  /** Throws a `SearchError` if a step names a property that it cannot have. */
  constructor(
    private readonly aggregation: Aggregation,
    source: Source,
    private readonly context: PipelineContext,
  ) {
    this.meter = new Meter(context.budget);
    this.columns = new Columns(source, context.definition);
    for (const name of source.distanceNames) this.columns.define(name, source.stored(name));
    if (aggregation.addScores) this.columns.define('__score', () => source.score());
    this.rows = this.documents(source, this.columns);
    for (const step of aggregation.steps) this.addStep(step);
  }

  run(): AggregateResult {
    const rows: Value[][] = [];
    const progress: number[] = [];
    let bytes = 0;
    for (let row = this.rows(); row !== undefined; row = this.rows()) {
      const fields = this.fieldsOf(row);
      const size = sizeOf(fields);
      this.meter.hold(size);
      bytes += size;
      rows.push(fields);
      progress.push(this.read);
    }
    progress.push(this.read);
    for (const { type, count } of this.stages) this.context.profiler?.stage(type, count);
    return { rows, progress, bytes };
  }

  private addStep(step: Step): void {
    switch (step.kind) {
      case 'load':
        return this.columns.load(step.path, step.name);
      case 'load-all':
        return this.columns.loadAll();
      case 'apply':
        return this.append(
          'Projector',
          apply(this.rows, this.compile(step.expression), this.columns.define(step.name)),
        );
      case 'filter':
        return this.append('Filter', filter(this.rows, this.compile(step.expression)));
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
      columnOf: (name) => columns.find(name) ?? fail(`Property \`${name}\` not loaded nor in pipeline`),
      matchedTermsColumn: () => columns.matchedTerms(),
    });
    return (row) => {
      meter.scan(aggregation.expressionBytes);
      return evaluate(row);
    };
  }

  private addOrder({ keys, offset, count }: OrderStep): void {
    const end = offset + (count ?? DEFAULT_SORTED_ROWS);
    if (keys !== null) {
      const columns = keys.map(({ name, isDescending }) => ({
        column: this.columns.findOrLoad(name) ?? fail(`Property \`${name}\` not loaded nor in schema`),
        sign: isDescending ? -1 : 1,
      }));
      const reversesTies = !this.isGrouped && columns.at(-1)?.sign === -1;
      const { rows, meter } = this;
      const collect = (): Row[] => topRows(rows, columns, end, reversesTies, meter);
      this.append('Sorter', buffered(collect, meter));
    }
    if (keys === null || offset > 0)
      this.append(count === 0 ? 'Counter' : 'Pager/Limiter', page(this.rows, offset, end));
  }

  private addGroup({ names, reductions }: GroupStep): void {
    const { rows, columns, meter } = this;
    const keys = names.map((name) => columns.findOrLoad(name) ?? fail(`No such property \`${name}\``));
    const reducers = reductions.map((reduction) => createReducer(reduction, columns, meter, this.context.random));
    this.columns = new Columns(null, this.context.definition);
    this.isGrouped = true;
    for (const name of [...names, ...reductions.map((reduction) => reduction.name)]) {
      if (this.columns.byName.has(name)) fail(`Property \`${name}\` specified more than once`);
      this.columns.define(name);
    }
    const collect = (): Row[] => {
      const groups = groupRows(rows, keys, reducers, meter);
      this.read = groups.length;
      return groups;
    };
    this.append('Grouper', buffered(collect, meter));
  }

  private append(type: string, next: RowStream): void {
    this.rows = next;
    if (this.context.profiler === null) return;
    const stage = { type, count: 0 };
    this.stages.push(stage);
    this.rows = () => {
      const row = next();
      if (row !== undefined) stage.count++;
      return row;
    };
  }

  private documents(source: Source, columns: Columns): RowStream {
    return () => {
      if (!source.next()) return undefined;
      this.read++;
      return columns.read(this.meter);
    };
  }

  private fieldsOf(row: Row): Value[] {
    const { byName, allFields } = this.columns;
    const fields: Value[] = [];
    for (const [name, column] of byName) if (row[column] !== undefined) fields.push(name, row[column]);
    const loaded = allFields === undefined ? [] : (row[allFields] as string[]);
    for (let i = 0; i < loaded.length; i += 2) if (!byName.has(loaded[i])) fields.push(loaded[i], loaded[i + 1]);
    // A copy has no spare capacity.
    return fields.slice();
  }
}
