/**
 * The index of a VECTOR field.
 *
 *   vector ids   │ in the graph │ waiting │
 *
 * Linking a vector takes a hundred times longer than storing it, so `add` only stores it and `work` links it later.
 * Every query scans the waiting vectors, so it sees a write at once. A FLAT index has no graph.
 */
import type { Arena } from '../../../keyspace/arena.js';
import { OutOfMemoryError } from '../../../keyspace/memory/segment-pool.js';
import { type Accepts, ALWAYS_SCANNED, EXPANSION_COST, Hnsw } from '../../vectors/hnsw.js';
import { type Records, VectorMemory } from '../../vectors/memory.js';
import { ProductLinks } from '../../vectors/product-links.js';
import { BATCH, QUERY, UNDEFINED_DISTANCE, type VectorStore } from '../../vectors/vector-store.js';
import type { Neighbors } from '../../vectors/workspace.js';
import { formatNumber } from '../number-text.js';
import { type Attributes, parseAttributes, type QueryKind, type RuntimeParameters } from './attributes.js';
import { Collector, type VectorHits } from './collector.js';
import { ExactStore } from './exact-store.js';
import { mOf, type VectorOptions } from './options.js';
import { NONE, Owners } from './owners.js';
import { isWorthQuantizing, QuantizedStore } from './quantized-store.js';
import { blobBytes } from './values.js';

export interface VectorQuery {
  readonly vector: Uint8Array;
  readonly attributes: Attributes;
  /** The documents that match the query's filter, or null if it has none. */
  readonly candidates: ArrayLike<number> | null;
  /** A further condition that most documents meet, such as not being expired. */
  readonly accepts: ((doc: number) => boolean) | null;
  /** Throws if the query has run out of time. */
  readonly checkTime: () => void;
  /** Throws unless the JavaScript heap has room to sort this many hits. */
  readonly claimHits: (count: number) => void;
}

const RANGE_WIDTH = 32;
/** An unfiltered search of this width takes about a millisecond, so it need not check the time. */
const MAX_UNTIMED_WIDTH = 256;
const INSERTIONS_PER_STEP = 2;
/**
 * A smaller M is raised halfway to this one. A link takes room in both of its nodes, and with so few of them the graph
 * would find much less than one with one-way links.
 */
const SMALL_M = 10;
/** The best products lie close together, so their 8-bit estimates select this many candidates for each result. */
const PRODUCT_CANDIDATES = 1.5;

export class VectorIndex {
  private readonly exact: ExactStore;
  private readonly quantized: QuantizedStore | null;
  /** The store that scans and the graph use. */
  private readonly store: VectorStore;
  private readonly owners: Owners;
  /** The arrays with a record for each vector. */
  private readonly arrays: readonly Records[];
  private readonly graph: Hnsw | null;

  constructor(
    arena: Arena,
    private readonly options: VectorOptions,
    private readonly random: () => number,
    /** The indexes of one owner share their segments. Call `free` before the arena is reset. */
    owner: object = arena,
  ) {
    const memory = VectorMemory.of(arena, owner);
    this.exact = new ExactStore(memory, options);
    this.quantized = isWorthQuantizing(options) ? new QuantizedStore(this.exact) : null;
    this.store = this.quantized ?? this.exact;
    this.owners = new Owners(memory);
    this.arrays = [this.exact, this.quantized, this.owners].filter((array) => array !== null);
    this.graph = options.algorithm === 'FLAT' ? null : this.createGraph();
  }

  private createGraph(): Hnsw {
    const { store, exact, options } = this;
    const m = Math.max(mOf(options), Math.ceil((mOf(options) + SMALL_M) / 2));
    return new Hnsw(store, m, options.metric === 'IP' ? new ProductLinks(store, m, (id) => exact.lengthOf(id)) : null);
  }

  get bytes(): number {
    return this.arrays.reduce(
      (sum, array) => sum + array.bytes,
      (this.graph?.bytes ?? 0) + (this.graph?.products?.bytes ?? 0),
    );
  }

  /** The number of vectors that `work` has yet to link. */
  get waiting(): number {
    return this.graph === null || this.store.count <= ALWAYS_SCANNED ? 0 : this.store.count - this.graph.count;
  }

