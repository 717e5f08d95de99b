/**
 * The file that is being written: what was done in a turn of the event loop goes into it by one write, ahead of the
 * replies of that turn (`Outbox.before`).
 *
 *   append ─▶ buffer ─▶ one write ─▶ always     synced before any reply is sent; if that fails, the process ends
 *               ▲          │         everysec   synced once a second by a thread
 *               │          │         no         synced when the system likes
 *               └──────────┴ short: the file is cut back, the bytes stay here, writes are refused (MISCONF)
 *
 * A sync that fails may have left a hole in the file: see holes.ts.
 *
 * With everysec a write waits while a sync runs, since the system would make it wait as well; but for no longer than
 * two seconds.
 *
 * HOT. `append` is called for each command that changed something. bench: SET with appendonly
 */
import { copyBytes, viewOf } from '../../../base/bytes.js';
import { FileError, type AppendFile, messageOf } from '../../../base/host.js';
import { timestampAnnotation } from '../../../persistence/aof/aof-writer.js';
import type { Node } from '../../node.js';
import { Holes } from './holes.js';

/** Size of the buffer at first, and after it had to grow. */
const BUFFER_BYTES = 64 * 1024;
const KEPT_BYTES = 1024 * 1024;
const POSTPONED_SECONDS = 2;
/** Pause between log lines about a disk that stays full. */
const SECONDS_BETWEEN_ERRORS = 30;
const NO_SPACE = 'No space left on device';
const SLOW =
  'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting for fsync to ' +
  'complete, this may slow down Redis.';

export class AppendLog {
  /** Bytes of the file, and of all files together: aof_current_size. */
  fileBytes = 0;
  totalBytes = 0;
  /** INFO aof_delayed_fsync. */
  delayedSyncs = 0;
  /** DEBUG AOF-FLUSH-SLEEP: the process stands still for this time before each write. */
  sleepMicros = 0;
  readonly holes = new Holes();
  /** Why the last write failed. */
  private writeTrouble: string | null = null;
  private file: AppendFile | null = null;
  /** Number of the file, by which its holes are noted. */
  private number = 0;
  private buf = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  private view = viewOf(this.buf);
  private held = 0;
  private isRoomUsed = false;
  private syncedBytes = 0;
  private isSyncing = false;
  private isArmed = false;
  /** Time of the last sync, in whole seconds of the clock that never goes back: with the wall clock, an hour back would
   *  be an hour without a sync. */
  private syncedAt = 0;
  private postponedAt = 0;
  private complainedAt = Number.NEGATIVE_INFINITY;
  private annotatedAt = 0;

  constructor(
    private readonly node: Node,
    private readonly isSaving: () => boolean,
  ) {}

  // ── its file ──────────────────────────────────────────────────────────────

  get isOpen(): boolean {
    return this.file !== null;
  }

  /** Continues with this file, which has `bytes` bytes; the one before is synced and closed by a thread. */
  open(file: AppendFile, bytes: number): void {
    if (this.file !== null) {
      const { number } = this;
      this.file.syncInBackground((error) => this.syncEnded(number, error));
      this.file.close();
      this.syncedAt = this.seconds;
    }
    this.file = file;
    this.number = this.holes.begin();
    this.fileBytes = this.syncedBytes = bytes;
  }

  /** Writes and syncs everything, as far as that can be done, and closes the file. */
  close(): void {
    if (this.file === null) return;
    this.flushNow();
    this.syncNow();
    this.file.close();
    this.file = null;
    this.held = this.fileBytes = this.syncedBytes = 0;
    this.postponedAt = 0;
    this.holes.begin();
  }

  /** Closes the file and drops the bytes that wait: they are not needed any more. */
  drop(): void {
    this.file?.close();
    this.file = null;
    this.held = 0;
    this.holes.begin();
    this.based();
  }

  /** Bytes that wait to be written, and the memory that is kept for them. */
  get waitingBytes(): number {
    return this.held;
  }
  get capacity(): number {
    return this.file === null ? 0 : this.buf.length;
  }

  get syncsBeside(): number {
    return this.isSyncing ? 1 : 0;
  }

  // ── trouble ───────────────────────────────────────────────────────────────

  /** The reason why no data may be changed at the moment, or null. */
  get trouble(): string | null {
    return this.writeTrouble ?? this.holes.reason;
  }

  /** True if there are changes that the file lacks, and that the disk does not take. */
  get isStuck(): boolean {
    return this.writeTrouble !== null && this.held > 0;
  }

