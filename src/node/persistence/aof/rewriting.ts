/**
 * AOF rewrites: a new base file replaces the previous base and incremental files.
 *
 *   BGREWRITEAOF ──┐   open a new incr ─▶ SnapshotFile ─▶ rename the base ─▶ persist the manifest ─▶ delete history
 *   AOF growth ────┤        │                  │
 *   AOF turned on ─┼─▶      └── same instant ──┘
 *   failed fsync ──┘
 *
 * Only one snapshot runs at a time, so a rewrite may be scheduled for later. A rewrite must not start before the
 * previous one has installed its base file. Otherwise the incremental file with the commands between the two starts
 * would be deleted as a history file. A failed rewrite leaves a valid extra incremental file behind (see
 * rewrite-limit.ts).
 */
import type { RewriteResult } from '../../../commands/server/saving.js';
import { lastIncr, tempIncrName, withHistory, withNewBase, withNewIncr } from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import { type SnapshotFileResult, ABORT_SIGNAL, SnapshotFile } from '../snapshot-file.js';
import type { Aof } from './aof.js';
import { Backoff } from './backoff.js';
import { baseFormat, baseFileOptions } from './base.js';
import { RewriteLimit } from './rewrite-limit.js';

/**
 * The maximum time that BGREWRITEAOF may block clients to clean up after an aborted snapshot. This is enough for a
 * million keys, and is comparable to forking a large process. Blocking lets the rewrite start immediately, which
 * matters because the Redis test suite looks for the child process right after the reply.
 */
const MAX_SWEEP_MS = 250;

type Written = Extract<SnapshotFileResult, { kind: 'written' }>;

export class Rewriting {
  /**
   * INFO fields: `status` and `lastSeconds` (-1 if none) describe the last rewrite, and `count` is the number of
   * rewrites started.
   */
  status: 'ok' | 'err' = 'ok';
  lastSeconds = -1;
  count = 0;
  isScheduled = false;
  /** The total AOF size after the last rewrite (aof_base_size). */
  baseBytes = 0;
  readonly limit: RewriteLimit;
  /** Replaces `limit` for the first rewrite of a durable node. See `isDelayed`. */
  private readonly firstBackoff = new Backoff();
  private job: SnapshotFile | null = null;
  private format: 'rdb' | 'aof' = 'rdb';
  private startedAt = 0;

  constructor(
    private readonly node: Node,
    private readonly aof: Aof,
  ) {
    this.limit = new RewriteLimit((line) => node.log('warning', line));
  }

  get isRunning(): boolean {
    return this.job !== null;
  }

  /** The duration of the running rewrite, or -1 if none is running (INFO aof_current_rewrite_time_sec). */
  get currentSeconds(): number {
    return this.job === null ? -1 : this.seconds - this.startedAt;
  }

  private get seconds(): number {
    return Math.floor(this.node.host.monotonicMs() / 1000);
  }

  /** True while a save, a full sync or another rewrite is taking a snapshot. A rewrite cannot share that snapshot. */
  private get mustWait(): boolean {
    return this.node.storage.saving.isBusy;
  }

  /**
   * True while an automatic or scheduled rewrite has to wait. In addition to `mustWait`, this covers the times when an
   * aborted snapshot is being cleaned up, the dataset is loading, or the AOF cannot be written. BGREWRITEAOF fails in
   * the last two cases.
   */
  private get autoMustWait(): boolean {
    const { engine, replication } = this.node;
    return this.mustWait || engine.mustSweep || replication.loading !== null || this.aof.log.isStuck;
  }

  /**
   * Returns true if earlier failures delay the scheduled rewrite. Under `durability quorum`, a replica cannot join the
   * in-sync set before its first rewrite, so Redis' limit would leave the shard a copy short for up to an hour. The
   * limit is not needed there, because a failed first rewrite leaves no incremental file.
   */
  private isDelayed(): boolean {
    const { aof, node } = this;
    if (node.durable !== null && aof.state === 'waiting') return !this.firstBackoff.isDue(node.host.monotonicMs());
    return this.limit.isLimited(this.seconds);
  }

