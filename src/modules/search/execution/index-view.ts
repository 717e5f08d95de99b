/** An index as one query sees it. Expired documents and those outside the scope affect no match, count or score. */
import { Slice } from '../../../base/slice.js';
import type { SearchIndex } from '../index/search-index.js';
import { ListCursor } from '../index/sorted-lists.js';
import type { QueryNode } from '../query/ast.js';
import type { Search } from '../search.js';
import type { Budget, Scope, Statistics } from './scope.js';

export class IndexView implements Statistics {
  documents: number;
  totalLength: number;
  /** Whether `frequencies` is filled. Only a cluster needs them. */
  isRecording = false;
  readonly frequencies = new Map<string, number>();
  /** 1 for each document outside the scope. Null if there is none. */
  hidden: Uint8Array | null = null;
  /** The statistics that scores use: those of the scope, or else this object. */
  readonly statistics: Statistics;
  readonly budget: Budget;
  readonly tiesByKey: boolean;
  private readonly stamps: Float64Array;

  /** With the `use` 'counts', the index may be incomplete. */
  constructor(
    readonly search: Search,
    readonly index: SearchIndex,
    scope: Scope,
    use: QueryNode | 'any' | 'counts' = 'any',
  ) {
    if (use !== 'counts') search.settle(index, scope.budget, use === 'any' ? null : use);
    this.budget = scope.budget;
    this.documents = index.documents.size;
    this.totalLength = index.totalLength;
    this.statistics = scope.statistics ?? this;
    this.tiesByKey = search.setting('search-tie-order') === 'key';
    this.stamps = index.documents.stamps.values;
    if (index.hasExpired(index.keyExpiry))
      index.keyExpiry.eachBefore(index.db.engine.expiredBefore, (doc) => this.hideDocument(doc));
    if (scope.hasSlot !== null || scope.mayRead !== null) this.hide(scope);
  }

  shows(doc: number): boolean {
    return this.hidden === null || this.hidden[doc] === 0;
  }

  /** The number of visible documents that have a term of any dictionary. */
  frequency(term: number): number {
    const { hidden, index } = this;
    let count = index.terms.frequency(term);
    if (hidden === null) return count;
    this.budget.spend(count);
    for (const cursor = new ListCursor(index.postings.pairs, term); cursor.nextPage(); ) {
      for (let { at } = cursor; at < cursor.end; at += 2) count -= hidden[cursor.words[at]];
    }
    return count;
  }

  /** Records a local count, and returns the count that scores must use. */
  share(name: string, count: number): number {
    if (this.statistics !== this) return Math.max(this.statistics.frequencies.get(name) ?? 0, count);
    if (this.isRecording && count > 0) this.frequencies.set(name, count);
    return count;
  }

  compareTies(a: number, b: number): number {
    if (this.tiesByKey) return this.index.documents.compareKeys(a, b);
    return this.stamps[a] < this.stamps[b] ? -1 : 1;
  }

  private hide({ hasSlot, mayRead }: Scope): void {
    const { documents } = this.index;
    const key = new Slice();
    documents.each((doc) => {
      this.budget.spend(1);
      if (hasSlot === null || hasSlot(documents.slot(doc))) {
        if (mayRead === null || mayRead(documents.keySlice(doc, key).u8, key.off, key.len)) return;
      }
      this.hideDocument(doc);
    });
  }

  private hideDocument(doc: number): void {
    const { documents } = this.index;
    if (!this.shows(doc)) return;
    this.hidden ??= new Uint8Array(documents.limit);
    this.hidden[doc] = 1;
    this.documents--;
    this.totalLength -= documents.lengths.values[doc];
  }
}
