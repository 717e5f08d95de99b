/**
 * When the key of each document expires, or the next of its fields. The keyspace deletes them later than that, and on
 * a replica only when the primary says so, but a query must not see them.
 */
import { NO_EXPIRY } from '../../../keyspace/entry.js';
import { Column } from './blocks.js';
import type { DocumentTable } from './document-table.js';
import { highWord, lowWord, NumberIndex } from './number-index.js';
import type { SortedLists } from './sorted-lists.js';

export class ExpiryTimes {
  private readonly order: NumberIndex;
  /** Created for the first volatile document. 0 stands for no expiry. */
  private times: Column<Float64Array> | null = null;

  constructor(
    private readonly triples: SortedLists,
    private readonly documents: DocumentTable,
  ) {
    this.order = new NumberIndex(triples);
  }

  set(doc: number, at: number): void {
    if (this.times === null && at === NO_EXPIRY) return;
    const { values } = (this.times ??= this.documents.addColumn(new Column(this.triples.arena, Float64Array)));
    const before = values[doc];
    const after = (values[doc] = at === NO_EXPIRY ? 0 : Math.max(at, 1));
    if (before === after) return;
    if (before !== 0) this.triples.remove(this.order.list, highWord(before), lowWord(before), doc);
    if (after !== 0) this.triples.insert(this.order.list, highWord(after), lowWord(after), doc);
  }

  /** Returns a document, or 0. */
  firstBefore(time: number): number {
    return this.times === null ? 0 : this.order.firstBelow(time);
  }

  eachBefore(time: number, visit: (doc: number) => void): void {
    this.order.scan({ min: 0, max: time, maxExclusive: true }, (words, at, end) => {
      for (; at < end; at += 3) visit(words[at + 2]);
    });
  }
}
