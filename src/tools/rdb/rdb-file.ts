/**
 * An RDB file, looked through part by part: a listener is told of each key.
 *
 *   const file = new RdbFile(path, { key: (key) => …, note: (offset, text) => … });
 *   while (await file.step());           a MiB at a time; what is packed with gzip is unpacked on the way
 *   file.damage                          null, or what is wrong with it and where
 *
 * Nothing of it is loaded or changed. A value is held while it is looked at, and no two at a time, so a file may be as
 * big as it likes. Facts that are not keys come as notes, in the words of redis-check-rdb.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { diagnoseFile, HEAD_BYTES, isGzip } from '../../node/persistence/file-kinds.js';
import { type FoundKey, RdbInspector, type Visitor } from '../../persistence/inspect/inspector.js';
import { HEADER_ERRORS, typeInFile } from '../../persistence/versions/rdb-versions.js';
import { withFile } from '../trouble.js';
import { formName, KeyDescriber, type RdbKey } from './rdb-key.js';
import { isPackError, type Unpacked, unpack } from './unpack.js';

const PART_BYTES = 1 << 20;
const NOTHING = new Uint8Array(0);

export type { RdbKey } from './rdb-key.js';

export interface RdbListener {
  key(key: RdbKey): void;
  note(offset: number, text: string): void;
}

/** The first thing that is wrong with a file; what stands behind it was not looked at. */
export interface RdbDamage {
  readonly reason: string;
  /** Offset up to which the file is sound, or the end of a file that ends too early. */
  readonly offset: number;
  /** The step of reading that failed, in the words of redis-check-rdb. */
  readonly doing: string;
  /** The key whose value was being read. */
  readonly key: FoundKey | null;
  /** True if the file is not damaged there, but holds something that is not known here. */
  readonly isForeign: boolean;
}

const UNEXPECTED_END = 'Unexpected EOF reading RDB file';

/** True if the file is not damaged: it never was an RDB file, or it is of a version that is not known. */
export function isNotRead({ reason }: RdbDamage): boolean {
  return Object.values(HEADER_ERRORS).some((words) => reason.startsWith(words));
}

/** The number in the file, and what redis-check-rdb calls it. */
export function describeType(rdbType: number): string {
  return `${typeInFile(rdbType)} (${formName(rdbType)})`;
}

export class RdbFile {
  damage: RdbDamage | null = null;
  /** Bytes behind the end of the file proper: an AOF may begin with an RDB file. */
  trailingBytes = 0;
  emptyKeys = 0;
  /** Libraries of functions, as far as the file was read. */
  libraries = 0;
  private readonly file: number;
  private readonly inspector: RdbInspector;
  private readonly part = Buffer.allocUnsafe(PART_BYTES);
  private readBytes = 0;
  private isOver = false;
  /** The first bytes. */
  private head = new Uint8Array(0);
  /** Reader of the unpacked content; null if the file is not packed. */
  private unpacked: Unpacked | null = null;

  constructor(
    private readonly path: string,
    private readonly listener: RdbListener,
  ) {
    this.file = withFile(path, () => openSync(path, 'r'));
    this.inspector = new RdbInspector(this.visitor(), true, Date.now());
  }

  /** Bytes that belong to the file proper, as far as they were looked at. */
  get endsAt(): number {
    return this.inspector.bytesLoaded;
  }

  /** A sentence about a file that is no RDB file; null if its kind is unknown. */
  get otherKind(): string | null {
    return this.isPacked ? null : diagnoseFile(this.path, this.head, 'rdb');
  }

  /** True if the file is packed with gzip. */
  get isPacked(): boolean {
    return this.unpacked !== null;
  }

  /** Looks at the next part; false when there is nothing more to look at. */
  step(): boolean | Promise<boolean> {
    if (this.isOver) return false;
    if (this.unpacked !== null) return this.stepUnpacked(this.unpacked);
    const part = this.read();
    if (this.readBytes === 0) {
      this.head = Uint8Array.from(part.subarray(0, HEAD_BYTES));
      if (isGzip(part)) return this.stepUnpacked((this.unpacked = unpack(part, () => this.read())));
    }
    this.take(part);
    return !this.isOver;
  }

  private async stepUnpacked({ parts }: Unpacked): Promise<boolean> {
    try {
      const { value, done } = await parts.next();
      if (!this.isOver) this.take(done === true ? NOTHING : value);
    } catch (error) {
      if (!isPackError(error)) throw error;
      const reason = `What is packed with gzip is damaged: ${error.message}`;
      this.end({ reason, offset: this.readBytes, ...this.place() });
    }
    return !this.isOver;
  }

  private take(part: Uint8Array): void {
    this.readBytes += part.length;
    if (part.length === 0) this.end({ reason: UNEXPECTED_END, offset: this.readBytes, ...this.place() });
    else this.feed(part);
  }

  close(): void {
    if (!this.isOver) this.end(null);
  }

  private feed(bytes: Uint8Array): void {
    const { inspector, listener } = this;
    const fed = inspector.feed(bytes);
    if (fed.kind === 'more') return;
    const offset = inspector.bytesLoaded;
    if (fed.kind === 'broken') return this.end({ reason: wordsOf(fed.reason), offset, ...this.place() });
    const { checksumMissing, hasChecksum } = inspector;
    if (hasChecksum)
      listener.note(
        offset,
        checksumMissing ? 'RDB file was saved with checksum disabled: no check performed.' : 'Checksum OK',
      );
    // Of a pipe, and of what is packed, no size is known.
    this.trailingBytes = Math.max(fed.rest, this.unpacked === null ? fstatSync(this.file).size - offset : 0);
    this.end(null);
  }

  private place(): Pick<RdbDamage, 'doing' | 'key' | 'isForeign'> {
    const { doing, isUnsupported, currentKey } = this.inspector;
    return { doing, key: currentKey, isForeign: isUnsupported };
  }

  private end(damage: RdbDamage | null): void {
    this.isOver = true;
    this.damage = damage;
    closeSync(this.file);
    this.unpacked?.stop();
  }

  /** The next part: nothing at the end. The bytes are good until the next call. */
  private read(): Uint8Array {
    if (this.isOver) return NOTHING;
    return this.part.subarray(
      0,
      withFile(this.path, () => readSync(this.file, this.part, 0, PART_BYTES, null)),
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
      unsupportedKey: (found, facts) => listener.key(describer.foreign(found, facts)),
      emptyKey: () => this.emptyKeys++,
    };
  }
}

/** Shortens the loader's message about a wrong checksum, which names both sums: redis-check-rdb has fewer words. */
function wordsOf(reason: string): string {
  return reason.startsWith('Wrong RDB checksum') ? 'RDB CRC error' : reason;
}
