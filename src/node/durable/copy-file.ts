/**
 * Keeps a node's copy ID across a restart, in a file beside the data. The file exists only while the data on disk has
 * everything that the node has echoed or acknowledged:
 *
 *   appendfsync always   while the AOF is on
 *   otherwise            from a clean shutdown that has saved the data, until the next start
 *
 * The file has the ID and a description of the data, so that it does not vouch for a deleted or replaced file.
 */
import { messageOf, replaceFile } from '../../base/host.js';
import { isNodeId } from '../../gossip/bus/malformed.js';
import type { CopyId } from '../../gossip/durable/record.js';
import type { Node } from '../node.js';

export const COPY_ID_SUFFIX = '.copy-id';
const CHECKSUM_BYTES = 8;

export class CopyFile {
  private isBesideAof = false;

  constructor(private readonly node: Node) {}

  private get aofPath(): string {
    const { directory } = this.node.storage.aof;
    return directory.pathOf(directory.filename + COPY_ID_SUFFIX);
  }

  private get rdbPath(): string {
    return this.node.config.dbfilename + COPY_ID_SUFFIX;
  }

  /** True if the configuration asks that every write survives a crash. */
  get isWanted(): boolean {
    const { appendonly, appendfsync } = this.node.config;
    return appendonly && appendfsync === 'always';
  }

  get exists(): boolean {
    return this.isBesideAof;
  }

  /** Call before the data is loaded, which creates a missing AOF. Throws `FileError`. */
  read(): CopyId | null {
    const { config, host, storage } = this.node;
    const bytes = host.files.read(config.appendonly ? this.aofPath : this.rdbPath);
    const text = Buffer.from(bytes ?? []).toString('latin1');
    const id = text.slice(0, text.indexOf(' '));
    const hasData = !config.appendonly || storage.aof.directory.manifest.base !== null;
    const isValid = isNodeId(id) && hasData && text === this.textOf(id, config.appendonly);
    this.isBesideAof = isValid && config.appendonly;
    if (this.isBesideAof) this.syncManifest();
    else this.erase(this.aofPath, config.appenddirname);
    return isValid ? id : null;
  }

  /** Call before the loaded data is served or changed. */
  onLoaded(): void {
    this.erase(this.rdbPath, '.');
    // After a kill, the end of the AOF may be only in the page cache.
    if (this.isBesideAof && !this.syncAof()) this.discard();
  }

  /**
   * Writes or erases the file beside the AOF, as the state of the AOF requires. The node keeps its ID when persistence
   * is weakened, because a primary with a new ID would not be listed.
   */
  update(id: CopyId): void {
    const { storage, replication } = this.node;
    if (!this.isWanted || storage.aof.state !== 'on') this.discard();
    else if (!this.isBesideAof && replication.loading === null && this.syncAof()) this.write(id, true);
  }

  discard(): void {
    if (this.isBesideAof) this.erase(this.aofPath, this.node.config.appenddirname);
    this.isBesideAof = false;
  }

  onShutdown(id: CopyId, hasSavedRdb: boolean): void {
    if (!this.isBesideAof && this.node.storage.aof.state === 'on' && this.syncAof()) this.write(id, true);
    if (hasSavedRdb) this.write(id, false);
  }

  /** The previous process may have renamed the manifest without syncing it. */
  private syncManifest(): void {
    const { config, host } = this.node;
    try {
      host.files.syncDirectory(config.appenddirname);
    } catch (error) {
      this.fail(`Cannot sync the directory of ${this.aofPath}: ${messageOf(error)}`);
    }
  }

  private syncAof(): boolean {
    const { log } = this.node.storage.aof;
    log.flushNow();
    return log.syncNow() === null && log.error === null;
  }

  private textOf(id: CopyId, isAof: boolean): string {
    if (isAof) return `${id} aof\n`;
    const { host, config } = this.node;
    const size = host.files.size(config.dbfilename) ?? 0;
    const checksum = size < CHECKSUM_BYTES ? [] : host.files.readPart(config.dbfilename, size - CHECKSUM_BYTES, 8);
    return `${id} rdb ${size} ${Buffer.from(checksum).toString('hex')}\n`;
  }

  private write(id: CopyId, isAof: boolean): void {
    const path = isAof ? this.aofPath : this.rdbPath;
    this.isBesideAof ||= isAof;
    const error = replaceFile(this.node.host.files, path, `${path}.tmp`, Buffer.from(this.textOf(id, isAof)));
    if (error !== null) this.fail(`Cannot write ${path}: ${error}`);
  }

  /** The directory is synced even if the file is absent, because an earlier process may have removed it just now. */
  private erase(path: string, directory: string): void {
    const { files } = this.node.host;
    try {
      if (directory !== '.' && !files.hasDirectory(directory)) return;
      files.remove(path);
      files.syncDirectory(directory);
    } catch (error) {
      this.fail(`Cannot remove ${path}: ${messageOf(error)}`);
    }
  }

  private fail(message: string): void {
    this.node.log('warning', `${message}. 'durability quorum' depends on this file. Exiting.`);
    this.node.machine.exit(1);
  }
}
