/**
 * A hierarchical navigable small world graph (Malkov and Yashunin) over the first `count` vectors of a store.
 *
 * It differs from the published algorithm in three ways, which all keep vectors reachable:
 *
 * - A full node gives up only a link that has a short detour, so an insertion never splits a layer.
 * - The neighbors of a removed node are joined unless they have a short path to each other.
 * - Equal vectors form a chain behind one of them, and do not count towards the width of a search. Otherwise
 *   they would fill each other's links and trap every search that comes near.
 *
 * HOT path (benchmark: `--parts vectors`).
 */
import { Links } from './links.js';
import type { ProductLinks } from './product-links.js';
import { UNDEFINED_DISTANCE, type VectorStore } from './vector-store.js';
import type { Neighbors } from './workspace.js';

export const MAX_LEVEL = 16;
/** Up to this many vectors are always scanned, so their results are exact. */
export const ALWAYS_SCANNED = 1000;
/** Expanding one node of the graph takes about as long as scanning this many vectors. */
export const EXPANSION_COST = 30;
/** A new node takes this many links even if they replace shorter ones, so that an outlier stays reachable. */
const FORCED_LINKS = 4;
/** A detour over two nodes takes up to 4M² steps to find, so it is searched only for this many links of a node. */
const LONG_DETOURS = 3;
const NONE = -1;

export type Accepts = (id: number) => boolean;

export class Hnsw extends Links {
  private entry = NONE;

  constructor(
    private readonly store: VectorStore,
    m: number,
    /** The owner keeps a record in it for each node. */
    readonly products: ProductLinks | null = null,
  ) {
    super(store.memory, m);
  }

  get topLevel(): number {
    return this.entry === NONE ? 0 : this.level(this.entry);
  }

  /**
   * Returns about `width` accepted vectors near the store's target, nearest first, with up to `copies` duplicates of
   * each. The search ends early after `effort` steps. The list is valid until any graph is used again.
   */
  search(width: number, copies: number, accepts: Accepts | null, effort: number): Neighbors {
    if (this.entry === NONE) return this.memory.workspace.found.clear();
    return this.searchLayer(this.descend(0), 0, width, copies, accepts, effort, this.products);
  }

  /** Puts a node without links into the layers up to `level`. */
  place(node: number, level: number): void {
    this.setLevel(node, level);
    if (this.entry === NONE || level > this.topLevel) this.entry = node;
  }

  /** Links a node that was appended or detached. `random` is in [0, 1) and decides its level. */
  attach(node: number, width: number, random: number): void {
    const { store } = this;
    const level = Math.min(MAX_LEVEL, Math.floor(Math.log(1 / (1 - random)) / Math.log(this.m)));
    store.setTarget(node);
    const ownDistance = store.distanceTo(node);
    if (ownDistance === UNDEFINED_DISTANCE) return this.setLevel(node, NONE);
    if (this.entry === NONE) {
      this.products?.admit(node, 0);
      return this.place(node, level);
    }
    let nearest = 0;
    // The bottom layer comes first, because it shows whether the vector is a duplicate.
    for (let layer = 0; layer <= Math.min(level, this.topLevel); layer++) {
      if (node === this.entry) return;
      store.setTarget(node);
      const found = this.searchLayer(this.descend(layer), layer, Math.max(width, this.m), 0, null, Infinity, null);
      if (layer === 0) nearest = found.distances[0];
      const original = layer === 0 ? this.findEqual(node, found, ownDistance) : NONE;
      if (original !== NONE && level <= this.level(original)) return this.chain(node, original, 0);
      if (original !== NONE) this.takeOver(node, original, level);
      else {
        if (layer === 0) this.setLevel(node, level);
        this.linkDiverse(node, found, layer);
      }
    }
    if (level > this.topLevel) this.entry = node;
    if (!this.products?.admit(node, nearest)) return;
    store.setTarget(node, true);
    this.products.attach(node, this.search(this.maxDegree(0), 0, null, Infinity));
  }

  /** Takes a node out of all layers. Its vector must still be in the store. */
  detach(node: number): void {
    if (node === this.entry) this.entry = this.nextEntry();
    for (let layer = this.level(node); layer >= 0; layer--) {
      const duplicate = this.linkedDuplicate(node, layer);
      const orphans = this.neighbors(node, layer, this.memory.workspace.found);
      for (let i = 0; i < orphans.count; i++) this.unlink(node, orphans.ids[i], layer);
      if (duplicate === NONE) this.rejoin(orphans, layer);
      else for (let i = 0; i < orphans.count; i++) this.join(duplicate, orphans.ids[i], layer);
    }
    this.setLevel(node, NONE);
  }

