/**
 * Decides when keys are saved into the file, and keeps the figures of the last save: SAVE, BGSAVE, the `save` points,
 * the end.
 *
 *   save 3600 1 ─┐
 *   BGSAVE ──────┼─▶ SnapshotFile ─▶ figures of INFO persistence ─▶ MISCONF while it fails
 *   SAVE, end ───┴─▶ at once
 *
 * One save runs at a time, and none beside a snapshot for replicas.
 */
import type { ReloadOptions, SavingApi } from '../../commands/server/saving.js';
import type { Node } from '../node.js';
import { reloadNow } from './rdb-load.js';
import { auxOf, failed, moveIntoPlace, saveNow, tempName, writerFor } from './rdb-file.js';
import { type FileEnd, NOT_WANTED, SnapshotFile } from './snapshot-file.js';

/** Seconds that save points wait after a save that failed. */
const RETRY_SECONDS = 5;

export interface LoadFigures {
  readonly keysLoaded: number;
  readonly keysExpired: number;
  readonly makerBytes: number;
}

export class Saving implements SavingApi {
  /**
   * Time of the last save for clients, in wall seconds. Waiting times are measured with the clock that never goes back.
   */
  lastSaveAt: number;
  private savedAt: number;
  status: 'ok' | 'err' = 'ok';
  /** Seconds that the last snapshot in the background took, for the file or for replicas; -1 before the first. */
  lastSeconds = -1;
  /** Saves begun: INFO rdb_saves. */
  count = 0;
  /**
   * Number of changes since the start that are contained in some saved file; later ones are `engine.dirty`. Files that
   * are written at the same time may be completed in any order, and each counts what no other has counted.
   */
  private settled = 0;
  /** Figures of the file loaded last; `makerBytes` is the memory of its maker, 0 where the file does not tell. */
  lastLoad: LoadFigures = { keysLoaded: 0, keysExpired: 0, makerBytes: 0 };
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

  /** Notes figures of a file, as they become known while it is loaded. */
  loaded(figures: Partial<LoadFigures>): void {
    this.lastLoad = { ...this.lastLoad, ...figures };
  }

  private get seconds(): number {
    return Math.floor(this.node.host.monotonicMs() / 1000);
  }

  /**
   * Seconds since the last save. While the machine slept only the wall clock went on; setting that back does not put a
   * save off.
   */
  private get unsavedSeconds(): number {
    return Math.max(this.wallSeconds - this.lastSaveAt, this.seconds - this.savedAt);
  }

  /** True while any snapshot is being taken, or its file is not complete. */
  get isBusy(): boolean {
    return this.isSaving || this.node.storage.aof.rewriting.isOn;
  }

  /** True while a snapshot for the file or for replicas is being taken. */
  get isSaving(): boolean {
    return this.job !== null || this.node.replication.scheduler.isGenerating;
  }

  /** INFO rdb_current_bgsave_time_sec; -1 while there is no save. */
  get currentSeconds(): number {
    return this.isSaving ? this.seconds - this.startedAt : -1;
  }

  /** Called when a snapshot begins, for the file or for replicas. */
  begun(): void {
    this.startedAt = this.seconds;
  }

  /** Called when a snapshot into a file begins, even one for replicas. Redis counts only these in `rdb_saves`. */
  fileBegun(): void {
    this.begun();
    this.count++;
    this.triedAt = this.startedAt;
  }

  /** Called when nothing more of the snapshot is written, whether it succeeded or not. */
  over(): void {
    this.lastSeconds = this.seconds - this.startedAt;
  }

  /** stop-writes-on-bgsave-error: clients are told that what they write may never be saved. */
  get refusesWrites(): boolean {
    const { stopWritesOnBgsaveError, save } = this.node.config;
    return this.status === 'err' && stopWritesOnBgsaveError && save.length > 0;
  }

  save(): boolean {
    this.count++;
    return this.saveWhole();
  }

  private saveWhole(): boolean {
    const { node } = this;
    if (!saveNow(node)) return false;
    this.settle(this.changes);
    this.madeFile();
    return true;
  }

