/**
 * Runs RDB saves (SAVE, BGSAVE, save points and shutdown) and keeps their statistics.
 *
 *   save 3600 1 ────┐
 *   BGSAVE ─────────┼─▶ SnapshotFile ─▶ INFO persistence ─▶ MISCONF while saves fail
 *   SAVE, shutdown ─┴─▶ blocking save
 *
 * Only one save runs at a time, and never together with the snapshot of a full sync or an AOF rewrite.
 */
import { ERRORS } from '../../base/errors.js';
import type { ReloadOptions, SavingApi } from '../../commands/server/saving.js';
import type { Node } from '../node.js';
import { reloadNow } from './rdb-load.js';
import { auxOf, reportSaveError, moveIntoPlace, saveNow, tempName, writerFor, replacedBySave } from './rdb-file.js';
import { type SnapshotFileResult, ABORT_SIGNAL, SnapshotFile } from './snapshot-file.js';

/** After a failed save, automatic saves are not retried for this many seconds. */
const RETRY_SECONDS = 5;

export interface LoadStats {
  readonly keysLoaded: number;
  readonly keysExpired: number;
  readonly usedMemBytes: number;
}

export class Saving implements SavingApi {
  /**
   * Unix time of the last save in seconds, as reported to clients. `savedAt` is the same instant on the monotonic
   * clock.
   */
  lastSaveAt: number;
  private savedAt: number;
  status: 'ok' | 'err' = 'ok';
  /** The number of saves in a row that have failed. */
  failures = 0;
  /** Duration of the last background snapshot (BGSAVE or full sync) in seconds, or -1 if there has been none. */
  lastSeconds = -1;
  /** The number of saves started (INFO rdb_saves). */
  count = 0;
  /**
   * The number of changes since startup that have been saved to a file. `engine.dirty` counts the remaining, unsaved
   * changes. This counter never decreases, even if snapshots finish out of order.
   */
  private savedChanges = 0;
  /**
   * Statistics about the most recent RDB load. `usedMemBytes` is the file's used-mem aux field, or 0 if the field is
   * absent.
   */
  lastLoad: LoadStats = { keysLoaded: 0, keysExpired: 0, usedMemBytes: 0 };
  private job: SnapshotFile | null = null;
  private triedAt = Number.NEGATIVE_INFINITY;
  private startedAt = 0;
  private isScheduled = false;

  constructor(private readonly node: Node) {
    this.lastSaveAt = this.wallSeconds;
    this.savedAt = this.seconds;
  }

  private get wallSeconds(): number {
    return Math.floor(this.node.host.wallMs() / 1000);
  }

  /** Merges `stats` into `lastLoad`. Called several times during a load. */
  loaded(stats: Partial<LoadStats>): void {
    this.lastLoad = { ...this.lastLoad, ...stats };
  }

  private get seconds(): number {
    return Math.floor(this.node.host.monotonicMs() / 1000);
  }

  /**
   * Seconds since the last save, measured with the wall clock or the monotonic clock, whichever has advanced more. The
   * monotonic clock stops while the machine sleeps, and the wall clock can be set back. Neither should delay a save.
   */
  private get unsavedSeconds(): number {
    return Math.max(this.wallSeconds - this.lastSaveAt, this.seconds - this.savedAt);
  }

  /** True during a BGSAVE, an AOF rewrite or the snapshot of a full sync. */
  get isBusy(): boolean {
    return this.isSaving || this.node.storage.aof.rewriting.isRunning;
  }

  /** True during a BGSAVE or the snapshot of a full sync. */
  get isSaving(): boolean {
    return this.job !== null || this.node.replication.scheduler.isGenerating;
  }

  /** The duration of the running save in seconds, or -1 if none is running (INFO rdb_current_bgsave_time_sec). */
  get currentSeconds(): number {
    return this.isSaving ? this.seconds - this.startedAt : -1;
  }

  /** Called when the snapshot of a BGSAVE or of a full sync starts. */
  snapshotStarted(): void {
    this.startedAt = this.seconds;
  }

  /**
   * Called when a snapshot to a file starts, including one for a disk-based full sync. Redis counts these snapshots in
   * `rdb_saves`, but not diskless ones.
   */
  fileSaveStarted(): void {
    this.snapshotStarted();
    this.count++;
    this.triedAt = this.startedAt;
  }

  /** Called when a snapshot ends, successfully or not. */
  snapshotEnded(): void {
    this.lastSeconds = this.seconds - this.startedAt;
  }

  /** Whether stop-writes-on-bgsave-error currently denies writes. */
  get refusesWrites(): boolean {
    const { stopWritesOnBgsaveError, save } = this.node.config;
    return this.status === 'err' && stopWritesOnBgsaveError && save.length > 0;
  }

  save(): boolean {
    this.count++;
    return this.saveBlocking();
  }

  private saveBlocking(): boolean {
    const { node } = this;
    if (!saveNow(node)) return false;
    this.markSaved(this.changes);
    this.recordSave();
    return true;
  }

  /**
   * The total number of changes to the dataset since startup. A snapshot records this value when it starts, and the
   * value is passed to `markSaved` on success.
   */
  get changes(): number {
    return this.savedChanges + this.node.engine.dirty;
  }

  /**
   * Returns true if a snapshot that started when the change counter was `changes` is at least as recent as every saved
   * file.
   */
  isLatest(changes: number): boolean {
    return changes >= this.savedChanges;
  }

