/**
 * The append-only file of a node: whether it is kept, in which files, and how it begins and ends.
 *
 *   off ── CONFIG SET appendonly yes ─▶ waiting ── the first rewrite is done ─▶ on
 *    ▲                                     │                                     │
 *    └───────── CONFIG SET appendonly no, a snapshot of our primary ─────────────┘
 *
 *   on       commands ─▶ AppendLog ─▶ the last incremental file of the manifest
 *   waiting  commands ─▶ AppendLog ─▶ temp-appendonly.aof.incr, which gets its name with the base that it goes on from
 *
 * Bases are made by rewriting.ts; at the start loading.ts reads what is there.
 */
import { type AppendFile, messageOf, writeDurably } from '../../../base/host.js';
import type { AofApi, RewriteResult } from '../../../commands/server/saving.js';
import { lastIncr, tempIncrName, withNewBase, withNewIncr } from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import { loadAtOnce } from '../load.js';
import { writeAll } from '../rdb-file.js';
import { AofFolder } from './aof-folder.js';
import { findLog } from './aof-load.js';
import { AppendLog } from './append-log.js';
import { baseForm, baseOrder } from './base.js';
import { Rewriting } from './rewriting.js';

/** Number of tries to turn the append-only file on again after a sync, a second apart. */
const TRIES = 10;
const SECOND_MS = 1000;

export class Aof implements AofApi {
  state: 'off' | 'waiting' | 'on' = 'off';
  /**
   * True while the append-only file is being loaded: nothing is written to it, no client is notified, and nothing
   * expires.
   */
  isLoading = false;
  readonly folder: AofFolder;
  readonly log: AppendLog;
  readonly rewriting: Rewriting;

  constructor(private readonly node: Node) {
    this.folder = new AofFolder(node);
    this.log = new AppendLog(node, () => node.storage.saving.isBusy);
    this.rewriting = new Rewriting(node, this);
    node.config.onAct('appendonly', () => this.applyConfig());
    node.config.onAct('aof-gc', () => {
      this.folder.removeHistory();
      return null;
    });
  }

  /** The reason why nothing may be changed, since changes could not be kept; or null. */
  get trouble(): string | null {
    return this.state === 'off' ? null : this.log.trouble;
  }

  private applyConfig(): string | null {
    const { appendonly } = this.node.config;
    if (!appendonly && this.state !== 'off') this.stop();
    else if (appendonly && this.state === 'off' && !this.begin()) return 'Unable to turn on AOF. Check server logs.';
    return null;
  }

  /** Passes commands on to the log as long as that has a file. */
  private follow(): void {
    this.node.dispatcher.propagation.setSink('log', this.log.isOpen ? this.log : null);
  }

  // ── at the start of the server ────────────────────────────────────────────

  /** Opens the log for writing, once all is loaded. False if that fails; the log says why. */
  openAtStart(): boolean {
    const { folder, node } = this;
    if (!folder.make()) return false;
    const last = lastIncr(folder.manifest);
    if (folder.manifest.base === null && last === null && !this.makeFirstBase()) return false;
    const manifest = last === null ? withNewIncr(folder.manifest, folder.filename) : folder.manifest;
    const name = lastIncr(manifest)?.name ?? '';
    const file = folder.open(name, 'append');
    if (file === null || !folder.adopt(manifest)) return false;
    this.openLog(file, folder.sizeOf(name) ?? 0);
    node.log('notice', `${last === null ? 'Creating' : 'Opening'} AOF incr file ${name} on server start`);
    return true;
  }

  private openLog(file: AppendFile, bytes: number): void {
    this.log.open(file, bytes);
    this.follow();
  }

  /** Writes an empty base where there is no file at all. */
  private makeFirstBase(): boolean {
    const { folder, node } = this;
    const { files } = node.host;
    const manifest = withNewBase(folder.manifest, folder.filename, baseForm(node));
    const name = manifest.base?.name ?? '';
    const temp = `temp-rewriteaof-${node.host.process.pid}.aof`;
    const order = baseOrder(node);
    try {
      writeDurably(files, temp, (put) => writeAll(node, order.writer, order.aux(), put));
    } catch (error) {
      node.log('warning', `Write error writing append only file on disk: ${messageOf(error)}`);
      folder.remove(temp);
      return false;
    }
    const wrong = folder.rename(temp, folder.pathOf(name));
    if (wrong !== null) {
      node.log('warning', `Error moving temp append only file on the final destination: ${wrong}`);
      folder.remove(temp);
      return false;
    }
    folder.manifest = manifest; // it is written with the incremental file
    node.log('notice', `Creating AOF base file ${name} on server start`);
    return true;
  }

  // ── on and off while the server runs ──────────────────────────────────────

