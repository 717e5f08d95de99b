/**
 * Buffers for bytes on their way, used again and again.
 *
 *   take(100,000) ──▶ a view of one of 128 KiB, a spare one if there is any ──▶ give
 *
 * V8 answers some megabytes of new buffers with a collection of its whole heap: with values of 100 KB that is more than
 * half of a node's CPU. A buffer that is not given back is garbage like any other.
 */

/** Longer buffers are made to measure, and not kept. */
const LONGEST = 4 << 20;
const KEPT_BYTES = 16 << 20;

export class BufferPool {
  /** By their length, a power of two. */
  private readonly kept = new Map<number, ArrayBufferLike[]>();
  private bytes = 0;

  /** A buffer with any bytes in it. */
  take(length: number): Buffer {
    if (length > LONGEST) return Buffer.allocUnsafeSlow(length);
    const whole = 1 << (32 - Math.clz32(length - 1));
    const spare = this.kept.get(whole)?.pop();
    if (spare !== undefined) this.bytes -= whole;
    return Buffer.from(spare ?? Buffer.allocUnsafeSlow(whole).buffer, 0, length);
  }

  /** Takes back a buffer of `take` at which nobody looks any more. Too many spare ones are of the wrong size. */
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
