/** Measures a query for FT.PROFILE. Times are in milliseconds. */
import { double, record, type ReplyValue, simple } from '../reply-value.js';
import { type DocumentIterator, END } from './iterator.js';

export class Profiler {
  private readonly startedAt: number;
  private lapAt: number;
  private parsingMs = 0;
  private buildingMs = 0;
  private root: DocumentIterator | null = null;
  private readonly measured = new Map<DocumentIterator, { ms: number; count: number }>();
  private readonly stages: ReplyValue[] = [];

  /** LIMITED (`isLimited`) leaves out the terms that a pattern expands to. */
  constructor(
    private readonly clock: { monotonicMs(): number },
    private readonly isLimited: boolean,
    private readonly resp: number,
  ) {
    this.startedAt = this.lapAt = clock.monotonicMs();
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

  /** Ends a stage that produced `count` results. Of stages that run in one loop, the first gets all the time. */
  stage(type: string, count: number): void {
    this.stages.push(record({ Type: simple(type), Time: double(this.lap()), Counter: count }));
  }

  report(): ReplyValue {
    const times = {
      'Total profile time': double(this.clock.monotonicMs() - this.startedAt),
      'Parsing time': double(this.parsingMs),
      'Pipeline creation time': double(this.buildingMs),
    };
    const lists = {
      'Iterators profile': this.root === null ? [] : [this.describe(this.root)],
      'Result processors profile': this.stages,
    };
    if (this.resp === 3) return record({ ...times, Warning: simple('None'), ...lists });
    return Object.entries({ ...times, Warning: [], ...lists }).map(([name, value]) => [simple(name)].concat(value));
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

  private describe(iterator: DocumentIterator): ReplyValue {
    const { type, queryType, term, size, child, children } = iterator.profile();
    const { ms, count } = this.measured.get(iterator)!;
    const { map } = record({
      Type: simple(type),
      'Query type': queryType && simple(queryType),
      Term: term && simple(term),
      Time: double(ms),
      Counter: count,
      Size: size,
      'Child iterator': child && this.describe(child),
    });
    if (children === undefined) return { map };
    const head = [...map, simple('Child iterators')];
    if (this.isLimited && type === 'UNION' && queryType !== 'UNION') {
      return { map: [...head, simple(`The number of iterators in the union is ${children.length}`)] };
    }
    const described = children.map((each) => this.describe(each));
    return this.resp === 3 ? { map: [...head, described] } : [...head, ...described];
  }
}
