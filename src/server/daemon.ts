/**
 * Implements `daemonize` and `pidfile`.
 *
 * Node cannot fork, so the server starts a detached copy of itself. That takes long enough for the next command of a
 * script to find the port closed, so the foreground process waits for the copy:
 *
 *    foreground ── stdin: the sources that it cannot read again ──▶ background
 *               ◀─ IPC: each warning, then "started" ──────────────
 */
import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import type { LogLevel } from '../base/host.js';
import { decodeText } from '../base/text.js';
import type { Config } from '../node/config/config.js';
import { asFileError } from './file-error.js';
import type { Log, LogCopy } from './logger.js';
import { findRunningServer } from './start/running-server.js';
import { MAY_SPAWN, SPAWN_DENIED } from './permissions.js';
import type { OneTimeInputs } from './start/one-time-inputs.js';

const BACKGROUND_VARIABLE = 'SEXTET_IN_BACKGROUND';
const DEFAULT_PID_FILE = '/var/run/redis.pid';
/** A small dataset loads within this time, or shows its damage. For a larger one, clients get LOADING. */
const LOADING_WAIT_MS = 1000;
const MAX_SHOWN_WARNINGS = 10;

type Report = { readonly type: 'warning'; readonly text: string } | { readonly type: 'started' };

export const IS_IN_BACKGROUND: boolean = process.env[BACKGROUND_VARIABLE] === '1';

/** A server that this process starts, for example in a sentinel's script, must not take itself for the copy. */
export function claimBackground(): void {
  delete process.env[BACKGROUND_VARIABLE];
}

/**
 * Starts a background process if `daemonize` is enabled. Returns true if the current process must not serve. It then
 * exits by itself, with 1 if the background process could not start.
 */
export function daemonize(
  config: Config,
  inputs: OneTimeInputs,
  setSignalReceiver: (receive: (signal: NodeJS.Signals) => void) => void,
): boolean {
  if (!config.daemonize || IS_IN_BACKGROUND) return false;
  process.exitCode = 1;
  if (!MAY_SPAWN) {
    process.stderr.write(`Cannot daemonize: ${SPAWN_DENIED}\n`);
    return true;
  }
  const [, script = '', ...args] = process.argv;
  const child = spawn(process.execPath, [...process.execArgv, script, ...args], {
    cwd: START_DIR,
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
    windowsHide: true,
    env: { ...process.env, [BACKGROUND_VARIABLE]: '1' },
  });
  const warnings: string[] = [];
  const addError = (error: Error): void => void warnings.push(error.message);
  setSignalReceiver((signal) => child.kill(signal));
  child.stdin?.on('error', addError).end(inputs.serialize());
  child.on('error', addError);
  child.on('message', (report: Report) => (report.type === 'started' ? process.exit(0) : warnings.push(report.text)));
  child.on('close', async (code, signal) => {
    // Redis exits with 0 before it listens, so `redis-server --daemonize yes && npm start` can be run twice.
    const running = process.env.SEXTET_PROGRAM && code === 1 ? await findRunningServer(config) : null;
    if (running !== null) {
      process.stderr.write(
        `Warning: a server already answers on ${running}. It keeps its settings, and no other was started.\n`,
      );
      process.exitCode = 0;
      return;
    }
    const summary = `The server did not start in the background (${signal ?? `exit code ${code}`}).`;
    process.stderr.write(`${[...warnings.slice(-MAX_SHOWN_WARNINGS), summary].join('\n')}\n`);
  });
  return true;
}

/** Tells the foreground process how the start goes. Does nothing in a process that is not daemonized. */
export class StartReport implements LogCopy {
  private isAwaited = IS_IN_BACKGROUND;

  constructor(log: Log) {
    if (this.isAwaited) log.copyTo(this);
  }

  write(level: LogLevel, text: string): void {
    if (level === 'warning') this.send({ type: 'warning', text });
  }

  listening(): void {
    if (this.isAwaited) setTimeout(() => this.ready(), LOADING_WAIT_MS).unref();
  }

  ready(): void {
    this.send({ type: 'started' });
    this.isAwaited = false;
  }

  private send(report: Report): void {
    if (!this.isAwaited) return;
    process.send?.(report, (error: Error | null) => {
      if (error) this.isAwaited = false; // the foreground process has exited
    });
  }
}

/**
 * The working directory at startup, before the `dir` directive changes it. The background process starts here, so that
 * relative paths on the command line still resolve.
 */
export const START_DIR = process.cwd();

/** Writes the pid file if `pidfile` is set or the server is daemonized. */
export function writePidFile(config: Config): void {
  const path = pidFileOf(config);
  if (path === '') return;
  try {
    writeFileSync(path, `${process.pid}\n`);
  } catch {
    return; // as in Redis, the server starts even if the pid file cannot be written
  }
  process.on('exit', () => rmSync(path, { force: true }));
}

/** Removes the pid file during a clean shutdown. */
export function removePidFile(config: Config, log: Log): void {
  const path = pidFileOf(config);
  if (path === '') return;
  log.log('notice', 'Removing the pid file.');
  try {
    rmSync(path, { force: true });
  } catch (error) {
    log.log('warning', `Cannot remove the pid file: ${asFileError(error).message}`);
  }
}

function pidFileOf(config: Config): string {
  return decodeText(config.pidfile) || (IS_IN_BACKGROUND ? DEFAULT_PID_FILE : '');
}
