/**
 * Persists nodes.conf through a write-ahead log (state-log.ts), without blocking the event loop.
 *
 *    soon       by the next tick or reply ──┐
 *    written    appended now ───────────────┼──▶ nodes.conf.log ──background fsync──▶ checkpoint to nodes.conf
 *    durable    appended now and synced ────┘                     (`syncedUpTo`)
 *
 * A checkpoint overwrites nodes.conf in place, as Redis does, so that links, mounts and locks on the file stay valid. A
 * crash can leave that write incomplete, so a checkpoint starts only after the same state has been synced to the log. A
 * clean shutdown removes the log.
 *
 * At startup, the newest state in the log is used if nodes.conf matches a logged state or is a partial overwrite of one
 * by another. Otherwise nodes.conf takes precedence over the log. It was edited by hand, or the log is outdated: the
 * truncation after a checkpoint is not synced, so a power failure can bring back the first of the earlier records. The
 * two cases can leave the same bytes, so the warning names both.
 *
 * Checkpoints are limited to about 5 % of the elapsed time, so they are less frequent on a slow disk.
 */
import { FileError, type Files, type Host, type AppendFile } from '../../base/host.js';
import type { SavedCluster } from '../../gossip/node-table.js';
import { formatNodesConf, parseNodesConf, type ReadConf } from '../../gossip/nodes-conf.js';
import { dropReplacement, readReplacement } from './older-replacement.js';
import { StateLog } from './state-log.js';
import type { RecordedState } from './state-record.js';

/** After a checkpoint, the next one is delayed by this multiple of the checkpoint's duration. */
const PAUSE_FACTOR = 20;
/** How long to wait before retrying a checkpoint that failed because the disk was full. */
const DISK_FULL_PAUSE_MS = 1000;

export class NodesFile {
  /** Called when `syncedUpTo` advances. */
  onSynced: () => void = () => {};
  /** Called when the cluster state cannot be persisted. */
  onFailed: (reason: string) => void = () => {};
  /**
   * Returns true if a save must fail when the log is full. Without the log, a torn overwrite cannot be repaired, and
   * may parse as a mix of two states. `isLastTry` means that the caller cannot wait for disk space.
   */
  requiresLog: (isLastTry: boolean) => boolean = () => false;
  private readonly files: Files;
  private readonly dir: string;
  private readonly log: StateLog;
  private waiting: SavedCluster | null = null;
  /** The sequence number of the last state that was written to nodes.conf and fsynced. */
  private checkpointed = 0;
  private isCheckpointing = false;
  private hasFailedOnce = false;
  private nextCheckpointAt = 0;

  constructor(
    private readonly host: Host,
    private readonly path: string,
  ) {
    const slash = path.lastIndexOf('/');
    this.files = host.files;
    this.dir = slash < 0 ? '.' : path.slice(0, slash || 1);
    this.log = new StateLog(host, path, this.dir, {
      synced: () => this.onLogSynced(),
      failed: (error) => this.onFailed(error.message),
    });
  }

  // ── startup ───────────────────────────────────────────────────────────────

  /**
   * Reads the saved cluster configuration, recovering it from the log if necessary. Returns null if nothing has been
   * saved.
   */
  read(): ReadConf | null {
    const { files, log, path } = this;
    const inPlace = files.read(path);
    if (inPlace === null) return this.startFresh();
    const states = log.read(inPlace);
    const newest = states?.at(-1);
    if (newest !== undefined && newest.text.length > 0) return this.recoverFromLog(newest);
    if (inPlace.length === 0) return this.startFresh();
    const read = parseNodesConf(inPlace);
    if (!read.ok) return read; // keep the log, in case the operator restores nodes.conf
    log.remove();
    log.inPlace = [inPlace];
    if (states === null) {
      read.warnings.push(
        `${path} matches no state in its log, so the log is discarded. ` +
          `Either ${path} was edited, or a power failure left an outdated log.`,
      );
    }
    const replacement = readReplacement(files, path, read.saved);
    return replacement === null ? read : this.replaceBy(replacement);
  }

  private startFresh(): null {
    this.log.remove();
    this.log.inPlace = [new Uint8Array(0)];
    return null;
  }

  /** Recovers after a crash by writing the newest logged state to nodes.conf. */
  private recoverFromLog({ number, text }: RecordedState): ReadConf {
    this.log.syncExisting();
    this.log.written = number;
    this.checkpointNow(text);
    this.log.remove();
    return parseNodesConf(text);
  }

  private replaceBy(text: Uint8Array): ReadConf {
    this.log.add(text);
    this.log.syncNow();
    this.checkpointNow(text);
    dropReplacement(this.files, this.path, this.dir);
    return parseNodesConf(text);
  }

