/**
 * Writes log lines to stdout or a file.
 *
 * As in Redis, the file is reopened for each line, which logrotate relies on. That takes 8 µs, less than checking
 * whether the file was moved.
 *
 * Lines that cannot be written (full disk, closed terminal, broken pipe) are dropped. If a pipe is merely full, up to 1
 * MiB is buffered and retried, also briefly at exit.
 */
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { codeOf } from '../file-error.js';

const STANDARD_OUTPUT = 1;
/** O_NONBLOCK keeps a FIFO without a reader from blocking the server. */
const APPEND = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | (constants.O_NONBLOCK ?? 0);
const MAX_BUFFERED_BYTES = 1024 * 1024;
const RETRY_MS = 50;
const RETRIES_AT_EXIT = 10;
const NOTHING = Buffer.alloc(0);

export class Destination {
  private waiting: Buffer = NOTHING;

  /** Logs to the file at `path`, or to stdout if `path` is empty. */
  constructor(private readonly path: string) {
    process.on('exit', () => this.finish());
  }

  write(text: string): void {
    const bytes = Buffer.from(text);
    if (this.waiting.length === 0) return this.put(bytes);
    if (this.waiting.length + bytes.length <= MAX_BUFFERED_BYTES) this.waiting = Buffer.concat([this.waiting, bytes]);
  }

  private put(bytes: Buffer): void {
    let written = 0;
    try {
      this.withFile((file) => {
        while (written < bytes.length) written += writeSync(file, bytes, written);
      });
    } catch (error) {
      if (codeOf(error) === 'EAGAIN') this.keep(bytes.subarray(written));
    }
  }

  private withFile(use: (file: number) => void): void {
    if (this.path === '') return use(STANDARD_OUTPUT);
    const file = openSync(this.path, APPEND, 0o666);
    try {
      use(file);
    } finally {
      closeSync(file);
    }
  }

  private keep(bytes: Buffer): void {
    this.waiting = bytes;
    setTimeout(() => this.retry(), RETRY_MS).unref();
  }

  private retry(): void {
    const { waiting } = this;
    this.waiting = NOTHING;
    if (waiting.length > 0) this.put(waiting);
  }

  private finish(): void {
    const never = new Int32Array(new SharedArrayBuffer(4));
    for (let i = 0; i < RETRIES_AT_EXIT && this.waiting.length > 0; i++) {
      this.retry();
      if (this.waiting.length > 0) Atomics.wait(never, 0, 0, RETRY_MS);
    }
  }
}