  /**
   * Cleans up after an aborted snapshot, for at most MAX_SWEEP_MS. Returns false if work remains. The cleanup must
   * finish before the rewrite begins, so that the snapshot starts at the same instant as the new incremental file.
   */
  private sweep(): boolean {
    const { engine, host } = this.node;
    const until = host.monotonicMs() + MAX_SWEEP_MS;
    while (engine.mustSweep && host.monotonicMs() < until) engine.sweepSome();
    return !engine.mustSweep;
  }

  // ── triggers ──────────────────────────────────────────────────────────────

  /** Handles BGREWRITEAOF: starts a rewrite, or schedules one if it cannot start now. */
  request(inExec: boolean): RewriteResult {
    if (this.isRunning) return 'running';
    if (!this.mustWait && !inExec && this.sweep()) return this.begin() ? 'started' : 'failed';
    this.isScheduled = true;
    this.limit.failures = 0; // a manual rewrite is not rate-limited
    this.firstBackoff.reset();
    return 'scheduled';
  }

  /** Starts or schedules the first rewrite after the AOF is turned on. Returns false on failure. */
  beginFirst(): boolean {
    const { node } = this;
    this.firstBackoff.reset();
    const isInExec = node.migration.isExecSuspended || (node.requestHandler.currentClient?.inExec ?? false);
    if (this.mustWait && !this.isRunning) return this.schedule('while a snapshot is running');
    if (isInExec) return this.schedule('during a transaction');
    if (this.isRunning) {
      const what = 'AOF was enabled during a rewrite, which lacks the latest writes.';
      node.log('warning', `${what} It starts again.`);
      this.cancel();
    }
    return this.sweep() ? this.begin() : this.schedule('while a snapshot is running');
  }

  private schedule(why: string): true {
    this.isScheduled = true;
    const what = 'An AOF background was scheduled to start when possible.';
    this.node.log('warning', `AOF was enabled ${why}. ${what}`);
    return true;
  }

  /** Called ten times a second. */
  tick(): void {
    if (this.autoMustWait) return;
    if (this.isScheduled && !this.isDelayed()) this.begin();
    else if (this.aof.state === 'on') this.rewriteAfterFsyncFailure();
  }

  /** Starts a rewrite after a failed fsync, so that a new base file makes all data durable again. */
  private rewriteAfterFsyncFailure(): void {
    const { node, aof } = this;
    const { fsyncFailures } = aof.log;
    const now = node.host.monotonicMs();
    if (!fsyncFailures.isDue(now)) return;
    node.log('notice', 'Rewriting the AOF, because an fsync failed');
    if (!this.begin()) fsyncFailures.backOff(now);
  }

  /** Starts a rewrite if the AOF has grown by auto-aof-rewrite-percentage. Called after the save points are checked. */
  rewriteIfGrown(): void {
    const { aof, node } = this;
    const { autoAofRewritePercentage, autoAofRewriteMinSize } = node.config;
    const { totalBytes } = aof.log;
    if (aof.state !== 'on' || this.autoMustWait || autoAofRewritePercentage === 0) return;
    if (totalBytes <= autoAofRewriteMinSize) return;
    const growth = Math.floor((totalBytes * 100) / (this.baseBytes || 1)) - 100;
    if (growth < autoAofRewritePercentage || this.limit.isLimited(this.seconds)) return;
    node.log('notice', `Rewriting the AOF, which has grown by ${growth}%`);
    this.begin();
  }

  // ── running a rewrite ─────────────────────────────────────────────────────

  private begin(): boolean {
    const { aof, node } = this;
    if (this.mustWait) return false;
    if (!aof.directory.create() || !aof.openNewIncr()) {
      this.status = 'err';
      return false;
    }
    this.count++;
    this.format = baseFormat(node);
    this.job = new SnapshotFile(node, baseFileOptions(node), (end) => this.ended(end));
    node.log('notice', `Background append only file rewriting started by pid ${this.job.pid}`);
    this.isScheduled = false;
    this.startedAt = this.seconds;
    return true;
  }

