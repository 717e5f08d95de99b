/** Holds a large value in a temporary file, so that memory use does not depend on the size of a key. */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UserError, withFile } from '../system/user-error.js';

/** Values above this size go to a file. */
export const SPOOL_ABOVE_BYTES = 256 * 1024;

/** Bytes in memory or in a temporary file. */
export type Bytes = Buffer | Spool;

export class Spool {
  length = 0;
  private readonly path = join(tmpdir(), `sextet-copy-${randomUUID()}`);
  private file: number | null;

  /** The file is unlinked at once, so it disappears even if the process is killed. */
  constructor() {
    this.file = withFile(this.path, () => openSync(this.path, 'wx+', 0o600));
    withFile(this.path, () => unlinkSync(this.path));
  }

  append(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length; )
      done += this.use((file) => writeSync(file, bytes, done, bytes.length - done, this.length + done));
    this.length += bytes.length;
  }

  subarray(from: number, to: number): Buffer {
    const bytes = Buffer.allocUnsafe(Math.min(to, this.length) - from);
    for (let done = 0; done < bytes.length; ) {
      const n = this.use((file) => readSync(file, bytes, done, bytes.length - done, from + done));
      if (n === 0) throw new UserError(`The temporary file ${this.path} was truncated.`);
      done += n;
    }
    return bytes;
  }

  close(): void {
    if (this.file !== null) closeSync(this.file);
    this.file = null;
  }

  private use(action: (file: number) => number): number {
    const { file } = this;
    if (file === null) throw new Error('the spool is closed');
    return withFile(this.path, () => action(file));
  }
}

export function release(bytes: Bytes | undefined): void {
  if (bytes instanceof Spool) bytes.close();
}
