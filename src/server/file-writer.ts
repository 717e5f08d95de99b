/**
 * Writes a file beside the node, so that a slow disk holds up nothing else.
 *
 *   node ── pipe ──▶ cat ──▶ temp-<pid>.rdb          the end of the pipe is its end, whatever became of the node
 *    or ── libuv's pool ──▶ temp-<our pid>.rdb       once we are big: see `FORKS_BELOW`
 *
 * The one child that a node ever has is the system's `cat`: there in a millisecond and as small as a process can be,
 * where a second one of ours took 40 ms of a CPU and 40 MB. Syncing is a thread's business (libuv's pool), every few
 * MiB and at the end, so that the last sync is not one of gigabytes. The system tells an error of writing back to one
 * sync alone: whichever it is, it ends the file.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { close, closeSync, constants, createWriteStream, fdatasync, fsync, openSync, renameSync } from 'node:fs';
import { constants as system } from 'node:os';
import type { Writable } from 'node:stream';
import type { FileWriter, WriterResult, WriterOptions } from '../base/host.js';
import { asFileError } from './file-error.js';

const PROGRAM = 'cat';
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;
/** As long as what is written at a time, and a little more. */
const BUFFER_BYTES = 64 * 1024;
const NEW_FILE = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | (constants.O_NOFOLLOW ?? 0);

/**
 * Bytes of a process from which on it starts no other: to do so, the system copies the table of all its pages while it
 * stands still, and waits until the new one has dropped it: 5 ms for 107 MB and 15 for 300, or three times as much on a
 * busy machine. A server without keys has some 70.
 */
const FORKS_BELOW = 100 * 1024 * 1024;

/** Null where there is no `cat`. Windows always uses threads: it may have Git's `cat`, but no SIGUSR1 to stop it. */
export function startWriter(
  { nameOf, syncsIncrementally }: WriterOptions,
  ended: (end: WriterResult) => void,
  forks = process.platform !== 'win32' && process.memoryUsage.rss() < FORKS_BELOW,
): FileWriter | null {
  const draft = nameOf(process.pid);
  let file: number;
  try {
    file = openSync(draft, NEW_FILE, 0o644);
  } catch (error) {
    throw asFileError(error);
  }
  if (!forks) return new ThreadWriter({ pid: process.pid, path: draft, file, syncsIncrementally }, ended);
  const child = spawn(PROGRAM, [], { stdio: ['pipe', file, 'pipe'] });
  child.on('error', () => {}); // that it could not be started is seen by its pid
  if (child.pid === undefined) {
    closeSync(file);
    return null;
  }
  const path = nameOf(child.pid);
  renameSync(draft, path);
  return new ProcessWriter(child, { pid: child.pid, path, file, syncsIncrementally }, ended);
}

interface Parts {
  readonly pid: number;
  readonly path: string;
  readonly file: number;
  readonly syncsIncrementally: boolean;
}

/** The part that all writers share: syncing, and the end. */
abstract class BesideWriter implements FileWriter {
  readonly pid: number;
  readonly path: string;
  protected readonly file: number;
  private readonly syncEveryBytes: number;
  /** Buffers that are written, for the next bytes: new ones would make V8 collect garbage, 5 ms and more at a time. */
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
    this.letGo();
  }

  /** Ends whoever writes. */
  protected abstract stop(): void;

  /** Closes the file. Errors are ignored: a caller that needs the file has synced it. */
  protected abstract close(): void;

  /** Closes the file, once no thread syncs it. */
  private letGo(): void {
    this.isOver = true;
    if (!this.isSyncing) this.close();
  }

  private synced(error: Error | null): void {
    this.isSyncing = false;
    if (this.isOver) return this.letGo();
    if (error !== null) {
      this.stop();
      this.fail('write', error);
    } else if (this.isWritten) this.syncFinally();
  }

  /** Called when all bytes are in the file. */
  protected written(): void {
    this.isWritten = true;
    if (!this.isSyncing) this.syncFinally();
  }

  private syncFinally(): void {
    this.isSyncing = true;
    fsync(this.file, (error) => {
      this.isSyncing = false;
      if (this.isOver) return this.letGo();
      if (error === null) this.leave({ kind: 'done' });
      else this.fail('fsync', error);
    });
  }

  protected fail(step: 'write' | 'fsync', error: Error): void {
    this.leave({ kind: 'failed', step, reason: asFileError(error).message });
  }

  protected leave(end: WriterResult): void {
    this.letGo();
    this.ended(end);
  }
}

class ProcessWriter extends BesideWriter {
  private complaint = '';

  constructor(
    private readonly child: ChildProcess,
    parts: Parts,
    ended: (end: WriterResult) => void,
  ) {
    super(child.stdin, parts, ended);
    child.stdin?.on('error', () => {}); // a pipe whose reader has died: `close` tells why
    child.stderr?.on('data', (text: Buffer) => (this.complaint += text.toString()));
    child.on('close', (code, signal) => this.closed(code, signal));
  }

  private closed(code: number | null, signal: NodeJS.Signals | null): void {
    if (this.isOver) return;
    if (signal !== null) this.leave({ kind: 'killed', signal: system.signals[signal] });
    else if (code !== 0) this.leave({ kind: 'failed', step: 'write', reason: reasonIn(this.complaint) });
    else this.written();
  }

  protected stop(): void {
    this.child.kill('SIGUSR1');
  }

  protected close(): void {
    close(this.file, () => {});
  }
}

class ThreadWriter extends BesideWriter {
  private readonly stream: Writable;

  constructor(parts: Parts, ended: (end: WriterResult) => void) {
    const stream = createWriteStream(parts.path, { fd: parts.file, autoClose: false });
    super(stream, parts, ended);
    this.stream = stream;
    stream.on('error', (error) => this.isOver || this.fail('write', error));
    stream.on('finish', () => this.isOver || this.written());
  }

  protected stop(): void {}

  /** Bytes that a thread has in hand are written first: the stream sees to that. */
  protected close(): void {
    this.stream.destroy();
  }
}

/** `cat: write error: No space left on device`: its last words. */
function reasonIn(complaint: string): string {
  const line = complaint.trim();
  return line.slice(line.lastIndexOf(': ') + 1).trim() || 'the writer ended';
}
