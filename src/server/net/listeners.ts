/**
 * Binds TCP and Unix socket listeners.
 *
 * In `bind`, a `-` prefix marks an address as optional, and `*` and `::*` are the IPv4 and IPv6 wildcards.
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
import { MAY_SPAWN, SPAWN_DENIED } from '../permissions.js';

export type Listening = { ok: true; servers: Server[] } | { ok: false; line: string };

/** One address from the `bind` directive. */
interface BindAddress {
  readonly host: string;
  /** True for an address with a `-` prefix, which is skipped if it is not available on this host. */
  readonly optional: boolean;
}

const ALL_ADDRESSES = new Map([
  ['*', '0.0.0.0'],
  ['::*', '::'],
]);

function parseBindAddress(written: string): BindAddress {
  const optional = written.startsWith('-');
  const address = optional ? written.slice(1) : written;
  return { host: ALL_ADDRESSES.get(address) ?? decodeText(address), optional };
}

/** Creates a server with `make` for each address and starts listening. Logs every address that cannot be bound. */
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
    const parsed = parseBindAddress(written);
    const server = make();
    const error = await listenAt(server, parsed.host, port, backlog, note);
    if (error === null) {
      servers.push(server);
      continue;
    }
    note(notListening(written, port, error));
    if (mayBeMissing(parsed, error.code)) continue;
    for (const open of servers) open.close();
    return { ok: false, line: `Failed listening on port ${port} (${kind}), aborting.` };
  }
  return { ok: true, servers };
}

/** Error codes that indicate an unsupported protocol, usually IPv6. An address that fails with one is skipped. */
const NO_SUCH_PROTOCOL = new Set(['EAFNOSUPPORT', 'EPROTONOSUPPORT', 'ESOCKTNOSUPPORT', 'EPFNOSUPPORT', 'ENOPROTOOPT']);

/**
 * Returns true if a bind error only means that the address should be skipped. Any other error is fatal for the port.
 */
function mayBeMissing({ optional }: BindAddress, code = ''): boolean {
  return (optional && code === 'EADDRNOTAVAIL') || NO_SUCH_PROTOCOL.has(code);
}

/** Node's internal handle for a listening socket. */
interface Handle {
  /** Returns 0 or an error number. */
  listen(backlog: number): number;
  close(): void;
}

type MakeHandle = (address: string, port: number, family: 4 | 6, fd: null, flags: number) => Handle | number;
const makeHandle = (net as { _createServerHandle?: MakeHandle })._createServerHandle;
const IPV6_ONLY = 1;
/** False on Bun. */
export const CAN_LISTEN_SYNC = makeHandle !== undefined;

/**
 * A synchronous version of `listenOn` for CONFIG SET. The port must be open before the reply is sent, because the
 * client may connect immediately. Node has no public API for listening synchronously. If a required address fails, this
 * function closes the listeners that it has already opened and returns null.
 */
export function listenSync(
  addresses: readonly string[],
  port: number,
  backlog: number,
  make: () => Server,
  note: (line: string) => void,
): Server[] | null {
  const servers: Server[] = [];
  for (const written of addresses) {
    const parsed = parseBindAddress(written);
    const handle = openHandle(parsed.host, port, backlog);
    if ('listen' in handle) {
      const server = make();
      server.on('error', (error) => note(`Accepting client connection: accept: ${strerror(error)}`));
      servers.push(server.listen(handle, backlog));
      continue;
    }
    note(notListening(written, port, handle));
    if (mayBeMissing(parsed, handle.code)) continue;
    for (const open of servers) open.close();
    return null;
  }
  return servers;
}

/** Makes a closed server listen on its former address before this call returns. Returns an error message or null. */
export function listenAgain(server: Server, { address, port }: net.AddressInfo, backlog: number): string | null {
  const handle = openHandle(address, port, backlog);
  if (!('listen' in handle)) return notListening(address, port, handle);
  server.listen(handle, backlog);
  return null;
}

function openHandle(host: string, port: number, backlog: number): Handle | ListenError {
  if (makeHandle === undefined) return { message: 'this runtime cannot open a listener synchronously' };
  const address = isIP(host) > 0 ? host : lookupSync(host);
  const family = isIP(address);
  if (family === 0) return { syscall: 'getaddrinfo', message: '' };
  const handle = family === 6 ? makeHandle(address, port, 6, null, IPV6_ONLY) : makeHandle(address, port, 4, null, 0);
  if (typeof handle === 'number') return { code: getSystemErrorName(handle), message: '' };
  const failed = handle.listen(backlog);
  if (failed === 0) return handle;
  handle.close();
  return { code: getSystemErrorName(failed), message: '' };
}

