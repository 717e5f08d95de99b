/**
 * Machine-wide named locks. The OS releases a lock when its holder exits or is killed, so locks never go stale.
 *
 *    Linux      an abstract socket, scoped to the network namespace as ports are
 *    Windows    a named pipe
 *    macOS      a socket file per user; it survives a kill, so a lock file next to it decides ownership
 *
 * Bun and early releases of Node 22 and 24 refuse the address of the abstract socket. They use a socket file, which is
 * stale if nobody listens on it. Other runtimes see such a lock, but these cannot see an abstract one.
 *
 * The holder accepts connections, which lets other processes ask for its pid.
 */
import { createHash } from 'node:crypto';
import { closeSync, constants, existsSync, openSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { unintercepted } from '../server/net/unintercepted.js';
import { isCode } from './user-error.js';

export interface NamedLock {
  drop(): void;
}

/**
 * Acquires a lock. Returns null if another process holds it. A name that `isUnique` has no earlier holder, so it needs
 * no lock file, which would stay behind.
 */
export async function acquireLock(
  name: string,
  onConnection: (caller: Socket) => void,
  { isUnique = false } = {},
): Promise<NamedLock | null> {
  const hasFile = needsLock() && !isUnique;
  const lock = hasFile ? openLocked(`${addressOf(name)}.lock`) : null;
  if (hasFile && lock === null) return null;
  if (lock !== null) rmSync(addressOf(name), { force: true });
  const callers = new Set<Socket>();
  const server = createServer((caller) => {
    callers.add(caller);
    caller.on('error', () => {}); // the peer disconnected early
    caller.on('close', () => callers.delete(caller));
    onConnection(caller);
  });
  const isOurs = await (process.platform === 'linux' ? listenOnLinux(server, name) : listen(server, addressOf(name)));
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

function listen(server: Server, address: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => (isCode(error, 'EADDRINUSE') ? resolve(false) : reject(error)));
    server.listen(address, () => resolve(true));
  });
}

async function listenOnLinux(server: Server, name: string): Promise<boolean> {
  const path = socketFileOf(name);
  const holder = await connectToSocketFile(name);
  holder?.destroy();
  if (holder !== null) return false;
  try {
    return await listen(server, addressOf(name));
  } catch (error) {
    if (!isCode(error, 'EINVAL')) throw error;
    rmSync(path, { force: true });
    return listen(server, path);
  }
}

/** Connects to the holder of a lock. Returns null if the lock is free. */
export async function connectToHolder(name: string): Promise<Socket | null> {
  return (process.platform === 'linux' ? await connectToSocketFile(name) : null) ?? connectTo(addressOf(name));
}

async function connectToSocketFile(name: string): Promise<Socket | null> {
  return existsSync(socketFileOf(name)) ? connectTo(socketFileOf(name)) : null;
}

function connectTo(address: string): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = unintercepted(() => connect(address));
    socket.once('connect', () => resolve(socket));
    socket.once('error', () => resolve(null));
  });
}

/**
 * The length to which abstract socket names are padded. Node 20 pads them implicitly and later versions do not, so
 * explicit padding gives the same address in all versions.
 */
const SUN_PATH_BYTES = 108;

/** The name is hashed, because addresses are limited to about 100 bytes. */
function shortNameOf(name: string): string {
  return `sextet-${createHash('sha256').update(name).digest('hex').slice(0, 32)}`;
}

function socketFileOf(name: string): string {
  return `/tmp/${shortNameOf(name)}-${process.getuid?.()}`;
}

function addressOf(name: string): string {
  if (process.platform === 'linux') return `\0${shortNameOf(name)}`.padEnd(SUN_PATH_BYTES, '\0');
  return process.platform === 'win32' ? `\\\\.\\pipe\\${shortNameOf(name)}` : socketFileOf(name);
}

function needsLock(): boolean {
  return process.platform !== 'linux' && process.platform !== 'win32';
}

/** O_EXLOCK on BSD and macOS. Node passes the flag through but has no constant for it. */
const EXCLUSIVE_LOCK = 0x20;

function openLocked(path: string): number | null {
  try {
    return openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | EXCLUSIVE_LOCK, 0o666);
  } catch (error) {
    if (isCode(error, 'EAGAIN') || isCode(error, 'EACCES')) return null;
    throw error;
  }
}
