/**
 * Wraps `RdbLoader` for a node, for both local files and full syncs. It logs the version and age of the RDB and the
 * result, and records the loaded and expired key counts for INFO persistence.
 */
import { REDACTED } from '../../base/text.js';
import { describeShortage, OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import { moduleOfAux } from '../../modules/definitions.js';
import type { FeedResult, LoadOptions, LoadTarget } from '../../persistence/load-types.js';
import type { AuxRecord } from '../../persistence/module-aux.js';
import { describeSkippedModules, RdbLoader } from '../../persistence/rdb-reader.js';
import type { Node } from '../node.js';
import { keepCopy } from './kept-files.js';

const MEGABYTE = 1024 * 1024;
/** The maximum number of skipped empty keys to name in the log. */
const MAX_LOGGED_KEYS = 10;

export function describeOutOfMemory({ engine }: Node, error: OutOfMemoryError): string {
  return describeShortage(error, `out of memory after ${Math.round(engine.arena.used / MEGABYTE)} MiB of keys`);
}

export class KeyLoad {
  readonly loader: RdbLoader;
  /** The aux records of a load into temporary databases, which take effect only with the swap. */
  readonly pendingAux: AuxRecord[] = [];
  private readonly isChecked: boolean;
  private hasLoggedAux = false;
  private hasPartialAux = false;

  constructor(
    private readonly node: Node,
    target: LoadTarget,
    options: Pick<LoadOptions, 'isPrimary' | 'replaces' | 'expired' | 'expiredField'>,
  ) {
    const { config, dumps, engine } = node;
    this.isChecked = config.rdbchecksum && !dumps.skipsChecksum;
    this.loader = new RdbLoader(target, {
      ...options,
      checksum: this.isChecked,
      triesNewerVersions: config.rdbVersionCheck === 'relaxed',
      hidesKeys: config.hideUserDataFromLog,
      now: engine.now,
      keepsExpiredFields: !node.profile.dropsFieldsOnLoad,
      moduleAux: {
        knows: (name) => moduleOfAux(config.builtinModules, name) !== undefined,
        take: (record) => {
          if (target === engine) {
            if (!node.runningModules.loadAux(record)) this.hasPartialAux = true;
            return;
          }
          // The record is applied after the old data is gone, when the load can no longer fail.
          moduleOfAux(config.builtinModules, record.name)?.aux?.check(record, (name) => node.host.library?.(name));
          this.pendingAux.push(record);
        },
      },
      skipped: (key) => this.skipped(key),
    });
    node.storage.saving.loaded({ usedMemBytes: 0 });
  }

  /** Call after loading a local file. Keeps a copy if module data was skipped, and returns false if that fails. */
  keepSkippedData(path: string): boolean {
    const isComplete = !this.hasPartialAux && this.loader.skippedModules.size === 0;
    return isComplete || keepCopy(this.node, path, `Some module data in ${path} was not loaded`);
  }

  feed(bytes: Uint8Array): FeedResult {
    const fed = this.loader.feed(bytes);
    if (fed.kind === 'more') this.logAux();
    else if (fed.kind === 'done') this.done();
    return fed;
  }

  /** Like `feed`, but reports running out of memory as a load error, so that a full sync cannot crash the replica. */
  tryFeed(bytes: Uint8Array): FeedResult {
    try {
      return this.feed(bytes);
    } catch (error) {
      if (!(error instanceof OutOfMemoryError)) throw error;
      return { kind: 'broken', reason: describeOutOfMemory(this.node, error) };
    }
  }

  /**
   * Logs the RDB's version, age and memory usage from its aux fields. Runs only once, as soon as an aux field or a key
   * has been read.
   */
  private logAux(): void {
    const { node, loader } = this;
    if (this.hasLoggedAux || (loader.aux.size === 0 && loader.keysLoaded === 0)) return;
    this.hasLoggedAux = true;
    const { aux } = loader;
    const version = aux.get('redis-ver');
    const valkeyVersion = aux.get('valkey-ver');
    if (version !== undefined) node.log('notice', `Loading RDB produced by version ${version}`);
    else if (valkeyVersion !== undefined) node.log('notice', `Loading RDB produced by Valkey version ${valkeyVersion}`);
    const createdAt = aux.get('ctime');
    if (createdAt !== undefined) {
      const age = Math.floor(node.host.wallMs() / 1000) - Number(createdAt);
      node.log('notice', `RDB age ${Math.max(0, age)} seconds`);
    }
    const memory = aux.get('used-mem');
    if (memory !== undefined) {
      node.storage.saving.loaded({ usedMemBytes: Number(memory) || 0 });
      const megabytes = (Number(memory) / MEGABYTE).toFixed(2);
      node.log('notice', `The server that wrote the snapshot used ${megabytes} MB`);
    }
    if (aux.get('aof-base') === '1') node.log('notice', 'RDB is base AOF');
  }

  /** Logs a skipped empty key. Only the first few are logged, because a file may contain many. */
  private skipped(key: Uint8Array): void {
    if (this.loader.emptyKeysSkipped > MAX_LOGGED_KEYS) return;
    const name = this.node.config.hideUserDataFromLog ? REDACTED : Buffer.from(key).toString('latin1');
    this.node.log('warning', `The load continues, skipping empty key: ${name}`);
  }

  private done(): void {
    const { node, loader } = this;
    this.logAux();
    const { checksumMissing, keysLoaded, keysExpired, emptyKeysSkipped } = loader;
    if (checksumMissing && this.isChecked) {
      node.log('warning', 'The snapshot has no checksum, so damage may go unnoticed.');
    }
    if (loader.skippedModules.size > 0) node.log('warning', describeSkippedModules(loader.skippedModules));
    node.storage.saving.loaded({ keysLoaded, keysExpired });
    if (node.config.sanitizeDumpPayload === 'yes') node.dumps.sanitized += loader.validatedCount;
    const skipped = emptyKeysSkipped > 0 ? `, empty keys skipped: ${emptyKeysSkipped}` : '';
    const level = skipped === '' ? 'notice' : 'warning';
    node.log(level, `Done loading RDB, keys loaded: ${keysLoaded}, keys expired: ${keysExpired}${skipped}.`);
  }
}
