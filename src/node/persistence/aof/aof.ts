/**
 * Manages a node's AOF: tracks its state, opens its files, and turns it on and off.
 *
 *   off ── CONFIG SET appendonly yes ─▶ waiting ── the first rewrite is done ─▶ on
 *    ▲                                     │                                     │
 *    └───────── CONFIG SET appendonly no, or a full sync from the primary ───────┘
 *
 *   on       commands ─▶ AppendLog ─▶ the last incremental file in the manifest
 *   waiting  commands ─▶ AppendLog ─▶ temp-appendonly.aof.incr, which is renamed once its base file is ready
 *
 * rewriting.ts writes base files, and loading.ts loads the AOF at startup.
 */
import { type AppendFile, messageOf, writeDurably } from '../../../base/host.js';
import type { AofApi, RewriteResult } from '../../../commands/server/saving.js';
import {
  lastIncr,
  type ManifestPart,
  tempIncrName,
  withEndOffset,
  withHistory,
  withNewBase,
  withNewIncr,
} from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import { loadAtOnce } from '../load.js';
import { writeAll } from '../rdb-file.js';
import { AofDirectory } from './aof-directory.js';
import { findAof } from './aof-load.js';
import { AppendLog } from './append-log.js';
import { baseFormat, baseFileOptions } from './base.js';
import { Rewriting } from './rewriting.js';

/** The maximum number of attempts to restart the AOF after a full sync. The attempts are one second apart. */
const MAX_RESTART_ATTEMPTS = 10;
const SECOND_MS = 1000;

export class Aof implements AofApi {
  state: 'off' | 'waiting' | 'on' = 'off';
  /** True while the AOF is being loaded. Propagation, keyspace notifications and expiry are suspended meanwhile. */
  isLoading = false;
  readonly directory: AofDirectory;
  readonly log: AppendLog;
  readonly rewriting: Rewriting;
  /** The replication offset at which the current incremental file was opened, if the manifest records offsets. */
  incrStartOffset: number | undefined;

  constructor(private readonly node: Node) {
    this.directory = new AofDirectory(node);
    this.log = new AppendLog(node, () => node.storage.saving.isBusy);
    this.rewriting = new Rewriting(node, this);
    node.config.onAct('appendonly', () => this.applyConfig());
    node.config.onAct('aof-gc', () => {
      this.directory.removeHistory();
      return null;
    });
  }

  /** The write or fsync error that currently causes write commands to be denied, or null. */
  get error(): string | null {
    return this.state === 'off' ? null : this.log.error;
  }

  /** Starts or stops the AOF according to `appendonly`. A change during a load takes effect when the load ends. */
  applyConfig(): string | null {
    if (this.node.replication.loading !== null) return null;
    const { appendonly } = this.node.config;
    if (!appendonly && this.state !== 'off') this.stop();
    else if (appendonly && this.state === 'off' && !this.begin()) return 'Unable to turn on AOF. Check server logs.';
    return null;
  }

  /** Sends propagated commands to the AOF if a file is open for appending, and stops sending them otherwise. */
  private updateSink(): void {
    this.node.dispatcher.propagation.setSink('log', this.log.isOpen ? this.log : null);
  }

  // ── startup ───────────────────────────────────────────────────────────────

  /** Opens the AOF for appending after loading. Logs the error and returns false on failure. */
  openAtStart(): boolean {
    const { directory, node } = this;
    if (!directory.create()) return false;
    const last = lastIncr(directory.manifest);
    if (directory.manifest.base === null && last === null && !this.createFirstBase()) return false;
    if (last !== null) this.restoreOffset(last);
    const manifest =
      last === null
        ? withNewIncr(directory.manifest, directory.filename, this.manifestOffset)
        : withEndOffset(directory.manifest, undefined);
    const name = lastIncr(manifest)?.name ?? '';
    const file = directory.open(name, 'append');
    if (file === null || !directory.adopt(manifest)) return false;
    const bytes = directory.sizeOf(name);
    if (bytes === null) return false; // a failed write or fsync truncates the file to this size
    this.openLog(file, bytes);
    node.log('notice', `${last === null ? 'Creating' : 'Opening'} ${name} for new writes`);
    return true;
  }

  /**
   * Continues the replication offset of the previous run, so that the offsets in the manifest never decrease. After a
   * crash there is no end offset, and the size of the file is used as the distance from the start offset.
   */
  private restoreOffset({ name, startOffset, endOffset }: ManifestPart): void {
    if (startOffset === undefined) return;
    this.node.replication.history.offset = endOffset ?? startOffset + (this.directory.sizeOf(name) ?? 0);
  }

