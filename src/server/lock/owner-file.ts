/**
 * A lock for systems without flock(). The lock file is created with O_EXCL and records the owner's pid and, if
 * available, its start time. A stale lock left by a killed process is taken over.
 */
import { closeSync, existsSync, openSync, readFileSync, realpathSync, rmSync, statSync, writeSync } from 'node:fs';
import { uptime } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { asFileError, codeOf } from '../file-error.js';

/** Covers the rounding of the uptime and of file times. */
const BOOT_MARGIN_MS = 5000;

export function takeOwnerFile(path: string): boolean {
  const lockFile = ownerFileOf(path);
  for (let attempt = 0; attempt < 2; attempt++) {
    try {
      const file = openSync(lockFile, 'wx', 0o600);
      writeSync(file, `${process.pid} ${startOf(process.pid)}\n`);
      closeSync(file);
      process.on('exit', () => rmSync(lockFile, { force: true }));
      return true;
    } catch (error) {
      if (codeOf(error) !== 'EEXIST') throw asFileError(error);
      if (ownerLives(lockFile)) return false;
      rmSync(lockFile, { force: true }); // stale lock
    }
  }
  return false;
}

/** Returns true if the process named in the owner file is still running. Removes the file if it is stale. */
export function hasLivingOwner(path: string): boolean {
  const lockFile = ownerFileOf(path);
  if (!existsSync(lockFile)) return false;
  if (ownerLives(lockFile)) return true;
  rmSync(lockFile, { force: true });
  return false;
}

function ownerFileOf(path: string): string {
  return `${canonical(path)}.lock`;
}

function canonical(path: string): string {
  const absolute = resolve(path);
  try {
    return join(realpathSync(dirname(absolute)), basename(absolute));
  } catch {
    return absolute;
  }
}

function ownerLives(lockFile: string): boolean {
  let text: string;
  let writtenAt: number;
  try {
    writtenAt = statSync(lockFile).mtimeMs;
    text = readFileSync(lockFile, 'latin1');
  } catch {
    return false;
  }
  const [pid, start] = text.trim().split(' ');
  const owner = Number(pid);
  if (!Number.isSafeInteger(owner) || owner <= 0 || owner === process.pid) return false;
  if (!isProcessAlive(owner)) return false;
  // The pid may have been reused, also by another user. The wall clock can be set, so it is only the second choice.
  const actual = startOf(owner);
  if (start !== undefined && start !== '?' && actual !== '?') return start === actual;
  return writtenAt >= Date.now() - uptime() * 1000 - BOOT_MARGIN_MS;
}

/** A zombie counts as ended. A process of another user counts as alive. */
export function isProcessAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) !== 'ESRCH';
  }
  return startOf(pid) !== 'dead';
}

/**
 * Returns a process's start time, which is used to detect pid reuse. Returns 'dead' for a zombie process and '?' if the
 * start time is unavailable.
 */
function startOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' ? 'dead' : (fields[19] ?? '?');
  } catch {
    return '?';
  }
}
