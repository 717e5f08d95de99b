/**
 * The log beside nodes.conf: each new state is added to it at once, and synced by a thread.
 *
 *    add ──▶ written: a killed process has it        sync ──▶ synced: so has a machine without power
 *
 * Many states share one sync: a state that comes while one runs is served by the next. Two files take turns,
 * nodes.conf.log and nodes.conf.log2: where one grows too long, or could not be synced, the other begins with the whole
 * state. The system reports a failed sync only once, so a file of which one sync failed is not relied on again.
 *
 * Each file begins with what nodes.conf has, so that its reader knows whether it belongs to it.
 */
import { FileError, type Host, type AppendFile } from '../../base/host.js';
import { formatRecord, LOG_ENDINGS, type RecordedState, statesBehind } from './state-record.js';

/** Size beyond which a file does not grow if the other one is free. */
const LONGEST_BYTES = 1 << 20;
/** Syncs between two ticks that may follow each other at once, as an election needs them. */
const QUICK_SYNCS = 10;
/** Pause between two other syncs: slots that move by the hundred share them, and other programs may use this disk. */
const REST_MS = 5;

interface Events {
  /** More states are on disk than before. */
  synced(): void;
  failed(error: FileError): void;
}

export class StateLog {
  /** The newest state that was added, and the newest that is on disk; before any, those of the file. */
  written = 0;
  synced = 0;
  /** The text of `synced`, null where nodes.conf has it. */
  syncedText: Uint8Array | null = null;
  /** Texts that nodes.conf may contain at this moment. */
  inPlace: readonly Uint8Array[] = [];
  private text: Uint8Array | null = null;
  private file: AppendFile | null = null;
  private turn = 0;
  private bytes = 0;
  /** Number of the first state in the current file: once it is synced the other file is free. */
  private first = 0;
  /** True if the other file holds nothing that is not elsewhere. */
  private isOtherFree = true;
  /** Number of the newest state whose sync was asked for. */
  private wanted = 0;
  private isBusy = false;
  private quickSyncs = QUICK_SYNCS;
  private readonly paths: readonly string[];
  /** The files that exist, and whether their names are on disk. */
  private readonly isNamed = new Map<string, boolean>();

  constructor(
    private readonly host: Pick<Host, 'after' | 'endOfIteration' | 'files'>,
    path: string,
    private readonly folder: string,
    private readonly events: Events,
  ) {
    this.paths = LOG_ENDINGS.map((ending) => path + ending);
  }

  /** States that an earlier process has left; null if they do not belong to this nodes.conf. */
  read(inPlace: Uint8Array): RecordedState[] | null {
    return statesBehind(
      inPlace,
      this.paths.map((path) => this.host.files.read(path)),
    );
  }

  /** Makes sure that the states which were read are on disk: then nodes.conf can be written over. */
  keepRead(): void {
    for (const path of this.paths) if (this.host.files.size(path) !== null) this.host.files.sync(path);
    this.host.files.syncDirectory(this.folder);
  }

  /** Adds a state. Throws a FileError if there is no room. */
  add(text: Uint8Array): void {
    if (this.file === null || (this.bytes > LONGEST_BYTES && this.isOtherFree)) this.begin();
    const number = this.written + 1;
    const before = this.bytes > 0 ? [] : this.inPlace.flatMap((old) => formatRecord({ number: 0, text: old }));
    const record = Buffer.concat([...before, ...formatRecord({ number, text })]);
    this.append(record);
    if (this.bytes === 0) this.first = number;
    this.bytes += record.length;
    this.written = number;
    this.text = text;
  }

  /** Begins a file: the other one, if there is one. Where that cannot be opened, all stays as it is. */
  private begin(): void {
    const turn = this.file === null ? this.turn : 1 - this.turn;
    const file = this.host.files.openForAppend(this.paths[turn] as string, 'new');
    if (this.file !== null) {
      this.file.close();
      this.isOtherFree = false;
    }
    this.turn = turn;
    this.file = file;
    if (!this.isNamed.has(this.path)) this.isNamed.set(this.path, false);
    this.bytes = 0;
  }

  private get path(): string {
    return this.paths[this.turn] as string;
  }

  private append(record: Uint8Array): void {
    const file = this.file as AppendFile;
    if (file.append(record) === record.length) return;
    file.truncate(this.bytes);
    throw new FileError('ENOSPC', 'No space left on device');
  }

  /**
   * Begins to sync all that was added so far; `synced` tells when it is on disk. The sync starts after the replies of
   * this turn.
   */
  sync(): void {
    this.wanted = this.written;
    if (this.isBusy || this.synced >= this.wanted) return;
    this.isBusy = true;
    this.host.endOfIteration(() => this.beginSync());
  }

  private beginSync(): void {
    const { file, path, written, text } = this;
    if (file === null || this.synced >= this.wanted) return this.rest();
    const done = (error: FileError | null): void => {
      if (error === null) this.noteSynced(written, text);
      else this.recover(error);
      this.rest();
    };
    file.syncInBackground((error) => {
      if (error !== null || this.isNamed.get(path)) return done(error);
      this.host.files.syncDirectoryInBackground(this.folder, (refusal) => {
        if (this.isNamed.has(path)) this.isNamed.set(path, true);
        done(refusal);
      });
    });
  }

  private rest(): void {
    if (--this.quickSyncs >= 0) this.goOn();
    else this.host.after(REST_MS, () => this.goOn());
  }

  private goOn(): void {
    this.isBusy = false;
    if (this.wanted > this.synced) this.sync();
  }

  /** Ten times a second. */
  tick(): void {
    this.quickSyncs = QUICK_SYNCS;
  }

  /** Syncs, and returns when that is done. */
  syncNow(): void {
    const { file, written, text } = this;
    if (file === null || this.synced === written) return;
    file.sync();
    if (!this.isNamed.get(this.path)) this.host.files.syncDirectory(this.folder);
    this.isNamed.set(this.path, true);
    this.noteSynced(written, text);
  }

  private noteSynced(number: number, text: Uint8Array | null): void {
    if (number <= this.synced) return;
    this.synced = number;
    this.syncedText = text;
    if (number >= this.first) this.isOtherFree = true;
    this.events.synced();
  }

  /** Continues in the other file with the whole state, if that is free. */
  private recover(error: FileError): void {
    const { text } = this;
    if (text === null || this.synced === this.written) return; // nodes.conf has it by now
    if (!this.isOtherFree) return this.events.failed(error);
    try {
      this.begin();
      this.add(text);
      this.sync();
    } catch (second) {
      if (!(second instanceof FileError)) throw second;
      this.events.failed(second);
    }
  }

  /** Empties the log, since nodes.conf has the newest state on disk. */
  clear(): void {
    if (this.bytes > 0) this.file?.truncate(0);
    this.bytes = 0;
    const other = this.paths[1 - this.turn] as string;
    if (this.isNamed.delete(other)) this.host.files.remove(other);
    this.isOtherFree = true;
    this.noteSynced(this.written, null);
    this.syncedText = this.text = null;
  }

  /** Removes both files of the log. */
  remove(): void {
    this.file?.close();
    this.file = null;
    this.isNamed.clear();
    for (const path of this.paths) this.host.files.remove(path);
  }
}
