/**
 * Appends to the current incremental AOF file (Redis: flushAppendOnlyFile). The commands of one event-loop iteration
 * are written with a single write, before their replies are sent (`ReplyQueue.before`).
 *
 *   append ─▶ buffer ─▶ one write ─▶ always     fsync before any reply; the process exits if that fails
 *               ▲          │         everysec   fsync once a second in the background
 *               │          │         no         the OS decides when to flush
 *               └──────────┴ short write: the file is truncated, the bytes stay buffered, writes get MISCONF
 *
 * After a failed fsync, some of the written data may be missing on disk (see fsync-failures.ts).
 *
 * With appendfsync everysec, a write is postponed for up to two seconds while an fsync is running, because the OS would
 * block the write.
 *
 * HOT path (benchmark: SET with appendonly). `append` is called for every propagated command.
 */
import { copyBytes, viewOf } from '../../../base/bytes.js';
import { FileError, type AppendFile, messageOf } from '../../../base/host.js';
import { timestampAnnotation } from '../../../persistence/aof/aof-writer.js';
import type { Node } from '../../node.js';
import { FsyncFailures } from './fsync-failures.js';

/**
 * The initial buffer size. A buffer that has grown beyond MAX_IDLE_BYTES shrinks back to this size once it is
 * underused.
 */
const BUFFER_BYTES = 64 * 1024;
const MAX_IDLE_BYTES = 1024 * 1024;
const POSTPONED_SECONDS = 2;
/** Minimum interval between log lines about write errors. */
const SECONDS_BETWEEN_ERRORS = 30;
const NO_SPACE = 'No space left on device';
const SLOW =
  'The disk is slow: the previous fsync of the AOF is still running. New commands are written anyway, ' +
  'which can block the server.';

export class AppendLog {
  /** `fileBytes` is the size of the current file. `totalBytes` is the size of all AOF files (INFO aof_current_size). */
  fileBytes = 0;
  totalBytes = 0;
  /** The number of times that a write went ahead because a background fsync took too long (INFO aof_delayed_fsync). */
  delayedSyncs = 0;
  /** The time to block before each write, set by DEBUG AOF-FLUSH-SLEEP. */
  sleepMicros = 0;
  /** If false, a write does not wait for a running fsync. It may then block, but a killed process loses nothing. */
  mayPostpone = true;
  readonly fsyncFailures = new FsyncFailures();
  /** The error message of the last write, or null if that write succeeded. */
  private writeError: string | null = null;
  private file: AppendFile | null = null;
  /** The sequence number by which `fsyncFailures` identifies the current file. */
  private number = 0;
  private buf = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  private view = viewOf(this.buf);
  private buffered = 0;
  private wasBufferUsed = false;
  private syncedBytes = 0;
  private isSyncing = false;
  private isScheduled = false;
  /**
   * Monotonic time of the last fsync, in seconds. The wall clock is not used, because setting it back an hour would
   * stop fsyncs for an hour.
   */
  private syncedAt = 0;
  private postponedAt = 0;
  private errorLoggedAt = Number.NEGATIVE_INFINITY;
  private annotatedAt = 0;
  /** The number of bytes ever appended. WAITAOF waits for an fsync to cover such a position. */
  position = 0;
  /** The position that the last completed fsync covers, and the replication offset at that position if it is known. */
  private durable = { position: 0, offset: -1 };
  /** The number of earlier files whose final fsync is still running. */
  private closingFiles = 0;

  constructor(
    private readonly node: Node,
    private readonly isSaving: () => boolean,
  ) {}

  // ── file ──────────────────────────────────────────────────────────────────

  get isOpen(): boolean {
    return this.file !== null;
  }

  /** Switches to `file`, whose size is `bytes`. The previous file is fsynced and closed in the background. */
  open(file: AppendFile, bytes: number): void {
    if (this.file !== null) {
      const { number } = this;
      const covered = this.written;
      this.closingFiles++;
      this.file.syncInBackground((error) => {
        this.closingFiles--;
        this.syncEnded(number, error);
        if (error === null) this.markDurable(covered);
      });
      this.file.close();
      this.syncedAt = this.seconds;
    }
    this.file = file;
    this.number = this.fsyncFailures.begin();
    this.fileBytes = this.syncedBytes = bytes;
  }

