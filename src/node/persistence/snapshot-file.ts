/**
 * All keys into a file without fork: a snapshot, written little by little while commands go on, by a process beside us
 * if there can be one. For BGSAVE and for the base of an append-only file: the caller decides what becomes of the file.
 *
 *   Snapshot ── by slices ─────▶ KeyWriter ─▶ FileWriter ─▶ temp-<pid>.rdb, durable
 *                  ▲                             │
 *                  └──── waits while it holds more than a MiB
 *
 * If an aborted snapshot has left something to tidy up, that comes first, in slices as well: the snapshot shows the
 * moment when that is done.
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
import { Pace } from './pace.js';
import { type Aux, discard, writeLibraries } from './rdb-file.js';
import { TimeShare } from './time-share.js';

/** Bytes that are passed on at a time: each write wakes another thread or process. */
const STEP_BYTES = 48 * 1024;
/** Most bytes that may wait for the disk. */
const QUEUE_BYTES = 1024 * 1024;
const RETRY_MS = 1;
/** Signal with which redis ends its child when the file is not wanted any more: that is no error. */
export const NOT_WANTED = 10;

export interface FileOrder extends WriterOptions {
  readonly writer: KeyWriter;
  /** Facts at the beginning of the file, as of the moment that it shows. */
  aux(): Aux;
}

type FailedStep = 'open' | 'write' | 'fsync';

export type FileEnd =
  /** The file is durable, and contains this number of all changes since the start. */
  | { readonly kind: 'written'; readonly path: string; readonly changes: number }
  | { readonly kind: 'failed'; readonly path: string; readonly step: FailedStep; readonly reason: string }
  | { readonly kind: 'killed'; readonly path: string; readonly signal: number };

export class SnapshotFile {
  private readonly out: FileWriter | null;
  private openError = '';
  private snapshot: Snapshot | null = null;
  private changes = 0;
  private timer: Timer | null = null;
  private isOver = false;
  private readonly share: TimeShare;
  private readonly pace: Pace;

  constructor(
    private readonly node: Node,
    private readonly order: FileOrder,
    private readonly done: (end: FileEnd) => void,
  ) {
    this.share = new TimeShare(node.host, node.dispatcher);
    this.pace = new Pace(node.host, () => node.config.rdbKeySaveDelay);
    this.out = this.open();
    if (!node.engine.mustSweep) this.begin();
    node.host.endOfIteration(this.run);
  }

  /** Pid of the process that writes the file. */
  get pid(): number {
    return this.out?.pid ?? this.node.host.process.pid;
  }

  /** Opens the file; null if none can be made: that is told at the end of the turn, as if a child had found out. */
  private open(): FileWriter | null {
    const { host } = this.node;
    const { order } = this;
    const ended = (end: WriterResult): void => this.writerEnded(end);
    try {
      const writer = host.startWriter?.(order, ended) ?? null;
      if (writer === null) return new OwnWriter(host, order.nameOf(host.process.pid), ended);
      if (writer.pid !== host.process.pid) this.node.server.oomScore.writerStarted(writer.pid);
      return writer;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.openError = error.message;
      return null;
    }
  }

  /** Begins the snapshot: later changes are not in the file. */
  private begin(): Snapshot {
    const { node, order } = this;
    this.changes = node.storage.saving.changes;
    this.snapshot = new Snapshot(node.engine, order.writer, order.aux());
    writeLibraries(node, order.writer);
    return this.snapshot;
  }

  /** Stops writing and removes the file, since it is not wanted any more; `done` is not called. */
  abandon(): void {
    if (this.isOver) return;
    this.out?.kill();
    this.leave();
    if (this.out !== null) discard(this.node, this.out.path);
  }

  private leave(): void {
    this.isOver = true;
    this.timer?.cancel();
    this.snapshot?.cancel();
  }

  private readonly run = (): void => {
    this.timer = null;
    const { out, order } = this;
    if (this.isOver) return;
    if (out === null)
      return this.end({ kind: 'failed', path: order.nameOf(this.pid), step: 'open', reason: this.openError });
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
    const { writer } = this.order;
    const { isOutOfTime } = this.share;
    this.share.beginSlice();
    do {
      if (this.snapshot === null && engine.mustSweep) {
        engine.sweepSome();
        continue;
      }
      if (this.snapshot === null && migration.isExecSuspended) return this.later(RETRY_MS);
      const snapshot = this.snapshot ?? this.begin();
      if (out.queuedBytes() > QUEUE_BYTES) return this.later(RETRY_MS);
      const bytes = this.pace.isSlow ? 1 : STEP_BYTES;
      const state = snapshot.run(bytes, isOutOfTime);
      if (writer.pendingBytes >= (state === 'done' ? 1 : bytes)) out.write(writer.lend());
      if (state === 'done') return out.finish();
      const aheadMs = this.pace.aheadMs(snapshot.progress.keys);
      if (aheadMs > 0) return this.later(aheadMs);
    } while (!isOutOfTime());
    this.timer = this.share.endSlice(this.run);
  }

  private later(ms: number): void {
    this.timer = this.node.host.after(ms, this.run);
  }

  // ── its end ───────────────────────────────────────────────────────────────

  private writerEnded(end: WriterResult): void {
    const { out, changes } = this;
    if (this.isOver || out === null) return;
    const { path } = out;
    if (end.kind === 'done') this.end({ kind: 'written', path, changes });
    else if (end.kind === 'failed') this.end({ ...end, path });
    else this.end({ kind: 'killed', path, signal: end.signal });
  }

  private end(end: FileEnd): void {
    this.leave();
    if (end.kind !== 'written') discard(this.node, end.path);
    this.done(end);
  }
}

/** Writes the file in this process, if no other one can be started. */
class OwnWriter implements FileWriter {
  readonly pid: number;
  private readonly file: AppendFile;

  constructor(
    host: Host,
    readonly path: string,
    private readonly ended: (end: WriterResult) => void,
  ) {
    this.pid = host.process.pid;
    this.file = host.files.openForAppend(path, 'new');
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
