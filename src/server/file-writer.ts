/**
 * Writes a file in the background, so that a slow disk does not block the event loop.
 *
 *   node ── pipe ──▶ cat ──▶ temp-<pid>.rdb          cat exits when the pipe closes, even if the node crashed
 *    or ── libuv thread pool ──▶ temp-<own pid>.rdb  for a large process: see `MAX_RSS_FOR_FORK`
 *
 * `cat` starts in a millisecond and needs almost no memory, whereas a second Node process took 40 ms of CPU and 40 MB.
 * The thread pool syncs the file every few MiB and at the end, so that the final sync is short. The OS reports a
 * writeback error to only one sync call, so any failed sync fails the file.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { close, closeSync, constants, createWriteStream, fdatasync, fsync, renameSync } from 'node:fs';
import { constants as system } from 'node:os';
import type { Writable } from 'node:stream';
import type { FileWriter, WriterResult, WriterOptions } from '../base/host.js';
import { openReplacement } from './file-access.js';
import { asFileError } from './file-error.js';
import { MAY_SPAWN } from './permissions.js';
import { systemPath } from './system-path.js';

const PROGRAM = 'cat';
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;
/** The size of each reusable write buffer. It is slightly larger than a typical write. */
const BUFFER_BYTES = 64 * 1024;
const NEW_FILE = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | (constants.O_NOFOLLOW ?? 0);

/**
 * The RSS above which the thread pool is used instead of a child process. Spawning a child blocks the server while the
 * OS copies and then discards its page tables. That took 5 ms at an RSS of 107 MB and 15 ms at 300 MB, and three times
 * as long under load. An empty server uses about 70 MB.
 */
const MAX_RSS_FOR_FORK = 100 * 1024 * 1024;

/**
 * Starts a background writer. Returns null if `cat` cannot be started. On Windows the thread pool is always used: Git
 * may provide a `cat` there, but there is no SIGUSR1 to stop it.
 */
export function startWriter(
  { nameOf, replaces, syncsIncrementally, needsChild }: WriterOptions,
  ended: (end: WriterResult) => void,
  forks = process.platform !== 'win32' && (needsChild === true || process.memoryUsage.rss() < MAX_RSS_FOR_FORK),
): FileWriter | null {
  const initialPath = nameOf(process.pid);
  let file: number;
  try {
    file = openReplacement(initialPath, NEW_FILE, replaces && systemPath(replaces));
  } catch (error) {
    throw asFileError(error);
  }
  if (!forks || !MAY_SPAWN)
    return new ThreadWriter({ pid: process.pid, path: initialPath, file, syncsIncrementally }, ended);
  const child = spawn(PROGRAM, [], { stdio: ['pipe', file, 'pipe'] });
  child.on('error', () => {}); // a failed spawn is detected by the missing pid
  if (child.pid === undefined) {
    closeSync(file);
    return null;
  }
  const path = nameOf(child.pid);
  renameSync(initialPath, path);
  return new ProcessWriter(child, { pid: child.pid, path, file, syncsIncrementally }, ended);
}

interface Parts {
  readonly pid: number;
  readonly path: string;
  readonly file: number;
  readonly syncsIncrementally: boolean;
}

/** The syncing and completion logic shared by both writers. */
abstract class BackgroundWriter implements FileWriter {
  readonly pid: number;
  readonly path: string;
  protected readonly file: number;
  private readonly syncEveryBytes: number;
  /** Buffers available for reuse. Allocating new ones would cause GC pauses of 5 ms or more. */
  private readonly idle: Uint8Array[] = [];
  private sinceSync = 0;
  private isSyncing = false;
  private isWritten = false;
  protected isOver = false;

  constructor(
    private readonly sink: Writable | null,
    { pid, path, file, syncsIncrementally }: Parts,
    private readonly ended: (end: WriterResult) => void,
  ) {
    this.pid = pid;
    this.path = path;
    this.file = file;
    this.syncEveryBytes = syncsIncrementally ? SYNC_EVERY_BYTES : Number.POSITIVE_INFINITY;
  }

