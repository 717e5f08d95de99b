/**
 * The write-ahead log of nodes.conf. Each new state is appended immediately and synced in the background.
 *
 *    add ──▶ written: survives a killed process        sync ──▶ synced: survives a power failure
 *
 * States added while an fsync is running share the next one. The log alternates between nodes.conf.log and
 * nodes.conf.log2, and switches when a file grows too large or its fsync fails. The OS reports a failed fsync only
 * once, so that file cannot be trusted afterwards.
 *
 * Each file starts with the current content of nodes.conf, so that recovery can tell whether the two belong together.
 */
import { FileError, type Host, type AppendFile, type Timer } from '../../base/host.js';
import { formatRecord, LOG_SUFFIXES, type RecordedState, statesInLogs } from './state-record.js';

/** Once a log file exceeds this size, logging switches to the other file, provided that recovery no longer needs it. */
const MAX_FILE_BYTES = 1 << 20;
/**
 * The number of fsyncs per tick that may run without a pause. This keeps elections fast, because they need several
 * fsyncs in a row.
 */
const QUICK_SYNCS = 10;
/**
 * The pause between fsyncs once QUICK_SYNCS is used up. The pause batches the many saves of a resharding, and leaves
 * disk bandwidth for other programs.
 */
const PAUSE_MS = 5;

interface Events {
  /** Called when `synced` advances. */
  synced(): void;
  failed(error: FileError): void;
}

export class StateLog {
  /** `written` is the sequence number of the last appended state, and `synced` that of the last fsynced state. */
  written = 0;
  synced = 0;
  /** The content of the last fsynced state, or null if nodes.conf already contains that state. */
  syncedText: Uint8Array | null = null;
  /**
   * Every content that nodes.conf could have after a crash. There is more than one while a checkpoint is incomplete.
   */
  inPlace: readonly Uint8Array[] = [];
  private text: Uint8Array | null = null;
  private file: AppendFile | null = null;
  private fileIndex = 0;
  private bytes = 0;
  /**
   * The sequence number of the first state in the current log file. Once that state is synced, the other log file can
   * be reused.
   */
  private first = 0;
  /** True if the other file is no longer needed for recovery. */
  private isOtherFree = true;
  /** The sequence number of the latest state for which a sync was requested. */
  private wanted = 0;
  private isBusy = false;
  private pauseTimer: Timer | null = null;
  private quickSyncs = QUICK_SYNCS;
  private readonly paths: readonly string[];
  /** Maps each existing log file to whether its directory entry has been fsynced. */
  private readonly isEntrySynced = new Map<string, boolean>();

  constructor(
    private readonly host: Pick<Host, 'after' | 'endOfIteration' | 'files'>,
    private readonly confPath: string,
    private readonly dir: string,
    private readonly events: Events,
  ) {
    this.paths = LOG_SUFFIXES.map((ending) => confPath + ending);
  }

  /**
   * Reads the states logged by a previous process. Returns null if the log does not match `inPlace`, the current
   * content of nodes.conf.
   */
  read(inPlace: Uint8Array): RecordedState[] | null {
    return statesInLogs(
      inPlace,
      this.paths.map((path) => this.host.files.read(path)),
    );
  }

  /** Fsyncs the log files left by a previous process, so that nodes.conf can be overwritten safely. */
  syncExisting(): void {
    for (const path of this.paths) if (this.host.files.size(path) !== null) this.host.files.sync(path);
    this.host.files.syncDirectory(this.dir);
  }

  /** Appends a state. Throws a FileError if the disk is full. */
  add(text: Uint8Array): void {
    this.addTo(this.file === null || (this.bytes > MAX_FILE_BYTES && this.isOtherFree) ? null : this.file, text);
  }

  /** Appends a state to `file`, or to the next log file if `file` is null. */
  private addTo(file: AppendFile | null, text: Uint8Array): void {
    const number = this.written + 1;
    const isFirst = file === null || this.bytes === 0;
    const before = isFirst ? this.inPlace.flatMap((old) => formatRecord({ number: 0, text: old })) : [];
    const record = Buffer.concat([...before, ...formatRecord({ number, text })]);
    if (file === null) this.beginWith(record);
    else appendWhole(file, record, this.bytes);
    if (isFirst) this.first = number;
    this.bytes += record.length;
    this.written = number;
    this.text = text;
  }