  /** Throws `OutOfMemoryError` before it changes anything. */
  add(doc: number, vectors: readonly Uint8Array[]): void {
    for (const array of this.arrays) array.reserve(array.count + vectors.length);
    this.owners.heads.reserve(doc + 1);
    for (const vector of vectors) {
      const id = this.store.count;
      for (const array of this.arrays) array.append();
      this.owners.assign(id, doc);
      this.write(id, vector);
    }
  }

  remove(doc: number): void {
    const { graph, owners } = this;
    for (let id = owners.first(doc); id !== NONE; id = owners.first(doc)) {
      const last = owners.count - 1;
      owners.release(id);
      if (graph !== null && id < graph.count) {
        graph.remove(id);
        this.move(graph.count, id);
        this.move(last, graph.count);
      } else this.move(last, id);
      for (const array of this.arrays) array.truncate(last);
    }
  }

  free(): void {
    if (this.store.memory.isReset) return;
    this.graph?.freeSome(Infinity);
    this.graph?.products?.truncate(0);
    for (const array of this.arrays) array.truncate(0);
  }

  /** Links a few waiting vectors. Returns true if it should be called again. Without memory they keep waiting. */
  work(): boolean {
    const { graph } = this;
    if (graph === null || this.waiting === 0 || graph.memory.arena.isShort) return false;
    try {
      graph.reserve(graph.count + INSERTIONS_PER_STEP);
      graph.products?.reserve(graph.count + INSERTIONS_PER_STEP);
    } catch (error) {
      if (error instanceof OutOfMemoryError) return false;
      throw error;
    }
    for (let n = Math.min(INSERTIONS_PER_STEP, this.waiting); n > 0; n--) {
      graph.products?.append();
      graph.attach(graph.append(), this.options.efConstruction, this.random());
    }
    return this.waiting > 0;
  }

  /** The `k` nearest documents, or the text of an error. */
  nearest(query: VectorQuery, k: number): VectorHits | string {
    const parameters = this.prepare(query, query.candidates === null ? 'knn' : 'hybrid');
    if (typeof parameters === 'string') return parameters;
    const hits = new Collector(k, UNDEFINED_DISTANCE, query.claimHits);
    if (k === 0) return hits.finish();
    const { EF_RUNTIME, SEARCH_WINDOW_SIZE, SEARCH_BUFFER_CAPACITY = 0, BATCH_SIZE = 0, HYBRID_POLICY } = parameters;
    const ef = EF_RUNTIME ?? SEARCH_WINDOW_SIZE ?? this.options.efRuntime;
    const least = this.quantized !== null && this.options.metric === 'IP' ? Math.ceil(k * PRODUCT_CANDIDATES) : k;
    const width = Math.max(least, ef, SEARCH_BUFFER_CAPACITY, BATCH_SIZE);
    // A query outside the data gets one more search, which is wider.
    const isEnough = (found: Neighbors): boolean => hits.count >= k && (found.count > width || !this.isOutside(found));
    return this.collect(query, hits, width, k, HYBRID_POLICY, isEnough);
  }

  /**
   * Whether the query is much farther from what a search has found than those vectors are from each other. The
   * answers to such a query are not each other's neighbors, so a search misses many.
   */
  private isOutside({ ids, distances, count }: Neighbors): boolean {
    const { store } = this;
    if (count < 2 || this.options.metric === 'IP') return false;
    store.setTarget(ids[0]);
    const spread = store.distanceTo(ids[count - 1]);
    store.setTarget(QUERY);
    return distances[0] > 2 * spread;
  }

  /** The documents within `radius`, or the text of an error. */
  within(query: VectorQuery, radius: number): VectorHits | string {
    const parameters = this.prepare(query, 'range');
    if (typeof parameters === 'string') return parameters;
    if (radius < 0)
      return `Error parsing vector similarity query: negative radius (${formatNumber(radius)}) given in a range query`;
    const rounded = this.options.type === 'FLOAT64' ? radius : Math.fround(radius);
    const hits = new Collector(Infinity, Math.min(rounded, UNDEFINED_DISTANCE / 2), query.claimHits);
    const reach = radius * (1 + (parameters.EPSILON ?? this.options.epsilon));
    // The far end of a search is its least complete part, so half of it must be out of reach.
    return this.collect(
      query,
      hits,
      RANGE_WIDTH,
      this.store.count,
      undefined,
      (found) => found.distances[found.count >> 1] > reach,
    );
  }

