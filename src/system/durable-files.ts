/**
 * Writes the files that a later start or run of a tool needs. A power failure leaves the old content or the new.
 *
 *    write each temporary file ─▶ sync them ─▶ rename them ─▶ sync their directories
 *
 * A sync takes 5 to 20 ms on a Mac, so an unchanged file is left alone, and `writeFiles` overlaps the syncs of a stage.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { inheritAccess } from '../server/file-access.js';
import { asFileError, codeOf, isDirFsyncUnsupported } from '../server/file-error.js';
import { UserError } from './user-error.js';

export interface FileToWrite {
  readonly path: string;
  readonly content: string | Uint8Array;
  /** The mode of a new file. Default: only its owner has access. An existing file keeps its mode and owner. */
  readonly mode?: number;
  /** The permissions that an existing file loses. */
  readonly umask?: number;
  /** True if the directory is the user's, or other processes may write the same file. */
  readonly isShared?: boolean;
}

const PRIVATE = 0o600;
const OWNER_EXECUTE = 0o100;
const IS_WINDOWS = process.platform === 'win32';

/** Creates the directories too. A power failure may leave any subset of the files changed. */
export async function writeFiles(files: readonly FileToWrite[]): Promise<void> {
  for (const paths of stagesOf(files))
    await Promise.all(paths.map((path) => sync(path).catch((error) => fail(path, error))));
}

export function writeFilesSync(files: readonly FileToWrite[]): void {
  for (const paths of stagesOf(files)) for (const path of paths) writing(path, () => syncPath(path));
}

/** Replaces a file without a sync. Only for one that is of no use after a power failure. */
export function writeTransient(path: string, content: string): void {
  Array.from(stagesOf([{ path, content }]));
}

/** Yields the paths that must be synced before the next stage. */
function* stagesOf(files: readonly FileToWrite[]): Generator<string[]> {
  const changed = files.filter((file) => !writing(file.path, () => isCurrent(file)));
  const directories = new Set(changed.map(({ path }) => dirname(resolve(path))));
  const temporaryOf = ({ path, isShared }: FileToWrite) => (isShared ? `${path}.${process.pid}.new` : `${path}.new`);
  const unfinished = new Set<FileToWrite>();
  try {
    for (const file of changed)
      writing(file.path, () => {
        for (const parent of createDirectories(dirname(resolve(file.path)))) directories.add(parent);
        if (file.isShared) rmSync(temporaryOf(file), { force: true });
        unfinished.add(file);
        const mode = keepsAccess(file) ? PRIVATE : (file.mode ?? PRIVATE);
        writeFileSync(temporaryOf(file), file.content, { mode, flag: file.isShared ? 'wx' : 'w' });
      });
    yield changed.map(temporaryOf);
    for (const file of changed)
      writing(file.path, () => {
        if (keepsAccess(file)) inheritAccess(temporaryOf(file), file.path, file.umask);
        renameSync(temporaryOf(file), file.path);
        unfinished.delete(file);
      });
    yield [...directories];
  } finally {
    for (const file of unfinished) rmSync(temporaryOf(file), { force: true });
  }
}

/** A program that has lost its execute permission gets it back. */
function keepsAccess({ path, mode = PRIVATE }: FileToWrite): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && (IS_WINDOWS || (mode & OWNER_EXECUTE & ~stats.mode) === 0);
}

function isCurrent(file: FileToWrite): boolean {
  const { path, content, umask = 0 } = file;
  if (!keepsAccess(file) || (!IS_WINDOWS && (statSync(path).mode & umask) !== 0)) return false;
  return readFileSync(path).equals(Buffer.from(content));
}

/** Writes a new file that is too large for memory. The caller must be able to tell an incomplete one. */
export async function writeChunks(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const failed = (error: unknown) => fail(path, error);
  const file = await open(path, 'w', PRIVATE).catch(failed);
  try {
    for await (const chunk of chunks) await file.appendFile(chunk).catch(failed);
    await file.sync().catch(failed);
  } finally {
    await file.close().catch(failed);
  }
  await sync(dirname(path)).catch(failed);
}

/** Creates a directory and its parents. */
export function makeDirectory(path: string): void {
  for (const parent of createDirectories(resolve(path))) syncPath(parent);
}

/** Returns the directories that have gained an entry. */
function createDirectories(path: string): string[] {
  if (isDirectory(path)) return [];
  // `mkdirSync` with `recursive` loops forever when mkdir fails with ENOENT although the parent exists.
  const parents = dirname(path) !== path && !existsSync(dirname(path)) ? createDirectories(dirname(path)) : [];
  try {
    mkdirSync(path);
  } catch (error) {
    if (!isDirectory(path)) throw error; // another process may have created it
  }
  return [...parents, dirname(path)];
}

/** Renames within one directory. */
export function renameDurably(from: string, to: string): void {
  renameSync(from, to);
  syncPath(dirname(to));
}

export function removeDurably(path: string): void {
  if (!existsSync(path)) return;
  rmSync(path, { recursive: true, force: true });
  syncPath(dirname(path));
}

/** Syncs a file, or a directory with everything in it. */
export function syncTree(path: string): void {
  if (isDirectory(path)) for (const name of readdirSync(path)) syncTree(join(path, name));
  syncPath(path);
}

/** Also true for a file that is empty or has only zero bytes, as a power failure leaves one that was not synced. */
export function isMissing(path: string): boolean {
  try {
    return isBlank(readFileSync(path));
  } catch {
    return !existsSync(path); // the caller's own read reports any other error
  }
}

export function isBlank(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}

export function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Windows syncs only a file that is open for writing. */
const SYNC_FLAGS = IS_WINDOWS ? 'r+' : 'r';

export function syncPath(path: string): void {
  try {
    const file = openSync(path, SYNC_FLAGS);
    try {
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (!isUnsupported(path, error)) throw error;
  }
}

async function sync(path: string): Promise<void> {
  try {
    const file = await open(path, SYNC_FLAGS);
    await file.sync().finally(() => file.close());
  } catch (error) {
    if (!isUnsupported(path, error)) throw error;
  }
}

function isUnsupported(path: string, error: unknown): boolean {
  if (codeOf(error) === 'ERR_ACCESS_DENIED') return true; // Node's permission model disables fsync
  if (codeOf(error) === 'EACCES' || codeOf(error) === 'EPERM') return true; // unreadable, or read-only on Windows
  return isDirectory(path) && (IS_WINDOWS || isDirFsyncUnsupported(codeOf(error)));
}

function writing<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    return fail(path, error);
  }
}

function fail(path: string, cause: unknown): never {
  throw new UserError(`Cannot write ${path}: ${asFileError(cause).message}`, { cause });
}
