/** Measures a query for FT.PROFILE. Times are in milliseconds. */
import { double, record, type ReplyValue, simple } from '../reply-value.js';
import { type DocumentIterator, END, type IteratorProfile } from './iterator.js';

export interface ProfileStyle {
  /** LIMITED leaves out the terms that a pattern expands to. */
  readonly isLimited: boolean;
  readonly resp: number;
  /** The names and the layout of Search 8. */
  readonly isNewer: boolean;
  readonly showsTimes: boolean;
}

interface Stage {
  readonly type: string;
  ms: number;
  /** Null until the stage has ended. */
  count: number | null;
}

const RANGE_TYPE = 'METRIC - VECTOR DISTANCE';
/** The types of iterators that Search 8 has renamed. */
const NEWER_TYPES: Readonly<Record<string, string>> = {
  'ID-LIST': 'ID-LIST-SORTED',
  GEOSHAPE: 'GEO-SHAPE',
  [RANGE_TYPE]: 'METRIC SORTED BY ID - VECTOR DISTANCE',
};
const TERM_TYPES = ['TEXT', 'TAG', 'NUMERIC', 'GEO'];

export class Profiler {
  /** Why the result is incomplete or missing. */
  readonly warnings = new Set<string>();
  private readonly startedAt: number;
  private endedAt: number | null = null;
  private lapAt: number;
  private parsingMs = 0;
  private buildingMs = 0;
  private root: DocumentIterator | null = null;
  private readonly measured = new Map<DocumentIterator, { ms: number; count: number }>();
  private readonly stages: Stage[] = [];
  /** The two queries of FT.HYBRID. */
  private readonly subqueries: Record<string, Profiler> = {};
  private ranksByDistance = false;

  constructor(
    private readonly clock: { monotonicMs(): number },
    readonly style: ProfileStyle,
  ) {
    this.startedAt = this.lapAt = clock.monotonicMs();
  }

  subquery(name: 'SEARCH' | 'VSIM'): Profiler {
    const profiler = new Profiler(this.clock, this.style);
    profiler.ranksByDistance = name === 'VSIM';
    return (this.subqueries[name] = profiler);
  }

  parsed(): void {
    this.parsingMs = this.lap();
  }

  /** Measures the first iterator of the query. */
  watch(root: DocumentIterator): void {
    if (this.root !== null) return;
    this.instrument((this.root = root));
    this.buildingMs = this.lap();
  }

  /** Announces a stage, so that the report lists it even if the query times out before its end. */
  expect(type: string): void {
    this.stages.push({ type, ms: 0, count: null });
  }

  /** Ends a stage that produced `count` results. Of stages that run in one loop, the first gets all the time. */
  stage(type: string, count: number): void {
    for (const { endedAt } of Object.values(this.subqueries)) this.lapAt = Math.max(this.lapAt, endedAt ?? 0);
    const stage = this.stages.find((each) => each.type === type && each.count === null);
    if (stage === undefined) this.stages.push({ type, ms: this.lap(), count });
    else Object.assign(stage, { ms: this.lap(), count });
  }

  finish(): void {
    this.endedAt = this.clock.monotonicMs();
  }

  /** The report of a shard. */
  report(): ReplyValue {
    const subqueries = Object.entries(this.subqueries);
    if (subqueries.length > 0)
      return record(Object.fromEntries(subqueries.map(([name, each]) => [name, each.report()])));
    const { isNewer, resp } = this.style;
    const times = {
      'Total profile time': this.totalTime(),
      'Parsing time': this.time(this.parsingMs),
      // There are no worker threads to wait for.
      'Workers queue time': isNewer ? this.time(0) : undefined,
      'Pipeline creation time': this.time(this.buildingMs),
    };
    const iterators = this.root === null ? [] : [this.describe(this.root)];
    const lists = {
      'Iterators profile': isNewer ? (iterators[0] ?? []) : iterators,
      'Result processors profile': this.describeStages(),
    };
    if (isNewer) return record({ ...times, Warning: this.describeWarnings(), ...lists });
    if (resp === 3) return record({ ...times, Warning: simple('None'), ...lists });
    const entries = Object.entries({ ...times, Warning: [], ...lists });
    return entries.flatMap(([name, value]) => (value === undefined ? [] : [[simple(name)].concat(value)]));
  }

  /** The report of the steps that run on the results of shards or of subqueries. */
  coordinatorReport(): ReplyValue {
    const stages = this.describeStages();
    return record({
      'Total profile time': this.totalTime(),
      Warning: this.describeWarnings(),
      'Result processors profile': stages,
    });
  }

