/**
 * One vector set. Vectors and links are in WebAssembly memory, and names and attributes are in the arena. Elements have
 * the ids 0 to count − 1; the last one takes the id of a removed one.
 *
 *   attributes   │ length i32 │ JSON text │
 *
 * HOT path (benchmark: `--parts vector-sets`).
 */
import { copyBytes } from '../../base/bytes.js';
import type { Slice } from '../../base/slice.js';
import type { Arena } from '../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../keyspace/entry.js';
import { type Accepts, EXPANSION_COST, Hnsw, ALWAYS_SCANNED } from '../vectors/hnsw.js';
import { BATCH, QUERY } from '../vectors/vector-store.js';
import type { Neighbors } from '../vectors/workspace.js';
import type { Names } from './names.js';
import type { Projection } from './projection.js';
import { ATTRIBUTES, ELEMENT, type UnitStore } from './unit-store.js';

export const MAX_DIMENSION = 65_536;
export const DEFAULT_M = 16;
export const MIN_M = 4;
export const MAX_M = 4096;
const EFFORT_PER_RESULT = 100;
/** The size of a set's three objects on the JavaScript heap, which also counts as used memory. */
const HANDLE_BYTES = 384;

export class VectorSet {
  readonly graph: Hnsw;
  readonly directory: number;
  projection: Projection | null = null;
  attributeCount = 0;
  /** The number of vectors that were ever written, for VINFO. */
  writeCount = 0;
  private arenaBytes = 0;

  constructor(
    private readonly names: Names,
    readonly store: UnitStore,
    m: number,
    readonly uid: number,
  ) {
    this.graph = new Hnsw(store, m);
    this.directory = names.createDirectory();
    this.arena.used += HANDLE_BYTES;
    this.arenaBytes = HANDLE_BYTES + this.arena.capacity(this.directory);
  }

  private get arena(): Arena {
    return this.store.memory.arena;
  }

  get count(): number {
    return this.store.count;
  }

  get bytes(): number {
    return this.arenaBytes + this.store.bytes + this.graph.bytes + (this.projection?.bytes ?? 0);
  }

  /** The id of an element, or -1. */
  find(name: Slice): number {
    return this.names.find(this.directory, name);
  }

  nameOf(id: number): Slice {
    return this.names.nameOf(this.store.word(id, ELEMENT));
  }

  /** Makes room for one more vector, or throws `OutOfMemoryError`. */
  reserve(): void {
    this.store.reserve(this.count + 1);
    this.graph.reserve(this.count + 1);
  }

  /** Adds the element that `find` has just missed, with a zero vector and no links. */
  append(name: Slice): number {
    this.reserve();
    const before = this.arena.used;
    const element = this.names.add(this.directory, name, this.count);
    this.arenaBytes += this.arena.used - before;
    this.store.setWord(this.store.append(), ELEMENT, element);
    return this.graph.append();
  }

  /** Adds an element or replaces its vector, and returns its id. */
  put(name: Slice, values: Float32Array, width: number, random: number): number {
    const { store, graph } = this;
    let id = this.find(name);
    let needsLinks = true;
    if (id < 0) id = this.append(name);
    else {
      graph.guard?.willChange(id);
      store.write(QUERY, values);
      needsLinks = !store.areEqual(id, QUERY);
      if (needsLinks) graph.detach(id);
    }
    store.write(id, values);
    if (needsLinks) graph.attach(id, width, random);
    this.writeCount++;
    return id;
  }

  remove(id: number): void {
    const { store } = this;
    const last = this.count - 1;
    this.clearAttributes(id);
    this.graph.remove(id);
    this.names.setId(store.word(last, ELEMENT), id);
    const before = this.arena.used;
    this.names.remove(this.directory, store.word(id, ELEMENT));
    this.arenaBytes += this.arena.used - before;
    store.copy(last, id);
    store.truncate(last);
  }

