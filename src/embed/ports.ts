/**
 * Finds free ports below the ephemeral range.
 *
 * Operating systems assign ports from 32768 upwards to outgoing connections. An outgoing connection could therefore
 * take such a port before the node binds it, or while the node restarts.
 */
import { findSharedPort, freePortsAmong } from '../server/net/port-probe.js';
import { checkNextTick } from './calls.js';
import { SextetError } from './error.js';

export const HOST = '127.0.0.1';
/** Above the ports that `test/support/ports.mjs` reserves, which are still free until their servers have started. */
export const PORT_RANGE = { first: 14_000, count: 6000 } as const;
const { first: FIRST_PORT, count: PORT_COUNT } = PORT_RANGE;

/** Returns `count` free ports. The search starts at a random port, so that parallel test workers rarely collide. */
export async function freePorts(
  count: number,
  random: () => number,
  reserved: readonly number[] = [],
): Promise<number[]> {
  await checkNextTick();
  const from = Math.floor(random() * PORT_COUNT);
  const ports: number[] = [];
  for (let tried = 0; tried < PORT_COUNT && ports.length < count; ) {
    const length = Math.min(count - ports.length, PORT_COUNT - tried);
    const candidates = Array.from({ length }, (_, i) => FIRST_PORT + ((from + tried + i) % PORT_COUNT));
    ports.push(...(await freePortsAmong(candidates.filter((port) => !reserved.includes(port)))));
    tried += length;
  }
  if (ports.length < count)
    throw new SextetError(
      'START_FAILED',
      `Cannot find ${count} free ports between ${FIRST_PORT} and ${FIRST_PORT + PORT_COUNT - 1}`,
    );
  return ports;
}

/** Throws if a server on one of these fixed ports would take the clients of another program. */
export async function requireUnshared(ports: readonly (number | undefined)[]): Promise<void> {
  if (!ports.some(Boolean)) return;
  await checkNextTick();
  const port = await findSharedPort(ports);
  if (port !== null)
    throw new SextetError(
      'START_FAILED',
      `Cannot listen on ${HOST}:${port}: Address already in use. Use another port.`,
    );
}