  // ── saving ────────────────────────────────────────────────────────────────

  writeSoon(state: SavedCluster): void {
    this.waiting = state;
  }

  writeWaiting(): void {
    if (this.waiting !== null) this.write(this.waiting);
  }

  /** Appends a state to the log, so that it survives a crash of this process. */
  write(state: SavedCluster, isLastTry = false): void {
    this.waiting = state; // for the next tick, if this write throws
    const text = Buffer.from(formatNodesConf(state), 'latin1');
    try {
      this.log.add(text);
    } catch (error) {
      if (!(error instanceof FileError) || this.requiresLog(isLastTry)) throw error;
      this.log.written++;
      this.checkpointNow(text); // the disk is full, but overwriting nodes.conf may still work
    }
    this.waiting = null;
  }

  /**
   * Appends a state to the log, requests an fsync, and returns the state's sequence number. The state is durable once
   * `syncedUpTo` reaches that number.
   */
  saveDurably(state: SavedCluster, isLastTry = false): number {
    this.write(state, isLastTry);
    this.log.sync();
    return this.log.written;
  }

  endPause(): void {
    this.log.endPause();
  }

  get syncedUpTo(): number {
    return this.log.synced;
  }

  /** Fsyncs the log synchronously, blocking the event loop. */
  syncNow(): void {
    this.log.syncNow();
  }

  tick(): void {
    this.log.tick();
    this.writeWaiting();
    if (
      this.isCheckpointing ||
      this.checkpointed === this.log.written ||
      this.host.monotonicMs() < this.nextCheckpointAt
    )
      return;
    // The next switch erases the other log file. If only that file had the state in nodes.conf, recovery would take
    // nodes.conf for an edited file and discard the log.
    if (this.log.synced > this.checkpointed && this.log.isSyncedInCurrentFile) this.checkpoint();
    else this.log.sync();
  }

  private onLogSynced(): void {
    this.onSynced();
    const isDue = !this.isCheckpointing && this.host.monotonicMs() >= this.nextCheckpointAt;
    if (isDue && this.log.synced === this.log.written && this.checkpointed < this.log.synced) this.checkpoint();
  }

  /** Writes a checkpoint synchronously and removes the log. */
  finish(): void {
    if (this.waiting !== null) this.write(this.waiting, true);
    const { log } = this;
    log.syncNow();
    if (log.syncedText !== null) this.checkpointNow(log.syncedText);
    log.remove();
  }

  // ── checkpoints ───────────────────────────────────────────────────────────

  private checkpoint(): void {
    const { host, log } = this;
    const { synced: number, syncedText: text } = log;
    if (text === null) return;
    const begunAt = host.monotonicMs();
    // Add each text only once. Otherwise repeated retries would grow the log and fill the disk.
    if (!log.inPlace.includes(text)) log.inPlace = [...log.inPlace, text];
    const file = this.overwrite(text);
    if (file === null) return;
    this.isCheckpointing = true;
    file.syncInBackground((error) => {
      this.isCheckpointing = false;
      const endedAt = host.monotonicMs();
      this.nextCheckpointAt = endedAt + (endedAt - begunAt) * PAUSE_FACTOR;
      if (error !== null) return this.noteFailure(error);
      if (number > this.checkpointed) this.onCheckpointed(number, text);
    });
    file.close();
  }

  /**
   * Overwrites nodes.conf in place. Returns null if the disk is full. The checkpoint can be retried later, because the
   * state is already in the log.
   */
  private overwrite(text: Uint8Array): AppendFile | null {
    try {
      return this.files.overwrite(this.path, text);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.nextCheckpointAt = this.host.monotonicMs() + DISK_FULL_PAUSE_MS;
      return null;
    }
  }

  /**
   * Handles a failed fsync of nodes.conf. Linux reports such a failure only once, so the next checkpoint rewrites the
   * whole file. A second consecutive failure stops the node.
   */
  private noteFailure(error: FileError): void {
    if (this.hasFailedOnce) this.onFailed(error.message);
    this.hasFailedOnce = true;
  }

  private onCheckpointed(number: number, text: Uint8Array): void {
    this.hasFailedOnce = false;
    this.checkpointed = number;
    this.log.inPlace = [text];
    if (number === this.log.written) this.log.clear();
  }

  private checkpointNow(text: Uint8Array): void {
    const file = this.files.overwrite(this.path, text);
    try {
      file.sync();
    } finally {
      file.close();
    }
    this.onCheckpointed(this.log.written, text);
  }
}
