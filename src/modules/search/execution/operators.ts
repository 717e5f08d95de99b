/** The iterators that combine other iterators. HOT path (benchmark: search). */
import { DocumentIterator, END, type IteratorProfile } from './iterator.js';
import type { AllIterator } from './leaves.js';
import { occurInOrder, occurTogether, Positions, smallestGap } from './positions.js';
import type { Budget } from './scope.js';
import type { Explanation, Scorer } from './scorer.js';

/** A union of more children than this keeps them in a heap. */
const LINEAR_CHILDREN = 8;

abstract class Group extends DocumentIterator {
  /** The first `count` elements are the children that made the current match. */
  protected readonly matched: DocumentIterator[];
  protected count: number;
  protected readonly lists: Positions[] = [];

  constructor(
    readonly children: readonly DocumentIterator[],
    estimate: number,
    protected readonly budget: Budget,
  ) {
    super(1, estimate);
    this.matched = children.slice();
    this.count = children.length;
  }

  protected total(scorer: Scorer): number {
    let sum = 0;
    for (let i = 0; i < this.count; i++) sum += this.matched[i].score(scorer);
    return sum;
  }

  override score(scorer: Scorer): number {
    return this.weight * this.total(scorer);
  }

  override explain(scorer: Scorer): Explanation {
    const parts = this.matched.slice(0, this.count).map((child) => child.explain(scorer));
    return [scorer.explainGroup(this.weight, this.total(scorer)), parts];
  }

  override addPositions(out: Positions): void {
    for (let i = 0; i < this.count; i++) this.matched[i].addPositions(out);
  }

  override addTerms(out: Map<string, number>): void {
    for (let i = 0; i < this.count; i++) this.matched[i].addTerms(out);
  }

  /** The Euclidean length of the gaps between neighboring parts, rounded down. */
  override spread(): number {
    if (this.count < 2) return 1;
    let squares = 0;
    for (let i = 1, count = this.readPositions(); i < count; i++) {
      const gap = smallestGap(this.lists[i - 1], this.lists[i]);
      squares += gap * gap;
    }
    return squares === 0 ? this.count - 1 : Math.floor(Math.sqrt(squares));
  }

  /** Fills `lists` for the matched children that have positions, and returns their number. */
  protected readPositions(): number {
    let count = 0;
    for (let i = 0; i < this.count; i++) {
      if (count === this.lists.length) this.lists.push(new Positions());
      const list = this.lists[count].clear();
      const held = list.values.length;
      this.matched[i].addPositions(list);
      if (list.length === 0) continue;
      if (list.length > held) this.budget.allocate((list.length - held) * 8);
      this.budget.spend(list.length);
      list.sort();
      count++;
    }
    return count;
  }
}

export class Intersection extends Group {
  /** The rarest child first. */
  private readonly bySize: readonly DocumentIterator[];

  /** A negative `slop` turns the check of positions off. */
  constructor(
    children: readonly DocumentIterator[],
    private readonly slop: number,
    private readonly inOrder: boolean,
    budget: Budget,
  ) {
    const bySize = children.slice().sort((a, b) => a.estimate - b.estimate);
    // The order affects `spread`. Redis puts nested intersections first.
    const rank = (child: DocumentIterator): number => (child instanceof Intersection ? 0 : child.estimate);
    super(inOrder ? children : children.slice().sort((a, b) => rank(a) - rank(b)), bySize[0].estimate, budget);
    this.bySize = bySize;
  }

  seek(target: number): number {
    const { bySize } = this;
    for (let i = 0; ; ) {
      const child = bySize[i];
      const doc = child.doc < target ? child.seek(target) : child.doc;
      if (doc === END) return (this.doc = END);
      this.budget.spend(1);
      i = doc > target && i > 0 ? 0 : i + 1;
      target = doc;
      if (i < bySize.length) continue;
      if (this.slop < 0 || this.isClose()) return (this.doc = doc);
      target++;
      i = 0;
    }
  }

  profile(): IteratorProfile {
    return { type: 'INTERSECT', children: this.children };
  }

  private isClose(): boolean {
    const count = this.readPositions();
    if (count < 2) return true;
    return this.inOrder ? occurInOrder(this.lists, count, this.slop) : occurTogether(this.lists, count, this.slop);
  }
}

export class Union extends Group {
  /** A binary heap of `document * children + child`, for the children that are past the current match. */
  private readonly heap: number[] = [];
  /** The children that are not in the heap: the first `count` elements. */
  private readonly taken: number[];

  /** Of the terms that a pattern expands to (`isExpansion`), only the first one in a document counts for the score. */
  constructor(
    children: readonly DocumentIterator[],
    private readonly queryType: string,
    private readonly isExpansion: boolean,
    budget: Budget,
  ) {
    super(
      children,
      children.reduce((sum, child) => sum + child.estimate, 0),
      budget,
    );
    this.taken = children.map((_, i) => i);
  }

