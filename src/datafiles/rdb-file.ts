/**
 * Reads an RDB file in chunks and passes each key to a listener.
 *
 *   const file = new RdbFile(path, { key: (key) => …, note: (offset, text) => … });
 *   while (await file.step());           reads 1 MiB per step and decompresses gzip
 *   file.damage                          the first error and its offset, or null
 *
 * Memory holds one value at a time and a fingerprint of each key. Records other than keys are reported as notes, worded
 * as in redis-check-rdb.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { definitionsOf, moduleOfAux } from '../modules/definitions.js';
import { diagnoseFile, HEAD_BYTES, isGzip } from '../node/persistence/file-kinds.js';
import { type FoundKey, RdbInspector, type Visitor } from '../persistence/inspect/inspector.js';
import { describeSkippedModules } from '../persistence/rdb-reader.js';
import { HEADER_ERRORS, NEWER_VERSION_ADVICE, typeInFile } from '../persistence/versions/rdb-versions.js';
import { withFile } from '../system/user-error.js';
import { formName, KeyDescriber, type RdbKey } from './rdb-key.js';
import { isZlibError, type Decompressor, decompress } from './gunzip.js';

const CHUNK_BYTES = 1 << 20;
const EMPTY = new Uint8Array(0);

export type { RdbKey } from './rdb-key.js';

export interface RdbListener {
  key(key: RdbKey): void;
  note(offset: number, text: string): void;
}

/** The first error in a file. Reading stops there. */
export interface RdbDamage {
  readonly reason: string;
  /** The offset at which the error was detected. For a truncated file, this is the end of the data. */
  readonly offset: number;
  /** The operation that failed, using redis-check-rdb's name for it. */
  readonly doing: string;
  /** The key whose value was being read. */
  readonly key: FoundKey | null;
  /** True if the content is unsupported rather than corrupt. */
  readonly isForeign: boolean;
}

const UNEXPECTED_END = 'Unexpected EOF reading RDB file';

/** True if the header was rejected: the file is not an RDB file or has an unsupported version. */
export function isHeaderError({ reason }: RdbDamage): boolean {
  return Object.values(HEADER_ERRORS).some((prefix) => reason.startsWith(prefix));
}

/** Formats an RDB value type as its numeric code followed by the name that redis-check-rdb uses. */
export function describeType(rdbType: number): string {
  return `${typeInFile(rdbType)} (${formName(rdbType)})`;
}

export class RdbFile {
  damage: RdbDamage | null = null;
  /** The number of bytes after the RDB data, as in an AOF with an RDB preamble. */
  trailingBytes = 0;
  emptyKeys = 0;
  /** The number of function libraries read so far. */
  libraries = 0;
  /** The labels of the search indexes and other definitions read so far. */
  readonly definitions: string[] = [];
  private readonly skipped: string[] = [];
  private readonly file: number;
  private readonly inspector: RdbInspector;
  private readonly chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  private readBytes = 0;
  private isClosed = false;
  /** The first bytes of the file, used to detect its type. */
  private head = new Uint8Array(0);
  /** The decompressed content, or null if the file is not compressed. */
  private decompressed: Decompressor | null = null;

  constructor(
    private readonly path: string,
    private readonly listener: RdbListener,
  ) {
    this.file = withFile(path, () => openSync(path, 'r'));
    this.inspector = new RdbInspector(this.visitor(), true, Date.now(), BUILTIN_MODULES, {
      knows: (name) => moduleOfAux(BUILTIN_MODULES, name) !== undefined,
      take: (record) => {
        const definitions = definitionsOf(BUILTIN_MODULES, [record], (message) => this.skipped.push(message));
        for (const { label } of definitions) this.definitions.push(label);
      },
    });
  }

  /** The warning that a server logs for the module data that it skips in this file, or null. */
  get moduleWarning(): string | null {
    const { skippedModules } = this.inspector;
    const unknown = skippedModules.size === 0 ? [] : [describeSkippedModules(skippedModules)];
    return [...this.skipped, ...unknown].join('. ') || null;
  }

  /** The number of RDB bytes parsed so far. */
  get endsAt(): number {
    return this.inspector.bytesLoaded;
  }

  /**
   * Describes a file that was mistaken for an RDB file, for use in error messages. Null if its type is not recognised.
   */
  get otherKind(): string | null {
    return this.isCompressed ? null : diagnoseFile(this.path, this.head, 'rdb');
  }