  /** Removes a node and gives its index to the last one. The caller then does the same in the store. */
  remove(node: number): void {
    const last = this.count - 1;
    this.products?.remove(node, this);
    this.detach(node);
    this.renumber(last, node);
    if (this.entry === last) this.entry = node;
    this.truncate(last);
  }

  /** Connects two nodes: by a link if both can make room, and otherwise through other nodes. */
  join(a: number, b: number, layer: number): void {
    if (a === b || this.areLinked(a, b, layer)) return;
    if ((this.isFull(a, layer) || this.isFull(b, layer)) && this.haveCommonNeighbor(a, b, layer)) return;
    const from = this.nearestWithRoom(a, layer);
    const to = this.nearestWithRoom(b, layer);
    if (from !== NONE && to !== NONE && from !== to && !this.areLinked(from, to, layer)) this.link(from, to, layer);
  }

  // ---- searching -----------------------------------------------------------

  /** Walks greedily through the layers above `layer`, and returns the node at which to enter it. */
  private descend(layer: number): number {
    let node = this.entry;
    let distance = this.store.distanceTo(node);
    const { workspace } = this.memory;
    const { batch } = workspace;
    const mark = workspace.newMark(this.count);
    for (let above = this.topLevel; above > layer; ) {
      const from = node;
      this.unmarkedNeighbors(from, above, mark);
      this.store.measure(batch);
      for (let i = 0; i < batch.count; i++) {
        if (batch.distances[i] >= distance) continue;
        distance = batch.distances[i];
        node = batch.ids[i];
      }
      if (node === from) above--;
    }
    return node;
  }

  private searchLayer(
    start: number,
    layer: number,
    width: number,
    copies: number,
    accepts: Accepts | null,
    effort: number,
    products: ProductLinks | null,
  ): Neighbors {
    const { store } = this;
    const { workspace } = this.memory;
    const mark = workspace.newMark(this.count);
    const { marks, batch } = workspace;
    const frontier = workspace.frontier.clear();
    const found = workspace.found.clear();
    const duplicates = workspace.others.clear();
    marks[start] = mark;
    frontier.push(start, store.distanceTo(start));
    let bound = accepts === null || accepts(start) ? found.offer(start, frontier.distances[0], width) : Infinity;
    if (products !== null && products.longest !== NONE && products.longest !== start) {
      const { longest } = products;
      const distance = store.distanceTo(longest);
      marks[longest] = mark;
      frontier.push(longest, -Infinity); // its neighbors can be good answers even if it points away from the target
      if (distance < bound && (accepts === null || accepts(longest))) bound = found.offer(longest, distance, width);
    }
    for (let steps = 1; steps < effort && frontier.count > 0 && frontier.distances[0] <= bound; steps++) {
      const node = frontier.ids[0];
      const nodeDistance = frontier.distances[0];
      frontier.pop();
      this.unmarkedNeighbors(node, layer, mark);
      if (products !== null) this.appendUnmarked(products, node, layer, mark);
      store.measure(batch);
      const { ids, distances, count } = batch;
      for (let i = 0; i < count; i++) {
        const id = ids[i];
        const distance = distances[i];
        if (distance === nodeDistance && this.degree(id, layer) <= 2 && store.areEqual(id, node)) {
          if (
            copies === 0 ||
            (duplicates.count >= copies && duplicates.distances[duplicates.count - copies] === distance)
          )
            continue;
          frontier.push(id, distance);
          if (accepts === null || accepts(id)) duplicates.append(id, distance);
        } else if (distance < bound) {
          frontier.push(id, distance);
          if (accepts === null || accepts(id)) bound = found.offer(id, distance, width);
        }
      }
    }
    for (let i = 0; i < duplicates.count; i++)
      if (duplicates.distances[i] <= bound) found.offer(duplicates.ids[i], duplicates.distances[i], this.count);
    return found.sortOffers();
  }

  /** Marks the neighbors, and leaves those that were not marked before in the workspace's batch. */
  private unmarkedNeighbors(node: number, layer: number, mark: number): void {
    this.memory.workspace.batch.clear();
    this.appendUnmarked(this, node, layer, mark);
  }

  private appendUnmarked(links: Links, node: number, layer: number, mark: number): void {
    const { marks, batch } = this.memory.workspace;
    const words = links.wordsOf(node, layer);
    const list = links.listAt(node, layer);
    const degree = words[list];
    let { count } = batch;
    while (batch.ids.length < count + degree) batch.append(0, 0);
    const { ids } = batch;
    for (let i = 1; i <= degree; i++) {
      const id = words[list + i];
      ids[count] = id;
      count += +(marks[id] !== mark); // a branch here would be unpredictable
      marks[id] = mark;
    }
    batch.count = count;
  }

