/**
 * A pool of I/O buffers in power-of-two sizes.
 *
 *   take(100,000) ──▶ a view of a 128 KiB buffer, reused if one is free ──▶ release
 *
 * Allocating a few megabytes of buffers triggers a full garbage collection in V8. With 100 KB values, that took more
 * than half of a node's CPU time. A buffer that is never released is simply garbage collected.
 */

/** Larger buffers are allocated with their exact size and are not pooled. */
const MAX_POOLED_BYTES = 4 << 20;
const MAX_TOTAL_BYTES = 16 << 20;

export class BufferPool {
  /** The free buffers, by their size. */
  private readonly free = new Map<number, ArrayBufferLike[]>();
  private bytes = 0;

  /** Returns an uninitialised buffer. */
  take(length: number): Buffer {
    if (length > MAX_POOLED_BYTES) return Buffer.allocUnsafeSlow(length);
    const size = 1 << (32 - Math.clz32(length - 1));
    const spare = this.free.get(size)?.pop();
    if (spare !== undefined) this.bytes -= size;
    return Buffer.from(spare ?? Buffer.allocUnsafeSlow(size).buffer, 0, length);
  }

  /**
   * Returns a buffer to the pool. If the pool is full, it is emptied first, because the sizes that have accumulated in
   * it are evidently not being requested.
   */
  release({ buffer }: Buffer): void {
    const size = buffer.byteLength;
    if (size > MAX_POOLED_BYTES) return;
    if (this.bytes + size > MAX_TOTAL_BYTES) {
      this.free.clear();
      this.bytes = 0;
    }
    this.bytes += size;
    const sameSize = this.free.get(size);
    if (sameSize === undefined) this.free.set(size, [buffer]);
    else sameSize.push(buffer);
  }
}
