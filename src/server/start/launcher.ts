/**
 * A node that was started by `sextet up` ends with it, however the launcher ends: after a `kill -9` nothing else would
 * end the node.
 *
 * Its standard input is a line to the launcher. The system cuts it when the launcher has ended, and then the node goes
 * as after a SIGTERM. One word on it says that the node may stay, another one that it is to leave nothing.
 */
import { fstatSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { DETACHED, LENT, NODE_VARIABLE } from './terms.js';

/** Time to save. A node that cannot save in it ends as well, since no one would know that it still runs. */
const PATIENCE_MS = 10_000;

export function followLauncher(log: (line: string) => void, shutDown: () => void): void {
  const home = process.env[NODE_VARIABLE];
  if (home === undefined) return;
  delete process.env[NODE_VARIABLE]; // it is not for the children of this process
  if (fstatSync(0).isCharacterDevice()) return; // `daemonize` has cut the line already
  const line = new Socket({ fd: 0 });
  let said = '';
  line.on('data', (word) => {
    said += word;
  });
  line.on('error', () => {}); // `close` follows
  line.on('close', () => {
    if (said === DETACHED) return;
    if (said === LENT) return leave(home);
    log('The "sextet up" that started this node has gone, so it goes as well');
    shutDown();
    setTimeout(() => process.exit(1), PATIENCE_MS).unref();
  });
  line.unref();
}

function leave(home: string): void {
  try {
    process.chdir(dirname(home)); // Windows cannot remove the working directory of a process
    rmSync(home, { recursive: true, force: true });
  } finally {
    process.exit();
  }
}
