/**
 * An 8-bit copy of long FLOAT32 vectors. Comparisons are limited by memory bandwidth, and the copy needs a quarter.
 *
 *   header   │ squared length f64 │ scale f32 │ error f32 │      the error is the distance from the exact vector
 *
 * The copy never changes an answer's distances or a scan's results. The errors give a lower bound on the true distance,
 * and every vector that could be among the results is measured exactly. Vectors that are too close to the target for
 * 8 bits to tell them apart are also measured exactly, so a graph works on data that quantizes badly.
 *
 * HOT path (benchmark: `--parts vectors`).
 */
import { HEADER_BYTES, QUERY, VectorStore } from '../../vectors/vector-store.js';
import type { Neighbors } from '../../vectors/workspace.js';
import { type ExactStore, linkDistance } from './exact-store.js';
import type { VectorOptions } from './options.js';

const SCALE = 2;
const ERROR = 3;
/** An estimate is used if the vectors are this many times farther apart than their errors. */
const MIN_SEPARATION = 4;
/** Beyond this magnitude or its inverse, the exact kernel can overflow or underflow, and an estimate would not. */
const MAX_MAGNITUDE = 1e15;
/** The share of the comparisons while linking that may need exact vectors, and about how many are remembered. */
const MAX_UNRESOLVED = 0.1;
const REMEMBERED = 1 << 20;

export function isWorthQuantizing({ type, dimension }: VectorOptions): boolean {
  return type === 'FLOAT32' && dimension >= 64;
}

export class QuantizedStore extends VectorStore {
  private isExactTargetSet = false;
  /** The recent comparisons while linking, and those of them that 8 bits could not decide. */
  private compared = 0;
  private unresolved = 0;
  private readonly isProduct: boolean;
  /** The cosine distance of unit vectors is half their squared distance. */
  private readonly factor: number;
  /** Bounds the relative rounding error of the exact kernel, which adds `dimension / 16` terms in each lane. */
  private readonly rounding: number;

  constructor(private readonly exact: ExactStore) {
    super(exact.memory, 'INT8', exact.dimension, 'dot', true);
    this.isProduct = exact.options.metric === 'IP';
    this.factor = exact.options.metric === 'COSINE' ? 0.5 : 1;
    this.rounding = (exact.dimension / 16 + 16) * 2 ** -23;
  }

  /** Copies the vector with this id from the exact store. */
  write(id: number): void {
    const { dimension } = this;
    const { i8, f32, f64 } = this.segment;
    const source = this.exact.segment.f32;
    const from = (this.exact.header(id) + HEADER_BYTES) >>> 2;
    const to = this.clearElements(id);
    let largest = 0;
    for (let i = 0; i < dimension; i++) if (Math.abs(source[from + i]) > largest) largest = Math.abs(source[from + i]);
    const scale = Math.fround(largest / 127);
    const inverse = 1 / scale;
    let squares = 0;
    let error = 0;
    for (let i = 0; i < dimension; i++) {
      const code = ((source[from + i] * inverse + 128.5) | 0) - 128;
      const difference = source[from + i] - code * scale;
      i8[to + i] = code;
      squares += code * code;
      error += difference * difference;
    }
    const header = this.header(id) >>> 2;
    f64[header >>> 1] = squares * scale * scale;
    f32[header + SCALE] = scale;
    f32[header + ERROR] = largest < MAX_MAGNITUDE && largest > 1 / MAX_MAGNITUDE ? Math.sqrt(error) : NaN;
  }

  override setTarget(id: number, isQuery = id === QUERY): void {
    super.setTarget(id, isQuery);
    this.isExactTargetSet = false;
  }

  override areEqual(a: number, b: number): boolean {
    return this.exact.areEqual(a, b);
  }

  measure(list: Neighbors): void {
    // A distant query passes the test of separation, but cannot rank vectors that differ by less than their errors.
    if (this.isQuery && this.unresolved > this.compared * MAX_UNRESOLVED) return this.withExactTarget().measure(list);
    this.compare(list);
    const { ids, distances, count } = list;
    const { f32, f64 } = this.segment;
    const { isProduct, factor, base, stride } = this;
    const target = this.header(this.target) >>> 2;
    const squares = f64[target >>> 1];
    const scale = f32[target + SCALE];
    const error = f32[target + ERROR];
    let unresolved = 0;
    for (let i = 0; i < count; i++) {
      const header = (base + Math.imul(ids[i], stride)) >>> 2;
      const product = distances[i] * scale * f32[header + SCALE];
      const squaredDistance = squares + f64[header >>> 1] - 2 * product;
      const separation = MIN_SEPARATION * (error + f32[header + ERROR]);
      if (!(squaredDistance > separation * separation)) {
        distances[i] = this.exactDistanceTo(ids[i]);
        unresolved++;
      } else if (!isProduct) distances[i] = squaredDistance * factor;
      else if (this.isQuery) distances[i] = 1 - product;
      else distances[i] = linkDistance(squaredDistance, squares, f64[header >>> 1]);
    }
    if (this.isQuery) return;
    const shift = +(this.compared > REMEMBERED);
    this.compared = (this.compared >> shift) + count;
    this.unresolved = (this.unresolved >> shift) + unresolved;
  }

  /** Whether the exact distance of a vector, which `measure` has estimated, is certainly above `bound`. */
  isBeyond(id: number, estimate: number, bound: number): boolean {
    const { f32, f64 } = this.segment;
    const a = this.address(id) >>> 2;
    const b = this.header(this.target) >>> 2;
    const error = f32[a + ERROR] + f32[b + ERROR];
    if (!this.isProduct)
      return estimate - 2 * error * Math.sqrt(estimate * this.factor) - this.rounding * (1 + estimate) > bound;
    const lengthA = Math.sqrt(f64[a >>> 1]) + f32[a + ERROR];
    const lengthB = Math.sqrt(f64[b >>> 1]) + f32[b + ERROR];
    return (
      estimate - f32[a + ERROR] * lengthB - f32[b + ERROR] * lengthA - this.rounding * (1 + lengthA * lengthB) > bound
    );
  }

  exactDistanceTo(id: number): number {
    return this.withExactTarget().distanceTo(id);
  }

  private withExactTarget(): ExactStore {
    if (!this.isExactTargetSet) this.exact.setTarget(this.target, this.isQuery);
    this.isExactTargetSet = true;
    return this.exact;
  }
}