  /** Turns the append-only file on. False if it cannot be written; the log says why. */
  private begin(): boolean {
    const { node, rewriting } = this;
    this.state = 'waiting';
    if (!rewriting.beginFirst()) {
      this.state = 'off';
      const what = "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation.";
      node.log('warning', `${what} Check the above logs for more info about the error.`);
      return false;
    }
    this.log.forgive();
    return true;
  }

  /** Stops writing the append-only file; its files stay. */
  stop(): void {
    if (this.state === 'off') return;
    this.log.close();
    this.state = 'off';
    this.follow();
    this.rewriting.cancel();
    this.node.writeGuard.update();
  }

  /**
   * Begins the append-only file again, if the configuration wants it, after the data was replaced by that of a primary,
   * or this node became one. While keys come in there is nothing to begin with: this is called again at their end.
   */
  restart(triesLeft = TRIES): void {
    const { node } = this;
    if (!node.config.appendonly || node.replication.loading !== null || this.state !== 'off' || this.begin()) return;
    const what = 'Failed enabling the AOF after successful master synchronization!';
    node.log('warning', `${what} Trying it again in one second.`);
    if (triesLeft > 1) return void node.host.after(SECOND_MS, () => this.restart(triesLeft - 1));
    const why = "this replica instance finished the synchronization with its master, but the AOF can't be turned on.";
    node.log('warning', `FATAL: ${why} Exiting now.`);
    node.machine.exit(1);
  }

  // ── around a rewrite ──────────────────────────────────────────────────────

  /** Opens a file of its own for the changes from here on: they are not in the base that is about to be written. */
  openNewIncr(): boolean {
    const { folder, log, node } = this;
    if (this.state === 'off') return true;
    node.dispatcher.propagation.forceSelect('log');
    this.log.flushNow();
    if (this.log.isStuck) {
      node.log('warning', "Can't rewrite the AOF while it lacks what could not be written to it");
      return false; // it would stand in the base and, once there is room, behind it as well
    }
    if (log.holes.reason !== null && log.isUntouched) return true; // from a rewrite that came to nothing
    const isFirst = this.state === 'waiting';
    const manifest = isFirst ? folder.manifest : withNewIncr(folder.manifest, folder.filename);
    const name = isFirst ? tempIncrName(folder.filename) : (lastIncr(manifest)?.name ?? '');
    const file = folder.open(name, 'new');
    if (file === null) return false;
    this.log.syncNow(); // a file that is not the last one must not break off, whenever power fails
    if (!folder.adopt(manifest)) {
      file.close();
      return false;
    }
    node.log('notice', `Creating AOF incr file ${name} on background rewrite`);
    this.openLog(file, 0);
    return true;
  }

  /** Called when the new base is in place, and in the manifest. */
  rewritten(): void {
    const { folder, log } = this;
    if (this.state === 'off') return;
    log.based();
    log.totalBytes = (folder.sizeOf(folder.manifest.base?.name ?? '') ?? 0) + log.fileBytes;
    this.rewriting.baseBytes = log.totalBytes;
    this.state = 'on';
  }

  /** Drops the first incremental file after its base came to nothing: its changes will be in the next base. */
  dropFirstIncr(): void {
    this.log.drop();
    this.follow();
    this.folder.removeTempIncr();
  }

  // ── the end, and DEBUG ────────────────────────────────────────────────────

  rewrite(inExec: boolean): RewriteResult {
    return this.rewriting.ask(inExec);
  }

  sleepBeforeWrites(micros: number): void {
    this.log.sleepMicros = micros;
  }

  /** DEBUG LOADAOF. */
  reload(): boolean {
    const isLoaded = this.loadNow();
    if (isLoaded) this.node.log('warning', 'Append Only File loaded by DEBUG LOADAOF');
    else this.node.machine.exit(1);
    return isLoaded;
  }

  /** Replaces the data in memory by that of the files, at once. */
  private loadNow(): boolean {
    const { folder, node } = this;
    if (this.log.isOpen) this.log.flushNow();
    node.storage.emptyAll();
    if (!folder.read()) return false;
    folder.removeHistory();
    const found = findLog(node, this);
    if (found === 'failed' || found === 'nothing') return false;
    if (found !== 'empty' && !loadAtOnce(node, found.load)) return false;
    node.storage.saving.settle(node.storage.saving.changes);
    return true;
  }

  /** At the end of the process: all is written and synced, as far as that can be. */
  finish(): void {
    if (!this.log.isOpen) return;
    this.node.log('notice', 'Calling fsync() on the AOF file.');
    this.log.flushNow();
    const wrong = this.log.syncNow();
    if (wrong !== null) this.node.log('warning', `Fail to fsync the AOF file: ${wrong}.`);
  }

  tick(tenths: number): void {
    if (this.isLoading) return;
    this.log.tick(tenths);
    this.rewriting.tick();
  }
}
