/**
 * The source of the arena's segments, and the place where they wait for the next use.
 *
 *   system ──▶ resting ──▶ in use        whole segments: fresh pages are dear, a database that is emptied is often
 *     │                                  filled again; those not needed return to the system
 *     ├──────▶ reserve                   one more: a command that has begun can end when the system gives nothing
 *     └──────▶ promised                  a long one that a command has asked for and is about to take
 *
 * An ArrayBuffer is reserved and costs nothing until it is touched. Whether there is memory, only trying can tell.
 *
 * Bytes outside the heap, because Maps of strings reach half of redis-server's throughput with long tails, and take
 * twice the memory. V8 knows of them all the same: it collects for each 64 MiB reserved, 6 to 9 ms. SharedArrayBuffers
 * are not counted, but copying from and to them takes twice as long. Memory that has rested goes back in one go: 300
 * MB keep a thread of the system busy for 20 ms.
 */

export const SEG_BYTES = 1 << 24;

/** Thrown where there is no memory for a command, before anything is changed. */
export class OutOfMemoryError extends Error {}

export const NO_MEMORY = 'the system gives no more memory';
export const NO_ADDRESSES = 'one server has addresses for 32 GiB of keys, and they are used up';

/** Promised memory may be longer than the memory needed in the end, up to this factor. */
const MAY_BE_LONGER = 1.25;

export class SegmentPool {
  /** Asked before the system is. */
  mayTake: (bytes: number) => boolean = () => true;
  private readonly resting: ArrayBufferLike[] = [];
  private unwanted = 0; // how many of them rested at all times since the last look
  private reserve: ArrayBufferLike | null = null;
  private promised: ArrayBufferLike | null = null;

  /** Bytes of all memory that is not in use. */
  get heldBytes(): number {
    const beside = (this.reserve?.byteLength ?? 0) + (this.promised?.byteLength ?? 0);
    return this.resting.length * SEG_BYTES + beside;
  }

  get hasSome(): boolean {
    return this.resting.length > 0;
  }

  /** Memory of a segment; null where even the reserve is used up. */
  whole(): ArrayBufferLike | null {
    let memory = this.wake() ?? this.ask(SEG_BYTES);
    if (memory === null && this.promised !== null) {
      this.promised = null; // it was meant for this
      memory = this.ask(SEG_BYTES);
    }
    if (memory !== null) return memory;
    memory = this.reserve;
    this.reserve = null;
    return memory;
  }

  /** Memory for a long segment; null where there is none. */
  long(bytes: number): ArrayBufferLike | null {
    const { promised } = this;
    this.promised = null;
    if (promised !== null && promised.byteLength >= bytes && promised.byteLength < bytes * MAY_BE_LONGER)
      return promised;
    return this.ask(bytes);
  }

  /** Fills the reserve if need be; false where the system gives no memory for it. */
  hasReserve(): boolean {
    this.reserve ??= this.wake() ?? this.ask(SEG_BYTES);
    return this.reserve !== null;
  }

  /** Whether there is memory of this length. It is kept for the next call of `long`, until the next `tidy`. */
  promises(bytes: number): boolean {
    if (this.promised === null || this.promised.byteLength < bytes) this.promised = this.ask(bytes);
    return this.promised !== null;
  }

  /** Keeps a whole segment for its next use. */
  rest(memory: ArrayBufferLike): void {
    if (memory.byteLength === SEG_BYTES) this.resting.push(memory);
  }

  /** Takes memory full of zeros from the system; null where it gives none. */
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

  /** Gives back memory that has rested since the last call; for a server that holds little, the reserve as well. */
  tidy(holdsLittle: boolean): void {
    this.resting.splice(0, this.unwanted);
    this.unwanted = this.resting.length;
    this.promised = null;
    if (holdsLittle) this.reserve = null;
  }

  /** Gives back all memory that rests. */
  purge(holdsLittle: boolean): void {
    this.unwanted = this.resting.length;
    this.tidy(holdsLittle);
  }
}
