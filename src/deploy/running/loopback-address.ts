import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { LOCALHOST } from '../ports.js';
import { unintercepted } from '../../server/net/unintercepted.js';
import { within } from '../../system/wait.js';

const CONNECT_TIMEOUT_MS = 2_000;

/** Returns why a node cannot move to this loopback address, or null. */
export async function loopbackProblem(host: string): Promise<string | null> {
  const source = await sourceOfConnectionTo(host);
  if (source === null) return `this system has no address ${host}. macOS has only 127.0.0.1 by default`;
  // The node would take that source for the address of each peer, and protected mode would refuse its clients.
  return source === LOCALHOST ? null : `this system connects to ${host} from ${source}, not ${LOCALHOST}`;
}

/** Listens on a host and connects to that listener. Returns null if either fails. */
async function sourceOfConnectionTo(host: string): Promise<string | null> {
  const server = createServer((socket) => socket.on('error', () => {}).end());
  const attempt = async (): Promise<string | undefined> => {
    await once(server.listen(0, host), 'listening');
    const socket = unintercepted(() => connect((server.address() as AddressInfo).port, host)).unref();
    await once(socket, 'connect');
    const { localAddress } = socket;
    socket.destroy();
    return localAddress;
  };
  const source = await within(
    CONNECT_TIMEOUT_MS,
    attempt().catch(() => null),
  );
  server.close();
  return source ?? null;
}