  /** Flushes and fsyncs on a best-effort basis, then closes the file. */
  close(): void {
    if (this.file === null) return;
    this.flushNow();
    this.syncNow();
    this.file.close();
    this.file = null;
    this.buffered = this.fileBytes = this.syncedBytes = 0;
    this.durable = { position: this.position, offset: -1 }; // the next base file will contain these writes
    this.postponedAt = 0;
    this.fsyncFailures.begin();
  }

  /** Closes the file and discards the buffer. */
  drop(): void {
    this.file?.close();
    this.file = null;
    this.buffered = 0;
    this.durable = { position: this.position, offset: -1 };
    this.fsyncFailures.begin();
    this.onNewBase();
  }

  /** Bytes in the buffer that have not been written yet. */
  get bufferedBytes(): number {
    return this.buffered;
  }
  get capacity(): number {
    return this.file === null ? 0 : this.buf.length;
  }

  get pendingFsyncs(): number {
    return this.isSyncing ? 1 : 0;
  }

  // ── durability ────────────────────────────────────────────────────────────

  /** True if everything appended before `position` has been fsynced. */
  isDurable(position: number): boolean {
    return this.isTrusted && this.durable.position >= position;
  }

  /** The replication offset up to which the stream has been fsynced, or -1 if it is not known. */
  get durableOffset(): number {
    if (!this.isTrusted) return -1;
    return this.durable.position >= this.position ? this.node.replication.history.offset : this.durable.offset;
  }

  private get isTrusted(): boolean {
    return this.closingFiles === 0 && this.fsyncFailures.reason === null;
  }

  /** What an fsync that starts now will cover. */
  private get written(): AppendLog['durable'] {
    const offset = this.buffered === 0 ? this.node.replication.history.offset : this.durable.offset;
    return { position: this.position - this.buffered, offset };
  }

  private markDurable(covered: AppendLog['durable']): void {
    if (covered.position > this.durable.position) this.durable = covered;
    this.node.replication.aofWaits.onFsync();
  }

  // ── errors ────────────────────────────────────────────────────────────────

  /** The write or fsync error that currently causes write commands to be denied, or null. */
  get error(): string | null {
    return this.writeError ?? this.fsyncFailures.reason;
  }

  /** True if buffered commands cannot be written because of a write error. */
  get isStuck(): boolean {
    return this.writeError !== null && this.buffered > 0;
  }

  /** True if nothing has been written to this file, so a rewrite can reuse it instead of opening a new one. */
  get isUntouched(): boolean {
    return this.isOpen && this.fileBytes === 0 && this.buffered === 0 && !this.fsyncFailures.isInCurrent;
  }

  /** Called when a new base file has replaced all files before the current one. */
  onNewBase(): void {
    this.fsyncFailures.onNewBase();
    this.node.writeGuard.update();
  }

  /** Clears earlier errors when the AOF is turned on again. */
  clearErrors(): void {
    const { node } = this;
    this.syncedAt = this.seconds;
    if (this.fsyncFailures.reason !== null)
      node.log('warning', 'The earlier fsync failure does not apply to the new AOF.');
    if (this.writeError !== null) node.log('warning', 'The earlier write failure does not apply to the new AOF.');
    this.writeError = null;
    this.onNewBase();
  }

  private setWriteError(error: string | null): void {
    this.writeError = error;
    this.node.writeGuard.update();
  }

  // ── appending ─────────────────────────────────────────────────────────────

  append(bytes: Uint8Array, from: number, to: number, view: DataView, commands = 1): void {
    if (this.node.profile.aofAdvancesOffset) this.node.replication.advanceWithoutBacklog(commands);
    if (this.node.config.aofTimestampEnabled) this.annotate();
    this.add(bytes, from, to, view);
    const { replyQueue } = this.node;
    replyQueue.writeAof = this.flushBeforeReplies;
    if (this.isScheduled) return;
    this.isScheduled = true;
    replyQueue.afterReplies(this.afterReplies); // flush even if no reply is sent
  }

  private add(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    const length = to - from;
    if (this.buffered + length > this.buf.length) this.resize(Math.max(this.buffered + length, this.buf.length * 2));
    copyBytes(this.buf, this.view, this.buffered, bytes, view, from, length);
    this.buffered += length;
    this.position += length;
  }

  private resize(size: number): void {
    const resized = Buffer.allocUnsafeSlow(size);
    this.buf.copy(resized, 0, 0, this.buffered);
    this.buf = resized;
    this.view = viewOf(resized);
  }

