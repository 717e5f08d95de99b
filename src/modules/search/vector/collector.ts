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
    this.pruneAt = k + 1;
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
    const docs = [...this.distances.keys()];
    const distances = [...this.distances.values()];
    // A graph search delivers its hits in order.
    if (distances.every((distance, i) => i === 0 || distances[i - 1] < distance)) return { docs, distances };
    const order = docs.map((_, i) => i).sort((a, b) => distances[a] - distances[b] || docs[a] - docs[b]);
    return { docs: order.map((i) => docs[i]), distances: order.map((i) => distances[i]) };
  }

  private prune(): void {
    this.bound = [...this.distances.values()].sort((a, b) => a - b)[this.k - 1];
    for (const [doc, distance] of this.distances) if (distance > this.bound) this.distances.delete(doc);
    this.pruneAt = 2 * this.count;
  }
}