  /** The current replication offset, or undefined if the profile writes none to the manifest. */
  private get manifestOffset(): number | undefined {
    const { profile, replication } = this.node;
    return profile.manifestOffsets ? replication.history.offset : undefined;
  }

  private recordEndOffset(): void {
    const { directory } = this;
    if (this.state === 'on') directory.adopt(withEndOffset(directory.manifest, this.manifestOffset));
  }

  private openLog(file: AppendFile, bytes: number): void {
    this.incrStartOffset = this.manifestOffset;
    this.log.open(file, bytes);
    this.updateSink();
  }

  /** Writes an empty base file when no AOF exists yet. */
  private createFirstBase(): boolean {
    const { directory, node } = this;
    const { files } = node.host;
    const manifest = withNewBase(directory.manifest, directory.filename, baseFormat(node));
    const name = manifest.base?.name ?? '';
    const temp = `temp-rewriteaof-${node.host.process.pid}.aof`;
    const options = baseFileOptions(node);
    try {
      writeDurably(files, temp, (put) => writeAll(node, options.writer, options.aux(), put));
    } catch (error) {
      node.log('warning', `Can't write the first base file of the AOF: ${messageOf(error)}`);
      directory.remove(temp);
      return false;
    }
    const error = directory.rename(temp, directory.pathOf(name));
    if (error !== null) {
      node.log('warning', `Can't rename the first base file of the AOF: ${error}`);
      directory.remove(temp);
      return false;
    }
    directory.manifest = manifest; // persisted later, together with the incremental file
    node.log('notice', `Started a new AOF with the base file ${name}`);
    return true;
  }

  // ── turning the AOF on and off at runtime ─────────────────────────────────

  /** Turns the AOF on (Redis: startAppendOnly). Logs the error and returns false on failure. */
  private begin(): boolean {
    const { node, rewriting } = this;
    this.state = 'waiting';
    if (!rewriting.beginFirst()) {
      this.state = 'off';
      const what = 'The AOF stays off, because its first rewrite did not start.';
      node.log('warning', `${what} The previous line has the cause.`);
      return false;
    }
    this.log.clearErrors();
    return true;
  }

  /** Turns the AOF off and leaves its files in place. */
  stop(): void {
    if (this.state === 'off') return;
    this.log.close();
    this.recordEndOffset();
    this.state = 'off';
    this.updateSink();
    this.node.durable?.updateFile();
    this.rewriting.cancel();
    this.node.writeGuard.update();
  }

  /**
   * Restarts the AOF, if it is configured, after a full sync or a promotion. Does nothing while a dataset is loading,
   * because this method is called again when the load ends.
   */
  restart(attemptsLeft = MAX_RESTART_ATTEMPTS): void {
    const { node } = this;
    if (this.tryRestart()) return;
    const what = 'The AOF did not restart after the full sync.';
    node.log('warning', `${what} The next attempt is in 1 s.`);
    if (attemptsLeft > 1) return void node.host.after(SECOND_MS, () => this.restart(attemptsLeft - 1));
    const why = 'every attempt to restart the AOF after the full sync has failed.';
    node.log('warning', `FATAL: ${why} Exiting now.`);
    node.machine.exit(1);
  }

  /** One attempt of `restart`. Returns false if it has failed. */
  tryRestart(): boolean {
    const { config, replication } = this.node;
    return !config.appendonly || replication.loading !== null || this.state !== 'off' || this.begin();
  }

  /**
   * Restarts the AOF with the RDB file of a full sync as its base file, if the profile and the configuration allow it
   * (Valkey: restartAOFWithSyncRdb). On failure the AOF stays off, and `restart` falls back to a rewrite.
   */
  restartWithBase(path: string): void {
    const { directory, node } = this;
    const { appendonly, aofUseRdbPreamble } = node.config;
    if (!node.profile.syncRdbAsAofBase || !appendonly || !aofUseRdbPreamble || this.state !== 'off') return;
    this.rewriting.cancel();
    if (directory.isInDoubt || !directory.create()) return;
    const onNewBase = withHistory(withNewBase(directory.manifest, directory.filename, 'rdb'), 'none');
    const manifest = withNewIncr(onNewBase, directory.filename, this.manifestOffset);
    const base = manifest.base?.name ?? '';
    const error = directory.rename(path, directory.pathOf(base), directory.basePath);
    if (error !== null) return node.log('warning', `Can't rename ${path} to ${base}: ${error}`);
    const file = directory.open(lastIncr(manifest)?.name ?? '', 'new');
    if (file === null || !directory.adoptNewBase(manifest)) {
      file?.close();
      if (!directory.isInDoubt) directory.rename(directory.pathOf(base), path);
      return;
    }
    node.engine.dirty++; // there is no RDB file any more, so the next save point must write one
    node.dispatcher.propagation.forceSelect('log');
    this.state = 'waiting';
    this.openLog(file, 0);
    this.log.clearErrors();
    this.rewritten();
    directory.removeHistory();
    node.log('notice', `Reused RDB file from primary sync as AOF base file: ${base}`);
  }