  /** Writes a `#TS:` annotation before the first command of each second. */
  private annotate(): void {
    const seconds = Math.floor(this.node.engine.now / 1000);
    if (seconds <= this.annotatedAt) return;
    this.annotatedAt = seconds;
    const note = Buffer.from(timestampAnnotation(seconds));
    this.add(note, 0, note.length, viewOf(note));
  }

  private readonly afterReplies = (): void => {
    this.isScheduled = false;
    this.node.replyQueue.prepare();
  };

  private readonly flushBeforeReplies = (): void => this.flush();

  // ── writing ───────────────────────────────────────────────────────────────

  private get seconds(): number {
    return Math.floor(this.node.host.monotonicMs() / 1000);
  }

  /**
   * Writes the buffer to the file, unless the write is postponed by a running fsync. Then fsyncs if the appendfsync
   * policy requires it.
   */
  flush(): void {
    if (this.file === null) return;
    if (this.buffered === 0) this.syncRest(this.file);
    else if (!this.mustWait()) this.write(this.file);
  }

  /** Writes the buffer even if a background fsync is running. */
  flushNow(): void {
    if (this.file === null) return;
    if (this.buffered === 0) this.syncRest(this.file);
    else this.write(this.file);
  }

  /**
   * Called ten times a second to retry postponed writes and run fsyncs that are due. After a write error, the write is
   * retried only once a second.
   */
  tick(tenths: number): void {
    if (this.writeError === null || tenths % 10 === 0) this.flush();
    if (tenths % 10 === 0) this.shrink();
  }

  /**
   * Shrinks a large buffer, but only after a second of low use. Otherwise a workload with large values would reallocate
   * the buffer in every event-loop iteration.
   */
  private shrink(): void {
    const isUnderused = !this.wasBufferUsed && this.buffered === 0 && this.buf.length > MAX_IDLE_BYTES;
    if (isUnderused) this.resize(BUFFER_BYTES);
    this.wasBufferUsed = false;
  }

  private mustWait(): boolean {
    if (this.node.config.appendfsync !== 'everysec' || !this.isSyncing || !this.mayPostpone) return false;
    const now = this.seconds;
    if (this.postponedAt === 0) this.postponedAt = now;
    if (now - this.postponedAt < POSTPONED_SECONDS) return true;
    this.delayedSyncs++;
    this.node.log('notice', SLOW);
    return false;
  }

  private write(file: AppendFile): void {
    const { node, buffered } = this;
    // Writes that an earlier appendfsync policy has left in the buffer are already acknowledged.
    const newBytes = this.postponedAt === 0 && this.writeError === null ? buffered : 0;
    if (this.sleepMicros > 0) node.machine.block(this.sleepMicros / 1000);
    const since = node.host.monotonicMs();
    let written = 0;
    let error = '';
    try {
      written = file.append(this.buf.subarray(0, buffered));
    } catch (thrown) {
      if (!(thrown instanceof FileError)) throw thrown;
      error = thrown.message;
    }
    this.recordLatency(node.host.monotonicMs() - since);
    this.postponedAt = 0;
    if (written < buffered) return this.failed(file, written, error);
    if (this.writeError !== null) {
      node.log('warning', 'The AOF is writable again, so write commands are accepted.');
      this.setWriteError(null);
    }
    this.consume(buffered);
    const { isInCurrent, reason } = this.fsyncFailures;
    // MISCONF does not stop every write, and a reply or an echo would claim that this one is on disk.
    const mustExit = isInCurrent && node.durable !== null && node.config.appendfsync === 'always';
    if (mustExit) this.exitAfterFailedFsync(file, newBytes, reason!);
    else this.syncIfDue(file, newBytes);
  }

  /** Removes `count` written bytes from the buffer and updates the file sizes. */
  private consume(count: number): void {
    this.fileBytes += count;
    this.totalBytes += count;
    this.buffered -= count;
    if (this.buffered > 0) this.buf.copy(this.buf, 0, count, count + this.buffered);
    if (count > this.buf.length / 4) this.wasBufferUsed = true;
  }

  private failed(file: AppendFile, written: number, error: string): void {
    const { node } = this;
    const now = this.seconds;
    const shouldLog = now - this.errorLoggedAt > SECONDS_BETWEEN_ERRORS;
    if (shouldLog) this.errorLoggedAt = now;
    const warn = (text: string): void => {
      if (shouldLog) node.log('warning', text);
    };
    let kept = 0;
    if (written === 0) warn(`Error writing to the AOF file: ${error}`);
    else {
      warn(`The AOF took only ${written} of ${this.buffered} bytes`);
      kept = this.undoShortWrite(file, warn) ? 0 : written;
    }
    if (node.config.appendfsync === 'always') {
      node.log('warning', "Exiting: 'appendfsync always' forbids replying to writes that are not in the AOF.");
      return node.machine.exit(1);
    }
    this.setWriteError(written === 0 ? error : NO_SPACE);
    if (kept > 0) this.consume(kept);
  }