  /** True if nothing was written to this file: then it can follow a base of this moment as well as a new file. */
  get isUntouched(): boolean {
    return this.isOpen && this.fileBytes === 0 && this.held === 0 && !this.holes.isInCurrent;
  }

  /** Called when there is a base for the current file. */
  based(): void {
    this.holes.based();
    this.node.writeGuard.update();
  }

  /** Forgets earlier errors, since the log begins again. */
  forgive(): void {
    const { node } = this;
    this.syncedAt = this.seconds;
    if (this.holes.reason !== null) node.log('warning', 'AOF reopen, just ignore the AOF fsync error in bio job');
    if (this.writeTrouble !== null) node.log('warning', 'AOF reopen, just ignore the last error.');
    this.writeTrouble = null;
    this.based();
  }

  private setWriteTrouble(trouble: string | null): void {
    this.writeTrouble = trouble;
    this.node.writeGuard.update();
  }

  // ── appending ─────────────────────────────────────────────────────────────

  append(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    if (this.node.config.aofTimestampEnabled) this.annotate();
    this.add(bytes, from, to, view);
    const { replyQueue, host } = this.node;
    replyQueue.writeAof = this.flushInTurn;
    if (this.isArmed) return;
    this.isArmed = true;
    host.endOfIteration(this.endOfIteration); // there may be no reply at all
  }

  private add(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    const length = to - from;
    if (this.held + length > this.buf.length) this.resize(Math.max(this.held + length, this.buf.length * 2));
    copyBytes(this.buf, this.view, this.held, bytes, view, from, length);
    this.held += length;
  }

  private resize(size: number): void {
    const resized = Buffer.allocUnsafeSlow(size);
    this.buf.copy(resized, 0, 0, this.held);
    this.buf = resized;
    this.view = viewOf(resized);
  }

  /** `#TS:` in front of the first command of a second. */
  private annotate(): void {
    const seconds = Math.floor(this.node.engine.now / 1000);
    if (seconds <= this.annotatedAt) return;
    this.annotatedAt = seconds;
    const note = Buffer.from(timestampAnnotation(seconds));
    this.add(note, 0, note.length, viewOf(note));
  }

  private readonly endOfIteration = (): void => {
    this.isArmed = false;
    this.node.replyQueue.prepare();
  };

  private readonly flushInTurn = (): void => this.flush();

  // ── writing ───────────────────────────────────────────────────────────────

  private get seconds(): number {
    return Math.floor(this.node.host.monotonicMs() / 1000);
  }

  /** Writes what waits, unless a sync is under way; and syncs what is due. */
  flush(): void {
    if (this.file === null) return;
    if (this.held === 0) this.syncRest(this.file);
    else if (!this.mustWait()) this.write(this.file);
  }

  /** Writes what waits, whatever else is going on. */
  flushNow(): void {
    if (this.file === null) return;
    if (this.held === 0) this.syncRest(this.file);
    else this.write(this.file);
  }

  /** Ten times a second: writes what was put off, and syncs if no new write would cause that. A disk that was full is
   *  asked again once a second. */
  tick(tenths: number): void {
    if (this.writeTrouble === null || tenths % 10 === 0) this.flush();
    if (tenths % 10 === 0) this.shrink();
  }

  /** Gives up a long buffer that a second had no use for: long values would make it grow anew in each turn. */
  private shrink(): void {
    const isSpare = !this.isRoomUsed && this.held === 0 && this.buf.length > KEPT_BYTES;
    if (isSpare) this.resize(BUFFER_BYTES);
    this.isRoomUsed = false;
  }

  private mustWait(): boolean {
    if (this.node.config.appendfsync !== 'everysec' || !this.isSyncing) return false;
    const now = this.seconds;
    if (this.postponedAt === 0) this.postponedAt = now;
    if (now - this.postponedAt < POSTPONED_SECONDS) return true;
    this.delayedSyncs++;
    this.node.log('notice', SLOW);
    return false;
  }

  private write(file: AppendFile): void {
    const { node, held } = this;
    if (this.sleepMicros > 0) node.machine.block(this.sleepMicros / 1000);
    const since = node.host.monotonicMs();
    let written = 0;
    let error = '';
    try {
      written = file.append(this.buf.subarray(0, held));
    } catch (thrown) {
      if (!(thrown instanceof FileError)) throw thrown;
      error = thrown.message;
    }
    this.noteWrite(node.host.monotonicMs() - since);
    this.postponedAt = 0;
    if (written < held) return this.failed(file, written, error);
    if (this.writeTrouble !== null) {
      node.log('warning', 'AOF write error looks solved, Redis can write again.');
      this.setWriteTrouble(null);
    }
    this.took(held);
    this.syncIfDue(file);
  }

