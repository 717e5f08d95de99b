/**
 * Growable arrays of fixed-size records in WebAssembly memory, which is the only memory that the kernels can read.
 *
 *   shared segment   │ scratch │ array │ (freed) │ array │ array │ unused …
 *   own segment      │ scratch │ one large array, which grows in place …
 *
 * A WebAssembly memory reserves gigabytes of address space and never shrinks. Small arrays therefore share segments,
 * and memory is returned by moving arrays out of a sparse segment and dropping it. Records refer to each other by
 * index, so a move is a plain copy. An address or view is valid until any array of the server changes its length.
 *
 * The records count in the arena's `used`, and so in `used_memory`.
 */
import type { Arena } from '../../keyspace/arena.js';
import { LimitError, MissingFeatureError, NO_MEMORY, OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import type { Kernel } from './kernels.js';
import { Workspace } from './workspace.js';

const PAGE_BYTES = 1 << 16;
/** Laid out by vector-store.ts. Pages that are never touched cost nothing. */
export const SCRATCH_BYTES = 17 * PAGE_BYTES;
/** V8 collects garbage for every 64 MiB that are reserved, so a small index must not reserve much. */
const FIRST_SHARED_BYTES = 1 << 19;
const SHARED_BYTES = 8 << 20;
const MAX_SHARED_ARRAY_BYTES = 2 << 20;
/**
 * A few arrays get their own segment early, and with room to spare. They then leave no large copies behind, and rarely
 * grow their memory. Growing detaches a buffer, after which V8 checks every access to any typed array of the process.
 * That makes a graph search a tenth slower.
 */
const SPARE_SEGMENTS = 8;
const MIN_SPARE_ARRAY_BYTES = 1 << 18;
const SPARE_BYTES = 48 << 20;
const MIN_TRIPLED_BYTES = 1024;
const MAX_ARRAY_BYTES = 2 ** 32 - SCRATCH_BYTES - PAGE_BYTES;
const NO_ADDRESS_SPACE = 'Vectors need a WebAssembly memory, which reserves 10 GiB of address space. Check ulimit -v';
const TOO_LARGE = 'the limit of 4 GiB of vectors per index or vector set is reached';

export class Segment {
  u8!: Uint8Array;
  i8!: Int8Array;
  i32!: Int32Array;
  f32!: Float32Array;
  f64!: Float64Array;
  readonly arrays = new Set<Records>();
  /** The end of the last array, and the total size of the arrays that are still there. */
  top = SCRATCH_BYTES;
  liveBytes = 0;
  private readonly memory: WebAssembly.Memory;
  private readonly kernels = new Map<WebAssembly.Module, Kernel>();
  private lastCode: WebAssembly.Module | null = null;
  private lastKernel: Kernel | null = null;

  constructor(
    bytes: number,
    readonly isShared: boolean,
  ) {
    try {
      this.memory = new WebAssembly.Memory({ initial: Math.ceil((SCRATCH_BYTES + bytes) / PAGE_BYTES) });
    } catch (error) {
      throw new MissingFeatureError(NO_ADDRESS_SPACE, error);
    }
    this.createViews();
  }

  growTo(bytes: number): void {
    const missingBytes = SCRATCH_BYTES + bytes - this.u8.length;
    if (missingBytes <= 0) return;
    this.memory.grow(Math.ceil(missingBytes / PAGE_BYTES));
    this.createViews();
  }

  kernel(code: WebAssembly.Module): Kernel {
    if (code === this.lastCode) return this.lastKernel!;
    let kernel = this.kernels.get(code);
    if (kernel === undefined) {
      const { widen, compare } = new WebAssembly.Instance(code, { env: { memory: this.memory } }).exports;
      kernel = { widen, compare } as Kernel;
      this.kernels.set(code, kernel);
    }
    this.lastCode = code;
    return (this.lastKernel = kernel);
  }

  private createViews(): void {
    const { buffer } = this.memory;
    this.u8 = new Uint8Array(buffer);
    this.i8 = new Int8Array(buffer);
    this.i32 = new Int32Array(buffer);
    this.f32 = new Float32Array(buffer);
    this.f64 = new Float64Array(buffer);
  }
}

let hasAddressSpace = false;

/** Throws `MissingFeatureError` if this process cannot create a segment. Only a success is remembered. */
export function checkAddressSpace(): void {
  if (!hasAddressSpace) new Segment(0, false);
  hasAddressSpace = true;
}

const memories = new WeakMap<Arena, VectorMemory>();
const pools = new WeakMap<object, Segments>();

/** The arrays that are charged to one arena. */
export class VectorMemory {
  /** True after a reset of the arena. Nothing that was allocated before may be used or freed. */
  isReset = false;
  readonly segments: Segments;
  readonly workspace: Workspace;

  private constructor(
    readonly arena: Arena,
    owner: object,
  ) {
    this.segments = pools.get(owner) ?? new Segments();
    this.workspace = this.segments.workspace;
    memories.set(arena, this);
    if (owner !== arena) pools.set(owner, this.segments);
    arena.resetListeners.push(() => {
      this.isReset = true;
      memories.delete(arena);
    });
  }

  /** Arenas with the same owner share their segments, so a reset of one of them does not free its arrays. */
  static of(arena: Arena, owner: object = arena): VectorMemory {
    return memories.get(arena) ?? new VectorMemory(arena, owner);
  }
}

/** Decides in which segment each array lies. */
class Segments {
  readonly workspace = new Workspace();
  private current: Segment | null = null;
  private ownSegmentCount = 0;

  /** Changes the room of an array and keeps its records. Returns false if the OS refuses the memory. */
  resize(array: Records, bytes: number): boolean {
    const { current } = this;
    const { segment, room } = array;
    if (!this.tryMove(array, Math.ceil(bytes / 16) * 16)) return false;
    if (room > 0) this.dropIfSparse(segment);
    if (current !== null && current !== this.current) this.dropIfSparse(current);
    return true;
  }

  private tryMove(array: Records, bytes: number): boolean {
    const { arena } = array.memory;
    if (bytes > array.room && !arena.pool.canAllocate(bytes - array.room)) return false;
    try {
      if (array.hasOwnSegment && bytes > array.room) array.segment.growTo(bytes);
      else this.move(array, bytes);
    } catch (error) {
      // Only growth is reported. An array that cannot move to less room stays where it is.
      if (error instanceof RangeError || (error instanceof MissingFeatureError && bytes <= array.room)) return false;
      throw error;
    }
    arena.reserved += bytes - array.room;
    array.room = bytes;
    return true;
  }

  private move(array: Records, bytes: number): void {
    const { segment: from, base, room } = array;
    const to = bytes === 0 ? null : this.segmentFor(bytes);
    if (room > 0) {
      to?.u8.set(from.u8.subarray(base, base + array.count * array.stride), to.top);
      from.arrays.delete(array);
      from.liveBytes -= room;
      if (!from.isShared) this.ownSegmentCount--;
    }
    array.segment = to!;
    if (to === null) return;
    array.base = to.top | 0;
    to.top += bytes;
    to.liveBytes += bytes;
    to.arrays.add(array);
    if (!to.isShared) this.ownSegmentCount++;
  }

  private segmentFor(bytes: number): Segment {
    if (bytes >= MIN_SPARE_ARRAY_BYTES && this.ownSegmentCount < SPARE_SEGMENTS)
      return new Segment(Math.max(bytes, SPARE_BYTES), false);
    if (bytes > MAX_SHARED_ARRAY_BYTES) return new Segment(bytes, false);
    if (this.current === null || this.current.top + bytes > this.current.u8.length)
      this.current = new Segment(
        this.current === null && bytes <= FIRST_SHARED_BYTES ? FIRST_SHARED_BYTES : SHARED_BYTES,
        true,
      );
    return this.current;
  }

  /** The garbage collector releases a segment that no array refers to. */
  private dropIfSparse(segment: Segment): void {
    const takenBytes = segment.top - SCRATCH_BYTES;
    if (segment.liveBytes * 2 >= takenBytes) return;
    if (segment !== this.current) for (const array of segment.arrays) this.tryMove(array, array.room);
    else if (segment.liveBytes > 0) return;
    else if (takenBytes > SCRATCH_BYTES) this.current = null;
    else segment.top = SCRATCH_BYTES;
  }
}

export class Records {
  /** An array without room has no segment. */
  segment: Segment = null!;
  base = 0;
  room = 0;
  count = 0;

  constructor(
    readonly memory: VectorMemory,
    readonly stride: number,
  ) {}

  get bytes(): number {
    return this.count * this.stride;
  }

  get hasOwnSegment(): boolean {
    return this.room > 0 && !this.segment.isShared;
  }

  address(id: number): number {
    return this.base + id * this.stride;
  }

  word(id: number, index: number): number {
    return this.segment.i32[(this.address(id) >>> 2) + index];
  }

  setWord(id: number, index: number, value: number): void {
    this.segment.i32[(this.address(id) >>> 2) + index] = value;
  }

  /** Makes room for `count` records in all, or throws `OutOfMemoryError`. */
  reserve(count: number): void {
    const needed = count * this.stride;
    if (needed <= this.room) return;
    if (needed > MAX_ARRAY_BYTES) throw new LimitError(TOO_LARGE);
    // Unused room in whole pages is not resident, but the copies that a moving array leaves behind are.
    const factor = this.room >= MIN_TRIPLED_BYTES && !this.hasOwnSegment ? 3 : 1.25;
    const bytes = Math.min(MAX_ARRAY_BYTES, Math.max(needed, this.room * factor));
    if (!this.memory.segments.resize(this, bytes)) throw new OutOfMemoryError(NO_MEMORY);
  }

  /** Appends a zeroed record and returns its index. */
  append(): number {
    this.reserve(this.count + 1);
    const address = this.address(this.count);
    this.segment.u8.fill(0, address, address + this.stride);
    this.memory.arena.used += this.stride;
    return this.count++;
  }

  copy(from: number, to: number): void {
    this.segment.u8.copyWithin(this.address(to), this.address(from), this.address(from + 1));
  }

  /** Keeps the first `count` records. */
  truncate(count: number): void {
    this.memory.arena.used -= (this.count - count) * this.stride;
    this.count = count;
    if (count * this.stride * 4 < this.room) this.memory.segments.resize(this, count * this.stride * 1.25);
  }
}
