/**
 * Writes a snapshot to a temp file in the background, for BGSAVE, disk-based syncs and AOF rewrites. A helper process
 * does the file I/O if one can be started. The caller decides what to do with the finished file.
 *
 *   Snapshot ── in slices ─────▶ KeyWriter ─▶ FileWriter ─▶ temp-<pid>.rdb, fsynced
 *                  ▲                             │
 *                  └──── pauses while more than 1 MiB is queued
 *
 * If an aborted snapshot still has to be cleaned up, the cleanup runs first, also incrementally. The new snapshot
 * starts afterwards.
 */
import {
  appendAll,
  FileError,
  type FileWriter,
  type Host,
  type AppendFile,
  messageOf,
  type Timer,
  type WriterResult,
  type WriterOptions,
} from '../../base/host.js';
import { Snapshot } from '../../persistence/snapshot.js';
import type { KeyWriter } from '../../persistence/key-writer.js';
import type { Node } from '../node.js';
import { KeyThrottle } from './key-throttle.js';
import { type Aux, discard, writeLibraries } from './rdb-file.js';
import { TimeShare } from './time-share.js';

/**
 * The number of bytes that are collected for one write. Each write wakes another thread or process, so small writes
 * would be inefficient.
 */
const STEP_BYTES = 48 * 1024;
/** The snapshot pauses while more than this many bytes are waiting to be written to disk. */
const QUEUE_BYTES = 1024 * 1024;
const RETRY_MS = 1;
/** SIGUSR1. Redis aborts a child process with this signal, and does not count that as an error. */
export const ABORT_SIGNAL = 10;

export interface SnapshotFileOptions extends WriterOptions {
  readonly writer: KeyWriter;
  /** Returns the aux fields. Called when the snapshot starts. */
  aux(): Aux;
}

type FailedStep = 'open' | 'write' | 'fsync';

export type SnapshotFileResult =
  /** The file has been fsynced and contains the first `changes` changes since startup. */
  | { readonly kind: 'written'; readonly path: string; readonly changes: number }
  | { readonly kind: 'failed'; readonly path: string; readonly step: FailedStep; readonly reason: string }
  | { readonly kind: 'killed'; readonly path: string; readonly signal: number };

export class SnapshotFile {
  private readonly out: FileWriter | null;
  private openError = '';
  private snapshot: Snapshot | null = null;
  private changes = 0;
  private timer: Timer | null = null;
  private isFinished = false;
  /** Why the file must not replace the old one. A client's write can set it, so only the next slice may throw. */
  private unloadable: FileError | null = null;
  private readonly timeShare: TimeShare;
  private readonly throttle: KeyThrottle;

  constructor(
    private readonly node: Node,
    private readonly options: SnapshotFileOptions,
    private readonly done: (end: SnapshotFileResult) => void,
  ) {
    this.timeShare = new TimeShare(node.host, node.dispatcher);
    this.throttle = new KeyThrottle(node.host, () => node.config.rdbKeySaveDelay);
    options.writer.onUnloadable?.((reason) => (this.unloadable = new FileError('EFBIG', reason)));
    this.out = this.open();
    if (!node.engine.mustSweep) this.begin();
    node.host.endOfIteration(this.run);
  }

  /** The pid of the process that writes the file. */
  get pid(): number {
    return this.out?.pid ?? this.node.host.process.pid;
  }

  /**
   * Opens the temp file, or returns null on failure. The error is reported asynchronously, as in Redis, where the
   * forked child opens the file.
   */
  private open(): FileWriter | null {
    const { host } = this.node;
    const { options } = this;
    const ended = (end: WriterResult): void => this.writerEnded(end);
    // Tests slow a save down in order to kill its child process, which must then exist at any size of the server.
    const needsChild = this.node.config.rdbKeySaveDelay > 0;
    try {
      const writer = host.startWriter?.({ ...options, needsChild }, ended) ?? null;
      if (writer === null) return new InProcessWriter(host, options, ended);
      if (writer.pid !== host.process.pid) this.node.server.oomScore.writerStarted(writer.pid);
      return writer;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.openError = error.message;
      return null;
    }
  }

