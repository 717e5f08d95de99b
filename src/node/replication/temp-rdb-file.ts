/**
 * The temp file in which a replica stores the RDB from its primary. It is written in chunks, fsynced, and then renamed
 * or deleted.
 *
 * The name follows Redis' pattern, so that an operator who cleans up after a crash recognizes it.
 */
import { appendAll, type FileError, type Host, type AppendFile } from '../../base/host.js';
import type { Config } from '../config/config.js';

/** Size of the write buffer. */
const BUFFER_BYTES = 256 * 1024;

/**
 * Returns true if the RDB file from a full sync should be kept, which is the case if save points or the AOF are
 * enabled. Without persistence, a leftover file would make a restarted node load stale data and send it to its
 * replicas.
 */
export function keepsFiles(config: Config): boolean {
  return config.save.length > 0 || config.appendonly;
}

/**
 * Returns a temp file name. The random suffix prevents collisions between files that one process creates in the same
 * second.
 */
export function syncFileName(host: Host, pid: number): string {
  return `temp-${Math.floor(host.wallMs() / 1000)}.${pid}.${Math.floor(host.random() * 1e6)}.rdb`;
}

export class TempRdbFile {
  readonly path: string;
  private readonly file: AppendFile;
  private readonly buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  private bufferedBytes = 0;
  private isOpen = true;

  constructor(host: Host, replaces: string) {
    this.path = syncFileName(host, host.process.pid);
    this.file = host.files.openForAppend(this.path, 'new', replaces);
  }

  /** Appends a copy of `bytes`. */
  add(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      const count = bytes.copy(this.buffer, this.bufferedBytes, at);
      at += count;
      this.bufferedBytes += count;
      if (this.bufferedBytes === BUFFER_BYTES) this.flush();
    }
  }

  private flush(): void {
    const { bufferedBytes } = this;
    if (bufferedBytes === 0) return;
    this.bufferedBytes = 0;
    appendAll(this.file, this.buffer.subarray(0, bufferedBytes));
  }

  /** Flushes, fsyncs and closes the file. `done` is called asynchronously. */
  finish(done: (error: FileError | null) => void): void {
    this.flush();
    this.file.syncInBackground((error) => {
      this.close();
      done(error);
    });
  }

  close(): void {
    if (this.isOpen) this.file.close();
    this.isOpen = false;
  }
}
