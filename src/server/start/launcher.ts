/**
 * Shuts a node down when the `sextet up` process that started it exits, even after a `kill -9`.
 *
 * The node's stdin is a pipe from the launcher. When the pipe closes, the node shuts down as if it had received
 * SIGTERM. If the launcher has sent `DETACHED`, the node keeps running instead. If the launcher has sent `LENT`, the
 * node deletes its directory and exits.
 */
import { existsSync, fstatSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { messageOf } from '../../base/host.js';
import type { Node } from '../../node/node.js';
import { IS_IN_BACKGROUND } from '../daemon.js';
import type { RealFiles } from '../files.js';
import { systemPath } from '../system-path.js';
import { DumpGuard } from './dump-guard.js';
import { isGenerated } from './home.js';
import { DETACHED, LENT, lockFileOf, NODE_VARIABLE } from './launcher-protocol.js';

/**
 * The time allowed for an orderly shutdown. After this timeout the node saves if it can and exits anyway, so that it
 * does not keep running unnoticed without a launcher.
 */
const SHUTDOWN_TIMEOUT_MS = 10_000;
/** A node refuses to shut down while it writes its first AOF, as a replica does after a full sync. */
const SHUTDOWN_RETRY_MS = 500;

let hasLauncher = false;

/** Adds the behaviour that `sextet up` promises and Redis lacks. Call it after `followLauncher`. */
export function protectLaunchedNode(node: Node, files: RealFiles): void {
  if (!hasLauncher) return;
  // `up` restarts a killed primary before a failover, so its AOF must have everything that its replicas have.
  node.storage.aof.log.mayPostpone = false;
  node.announcesFirstOffset = true;
  files.dumpGuard = new DumpGuard(node.config.dbfilename, (line) => node.log('warning', line));
}

/** Returns the reason why a node of `sextet up` must not start on its files, or null. It may be started by hand. */
export function lockNodeFiles({ config }: Node, files: RealFiles): string[] | null {
  const conf = systemPath(config.file ?? '');
  const isOfUp = (hasLauncher || isGenerated(conf)) && existsSync(join(conf, '../../cluster.json'));
  if (config.clusterEnabled || !isOfUp) return null;
  const name = lockFileOf(basename(dirname(config.file ?? '')));
  try {
    return files.lock(name) ? null : [`Another server is running on the files of this node: ${name} is locked.`];
  } catch (error) {
    return [`Cannot lock ${name}: ${messageOf(error)}`];
  }
}

export function followLauncher(log: (line: string) => void, shutDown: () => void, force: () => void): void {
  const home = process.env[NODE_VARIABLE];
  if (home === undefined) return;
  hasLauncher = true;
  delete process.env[NODE_VARIABLE]; // child processes must not inherit the variable
  if (IS_IN_BACKGROUND || fstatSync(0).isCharacterDevice()) return; // stdin is not the launcher's pipe
  // On Bun a net.Socket does not read from a descriptor, and on Deno `process.stdin` has no `unref`.
  const line: Socket = process.versions.bun === undefined ? new Socket({ fd: 0 }) : process.stdin;
  let received = '';
  line.on('data', (chunk) => {
    received += chunk;
  });
  line.on('error', () => {}); // the `close` handler also runs after an error
  line.on('close', () => {
    if (received === DETACHED) return;
    if (received === LENT) return leave(home);
    log('The "sextet up" process that started this node has exited. Shutting down.');
    shutDown();
    setInterval(shutDown, SHUTDOWN_RETRY_MS).unref();
    setTimeout(force, SHUTDOWN_TIMEOUT_MS).unref();
  });
  line.unref();
}

function leave(home: string): void {
  try {
    process.chdir(dirname(home)); // Windows cannot delete a process's working directory
    rmSync(home, { recursive: true, force: true });
  } finally {
    process.exit();
  }
}