  /** Starts the snapshot. Later changes are not included in the file. */
  private begin(): Snapshot {
    const { node, options } = this;
    this.changes = node.storage.saving.changes;
    this.snapshot = new Snapshot(node.engine, options.writer, options.aux(), node.host.process.heap);
    node.runningModules.saveAux(options.writer);
    writeLibraries(node, options.writer);
    return this.snapshot;
  }

  /** Stops writing and deletes the file, without calling `done`. */
  abandon(): void {
    if (this.isFinished) return;
    this.out?.kill();
    this.stop();
    if (this.out !== null) discard(this.node, this.out.path);
  }

  private stop(): void {
    this.isFinished = true;
    this.timer?.cancel();
    this.snapshot?.cancel();
  }

  private readonly run = (): void => {
    this.timer = null;
    const { out, options } = this;
    if (this.isFinished) return;
    if (out === null)
      return this.end({ kind: 'failed', path: options.nameOf(this.pid), step: 'open', reason: this.openError });
    try {
      this.slice(out);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      out.kill();
      this.end({ kind: 'failed', path: out.path, step: 'write', reason: error.message });
    }
  };

  private slice(out: FileWriter): void {
    const { engine, migration } = this.node;
    const { writer } = this.options;
    const { isOutOfTime } = this.timeShare;
    this.timeShare.beginSlice();
    do {
      if (this.snapshot === null && engine.mustSweep) {
        engine.sweepSome();
        continue;
      }
      if (this.snapshot === null && migration.isExecSuspended) return this.scheduleSlice(RETRY_MS);
      const snapshot = this.snapshot ?? this.begin();
      if (out.queuedBytes() > QUEUE_BYTES) return this.scheduleSlice(RETRY_MS);
      const bytes = this.throttle.isEnabled ? 1 : STEP_BYTES;
      const state = snapshot.run(bytes, isOutOfTime);
      if (this.unloadable !== null) throw this.unloadable;
      if (writer.pendingBytes >= (state === 'done' ? 1 : bytes)) out.write(writer.lend());
      if (state === 'done') return out.finish();
      const aheadMs = this.throttle.aheadMs(snapshot.progress.keys);
      if (aheadMs > 0) return this.scheduleSlice(aheadMs);
    } while (!isOutOfTime());
    this.timer = this.timeShare.endSlice(this.run);
  }

  private scheduleSlice(ms: number): void {
    this.timer = this.node.host.after(ms, this.run);
  }

  // ── completion ────────────────────────────────────────────────────────────

  private writerEnded(end: WriterResult): void {
    const { out, changes } = this;
    if (this.isFinished || out === null) return;
    const { path } = out;
    if (end.kind === 'done') this.end({ kind: 'written', path, changes });
    else if (end.kind === 'failed') this.end({ ...end, path });
    else this.end({ kind: 'killed', path, signal: end.signal });
  }

  private end(end: SnapshotFileResult): void {
    this.stop();
    if (end.kind !== 'written') discard(this.node, end.path);
    this.done(end);
  }
}

/** A fallback that writes the file in the server process. It is used when no helper process can be started. */
class InProcessWriter implements FileWriter {
  readonly pid: number;
  readonly path: string;
  private readonly file: AppendFile;

  constructor(
    host: Host,
    { nameOf, replaces }: WriterOptions,
    private readonly ended: (end: WriterResult) => void,
  ) {
    this.pid = host.process.pid;
    this.path = nameOf(this.pid);
    this.file = host.files.openForAppend(this.path, 'new', replaces);
  }

  write(bytes: Uint8Array): void {
    appendAll(this.file, bytes);
  }

  queuedBytes(): number {
    return 0;
  }

  finish(): void {
    this.ended(this.synced());
  }

  private synced(): WriterResult {
    try {
      this.file.sync();
      return { kind: 'done' };
    } catch (error) {
      return { kind: 'failed', step: 'fsync', reason: messageOf(error) };
    } finally {
      this.file.close();
    }
  }

  kill(): void {
    this.file.close();
  }
}