  private undoShortWrite(file: AppendFile, warn: (text: string) => void): boolean {
    try {
      file.truncate(this.fileBytes);
      return true;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      const risk = 'The next start may need aof-load-truncated or sextet check-aof --fix.';
      warn(`The AOF ends in part of a command. ${risk} Cutting it off failed: ${error.message}`);
      return false;
    }
  }

  private recordLatency(ms: number): void {
    const { events } = this.node.diagnosis;
    if (!events.isOn) return;
    const how = this.isSyncing ? 'pending-fsync' : this.isSaving() ? 'active-child' : 'alone';
    events.addSample(`aof-write-${how}`, ms);
    events.addSample('aof-write', ms);
  }

  // ── fsync ─────────────────────────────────────────────────────────────────

  /**
   * Called when the buffer is empty. If earlier writes have not been fsynced yet, fsyncs them according to the
   * appendfsync policy.
   */
  private syncRest(file: AppendFile): void {
    const isUnderWay = this.isSyncing && this.node.config.appendfsync === 'everysec';
    if (this.syncedBytes !== this.fileBytes && !isUnderWay) this.syncIfDue(file, 0);
  }

  private syncIfDue(file: AppendFile, newBytes: number): void {
    const { appendfsync, noAppendfsyncOnRewrite } = this.node.config;
    if (this.fsyncFailures.isInCurrent || (noAppendfsyncOnRewrite && this.isSaving())) return;
    if (appendfsync === 'always') this.syncBeforeReplies(file, newBytes);
    else if (appendfsync === 'everysec' && this.seconds > this.syncedAt) this.syncInBackground(file);
  }

  private syncBeforeReplies(file: AppendFile, newBytes: number): void {
    const { node } = this;
    const since = node.host.monotonicMs();
    try {
      file.sync();
    } catch (error) {
      return this.exitAfterFailedFsync(file, newBytes, messageOf(error));
    }
    node.diagnosis.events.addSample('aof-fsync-always', node.host.monotonicMs() - since);
    this.synced();
    this.markDurable(this.written);
  }

  /**
   * Removes the last `newBytes`, which nobody has been promised, and exits. The OS may keep them in the page cache and
   * never write them. The next process would then load them, and append acknowledged writes behind a hole.
   */
  private exitAfterFailedFsync(file: AppendFile, newBytes: number, reason: string): void {
    const { node } = this;
    const what = "An fsync that 'appendfsync always' requires has failed";
    node.log('warning', `${what}: ${reason}. Exiting...`);
    try {
      file.truncate(this.fileBytes - newBytes);
    } catch (error) {
      node.log('warning', `Cannot remove the unsynced end of the AOF: ${messageOf(error)}`);
      node.durable?.onAofDamaged();
    }
    node.machine.exit(1);
  }

  private synced(): void {
    this.syncedBytes = this.fileBytes;
    this.syncedAt = this.seconds;
  }

  private syncInBackground(file: AppendFile): void {
    if (this.isSyncing) {
      this.syncedAt = this.seconds; // postpone the next fsync by another second
      return;
    }
    const { number } = this;
    const covered = this.written;
    this.isSyncing = true;
    this.synced();
    file.syncInBackground((error) => {
      this.isSyncing = false;
      this.syncEnded(number, error);
      if (error === null) this.markDurable(covered);
      if (this.postponedAt !== 0) this.flush();
    });
  }

  private syncEnded(number: number, error: FileError | null): void {
    const { node, fsyncFailures } = this;
    if (error === null || !fsyncFailures.record(number, error.message)) return;
    node.log('warning', `Fail to fsync the AOF file: ${error.message}`);
    node.writeGuard.update();
  }

  /** Fsyncs synchronously, at shutdown or before switching files. Returns the error, or null on success. */
  syncNow(): string | null {
    const { file, fsyncFailures, number } = this;
    if (file === null || fsyncFailures.isInCurrent) return fsyncFailures.reason;
    try {
      file.sync();
      this.synced();
      this.markDurable(this.written);
      return null;
    } catch (error) {
      const reason = messageOf(error);
      this.syncEnded(number, new FileError('', reason));
      return reason;
    }
  }
}
