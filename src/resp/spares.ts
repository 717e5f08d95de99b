/**
 * A pool of I/O buffers in power-of-two sizes.
 *
 *   take(100,000) ──▶ a view of a 128 KiB buffer, reused if one is free ──▶ release
 *
 * Allocating a few megabytes of buffers triggers a full garbage collection in V8. With 100 KB values, that took more
 * than half of a node's CPU time. A buffer that is never released is simply garbage collected.
 */

/** Larger buffers are allocated with their exact size and are not pooled. */
const LONGEST = 4 << 20;
const KEPT_BYTES = 16 << 20;

export class BufferPool {
  /** The free buffers, by their size. */
  private readonly kept = new Map<number, ArrayBufferLike[]>();
  private bytes = 0;

  /** Returns an uninitialised buffer. */
  take(length: number): Buffer {
    if (length > LONGEST) return Buffer.allocUnsafeSlow(length);
    const whole = 1 << (32 - Math.clz32(length - 1));
    const spare = this.kept.get(whole)?.pop();
    if (spare !== undefined) this.bytes -= whole;
    return Buffer.from(spare ?? Buffer.allocUnsafeSlow(whole).buffer, 0, length);
  }

  /**
   * Returns a buffer that is no longer referenced. A full pool is emptied, because it evidently holds the wrong sizes.
   */
  give({ buffer }: Buffer): void {
    const whole = buffer.byteLength;
    if (whole > LONGEST) return;
    if (this.bytes + whole > KEPT_BYTES) {
      this.kept.clear();
      this.bytes = 0;
    }
    this.bytes += whole;
    const alike = this.kept.get(whole);
    if (alike === undefined) this.kept.set(whole, [buffer]);
    else alike.push(buffer);
  }
}