const LOOKUP = "require('dns').lookup(process.env.LOOKUP, 4, (_, address = '') => process.stdout.write(address));";

/**
 * Resolves a host name, or returns ''. It uses a child process because Node has no synchronous lookup. As in Redis,
 * only the resolver's timeouts apply. NODE_OPTIONS could make the child wait for a debugger, or keep it from exiting.
 */
function lookupSync(name: string): string {
  // Runtimes differ in the arguments that they give to `-e`.
  const env = { ...process.env, NODE_OPTIONS: '', LOOKUP: name };
  const options = { env, encoding: 'utf8', windowsHide: true } as const;
  return name.includes('\0') || !MAY_SPAWN ? '' : (spawnSync(process.execPath, ['-e', LOOKUP], options).stdout ?? '');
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
 * Listens on a Unix socket. The umask is set while the socket file is created, so the file never has wider permissions
 * than configured. A path that is too long is rejected, because it would be silently truncated.
 */
export async function listenOnPath(config: Config, server: Server, note: (line: string) => void): Promise<Listening> {
  const { unixsocketperm: mode, tcpBacklog: backlog } = config;
  const path = decodeText(config.unixsocket);
  const length = Buffer.byteLength(path);
  const maxLength = process.platform === 'linux' ? 108 : 104;
  if (length >= maxLength && process.platform !== 'win32') {
    const reason = `the path has ${length} bytes, and the system allows fewer than ${maxLength}`;
    return { ok: false, line: `Failed opening Unix socket: ${reason}` };
  }
  removeOld(path);
  const error = await listen(server, note, () => {
    const before = mode === 0 ? null : process.umask(0o777 & ~mode);
    server.listen({ path, backlog });
    if (before !== null) process.umask(before);
  });
  if (error !== null)
    return { ok: false, line: `Failed opening Unix socket: ${describeError(asBindError(error, path))}` };
  if (mode !== 0) chmodSync(path, mode);
  const refusal = config.unixsocketgroup === '' ? null : changeGroup(path, decodeText(config.unixsocketgroup));
  if (refusal === null) return { ok: true, servers: [server] };
  server.close();
  return { ok: false, line: `Failed opening Unix socket: ${byteString(refusal)}` };
}

/** Returns an error message or null. Runs `chgrp`, because Node cannot look up a group by name. */
function changeGroup(path: string, group: string): string | null {
  if (!MAY_SPAWN) return SPAWN_DENIED;
  const { status, stderr, error } = spawnSync('chgrp', ['-h', '--', group, path], { encoding: 'utf8' });
  return status === 0 ? null : (error?.message ?? stderr.trim());
}

/**
 * Converts EACCES back to ENOENT if the socket's directory is missing. Node reports that case as EACCES for consistency
 * with Windows.
 */
function asBindError(error: NodeJS.ErrnoException, path: string): NodeJS.ErrnoException {
  if (error.code !== 'EACCES' || existsSync(dirname(path))) return error;
  return Object.assign(new Error(error.message), { code: 'ENOENT' });
}

/** Removes a stale socket file. If that fails, the subsequent listen reports the error. */
function removeOld(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // Usually the file does not exist.
  }
}

/**
 * Starts listening by calling `begin`, and resolves with the error or null. Later accept errors are logged and do not
 * close the server.
 */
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

type ListenError = Pick<NodeJS.ErrnoException, 'code' | 'syscall' | 'message'>;

/** Formats the log line for a `bind` address that could not be opened. */
function notListening(written: string, port: number, error: ListenError): string {
  const address = written.startsWith('-') ? written.slice(1) : written;
  return `Warning: Could not create server TCP listening socket ${address}:${port}: ${describeError(error)}`;
}

function describeError(error: ListenError): string {
  return error.syscall === 'getaddrinfo' ? 'Name or service not known' : `bind: ${strerror(error)}`;
}

/** Returns the strerror() text for the errors that bind and accept can produce. */
function strerror(error: ListenError): string {
  return STRERROR[error.code ?? ''] ?? byteString(error.message);
}

const STRERROR: Readonly<Record<string, string>> = {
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
