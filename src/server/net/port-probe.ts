/**
 * Tests whether local ports are free. Another process can still take them afterwards.
 *
 * On Linux, listening is the whole test. On macOS and Windows, 127.0.0.1 and 0.0.0.0 can share a port, and the listener
 * on 127.0.0.1 then takes the local clients of the other, such as a Redis in Docker. There the probe also connects. It
 * does not listen on a wildcard address, because that triggers the firewall prompt.
 */
import { connect, createServer } from 'node:net';
import type { Address } from '../../parsers/address.js';
import { realImmediate } from '../real-timers.js';
import { connectUnpatched } from './unpatched-connect.js';

const IPV4 = '127.0.0.1';
/** A client of `localhost` may use either. */
const LOOPBACK = [IPV4, '::1'];
/** The kernel answers for a listener at once, but a firewall may drop the attempt. */
const CONNECT_TIMEOUT_MS = 250;

const canSharePorts = (): boolean => process.platform !== 'linux';

/** Listens first, so that a program whose port cannot be shared sees no connection. */
export async function freePortsAmong(ports: readonly number[]): Promise<number[]> {
  const bindable = await bindableAmong(ports, LOOPBACK);
  const shared = canSharePorts() ? await acceptingAmong(bindable, LOOPBACK) : [];
  return bindable.filter((port) => !shared.includes(port));
}

export async function isPortFree(port: number): Promise<boolean> {
  return (await freePortsAmong([port])).length > 0;
}

/**
 * For ports that the user has fixed: returns the first one that a listener on 127.0.0.1 would silently take from
 * another program. The caller's own listen reports every other conflict. 0 and undefined stand for no port.
 */
export async function findSharedPort(ports: readonly (number | undefined)[]): Promise<number | null> {
  if (!canSharePorts()) return null;
  const fixed = ports.filter((port): port is number => Boolean(port));
  return (await acceptingAmong(await bindableAmong(fixed, [IPV4]), [IPV4]))[0] ?? null;
}

async function bindableAmong(ports: readonly number[], hosts: readonly string[]): Promise<number[]> {
  const refusals = await Promise.all(ports.map((port) => Promise.all(hosts.map((host) => isRefused({ host, port })))));
  return ports.filter((_, i) => !refusals[i]!.includes(true));
}

/** An address that does not exist, as on a host without IPv6, is no refusal to listen. */
function isRefused(address: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'EADDRINUSE' || code === 'EACCES'));
    server.listen({ ...address, exclusive: true }, () => server.close(() => resolve(false)));
  });
}

/** A thread takes tens of milliseconds to start, so it repeats only the attempts that seem to succeed. */
async function acceptingAmong(ports: readonly number[], hosts: readonly string[]): Promise<number[]> {
  const addresses = ports.flatMap((port) => hosts.map((host) => ({ host, port })));
  const reports = await Promise.all(addresses.map(({ port, host }) => acceptsConnections(port, host)));
  const reported = addresses.filter((_, i) => reports[i]);
  const errors = reported.length > 0 ? await connectUnpatched(reported, CONNECT_TIMEOUT_MS) : [];
  return reported.filter((_, i) => errors?.[i] === '').map(({ port }) => port);
}

/** Returns what this thread's `net` reports, which is evidence only in a process that runs no code of the user. */
export function acceptsConnections(port: number, host = IPV4): Promise<boolean> {
  return new Promise<boolean>((resolve) => {
    const socket = connect({ host, port });
    const done = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    // A socket connects to itself if the kernel happens to give it `port` as its own.
    socket.once('connect', () => done(socket.localPort !== port));
    socket.on('error', () => done(false));
    // After a stall of this process, timers run before the result of the attempt is read.
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => realImmediate(() => done(false)));
  }).catch(() => false); // a test that forbids connections makes `connect` throw
}
