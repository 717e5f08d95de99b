/**
 * Allocates the arena's segments from the OS and keeps unused ones for reuse.
 *
 *   OS ──▶ idle ──▶ in use     Freed segments are kept for a while, because touching new pages is slow and a flushed
 *    │                         database is often refilled. Segments that stay idle are returned to the OS.
 *    ├───▶ reserve             One extra segment, so that a running command can finish if the OS refuses memory.
 *    └───▶ preallocated        A large block that a command has checked for and is about to use.
 *
 * An ArrayBuffer uses no physical memory until it is touched. The only way to learn whether memory is available is to
 * allocate it.
 *
 * Data is stored outside the JavaScript heap because an implementation based on Maps of strings reaches only half of
 * redis-server's throughput, with high tail latency and twice the memory. V8 still counts ArrayBuffers as external
 * memory and runs a garbage collection of 6 to 9 ms for almost every segment. SharedArrayBuffers are not counted, but
 * copying to and from them takes twice as long. Resizable buffers and WebAssembly memory cause as many collections, and
 * are slower to access.
 *
 * Each segment is allocated alone, in its own buffer. Allocating several at once makes V8 collect synchronously, which
 * stalls for longer. In a shared buffer, one stale view would keep all segments after FLUSHALL.
 *
 * Idle memory is released all at once. Releasing 300 MB keeps an OS thread busy for 20 ms.
 */

export const SEG_BYTES = 1 << 24;

/** Thrown when there is not enough memory for a command, before anything has changed. */
export class OutOfMemoryError extends Error {}

/** A limit other than `maxmemory` is reached. The client gets the message. */
export class LimitError extends OutOfMemoryError {}

/** The JavaScript heap is too small. */
export class HeapFullError extends LimitError {}

/**
 * The runtime or the installation lacks something, such as WebAssembly SIMD or a file. The client gets the message.
 * Like a lack of memory, this refuses a command before its first write, fails a load and stops a replica.
 */
export class MissingFeatureError extends OutOfMemoryError {
  /** `need` says what is missing. `cause` is the runtime's own error. */
  constructor(need: string, cause?: unknown) {
    super(cause === undefined ? need : `${need} (${String((cause as Error).message).split('\n')[0]})`);
  }
}

/** Returns the error's message. For a lack of memory, it follows the prefix `outOfMemory`. */
export function describeShortage(error: OutOfMemoryError, outOfMemory: string): string {
  return error instanceof MissingFeatureError ? error.message : `${outOfMemory}: ${error.message}`;
}

export const NO_MEMORY = 'the operating system refused to allocate more memory';
export const NO_ADDRESSES = 'the limit of 32 GiB of data per server is reached';

/** A preallocated block satisfies a request only if the block is smaller than the requested size times this factor. */
const MAX_OVERSIZE = 1.25;
/** A segment this small is in the C heap, where zeroing would make it resident. The arena needs no zeros. */
const MAX_UNZEROED_BYTES = 128 << 10;

function allocateUnchecked(bytes: number, isZeroed: boolean): ArrayBuffer | null {
  try {
    return isZeroed ? new ArrayBuffer(bytes) : Buffer.allocUnsafeSlow(bytes).buffer;
  } catch {
    return null;
  }
}

export class SegmentPool {
  /** Called before each allocation from the OS. If it returns false, only granted bytes are allocated. */
  canAllocate: (bytes: number) => boolean = () => true;
  private readonly idle: ArrayBufferLike[] = [];
  private unusedCount = 0; // how many segments have been idle since the last `trim`
  private reserve: ArrayBufferLike | null = null;
  private preallocated: ArrayBufferLike | null = null;
  /** What remains of the bytes that `preallocate` has granted. A command may need them as several blocks. */
  private grantedBytes = 0;

  /** The total size in bytes of the idle, reserve and preallocated segments. */
  get heldBytes(): number {
    const setAside = (this.reserve?.byteLength ?? 0) + (this.preallocated?.byteLength ?? 0);
    return this.idle.length * SEG_BYTES + setAside;
  }

