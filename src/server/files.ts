/**
 * Implements `Files` on the real file system. Nothing is durable until it is synced.
 *
 * As in Redis, operations block the event loop unless their name says otherwise.
 */
import {
  close,
  closeSync,
  constants,
  fsync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  open,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { resolve } from 'node:path';
import type { FileError, Files, AppendFile } from '../base/host.js';
import { inheritAccess, openReplacement } from './file-access.js';
import { asFileError, attempt, codeOf, isDirFsyncUnsupported } from './file-error.js';
import { overwriteInPlace } from './in-place.js';
import { takeLock } from './lock/file-lock.js';
import { RealLogFile, WindowsLogFile } from './log-file.js';
import type { DumpGuard } from './start/dump-guard.js';
import { systemPath } from './system-path.js';

/** Flags for creating a file. O_NOFOLLOW prevents an attacker from redirecting the write with a symbolic link. */
const CREATE = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | (constants.O_NOFOLLOW ?? 0);

/** Flags for holding a file of any type open while it is unlinked. See `release`. */
const KEEP = constants.O_RDONLY | (constants.O_NONBLOCK ?? 0) | (constants.O_NOFOLLOW ?? 0);

/** O_APPEND keeps writes at the end of the file even after a truncation. */
const APPEND = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | (constants.O_NOFOLLOW ?? 0);

export class RealFiles implements Files {
  /** Called after each write to an open file, which is before the replies that depend on it. */
  onAppend = (): void => {};
  beforeRename = (_from: string, _to: string): void => {};
  onRename = (_to: string): void => {};
  dumpGuard: DumpGuard | null = null;
  private hasWarnedDirFsync = false;

  /** The `note` callback logs warnings about file system limitations. `locks` has the locked paths. */
  constructor(
    private readonly note: (text: string) => void = () => {},
    private readonly isWindows = process.platform === 'win32',
    private readonly locks = new Set<string>(),
  ) {}

  read(path: string): Uint8Array | null {
    try {
      return readFileSync(systemPath(path));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw asFileError(error);
    }
  }

  write(path: string, bytes: Uint8Array): void {
    this.withFile(path, CREATE, (file) => {
      for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at, bytes.length - at);
    });
  }

  readPart(path: string, offset: number, length: number, scratch?: Uint8Array): Uint8Array {
    const bytes = scratch !== undefined && scratch.length >= length ? scratch : Buffer.allocUnsafe(length);
    let count = 0;
    this.withFile(path, constants.O_RDONLY, (file) => {
      count = readSync(file, bytes, 0, length, offset);
    });
    return bytes.subarray(0, count);
  }

  size(path: string): number | null {
    try {
      return statSync(systemPath(path)).size;
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw asFileError(error);
    }
  }

  append(path: string, bytes: Uint8Array): void {
    this.withFile(path, APPEND, (file) => {
      for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at, bytes.length - at);
    });
  }

  overwrite(path: string, bytes: Uint8Array): AppendFile {
    return overwriteInPlace(systemPath(path), bytes);
  }

  modifiedAt(path: string): number | null {
    try {
      return statSync(systemPath(path)).mtimeMs;
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw asFileError(error);
    }
  }

  sync(path: string): void {
    this.withFile(path, constants.O_RDWR, fsyncSync);
  }

  rename(from: string, to: string, replaces = to): void {
    attempt(() => inheritAccess(systemPath(from), systemPath(replaces)));
    const guard = to === this.dumpGuard?.name ? this.dumpGuard : null;
    attempt(() => guard?.beforeReplace());
    this.beforeRename(from, to);
    this.unlinking(systemPath(to), (target) => renameSync(systemPath(from), target));
    guard?.afterReplace();
    this.onRename(to);
  }

  syncDirectory(path: string): void {
    if (this.isWindows) return; // Windows cannot open directories for fsync
    try {
      this.withFile(path, constants.O_RDONLY, fsyncSync);
    } catch (error) {
      if (!isDirFsyncUnsupported(codeOf(error))) throw error;
      this.warnDirFsync(path, error);
    }
  }

  private warnDirFsync(path: string, error: unknown): void {
    if (this.hasWarnedDirFsync) return;
    this.hasWarnedDirFsync = true;
    const what = `The file system of ${path} does not support fsync on directories (${asFileError(error).message})`;
    this.note(`${what}: a power failure may restore an older version of a file`);
  }

  syncDirectoryInBackground(path: string, done: (error: FileError | null) => void): void {
    if (this.isWindows) return void setImmediate(done, null);
    open(systemPath(path), constants.O_RDONLY, (refusal, dir) => {
      if (refusal !== null) return done(asFileError(refusal));
      fsync(dir, (error) => {
        close(dir, () => {});
        if (error === null) return done(null);
        if (!isDirFsyncUnsupported(codeOf(error))) return done(asFileError(error));
        this.warnDirFsync(path, error);
        done(null);
      });
    });
  }

  remove(path: string): void {
    this.unlinking(systemPath(path), (target) => rmSync(target, { force: true }));
  }

  truncate(path: string, length: number): void {
    this.withFile(path, constants.O_WRONLY | (constants.O_NOFOLLOW ?? 0), (file) => ftruncateSync(file, length));
  }

  openForAppend(path: string, how: 'new' | 'append', replaces?: string): AppendFile {
    try {
      // Deno refuses O_TRUNC together with O_APPEND.
      if (how === 'new') closeSync(openReplacement(systemPath(path), CREATE, replaces && systemPath(replaces)));
      const file = openSync(systemPath(path), this.isWindows ? APPEND & ~constants.O_APPEND : APPEND, 0o644);
      return new (this.isWindows ? WindowsLogFile : RealLogFile)(file, () => this.onAppend());
    } catch (error) {
      throw asFileError(error);
    }
  }

  hasDirectory(path: string): boolean {
    let isDirectory = false;
    attempt(() => (isDirectory = statSync(systemPath(path), { throwIfNoEntry: false })?.isDirectory() ?? false));
    return isDirectory;
  }

  makeDirectory(path: string): void {
    attempt(() => mkdirSync(systemPath(path), 0o755));
  }

  lock(path: string): boolean {
    const absolute = resolve(systemPath(path));
    if (!this.locks.has(absolute) && !takeLock(systemPath(path))) return false;
    this.locks.add(absolute);
    return true;
  }

  /** Runs an action that removes or replaces the file at `path`. */
  private unlinking(path: string, action: (path: string) => void): void {
    if (this.isWindows) retryWhileOpen(() => action(path));
    else release(path, () => action(path));
  }

  private withFile(path: string, flags: number, use: (file: number) => void): void {
    attempt(() => {
      const file = openSync(systemPath(path), flags, 0o644);
      try {
        use(file);
      } finally {
        closeSync(file);
      }
    });
  }
}

/**
 * Holds a file open while `action` unlinks it. The OS then frees the disk blocks during the asynchronous close, off the
 * main thread. Freeing a 200 MB file took 600 ms, which would otherwise block the event loop.
 */
function release(path: string, action: () => void): void {
  let file: number | null = null;
  try {
    file = openSync(path, KEEP);
  } catch {
    // The file cannot be held open, usually because it does not exist.
  }
  try {
    attempt(action);
  } finally {
    if (file !== null) close(file, () => {});
  }
}

const OPEN_ELSEWHERE = new Set(['EPERM', 'EACCES', 'EBUSY']);
const RETRIES = 20;
const RETRY_MS = 25;

/**
 * Retries an action while another process has the file open. Windows cannot replace an open file, and virus scanners
 * and indexers briefly open every new file.
 */
function retryWhileOpen(action: () => void): void {
  for (let retries = 0; ; retries++) {
    try {
      return action();
    } catch (error) {
      if (retries === RETRIES || !OPEN_ELSEWHERE.has(codeOf(error))) throw asFileError(error);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    }
  }
}
