/** Finds and checks ports in a user's process, where `process.nextTick` may be faked. */
import { findSharedPort } from '../server/net/port-probe.js';
import { checkNextTick } from './calls.js';
import { SextetError } from './error.js';
import { anywhereFrom, findPorts, LOCALHOST, SINGLE_PORTS } from '../deploy/ports.js';

export const HOST = LOCALHOST;

export async function freePorts(
  count: number,
  random: () => number,
  reserved: readonly number[] = [],
): Promise<number[]> {
  await checkNextTick();
  const ports = await findPorts(anywhereFrom(random()), count, reserved);
  if (ports.length === count) return ports;
  const { first, count: size } = SINGLE_PORTS;
  throw new SextetError('START_FAILED', `Cannot find ${count} free ports between ${first} and ${first + size - 1}`);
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