  // ---- linking -------------------------------------------------------------

  /**
   * Links a new node to its nearest candidates, but skips each one that is nearer to a chosen candidate than to the
   * node. The links then point in different directions. Skipped candidates fill the node up to half, which raises
   * recall at no cost per query.
   */
  private linkDiverse(node: number, candidates: Neighbors, layer: number): void {
    const { store } = this;
    const { batch } = this.memory.workspace;
    const skipped = this.memory.workspace.others.clear();
    const { ids, distances } = candidates;
    const nearest = ids[0];
    const wanted = layer === 0 ? this.m + (this.m >> 1) : this.m;
    for (let at = 0; at < candidates.count && this.degree(node, layer) < wanted; at++) {
      if (!this.makeRoom(ids[at], layer, this.degree(node, layer) < FORCED_LINKS ? -Infinity : distances[at])) continue;
      this.link(node, ids[at], layer);
      batch.clear();
      for (let i = at + 1; i < candidates.count; i++) batch.append(ids[i], 0);
      store.setTarget(ids[at]);
      store.measure(batch);
      candidates.count = at + 1;
      for (let i = 0; i < batch.count; i++) {
        const distance = distances[at + 1 + i];
        if (batch.distances[i] < distance) skipped.push(batch.ids[i], distance);
        else candidates.append(batch.ids[i], distance);
      }
    }
    for (; skipped.count > 0 && this.degree(node, layer) < this.maxDegree(layer) >> 1; skipped.pop())
      if (!this.isFull(skipped.ids[0], layer)) this.link(node, skipped.ids[0], layer);
    if (this.degree(node, layer) === 0) this.splice(node, nearest, this.neighbor(nearest, layer, 0), layer);
  }

  /**
   * If the node is full, removes its longest link that has a detour and is longer than `newDistance`. Detours over one
   * node are not enough: in many dimensions mostly the short links have one, and a search needs those most.
   */
  private makeRoom(node: number, layer: number, newDistance = -Infinity): boolean {
    if (!this.isFull(node, layer)) return true;
    const { workspace } = this.memory;
    const mark = workspace.newMark(this.count);
    this.unmarkedNeighbors(node, layer, mark);
    this.store.setTarget(node);
    this.store.measure(workspace.batch);
    const { ids, distances, count } = workspace.batch;
    for (let left = count; left > 0; left--) {
      let longest = 0;
      for (let i = 1; i < left; i++) if (distances[i] > distances[longest]) longest = i;
      if (distances[longest] <= newDistance) return false;
      const other = ids[longest];
      if (
        this.degree(other, layer) > this.m >> 1 &&
        this.hasDetour(node, other, layer, mark, count - left < LONG_DETOURS)
      ) {
        this.unlink(node, other, layer);
        return true;
      }
      workspace.batch.removeAt(longest);
    }
    return false;
  }

  /** True if `other` has a path to `node`, whose neighbors are marked, over one node or optionally two. */
  private hasDetour(node: number, other: number, layer: number, mark: number, mayBeLong: boolean): boolean {
    let isFound = this.hasMarkedNeighbor(other, layer, mark);
    if (isFound || !mayBeLong) return isFound;
    const { marks } = this.memory.workspace;
    marks[other] = 0; // a path must not return to its start and then use the link itself
    for (let i = this.degree(other, layer) - 1; i >= 0 && !isFound; i--) {
      const next = this.neighbor(other, layer, i);
      isFound = next !== node && this.hasMarkedNeighbor(next, layer, mark);
    }
    marks[other] = mark;
    return isFound;
  }

  private haveCommonNeighbor(a: number, b: number, layer: number): boolean {
    const mark = this.memory.workspace.newMark(this.count);
    this.unmarkedNeighbors(a, layer, mark);
    return this.hasMarkedNeighbor(b, layer, mark);
  }

  private hasMarkedNeighbor(node: number, layer: number, mark: number): boolean {
    const { marks } = this.memory.workspace;
    const words = this.wordsOf(node, layer);
    const list = this.listAt(node, layer);
    for (let at = list + words[list]; at > list; at--) if (marks[words[at]] === mark) return true;
    return false;
  }

