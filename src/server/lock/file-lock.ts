/**
 * A lock on a file that ends with the process that took it: flock(), as redis-server locks nodes.conf, so that each
 * sees the other's lock.
 *
 *    macOS, BSD   open() takes it
 *    Linux        the program `flock` takes it for us: a lock belongs to the open file, which it inherits, and stays as
 *                 long as we have that open; no other child gets it
 *    Windows      a file beside it is opened without sharing, and is deleted when it is closed
 *    elsewhere    a file beside it names its owner (owner-file.ts)
 */
import { spawnSync } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { FileError } from '../../base/host.js';
import { asFileError, codeOf } from '../file-error.js';
import { hasLivingOwner, takeOwnerFile } from './owner-file.js';

type Outcome = 'taken' | 'held by another' | 'unknown here';

/** The flag O_EXLOCK of fcntl.h; Node has no name for it. */
const O_EXLOCK = 0x20;
const LOCKED_BY_OPEN = new Set<NodeJS.Platform>(['darwin', 'freebsd', 'openbsd']);
/** Longest time for the program `flock`. It does not wait for the lock: only a machine that is overloaded needs it. */
const FLOCK_LIMIT_MS = 10_000;
/** Errors of a system that has no such program, or none that we may run. */
const NO_PROGRAM = new Set(['ENOENT', 'EACCES', 'EPERM', 'ENOEXEC']);

export function takeLock(path: string): boolean {
  if (process.platform === 'win32') return lockOnWindows(path);
  const outcome = LOCKED_BY_OPEN.has(process.platform) ? lockByOpening(path) : lockByChild(path, FLOCK_LIMIT_MS);
  if (outcome === 'unknown here') return takeOwnerFile(path);
  return outcome === 'taken' && !hasLivingOwner(path); // one that could not take this lock, or an earlier release
}

/** libuv's UV_FS_O_EXLOCK and UV_FS_O_TEMPORARY on Windows; Node has no names for them. */
const UNSHARED_TEMPORARY = 0x1000_0000 | 0x40;

/** An owner file would not do here: Windows reuses pids quickly, so a killed node could not start again. */
function lockOnWindows(path: string): boolean {
  closeSync(open(path));
  try {
    openSync(`${path}.lock`, constants.O_RDWR | constants.O_CREAT | UNSHARED_TEMPORARY, 0o644);
    return true;
  } catch (error) {
    if (codeOf(error) === 'EBUSY') return false;
    throw asFileError(error);
  }
}

function lockByOpening(path: string): Outcome {
  try {
    openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | O_EXLOCK, 0o644);
    return 'taken';
  } catch (error) {
    const code = codeOf(error);
    if (code === 'EAGAIN' || code === 'EWOULDBLOCK') return 'held by another';
    if (code === 'ENOTSUP' || code === 'EOPNOTSUPP') return 'unknown here';
    throw asFileError(error);
  }
}

/** Throws where the program exists and gave no answer: the lock may be held, and two nodes would be the same one. */
export function lockByChild(path: string, limitMs: number): Outcome {
  const file = open(path);
  if (process.platform === 'linux') {
    const { status, stderr, error } = spawnSync('flock', ['-x', '-n', '3'], {
      stdio: ['ignore', 'ignore', 'pipe', file],
      timeout: limitMs,
    });
    if (status === 0) return 'taken';
    if (status === 1 && stderr.length === 0) {
      closeSync(file);
      return 'held by another';
    }
    if (error !== undefined && !NO_PROGRAM.has(codeOf(error))) {
      closeSync(file);
      throw new FileError(codeOf(error), `the program flock gave no answer (${codeOf(error)})`);
    }
  }
  closeSync(file);
  return 'unknown here';
}

function open(path: string): number {
  try {
    return openSync(path, constants.O_RDWR | constants.O_CREAT, 0o644);
  } catch (error) {
    throw asFileError(error);
  }
}
