/**
 * A query runs as a tree of iterators, each of which yields its matches by ascending document number.
 *
 * HOT path (benchmark: search). An iterator is valid until its index changes.
 */
import type { Positions } from './positions.js';
import type { Explanation, Scorer } from './scorer.js';

/** Above every document, and still a small integer for V8. */
export const END = 0x3fffffff;

export interface IteratorProfile {
  readonly type: string;
  readonly term?: string;
  readonly queryType?: string;
  readonly size?: number;
  readonly children?: readonly DocumentIterator[];
  readonly child?: DocumentIterator;
}

export abstract class DocumentIterator {
  // Declared and assigned, because V8 defines the fields of a class with many subclasses slowly.
  /** The current match: 0 before the first, and END after the last. */
  declare doc: number;
  declare weight: number;
  /** The expected number of matches. It orders the parts of an intersection, and so affects scores. */
  declare estimate: number;

  constructor(weight: number, estimate: number) {
    this.doc = 0;
    this.weight = weight;
    this.estimate = estimate;
  }

  /** Moves to the first match from `target` on, and returns it. `target` must be above `doc`. */
  abstract seek(target: number): number;
  abstract profile(): IteratorProfile;

  /** This node's share of the score of the current match. */
  score(scorer: Scorer): number {
    return scorer.constant(this.weight, 1);
  }

  explain(scorer: Scorer): Explanation {
    return scorer.explainConstant(this.weight, 1);
  }

  /** Adds the positions of the words that made the current match. */
  addPositions(_out: Positions): void {}

  /** Adds the text terms that made the current match, each with the number of its documents. */
  addTerms(_out: Map<string, number>): void {}

  /** The penalty for the distance between the parts of the current match. */
  spread(): number {
    return 1;
  }
}
