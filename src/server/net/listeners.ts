/**
 * The places a server listens at: TCP for clients, a unix socket, the cluster bus.
 *
 * `bind`: an address with `-` in front may be missing on this machine; `*` and `::*` mean all of IPv4 and of IPv6.
 */
import { spawnSync } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { chmodSync, existsSync, unlinkSync } from 'node:fs';
import * as net from 'node:net';
import { isIP, type Server } from 'node:net';
import { dirname } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { byteString, decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';

export type Listening = { ok: true; servers: Server[] } | { ok: false; line: string };

/** An address in `bind`. */
interface Place {
  readonly host: string;
  /** True if the address may be missing on this machine. */
  readonly optional: boolean;
}

const ALL_ADDRESSES = new Map([
  ['*', '0.0.0.0'],
  ['::*', '::'],
]);

function placeOf(written: string): Place {
  const optional = written.startsWith('-');
  const address = optional ? written.slice(1) : written;
  return { host: ALL_ADDRESSES.get(address) ?? decodeText(address), optional };
}

/** Opens one server per address, all made by `make`; an address that cannot be opened is noted with its reason. */
export async function listenOn(
  addresses: readonly string[],
  port: number,
  backlog: number,
  make: () => Server,
  note: (line: string) => void,
  kind: 'TCP' | 'TLS' = 'TCP',
): Promise<Listening> {
  const servers: Server[] = [];
  for (const written of addresses) {
    const place = placeOf(written);
    const server = make();
    const error = await listenAt(server, place.host, port, backlog, note);
    if (error === null) {
      servers.push(server);
      continue;
    }
    note(notListening(written, port, error));
    if (mayBeMissing(place, error.code)) continue;
    for (const open of servers) open.close();
    return { ok: false, line: `Failed listening on port ${port} (${kind}), aborting.` };
  }
  return { ok: true, servers };
}

/** A machine without IPv6 listens where it can. */
const NO_SUCH_PROTOCOL = new Set(['EAFNOSUPPORT', 'EPROTONOSUPPORT', 'ESOCKTNOSUPPORT', 'EPFNOSUPPORT', 'ENOPROTOOPT']);

/** An address that cannot be opened keeps no other one from it. */
function mayBeMissing({ optional }: Place, code = ''): boolean {
  return (optional && code === 'EADDRNOTAVAIL') || NO_SUCH_PROTOCOL.has(code);
}

/** A socket as Node itself listens with it. */
interface Handle {
  /** 0, or the number of an error. */
  listen(backlog: number): number;
  close(): void;
}

type MakeHandle = (address: string, port: number, family: 4 | 6, fd: null, flags: number) => Handle | number;
const makeHandle = (net as { _createServerHandle?: MakeHandle })._createServerHandle;
const IPV6_ONLY = 1;

/**
 * As `listenOn`, but it is done when this returns: CONFIG SET answers at once, and whoever has heard of a new port
 * comes at once. Node has no public way to it. Null: not all could be opened, so none is.
 */
export function listenAtOnce(
  addresses: readonly string[],
  port: number,
  backlog: number,
  make: () => Server,
  note: (line: string) => void,
): Server[] | null {
  const servers: Server[] = [];
  for (const written of addresses) {
    const place = placeOf(written);
    const handle = openHandle(place.host, port, backlog);
    if ('listen' in handle) {
      const server = make();
      server.on('error', (error) => note(`Accepting client connection: accept: ${strerror(error)}`));
      servers.push(server.listen(handle, backlog));
      continue;
    }
    note(notListening(written, port, handle));
    if (mayBeMissing(place, handle.code)) continue;
    for (const open of servers) open.close();
    return null;
  }
  return servers;
}

function openHandle(host: string, port: number, backlog: number): Handle | ListenError {
  if (makeHandle === undefined) return { message: 'not with this version of Node while the server runs' };
  const address = isIP(host) > 0 ? host : lookUpAtOnce(host);
  const family = isIP(address);
  if (family === 0) return { syscall: 'getaddrinfo', message: '' };
  const handle = family === 6 ? makeHandle(address, port, 6, null, IPV6_ONLY) : makeHandle(address, port, 4, null, 0);
  if (typeof handle === 'number') return { code: getSystemErrorName(handle), message: '' };
  const failed = handle.listen(backlog);
  if (failed === 0) return handle;
  handle.close();
  return { code: getSystemErrorName(failed), message: '' };
}

const LOOKUP = "require('dns').lookup(process.argv[1], 4, (_, address = '') => process.stdout.write(address));";

/** The address of a name, or ''. Node looks names up in its own time, so a child process does. */
function lookUpAtOnce(name: string): string {
  return (
    spawnSync(process.execPath, ['-e', LOOKUP, '--', name], { timeout: 5000, encoding: 'utf8', windowsHide: true })
      .stdout ?? ''
  );
}

async function listenAt(
  server: Server,
  wanted: string,
  port: number,
  backlog: number,
  note: (line: string) => void,
): Promise<NodeJS.ErrnoException | null> {
  const host = isIP(wanted) > 0 ? wanted : await lookup(wanted, { family: 4 }).catch((error: Error) => error);
  if (host instanceof Error) return host;
  const where = { host: typeof host === 'string' ? host : host.address, port, backlog };
  return listen(server, note, () => server.listen({ ...where, ipv6Only: where.host.includes(':') }));
}

/**
 * The socket file is never open wider than wanted, not for a moment: it is made while the umask forbids the rest. A
 * path that is too long would be cut off, and the socket be somewhere else.
 */
export async function listenOnPath(config: Config, server: Server, note: (line: string) => void): Promise<Listening> {
  const { unixsocketperm: rights, tcpBacklog: backlog } = config;
  const path = decodeText(config.unixsocket);
  const length = Buffer.byteLength(path);
  const most = process.platform === 'linux' ? 108 : 104;
  if (length >= most && process.platform !== 'win32') {
    const reason = `unix socket path too long (${length}), must be under ${most}`;
    return { ok: false, line: `Failed opening Unix socket: ${reason}` };
  }
  removeOld(path);
  const error = await listen(server, note, () => {
    const before = rights === 0 ? null : process.umask(0o777 & ~rights);
    server.listen({ path, backlog });
    if (before !== null) process.umask(before);
  });
  if (error !== null) return { ok: false, line: `Failed opening Unix socket: ${wordsOf(asBindSays(error, path))}` };
  if (rights !== 0) chmodSync(path, rights);
  return { ok: true, servers: [server] };
}

/** Node says EACCES, as Windows would, where there is no such folder. */
function asBindSays(error: NodeJS.ErrnoException, path: string): NodeJS.ErrnoException {
  if (error.code !== 'EACCES' || existsSync(dirname(path))) return error;
  return Object.assign(new Error(error.message), { code: 'ENOENT' });
}

/** Removes the socket file that an earlier server left. If that fails, listening will say why. */
function removeOld(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // nothing was there
  }
}

