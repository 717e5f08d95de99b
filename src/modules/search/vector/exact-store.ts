/**
 * The vectors of a field at full precision.
 *
 *   header   │ squared length f64 │ unused │
 *
 * L2 is the squared distance. IP and COSINE are 1 minus the product or cosine. HOT path.
 */
import { ELEMENTS } from '../../vectors/kernels.js';
import type { VectorMemory } from '../../vectors/memory.js';
import { UNDEFINED_DISTANCE, VectorStore } from '../../vectors/vector-store.js';
import type { Neighbors } from '../../vectors/workspace.js';
import type { VectorOptions } from './options.js';

/** How a distance follows from the kernel's sum. The last two need the lengths of the vectors. */
type Formula = 'squares' | 'product' | 'cosine' | 'expanded squares';

function formulaOf({ type, metric }: VectorOptions): Formula {
  const { bits } = ELEMENTS[type];
  if (metric === 'L2') return bits === 8 ? 'expanded squares' : 'squares';
  // Only the wide types can be normalized without losing precision.
  return metric === 'IP' || bits >= 32 ? 'product' : 'cosine';
}

/**
 * The distance between two stored vectors of an IP index, from their squared distance and squared lengths. By the
 * product, all vectors are nearest to the few longest ones, which have no room for that many links. This distance links
 * vectors of similar direction and length instead, and a query climbs along those links to the long ones.
 */
export function linkDistance(squaredDistance: number, a: number, b: number): number {
  const lengths = Math.sqrt(a) * Math.sqrt(b);
  // A zero vector is as far from the others as their opposites are.
  return lengths === 0 ? 4 * Math.sign(squaredDistance) : squaredDistance / lengths;
}

export class ExactStore extends VectorStore {
  private readonly formula: Formula;

  constructor(
    memory: VectorMemory,
    readonly options: VectorOptions,
  ) {
    super(memory, options.type, options.dimension, formulaOf(options) === 'squares' ? 'squares' : 'dot');
    this.formula = formulaOf(options);
  }

  write(id: number, blob: Uint8Array): void {
    const { u8, f32, f64 } = this.segment;
    const { type, metric } = this.options;
    const at = this.clearElements(id);
    u8.set(blob, at);
    if (this.formula === 'cosine' || this.formula === 'expanded squares' || metric === 'IP') {
      const single = this.memory.workspace.single.clear();
      single.append(id, 0);
      this.setTarget(id);
      this.compare(single);
      f64[this.header(id) >>> 3] = single.distances[0];
    } else if (metric === 'COSINE') this.normalize(type === 'FLOAT32' ? f32 : f64, at);
  }

  /** Only an IP index keeps the lengths of all types. */
  lengthOf(id: number): number {
    return Math.sqrt(this.segment.f64[this.header(id) >>> 3]);
  }

  measure(list: Neighbors): void {
    this.compare(list);
    const { ids, distances, count } = list;
    const isDouble = this.options.type === 'FLOAT64';
    for (let i = 0; i < count; i++) {
      const precise = this.distanceOf(ids[i], distances[i]);
      const distance = isDouble ? precise : Math.fround(precise);
      distances[i] = Number.isFinite(distance) ? distance : UNDEFINED_DISTANCE;
    }
  }

  private distanceOf(id: number, sum: number): number {
    if (this.formula === 'squares') return sum;
    if (this.formula === 'product' && (this.isQuery || this.options.metric !== 'IP')) return 1 - sum;
    const a = this.segment.f64[this.header(id) >>> 3];
    const b = this.segment.f64[this.header(this.target) >>> 3];
    if (this.formula === 'product') return linkDistance(a + b - 2 * sum, a, b);
    return this.formula === 'cosine' ? 1 - sum / Math.sqrt(a * b) : a + b - 2 * sum;
  }

  private normalize(floats: Float32Array | Float64Array, address: number): void {
    const from = (address / floats.BYTES_PER_ELEMENT) | 0;
    const to = from + this.dimension;
    let sum = 0;
    for (let i = from; i < to; i++) sum += floats[i] * floats[i];
    const length = floats.BYTES_PER_ELEMENT === 4 ? Math.fround(Math.sqrt(sum)) : Math.sqrt(sum);
    for (let i = from; i < to; i++) floats[i] /= length;
  }
}
