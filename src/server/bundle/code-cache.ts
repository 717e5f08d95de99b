/**
 * Stores V8's compiled code in the user's cache directory. The code fits only one build of Node.js, so the package
 * cannot ship it. Every failure here means only that the source is compiled again.
 *
 *   │ CRC-32 of the file's name and the rest │ generation │ V8's data │
 *   0                                        4            8
 *
 * V8 executes the data without validating it. A file is therefore used only if its checksum matches, and if nobody but
 * this user can write to it or to its directory. Files are written under a temporary name and then renamed.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { crc32 } from 'node:zlib';

const HEADER_BYTES = 8;
/** Enough for about ten combinations of a sextet version and a Node.js version. */
const MAX_BYTES = 48 * 1024 * 1024;
const EXTENSION = '.v8cache';
const WRITABLE_BY_OTHERS = 0o022;

export interface CachedCode {
  readonly data: Buffer;
  /** The number of finished runs that have contributed functions. */
  readonly generation: number;
}

/** Returns null if the cache is switched off or the user has no place for it. */
export function cacheDirectory(env: NodeJS.ProcessEnv, platform: string): string | null {
  if (env.SEXTET_DISABLE_CODE_CACHE || env.NODE_DISABLE_COMPILE_CACHE) return null;
  const inHome = join(env.HOME ?? '', platform === 'darwin' ? 'Library/Caches' : '.cache');
  const candidates = platform === 'win32' ? [env.LOCALAPPDATA] : [env.XDG_CACHE_HOME, inHome];
  const base = candidates.find((path) => path !== undefined && isAbsolute(path));
  return base === undefined ? null : join(base, 'sextet');
}

export class CodeCache {
  constructor(
    private readonly dir: string,
    private readonly maxBytes = MAX_BYTES,
  ) {}

  read(key: string): CachedCode | null {
    try {
      if (!isPrivate(statSync(this.dir))) return null;
      const file = readIfPrivate(join(this.dir, key + EXTENSION));
      if (file === null || file.readUInt32LE(0) !== checksumOf(key, file)) return null;
      return { generation: file.readUInt32LE(4), data: file.subarray(HEADER_BYTES) };
    } catch {
      return null;
    }
  }

  /** `serialize` takes milliseconds, so it is called only once the file could be created. */
  write(key: string, generation: number, serialize: () => Buffer): void {
    try {
      createOwnDirectory(this.dir);
      if (!isPrivate(statSync(this.dir))) return;
      const tempPath = join(this.dir, `temp-${process.pid}-${Math.random().toString(36).slice(2)}${EXTENSION}`);
      writeFileSync(tempPath, '', { flag: 'wx', mode: 0o600 });
      try {
        const file = Buffer.concat([Buffer.alloc(HEADER_BYTES), serialize()]);
        file.writeUInt32LE(generation, 4);
        file.writeUInt32LE(checksumOf(key, file), 0);
        writeFileSync(tempPath, file, { flag: 'r+' });
        renameSync(tempPath, join(this.dir, key + EXTENSION));
      } finally {
        rmSync(tempPath, { force: true });
      }
      this.removeOldest();
    } catch {
      // The directory is read-only or full, or on Windows another process has the file open.
    }
  }

  /** Creates an empty file for the key. Returns false if there is a file already, or if none can be created. */
  reserve(key: string): boolean {
    try {
      createOwnDirectory(this.dir);
      if (!isPrivate(statSync(this.dir))) return false;
      writeFileSync(join(this.dir, key + EXTENSION), '', { flag: 'wx', mode: 0o600 });
      return true;
    } catch {
      return false;
    }
  }

  private removeOldest(): void {
    const files = readdirSync(this.dir)
      .filter((name) => name.endsWith(EXTENSION))
      .flatMap((name) => {
        const stats = statSync(join(this.dir, name), { throwIfNoEntry: false });
        return stats === undefined ? [] : [{ name, stats }];
      });
    let total = 0;
    for (const { name, stats } of files.sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)) {
      total += stats.size;
      if (total > this.maxBytes) rmSync(join(this.dir, name), { force: true });
    }
  }
}

function checksumOf(key: string, file: Buffer): number {
  return crc32(file.subarray(4), crc32(key));
}

/** Windows reports neither owner nor mode. There, the access list of LOCALAPPDATA keeps other users out. */
function isOwn({ uid }: Stats): boolean {
  return process.platform === 'win32' || uid === process.geteuid?.();
}

function isPrivate(stats: Stats): boolean {
  return process.platform === 'win32' || (isOwn(stats) && (stats.mode & WRITABLE_BY_OTHERS) === 0);
}

/** Checks the open file, because its path could name another file a moment later. */
function readIfPrivate(path: string): Buffer | null {
  const descriptor = openSync(path, 'r');
  try {
    return isPrivate(fstatSync(descriptor)) ? readFileSync(descriptor) : null;
  } finally {
    closeSync(descriptor);
  }
}

/** Creates nothing in another user's directory. Under sudo, HOME may still be that of the calling user. */
function createOwnDirectory(dir: string): void {
  let existing = dir;
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  if (isOwn(statSync(existing))) mkdirSync(dir, { recursive: true, mode: 0o700 });
}
