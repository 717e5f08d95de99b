/**
 * Implements `daemonize` and `pidfile`.
 *
 * Node cannot fork, so the server starts a detached copy of itself and exits. An environment variable tells the copy
 * that it is already daemonized.
 */
import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { decodeText } from '../base/text.js';
import type { Config } from '../node/config/config.js';
import { asFileError } from './file-error.js';
import type { Log } from './logger.js';
import { MAY_SPAWN, SPAWN_DENIED } from './permissions.js';

const BACKGROUND_VARIABLE = 'SEXTET_IN_BACKGROUND';
const DEFAULT_PID_FILE = '/var/run/redis.pid';

/** Starts a background process if `daemonize` is enabled. Returns true if the current process must now exit. */
export function daemonize(config: Config): boolean {
  if (!config.daemonize || isInBackground()) return false;
  if (!MAY_SPAWN) {
    process.stderr.write(`Cannot daemonize: ${SPAWN_DENIED}\n`);
    process.exitCode = 1;
    return true;
  }
  const [, script = '', ...args] = process.argv;
  const child = spawn(process.execPath, [...process.execArgv, script, ...args], {
    cwd: START_DIR,
    detached: true,
    stdio: 'ignore',
    windowsHide: true,
    env: { ...process.env, [BACKGROUND_VARIABLE]: '1' },
  });
  child.unref();
  return true;
}

function isInBackground(): boolean {
  return process.env[BACKGROUND_VARIABLE] === '1';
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
  return decodeText(config.pidfile) || (isInBackground() ? DEFAULT_PID_FILE : '');
}
