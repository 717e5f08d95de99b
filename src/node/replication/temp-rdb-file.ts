/**
 * A file for a snapshot that comes from our primary: written piece by piece, made durable, then moved or removed.
 *
 * Named as redis names such files, so that a person who tidies up after a crash knows them.
 */
import { appendAll, type FileError, type Host, type AppendFile } from '../../base/host.js';
import type { Config } from '../config/config.js';

/** Size of the pieces in which the file is written. */
const PIECE_BYTES = 256 * 1024;

/**
 * Tells whether the file of a sync is kept. Without save points and append-only file it is deleted: after a restart the
 * node would serve stale data from it, and hand it on.
 */
export function keepsFiles(config: Config): boolean {
  return config.save.length > 0 || config.appendonly;
}

/** Name of a new file, which differs even within one second and one process. */
export function syncFileName(host: Host, pid: number): string {
  return `temp-${Math.floor(host.wallMs() / 1000)}.${pid}.${Math.floor(host.random() * 1e6)}.rdb`;
}

export class TempRdbFile {
  readonly path: string;
  private readonly file: AppendFile;
  private readonly waiting = Buffer.allocUnsafeSlow(PIECE_BYTES);
  private waitingBytes = 0;
  private isOpen = true;

  constructor(host: Host) {
    this.path = syncFileName(host, host.process.pid);
    this.file = host.files.openForAppend(this.path, 'new');
  }

  /** Adds bytes to the file, as a copy. */
  add(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      const count = bytes.copy(this.waiting, this.waitingBytes, at);
      at += count;
      this.waitingBytes += count;
      if (this.waitingBytes === PIECE_BYTES) this.flush();
    }
  }

  private flush(): void {
    const { waitingBytes } = this;
    if (waitingBytes === 0) return;
    this.waitingBytes = 0;
    appendAll(this.file, this.waiting.subarray(0, waitingBytes));
  }

  /** Completes the file; `done` is called in a later turn, when it is durable. */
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
