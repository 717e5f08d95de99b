/**
 * A file that stays open and grows: the append-only file, as a descriptor.
 *
 * Syncing beside the commands is a thread's business (libuv's pool). Only data is synced, and the length that goes with
 * it: the time of the last change is not needed. A descriptor is closed when no thread works on it; what closing says
 * is of no interest, since a part that relies on the file has synced it.
 *
 * An error of writing back is told once, and what was to be written may be gone: the first one is kept, and is the
 * answer to every later sync.
 */
import { close, closeSync, fdatasync, fdatasyncSync, fstatSync, ftruncateSync, writeSync } from 'node:fs';
import type { FileError, AppendFile } from '../base/host.js';
import { asFileError, attempt } from './file-error.js';

/** The runtime refuses to write 2 GiB in one piece, which may have gathered while a slow disk was waited for. */
const MOST_AT_ONCE = 1 << 30;

export class RealLogFile implements AppendFile {
  /** Threads that sync it. */
  private atWork = 0;
  private isClosed = false;
  private failure: FileError | null = null;

  constructor(protected readonly file: number) {}

  /** Writes the bytes. A short write is continued: often the next call tells why. */
  append(bytes: Uint8Array): number {
    let written = 0;
    try {
      while (written < bytes.length) {
        const count = Math.min(bytes.length - written, MOST_AT_ONCE);
        written += writeSync(this.file, bytes, written, count, this.endPosition());
      }
    } catch (error) {
      if (written === 0) throw asFileError(error);
    }
    return written;
  }

  truncate(length: number): void {
    attempt(() => ftruncateSync(this.file, length));
  }

  sync(): void {
    try {
      fdatasyncSync(this.file);
    } catch (error) {
      this.failure ??= asFileError(error);
    }
    if (this.failure !== null) throw this.failure;
  }

  syncInBackground(done: (error: FileError | null) => void): void {
    this.atWork++;
    fdatasync(this.file, (error) => {
      this.atWork--;
      if (error !== null) this.failure ??= asFileError(error);
      if (this.isClosed) this.closeIfDone();
      done(this.failure);
    });
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.closeIfDone();
  }

  private closeIfDone(): void {
    if (this.atWork === 0) this.closeDescriptor();
  }

  /** The position for the next write. Null: the descriptor has O_APPEND. */
  protected endPosition(): number | null {
    return null;
  }

  protected closeDescriptor(): void {
    close(this.file, () => {});
  }
}

/**
 * A log file whose descriptor has no O_APPEND. On Windows that flag removes the right to write existing data, and
 * `ftruncate` then fails with EPERM.
 */
export class WindowsLogFile extends RealLogFile {
  protected override endPosition(): number {
    return fstatSync(this.file).size;
  }

  /** Closes at once: the caller may replace the file next, which fails while it is open. */
  protected override closeDescriptor(): void {
    try {
      closeSync(this.file);
    } catch {
      // A caller that relies on the file has synced it.
    }
  }
}
