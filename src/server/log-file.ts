/**
 * An open file descriptor for appending, used for the AOF.
 *
 * Background syncs run on libuv's thread pool. fdatasync is enough, because the modification time need not be durable.
 * Closing waits for running syncs and ignores errors, since a caller that relies on the data has synced it.
 *
 * The OS reports a writeback error only once, and the data may be lost. The first error is therefore stored and
 * returned by every later sync.
 */
import { close, closeSync, fdatasync, fdatasyncSync, fstatSync, ftruncateSync, writeSync } from 'node:fs';
import type { FileError, AppendFile } from '../base/host.js';
import { asFileError, attempt } from './file-error.js';

/**
 * The maximum size of one write. Node cannot write 2 GiB in one call, and that much data can accumulate while the disk
 * is slow.
 */
const MAX_WRITE_BYTES = 1 << 30;

export class RealLogFile implements AppendFile {
  /** The number of background syncs in progress. */
  private pendingSyncs = 0;
  private isClosed = false;
  private failure: FileError | null = null;

  constructor(
    protected readonly file: number,
    private readonly onAppend = (): void => {},
  ) {}

  /**
   * Appends `bytes`, retrying after short writes. Returns the number of bytes written. Throws only if an error occurs
   * before the first byte is written.
   */
  append(bytes: Uint8Array): number {
    let written = 0;
    try {
      while (written < bytes.length) {
        const count = Math.min(bytes.length - written, MAX_WRITE_BYTES);
        written += writeSync(this.file, bytes, written, count, this.endPosition());
      }
    } catch (error) {
      if (written === 0) throw asFileError(error);
    }
    this.onAppend();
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
    this.pendingSyncs++;
    fdatasync(this.file, (error) => {
      this.pendingSyncs--;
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
    if (this.pendingSyncs === 0) this.closeDescriptor();
  }

  /** The position for the next write, or null if the descriptor has O_APPEND. */
  protected endPosition(): number | null {
    return null;
  }

  protected closeDescriptor(): void {
    close(this.file, () => {});
  }
}

/**
 * An append-only file that is opened without O_APPEND. On Windows that flag drops the permission to modify existing
 * data, so `ftruncate` would fail with EPERM.
 */
export class WindowsLogFile extends RealLogFile {
  protected override endPosition(): number {
    return fstatSync(this.file).size;
  }

  /** Closes the file synchronously, because the caller may replace it next and Windows cannot replace an open file. */
  protected override closeDescriptor(): void {
    try {
      closeSync(this.file);
    } catch {
      // Close errors are ignored, because a caller that needs the data to be durable has already synced it.
    }
  }
}