  /** Marks the first `changes` changes since startup as saved, and reduces `engine.dirty` accordingly. */
  markSaved(changes: number): void {
    const unknown = Math.max(0, changes - this.savedChanges);
    this.savedChanges += unknown;
    this.node.engine.dirty -= unknown;
  }

  schedule(): void {
    this.isScheduled = true;
  }

  saveInBackground(): void {
    this.fileSaveStarted();
    this.isScheduled = false;
    const { node } = this;
    const syncsIncrementally = node.config.rdbSaveIncrementalFsync;
    const options = {
      writer: writerFor(node),
      aux: () => auxOf(node),
      nameOf: tempName,
      replaces: replacedBySave(node),
      syncsIncrementally,
    };
    this.job = new SnapshotFile(node, options, (end) => this.ended(end));
    node.log('notice', `Background saving started by pid ${this.job.pid}`);
  }

  private ended(end: SnapshotFileResult): void {
    const { node } = this;
    this.job = null;
    this.snapshotEnded();
    if (end.kind === 'written' && moveIntoPlace(node, end.path)) this.saved(end.changes);
    else this.notSaved(end);
    node.replication.scheduler.startIfDue(); // replicas may be waiting for a full sync
  }

  private saved(changes: number): void {
    this.node.log('notice', 'Background saving terminated with success');
    this.markSaved(changes);
    this.recordSave();
  }

  private recordSave(): void {
    this.lastSaveAt = this.wallSeconds;
    this.savedAt = this.seconds;
    this.setStatus('ok');
  }

  /** Renames the RDB file that was written for a disk-based full sync to dbfilename, and records a successful save. */
  adopt(path: string, changes: number): void {
    const { node } = this;
    if (!moveIntoPlace(node, path)) return this.setStatus('err');
    this.markSaved(changes);
    this.recordSave();
  }

  notSaved(end: SnapshotFileResult): void {
    const { node } = this;
    if (end.kind === 'killed') {
      node.log('warning', `Background saving terminated (signal ${end.signal})`);
      if (end.signal === ABORT_SIGNAL) return;
    } else {
      if (end.kind === 'failed')
        reportSaveError(node, end.path, end.step === 'write' ? 'rdbSaveRio' : end.step, end.reason);
      node.log('warning', 'Background saving error');
    }
    this.setStatus('err');
  }

  private setStatus(status: 'ok' | 'err'): void {
    this.status = status;
    this.failures = status === 'ok' ? 0 : this.failures + 1;
    this.node.writeGuard.update();
  }

  /** Aborts a background save. This does not count as a failed save. */
  abandon(): void {
    if (this.job === null) return;
    this.killJob();
    this.node.log('warning', `Background saving terminated (signal ${ABORT_SIGNAL})`);
    this.snapshotEnded();
  }

  cancel(): 'running' | 'scheduled' | null {
    if (this.job !== null) {
      this.node.log('notice', 'BGSAVE CANCEL stops the running save');
      this.abandon();
      return 'running';
    }
    if (!this.isScheduled) return null;
    this.node.log('notice', 'BGSAVE CANCEL drops the scheduled save');
    this.isScheduled = false;
    return 'scheduled';
  }

  private killJob(): void {
    this.job?.abandon();
    this.job = null;
  }

  /** Aborts a background save because a full sync is about to replace the dataset. */
  abandonForSync(): void {
    if (this.job === null) return;
    const what = 'A full sync replaces the data that is being saved.';
    const then = `Canceling save ${this.job.pid}, so that it cannot overwrite the newer file`;
    this.node.log('notice', `${what} ${then}`);
    this.abandon();
  }

  flushed(): void {
    if (this.node.storage.aof.isLoading) return; // the RDB file may be newer than a FLUSHALL in the AOF
    this.abandon();
    if (this.node.config.save.length > 0) this.saveBlocking();
  }

  /** Aborts a background save at shutdown. */
  abandonForShutdown(): void {
    if (this.job === null) return;
    this.node.log('warning', 'Canceling the running snapshot.');
    this.killJob();
    this.snapshotEnded();
  }

  /** Saves at shutdown. Returns false on failure. */
  saveForShutdown(): boolean {
    this.node.log('notice', 'Saving the final RDB snapshot before exiting.');
    return this.saveBlocking();
  }

  /** Implements DEBUG RELOAD. A background save is aborted first, because it may be writing to the same temp file. */
  reload(how: ReloadOptions): string | null {
    if (this.node.replication.loading !== null) return ERRORS.LOADING; // the save would replace a complete file
    if (how.save) this.abandon();
    if (how.save && !this.saveBlocking()) return 'ERR';
    return reloadNow(this.node, how) ? null : 'ERR Error trying to load the RDB dump';
  }

  /** Called ten times a second. Starts a BGSAVE if one has been scheduled or a save point has been reached. */
  tick(): void {
    if (this.isBusy || this.node.engine.mustSweep || this.node.replication.loading !== null) return;
    if (this.isScheduled && this.mayTry) return this.saveInBackground();
    for (const { seconds, changes } of this.node.config.save) {
      if (this.node.engine.dirty < changes || this.unsavedSeconds <= seconds || !this.mayTry) continue;
      this.node.log('notice', `${changes} changes in ${seconds} seconds. Saving...`);
      return this.saveInBackground();
    }
  }

  private get mayTry(): boolean {
    return this.status === 'ok' || this.seconds - this.triedAt > RETRY_SECONDS;
  }
}
