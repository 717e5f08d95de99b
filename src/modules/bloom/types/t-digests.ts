/**
 * The storage of t-digests. centroids.ts has the arithmetic.
 *
 *   block 0   │ merged centroids, sorted │ unmerged centroids, in order of arrival │      each: mean f64, weight f64
 *
 * New observations are appended. They are merged when the digest reaches its capacity, and before any query. The block
 * grows with the number of centroids, so a high compression costs no memory until it is used.
 *
 * Variables: `r` is the address of the record.
 */
import type { Arena } from '../../../keyspace/arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  readNumbers,
} from '../../../keyspace/types/modules/module-type.js';
import { BLOCK_FIELDS, Sketches } from './sketches.js';
import { type Centroids, compress } from './centroids.js';

/** The fields of the head. */
export const COMPRESSION = 0;
export const MIN = 1;
export const MAX = 2;
export const MERGED_NODES = 3;
export const UNMERGED_NODES = 4;
export const COMPRESSIONS = 5;
export const MERGED_WEIGHT = 6;
export const UNMERGED_WEIGHT = 7;

export const NODE_BYTES = 16;
const INITIAL_NODES = 4;
/** Saving a digest holds a field for each centroid on the JavaScript heap. */
export const MAX_COMPRESSION = 100_000;

/** The number of centroids that a digest may hold. */
export function capacityOf(compression: number): number {
  return 6 * compression + 10;
}

export class TDigests extends Sketches {
  constructor(arena: Arena) {
    super(arena, UNMERGED_WEIGHT + 1, BLOCK_FIELDS);
  }

  create(r: number, compression: number): void {
    this.createHead(r, [compression]);
    this.addBlock(r, INITIAL_NODES * NODE_BYTES);
    this.reset(r, compression);
  }

  /** Removes all observations. */
  reset(r: number, compression: number): void {
    this.set(r, COMPRESSION, compression);
    this.set(r, MIN, Number.MAX_VALUE);
    this.set(r, MAX, -Number.MAX_VALUE);
    for (let field = MERGED_NODES; field <= UNMERGED_WEIGHT; field++) this.set(r, field, 0);
  }

  weight(r: number): number {
    return this.get(r, MERGED_WEIGHT) + this.get(r, UNMERGED_WEIGHT);
  }

  nodeCount(r: number): number {
    return this.get(r, MERGED_NODES) + this.get(r, UNMERGED_NODES);
  }

  /** Makes room for `count` more centroids, so that adding them cannot fail half-way. */
  reserve(r: number, count: number): void {
    this.growTo(r, Math.min(this.nodeCount(r) + count, capacityOf(this.get(r, COMPRESSION))));
  }

  private growTo(r: number, nodes: number): void {
    const length = this.blockLength(r, 0);
    if (nodes * NODE_BYTES > length) this.growBlock(r, 0, Math.max(nodes * NODE_BYTES, 2 * length));
  }

  add(r: number, mean: number, weight: number): void {
    if (this.nodeCount(r) >= capacityOf(this.get(r, COMPRESSION)) - 1) this.merge(r);
    this.setNode(r, this.nodeCount(r), mean, weight);
    this.increase(r, UNMERGED_NODES, 1);
    this.increase(r, UNMERGED_WEIGHT, weight);
    this.set(r, MIN, Math.min(this.get(r, MIN), mean));
    this.set(r, MAX, Math.max(this.get(r, MAX), mean));
  }

  /** Replaces the digest by the union of the sources, which may include the digest itself. */
  combine(r: number, sources: readonly number[], compression: number): void {
    const own = sources.includes(r) ? this.centroids(r).nodes.slice() : null;
    this.reset(r, compression);
    for (const source of sources) {
      this.merge(r);
      const nodes = source === r && own !== null ? own : this.centroids(source).nodes;
      for (let at = 0; at < nodes.length; at += 2) this.add(r, nodes[at], nodes[at + 1]);
    }
  }

  private setNode(r: number, i: number, mean: number, weight: number): void {
    this.growTo(r, i + 1);
    const address = this.address(r, 0);
    const doubles = this.arena.f64[address >>> SEG_SHIFT];
    doubles[(address & SEG_MASK) + 2 * i] = mean;
    doubles[(address & SEG_MASK) + 2 * i + 1] = weight;
  }

