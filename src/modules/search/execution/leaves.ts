/** The iterators that read an index. HOT path (benchmark: search). */
import { startOf, wordsOf } from '../index/blocks.js';
import { FIELD_BITS, FIELD_MASK, FREQUENCY_SHIFT, OCCURRENCE_MASK } from '../index/postings.js';
import type { SearchIndex } from '../index/search-index.js';
import { ListCursor } from '../index/sorted-lists.js';
import { DocumentIterator, END, type IteratorProfile } from './iterator.js';
import type { Positions } from './positions.js';
import type { Explanation, Scorer } from './scorer.js';

export class EmptyIterator extends DocumentIterator {
  constructor() {
    super(1, 0);
  }

  seek(): number {
    return (this.doc = END);
  }

  profile(): IteratorProfile {
    return { type: 'EMPTY' };
  }
}

export class AllIterator extends DocumentIterator {
  private readonly keys: Int32Array;
  private readonly limit: number;

  constructor({ documents }: SearchIndex, estimate: number) {
    super(1, estimate);
    this.keys = documents.keys.values;
    this.limit = documents.limit;
  }

  seek(target: number): number {
    while (target < this.limit && this.keys[target] === 0) target++;
    return (this.doc = target < this.limit ? target : END);
  }

  override score(scorer: Scorer): number {
    return scorer.wildcard(1);
  }

  override explain(scorer: Scorer): Explanation {
    return scorer.explainWildcard(1);
  }

  profile(): IteratorProfile {
    return { type: 'WILDCARD' };
  }
}

/** For each number of a TEXT field, whether the field is searched. Null stands for all fields. */
export type FieldFilter = readonly boolean[] | null;

export class TermIterator extends DocumentIterator {
  fields: FieldFilter = null;
  private readonly cursor: ListCursor;
  private readonly hasFrequencies: boolean;
  private readonly hasPositions: boolean;
  private data = 0;
  private idf = -0.5; // negative until the first score

  constructor(
    private readonly index: SearchIndex,
    private readonly type: 'TEXT' | 'TAG' | 'MISSING',
    private readonly text: string,
    private readonly term: number,
    frequency: number,
  ) {
    super(type === 'MISSING' ? 0 : 1, frequency);
    this.cursor = new ListCursor(index.postings.pairs, term);
    this.hasFrequencies = !index.definition.noFreqs;
    this.hasPositions = type === 'TEXT' && !index.definition.noOffsets;
  }

  seek(target: number): number {
    const { cursor } = this;
    for (;;) {
      if (cursor.at === cursor.end || cursor.words[cursor.end - 2] < target) {
        if (!cursor.seekPage(target, 0, 0)) return (this.doc = END);
      }
      const { words, end } = cursor;
      let { at } = cursor;
      if (words[at] < target) {
        while (at + 16 < end && words[at + 16] < target) at += 16;
        while (words[at] < target) at += 2;
      }
      cursor.at = at + 2;
      this.doc = words[at];
      this.data = words[at + 1];
      if (this.fields === null || this.isIn(this.fields)) return this.doc;
    }
  }

  /** Adds this term's share to `sums` for all its documents, and marks them in `seen`. Call it before `seek`. */
  addShares(scorer: Scorer, seen: Int32Array, sums: Float64Array): void {
    const { fields } = this;
    const idf = scorer.idf(this.estimate);
    const isPlain = scorer.isTfidf && this.hasFrequencies && fields === null;
    for (const cursor = new ListCursor(this.index.postings.pairs, this.term); cursor.nextPage(); ) {
      for (let { words, at, end } = cursor; at < end; at += 2) {
        const doc = words[at];
        const data = words[at + 1];
        let share = (data >> FREQUENCY_SHIFT) * idf;
        if (!isPlain || data < 0) {
          scorer.doc = this.doc = doc;
          this.data = data;
          if (fields !== null && !this.isIn(fields)) continue;
          share = scorer.term(1, this.frequency(), idf);
        }
        sums[doc] = (seen[doc >> 5] & (1 << doc)) === 0 ? share : sums[doc] + share;
        seen[doc >> 5] |= 1 << doc;
      }
    }
    this.doc = 0;
  }

