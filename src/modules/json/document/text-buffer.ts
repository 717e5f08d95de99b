/**
 * A growing byte buffer outside the JavaScript heap, for JSON text and unescaped strings.
 *
 * HOT path (benchmark: modules). The contents are valid until the next `clear`.
 */
import { copyBytes, tryBuffer, viewOf, writeLatin1 } from '../../../base/bytes.js';
import type { Slice } from '../../../base/slice.js';
import { LimitError, NO_MEMORY, OutOfMemoryError } from '../../../keyspace/memory/segment-pool.js';

const BASE_BYTES = 16 * 1024;
const MAX_BYTES = 2 ** 31 - 1;

export class TextBuffer {
  private readonly base = Buffer.allocUnsafeSlow(BASE_BYTES);
  u8: Buffer = this.base;
  view = viewOf(this.base);
  length = 0;

  /** Empties the buffer, and lets go of the memory that a large text needed. */
  clear(): void {
    this.length = 0;
    if (this.u8 !== this.base) this.use(this.base);
  }

  /** Ensures room for `n` more bytes. */
  reserve(n: number): void {
    if (this.length + n > this.u8.length) this.grow(this.length + n);
  }

  byte(byte: number): void {
    this.reserve(1);
    this.u8[this.length++] = byte;
  }

  ascii(text: string): void {
    this.reserve(text.length);
    this.length = writeLatin1(this.u8, this.length, text);
  }

  bytes(u8: Uint8Array, view: DataView, off: number, n: number): void {
    this.reserve(n);
    copyBytes(this.u8, this.view, this.length, u8, view, off, n);
    this.length += n;
  }

  slice({ u8, view, off, len }: Slice): void {
    this.bytes(u8, view, off, len);
  }

  private grow(needed: number): void {
    if (needed > MAX_BYTES) throw new LimitError('the JSON text would be longer than 2 GiB');
    const larger = tryBuffer(Math.min(MAX_BYTES, Math.max(needed + BASE_BYTES, this.u8.length * 2)));
    if (larger === null) throw new OutOfMemoryError(NO_MEMORY);
    this.u8.copy(larger, 0, 0, this.length);
    this.use(larger);
  }

  private use(u8: Buffer): void {
    this.u8 = u8;
    this.view = viewOf(u8);
  }
}
