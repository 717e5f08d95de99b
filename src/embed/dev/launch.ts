/** Starts the process of a development server, and explains why a start has failed. */
import { appendFileSync, statSync, truncateSync } from 'node:fs';
import Module from 'node:module';
import { join } from 'node:path';
import { asFileError } from '../../server/file-error.js';
import { LOG_TAIL_LINES, spawnServer } from '../../deploy/spawn.js';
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
  const log = prepareLog(join(request.dir, FILES.log));
  const command = { program: process.execPath, args: [...plugAndPlayFlags(root), join(root, 'lib', 'dev-server.cjs')] };
  // The application's NODE_OPTIONS may open a debugger, or preload the module that starts this server.
  const variables = { NODE_OPTIONS: undefined, [REQUEST_VARIABLE]: JSON.stringify(request) };
  const server = spawnServer(command, request.dir, log, variables);
  const launch: Launch = { isRunning: true, failure: null, detach: server.detach };
  const fail = (reason: string): void => {
    launch.failure = new SextetError('START_FAILED', `Cannot start a development server in ${request.dir}:\n${reason}`);
  };
  server.ended
    .then(({ code }) => {
      launch.isRunning = false;
      if (code !== 0) fail(server.logTail(LOG_TAIL_LINES));
    })
    .catch((error: Error) => fail(error.message));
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

/** Creates the log, which only its owner may read. Returns `path`. */
function prepareLog(path: string): string {
  try {
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > MAX_LOG_BYTES) truncateSync(path);
    appendFileSync(path, '', { mode: 0o600 });
    return path;
  } catch (error) {
    throw new SextetError('START_FAILED', `Cannot write ${path}: ${asFileError(error).message}`);
  }
}
