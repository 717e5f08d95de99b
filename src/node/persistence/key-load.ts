/**
 * Keys on their way in, from a file of ours or from our primary: the loader, and its lines in the log: the version that
 * wrote the file, its age, and the outcome.
 *
 * INFO persistence shows the last one: keys loaded, keys dropped because their time had come.
 */
import { OutOfMemoryError } from '../../keyspace/memory/segment-pool.js';
import type { Fed, LoadOptions, LoadTarget } from '../../persistence/load-terms.js';
import { RdbLoader } from '../../persistence/rdb-reader.js';
import type { Node } from '../node.js';

const MEGABYTE = 1024 * 1024;
/** Number of keys without members that are named in the log. */
const NAMED = 10;

export function describeShortage({ engine }: Node, { message }: OutOfMemoryError): string {
  return `out of memory after ${Math.round(engine.arena.used / MEGABYTE)} MiB of keys: ${message}`;
}

export class KeyLoad {
  readonly loader: RdbLoader;
  private readonly isChecked: boolean;
  private hasSpoken = false;

  constructor(
    private readonly node: Node,
    target: LoadTarget,
    options: Pick<LoadOptions, 'isPrimary' | 'replaces' | 'expired'>,
  ) {
    const { config, dumps, engine } = node;
    this.isChecked = config.rdbchecksum && !dumps.skipsChecksum;
    this.loader = new RdbLoader(target, {
      ...options,
      checksum: this.isChecked,
      now: engine.now,
      skipped: (key) => this.skipped(key),
    });
    node.storage.saving.loaded({ makerBytes: 0 });
  }

  feed(bytes: Uint8Array): Fed {
    const fed = this.loader.feed(bytes);
    if (fed.kind === 'more') this.speak();
    else if (fed.kind === 'done') this.done();
    return fed;
  }

  /**
   * Loads keys of a primary. If they do not fit into memory, that is an error like others, and does not end this
   * process.
   */
  feedWhatFits(bytes: Uint8Array): Fed {
    try {
      return this.feed(bytes);
    } catch (error) {
      if (!(error instanceof OutOfMemoryError)) throw error;
      return { kind: 'broken', reason: describeShortage(this.node, error) };
    }
  }

  /** Logs the facts at the beginning of the file once, when some of it was loaded. */
  private speak(): void {
    const { node, loader } = this;
    if (this.hasSpoken || (loader.aux.size === 0 && loader.keysLoaded === 0)) return;
    this.hasSpoken = true;
    const { aux } = loader;
    const version = aux.get('redis-ver');
    const ofValkey = aux.get('valkey-ver');
    if (version !== undefined) node.log('notice', `Loading RDB produced by version ${version}`);
    else if (ofValkey !== undefined) node.log('notice', `Loading RDB produced by Valkey version ${ofValkey}`);
    const made = aux.get('ctime');
    if (made !== undefined) {
      const age = Math.floor(node.host.wallMs() / 1000) - Number(made);
      node.log('notice', `RDB age ${Math.max(0, age)} seconds`);
    }
    const memory = aux.get('used-mem');
    if (memory !== undefined) {
      node.storage.saving.loaded({ makerBytes: Number(memory) || 0 });
      const megabytes = (Number(memory) / MEGABYTE).toFixed(2);
      node.log('notice', `RDB memory usage when created ${megabytes} Mb`);
    }
    if (aux.get('aof-base') === '1') node.log('notice', 'RDB is base AOF');
  }

  /** Logs a key that was skipped. Only the first few are named: a file may be full of them. */
  private skipped(key: Uint8Array): void {
    if (this.loader.emptyKeysSkipped > NAMED) return;
    this.node.log('warning', `rdbLoadObject skipping empty key: ${Buffer.from(key).toString('latin1')}`);
  }

  private done(): void {
    const { node, loader } = this;
    this.speak();
    const { checksumMissing, keysLoaded, keysExpired, emptyKeysSkipped } = loader;
    if (checksumMissing && this.isChecked) {
      node.log('warning', 'RDB file was saved with checksum disabled: no check performed.');
    }
    node.storage.saving.loaded({ keysLoaded, keysExpired });
    if (node.config.sanitizeDumpPayload === 'yes') node.dumps.sanitized += loader.packsChecked;
    const skipped = emptyKeysSkipped > 0 ? `, empty keys skipped: ${emptyKeysSkipped}` : '';
    const level = skipped === '' ? 'notice' : 'warning';
    node.log(level, `Done loading RDB, keys loaded: ${keysLoaded}, keys expired: ${keysExpired}${skipped}.`);
  }
}