  /** True if the file is compressed with gzip. */
  get isCompressed(): boolean {
    return this.decompressed !== null;
  }

  /** Reads the next chunk. Returns false at the end of the file or after an error. */
  step(): boolean | Promise<boolean> {
    if (this.isClosed) return false;
    if (this.decompressed !== null) return this.stepDecompressed(this.decompressed);
    const chunk = this.read();
    if (this.readBytes === 0) {
      this.head = Uint8Array.from(chunk.subarray(0, HEAD_BYTES));
      if (isGzip(chunk)) return this.stepDecompressed((this.decompressed = decompress(chunk, () => this.read())));
    }
    this.take(chunk);
    return !this.isClosed;
  }

  private async stepDecompressed({ parts }: Decompressor): Promise<boolean> {
    try {
      const { value, done } = await parts.next();
      if (!this.isClosed) this.take(done === true ? EMPTY : value);
    } catch (error) {
      if (!isZlibError(error)) throw error;
      const reason = `The gzip data is corrupt: ${error.message}`;
      this.end({ reason, offset: this.readBytes, ...this.errorContext() });
    }
    return !this.isClosed;
  }

  private take(chunk: Uint8Array): void {
    this.readBytes += chunk.length;
    if (chunk.length === 0) this.end({ reason: UNEXPECTED_END, offset: this.readBytes, ...this.errorContext() });
    else this.feed(chunk);
  }

  close(): void {
    if (!this.isClosed) this.end(null);
  }

  private feed(bytes: Uint8Array): void {
    const { inspector, listener } = this;
    const fed = inspector.feed(bytes);
    if (fed.kind === 'more') return;
    const offset = inspector.bytesLoaded;
    if (fed.kind === 'broken') return this.end({ reason: checkRdbMessage(fed.reason), offset, ...this.errorContext() });
    if (inspector.hasNewerVersion) listener.note(offset, `The RDB version is unknown. ${NEWER_VERSION_ADVICE}`);
    const { checksumMissing, hasChecksum } = inspector;
    if (hasChecksum)
      listener.note(
        offset,
        checksumMissing ? 'The snapshot has no checksum, so damage may go unnoticed.' : 'Checksum OK',
      );
    // fstat cannot give the size of piped or decompressed data, so in those cases only the rest of this chunk is
    // counted.
    this.trailingBytes = Math.max(fed.rest, this.decompressed === null ? fstatSync(this.file).size - offset : 0);
    this.end(null);
  }

  private errorContext(): Pick<RdbDamage, 'doing' | 'key' | 'isForeign'> {
    const { doing, isUnsupported, currentKey } = this.inspector;
    return { doing, key: currentKey, isForeign: isUnsupported };
  }

  private end(damage: RdbDamage | null): void {
    this.isClosed = true;
    this.damage = damage;
    closeSync(this.file);
    this.decompressed?.stop();
  }

  /** Returns the next chunk, which is empty at EOF and valid until the next call. */
  private read(): Uint8Array {
    if (this.isClosed) return EMPTY;
    return this.chunk.subarray(
      0,
      withFile(this.path, () => readSync(this.file, this.chunk, 0, CHUNK_BYTES, null)),
    );
  }

  private visitor(): Visitor {
    const { listener } = this;
    const describer = new KeyDescriber();
    return {
      aux: (name, value, offset) => listener.note(offset, `AUX FIELD ${name} = '${value}'`),
      database: (index, offset) => listener.note(offset, `Selecting DB ID ${index}`),
      extra: (what, name, offset) => {
        if (what === 'function') this.libraries++;
        listener.note(offset, what === 'module' ? `MODULE AUX for: ${name}` : `FUNCTION LIBRARY ${name}`);
      },
      key: (found, db, e) => listener.key(describer.known(found, db, e)),
      unsupportedKey: (found, info) => listener.key(describer.foreign(found, info)),
      emptyKey: () => this.emptyKeys++,
    };
  }
}

/**
 * Replaces the loader's checksum error, which includes the expected and actual checksums, with the shorter text of
 * redis-check-rdb.
 */
function checkRdbMessage(reason: string): string {
  return reason.startsWith('Wrong RDB checksum') ? 'RDB CRC error' : reason;
}
