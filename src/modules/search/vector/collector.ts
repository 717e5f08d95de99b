/** Collects the nearest documents of one query. A document's distance is that of its nearest vector. */

export interface VectorHits {
  readonly docs: number[];
  readonly distances: number[];
}

const HITS_PER_CLAIM = 4096;

export class Collector {
  private readonly distances = new Map<number, number>();
  private pruneAt: number;

  /** A vector that is farther than `bound` cannot be a result. The bound falls as documents arrive. */
  constructor(
    private readonly k: number,
    public bound: number,
    private readonly claim: (hits: number) => void,
  ) {
    this.pruneAt = k;
  }

  get count(): number {
    return this.distances.size;
  }

  add(doc: number, distance: number): void {
    if (distance < (this.distances.get(doc) ?? Infinity)) this.distances.set(doc, distance);
    if (this.count % HITS_PER_CLAIM === 0) this.claim(this.count);
    if (this.count >= this.pruneAt) this.prune();
  }

  /** The hits by distance. All that tie with the k-th are included, because the caller decides their order. */
  finish(): VectorHits {
    if (this.count > this.k) this.prune();
    const hits = [...this.distances].sort((a, b) => a[1] - b[1] || a[0] - b[0]);
    return { docs: hits.map((hit) => hit[0]), distances: hits.map((hit) => hit[1]) };
  }

  private prune(): void {
    this.bound = [...this.distances.values()].sort((a, b) => a - b)[this.k - 1];
    for (const [doc, distance] of this.distances) if (distance > this.bound) this.distances.delete(doc);
    this.pruneAt = 2 * this.count;
  }
}
