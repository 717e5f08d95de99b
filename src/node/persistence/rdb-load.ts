/**
 * The file of the last save on its way into the databases, and what the log says where it is damaged.
 *
 * The file stays as it is in any case: redis-check-rdb says more of it.
 */
import { messageOf } from '../../base/host.js';
import type { ReloadOptions } from '../../commands/server/saving.js';
import { describeOther, HEAD_BYTES } from './file-kinds.js';
import { NOT_READ } from '../../persistence/versions/rdb-versions.js';
import type { Fed } from '../../persistence/load-terms.js';
import type { RdbLoader } from '../../persistence/rdb-reader.js';
import type { Node } from '../node.js';
import { KeyLoad } from './key-load.js';
import { type Load, type LoadStep, loadAtOnce } from './load.js';

const SHORT = 'Short read or OOM loading DB. Unrecoverable error, aborting now.';
/** Errors about the format. Redis adds the system's words for a wrong argument to them. */
const NO_SUCH_FORMAT = Object.values(NOT_READ);

/** Facts about a load that gave up. */
type Loaded = Pick<RdbLoader, 'bytesLoaded' | 'isForeign'>;

export class RdbLoad implements Load {
  loadedBytes = 0;
  /** The error in the file; '' if there is none. */
  trouble = '';
  private head = new Uint8Array(0);
  private readonly keys: KeyLoad;

  constructor(
    private readonly node: Node,
    readonly path: string,
    readonly totalBytes: number,
    private readonly merge: boolean,
  ) {
    const { engine, isReplica, replication } = node;
    this.keys = new KeyLoad(node, engine, {
      isPrimary: !isReplica,
      replaces: merge,
      expired: (index, key) => replication.expiredWhileLoading(index, key, this.loader.aux),
    });
  }

  get loader(): RdbLoader {
    return this.keys.loader;
  }

  get loadedCount(): number {
    return this.loader.keysLoaded;
  }

  step(bytes: number): LoadStep {
    const part = this.node.host.files.readPart(this.path, this.loadedBytes, bytes);
    if (this.loadedBytes === 0) this.head = Uint8Array.from(part.subarray(0, HEAD_BYTES));
    this.loadedBytes += part.length;
    return part.length === 0 ? this.failed(SHORT) : this.judge(this.keys.feed(part));
  }

  /** Judges a part that was read. Bytes behind the end of the RDB are ignored: they are not ours. */
  private judge(fed: Fed): LoadStep {
    if (fed.kind === 'broken') return this.failed(fed.reason);
    return fed.kind === 'more' ? 'more' : this.keepLibraries();
  }

  private keepLibraries(): LoadStep {
    const { libraries } = this.node.storage;
    const wrong = libraries.join(this.loader.libraries, this.merge ? 'replace' : 'append');
    return wrong === null ? 'done' : this.failed(`Failed loading library, ${wrong}`);
  }

  private failed(trouble: string): 'failed' {
    this.trouble = trouble;
    return 'failed';
  }

  describeTrouble(): string[] {
    const { head, loader, path, trouble } = this;
    const other = describeOther(path, head, 'rdb');
    return [...(other === null ? [] : [other]), ...describeDamage(trouble, loader, path)];
  }
}

/** The lines of the log that say why a file cannot be loaded; null: it breaks off. */
export function describeDamage(reason: string | null, { bytesLoaded, isForeign }: Loaded, path: string): string[] {
  const trouble = reason ?? SHORT;
  const offset = bytesLoaded;
  if (isForeign)
    return [
      `Fatal error loading the DB: ${trouble}`,
      `The file is sound and stays as it is: sextet check-rdb ${path} counts what cannot be loaded here. Exiting.`,
    ];
  if (NO_SUCH_FORMAT.some((words) => trouble.startsWith(words)))
    return [trouble, 'Fatal error loading the DB: Invalid argument. Exiting.'];
  if (trouble.startsWith('FATAL:')) return [trouble];
  const lines = trouble === SHORT || trouble.startsWith('Wrong RDB checksum') ? [trouble] : [];
  const what = trouble === SHORT ? 'Unexpected EOF reading RDB file' : lines.length > 0 ? 'RDB CRC error' : trouble;
  return [
    ...lines,
    `Internal error in RDB reading offset ${offset} -> ${what}`,
    '--- RDB ERROR DETECTED ---',
    `[offset ${offset}] ${what}`,
    `The file is as it was: sextet check-rdb ${path} tells more of it.`,
    'Terminating server after rdb file reading failure.',
  ];
}

/** DEBUG RELOAD: everything at once. False where the file cannot be loaded; the log says why. */
export function reloadNow(node: Node, { flush, merge }: ReloadOptions): boolean {
  const { config } = node;
  if (flush) node.storage.emptyAll();
  const load = new RdbLoad(node, config.dbfilename, 0, merge);
  let isLoaded = false;
  try {
    isLoaded = loadAtOnce(node, load);
  } catch (error) {
    node.log('warning', `Fatal error loading the DB: ${messageOf(error)}.`);
    return false;
  }
  if (isLoaded) node.log('warning', 'DB reloaded by DEBUG RELOAD');
  else for (const line of load.describeTrouble().slice(0, -1)) node.log('warning', line);
  return isLoaded;
}
