/** Documents ordered by a double: the index of a NUMERIC or GEO field, or of expiry times. */
import { ListCursor, MIN_WORD, type SortedLists } from './sorted-lists.js';

const DOUBLE = new Float64Array(1);
const HALVES = new Int32Array(DOUBLE.buffer);
const MAX_WORD = 0x7fffffff;

/** `highWord` and `lowWord` map a double to two signed words that have the same order. */
export function highWord(value: number): number {
  DOUBLE[0] = value + 0; // turns -0 into 0
  return value < 0 ? HALVES[1] ^ MAX_WORD : HALVES[1];
}

export function lowWord(value: number): number {
  DOUBLE[0] = value;
  return HALVES[0] ^ (value < 0 ? MAX_WORD : MIN_WORD);
}

export function numberOfWords(high: number, low: number): number {
  HALVES[1] = high < 0 ? high ^ MAX_WORD : high;
  HALVES[0] = low ^ (high < 0 ? MAX_WORD : MIN_WORD);
  return DOUBLE[0];
}

export interface NumberRange {
  readonly min: number;
  readonly max: number;
  readonly minExclusive?: boolean;
  readonly maxExclusive?: boolean;
}

/** Receives the triples (high word, low word, document) from `words[at]` up to `words[end]`. */
export type RunVisitor = (words: Int32Array, at: number, end: number) => void;

export class NumberIndex {
  readonly list: number;

  constructor(private readonly triples: SortedLists) {
    this.list = triples.create();
  }

  /** The document with the smallest number, if that is below `limit`, or else 0. */
  firstBelow(limit: number): number {
    if (this.triples.size(this.list) === 0) return 0;
    const cursor = new ListCursor(this.triples, this.list);
    cursor.nextPage();
    const { words, at } = cursor;
    return numberOfWords(words[at], words[at + 1]) < limit ? words[at + 2] : 0;
  }

  scan({ min, max, minExclusive, maxExclusive }: NumberRange, visit: RunVisitor): void {
    const cursor = new ListCursor(this.triples, this.list);
    if (!cursor.seekPage(highWord(min), lowWord(min), minExclusive ? MAX_WORD : 0)) return;
    const high = highWord(max);
    const low = lowWord(max);
    do {
      const { words, at, end } = cursor;
      const stop =
        words[end - 3] < high
          ? end
          : this.triples.lowerBound(words, at, (end - at) / 3, high, low, maxExclusive ? 0 : MAX_WORD);
      visit(words, at, stop);
      if (stop < end) return;
    } while (cursor.nextPage());
  }
}