/** `begin` calls server.listen. The server stays open when a connection cannot be accepted: only that one is lost. */
function listen(
  server: Server,
  note: (line: string) => void,
  begin: () => void,
): Promise<NodeJS.ErrnoException | null> {
  return new Promise((done) => {
    const failed = (error: NodeJS.ErrnoException): void => done(error);
    server.once('error', failed);
    server.once('listening', () => {
      server.off('error', failed);
      server.on('error', (error) => note(`Accepting client connection: accept: ${strerror(error)}`));
      done(null);
    });
    begin();
  });
}

/** The reason for which an address could not be opened. */
type ListenError = Pick<NodeJS.ErrnoException, 'code' | 'syscall' | 'message'>;

/** Line of the log for an address, as `bind` has it, that could not be opened. */
function notListening(written: string, port: number, error: ListenError): string {
  const address = written.startsWith('-') ? written.slice(1) : written;
  return `Warning: Could not create server TCP listening socket ${address}:${port}: ${wordsOf(error)}`;
}

function wordsOf(error: ListenError): string {
  return error.syscall === 'getaddrinfo' ? 'Name or service not known' : `bind: ${strerror(error)}`;
}

/** In the words of the system, as far as they come up when one listens. */
function strerror(error: ListenError): string {
  return SAYINGS[error.code ?? ''] ?? byteString(error.message);
}

const SAYINGS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'Address already in use',
  EADDRNOTAVAIL: 'Cannot assign requested address',
  EACCES: 'Permission denied',
  EMFILE: 'Too many open files',
  ENFILE: 'Too many open files in system',
  ENOENT: 'No such file or directory',
  ENOTDIR: 'Not a directory',
  ENOMEM: 'Cannot allocate memory',
  ECONNABORTED: 'Software caused connection abort',
};