  /** The node that can take another link and is the fewest hops from `start`. */
  private nearestWithRoom(start: number, layer: number): number {
    if (this.makeRoom(start, layer)) return start;
    const { workspace } = this.memory;
    const mark = workspace.newMark(this.count);
    const queue = workspace.frontier.clear();
    queue.append(start, 0);
    for (let at = 0; at < queue.count; at++) {
      if (!this.isFull(queue.ids[at], layer)) return queue.ids[at];
      this.unmarkedNeighbors(queue.ids[at], layer, mark);
      for (let i = 0; i < workspace.batch.count; i++) queue.append(workspace.batch.ids[i], 0);
    }
    return NONE;
  }

  /** Puts a node into the link between `a` and `b`. */
  private splice(node: number, a: number, b: number, layer: number): void {
    this.unlink(a, b, layer);
    this.link(node, a, layer);
    this.link(node, b, layer);
  }

  // ---- duplicates ----------------------------------------------------------

  private findEqual(node: number, { ids, distances, count }: Neighbors, ownDistance: number): number {
    for (let i = 0; i < count && distances[i] <= ownDistance; i++) if (this.store.areEqual(node, ids[i])) return ids[i];
    return NONE;
  }

  private linkedDuplicate(node: number, layer: number): number {
    for (let i = this.degree(node, layer) - 1; i >= 0; i--)
      if (this.store.areEqual(node, this.neighbor(node, layer, i))) return this.neighbor(node, layer, i);
    return NONE;
  }

  /** Only the head of a chain may be in upper layers, because a search must not enter in the middle of a chain. */
  private takeOver(node: number, original: number, level: number): void {
    this.chain(node, original, level);
    this.detach(original);
    this.chain(original, node, 0);
  }

  private chain(node: number, original: number, level: number): void {
    this.setLevel(node, level);
    const next = this.linkedDuplicate(original, 0);
    if (next !== NONE) this.splice(node, original, next, 0);
    else if (this.makeRoom(original, 0)) this.link(node, original, 0);
    else this.splice(node, original, this.neighbor(original, 0, 0), 0);
  }

  // ---- removing ------------------------------------------------------------

  private nextEntry(): number {
    const { entry } = this;
    for (let layer = this.level(entry); layer >= 0; layer--)
      if (this.degree(entry, layer) > 0) return this.neighbor(entry, layer, 0);
    for (let node = 0; node < this.count; node++) if (node !== entry && this.level(node) >= 0) return node;
    return NONE;
  }

  /** Keeps the former neighbors of a node connected, and gives a new link to each one that is left with few. */
  private rejoin(orphans: Neighbors, layer: number): void {
    const joined = this.takeConnected(orphans, layer);
    for (let i = 0; i < orphans.count; i++) {
      const node = orphans.ids[i];
      if (!this.linkNearest(node, joined, layer)) this.join(node, joined.ids[joined.count - 1], layer);
      joined.append(node, 0);
    }
    const few = this.maxDegree(layer) * 0.8;
    for (let i = 0; i < joined.count; i++)
      if (this.degree(joined.ids[i], layer) < few) this.linkNearest(joined.ids[i], joined, layer);
  }

  /** Moves one node to the returned list, and then each node that is at most two links away from one in that list. */
  private takeConnected(nodes: Neighbors, layer: number): Neighbors {
    const { workspace } = this.memory;
    const connected = workspace.others.clear();
    const mark = workspace.newMark(this.count);
    for (let before = -1; before < connected.count; ) {
      before = connected.count;
      for (let i = nodes.count - 1; i >= 0; i--) {
        const node = nodes.ids[i];
        if (connected.count > 0 && !this.hasMarkedNeighbor(node, layer, mark)) continue;
        workspace.marks[node] = mark;
        this.unmarkedNeighbors(node, layer, mark);
        connected.append(node, 0);
        nodes.removeAt(i);
      }
    }
    return connected;
  }

  /** Links a node to the nearest candidate that has room and is not its neighbor. Returns false if it cannot. */
  private linkNearest(node: number, candidates: Neighbors, layer: number): boolean {
    const { workspace } = this.memory;
    const mark = workspace.newMark(this.count);
    this.unmarkedNeighbors(node, layer, mark);
    const batch = workspace.batch.clear();
    for (let i = 0; i < candidates.count; i++) {
      const id = candidates.ids[i];
      if (id !== node && workspace.marks[id] !== mark && !this.isFull(id, layer)) batch.append(id, 0);
    }
    if (batch.count === 0 || this.isFull(node, layer)) return false;
    this.store.setTarget(node);
    this.store.measure(batch);
    let best = 0;
    for (let i = 1; i < batch.count; i++) if (batch.distances[i] < batch.distances[best]) best = i;
    this.link(node, batch.ids[best], layer);
    return true;
  }
}
