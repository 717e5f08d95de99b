/** Tests port range selection with a table of used ports, and the detection of real listeners. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { isPortFree } from '../../src/server/net/port-probe.js';
import { describePortOwner } from '../../src/deploy/up/port-owner.js';
import { choosePorts, rangeStarts, startAnywhere, takenOf } from '../../src/deploy/ports.js';
import { freePort } from '../support/ports.mjs';

const allBut =
  (...taken: number[]) =>
  (ports: readonly number[]) =>
    takenOf(ports, async (port) => !taken.includes(port));

test.each<[string, number[], number, number[]]>([
  ['all free', [], 7000, []],
  ['the first is taken', [7000], 7100, [7000]],
  ['the last is taken', [7005], 7100, [7005]],
  ['the port after the range is taken', [7006], 7000, []],
  ['a bus port is taken', [17003], 7100, [17003]],
  ['two ranges in a row', [7001, 7104, 17104], 7200, [7001, 7104, 17104]],
])('choosePorts picks the first free range: %s', async (_, taken, first, unavailable) => {
  const chosen = await choosePorts(7000, 6, allBut(...taken));
  expect(chosen).toEqual({ ports: [0, 1, 2, 3, 4, 5].map((i) => first + i), taken: unavailable });
});

test('a port range is rejected if its cluster bus ports would exceed 65535', async () => {
  expect(rangeStarts(55530, 6)).toEqual([55530]);
  expect(() => rangeStarts(55531, 6)).toThrow('Use --port 55530 or lower');
  await expect(choosePorts(55500, 6, async (ports) => [...ports])).rejects.toThrow(
    'Cannot find 6 consecutive free ports starting at 55500',
  );
});

test('startAnywhere keeps client and bus ports below the ephemeral range', () => {
  expect(startAnywhere(0)).toBe(20000);
  expect(startAnywhere(0.999999)).toBe(22600);
});

test.each(['127.0.0.1', '0.0.0.0'])(
  'a port with a listener on %s is reported as in use, with the pid of its owner on Linux',
  async (host) => {
    const port = await freePort();
    const server = createServer().listen(port, host);
    await once(server, 'listening');
    expect(await isPortFree(port)).toBe(false);
    if (process.platform === 'linux') expect(await describePortOwner(port)).toContain(`(pid ${process.pid})`);
    server.close();
    // Poll, because a child process that is being spawned briefly holds copies of this process's sockets.
    await expect.poll(() => isPortFree(port), { timeout: 10_000 }).toBe(true);
  },
);
