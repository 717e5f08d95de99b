/**
 * nodes.conf on a host, and the states that are not in it yet.
 *
 *    soon       memory ── on the next tick ──┐
 *    written    at once ─────────────────────┼──▶ the log beside it ──synced by a thread──▶ nodes.conf, in place
 *    durable    at once, `keptUpTo` tells ───┘    (state-log.ts)        others may hear      ten times a second at most
 *
 * Nothing here waits for a disk while the node serves. nodes.conf is written as Redis writes it, over itself: links,
 * mounts and locks of the file stay, and a person finds the cluster of a moment ago. That can be torn by a crash, so it
 * begins only when the log has the same state on disk. A clean end leaves nodes.conf alone.
 *
 * The next start compares: a nodes.conf that is a state of the log, or is made of two of them, goes on with the newest
 * state of the log. Any other one was changed by hand since, and is right.
 *
 * A disk that is slow to sync is asked seldom: putting in place takes a twentieth of the time at most.
 */
import { FileError, type Files, type Host, type AppendFile } from '../../base/host.js';
import type { SavedCluster } from '../../gossip/node-table.js';
import { formatNodesConf, parseNodesConf, type ReadConf } from '../../gossip/nodes-conf.js';
import { dropReplacement, readReplacement } from './older-replacement.js';
import { StateLog } from './state-log.js';
import type { RecordedState } from './state-record.js';

/** Pause after putting a state in place, as a multiple of the time that this took; only need makes it shorter. */
const REST_FACTOR = 20;
/** Pause before a full disk is tried again. */
const FULL_REST_MS = 1000;

export class NodesFile {
  /** Called when more states are on disk than before. */
  onKept: () => void = () => {};
  /** Called when the cluster's state cannot be kept. */
  onFailed: (reason: string) => void = () => {};
  private readonly files: Files;
  private readonly folder: string;
  private readonly log: StateLog;
  private waiting: SavedCluster | null = null;
  /** The state that nodes.conf has on disk, as the log counts them. */
  private placed = 0;
  private isPlacing = false;
  private hasFailedOnce = false;
  private restsUntil = 0;

  constructor(
    private readonly host: Host,
    private readonly path: string,
  ) {
    const slash = path.lastIndexOf('/');
    this.files = host.files;
    this.folder = slash < 0 ? '.' : path.slice(0, slash || 1);
    this.log = new StateLog(host, path, this.folder, {
      synced: () => this.onLogSynced(),
      failed: (error) => this.onFailed(error.message),
    });
  }

  // ── the start ─────────────────────────────────────────────────────────────

  /** Reads the saved cluster; null if there is none. */
  read(): ReadConf | null {
    const { files, log, path } = this;
    const inPlace = files.read(path);
    if (inPlace === null) return this.beginAnew();
    const states = log.read(inPlace);
    const newest = states?.at(-1);
    if (newest !== undefined && newest.text.length > 0) return this.takeUp(newest);
    if (inPlace.length === 0) return this.beginAnew();
    const read = parseNodesConf(inPlace);
    if (!read.ok) return read; // the log stays: it may fit what is put in its place
    log.remove();
    log.inPlace = [inPlace];
    if (states === null) read.warnings.push(`${path} was changed since its log was written: the log is dropped`);
    const replacement = readReplacement(files, path, read.saved);
    return replacement === null ? read : this.replaceBy(replacement);
  }

  private beginAnew(): null {
    this.log.remove();
    this.log.inPlace = [new Uint8Array(0)];
    return null;
  }

  /** Puts the last state in place that an earlier process had written before it was killed. */
  private takeUp({ number, text }: RecordedState): ReadConf {
    this.log.keepRead();
    this.log.written = number;
    this.placeNow(text);
    this.log.remove();
    return parseNodesConf(text);
  }

  private replaceBy(text: Uint8Array): ReadConf {
    this.log.add(text);
    this.log.syncNow();
    this.placeNow(text);
    dropReplacement(this.files, this.path, this.folder);
    return parseNodesConf(text);
  }

  // ── saving ────────────────────────────────────────────────────────────────

  writeSoon(state: SavedCluster): void {
    this.waiting = state;
  }

  /** Writes a state in such a way that it outlives this process. */
  write(state: SavedCluster): void {
    this.waiting = null;
    const text = Buffer.from(formatNodesConf(state), 'latin1');
    try {
      this.log.add(text);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.log.written++;
      this.placeNow(text); // a full disk has no room for a log, but the place of the file itself
    }
  }

  /** Saves a state and returns its number: once `keptUpTo` has reached that, the state survives a power failure. */
  saveDurably(state: SavedCluster): number {
    this.write(state);
    this.log.sync();
    return this.log.written;
  }

  get keptUpTo(): number {
    return this.log.synced;
  }

  /** Waits until all that was written is on disk. */
  keepNow(): void {
    this.log.syncNow();
  }

  tick(): void {
    this.log.tick();
    if (this.waiting !== null) this.write(this.waiting);
    if (this.isPlacing || this.placed === this.log.written || this.host.monotonicMs() < this.restsUntil) return;
    if (this.log.synced > this.placed) this.place();
    else this.log.sync();
  }

  private onLogSynced(): void {
    this.onKept();
    const isDue = !this.isPlacing && this.host.monotonicMs() >= this.restsUntil;
    if (isDue && this.log.synced === this.log.written && this.placed < this.log.synced) this.place();
  }

  /** Puts everything into nodes.conf at the end of the process, and removes the log. */
  finish(): void {
    if (this.waiting !== null) this.write(this.waiting);
    const { log } = this;
    log.syncNow();
    if (log.syncedText !== null) this.placeNow(log.syncedText);
    log.remove();
  }

  // ── putting in place ──────────────────────────────────────────────────────

  private place(): void {
    const { host, log } = this;
    const { synced: number, syncedText: text } = log;
    if (text === null) return;
    const begunAt = host.monotonicMs();
    if (!log.inPlace.includes(text)) log.inPlace = [...log.inPlace, text]; // or else a disk stays full
    const file = this.overwrite(text);
    if (file === null) return;
    this.isPlacing = true;
    file.syncInBackground((error) => {
      this.isPlacing = false;
      const endedAt = host.monotonicMs();
      this.restsUntil = endedAt + (endedAt - begunAt) * REST_FACTOR;
      if (error !== null) return this.noteFailure(error);
      if (number > this.placed) this.notePlaced(number, text);
    });
    file.close();
  }

  /** Writes nodes.conf over itself. Null if the disk is full: the log has the state, so there is no hurry. */
  private overwrite(text: Uint8Array): AppendFile | null {
    try {
      return this.files.overwrite(this.path, text);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.restsUntil = this.host.monotonicMs() + FULL_REST_MS;
      return null;
    }
  }

  /**
   * Notes a failed write, which Linux reports only once: the next tick writes everything again, and a second failure
   * ends the node.
   */
  private noteFailure(error: FileError): void {
    if (this.hasFailedOnce) this.onFailed(error.message);
    this.hasFailedOnce = true;
  }

  private notePlaced(number: number, text: Uint8Array): void {
    this.hasFailedOnce = false;
    this.placed = number;
    this.log.inPlace = [text];
    if (number === this.log.written) this.log.clear();
  }

  private placeNow(text: Uint8Array): void {
    const file = this.files.overwrite(this.path, text);
    try {
      file.sync();
    } finally {
      file.close();
    }
    this.notePlaced(this.log.written, text);
  }
}
