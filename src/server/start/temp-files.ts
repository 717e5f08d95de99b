/**
 * Removes the temporary files that a killed server has left. Redis keeps them, and each can be as large as the dataset.
 *
 * Other servers may use the same directory, so a file must have one of the exact names that servers use, the process in
 * its name must have ended, and the file must have been idle for a while. The pid alone proves nothing: a server
 * renames the file only after its child has exited, and the processes of another container are not visible.
 */
import { lstatSync, readdirSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import type { Files } from '../../base/host.js';
import type { Config } from '../../node/config/config.js';
import { manifestName, tempIncrName, tempManifestName } from '../../persistence/aof/manifest.js';
import { asFileError } from '../file-error.js';
import { isProcessAlive } from '../lock/owner-file.js';

/** The default `repl-timeout`, after which a server gives up a stalled transfer itself. */
const IDLE_MS = 60_000;

const SAVE_NAME = /^temp-([1-9]\d{0,6})\.rdb$/;
const SYNC_NAME = /^temp-\d{10}\.([1-9]\d{0,6})(?:\.\d{1,6})?\.rdb$/;
const REWRITE_NAME = /^temp-rewriteaof-(?:bg-)?([1-9]\d{0,6})\.aof$/;

/** An RDB file ends with the EOF opcode and an 8-byte checksum. */
const RDB_EOF = 0xff;
const RDB_TRAILER_BYTES = 9;

export class TempFileCleaner {
  private readonly removals: (() => void)[] = [];

  constructor(
    private readonly config: Config,
    private readonly files: Files,
    private readonly note: (text: string) => void,
  ) {}

  /** Call this before the server writes a file of its own. A failure is logged and does not stop the server. */
  scan(): void {
    const dir = process.cwd();
    if (this.config.appendonly) this.attempt(() => this.scanAofDirectory());
    this.attempt(() => {
      for (const name of readdirSync(dir)) this.attempt(() => this.consider(dir, name));
    });
  }

  /** Call this once the data has loaded. After a failed start, an operator may need the files for a recovery. */
  clean(): void {
    for (const removal of this.removals.splice(0)) this.attempt(removal);
  }

  /** These names have no pid, but they belong to the one server that uses this `appendfilename`. */
  private scanAofDirectory(): void {
    const { files } = this;
    const { appenddirname, appendfilename } = this.config;
    for (const name of [tempIncrName(appendfilename), tempManifestName(appendfilename)]) {
      const path = `${appenddirname}/${name}`;
      if (files.size(path) === null) continue;
      // An operator may have added the file to the manifest to recover its writes.
      const manifest = files.read(`${appenddirname}/${manifestName(appendfilename)}`);
      if (Buffer.from(manifest ?? []).includes(name, 0, 'latin1')) continue;
      // The server itself may use the name before the load has ended.
      const modifiedAt = () => lstatSync(Buffer.from(path, 'latin1'), { throwIfNoEntry: false })?.mtimeMs;
      const foundAt = modifiedAt();
      this.removals.push(() => modifiedAt() === foundAt && this.remove(path));
    }
  }

  private consider(dir: string, name: string): void {
    const match = SAVE_NAME.exec(name) ?? SYNC_NAME.exec(name) ?? REWRITE_NAME.exec(name);
    if (match === null || this.isConfigured(name)) return;
    const pid = Number(match[1]);
    // In a container, the restarted server has the pid of the killed one.
    const hasWriter = (): boolean => pid !== process.pid && isProcessAlive(pid);
    const statOf = () => lstatSync(resolve(dir, name), { throwIfNoEntry: false });
    const found = statOf();
    if (!found?.isFile() || (SAVE_NAME.test(name) && !this.isUnfinishedRdb(name, found.size))) return;
    const removeIfAbandoned = (): void => {
      const isUnchanged = process.cwd() === dir && statOf()?.mtimeMs === found.mtimeMs;
      if (isUnchanged && !hasWriter() && !this.isConfigured(name)) this.remove(name);
    };
    this.removals.push(() => {
      const waitMs = Math.min(IDLE_MS, found.mtimeMs + IDLE_MS - Date.now());
      if (waitMs <= 0) return removeIfAbandoned();
      if (!hasWriter()) this.note(`The temporary file ${name} will be removed unless it changes within a minute`);
      setTimeout(() => this.attempt(removeIfAbandoned), waitMs).unref();
    });
  }

  private isConfigured(name: string): boolean {
    const { dbfilename, appendfilename, clusterConfigFile, aclfile, logfile, pidfile } = this.config;
    return [dbfilename, appendfilename, clusterConfigFile, aclfile, logfile, pidfile].some(
      (path) => basename(path) === name,
    );
  }

  /** A complete file with a name such as `temp-2024.rdb` may be a backup, or the `dbfilename` of another server. */
  private isUnfinishedRdb(name: string, size: number): boolean {
    if (size === 0) return true;
    if (!/^(REDIS|VALKEY)/.test(Buffer.from(this.files.readPart(name, 0, 6)).toString('latin1'))) return false;
    return this.files.readPart(name, Math.max(0, size - RDB_TRAILER_BYTES), 1)[0] !== RDB_EOF;
  }

  private remove(path: string): void {
    this.files.remove(path);
    this.note(`Removed the abandoned temporary file ${path}`);
  }

  private attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.note(`Cannot clean up temporary files: ${asFileError(error).message}`);
    }
  }
}