  seek(target: number): number {
    const { children, matched } = this;
    if (children.length > LINEAR_CHILDREN) return this.seekInHeap(target);
    let first = END;
    let count = 0;
    for (let i = 0; i < children.length; i++) {
      const child = children[i];
      const doc = child.doc < target ? child.seek(target) : child.doc;
      if (doc > first) continue;
      if (doc < first) count = 0;
      first = doc;
      matched[count++] = child;
    }
    this.count = count;
    this.budget.spend(count);
    return (this.doc = first);
  }

  protected override total(scorer: Scorer): number {
    if (this.isExpansion || this.count === 1) return this.matched[0].score(scorer);
    if (scorer.name !== 'DISMAX') return super.total(scorer);
    let best = 0;
    for (let i = 0; i < this.count; i++) best = Math.max(best, this.matched[i].score(scorer));
    return best;
  }

  override explain(scorer: Scorer): Explanation {
    if (!this.isExpansion) return super.explain(scorer);
    const [term] = this.matched;
    // Search 8 shows no union around a pattern's only term. The estimates tell that for a whole cluster.
    if (scorer.isRevised && this.weight === 1 && term.estimate === this.estimate) return term.explain(scorer);
    return [scorer.explainGroup(this.weight, this.total(scorer)), [term.explain(scorer)]];
  }

  override spread(): number {
    return this.isExpansion ? 1 : super.spread();
  }

  profile(): IteratorProfile {
    return { type: 'UNION', queryType: this.queryType, children: this.children };
  }

  private seekInHeap(target: number): number {
    const { children, heap, taken } = this;
    const width = children.length;
    for (let i = 0; i < this.count; i++) this.advance(taken[i], target);
    while (heap.length > 0 && heap[0] < target * width) this.advance(this.pop() % width, target);
    this.count = 0;
    if (heap.length === 0) return (this.doc = END);
    const doc = Math.floor(heap[0] / width);
    while (heap.length > 0 && heap[0] < (doc + 1) * width) {
      const child = (taken[this.count] = this.pop() - doc * width);
      this.matched[this.count++] = children[child];
    }
    return (this.doc = doc);
  }

  private advance(child: number, target: number): void {
    const { heap, children } = this;
    this.budget.spend(1);
    const doc = children[child].seek(target);
    if (doc === END) return;
    const item = doc * children.length + child;
    let at = heap.length;
    for (; at > 0 && heap[(at - 1) >> 1] > item; at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1];
    heap[at] = item;
  }

  private pop(): number {
    const { heap } = this;
    const top = heap[0];
    const item = heap.pop()!;
    let at = 0;
    for (let next = 1; next < heap.length; at = next, next = next * 2 + 1) {
      if (next + 1 < heap.length && heap[next + 1] < heap[next]) next++;
      if (heap[next] > item) break;
      heap[at] = heap[next];
    }
    if (heap.length > 0) heap[at] = item;
    return top;
  }
}

export class Negation extends DocumentIterator {
  constructor(
    private readonly child: DocumentIterator,
    private readonly all: AllIterator,
    private readonly budget: Budget,
  ) {
    super(1, all.estimate);
  }

  seek(target: number): number {
    const { child, all } = this;
    let doc = all.seek(target);
    while (doc !== END && (child.doc < doc ? child.seek(doc) : child.doc) === doc) {
      this.budget.spend(1);
      doc = all.seek(doc + 1);
    }
    return (this.doc = doc);
  }

  override score(): number {
    return 0;
  }

  override explain(scorer: Scorer): Explanation {
    return scorer.explainConstant(this.weight, 0);
  }

  profile(): IteratorProfile {
    return { type: 'NOT', child: this.child };
  }
}

/** Yields the documents of `source`, and scores those that `child` matches: `~child`, or the filter of a KNN query. */
export class Optional extends DocumentIterator {
  constructor(
    private readonly child: DocumentIterator,
    private readonly source: DocumentIterator,
    private readonly type: 'OPTIONAL' | 'VECTOR',
  ) {
    super(1, source.estimate);
  }

  /** As in Redis, the weight of an optional clause replaces that of its child. */
  reweigh(weight: number): this {
    if (this.child instanceof Optional) this.child.reweigh(weight);
    else this.child.weight = weight;
    return this;
  }

  private get isMatch(): boolean {
    return this.child.doc === this.doc;
  }

  seek(target: number): number {
    const doc = this.source.seek(target);
    if (doc !== END && this.child.doc < doc) this.child.seek(doc);
    return (this.doc = doc);
  }

  override score(scorer: Scorer): number {
    return this.isMatch ? this.child.score(scorer) : 0;
  }

  override explain(scorer: Scorer): Explanation {
    return this.isMatch ? this.child.explain(scorer) : scorer.explainConstant(0, 1);
  }

  override addPositions(out: Positions): void {
    if (this.isMatch) this.child.addPositions(out);
  }

  override addTerms(out: Map<string, number>): void {
    if (this.isMatch) this.child.addTerms(out);
  }

  override spread(): number {
    return this.isMatch && this.type === 'OPTIONAL' ? this.child.spread() : 1;
  }

  profile(): IteratorProfile {
    return { type: this.type, child: this.child };
  }
}
