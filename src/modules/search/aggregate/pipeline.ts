/**
 * Runs the steps of an aggregation over any source of rows. Each step is a generator that pulls from the one before it,
 * so only GROUPBY, SORTBY and the result hold rows.
 *
 * The constructor asks the source for every reader that it will use, before the first row is read. A caller can thus
 * learn which values the steps need, by constructing a pipeline over a source that records the requests.
 */
import { fail } from '../arguments.js';
import type { Budget } from '../execution/scope.js';
import { compileExpression, type Evaluator } from '../expression/compile.js';
import type { Expression } from '../expression/parser.js';
import { isTrue, type Row, sizeOf, type Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import { Columns, type Source } from './columns.js';
import { groupRows } from './group.js';
import { Meter } from './meter.js';
import { createReducer } from './reducers.js';
import { topRows } from './sort.js';
import type { Aggregation, GroupStep, OrderStep, Step } from './steps.js';

export interface PipelineContext {
  /** GROUPBY, REDUCE and SORTBY load its fields by themselves. */
  readonly definition: IndexDefinition;
  readonly budget: Pick<Budget, 'spend'>;
  /** In [0, 1). */
  readonly random: () => number;
  /** Called when a step has produced its last row. */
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
  private rows: Iterable<Row>;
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
    for (const row of this.rows) {
      const fields = this.fieldsOf(row);
      const size = sizeOf(fields);
      this.meter.hold(size);
      bytes += size;
      rows.push(fields);
      progress.push(this.read);
    }
    progress.push(this.read);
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
      this.append('Sorter', topRows(this.rows, columns, end, reversesTies, this.meter));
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
    this.append(
      'Grouper',
      this.groups(() => groupRows(rows, keys, reducers, meter)),
    );
  }

  private append(type: string, rows: Iterable<Row>): void {
    const { profiler } = this.context;
    this.rows = profiler === null ? rows : counted(rows, (count) => profiler.stage(type, count));
  }

  private *documents(source: Source, columns: Columns): Generator<Row> {
    const reserve = (value: Value | undefined): void => this.meter.reserve(sizeOf(value));
    while (source.next()) {
      this.read++;
      this.meter.startRow();
      yield columns.read(reserve);
    }
  }

  private *groups(collect: () => Row[]): Generator<Row> {
    // Each row leaves the list before later steps add values to it, which the list would otherwise keep alive.
    const groups = collect().reverse();
    this.read = groups.length;
    while (groups.length > 0) {
      this.meter.startRow();
      yield groups.pop()!;
    }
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

function* apply(rows: Iterable<Row>, evaluate: Evaluator, column: number): Generator<Row> {
  for (const row of rows) {
    row[column] = evaluate(row);
    yield row;
  }
}

function* filter(rows: Iterable<Row>, evaluate: Evaluator): Generator<Row> {
  for (const row of rows) if (isTrue(evaluate(row))) yield row;
}

/** An empty page reads all rows, because `LIMIT 0 0` asks for their number. */
function* page(rows: Iterable<Row>, start: number, end: number): Generator<Row> {
  let position = 0;
  for (const row of rows) {
    if (position++ < start || start === end) continue;
    yield row;
    if (position === end) return;
  }
}

function* counted(rows: Iterable<Row>, report: (count: number) => void): Generator<Row> {
  let count = 0;
  try {
    for (const row of rows) {
      count++;
      yield row;
    }
  } finally {
    report(count);
  }
}