  // ── rewrites ──────────────────────────────────────────────────────────────

  /** Opens a new incremental file for the writes that the upcoming base file will not contain. */
  openNewIncr(): boolean {
    const { directory, log, node } = this;
    if (this.state === 'off') return true;
    node.dispatcher.propagation.forceSelect('log');
    this.log.flushNow();
    if (this.log.isStuck) {
      node.log('warning', "Can't rewrite the AOF while a failed write to it is still pending");
      return false; // buffered commands would end up in both the base and the new incremental file
    }
    if (log.fsyncFailures.reason !== null && log.isUntouched) return true; // reuse the empty file of a failed rewrite
    const isFirst = this.state === 'waiting';
    const manifest = isFirst
      ? directory.manifest
      : withNewIncr(directory.manifest, directory.filename, this.manifestOffset);
    const name = isFirst ? tempIncrName(directory.filename) : (lastIncr(manifest)?.name ?? '');
    const file = directory.open(name, 'new');
    if (file === null) return false;
    this.log.syncNow(); // only the last file may end up truncated by a power failure
    if (!isFirst && !directory.adopt(manifest)) {
      file.close();
      return false;
    }
    node.log('notice', `Writes during the AOF rewrite go to ${name}`);
    this.openLog(file, 0);
    return true;
  }

  /** Called after the new base file has been moved into the AOF directory and added to the manifest. */
  rewritten(): void {
    const { directory, log } = this;
    if (this.state === 'off') return;
    log.onNewBase();
    log.totalBytes = (directory.sizeOf(directory.manifest.base?.name ?? '') ?? 0) + log.fileBytes;
    this.rewriting.baseBytes = log.totalBytes;
    this.state = 'on';
    this.node.durable?.updateFile();
  }

  /**
   * Deletes the temporary incremental file after the first rewrite has failed. No writes are lost, because the next
   * base file will contain them.
   */
  dropFirstIncr(): void {
    this.log.drop();
    this.updateSink();
    this.directory.removeTempIncr();
  }

  // ── commands and shutdown ─────────────────────────────────────────────────

  rewrite(inExec: boolean): RewriteResult {
    return this.rewriting.request(inExec);
  }

  sleepBeforeWrites(micros: number): void {
    this.log.sleepMicros = micros;
  }

  /** Implements DEBUG LOADAOF. The process exits if the AOF cannot be loaded. */
  reload(): 'loaded' | 'failed' | 'busy' {
    if (this.node.replication.loading !== null) return 'busy';
    const isLoaded = this.loadNow();
    if (isLoaded) this.node.log('warning', 'DEBUG LOADAOF has replayed the AOF');
    else this.node.machine.exit(1);
    return isLoaded ? 'loaded' : 'failed';
  }

  /** Synchronously replaces the dataset with the contents of the AOF. */
  private loadNow(): boolean {
    const { directory, node } = this;
    if (this.log.isOpen) this.log.flushNow();
    node.storage.emptyAll();
    if (!directory.read()) return false;
    directory.removeHistory();
    const found = findAof(node, this);
    if (found === 'failed' || found === 'nothing') return false;
    if (found !== 'empty' && !loadAtOnce(node, found.load)) return false;
    node.storage.saving.markSaved(node.storage.saving.changes);
    return true;
  }

  /** Flushes and fsyncs the AOF at shutdown, on a best-effort basis. */
  finish(): void {
    if (!this.log.isOpen) return;
    this.node.log('notice', 'Calling fsync() on the AOF file.');
    this.log.flushNow();
    const error = this.log.syncNow();
    if (error !== null) this.node.log('warning', `Fail to fsync the AOF file: ${error}.`);
    else this.recordEndOffset();
  }

  tick(tenths: number): void {
    if (this.isLoading) return;
    this.log.tick(tenths);
    this.rewriting.tick();
  }
}
