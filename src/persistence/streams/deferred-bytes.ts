/**
 * Buffers snapshot bytes that had to be produced early. They are held until the output reaches the position where they
 * belong.
 *
 *   add ▸ │ flushed │ from … end │ free │ ▸ flushTo          a shared counter tracks the total buffered size
 */
import type { KeyWriter } from '../key-writer.js';

const INITIAL_BYTES = 256;
const NO_BYTES = new Uint8Array(0);

export class ByteCounter {
  bytes = 0;
}

export class DeferredBytes {
  private u8 = NO_BYTES;
  private from = 0;
  private end = 0;

  constructor(private readonly counter: ByteCounter) {}

  add(bytes: Uint8Array): void {
    const end = this.end + bytes.length;
    if (end > this.u8.length) {
      const fresh = new Uint8Array(this.end === 0 ? bytes.length : Math.max(end, this.u8.length * 2, INITIAL_BYTES));
      fresh.set(this.u8.subarray(0, this.end));
      this.u8 = fresh;
    }
    this.u8.set(bytes, this.end);
    this.end = end;
    this.counter.bytes += bytes.length;
  }

  /** Moves up to `bytes` bytes to `writer`. Returns true if this buffer is empty afterwards. */
  flushTo(writer: KeyWriter, bytes: number): boolean {
    const n = Math.max(0, Math.min(bytes, this.end - this.from));
    if (n > 0) writer.append(this.u8.subarray(this.from, this.from + n));
    this.from += n;
    this.counter.bytes -= n;
    if (this.from < this.end) return false;
    this.u8 = NO_BYTES;
    this.from = this.end = 0;
    return true;
  }
}