  /**
   * Number of all changes since the start. Noted at the moment of a snapshot, it tells later which changes that
   * contains.
   */
  get changes(): number {
    return this.settled + this.node.engine.dirty;
  }

  /** True if no saved file contains more changes than this one. */
  isLatest(changes: number): boolean {
    return changes >= this.settled;
  }

  /** Notes that some file contains this number of changes. */
  settle(changes: number): void {
    const unknown = Math.max(0, changes - this.settled);
    this.settled += unknown;
    this.node.engine.dirty -= unknown;
  }

  schedule(): void {
    this.isScheduled = true;
  }

  saveInBackground(): void {
    this.fileBegun();
    this.isScheduled = false;
    const { node } = this;
    const syncsIncrementally = node.config.rdbSaveIncrementalFsync;
    const order = { writer: writerFor(node), aux: () => auxOf(node), nameOf: tempName, syncsIncrementally };
    this.job = new SnapshotFile(node, order, (end) => this.ended(end));
    node.log('notice', `Background saving started by pid ${this.job.pid}`);
  }

  private ended(end: FileEnd): void {
    const { node } = this;
    this.job = null;
    this.over();
    if (end.kind === 'written' && moveIntoPlace(node, end.path)) this.saved(end.changes);
    else this.notSaved(end);
    node.replication.scheduler.startIfDue(); // replicas may have waited for this one to end
  }

  private saved(changes: number): void {
    this.node.log('notice', 'Background saving terminated with success');
    this.settle(changes);
    this.madeFile();
  }

  private madeFile(): void {
    this.lastSaveAt = this.wallSeconds;
    this.savedAt = this.seconds;
    this.setStatus('ok');
  }

  /**
   * Makes a snapshot for replicas, complete and durable, the file of the last save once no replica reads it any more:
   * it is as good as any.
   */
  adopt(path: string, changes: number): void {
    const { node } = this;
    if (!moveIntoPlace(node, path)) return this.setStatus('err');
    this.settle(changes);
    this.madeFile();
  }

  notSaved(end: FileEnd): void {
    const { node } = this;
    if (end.kind === 'killed') {
      node.log('warning', `Background saving terminated by signal ${end.signal}`);
      if (end.signal === NOT_WANTED) return;
    } else {
      if (end.kind === 'failed') failed(node, end.path, end.step === 'write' ? 'rdbSaveRio' : end.step, end.reason);
      node.log('warning', 'Background saving error');
    }
    this.setStatus('err');
  }

  private setStatus(status: 'ok' | 'err'): void {
    this.status = status;
    this.node.writeGuard.update();
  }

  /** Breaks a save in the background off: what it writes is not wanted any more, and that is no failure. */
  abandon(): void {
    if (this.job === null) return;
    this.breakOff();
    this.node.log('warning', `Background saving terminated by signal ${NOT_WANTED}`);
    this.over();
  }

  private breakOff(): void {
    this.job?.abandon();
    this.job = null;
  }

  /** Abandons a save because keys of a primary are about to replace those that are being saved. */
  abandonForSync(): void {
    if (this.job === null) return;
    const what =
      'Replica is about to load the RDB file received from the master, but there is a pending RDB child running.';
    const then = `Killing process ${this.job.pid} and removing its temp file to avoid any race`;
    this.node.log('notice', `${what} ${then}`);
    this.abandon();
  }

  flushed(): void {
    this.abandon();
    if (this.node.config.save.length > 0) this.saveWhole();
  }

  /** Abandons a running save at the end of the process. */
  abandonFinally(): void {
    if (this.job === null) return;
    this.node.log('warning', 'There is a child saving an .rdb. Killing it!');
    this.breakOff();
    this.over();
  }

  /** Saves at the end of the process. False if that failed. */
  saveFinally(): boolean {
    this.node.log('notice', 'Saving the final RDB snapshot before exiting.');
    return this.saveWhole();
  }

  /** Abandons a running save first: threads may be writing the very file that is made here. */
  reload(how: ReloadOptions): string | null {
    if (how.save) this.abandon();
    if (how.save && !this.saveWhole()) return 'ERR';
    return reloadNow(this.node, how) ? null : 'ERR Error trying to load the RDB dump';
  }

  /** Ten times a second. */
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
