/**
 * Converts Node's file errors to strerror() texts. The server core expects these texts, so that its log lines match
 * those of Redis.
 */
import { FileError } from '../base/host.js';

/** The errors whose libuv message differs from strerror(). */
const STRERROR = new Map([
  ['EBUSY', 'Device or resource busy'],
  ['EEXIST', 'File exists'],
  ['EIO', 'Input/output error'],
  ['EISDIR', 'Is a directory'],
  ['ELOOP', 'Too many levels of symbolic links'],
  ['ENAMETOOLONG', 'File name too long'],
  ['ENFILE', 'Too many open files in system'],
  ['ENOMEM', 'Cannot allocate memory'],
  ['ENOTSUP', 'Operation not supported'],
  ['ETXTBSY', 'Text file busy'],
  ['EXDEV', 'Invalid cross-device link'],
]);

/**
 * Errors that mean a file system cannot fsync directories, as with some VM shared folders. Redis checks for the first
 * three. Any other error, notably EIO or ENOSPC, is a real disk failure.
 */
const DIR_FSYNC_UNSUPPORTED = new Set(['EBADF', 'EINVAL', 'EISDIR', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP']);

export function isDirFsyncUnsupported(code: string): boolean {
  return DIR_FSYNC_UNSUPPORTED.has(code);
}

/** True if the state of a disk or a file's permissions caused the error, which is therefore not a bug. */
export function isStorageError(error: unknown): error is NodeJS.ErrnoException {
  return ['ENOSPC', 'EDQUOT', 'EFBIG', 'EROFS', 'EIO', 'EACCES'].includes(codeOf(error));
}

/** Runs `action` and rethrows any error as a `FileError`. */
export function attempt(action: () => void): void {
  try {
    action();
  } catch (error) {
    throw asFileError(error);
  }
}

export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

/** Converts Node's `ENOENT: no such file or directory, open 'x'` to `No such file or directory`. */
export function asFileError(error: unknown): FileError {
  const code = codeOf(error);
  const known = STRERROR.get(code);
  if (known !== undefined) return new FileError(code, known);
  const text = error instanceof Error ? error.message : String(error);
  const from = text.indexOf(': ') + 2;
  const to = text.indexOf(',', from);
  const words = text.slice(from < 2 ? 0 : from, to < 0 ? text.length : to);
  return new FileError(code, words.charAt(0).toUpperCase() + words.slice(1));
}
