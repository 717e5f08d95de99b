/**
 * Tracks failed AOF fsyncs. After such a failure, some of the data written to the file may be missing on disk.
 *
 * The OS reports such a failure only once. The affected bytes may be lost even though later fsyncs succeed. Only a new
 * base file is known to be durable, so a rewrite is started and writes are denied until it completes.
 *
 *   fsync of file 3 fails ─▶ MISCONF ─▶ a rewrite opens file 4 ─▶ the new base replaces file 3 ─▶ writes allowed
 *                                └───── if it fails: retry after 1, 2, 4 … 60 seconds
 */
import { Backoff } from './backoff.js';

export class FsyncFailures {
  /** The error message of the first failed fsync, or null. */
  reason: string | null = null;
  /** The number of the current file. Files are numbered in the order in which they are opened. */
  private current = 0;
  /** The number of the last file whose fsync failed. */
  private lastBad = 0;
  /** The number of the oldest file in use. Earlier files have been replaced by a rewrite. */
  private firstInUse = 0;
  private readonly backoff = new Backoff();

  /** Called when a file is opened or closed. Returns the new file number. */
  begin(): number {
    return ++this.current;
  }

  /** Records a failed fsync. Returns false if a failure is already recorded, or if a rewrite has replaced the file. */
  record(file: number, reason: string): boolean {
    if (file < this.firstInUse) return false;
    this.lastBad = Math.max(this.lastBad, file);
    if (this.reason !== null) return false;
    this.reason = reason;
    this.backoff.reset();
    return true;
  }

  /** True if an fsync of the current file has failed. Retrying the fsync would not recover the lost data. */
  get isInCurrent(): boolean {
    return this.reason !== null && this.lastBad === this.current;
  }

  /** Called when a new base file has replaced all files before the current one. */
  onNewBase(): void {
    this.firstInUse = this.current;
    if (this.lastBad < this.current) this.reason = null;
  }

  /** Returns true if a rewrite should start now to recover from a failed fsync. `now` is monotonic time. */
  isDue(now: number): boolean {
    return this.reason !== null && this.backoff.isDue(now);
  }

  /** Delays the next rewrite after a failed one, with exponential back-off. */
  backOff(now: number): void {
    this.backoff.onFailure(now);
  }
}
