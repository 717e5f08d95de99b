/** The fused matches of FT.HYBRID, as the source of its aggregation steps. */
import type { Source } from '../aggregate/columns.js';
import { fail } from '../arguments.js';
import type { FieldReader, RowSource } from '../execution/row-source.js';
import type { Value } from '../expression/value.js';
import type { Match } from './fusion.js';
import type { HybridPlan } from './plan.js';

/** Returns the position of a column in a candidate's `values`, or -1. `readerOf` tells a shard how to fill it. */
type FindColumn = (column: string, readerOf: (rows: RowSource) => (() => Value | undefined) | undefined) => number;

export class FusedRows implements Source {
  /** The properties that a row has without a step that asks for them. */
  readonly distanceNames: readonly string[];
  readonly hasLoadedAll = true;
  private readonly allFields: number;
  private at = -1;

  constructor(
    private readonly plan: HybridPlan,
    private readonly matches: readonly Match[],
    private readonly findColumn: FindColumn,
  ) {
    const kinds = plan.aggregation.steps.map(({ kind }) => kind);
    const loadsAll = kinds.includes('load-all');
    const defaults = [...plan.aliases.values()].includes('fused') ? ['__key'] : ['__key', '__score'];
    this.distanceNames = [...(loadsAll || kinds.includes('load') ? [] : defaults), ...plan.aliases.keys()];
    this.allFields = loadsAll ? findColumn('all', (rows) => () => rows.loadAll()) : -1;
  }

  private get match(): Match {
    return this.matches[this.at];
  }

  next(): boolean {
    return ++this.at < this.matches.length;
  }

  score(): number {
    return this.match.fused;
  }

  stored(name: string): FieldReader | undefined {
    // In Redis, LOAD replaces the score unless it names it.
    if (name === '__score' && this.plan.isStrict && this.plan.aggregation.steps.some(({ kind }) => kind === 'load'))
      return undefined;
    return this.computed(name) ?? this.reader(this.findColumn(`stored ${name}`, (rows) => rows.stored(name)));
  }

  loader(path: string): FieldReader {
    return this.computed(path) ?? this.reader(this.findColumn(`loaded ${path}`, (rows) => rows.loader(path)))!;
  }

  loadAll(): Value[] {
    return this.match.candidate.values[this.allFields] as Value[];
  }

  matchedTerms(): never {
    return fail('matched_terms() is not supported in FT.HYBRID');
  }

  private computed(name: string): FieldReader | undefined {
    const kind = this.plan.aliases.get(name);
    if (kind !== undefined) return () => this.match[kind];
    if (name === '__key') return () => this.match.candidate.key;
    return name === '__score' || name === '__combined_score' ? () => this.score() : undefined;
  }

  private reader(column: number): FieldReader | undefined {
    return column < 0 ? undefined : () => this.match.candidate.values[column];
  }
}
