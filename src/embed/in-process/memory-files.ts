/**
 * An in-memory file system for in-process nodes. It outlives an instance, so a restarted node finds its data.
 *
 * Every write is durable at once, so syncing does nothing.
 */
import { FileError, type Files, type LogFile } from '../../base/host.js';

export class MemoryFiles implements Files {
  private readonly folders = new Set<string>();
  private readonly logs = new Set<MemoryLog>();
  /** The used length of each buffer that has spare capacity. */
  private readonly ends = new WeakMap<ArrayBufferLike, number>();

  constructor(
    private readonly pages: Map<string, Uint8Array>,
    private readonly after: (ms: number, run: () => void) => void,
  ) {}

  truncate(path: string, length: number): void {
    this.pages.set(path, (this.pages.get(path) ?? new Uint8Array(0)).slice(0, length));
  }

  openLog(path: string, how: 'new' | 'append'): LogFile {
    if (how === 'new' || !this.pages.has(path)) this.pages.set(path, new Uint8Array(0));
    const log = new MemoryLog(this, path, this.after, () => this.logs.delete(log));
    this.logs.add(log);
    return log;
  }

  hasDirectory(path: string): boolean {
    return this.folders.has(path) || [...this.pages.keys()].some((each) => each.startsWith(`${path}/`));
  }

  makeDirectory(path: string): void {
    this.folders.add(path);
  }

  read(path: string): Uint8Array | null {
    return this.pages.get(path) ?? null;
  }

  write(path: string, bytes: Uint8Array): void {
    this.pages.set(path, bytes);
  }

  readPart(path: string, offset: number, length: number): Uint8Array {
    const bytes = this.pages.get(path);
    if (bytes === undefined) throw new FileError('ENOENT', 'No such file or directory');
    return bytes.subarray(offset, offset + length);
  }

  size(path: string): number | null {
    return this.pages.get(path)?.length ?? null;
  }

  /** Appends in place if the file owns the spare capacity after it. Views from earlier reads keep their length. */
  append(path: string, bytes: Uint8Array): void {
    let page = this.pages.get(path) ?? new Uint8Array(0);
    const end = page.length + bytes.length;
    if (page.byteOffset > 0 || page.buffer.byteLength < end || this.ends.get(page.buffer) !== page.length) {
      const room = new Uint8Array(end * 2);
      room.set(page);
      page = room;
    }
    const whole = new Uint8Array(page.buffer, 0, end);
    whole.set(bytes, end - bytes.length);
    this.ends.set(whole.buffer, end);
    this.pages.set(path, whole);
  }

  rename(from: string, to: string): void {
    const bytes = this.pages.get(from);
    if (bytes === undefined) throw new FileError('ENOENT', 'No such file or directory');
    this.pages.delete(from);
    this.pages.set(to, bytes);
    for (const log of this.logs) if (log.path === from) log.path = to;
  }

  remove(path: string): void {
    this.pages.delete(path);
  }

  overwrite(path: string, bytes: Uint8Array): LogFile {
    this.write(path, bytes);
    return this.openLog(path, 'append');
  }

  changedMs(path: string): number | null {
    return this.pages.has(path) ? 0 : null;
  }

  lock(path: string): boolean {
    if (!this.pages.has(path)) this.pages.set(path, new Uint8Array(0));
    return true;
  }

  sync(): void {}
  syncDirectory(): void {}

  syncDirectoryInBackground(_path: string, done: (error: FileError | null) => void): void {
    this.after(0, () => done(null));
  }
}

/** An open file. Like a file descriptor, it follows the file across a rename. */
class MemoryLog implements LogFile {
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

  syncBeside(done: (error: FileError | null) => void): void {
    this.after(0, () => done(null));
  }
}
