/**
 * Requests to another server, gathered into few writes: each write is a call of the system, and wakes the other end.
 *
 *   add, add, add … flush ──▶ write(64 KiB at most)        a longer argument is a write by itself, and is not copied
 */
import { copyOf, writeLatin1 } from '../base/bytes.js';

const SIZE = 1 << 16;

export class Pipeline {
  private readonly buf = Buffer.allocUnsafeSlow(SIZE);
  private length = 0;

  /** `write` may keep what it is given. */
  constructor(private readonly write: (bytes: Uint8Array) => void) {}

  /** Adds a request; a text has one byte a letter. */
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