  /** Points `out` at an element's attributes. Returns false if it has none. */
  readAttributes(id: number, out: Slice): boolean {
    const block = this.store.word(id, ATTRIBUTES);
    if (block === 0) return false;
    const view = this.arena.view[block >>> SEG_SHIFT];
    const at = (block & SEG_MASK) * 8;
    out.set(this.arena.u8[block >>> SEG_SHIFT], view, at + 4, view.getInt32(at, true));
    return true;
  }

  /** An empty text removes the attributes, unless it comes with a new element (as in Redis). */
  setAttributes(id: number, text: Slice, isNew = false): void {
    const { arena } = this;
    if (text.len === 0 && !isNew) return this.clearAttributes(id);
    const block = this.reserveAttributes(id, 4 + text.len);
    const view = arena.view[block >>> SEG_SHIFT];
    const at = (block & SEG_MASK) * 8;
    view.setInt32(at, text.len, true);
    copyBytes(arena.u8[block >>> SEG_SHIFT], view, at + 4, text.u8, text.view, text.off, text.len);
  }

  /**
   * Returns a list that starts with the `count` nearest accepted elements. The set is scanned if that is no slower than
   * a search of this width. `effort` limits the steps of a filtered search, or is 0 for the default.
   */
  nearest(values: Float32Array, count: number, width: number, accepts: Accepts | null, effort: number): Neighbors {
    this.store.write(QUERY, values);
    this.store.setTarget(QUERY);
    if (this.count <= Math.min(effort || Infinity, Math.max(ALWAYS_SCANNED, width * EXPANSION_COST)))
      return this.scan(count, accepts);
    const found = this.graph.search(width, count, accepts, effort || count * EFFORT_PER_RESULT);
    // A graph from a file may be disconnected.
    return found.count < count && accepts === null ? this.scan(count, null) : found;
  }

  /** Returns true when nothing is left. The set cannot be used after the first call. */
  freeSome(budget: number): boolean {
    const { graph } = this;
    for (let id = Math.max(0, graph.count - budget); id < graph.count && this.attributeCount > 0; id++)
      this.clearAttributes(id);
    if (!graph.freeSome(budget)) return false;
    this.store.truncate(0);
    this.projection?.truncate(0);
    if (!this.names.freeSome(this.directory, budget)) return false;
    this.arena.used -= HANDLE_BYTES;
    return true;
  }

  private scan(count: number, accepts: Accepts | null): Neighbors {
    const { batch, found } = this.store.memory.workspace;
    found.clear();
    let bound = Infinity;
    for (let next = 0; next < this.count; ) {
      for (batch.clear(); batch.count < BATCH && next < this.count; next++) batch.append(next, 0);
      this.store.measure(batch);
      const { ids, distances } = batch;
      for (let i = 0; i < batch.count; i++)
        if (distances[i] < bound && (accepts === null || accepts(ids[i])))
          bound = found.offer(ids[i], distances[i], count);
    }
    return found.sortOffers();
  }

  /** Returns a block to overwrite, which is the present one if its size fits. */
  private reserveAttributes(id: number, bytes: number): number {
    const { arena, store } = this;
    this.graph.guard?.willChange(id);
    const old = store.word(id, ATTRIBUTES);
    if (old !== 0 && arena.fits(old, bytes)) return old;
    const block = arena.alloc(bytes);
    this.clearAttributes(id);
    store.setWord(id, ATTRIBUTES, block);
    this.arenaBytes += arena.capacity(block);
    this.attributeCount++;
    return block;
  }

  private clearAttributes(id: number): void {
    this.graph.guard?.willChange(id);
    const block = this.store.word(id, ATTRIBUTES);
    if (block === 0) return;
    this.arenaBytes -= this.arena.capacity(block);
    this.arena.free(block);
    this.store.setWord(id, ATTRIBUTES, 0);
    this.attributeCount--;
  }
}
