/**
 * Loads an RDB file from disk, and describes the error for the log if the file is corrupt. The file is never modified.
 */
import { messageOf } from '../../base/host.js';
import type { Slice } from '../../base/slice.js';
import type { ReloadOptions } from '../../commands/server/saving.js';
import { diagnoseFile, HEAD_BYTES } from './file-kinds.js';
import { MAGIC_BYTES } from '../../persistence/rdb-layout.js';
import { HEADER_ERRORS, readHeader } from '../../persistence/versions/rdb-versions.js';
import type { FeedResult } from '../../persistence/load-types.js';
import type { RdbLoader } from '../../persistence/rdb-reader.js';
import type { Node } from '../node.js';
import { keepCopy } from './kept-files.js';
import { KeyLoad } from './key-load.js';
import { CHUNK_BYTES, type Load, type LoadStep, loadAtOnce } from './load.js';

const SHORT_READ = 'Short read or OOM loading DB. Unrecoverable error, aborting now.';
const NOT_KEPT =
  'FATAL: The next save would destroy the data that was not loaded. Make room for the copy, and start again.';
/** A snapshot that was taken from a diskless sync can end with its delimiter. */
const EOF_MARK_BYTES = 40;
/** The errors for an invalid RDB header. After one of these, Redis also logs "Invalid argument" (EINVAL). */
const NO_SUCH_FORMAT = Object.values(HEADER_ERRORS);

/** The loader fields that are needed to describe a failed load. */
type Loaded = Pick<RdbLoader, 'bytesLoaded' | 'isUnsupported'>;

export class RdbLoad implements Load {
  loadedBytes = 0;
  /** The reason why the load failed, or an empty string if it has not failed. */
  error = '';
  /** True if an expired key or hash field was left out. */
  hasDropped = false;
  private head = new Uint8Array(0);
  /** A new buffer for each step would cause page faults and full garbage collections. */
  private readonly scratch = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  private readonly keys: KeyLoad;

  constructor(
    private readonly node: Node,
    readonly path: string,
    readonly totalBytes: number,
    private readonly merge: boolean,
  ) {
    const { engine, isReplica } = node;
    this.keys = new KeyLoad(node, engine, {
      isPrimary: !isReplica,
      replaces: merge,
      expired: (index, key) => this.dropped(index, key),
      expiredField: (index, key, field) => this.dropped(index, key, field),
    });
  }

  private dropped(database: number, key: Uint8Array, field?: Slice): void {
    this.hasDropped = true;
    this.node.replication.expiredWhileLoading(database, key, this.loader.aux, field);
  }

  get loader(): RdbLoader {
    return this.keys.loader;
  }

  get loadedCount(): number {
    return this.loader.keysLoaded;
  }

  step(bytes: number): LoadStep {
    const part = this.node.host.files.readPart(this.path, this.loadedBytes, bytes, this.scratch);
    if (this.loadedBytes === 0) this.head = Uint8Array.from(part.subarray(0, HEAD_BYTES));
    this.loadedBytes += part.length;
    return part.length === 0 ? this.failed(SHORT_READ) : this.toLoadStep(this.keys.feed(part));
  }

  /** Maps the loader's result to a load step. */
  private toLoadStep(fed: FeedResult): LoadStep {
    if (fed.kind === 'broken') return this.failed(fed.reason);
    if (fed.kind === 'more') return 'more';
    if (this.keepLibraries() === 'failed') return 'failed';
    return this.keepSkippedData(this.loadedBytes - fed.rest) ? 'done' : this.failed(NOT_KEPT);
  }

  /** The bytes after the end of the RDB are commands if the file is an AOF with a preamble. */
  private keepSkippedData(end: number): boolean {
    const { node, path } = this;
    const rest = this.totalBytes - end;
    if (rest <= EOF_MARK_BYTES) return this.keys.keepSkippedData(path);
    return keepCopy(node, path, `The ${rest} bytes after the snapshot in ${path} were not loaded`);
  }

  private keepLibraries(): LoadStep {
    const { libraries } = this.node.storage;
    const wrong = libraries.join(this.loader.libraries, this.merge ? 'replace' : 'append');
    return wrong === null ? 'done' : this.failed(`Failed loading library, ${wrong}`);
  }

  private failed(error: string): 'failed' {
    this.error = error;
    return 'failed';
  }

  describeError(): string[] {
    const { head, loader, path, error } = this;
    const diagnosis = diagnoseFile(path, head, 'rdb');
    return [...(diagnosis === null ? [] : [diagnosis]), ...describeRdbError(error, loader, path)];
  }
}

/** Returns the log lines that explain why an RDB cannot be loaded. A null `reason` means that the file is truncated. */
export function describeRdbError(
  reason: string | null,
  { bytesLoaded, isUnsupported }: Loaded,
  path: string,
): string[] {
  const error = reason ?? SHORT_READ;
  const offset = bytesLoaded;
  if (isUnsupported)
    return [
      `Fatal error loading the DB: ${error}`,
      `The file is unchanged. Run sextet check-rdb ${path} to inspect it. Exiting.`,
    ];
  if (NO_SUCH_FORMAT.some((prefix) => error.startsWith(prefix)))
    return [error, 'Fatal error loading the DB: Invalid argument. Exiting.'];
  if (error.startsWith('FATAL:')) return [error];
  const lines = error === SHORT_READ || error.startsWith('Wrong RDB checksum') ? [error] : [];
  const what = error === SHORT_READ ? 'Unexpected EOF reading RDB file' : lines.length > 0 ? 'RDB CRC error' : error;
  return [
    ...lines,
    `Internal error in RDB reading offset ${offset} -> ${what}`,
    '--- RDB ERROR DETECTED ---',
    `[offset ${offset}] ${what}`,
    `The file is unchanged. Run sextet check-rdb ${path} for details.`,
    'Terminating server after rdb file reading failure.',
  ];
}

/** Returns the reason why the RDB file cannot be opened or has an unusable header, or null. */
function checkHeader({ host, config }: Node): string | null {
  try {
    const header = readHeader(
      host.files.readPart(config.dbfilename, 0, MAGIC_BYTES),
      config.rdbVersionCheck === 'relaxed',
    );
    return typeof header === 'string' ? header : null;
  } catch (error) {
    return `Fatal error loading the DB: ${messageOf(error)}.`;
  }
}

/** Loads the RDB file synchronously for DEBUG RELOAD. Logs the error and returns false on failure. */
export function reloadNow(node: Node, { flush, merge }: ReloadOptions): boolean {
  const { config } = node;
  const error = flush && node.profile.checksHeaderBeforeFlush ? checkHeader(node) : null;
  if (error !== null) {
    node.log('warning', error);
    return false;
  }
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
  else for (const line of load.describeError().slice(0, -1)) node.log('warning', line);
  return isLoaded;
}