  private write(id: number, vector: Uint8Array): void {
    this.exact.write(id, vector);
    this.quantized?.write(id);
  }

  private move(from: number, to: number): void {
    if (from !== to) for (const array of this.arrays) array.copy(from, to);
  }

  private prepare({ vector, attributes }: VectorQuery, kind: QueryKind): RuntimeParameters | string {
    const expected = blobBytes(this.options);
    if (vector.length !== expected) {
      const reason = `query vector blob size (${vector.length}) does not match index's expected size (${expected}).`;
      return `Error parsing vector similarity query: ${reason}`;
    }
    const parameters = parseAttributes(attributes, this.options, kind);
    return typeof parameters === 'string' ? `Error parsing vector similarity parameters: ${parameters}` : parameters;
  }

  /** Searches the graph with growing width until `isEnough`. Scans instead as soon as that is cheaper. */
  private collect(
    query: VectorQuery,
    hits: Collector,
    width: number,
    copies: number,
    policy: string | undefined,
    isEnough: (found: Neighbors) => boolean,
  ): VectorHits {
    const { graph, store } = this;
    if (store.count === 0) return hits.finish();
    this.write(QUERY, query.vector);
    store.setTarget(QUERY);
    const matching = policy === 'BATCHES' ? store.count : (query.candidates?.length ?? store.count);
    let scanFrom = 0;
    if (graph !== null && matching > ALWAYS_SCANNED && policy !== 'ADHOC_BF') {
      const affordable = matching / EXPANSION_COST;
      for (; scanFrom === 0 && (width * store.count) / matching < affordable; width *= 4) {
        const found = graph.search(width, copies, this.filterOf(query, width), Infinity);
        this.gather(found, query, hits);
        if (found.count < width) break;
        if (isEnough(found)) scanFrom = graph.count;
      }
    }
    if (scanFrom < store.count) this.scan(scanFrom, query, hits);
    return hits.finish();
  }

  private filterOf({ candidates, accepts, checkTime }: VectorQuery, width: number): Accepts | null {
    if (candidates === null && accepts === null && width <= MAX_UNTIMED_WIDTH) return null;
    const { owners } = this;
    const matches = candidates === null ? null : new Uint8Array(owners.heads.count);
    if (candidates !== null) for (let i = 0; i < candidates.length; i++) matches![candidates[i]] = 1;
    let calls = 0;
    return (id) => {
      if (++calls % BATCH === 0) checkTime();
      return (matches === null || matches[owners.docOf(id)] === 1) && (accepts === null || accepts(owners.docOf(id)));
    };
  }

  private scan(from: number, query: VectorQuery, hits: Collector): void {
    const { store, owners } = this;
    const { candidates } = query;
    const batch = store.memory.workspace.batch.clear();
    const flush = (): void => {
      query.checkTime();
      store.measure(batch);
      this.gather(batch, query, hits);
      batch.clear();
    };
    const visit = (id: number): void => {
      batch.append(id, 0);
      if (batch.count === BATCH) flush();
    };
    if (candidates === null) for (let id = from; id < store.count; id++) visit(id);
    else
      for (let i = 0; i < candidates.length; i++)
        for (let id = owners.first(candidates[i]); id !== NONE; id = owners.next(id)) if (id >= from) visit(id);
    flush();
  }

  private gather({ ids, distances, count }: Neighbors, { accepts }: VectorQuery, hits: Collector): void {
    const { quantized } = this;
    for (let i = 0; i < count; i++) {
      if (quantized?.isBeyond(ids[i], distances[i], hits.bound)) continue;
      const distance = quantized === null ? distances[i] : quantized.exactDistanceTo(ids[i]);
      if (distance > hits.bound) continue;
      const doc = this.owners.docOf(ids[i]);
      if (accepts === null || accepts(doc)) hits.add(doc, distance);
    }
  }
}