  private time(ms: number): ReplyValue | undefined {
    return this.style.showsTimes ? double(ms) : undefined;
  }

  private totalTime(): ReplyValue | undefined {
    return this.time((this.endedAt ?? this.clock.monotonicMs()) - this.startedAt);
  }

  private describeWarnings(): ReplyValue {
    return (this.warnings.size === 0 ? ['None'] : [...this.warnings]).map(simple);
  }

  private describeStages(): ReplyValue[] {
    const counter = this.style.isNewer ? 'Results processed' : 'Counter';
    return this.stages.map(({ type, ms, count }) =>
      record({ Type: label(type), Time: this.time(ms), [counter]: count ?? 0 }),
    );
  }

  private lap(): number {
    const before = this.lapAt;
    return (this.lapAt = this.clock.monotonicMs()) - before;
  }

  /** Replaces `seek` on the object, so that other queries need no counters. */
  private instrument(iterator: DocumentIterator): void {
    const totals = { ms: 0, count: 0 };
    const seek = iterator.seek.bind(iterator);
    this.measured.set(iterator, totals);
    iterator.seek = (target) => {
      const startedAt = this.clock.monotonicMs();
      const doc = seek(target);
      totals.ms += this.clock.monotonicMs() - startedAt;
      if (doc !== END) totals.count++;
      return doc;
    };
    const { child, children = child ? [child] : [] } = iterator.profile();
    for (const each of children) this.instrument(each);
  }

  private describe(outer: DocumentIterator): ReplyValue {
    const { isNewer, isLimited, resp } = this.style;
    const iterator = isNewer ? simplified(outer) : outer;
    const profile = iterator.profile();
    const { type, queryType, term, size, child, children } = profile;
    const { ms, count } = this.measured.get(iterator)!;
    const { map } = record({
      Type: simple(isNewer ? this.newerType(iterator, type) : type),
      'Query type': queryType && label(queryType),
      ...(isNewer
        ? newerFields(profile, this.time(ms), count)
        : { Term: term && label(term), Time: this.time(ms), Counter: count, Size: size }),
      'Child iterator': child && this.describe(child),
    });
    if (children === undefined) return { map };
    const head = [...map, simple('Child iterators')];
    if (isLimited && type === 'UNION' && queryType !== 'UNION') {
      return { map: [...head, simple(`The number of iterators in the union is ${children.length}`)] };
    }
    const described = children.map((each) => this.describe(each));
    return resp === 3 || isNewer ? { map: [...head, described] } : [...head, ...described];
  }

  private newerType(iterator: DocumentIterator, type: string): string {
    const isRanked = this.ranksByDistance && iterator === this.root && type === RANGE_TYPE;
    return isRanked ? 'METRIC SORTED BY SCORE - VECTOR DISTANCE' : (NEWER_TYPES[type] ?? type);
  }
}

/** A simple string, unless a user's text has a line break. */
const label = (text: string): ReplyValue => (text.includes('\r') || text.includes('\n') ? text : simple(text));

function newerFields(
  { type, term, size, child }: IteratorProfile,
  time: ReplyValue | undefined,
  count: number,
): Record<string, ReplyValue | undefined> {
  const hasTerm = TERM_TYPES.includes(type);
  const knnMode = child === undefined ? 'STANDARD_KNN' : 'HYBRID_ADHOC_BF';
  return {
    Term: hasTerm ? label(term!) : undefined,
    Field: type === 'MISSING' ? label(term!) : undefined,
    Time: time,
    'Number of reading operations': count,
    'Estimated number of matches': hasTerm || type === 'MISSING' ? size : undefined,
    'Vector search mode': type === 'VECTOR' ? simple(knnMode) : type === RANGE_TYPE ? simple('RANGE_QUERY') : undefined,
  };
}

/** Search 8 shows no union or intersection whose matches are those of one child. */
function simplified(iterator: DocumentIterator): DocumentIterator {
  const { type, children } = iterator.profile();
  if (children === undefined) return iterator;
  const parts = children.map(simplified);
  if (type === 'UNION') return parts.length === 1 ? parts[0] : iterator;
  const narrowing = parts.filter((part) => !matchesAll(part));
  return parts.find(isEmpty) ?? (narrowing.length === 1 ? narrowing[0] : iterator);
}

const isEmpty = (iterator: DocumentIterator): boolean => iterator.profile().type === 'EMPTY';

function matchesAll(iterator: DocumentIterator): boolean {
  const { type, child } = iterator.profile();
  return type === 'WILDCARD' || (type === 'NOT' && isEmpty(child!));
}