  private nodes(r: number): Float64Array {
    const address = this.address(r, 0);
    const from = address & SEG_MASK;
    return this.arena.f64[address >>> SEG_SHIFT].subarray(from, from + 2 * this.nodeCount(r));
  }

  /** Returns the centroids as they are after merging, without changing the digest. */
  private mergedNodes(r: number): Float64Array {
    if (this.get(r, UNMERGED_NODES) === 0) return this.nodes(r);
    return compress(this.nodes(r), this.weight(r), this.get(r, COMPRESSION));
  }

  /** Merges the new observations. */
  merge(r: number): void {
    if (this.get(r, UNMERGED_NODES) === 0) return;
    const merged = this.mergedNodes(r);
    this.nodes(r).set(merged);
    this.set(r, MERGED_NODES, merged.length / 2);
    this.set(r, MERGED_WEIGHT, this.weight(r));
    this.set(r, UNMERGED_NODES, 0);
    this.set(r, UNMERGED_WEIGHT, 0);
    this.increase(r, COMPRESSIONS, 1);
  }

  /** Returns the digest for queries. Reading `nodes` merges the new observations. Valid until the next write. */
  centroids(r: number): Centroids {
    const merged = (): Float64Array => {
      this.merge(r);
      return this.nodes(r);
    };
    return {
      get nodes() {
        return merged();
      },
      weight: this.weight(r),
      min: this.get(r, MIN),
      max: this.get(r, MAX),
    };
  }

  save(r: number, out: ModuleOutput): void {
    const nodes = this.mergedNodes(r);
    for (const field of [COMPRESSION, MIN, MAX]) out.double(this.get(r, field));
    const compressions = this.get(r, COMPRESSIONS) + Math.min(1, this.get(r, UNMERGED_NODES));
    for (const n of [capacityOf(this.get(r, COMPRESSION)), nodes.length / 2, 0, compressions]) out.unsigned(n);
    out.double(this.weight(r));
    out.double(0);
    for (let at = 0; at < nodes.length; at += 2) out.double(nodes[at]);
    for (let at = 1; at < nodes.length; at += 2) out.double(nodes[at]);
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const { UNSIGNED, DOUBLE } = FIELD;
    const [compression, min, max] = yield* readNumbers(input, DOUBLE, DOUBLE, DOUBLE);
    const [capacity, count, unmerged, compressions] = yield* readNumbers(input, UNSIGNED, UNSIGNED, UNSIGNED, UNSIGNED);
    const [weight] = yield* readNumbers(input, DOUBLE, DOUBLE);
    if (compression > MAX_COMPRESSION) return input.exceeds('the compression', MAX_COMPRESSION);
    if (weight > Number.MAX_SAFE_INTEGER) return input.exceeds('the number of observations', Number.MAX_SAFE_INTEGER);
    const hasValidSize = Number.isInteger(compression) && compression > 0;
    if (!hasValidSize || capacity !== capacityOf(compression) || count >= capacity) return false;
    if (!Number.isFinite(min) || !Number.isFinite(max) || !Number.isSafeInteger(compressions)) return false;
    this.createHead(r, [compression, min, max, count, 0, compressions, weight, 0]);
    this.addBlock(r, INITIAL_NODES * NODE_BYTES);
    for (let i = 0; i < count; i++) {
      yield DOUBLE;
      if (!Number.isFinite(input.number)) return input.exceeds('the mean of a centroid', Number.MAX_VALUE);
      this.setNode(r, i, input.number, 0);
    }
    const nodes = this.nodes(r);
    let sum = 0;
    for (let i = 0; i < count; i++) {
      yield DOUBLE;
      if (!Number.isSafeInteger(input.number) || input.number < 1) return false;
      sum += nodes[2 * i + 1] = input.number;
    }
    // RedisBloom leaves the only observation of a digest out of its dump. That observation is also the minimum.
    if (count === 0 && unmerged === 1) this.add(r, min, 1);
    return sum === weight && unmerged <= (count === 0 ? 1 : 0);
  }
}