  private ended(end: SnapshotFileResult): void {
    const { aof, node } = this;
    this.job = null;
    if (end.kind === 'written') this.written(end);
    else this.notWritten(end);
    if (aof.state === 'waiting') {
      aof.dropFirstIncr();
      this.isScheduled = true;
    }
    this.lastSeconds = this.seconds - this.startedAt;
    node.replication.scheduler.startIfDue(); // replicas may be waiting for a full sync
  }

  private notWritten(end: Exclude<SnapshotFileResult, Written>): void {
    const { node } = this;
    if (end.kind === 'failed') {
      const opening = "Can't create the file for the AOF rewrite";
      const what = end.step === 'open' ? opening : "Can't write the rewritten AOF";
      node.log('warning', `${what}: ${end.reason}`);
      node.log('warning', 'The AOF rewrite failed');
    } else node.log('warning', `Signal ${end.signal} ended the AOF rewrite`);
    if (end.kind !== 'killed' || end.signal !== ABORT_SIGNAL) this.failed();
  }

  private failed(): void {
    const now = this.node.host.monotonicMs();
    this.status = 'err';
    this.limit.failures++;
    this.firstBackoff.onFailure(now);
    this.aof.log.fsyncFailures.backOff(now);
  }

  private written({ path }: Written): void {
    const { aof, node } = this;
    const { directory } = aof;
    node.log('notice', `Wrote the new base file to ${path}`);
    node.log('notice', 'The snapshot for the AOF rewrite is complete');
    if (!this.installFiles(path)) {
      directory.remove(path);
      return this.failed();
    }
    aof.rewritten();
    directory.removeHistory();
    this.status = 'ok';
    this.limit.failures = 0;
    node.log('notice', 'Background AOF rewrite finished successfully');
  }

  /** Renames the temporary files and persists the new manifest. Returns false on failure. */
  private installFiles(path: string): boolean {
    const { directory, state, incrStartOffset } = this.aof;
    // No base file can be deleted while the manifest is in doubt, so each attempt would leave one more behind.
    if (!directory.resolveDoubt()) return false;
    const onNewBase = withNewBase(directory.manifest, directory.filename, this.format);
    const base = onNewBase.base?.name ?? '';
    if (!this.rename('base', path, base)) return false;
    const manifest = state === 'waiting' ? withNewIncr(onNewBase, directory.filename, incrStartOffset) : onNewBase;
    const incr = lastIncr(manifest)?.name ?? '';
    if (state === 'waiting' && !this.rename('incr', directory.pathOf(tempIncrName(directory.filename)), incr)) {
      directory.remove(directory.pathOf(base));
      return false;
    }
    const complete = withHistory(manifest, state === 'off' ? 'none' : 'last');
    if (directory.adoptNewBase(complete)) return true;
    if (directory.isInDoubt) return false;
    directory.remove(directory.pathOf(base));
    if (state === 'waiting') directory.remove(directory.pathOf(incr));
    return false;
  }

  private rename(what: 'base' | 'incr', from: string, name: string): boolean {
    const { node, aof } = this;
    const to = aof.directory.pathOf(name);
    const error = aof.directory.rename(from, to);
    const file = `the temporary AOF ${what} file ${from.slice(from.lastIndexOf('/') + 1)}`;
    if (error === null) node.log('notice', `Renamed ${file} to ${name}`);
    else node.log('warning', `Can't rename ${file} to ${to}: ${error}`);
    return error === null;
  }

  /** Cancels a running or scheduled rewrite. */
  cancel(): void {
    this.isScheduled = false;
    if (this.job === null) return;
    this.node.log('notice', `Killing running AOF rewrite child: ${this.job.pid}`);
    this.job.abandon();
    this.job = null;
  }
}
