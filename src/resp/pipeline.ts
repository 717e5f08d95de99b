/**
 * Batches requests to another server into a few large writes, because each write is a system call and wakes the peer.
 *
 * Requests accumulate in a 64 KiB buffer until it is full or `flush` is called. An argument that is larger than the
 * buffer is written separately.
 */
import { copyOf, writeLatin1 } from '../base/bytes.js';

const SIZE = 1 << 16;

export class Pipeline {
  private readonly buf = Buffer.allocUnsafeSlow(SIZE);
  private length = 0;

  /** The `write` callback may keep the bytes that it is given, because the pipeline never reuses them. */
  constructor(private readonly write: (bytes: Uint8Array) => void) {}

  /** Appends a request to the batch. String arguments are encoded as latin1. */
  add(args: readonly (string | Uint8Array)[]): void {
    this.put(`*${args.length}\r\n`);
    for (const arg of args) {
      this.put(`$${arg.length}\r\n`);
      this.put(arg);
      this.put('\r\n');
    }
  }

  flush(): void {
    const { length } = this;
    this.length = 0;
    if (length > 0) this.write(copyOf(this.buf, 0, length));
  }

  private put(part: string | Uint8Array): void {
    if (this.length + part.length > SIZE) this.flush();
    if (part.length > SIZE) return this.write(typeof part === 'string' ? Buffer.from(part, 'latin1') : part);
    if (typeof part === 'string') writeLatin1(this.buf, this.length, part);
    else this.buf.set(part, this.length);
    this.length += part.length;
  }
}
