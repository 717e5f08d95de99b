/**
 * Ranks a query that is a union of terms without merging their postings. One pass over each list adds up the terms'
 * shares, which bounds each score from above. The iterators then score only the documents that can still be among the
 * best, so the result is the same as without this shortcut.
 *
 * HOT path (benchmark: search).
 */
import type { IndexView } from './index-view.js';
import type { DocumentIterator } from './iterator.js';
import { TermIterator } from './leaves.js';
import { Union } from './operators.js';
import type { Ranking } from './ranking.js';
import type { Scorer } from './scorer.js';

/** Returns false unless the tree has only unions and terms, all without a weight. */
function collectTerms(node: DocumentIterator, terms: TermIterator[]): boolean {
  if (node.weight !== 1) return false;
  if (node instanceof TermIterator) return terms.push(node) > 0;
  return node instanceof Union && node.children.every((child) => collectTerms(child, terms));
}

export class TermSums {
  /** Valid for the documents in the bitmap `seen`. Both arrays are reused by all queries. */
  private sums = new Float64Array(0);
  private seen = new Int32Array(0);

  /** Returns the number of matches, or -1 if the shortcut does not apply. */
  rank(view: IndexView, root: DocumentIterator, scorer: Scorer, ranking: Ranking): number {
    const { limit } = view.index.documents;
    const terms: TermIterator[] = [];
    if (root.estimate < limit >> 8 || view.hidden !== null || !scorer.isSum || !collectTerms(root, terms)) return -1;
    const words = (limit >> 5) + 1;
    if (this.seen.length < words) {
      this.seen = new Int32Array(words + (words >> 2));
      this.sums = new Float64Array(this.seen.length * 32);
    }
    const { seen, sums } = this;
    seen.fill(0, 0, words);
    for (const term of terms) {
      view.budget.spend(term.estimate);
      term.addShares(scorer, seen, sums);
    }
    let total = 0;
    for (let word = 0; word < words; word++) {
      for (let bits = seen[word]; bits !== 0; bits &= bits - 1, total++) {
        const doc = (word << 5) + 31 - Math.clz32(bits & -bits);
        if (!ranking.excludes(doc, scorer.bound(doc, sums[doc])))
          ranking.offer(doc, scorer.score(root, root.seek(doc)), null);
      }
    }
    return total;
  }
}