  override score(scorer: Scorer): number {
    if (this.type === 'MISSING') return scorer.wildcard(this.weight);
    if (this.idf < 0) this.idf = scorer.idf(this.estimate);
    return scorer.term(this.weight, this.frequency(), this.idf);
  }

  override explain(scorer: Scorer): Explanation {
    if (this.type === 'MISSING') return scorer.explainWildcard(this.weight);
    return scorer.explainTerm(this.text, this.weight, this.frequency(), scorer.idf(this.estimate));
  }

  override addPositions(out: Positions): void {
    if (!this.hasPositions) return;
    if (this.data >= 0) return out.push((this.data & OCCURRENCE_MASK) >> FIELD_BITS);
    for (let i = 0, count = this.detail(1); i < count; i++) out.push(this.detail(2 + i) >> FIELD_BITS);
  }

  override addTerms(out: Map<string, number>): void {
    if (this.type === 'TEXT') out.set(this.text, this.estimate);
  }

  profile(): IteratorProfile {
    return { type: this.type, term: this.text, size: this.estimate };
  }

  private frequency(): number {
    if (!this.hasFrequencies) return 1;
    return this.data >= 0 ? this.data >> FREQUENCY_SHIFT : this.detail(0);
  }

  private isIn(fields: readonly boolean[]): boolean {
    if (this.data >= 0) return fields[this.data & FIELD_MASK];
    for (let i = 0, count = this.detail(1); i < count; i++) if (fields[this.detail(2 + i) & FIELD_MASK]) return true;
    return false;
  }

  /** A word of the current posting's part of the forward record. */
  private detail(word: number): number {
    const record = this.index.documents.records.values[this.doc];
    return wordsOf(this.index.arena, record)[startOf(record) + ~this.data + word];
  }
}

/** A set of documents that was collected in any order: a sorted array if it is sparse, and otherwise a bitmap. */
export class SetIterator extends DocumentIterator {
  /** The frequency that scorers see. */
  frequency = 1;
  private readonly isBitmap: boolean;
  private readonly words: Int32Array;
  private length = 0;
  private at = 0;

  /** Takes up to `count` calls of `add`, with documents below `limit`. */
  constructor(
    private readonly description: IteratorProfile,
    count: number,
    limit: number,
  ) {
    super(1, count);
    // Sorting costs about as much for a document as a bitmap does for 512 numbers.
    this.isBitmap = count > limit >> 9;
    this.words = new Int32Array(this.isBitmap ? (limit >> 5) + 1 : count);
  }

  get bytes(): number {
    return this.words.byteLength;
  }

  add(doc: number): void {
    if (this.isBitmap) this.words[doc >> 5] |= 1 << doc;
    else this.words[this.length++] = doc;
  }

  seek(target: number): number {
    const { words } = this;
    if (!this.isBitmap) {
      if (this.doc === 0) words.sort(); // unused elements are 0, and are skipped
      while (this.at < words.length && words[this.at] < target) this.at++;
      return (this.doc = this.at < words.length ? words[this.at] : END);
    }
    for (let at = target >> 5, mask = -1 << target; at < words.length; at++, mask = -1) {
      const bits = words[at] & mask;
      if (bits !== 0) return (this.doc = (at << 5) + 31 - Math.clz32(bits & -bits));
    }
    return (this.doc = END);
  }

  override score(scorer: Scorer): number {
    return scorer.constant(this.weight, this.frequency);
  }

  override explain(scorer: Scorer): Explanation {
    return scorer.explainConstant(this.weight, this.frequency);
  }

  profile(): IteratorProfile {
    return { ...this.description, size: this.estimate };
  }
}
