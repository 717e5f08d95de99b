/** DNS lookups and scripts for a real sentinel. */
import { spawn } from 'node:child_process';
import { lookup } from 'node:dns';
import { accessSync, constants, statSync } from 'node:fs';
import { constants as osConstants } from 'node:os';
import { resolve } from 'node:path';
import { decodeText } from '../../base/text.js';
import type { ScriptProcess, SentinelSystem } from '../../node/sentinel/system.js';

/** The exit code that Redis reports if `execve` fails. A script with this code is not run again. */
const CANNOT_START = 2;

export const REAL_SYSTEM: SentinelSystem = {
  resolve(host, done) {
    // getaddrinfo would stop reading at a zero byte.
    if (host.includes('\0')) return void setImmediate(done, []);
    lookup(decodeText(host), { all: true }, (error, found) => done(error ? [] : found.map(({ address }) => address)));
  },

  isExecutable(path) {
    try {
      accessSync(decodeText(path), constants.X_OK);
      return statSync(decodeText(path)).isFile();
    } catch {
      return false;
    }
  },

  spawn: runScript,
};

function runScript(argv: readonly string[], exited: (code: number, signal: number) => void): ScriptProcess {
  const [path = '', ...args] = argv.map(decodeText);
  try {
    // A path without a slash is relative to the working directory, as for execve. It is not searched in PATH.
    const child = spawn(resolve(path), args, { stdio: ['ignore', 'inherit', 'inherit'], windowsHide: true });
    child.on('error', () => child.pid === undefined && exited(CANNOT_START, 0));
    child.on('exit', (code, signal) => exited(code ?? 0, signal === null ? 0 : osConstants.signals[signal]));
    return { pid: child.pid ?? 0, kill: () => void child.kill('SIGKILL') };
  } catch {
    setImmediate(exited, CANNOT_START, 0);
    return { pid: 0, kill: () => {} };
  }
}
