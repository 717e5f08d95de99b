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
 * Data is stored outside the heap because Maps of strings reach only half of redis-server's throughput, with high tail
 * latency and twice the memory. V8 still counts ArrayBuffers and runs a 6 to 9 ms collection for every 64 MiB reserved.
 * SharedArrayBuffers are not counted, but copying to and from them takes twice as long. Idle memory is released all at
 * once; 300 MB occupy an OS thread for 20 ms.
 */

export const SEG_BYTES = 1 << 24;

/** Thrown when there is not enough memory for a command, before anything has changed. */
export class OutOfMemoryError extends Error {}

export const NO_MEMORY = 'the operating system refused to allocate more memory';
export const NO_ADDRESSES = 'the limit of 32 GiB of data per server is reached';

/** A preallocated block is used if it exceeds the requested size by less than this factor. */
const MAY_BE_LONGER = 1.25;

export class SegmentPool {
  /** Checked before each allocation from the OS. */
  mayTake: (bytes: number) => boolean = () => true;
  private readonly resting: ArrayBufferLike[] = [];
  private unwanted = 0; // the segments that have been idle since the last `trim`
  private reserve: ArrayBufferLike | null = null;
  private promised: ArrayBufferLike | null = null;

  /** The bytes that the pool holds and the arena does not use. */
  get heldBytes(): number {
    const beside = (this.reserve?.byteLength ?? 0) + (this.promised?.byteLength ?? 0);
    return this.resting.length * SEG_BYTES + beside;
  }

  get hasSome(): boolean {
    return this.resting.length > 0;
  }

  /** Returns a segment of the standard size, using the reserve as a last resort. Returns null if that is gone too. */
  whole(): ArrayBufferLike | null {
    let memory = this.wake() ?? this.ask(SEG_BYTES);
    if (memory === null && this.promised !== null) {
      this.promised = null; // release it and retry: it was set aside for this command
      memory = this.ask(SEG_BYTES);
    }
    if (memory !== null) return memory;
    memory = this.reserve;
    this.reserve = null;
    return memory;
  }

  /** Returns a segment for one large block, or null if there is no memory. */
  long(bytes: number): ArrayBufferLike | null {
    const { promised } = this;
    this.promised = null;
    if (promised !== null && promised.byteLength >= bytes && promised.byteLength < bytes * MAY_BE_LONGER)
      return promised;
    return this.ask(bytes);
  }

  /** Refills the reserve if necessary. Returns false if the OS refuses the memory. */
  hasReserve(): boolean {
    this.reserve ??= this.wake() ?? this.ask(SEG_BYTES);
    return this.reserve !== null;
  }

  /** Sets aside `bytes` for the next `takeLarge`, until the next `trim`. Returns false if the OS refuses the memory. */
  promises(bytes: number): boolean {
    if (this.promised === null || this.promised.byteLength < bytes) this.promised = this.ask(bytes);
    return this.promised !== null;
  }

  /** Takes back a segment. Only segments of the standard size are kept for reuse. */
  rest(memory: ArrayBufferLike): void {
    if (memory.byteLength === SEG_BYTES) this.resting.push(memory);
  }

  /** Allocates zeroed memory from the OS. Returns null on failure. */
  ask(bytes: number): ArrayBuffer | null {
    if (!this.mayTake(bytes)) return null;
    try {
      return new ArrayBuffer(bytes);
    } catch {
      return null;
    }
  }

  private wake(): ArrayBufferLike | null {
    const memory = this.resting.pop() ?? null;
    this.unwanted = Math.min(this.unwanted, this.resting.length);
    return memory;
  }

  /** Releases the segments that have been idle since the last call, and the reserve if the arena is nearly empty. */
  tidy(holdsLittle: boolean): void {
    this.resting.splice(0, this.unwanted);
    this.unwanted = this.resting.length;
    this.promised = null;
    if (holdsLittle) this.reserve = null;
  }

  /** Releases all idle segments. */
  purge(holdsLittle: boolean): void {
    this.unwanted = this.resting.length;
    this.tidy(holdsLittle);
  }
}
