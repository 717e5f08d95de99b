/**
 * Gives a file the mode and owner of the file that it replaces. A rewrite creates a new file, which would otherwise get
 * the default mode, and show a password or a dataset to every local user.
 */
import { closeSync, constants, fchmodSync, fchownSync, fstatSync, openSync, type Stats, statSync } from 'node:fs';
import { codeOf } from './file-error.js';

const OWNER_READ_WRITE = 0o600;
const GROUP = 0o070;
const OTHERS = 0o007;
/** The errors of a process that may not give a file away, and of a file system without owners or modes. */
const NOT_POSSIBLE = new Set(['EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'ENOSYS', 'ERR_ACCESS_DENIED']);

/** Opens a file to write it. If `replaced` exists, nobody else can read the new file who cannot read that one. */
export function openReplacement(path: string, flags: number, replaced: string | undefined): number {
  const old = statOf(replaced);
  const file = openSync(path, flags, old === null ? 0o644 : OWNER_READ_WRITE);
  try {
    if (old !== null) apply(file, old, old.mode | OWNER_READ_WRITE);
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** Copies the mode and owner of `replaced`, if it exists. The bits in `umask` are left out. */
export function inheritAccess(path: string, replaced: string, umask = 0): void {
  const old = statOf(replaced);
  if (old === null) return;
  // A descriptor, so that a symbolic link in the directory cannot make this process give away another file.
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  try {
    apply(file, old, old.mode & ~umask);
  } finally {
    closeSync(file);
  }
}

/** Windows has no modes, and a new file there inherits the access rules of its directory. */
function statOf(path: string | undefined): Stats | null {
  if (path === undefined || process.platform === 'win32') return null;
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats?.isFile() ? stats : null;
}

function apply(file: number, { uid, gid }: Stats, mode: number): void {
  const now = fstatSync(file);
  const hasGroup = now.gid === gid || succeeds(() => fchownSync(file, -1, gid));
  const hasOwner = now.uid === uid || succeeds(() => fchownSync(file, uid, -1));
  // Another group gets only what everybody had. Another owner is this process, which must keep its access.
  if (!hasGroup) mode = (mode & ~GROUP) | (mode & ((mode & OTHERS) << 3));
  if (!hasOwner) mode |= OWNER_READ_WRITE;
  succeeds(() => fchmodSync(file, mode & 0o777));
}

function succeeds(change: () => void): boolean {
  try {
    change();
    return true;
  } catch (error) {
    if (NOT_POSSIBLE.has(codeOf(error))) return false;
    throw error;
  }
}
