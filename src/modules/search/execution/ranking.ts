/** Keeps the best matches of FT.SEARCH. HOT path (benchmark: search). */
import type { IndexView } from './index-view.js';
import type { FieldValue } from './row-source.js';

export interface Ranked {
  doc: number;
  score: number;
  sortKey: FieldValue | null;
}

/** `direction` is 1 or -1. A missing key comes last in both directions, and numbers are below strings. */
export function compareSortKeys(a: FieldValue | null, b: FieldValue | null, direction: number): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? 1 : -1;
  return (typeof a === typeof b ? a < b : typeof a === 'number') ? -direction : direction;
}

export class Ranking {
  /** Once it is full, a binary heap with the worst match on top. */
  private readonly best: Ranked[] = [];
  private spare: Ranked = { doc: 0, score: 0.5, sortKey: null };

  /** `direction` is that of the sort keys and of their ties, or 0 to rank by score. `size` must be positive. */
  constructor(
    private readonly view: IndexView,
    private readonly size: number,
    private readonly direction: number,
  ) {}

  /** Whether a document with at most this score cannot enter a ranking by score. */
  excludes(doc: number, score: number): boolean {
    if (this.best.length < this.size) return false;
    const worst = this.best[0];
    return score < worst.score || (score === worst.score && this.view.compareTies(doc, worst.doc) > 0);
  }

  offer(doc: number, score: number, sortKey: FieldValue | null): void {
    const { best, spare, size } = this;
    if (best.length < size) {
      this.view.budget.allocate(typeof sortKey === 'string' ? 96 + sortKey.length : 64);
      if (best.push({ doc, score, sortKey }) === size) for (let i = size >> 1; i >= 0; i--) this.sink(i, best[i]);
      return;
    }
    if (this.direction === 0 && this.excludes(doc, score)) return;
    spare.doc = doc;
    spare.score = score;
    spare.sortKey = sortKey;
    if (this.compare(spare, best[0]) > 0) return;
    this.spare = best[0];
    this.sink(0, spare);
  }

  sorted(): Ranked[] {
    return this.best.sort((a, b) => {
      this.view.budget.spend(1);
      return this.compare(a, b);
    });
  }

  private compare(a: Ranked, b: Ranked): number {
    const { direction, view } = this;
    if (direction !== 0)
      return compareSortKeys(a.sortKey, b.sortKey, direction) || direction * view.compareTies(a.doc, b.doc);
    if (a.score === b.score) return view.compareTies(a.doc, b.doc);
    return a.score > b.score ? -1 : 1;
  }

  private sink(at: number, item: Ranked): void {
    const { best } = this;
    for (let next = at * 2 + 1; next < best.length; at = next, next = next * 2 + 1) {
      if (next + 1 < best.length && this.compare(best[next + 1], best[next]) > 0) next++;
      if (this.compare(best[next], item) < 0) break;
      best[at] = best[next];
    }
    best[at] = item;
  }
}
