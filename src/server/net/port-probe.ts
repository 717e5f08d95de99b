/**
 * Tests whether a local port is free. Another process can still take it afterwards.
 *
 * Listening is not enough of a test. On macOS and Windows, 127.0.0.1 and 0.0.0.0 can share a port, and the listener on
 * 127.0.0.1 then takes the local clients of the other, such as a Redis in Docker. The probe does not listen on a
 * wildcard address, because that triggers the firewall prompt.
 */
import { connect, createServer } from 'node:net';
import { realImmediate } from '../real-timers.js';

const IPV4 = '127.0.0.1';
/** A client of `localhost` may use either. */
const LOOPBACK = [IPV4, '::1'];
/** The kernel answers for a listener at once, but a firewall may drop the attempt. */
const CONNECT_TIMEOUT_MS = 1000;

/** Listens first, so that a program whose port cannot be shared sees no connection. */
export async function isPortFree(port: number): Promise<boolean> {
  for (const host of LOOPBACK) if (await isListenRefused(port, host)) return false;
  for (const host of LOOPBACK) if (await acceptsConnections(port, host)) return false;
  return true;
}

/**
 * For ports that the user has fixed: returns the first one that a listener on 127.0.0.1 would silently take from
 * another program. The caller's own listen reports every other conflict. 0 and undefined stand for no port.
 */
export async function findSharedPort(ports: readonly (number | undefined)[]): Promise<number | null> {
  for (const port of ports)
    if (port && !(await isListenRefused(port, IPV4)) && (await acceptsConnections(port))) return port;
  return null;
}

/** An address that does not exist, as on a host without IPv6, is no refusal. */
function isListenRefused(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'EADDRINUSE' || code === 'EACCES'));
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(false)));
  });
}

export function acceptsConnections(port: number, host = IPV4): Promise<boolean> {
  return new Promise((resolve) => {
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
  });
}
