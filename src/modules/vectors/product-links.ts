/**
 * A second set of links for a graph that is searched by inner product among vectors of unequal lengths.
 *
 * The best answers are then long vectors, which need not be near the query or each other. So the graph's own links,
 * which join vectors of similar direction and length, do not lead from one answer to the next. These links do: two
 * nodes are linked while each is among the other's best by product. Most short vectors get none, which is why they
 * cannot replace the graph's links. A search follows both, and also starts from the longest vector.
 *
 * HOT path (benchmark: `--parts vectors`).
 */
import { Links } from './links.js';
import type { VectorStore } from './vector-store.js';
import type { Neighbors } from './workspace.js';

const NONE = -1;
/** Lengths count as equal while they differ by less than this share of the distance between neighbors. */
const NEGLIGIBLE = 0.02;

export class ProductLinks extends Links {
  longest = NONE;
  private minLength = Infinity;

  constructor(
    private readonly store: VectorStore,
    m: number,
    private readonly lengthOf: (id: number) => number,
  ) {
    super(store.memory, m);
  }

  /** Notes the length of a new node. Returns whether it needs links, given its nearest neighbor's distance. */
  admit(node: number, nearest: number): boolean {
    this.offerAsLongest(node);
    this.minLength = Math.min(this.minLength, this.lengthOf(node));
    return 1 - this.minLength / this.lengthOf(this.longest) > NEGLIGIBLE * nearest;
  }

  /** Links a node to those of its best candidates that have room or a worse link. */
  attach(node: number, { ids, distances, count }: Neighbors): void {
    for (let i = 0; i < count && !this.isFull(node, 0); i++)
      if (ids[i] !== node && this.makeRoom(ids[i], distances[i])) this.link(node, ids[i], 0);
  }

  /** Like `Hnsw.remove`. Call it first, because the next longest vector is sought among the neighbors in `graph`. */
  remove(node: number, graph: Links): void {
    const orphans = this.neighbors(node, 0, this.memory.workspace.found);
    if (node === this.longest) {
      this.longest = NONE;
      for (const links of [this, graph])
        for (let i = 0; i < links.degree(node, 0); i++) this.offerAsLongest(links.neighbor(node, 0, i));
    }
    for (let i = 0; i < orphans.count; i++) this.unlink(node, orphans.ids[i], 0);
    while (orphans.count > 1) this.pairLast(orphans);
    const last = this.count - 1;
    this.renumber(last, node);
    if (this.longest === last) this.longest = node;
    this.truncate(last);
    if (last === 0) this.minLength = Infinity;
  }

  private offerAsLongest(node: number): void {
    if (this.longest === NONE || this.lengthOf(node) > this.lengthOf(this.longest)) this.longest = node;
  }

  private makeRoom(node: number, newDistance: number): boolean {
    if (!this.isFull(node, 0)) return true;
    const { ids, distances, count } = this.measured(node, this.neighbors(node, 0, this.memory.workspace.batch));
    let worst = 0;
    for (let i = 1; i < count; i++) if (distances[i] > distances[worst]) worst = i;
    if (distances[worst] <= newDistance) return false;
    this.unlink(node, ids[worst], 0);
    return true;
  }

  /** Takes the last node from the list, with the best one that it can be linked to. All have room for a link. */
  private pairLast(nodes: Neighbors): void {
    const node = nodes.ids[--nodes.count];
    const { ids, distances, count } = this.measured(node, nodes);
    let best = NONE;
    for (let i = 0; i < count; i++)
      if ((best === NONE || distances[i] < distances[best]) && !this.areLinked(node, ids[i], 0)) best = i;
    if (best === NONE) return;
    this.link(node, ids[best], 0);
    nodes.removeAt(best);
  }

  private measured(node: number, list: Neighbors): Neighbors {
    this.store.setTarget(node, true);
    this.store.measure(list);
    return list;
  }
}