  write(bytes: Uint8Array): void {
    if (bytes.length > BUFFER_BYTES) this.sink?.write(new Uint8Array(bytes));
    else {
      const buffer = this.idle.pop() ?? new Uint8Array(BUFFER_BYTES);
      buffer.set(bytes);
      this.sink?.write(buffer.subarray(0, bytes.length), () => this.idle.push(buffer));
    }
    this.sinceSync += bytes.length;
    if (this.sinceSync < this.syncEveryBytes || this.isSyncing || this.isOver) return;
    this.sinceSync = 0;
    this.isSyncing = true;
    fdatasync(this.file, (error) => this.synced(error));
  }

  queuedBytes(): number {
    return this.sink?.writableLength ?? 0;
  }

  finish(): void {
    this.sink?.end();
  }

  kill(): void {
    if (this.isOver) return;
    this.stop();
    this.release();
  }

  /** Stops the writing process, if there is one. */
  protected abstract stop(): void;

  /** Closes the file. Close errors are ignored, because a successfully written file has already been fsynced. */
  protected abstract close(): void;

  /** Closes the file as soon as no sync is in progress. */
  private release(): void {
    this.isOver = true;
    if (!this.isSyncing) this.close();
  }

  private synced(error: Error | null): void {
    this.isSyncing = false;
    if (this.isOver) return this.release();
    if (error !== null) {
      this.stop();
      this.fail('write', error);
    } else if (this.isWritten) this.syncFinally();
  }

  /** Called when all bytes have been written to the file. Starts the final sync. */
  protected written(): void {
    this.isWritten = true;
    if (!this.isSyncing) this.syncFinally();
  }

  private syncFinally(): void {
    this.isSyncing = true;
    fsync(this.file, (error) => {
      this.isSyncing = false;
      if (this.isOver) return this.release();
      if (error === null) this.leave({ kind: 'done' });
      else this.fail('fsync', error);
    });
  }

  protected fail(step: 'write' | 'fsync', error: Error): void {
    this.leave({ kind: 'failed', step, reason: asFileError(error).message });
  }

  protected leave(end: WriterResult): void {
    this.release();
    this.ended(end);
  }
}

class ProcessWriter extends BackgroundWriter {
  private stderrText = '';

  constructor(
    private readonly child: ChildProcess,
    parts: Parts,
    ended: (end: WriterResult) => void,
  ) {
    super(child.stdin, parts, ended);
    child.stdin?.on('error', () => {}); // ignore EPIPE; the `close` event reports the cause
    child.stderr?.on('data', (text: Buffer) => (this.stderrText += text.toString()));
    child.on('close', (code, signal) => this.closed(code, signal));
  }

  private closed(code: number | null, signal: NodeJS.Signals | null): void {
    if (this.isOver) return;
    if (signal !== null) this.leave({ kind: 'killed', signal: system.signals[signal] });
    else if (code !== 0) this.leave({ kind: 'failed', step: 'write', reason: reasonIn(this.stderrText) });
    else this.written();
  }

  protected stop(): void {
    this.child.kill('SIGUSR1');
  }

  protected close(): void {
    close(this.file, () => {});
  }
}

class ThreadWriter extends BackgroundWriter {
  private readonly stream: Writable;

  constructor(parts: Parts, ended: (end: WriterResult) => void) {
    const stream = createWriteStream(parts.path, { fd: parts.file, autoClose: false });
    super(stream, parts, ended);
    this.stream = stream;
    stream.on('error', (error) => this.isOver || this.fail('write', error));
    stream.on('finish', () => this.isOver || this.written());
  }

  protected stop(): void {}

  /** Destroys the stream, which closes the file once any pending write has completed. */
  protected close(): void {
    this.stream.destroy();
  }
}

/** Extracts the reason from stderr, such as `cat: write error: No space left on device`. */
function reasonIn(stderrText: string): string {
  const line = stderrText.trim();
  return line.slice(line.lastIndexOf(': ') + 1).trim() || 'the writer process exited';
}
