/**
 * Reads an append-only file in chunks, without executing its commands.
 *
 *   const file = new AofFile(path, offset, { command: (request, bytes) => …, annotation: (text, at) => … });
 *   while (file.step());                 reads 1 MiB per step
 *   file.damage, file.validUpTo          the first error or null; the end of the valid prefix
 *   truncateFile(path, file.validUpTo)   repairs the file
 *
 * Call `close` to stop before the end of the file.
 */
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { COPY_ID_SUFFIX } from '../node/durable/copy-file.js';
import { diagnoseFile } from '../node/persistence/file-kinds.js';
import { type AofError, AofReader, isRdb } from '../persistence/aof/aof-reader.js';
import { sizeWithoutZeros } from '../persistence/aof/damage.js';
import { type ParsedManifest, parseManifest } from '../persistence/aof/manifest.js';
import type { Request } from '../resp/request.js';
import { withFile } from '../system/user-error.js';

export type { AofError } from '../persistence/aof/aof-reader.js';
export { describeManifestError, type Manifest, type ManifestPart } from '../persistence/aof/manifest.js';
export type { Request } from '../resp/request.js';

const CHUNK_BYTES = 1 << 20;
/** The first non-comment line of a manifest starts with this prefix, which distinguishes it from AOF and RDB files. */
const MANIFEST_PREFIX = 'file';
const HEAD_BYTES = 64 * 1024;

export interface AofListener {
  /** Receives each complete command and its size in the file. `request` is valid only during the call. */
  command(request: Request, bytes: number): void;
  annotation(text: string, at: number): void;
}

export class AofFile {
  damage: AofError | null = null;
  /** The offset at which reading stops. Data that a server appends later is not read. */
  readonly bytes: number;
  private readonly file: number;
  private readonly reader: AofReader;
  private readonly chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  private at: number;
  private isClosed = false;

  /** `offset` skips an RDB preamble, and `skipsZeros` the zero bytes at the end of the file. */
  constructor(
    private readonly path: string,
    offset: number,
    private readonly listener: AofListener,
    skipsZeros = false,
  ) {
    this.file = withFile(path, () => openSync(path, 'r'));
    const { size } = fstatSync(this.file);
    const read = (at: number, length: number) => this.chunk.subarray(0, readSync(this.file, this.chunk, 0, length, at));
    this.bytes = skipsZeros
      ? Math.max(
          offset,
          withFile(path, () => sizeWithoutZeros(size, read)),
        )
      : size;
    this.at = offset;
    this.reader = new AofReader(offset);
    this.reader.onAnnotation = (text, at) => listener.annotation(text, at);
  }

  /** True if the commands read so far include a MULTI without its EXEC. */
  get isInMulti(): boolean {
    return this.reader.isInMulti;
  }

  /**
   * The length of the valid prefix: the offset after the last complete command that is not inside an unfinished MULTI.
   */
  get validUpTo(): number {
    return this.reader.okUpTo;
  }

  /** The line number as redis-check-aof counts it: 1-based, excluding annotations. */
  get lineNumber(): number {
    return this.reader.lineNumber;
  }

  /** Reads the next chunk. Returns false at the end of the file or after an error. */
  step(): boolean {
    if (this.isClosed) return false;
    const { reader, chunk } = this;
    const length = Math.min(CHUNK_BYTES, this.bytes - this.at);
    const n = withFile(this.path, () => readSync(this.file, chunk, 0, length, this.at));
    this.at += n;
    reader.feed(chunk.subarray(0, n));
    this.emitCommands();
    if (n === 0) this.damage = reader.end();
    else this.damage = reader.error;
    if (n === 0 || this.damage !== null) this.close();
    return !this.isClosed;
  }

  private emitCommands(): void {
    const { reader, listener } = this;
    let from = reader.validUpTo;
    for (let request = reader.next(); request !== null && !this.isClosed; request = reader.next()) {
      listener.command(request, reader.validUpTo - from);
      from = reader.validUpTo;
    }
  }

  close(): void {
    if (!this.isClosed) closeSync(this.file);
    this.isClosed = true;
  }
}

export function readManifest(path: string): ParsedManifest {
  return parseManifest(withFile(path, () => readFileSync(path)));
}

/** Detects the file type from its first bytes. An empty file counts as an AOF. */
export function kindOfFile(path: string): 'manifest' | 'rdb' | 'commands' {
  const head = headOf(path);
  if (isRdb(head)) return 'rdb';
  const lines = head.toString('latin1').split('\n');
  return lines.find((line) => !line.startsWith('#'))?.startsWith(MANIFEST_PREFIX) ? 'manifest' : 'commands';
}

/**
 * Describes a file that was mistaken for an AOF, for use in error messages. Returns null if its type is not recognised.
 */
export function otherKindOf(path: string): string | null {
  return diagnoseFile(path, headOf(path), 'log');
}

export function sizeOf(path: string): number {
  return withFile(path, () => statSync(path).size);
}

/** Truncates a file to `bytes` and fsyncs it. */
export function truncateFile(path: string, bytes: number): void {
  withFile(path, () => {
    const file = openSync(path, 'r+');
    ftruncateSync(file, bytes);
    fsyncSync(file);
    closeSync(file);
  });
}

/** Removes the files with which `durability quorum` vouches for this part of an AOF, and returns their names. */
export function removeCopyIds(path: string): string[] {
  const isOwn = (name: string) =>
    name.endsWith(COPY_ID_SUFFIX) && basename(path).startsWith(`${basename(name, COPY_ID_SUFFIX)}.`);
  return withFile(dirname(path), () => {
    const names = readdirSync(dirname(path)).filter(isOwn);
    for (const name of names) rmSync(join(dirname(path), name));
    return names;
  });
}

export function headOf(path: string): Buffer {
  return withFile(path, () => {
    const file = openSync(path, 'r');
    const head = Buffer.alloc(HEAD_BYTES);
    const n = readSync(file, head, 0, HEAD_BYTES, 0);
    closeSync(file);
    return head.subarray(0, n);
  });
}
