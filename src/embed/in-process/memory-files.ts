/**
 * An in-memory file system for in-process nodes. The files outlive each instance, so a restarted node finds its data.
 *
 * Writes survive a simulated crash without an fsync, so the sync methods do nothing.
 */
import { FileError, type Files, type AppendFile } from '../../base/host.js';

export class MemoryFiles implements Files {
  private readonly directories = new Set<string>();
  private readonly logs = new Set<MemoryLog>();
  /** The used length of each buffer that `append` allocated with spare capacity. */
  private readonly ends = new WeakMap<ArrayBufferLike, number>();

  constructor(
    private readonly contents: Map<string, Uint8Array>,
    private readonly after: (ms: number, run: () => void) => void,
  ) {}

  truncate(path: string, length: number): void {
    this.contents.set(path, (this.contents.get(path) ?? new Uint8Array(0)).slice(0, length));
  }

  openForAppend(path: string, how: 'new' | 'append'): AppendFile {
    if (how === 'new' || !this.contents.has(path)) this.contents.set(path, new Uint8Array(0));
    const log = new MemoryLog(this, path, this.after, () => this.logs.delete(log));
    this.logs.add(log);
    return log;
  }

  hasDirectory(path: string): boolean {
    return this.directories.has(path) || [...this.contents.keys()].some((each) => each.startsWith(`${path}/`));
  }

  makeDirectory(path: string): void {
    this.directories.add(path);
  }

  read(path: string): Uint8Array | null {
    return this.contents.get(path) ?? null;
  }

  write(path: string, bytes: Uint8Array): void {
    this.contents.set(path, bytes);
  }

  readPart(path: string, offset: number, length: number): Uint8Array {
    const bytes = this.contents.get(path);
    if (bytes === undefined) throw new FileError('ENOENT', 'No such file or directory');
    return bytes.subarray(offset, offset + length);
  }

  size(path: string): number | null {
    return this.contents.get(path)?.length ?? null;
  }

  /**
   * Appends to a file. The data is written in place if an earlier append left enough spare capacity; otherwise the file
   * is copied to a larger buffer. Arrays returned by earlier reads are not affected.
   */
  append(path: string, bytes: Uint8Array): void {
    let content = this.contents.get(path) ?? new Uint8Array(0);
    const end = content.length + bytes.length;
    if (content.byteOffset > 0 || content.buffer.byteLength < end || this.ends.get(content.buffer) !== content.length) {
      const grown = new Uint8Array(end * 2);
      grown.set(content);
      content = grown;
    }
    const appended = new Uint8Array(content.buffer, 0, end);
    appended.set(bytes, end - bytes.length);
    this.ends.set(appended.buffer, end);
    this.contents.set(path, appended);
  }

  rename(from: string, to: string): void {
    const bytes = this.contents.get(from);
    if (bytes === undefined) throw new FileError('ENOENT', 'No such file or directory');
    this.contents.delete(from);
    this.contents.set(to, bytes);
    for (const log of this.logs) if (log.path === from) log.path = to;
  }

  remove(path: string): void {
    this.contents.delete(path);
  }

  overwrite(path: string, bytes: Uint8Array): AppendFile {
    this.write(path, bytes);
    return this.openForAppend(path, 'append');
  }

  modifiedAt(path: string): number | null {
    return this.contents.has(path) ? 0 : null;
  }

  lock(path: string): boolean {
    if (!this.contents.has(path)) this.contents.set(path, new Uint8Array(0));
    return true;
  }

  sync(): void {}
  syncDirectory(): void {}

  syncDirectoryInBackground(_path: string, done: (error: FileError | null) => void): void {
    this.after(0, () => done(null));
  }
}

/** A file opened for appending. Like a file descriptor, it stays valid when the file is renamed. */
class MemoryLog implements AppendFile {
  constructor(
    private readonly files: Files,
    public path: string,
    private readonly after: (ms: number, run: () => void) => void,
    readonly close: () => void,
  ) {}

  append(bytes: Uint8Array): number {
    this.files.append(this.path, bytes);
    return bytes.length;
  }

  truncate(length: number): void {
    this.files.truncate(this.path, length);
  }

  sync(): void {
    this.files.sync(this.path);
  }

  syncInBackground(done: (error: FileError | null) => void): void {
    this.after(0, () => done(null));
  }
}
