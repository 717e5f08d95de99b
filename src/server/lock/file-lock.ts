/**
 * Locks a file until the process exits. It uses flock(), as redis-server does for nodes.conf, so the two servers
 * respect each other's locks.
 *
 *    macOS, BSD   open() with O_EXLOCK
 *    Linux        the `flock` program locks an inherited descriptor; the lock lasts while this process keeps it open
 *    Windows      a separate lock file, opened without sharing and deleted on close
 *    elsewhere    a separate lock file that records its owner (owner-file.ts)
 */
import { spawnSync } from 'node:child_process';
import { closeSync, constants, existsSync, openSync } from 'node:fs';
import { FileError } from '../../base/host.js';
import { asFileError, codeOf } from '../file-error.js';
import { MAY_SPAWN } from '../permissions.js';
import { hasLivingOwner, takeOwnerFile } from './owner-file.js';

type LockOutcome = 'taken' | 'held by another' | 'unknown here';

/** O_EXLOCK from fcntl.h. Node has no constant for it. */
const O_EXLOCK = 0x20;
const LOCKED_BY_OPEN = new Set<NodeJS.Platform>(['darwin', 'freebsd', 'openbsd']);
/** Errors that mean the program is missing or not executable. */
const NO_PROGRAM = new Set(['ENOENT', 'EACCES', 'EPERM', 'ENOEXEC']);

export function takeLock(path: string): boolean {
  if (process.platform === 'win32') return lockOnWindows(path);
  const outcome = LOCKED_BY_OPEN.has(process.platform) ? lockByOpening(path) : lockByChild(path);
  if (outcome === 'unknown here') return takeOwnerFile(path);
  // A process that cannot run `flock`, as under Node's permission model, may hold an owner file.
  return outcome === 'taken' && !hasLivingOwner(path);
}

/** True if another process holds the lock. An owner file does not count, because a copy of the directory has it too. */
export function isLocked(path: string): boolean {
  if (process.platform === 'win32') return existsSync(`${path}.lock`) && !lockOnWindows(path, closeSync);
  if (!existsSync(path)) return false;
  const outcome = LOCKED_BY_OPEN.has(process.platform) ? lockByOpening(path, closeSync) : lockByChild(path, closeSync);
  return outcome === 'held by another';
}

/** Receives the descriptor that holds a lock. Closing it releases the lock. */
type OnTaken = (file: number) => void;
const keepOpen: OnTaken = () => {};

/** libuv's UV_FS_O_EXLOCK and UV_FS_O_TEMPORARY on Windows. Node has no constants for them. */
const UNSHARED_TEMPORARY = 0x1000_0000 | 0x40;

/**
 * Locks by opening a separate lock file without sharing. An owner file is not suitable on Windows: pids are reused
 * quickly, so a stale lock could look valid and prevent a killed node from restarting.
 */
function lockOnWindows(path: string, onTaken = keepOpen): boolean {
  closeSync(open(path));
  try {
    onTaken(openSync(`${path}.lock`, constants.O_RDWR | constants.O_CREAT | UNSHARED_TEMPORARY, 0o644));
    return true;
  } catch (error) {
    if (codeOf(error) === 'EBUSY') return false;
    throw asFileError(error);
  }
}

function lockByOpening(path: string, onTaken = keepOpen): LockOutcome {
  try {
    onTaken(openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | O_EXLOCK, 0o644));
    return 'taken';
  } catch (error) {
    const code = codeOf(error);
    if (code === 'EAGAIN' || code === 'EWOULDBLOCK') return 'held by another';
    if (code === 'ENOTSUP' || code === 'EOPNOTSUPP') return 'unknown here';
    throw asFileError(error);
  }
}

/**
 * Takes the lock by running the `flock` program. Throws if the program exists but does not finish, because another node
 * may hold the lock and continuing could give two nodes the same node ID. The program does not wait for the lock, so a
 * timeout would only fail the start on a busy or suspended machine.
 */
export function lockByChild(path: string, onTaken = keepOpen): LockOutcome {
  const file = open(path);
  if (process.platform === 'linux' && MAY_SPAWN) {
    const { status, signal, stderr, error } = spawnSync('flock', ['-x', '-n', '3'], {
      stdio: ['ignore', 'ignore', 'pipe', file],
    });
    if (status === 0) {
      onTaken(file);
      return 'taken';
    }
    if (status === 1 && stderr.length === 0) {
      closeSync(file);
      return 'held by another';
    }
    const failure = error === undefined ? signal : codeOf(error);
    if (failure !== null && !NO_PROGRAM.has(failure)) {
      closeSync(file);
      throw new FileError(failure, `the flock program did not complete (${failure})`);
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