  /** Notes that this many bytes are in the file. */
  private took(count: number): void {
    this.fileBytes += count;
    this.totalBytes += count;
    this.held -= count;
    if (this.held > 0) this.buf.copy(this.buf, 0, count, count + this.held);
    if (count > this.buf.length / 4) this.isRoomUsed = true;
  }

  private failed(file: AppendFile, written: number, error: string): void {
    const { node } = this;
    const now = this.seconds;
    const speaks = now - this.complainedAt > SECONDS_BETWEEN_ERRORS;
    if (speaks) this.complainedAt = now;
    const say = (text: string): void => {
      if (speaks) node.log('warning', text);
    };
    let kept = 0;
    if (written === 0) say(`Error writing to the AOF file: ${error}`);
    else {
      say(`Short write while writing to the AOF file: (nwritten=${written}, expected=${this.held})`);
      kept = this.cutBack(file, say) ? 0 : written;
    }
    if (node.config.appendfsync === 'always') {
      node.log('warning', "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...");
      return node.machine.exit(1);
    }
    this.setWriteTrouble(written === 0 ? error : NO_SPACE);
    if (kept > 0) this.took(kept);
  }

  private cutBack(file: AppendFile, say: (text: string) => void): boolean {
    try {
      file.truncate(this.fileBytes);
      return true;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      const risk = 'Redis may refuse to load the AOF the next time it starts.';
      say(`Could not remove short write from the append-only file.  ${risk}  ftruncate: ${error.message}`);
      return false;
    }
  }

  private noteWrite(ms: number): void {
    const { events } = this.node.diagnosis;
    if (!events.isOn) return;
    const how = this.isSyncing ? 'pending-fsync' : this.isSaving() ? 'active-child' : 'alone';
    events.note(`aof-write-${how}`, ms);
    events.note('aof-write', ms);
  }

  // ── syncing ───────────────────────────────────────────────────────────────

  /** Syncs written bytes if that is due, while nothing waits to be written. */
  private syncRest(file: AppendFile): void {
    const isUnderWay = this.isSyncing && this.node.config.appendfsync === 'everysec';
    if (this.syncedBytes !== this.fileBytes && !isUnderWay) this.syncIfDue(file);
  }

  private syncIfDue(file: AppendFile): void {
    const { appendfsync, noAppendfsyncOnRewrite } = this.node.config;
    if (this.holes.isInCurrent || (noAppendfsyncOnRewrite && this.isSaving())) return;
    if (appendfsync === 'always') this.syncBeforeReplies(file);
    else if (appendfsync === 'everysec' && this.seconds > this.syncedAt) this.syncBeside(file);
  }

  private syncBeforeReplies(file: AppendFile): void {
    const { node } = this;
    const since = node.host.monotonicMs();
    try {
      file.sync();
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      const what = "Can't persist AOF for fsync error when the AOF fsync policy is 'always'";
      node.log('warning', `${what}: ${error.message}. Exiting...`);
      return node.machine.exit(1);
    }
    node.diagnosis.events.note('aof-fsync-always', node.host.monotonicMs() - since);
    this.synced();
  }

  private synced(): void {
    this.syncedBytes = this.fileBytes;
    this.syncedAt = this.seconds;
  }

  private syncBeside(file: AppendFile): void {
    if (this.isSyncing) {
      this.syncedAt = this.seconds; // the next one has to wait for its second as well
      return;
    }
    const { number } = this;
    this.isSyncing = true;
    this.synced();
    file.syncInBackground((error) => {
      this.isSyncing = false;
      this.syncEnded(number, error);
      if (this.postponedAt !== 0) this.flush();
    });
  }

  private syncEnded(number: number, error: FileError | null): void {
    const { node, holes } = this;
    if (error === null || !holes.found(number, error.message)) return;
    node.log('warning', `Fail to fsync the AOF file: ${error.message}`);
    node.writeGuard.update();
  }

  /** Syncs before it returns: at the end, or when another file begins. Null, or the error. */
  syncNow(): string | null {
    const { file, holes, number } = this;
    if (file === null || holes.isInCurrent) return holes.reason;
    try {
      file.sync();
      this.synced();
      return null;
    } catch (error) {
      const reason = messageOf(error);
      this.syncEnded(number, new FileError('', reason));
      return reason;
    }
  }
}
