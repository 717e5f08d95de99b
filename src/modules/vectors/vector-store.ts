/**
 * An array of vectors that can be compared with a target. A subclass turns the kernel's sums into distances.
 *
 *   record    │ header (16 bytes, for the subclass) │ elements, padded with zeros to a multiple of 16 bytes │
 *   scratch   │ batch │ query record │ widened target │ the same two for a second store │
 *
 * The query and the target are in the segment's scratch space, so they last only until another store is used.
 *
 * HOT path (benchmark: `--parts vectors`).
 */
import { compileKernel, ELEMENTS, type ElementType, type Operation } from './kernels.js';
import { Records, SCRATCH_BYTES, type VectorMemory } from './memory.js';
import type { Neighbors } from './workspace.js';

/** The id of the vector that is searched for. */
export const QUERY = -1;
/** Stands for a distance that is not a number, such as the cosine distance of a zero vector. It sorts last. */
export const UNDEFINED_DISTANCE = Number.MAX_VALUE;
export const HEADER_BYTES = 16;
export const BATCH = 128;
const BATCH_BYTES = BATCH * 8;
/** A little more than 256 KiB, the size of the largest vector. */
const SLOT_BYTES = (SCRATCH_BYTES - BATCH_BYTES) / 4;

export abstract class VectorStore extends Records {
  protected target = QUERY;
  /** False while distances are measured to choose links, which an IP index does not do by the product. */
  protected isQuery = true;
  private readonly code: WebAssembly.Module;
  private readonly scratch: number;

  /** Two stores can be used at the same time if one of them is `isSecond`. */
  constructor(
    memory: VectorMemory,
    type: ElementType,
    readonly dimension: number,
    operation: Operation,
    isSecond = false,
  ) {
    super(memory, HEADER_BYTES + Math.ceil((dimension * ELEMENTS[type].bits) / 128) * 16);
    this.code = compileKernel(type, operation);
    this.scratch = BATCH_BYTES + (isSecond ? 2 * SLOT_BYTES : 0);
  }

  /** Sets the distance from the target for each vector of the list. */
  abstract measure(list: Neighbors): void;

  setTarget(id: number, isQuery = id === QUERY): void {
    this.target = id;
    this.isQuery = isQuery;
    this.segment
      .kernel(this.code)
      .widen(this.header(id) + HEADER_BYTES, this.stride - HEADER_BYTES, this.scratch + SLOT_BYTES);
  }

  distanceTo(id: number): number {
    const single = this.memory.workspace.single.clear();
    single.append(id, 0);
    this.measure(single);
    return single.distances[0];
  }

  areEqual(a: number, b: number): boolean {
    const { i32 } = this.segment;
    const first = this.header(a) >>> 2;
    const second = this.header(b) >>> 2;
    for (let i = HEADER_BYTES / 4; i < this.stride / 4; i++) if (i32[first + i] !== i32[second + i]) return false;
    return true;
  }

  /** The address of a record, which may be the query. */
  header(id: number): number {
    return id === QUERY ? this.scratch : this.address(id);
  }

  /** Zeroes the elements of a record and returns their address. */
  protected clearElements(id: number): number {
    const header = this.header(id);
    this.segment.u8.fill(0, header + HEADER_BYTES, header + this.stride);
    return header + HEADER_BYTES;
  }

  /** Stores the kernel's sums as the distances of the list. */
  protected compare({ ids, distances, count }: Neighbors): void {
    const { i32, f64 } = this.segment;
    const kernel = this.segment.kernel(this.code);
    const { base, stride, scratch } = this;
    for (let from = 0; from < count; from += BATCH) {
      const n = Math.min(BATCH, count - from);
      for (let i = 0; i < n; i++) {
        const id = ids[from + i];
        const header = id === QUERY ? scratch : (base + Math.imul(id, stride)) | 0;
        i32[2 * i] = header + HEADER_BYTES;
      }
      kernel.compare(scratch + SLOT_BYTES, stride - HEADER_BYTES, n * 8);
      for (let i = 0; i < n; i++) distances[from + i] = f64[i];
    }
  }
}
