/**
 * Spawns server processes. The process that starts them, usually `sextet up`, is called the launcher.
 *
 * Each server writes directly to its log file, so it can outlive the launcher. Each also has its own process group, so
 * Ctrl-C reaches only the launcher, which then shuts the servers down cleanly.
 *
 * A server that is not detached exits with the launcher. Its stdin is a pipe from the launcher, and the OS closes that
 * pipe even if the launcher is killed.
 */
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { UserError } from '../base/user-error.js';
import { DETACHED, LENT } from '../server/start/launcher-protocol.js';

/** The command that starts a server. */
export interface ServerCommand {
  readonly program: string;
  readonly args: readonly string[];
}

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ServerProcess {
  /** The working directory of the process. */
  readonly home: string;
  /** The path of the node's log file. */
  readonly log: string;
  readonly pid: number;
  readonly ended: Promise<ExitStatus>;
  /** Returns the exit status, or null while the process is running. */
  exitStatus(): ExitStatus | null;
  /** Returns the last lines that the node has logged since it was started. */
  logTail(lines: number): string;
  /** Lets the node keep running after the launcher exits. */
  detach(): void;
  /**
   * Marks the node as temporary. It no longer keeps the launcher's event loop alive, and when the launcher exits, the
   * node deletes its directory and exits without saving.
   */
  lend(): void;
}

/** The number of log lines to show when a node fails. It is enough for a complete configuration error. */
export const LOG_TAIL_LINES = 10;

/**
 * Environment variables that tune glibc's malloc.
 *
 * MALLOC_ARENA_MAX disables per-thread arenas, which have no benefit here and cost 2.3 MB per node (61.8 instead of
 * 59.5 MB).
 *
 * MALLOC_MMAP_THRESHOLD_ makes large buffers always use mmap, so that they are returned to the OS when freed. After 100
 * clients left 580 MB of replies unread, a node stayed at 629 MB without this setting and at 59 MB with it.
 */
const MALLOC_TUNING = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '131072' };

/**
 * Returns the command that starts sextet-server. If SEXTET_SERVER_BIN is set, that program is used instead; it must
 * accept the arguments of redis-server.
 */
export function serverCommand(root: string, environment: NodeJS.ProcessEnv): ServerCommand {
  const other = environment.SEXTET_SERVER_BIN;
  if (other) return { program: other, args: [] };
  return { program: process.execPath, args: [`${root}/bin/sextet-server.js`] };
}

export function spawnServer(
  command: ServerCommand,
  home: string,
  log: string,
  variables: NodeJS.ProcessEnv,
): ServerProcess {
  const output = openSync(log, 'a');
  const logStart = fstatSync(output).size;
  const child = spawn(command.program, command.args, {
    cwd: home,
    env: { ...MALLOC_TUNING, ...process.env, ...variables },
    stdio: ['pipe', output, output],
    detached: true, // on Windows, libuv kills every other child when its parent exits
    windowsHide: true,
  });
  closeSync(output);
  child.stdin?.on('error', () => {}); // a dead child is reported by the `exit` event
  let exitStatus: ExitStatus | null = null;
  const ended = new Promise<ExitStatus>((resolve, reject) => {
    child.once('error', (error) => reject(new UserError(`Cannot start ${command.program}: ${error.message}`)));
    child.once('exit', (code, signal) => resolve((exitStatus = { code, signal })));
  });
  ended.catch(() => {}); // the caller reports the error when it waits for the server
  return {
    home,
    log,
    pid: child.pid ?? 0,
    ended,
    exitStatus: () => exitStatus,
    logTail: (lines) => readFileSync(log).subarray(logStart).toString().trimEnd().split('\n').slice(-lines).join('\n'),
    detach() {
      child.stdin?.end(DETACHED);
      child.unref();
    },
    lend() {
      child.stdin?.write(LENT);
      if (child.stdin instanceof Socket) child.stdin.unref();
      child.unref();
    },
  };
}