  get hasIdle(): boolean {
    return this.idle.length > 0;
  }

  /** Returns a segment of the standard size, or null if the OS refuses it and no reserve or grant is left. */
  takeSegment(): ArrayBufferLike | null {
    let memory = this.takeIdle() ?? this.allocate(SEG_BYTES);
    if (memory === null && this.preallocated !== null) {
      this.preallocated = null; // free the block preallocated for this command, then retry
      memory = this.allocate(SEG_BYTES);
    }
    const isGranted = this.spendGrant(SEG_BYTES / 2); // blocks of an awkward size fill only half of a segment
    if (memory !== null) return memory;
    // The reserve goes first, so that later commands are refused and cannot spend the rest of the grant.
    memory = this.reserve ?? (isGranted ? allocateUnchecked(SEG_BYTES, true) : null);
    this.reserve = null;
    return memory;
  }

  /** Returns a segment for one large block, or null if there is no memory. */
  takeLarge(bytes: number): ArrayBufferLike | null {
    const isGranted = this.spendGrant(bytes);
    const memory = this.takePreallocated(bytes);
    if (memory !== null) return memory;
    return this.canAllocate(bytes) || isGranted ? allocateUnchecked(bytes, bytes > MAX_UNZEROED_BYTES) : null;
  }

  /** A block of the wrong size is dropped, so that a garbage collection in `canAllocate` can free it. */
  private takePreallocated(bytes: number): ArrayBufferLike | null {
    const { preallocated } = this;
    this.preallocated = null;
    const length = preallocated?.byteLength ?? 0;
    return length >= bytes && length < bytes * MAX_OVERSIZE ? preallocated : null;
  }

  /** Returns true if `canAllocate` must not refuse these bytes, because the command would fail half-way. */
  private spendGrant(bytes: number): boolean {
    if (this.grantedBytes < bytes) return false;
    this.grantedBytes -= bytes;
    return true;
  }

  /** Refills the reserve if necessary. Returns false if the OS refuses the memory. */
  ensureReserve(): boolean {
    this.reserve ??= this.takeIdle() ?? this.allocate(SEG_BYTES);
    return this.reserve !== null;
  }

  /**
   * Allocates `bytes` in advance for the next `takeLarge` call. `trim` releases the block if it is still unused.
   * Returns false if the OS refuses the memory.
   */
  preallocate(bytes: number): boolean {
    if (this.preallocated === null || this.preallocated.byteLength < bytes) this.preallocated = this.allocate(bytes);
    if (this.preallocated === null) return false;
    this.grantedBytes = Math.max(this.grantedBytes, bytes + SEG_BYTES); // a small block can take a whole segment
    return true;
  }

  /** Returns a segment to the pool. Only segments of the standard size are kept for reuse. */
  release(memory: ArrayBufferLike): void {
    if (memory.byteLength === SEG_BYTES) this.idle.push(memory);
  }

  /** Allocates memory from the OS. Returns null on failure. */
  allocate(bytes: number): ArrayBuffer | null {
    return this.canAllocate(bytes) ? allocateUnchecked(bytes, true) : null;
  }

  private takeIdle(): ArrayBufferLike | null {
    const memory = this.idle.pop() ?? null;
    this.unusedCount = Math.min(this.unusedCount, this.idle.length);
    return memory;
  }

  /** Releases the segments that have been idle since the last call, and the reserve if the arena is nearly empty. */
  trim(isNearlyEmpty: boolean): void {
    this.idle.splice(0, this.unusedCount);
    this.unusedCount = this.idle.length;
    this.preallocated = null;
    this.grantedBytes = 0;
    if (isNearlyEmpty) this.reserve = null;
  }

  /** Releases all idle segments. */
  purge(isNearlyEmpty: boolean): void {
    this.unusedCount = this.idle.length;
    this.trim(isNearlyEmpty);
  }
}
