/**
 * Names that one process of this machine can hold at a time. The system drops a name with its holder, however that one
 * ends, so nothing is ever left behind that has to be cleared away.
 *
 *    Linux      an abstract socket, seen by all that share the network, as ports are
 *    Windows    a named pipe
 *    macOS      a socket file, one for each user; it stays after a kill, so a lock on a file beside it decides
 *
 * A holder answers every connection: that is how others learn its pid.
 */
import { createHash } from 'node:crypto';
import { closeSync, constants, openSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { isCode } from '../folder.js';

export interface Hold {
  drop(): void;
}

/** Takes a name; null if another process holds it. */
export async function hold(name: string, answer: (caller: Socket) => void): Promise<Hold | null> {
  const lock = needsLock() ? openLocked(`${addressOf(name)}.lock`) : null;
  if (needsLock() && lock === null) return null;
  if (lock !== null) rmSync(addressOf(name), { force: true });
  const callers = new Set<Socket>();
  const server = createServer((caller) => {
    callers.add(caller);
    caller.on('error', () => {}); // gone before it heard us
    caller.on('close', () => callers.delete(caller));
    answer(caller);
  });
  const isOurs = await new Promise<boolean>((resolve, reject) => {
    server.once('error', (error) => (isCode(error, 'EADDRINUSE') ? resolve(false) : reject(error)));
    server.listen(addressOf(name), () => resolve(true));
  });
  if (!isOurs) return null;
  server.unref();
  return {
    drop() {
      server.close();
      for (const caller of callers) caller.destroy();
      if (lock !== null) closeSync(lock);
    },
  };
}

/** Connects to the holder of a name; null if there is none. */
export function knock(name: string): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connect(addressOf(name));
    socket.once('connect', () => resolve(socket));
    socket.once('error', () => resolve(null));
  });
}

/** Node 20 pads an abstract socket name to this length and later versions do not. A padded name is the same in all. */
const SUN_PATH_BYTES = 108;

/** Address for a name, as a hash, because systems allow about a hundred letters and a folder's name has more. */
function addressOf(name: string): string {
  const short = `sextet-${createHash('sha256').update(name).digest('hex').slice(0, 32)}`;
  if (process.platform === 'linux') return `\0${short}`.padEnd(SUN_PATH_BYTES, '\0');
  return process.platform === 'win32' ? `\\\\.\\pipe\\${short}` : `/tmp/${short}-${process.getuid?.()}`;
}

function needsLock(): boolean {
  return process.platform !== 'linux' && process.platform !== 'win32';
}

/** O_EXLOCK of the BSDs and macOS, which Node passes on but does not name. */
const EXCLUSIVE_LOCK = 0x20;

function openLocked(path: string): number | null {
  try {
    return openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | EXCLUSIVE_LOCK, 0o666);
  } catch (error) {
    if (isCode(error, 'EAGAIN') || isCode(error, 'EACCES')) return null;
    throw error;
  }
}