  /**
   * Opens the first log file, or switches to the other one. The current file stays in use unless the record is stored,
   * because an fsync of an empty file would count for the states that only the current one has.
   */
  private beginWith(record: Uint8Array): void {
    const fileIndex = this.file === null ? this.fileIndex : 1 - this.fileIndex;
    const path = this.paths[fileIndex] as string;
    const file = this.host.files.openForAppend(path, 'new', this.confPath);
    if (!this.isEntrySynced.has(path)) this.isEntrySynced.set(path, false);
    try {
      appendWhole(file, record, 0);
    } catch (error) {
      file.close();
      throw error;
    }
    if (this.file !== null) {
      this.file.close();
      this.isOtherFree = false;
    }
    this.fileIndex = fileIndex;
    this.file = file;
    this.bytes = 0;
  }

  /** False from a switch of files until the first fsync of the new one. */
  get isSyncedInCurrentFile(): boolean {
    return this.isOtherFree;
  }

  private get path(): string {
    return this.paths[this.fileIndex] as string;
  }

  /**
   * Requests a background fsync of all states appended so far. The fsync starts after this event-loop iteration's
   * replies have been sent, and `events.synced` is called when it completes.
   */
  sync(): void {
    this.wanted = this.written;
    if (this.isBusy || this.synced >= this.wanted) return;
    this.isBusy = true;
    this.host.endOfIteration(() => this.beginSync());
  }

  private beginSync(): void {
    const { file, path, written, text } = this;
    if (file === null || this.synced >= this.wanted) return this.pause();
    const done = (error: FileError | null): void => {
      if (error === null) this.noteSynced(written, text);
      else this.recover(error);
      this.pause();
    };
    file.syncInBackground((error) => {
      if (error !== null || this.isEntrySynced.get(path)) return done(error);
      this.host.files.syncDirectoryInBackground(this.dir, (refusal) => {
        if (this.isEntrySynced.has(path)) this.isEntrySynced.set(path, true);
        done(refusal);
      });
    });
  }

  private pause(): void {
    if (--this.quickSyncs >= 0) this.resume();
    else this.pauseTimer = this.host.after(PAUSE_MS, () => this.resume());
  }

  /** Skips the current or next pause. A client that waits for its reply adds no saves that the pause could batch. */
  endPause(): void {
    if (this.pauseTimer === null) this.quickSyncs = Math.max(this.quickSyncs, 1);
    else {
      this.pauseTimer.cancel();
      this.resume();
    }
  }

  private resume(): void {
    this.pauseTimer = null;
    this.isBusy = false;
    if (this.wanted > this.synced) this.sync();
  }

  /** Resets the allowance of back-to-back fsyncs, unless the saves keep coming. Called ten times a second. */
  tick(): void {
    this.quickSyncs = this.quickSyncs < -QUICK_SYNCS / 2 ? 0 : QUICK_SYNCS;
  }

  /** Fsyncs the log synchronously, blocking the event loop. */
  syncNow(): void {
    const { file, written, text } = this;
    if (file === null || this.synced === written) return;
    file.sync();
    if (!this.isEntrySynced.get(this.path)) this.host.files.syncDirectory(this.dir);
    this.isEntrySynced.set(this.path, true);
    this.noteSynced(written, text);
  }

  private noteSynced(number: number, text: Uint8Array | null): void {
    if (number <= this.synced) return;
    this.synced = number;
    this.syncedText = text;
    if (number >= this.first) this.isOtherFree = true;
    this.events.synced();
  }

  /** Recovers from a failed fsync by writing the latest state to the other file, if that one is free. */
  private recover(error: FileError): void {
    const { text } = this;
    if (text === null || this.synced === this.written) return; // the state reached the disk in the meantime
    if (!this.isOtherFree) return this.events.failed(error);
    try {
      this.addTo(null, text);
      this.sync();
    } catch (second) {
      if (!(second instanceof FileError)) throw second;
      this.events.failed(second);
    }
  }

  /** Truncates the log. Called once the latest state has been written to nodes.conf and fsynced. */
  clear(): void {
    if (this.bytes > 0) this.file?.truncate(0);
    this.bytes = 0;
    const other = this.paths[1 - this.fileIndex] as string;
    if (this.isEntrySynced.delete(other)) this.host.files.remove(other);
    this.isOtherFree = true;
    this.noteSynced(this.written, null);
    this.syncedText = this.text = null;
  }

  /** Deletes both log files. */
  remove(): void {
    this.file?.close();
    this.file = null;
    this.isEntrySynced.clear();
    for (const path of this.paths) this.host.files.remove(path);
  }
}

/** Appends the whole record to a file of `size` bytes, or nothing. */
function appendWhole(file: AppendFile, record: Uint8Array, size: number): void {
  if (file.append(record) === record.length) return;
  file.truncate(size);
  throw new FileError('ENOSPC', 'No space left on device');
}
