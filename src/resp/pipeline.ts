/**
 * Batches requests to another server into few writes, because each write is a system call and wakes the peer.
 *
 *   add, add, add … flush ──▶ write(64 KiB at most)        a longer argument is written separately, without a copy
 */
import { copyOf, writeLatin1 } from '../base/bytes.js';

const SIZE = 1 << 16;

export class Pipeline {
  private readonly buf = Buffer.allocUnsafeSlow(SIZE);
  private length = 0;

  /** `write` may retain the bytes that it receives. */
  constructor(private readonly write: (bytes: Uint8Array) => void) {}

  /** Adds a request. Strings are latin1. */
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
