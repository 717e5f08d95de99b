/**
 * Collects the bytes for one socket, so that an event-loop iteration needs one write.
 *
 * HOT path (benchmark: proxy).
 */
import { copyBytes, copyOf, viewOf } from '../base/bytes.js';

const INITIAL_BYTES = 512;
/** A buffer that has grown beyond this size is given to the socket instead of being copied and kept. */
const KEPT_BYTES = 32 * 1024;

export class Output {
  length = 0;
  private buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  private view = viewOf(this.buffer);

  append(source: Uint8Array, view: DataView, start: number, length: number): void {
    if (this.length + length > this.buffer.length) this.grow(length);
    copyBytes(this.buffer, this.view, this.length, source, view, start, length);
    this.length += length;
  }

  appendFrame(frame: Buffer | string): void {
    if (this.length + frame.length > this.buffer.length) this.grow(frame.length);
    if (typeof frame === 'string') this.buffer.write(frame, this.length, 'latin1');
    else this.buffer.set(frame, this.length);
    this.length += frame.length;
  }

  /** Removes and returns the collected bytes. The caller may keep them. */
  take(): Buffer {
    const { buffer, length } = this;
    this.length = 0;
    if (buffer.length <= KEPT_BYTES) return copyOf(buffer, 0, length);
    this.buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
    this.view = viewOf(this.buffer);
    return buffer.subarray(0, length);
  }

  private grow(extra: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(this.length + extra, 2 * this.length));
    this.buffer.copy(grown, 0, 0, this.length);
    this.buffer = grown;
    this.view = viewOf(grown);
  }
}
