/** Gives each property of the rows a column, while the steps are compiled. */
import { fail } from '../arguments.js';
import type { FieldReader, RowSource } from '../execution/row-source.js';
import { type Row, sizeOf, type Value } from '../expression/value.js';
import { findField, type IndexDefinition } from '../schema/definition.js';
import type { Meter } from './meter.js';

/** The part of a `RowSource` that an aggregation reads. */
export type Source = Pick<
  RowSource,
  'distanceNames' | 'next' | 'score' | 'stored' | 'loader' | 'loadAll' | 'matchedTerms'
> & {
  /** True if FT.PROFILE has already listed the loader of LOAD *. */
  readonly hasLoadedAll?: boolean;
};

const SMALL_VALUE_BYTES = 32;
/** The source counts the time for this many small values. */
const FEW_VALUES = 4;

const missing = (): undefined => undefined;

/**
 * A column is written once: a step that redefines a name gives it a new column. So all values of a document can be read
 * as it enters the pipeline, and no later step needs the source.
 */
export class Columns {
  /** In the order of the reply. */
  readonly byName = new Map<string, number>();
  /** Counts the requests for values that only the key has, for FT.PROFILE. */
  loads = 0;
  /** The column with the names and values of LOAD *. */
  private allFields: number | undefined;
  /** The names whose values are the normalized ones of SORTABLE fields, which LOAD replaces. */
  private readonly sortables = new Set<string>();
  private terms: number | undefined;
  private readonly readers: (() => Value | undefined)[] = [];

  /** The rows after GROUPBY have no source. */
  constructor(
    private readonly source: Source | null,
    private readonly definition: IndexDefinition,
  ) {}

  define(name: string, read: FieldReader = missing): number {
    this.sortables.delete(name);
    this.byName.set(name, this.readers.length);
    return this.readers.push(read) - 1;
  }

  /** Adds a column that is not a property. */
  defineUnnamed(read: FieldReader): number {
    return this.readers.push(read) - 1;
  }

  /** Finds a property that needs no LOAD. */
  find(name: string): number | undefined {
    if (this.allFields !== undefined && this.definition.on === 'HASH') this.loadFromSchema(name);
    const read = this.byName.has(name) ? undefined : this.source?.stored(name);
    if (read !== undefined) {
      this.define(name, read);
      this.sortables.add(name);
    }
    return this.byName.get(name);
  }

  /** Also loads a field of the schema. */
  findOrLoad(name: string): number | undefined {
    if (this.find(name) === undefined) this.loadFromSchema(name);
    return this.byName.get(name);
  }

  load(path: string, name: string): void {
    const source = this.documents();
    if (this.byName.has(name) && !this.sortables.has(name)) return;
    this.define(name, source.loader(path));
    if (this.allFields === undefined) this.loads++;
  }

  loadAll(): void {
    const source = this.documents();
    if (!source.hasLoadedAll) this.loads++;
    this.allFields ??= this.readers.push(() => source.loadAll()) - 1;
  }

  matchedTerms(): number | undefined {
    const { source } = this;
    if (source !== null) this.terms ??= this.readers.push(() => source.matchedTerms()) - 1;
    return this.terms;
  }

  /** Reads the source's current document, into `row` if given. A large value is counted before the next one is read. */
  read(meter: Meter, row: Row = new Array(this.readers.length)): Row {
    const { readers } = this;
    meter.startRow(readers.length * SMALL_VALUE_BYTES);
    if (readers.length > FEW_VALUES) meter.scan(meter.rowBytes);
    for (let i = 0; i < readers.length; i++) {
      const value = readers[i]();
      row[i] = value;
      if (typeof value === 'string' ? value.length > SMALL_VALUE_BYTES : typeof value === 'object')
        meter.reserve(sizeOf(value));
    }
    return row;
  }

  /** The names and values of a row, in turn. */
  fieldsOf(row: Row): Value[] {
    const { byName, allFields } = this;
    const fields: Value[] = [];
    for (const [name, column] of byName) if (row[column] !== undefined) fields.push(name, row[column]);
    const loaded = allFields === undefined ? [] : (row[allFields] as Value[]);
    for (let i = 0; i < loaded.length; i += 2)
      if (!byName.has(loaded[i] as string)) fields.push(loaded[i], loaded[i + 1]);
    // A copy has no spare capacity.
    return fields.slice();
  }

  private loadFromSchema(name: string): void {
    if (this.source !== null && findField(this.definition, name) !== undefined) this.load(name, name);
  }

  private documents(): Source {
    return this.source ?? fail('LOAD cannot be applied after projectors or reducers');
  }
}
