/** What the search for free ports costs where a closed port does not refuse, as with WSL's mirrored networking. */
import { Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { freePorts, requireUnshared } from '../../src/embed/ports.js';

afterEach(() => void vi.restoreAllMocks());

/** No attempt gets an answer. Returns the number of attempts that were pending as each one began. */
function dropAttemptsOn(platform: NodeJS.Platform): number[] {
  const sockets: Socket[] = [];
  const pending: number[] = [];
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
    sockets.push(this);
    pending.push(sockets.filter((socket) => !socket.destroyed).length);
    return this;
  });
  return pending;
}

test('on Linux, where no port can be shared, the probe opens no connection', async () => {
  const pending = dropAttemptsOn('linux');
  await requireUnshared(await freePorts(12, Math.random));
  expect(pending).toEqual([]);
});

test('on macOS, the probe waits for all ports at once', async () => {
  const pending = dropAttemptsOn('darwin');
  const ports = await freePorts(12, Math.random);
  expect(new Set(ports).size).toBe(12);
  // Two addresses for each port. Other tests may hold a few of the ports, which are then not tried.
  expect(Math.max(...pending.splice(0))).toBeGreaterThan(2);
  await requireUnshared(ports);
  expect(Math.max(...pending)).toBeGreaterThan(1);
});

test('a port is free if a test forbids connections', async () => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(() => {
    throw new Error('No network in tests');
  });
  expect(await freePorts(1, Math.random)).toHaveLength(1);
});
