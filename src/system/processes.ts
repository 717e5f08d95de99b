/** Inspects and pauses other processes. Facts come from /proc where it exists, and otherwise from ps and lsof. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { UserError } from './user-error.js';
import { until } from './wait.js';

const PROGRAM_TIMEOUT_MS = 10_000;

export function hasProc(): boolean {
  return existsSync('/proc/self/stat');
}

/** Returns null if the program is missing or hangs. macOS has lsof in /usr/sbin, which a script's PATH may lack. */
export function outputOf(program: string, ...args: string[]): string | null {
  if (process.platform === 'win32') return null;
  const env = { PATH: `${process.env.PATH}:/bin:/usr/bin:/usr/sbin`, LC_ALL: 'C' };
  const limits = { timeout: PROGRAM_TIMEOUT_MS, maxBuffer: 64 << 20 };
  const { stdout, error } = spawnSync(program, args, { env, encoding: 'latin1', ...limits });
  return error ? null : stdout;
}

export interface ProcessInfo {
  readonly name: string;
  readonly parent: number;
  /** The state letter of ps, such as Z for a zombie and T for a suspended process. */
  readonly state: string;
}

/** Returns null if the process does not exist or cannot be inspected. */
export function processInfo(pid: number): ProcessInfo | null {
  if (!hasProc()) {
    const line = outputOf('ps', '-o', 'state=', '-o', 'ppid=', '-o', 'comm=', '-p', String(pid)) ?? '';
    const [, state, parent, path = ''] = /^\s*(\S)\S*\s+(\d+)\s+-?(.*)/.exec(line) ?? [];
    return state === undefined ? null : { name: basename(path), parent: Number(parent), state };
  }
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const end = stat.lastIndexOf(')');
    const [state = '', parent] = stat.slice(end + 2).split(' ');
    return { name: stat.slice(stat.indexOf('(') + 1, end), parent: Number(parent), state };
  } catch {
    return null;
  }
}

/** True for a process that SIGSTOP has suspended. */
export function isPaused(pid: number): boolean {
  return processInfo(pid)?.state === 'T';
}

/** Suspends or resumes a process, and waits until the system reports that. */
export async function setPaused(pid: number, paused: boolean): Promise<void> {
  if (process.platform === 'win32') throw new UserError('Windows cannot pause a process');
  process.kill(pid, paused ? 'SIGSTOP' : 'SIGCONT');
  if (await until(async () => isPaused(pid) === paused || null, { everyMs: 5, atMostMs: PROGRAM_TIMEOUT_MS })) return;
  throw new UserError(`Process ${pid} did not ${paused ? 'pause' : 'resume'}`);
}

/** Returns the arguments of a process, joined by spaces, or the title that it has set. Returns '' if unknown. */
export function commandLineOf(pid: number): string {
  if (!hasProc()) return outputOf('ps', '-ww', '-o', 'args=', '-p', String(pid))?.trim() ?? '';
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1').replaceAll('\0', ' ').trim();
  } catch {
    return '';
  }
}

/** Returns the processes whose command line matches, according to ps. */
export function processesMatching(pattern: RegExp): { pid: number; uid: number; commandLine: string }[] {
  const lines = outputOf('ps', '-A', '-ww', '-o', 'pid=', '-o', 'uid=', '-o', 'args=')?.split('\n') ?? [];
  return lines.flatMap((line) => {
    const [, pid, uid, commandLine = ''] = /^\s*(\d+)\s+(-?\d+)\s+(.*?)\s*$/.exec(line) ?? [];
    return pattern.test(commandLine) ? { pid: Number(pid), uid: Number(uid), commandLine } : [];
  });
}

export interface OpenFile {
  readonly pid: number;
  readonly inode: string;
  /** For a deleted file, its last path. */
  readonly path: string;
}

/** Returns the working directory or the standard output of each process. Returns null if lsof is not available. */
export function openFilesOf(pids: readonly number[], descriptor: 'cwd' | '1'): OpenFile[] | null {
  if (pids.length === 0) return [];
  const output = outputOf('lsof', '-nPw', '-a', '-p', pids.join(), '-d', descriptor, '-Fpin');
  if (output === null) return null;
  return output
    .split(/^p/m)
    .slice(1)
    .map((fields) => ({
      pid: Number.parseInt(fields, 10),
      inode: /^i(\d+)/m.exec(fields)?.[1] ?? '',
      path: unescaped(/^n(.*?)( \(deleted\))?$/m.exec(fields)?.[1] ?? ''),
    }));
}

/** lsof prints a byte outside ASCII as `\xNN`. */
function unescaped(name: string): string {
  const byteOf = (_: string, hex?: string): string => (hex ? String.fromCharCode(Number.parseInt(hex, 16)) : '\\');
  return Buffer.from(name.replace(/\\x([0-9a-f]{2})|\\\\/g, byteOf), 'latin1').toString();
}

/** Returns the process that listens on a TCP port, according to lsof. */
export function listenerOn(port: number): { pid: number; name: string } | null {
  const output = outputOf('lsof', '-nPw', '+c', '0', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc') ?? '';
  const [, pid, name] = /^p(\d+)\nc(.*)/.exec(output) ?? [];
  return name === undefined ? null : { pid: Number(pid), name };
}

/** Returns the current path of a process' working directory, or null if it was removed or the system cannot tell. */
export function workingDirectoryOf(pid: number): string | null {
  try {
    const path = hasProc() ? readlinkSync(`/proc/${pid}/cwd`) : openFilesOf([pid], 'cwd')?.[0]?.path;
    return path !== undefined && existsSync(path) ? path : null;
  } catch {
    return null;
  }
}

/** Returns true if `dir` is the working directory of the process, or null if the system cannot tell. */
export function worksIn(pid: number, dir: string): boolean | null {
  try {
    const real = realpathSync.native(dir);
    if (hasProc()) return readlinkSync(`/proc/${pid}/cwd`) === real;
    return openFilesOf([pid], 'cwd')?.some(({ path }) => path === real) ?? null;
  } catch {
    return false;
  }
}
