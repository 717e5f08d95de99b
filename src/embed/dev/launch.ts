/** Starts the process of a development server, and explains why a start has failed. */
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readFileSync, statSync, truncateSync } from 'node:fs';
import Module from 'node:module';
import { join } from 'node:path';
import { asFileError } from '../../server/file-error.js';
import { LOG_TAIL_LINES } from '../../tools/up/launch.js';
import { SextetError } from '../error.js';
import { FILES } from './directory.js';
import { REQUEST_VARIABLE, type StartRequest } from './protocol.js';

/** A longer log is emptied at the next start. */
const MAX_LOG_BYTES = 1024 * 1024;

export interface Launch {
  /** False once the process has exited. It exits without a failure if another server has taken the lock first. */
  isRunning: boolean;
  failure: SextetError | null;
  /** Stops watching the process, which keeps running. */
  detach(): void;
}

/** `root` is the directory of the sextet package. */
export function launchServer(root: string, request: StartRequest): Launch {
  const logPath = join(request.dir, FILES.log);
  const log = openLog(logPath);
  const logStart = fstatSync(log).size;
  const child = spawn(process.execPath, [...plugAndPlayFlags(root), join(root, 'lib', 'dev-server.cjs')], {
    cwd: request.dir,
    // The application's NODE_OPTIONS may open a debugger, or preload the module that starts this server.
    env: { ...process.env, NODE_OPTIONS: undefined, [REQUEST_VARIABLE]: JSON.stringify(request) },
    stdio: ['pipe', log, log],
    detached: true,
    windowsHide: true,
  });
  closeSync(log);
  const launch: Launch = { isRunning: true, failure: null, detach: () => void child.stdin?.destroy() };
  const fail = (reason: string): void => {
    launch.failure = new SextetError('START_FAILED', `Cannot start a development server in ${request.dir}:\n${reason}`);
  };
  child.once('error', (error) => fail(error.message));
  child.once('exit', (code) => {
    launch.isRunning = false;
    if (code !== 0) fail(logTail(logPath, logStart));
  });
  return launch;
}

/** What Yarn adds to `node:module`. */
interface PlugAndPlay {
  findPnpApi?(path: string): { resolveRequest(request: string, issuer: null): string } | null;
}

/** Yarn's Plug'n'Play keeps this package in an archive, which Node.js can read only with the project's `.pnp.cjs`. */
export function plugAndPlayFlags(root: string): string[] {
  const api = (Module as PlugAndPlay).findPnpApi?.(join(root, 'package.json'));
  return api ? ['--require', api.resolveRequest('pnpapi', null)] : [];
}

function openLog(path: string): number {
  try {
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > MAX_LOG_BYTES) truncateSync(path);
    return openSync(path, 'a', 0o600);
  } catch (error) {
    throw new SextetError('START_FAILED', `Cannot write ${path}: ${asFileError(error).message}`);
  }
}

function logTail(path: string, start: number): string {
  try {
    return readFileSync(path).subarray(start).toString().trim().split('\n').slice(-LOG_TAIL_LINES).join('\n');
  } catch (error) {
    return `Cannot read ${path}: ${asFileError(error).message}`;
  }
}
