/** Nothing of a server outlives `close()`, and no exception of its start is lost. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Server } from '../../src/embed/public.js';
import { startSentinel } from '../../src/package/start.js';
import { VirtualClock } from '../../src/embed/in-process/virtual-clock.js';
import { EventLoopStats } from '../../src/node/admin/event-loop.js';
import { isPortFree } from '../../src/server/net/port-probe.js';
import { Tls } from '../../src/server/tls/tls.js';
import { pause } from '../../src/system/wait.js';
import { ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

const killFor = (server: Server, ms: number) => ioredis(server).call('SEXTET', 'KILL', 'FOR', ms);

/** Timers fire in order, so a timer of `ms` that is set now fires after one that was set earlier. */
async function afterTimersOf(ms: number): Promise<void> {
  const witness = await startTestServer({ control: true });
  await killFor(witness, ms);
  while (!witness.isRunning) await pause(5);
}

const isListening = async ({ port }: Pick<Server, 'port'>): Promise<boolean> => !(await isPortFree(port));

describe('the timer of SEXTET KILL FOR', () => {
  test('ends with close()', async () => {
    const server = await startTestServer({ control: true });
    await killFor(server, 50);
    await server.close();
    await afterTimersOf(50);
    expect(server.isRunning).toBe(false);
    expect(server.log.join()).not.toContain('Cannot restart');
  });

  test('does not end a later outage', async () => {
    const server = await startTestServer({ control: true });
    await killFor(server, 50);
    await server.restart();
    server.kill();
    await afterTimersOf(50);
    expect(server.isRunning).toBe(false);
  });
});

describe('close() during', () => {
  test.each([
    ['restart()', (server: Server) => server.restart()],
    ['restore()', (server: Server) => server.restore()],
  ])('%s leaves the server stopped', async (_, begin) => {
    const server = await startTestServer({ control: true });
    server.kill();
    const work = begin(server).catch((error) => error.code);
    await server.close();
    expect([await work, server.isRunning, await isListening(server)]).toEqual(['NOT_RUNNING', false, false]);
    await server.restart();
    expect(await server.command('PING')).toBe('PONG');
  });

  test('restore() leaves the cluster stopped', async () => {
    const cluster = await startTestCluster({ control: true });
    await cluster.addNode();
    const work = cluster.restore().catch((error) => error.code);
    await cluster.close();
    expect([await work, cluster.nodes.some(({ isRunning }) => isRunning)]).toEqual(['NOT_RUNNING', false]);
  });

  test('the restart of a sentinel closes its port', async () => {
    const deployment = await startSentinel({ replicas: 0, sentinels: 1 });
    const [sentinel] = deployment.sentinels;
    const work = sentinel!.restart().catch((error) => error.code);
    await deployment.close();
    expect([await work, sentinel!.isRunning, await isListening(sentinel!)]).toEqual(['NOT_RUNNING', false, false]);
  });
});

test('close() stops the reloading of TLS files', async () => {
  const server = await startTestServer();
  const stopReloads = vi.spyOn(Tls.prototype, 'stopReloads');
  onTestFinished(() => stopReloads.mockRestore());
  await server.close();
  expect(stopReloads).toHaveBeenCalledOnce();
});

test('an exception in the first tick fails the start', async () => {
  const sample = vi.spyOn(EventLoopStats.prototype, 'sample').mockImplementationOnce(() => {
    throw new TypeError('missing in this runtime');
  });
  onTestFinished(() => sample.mockRestore());
  await expect(startTestServer()).rejects.toThrow('missing in this runtime');
});

test('an exception in a timer reaches the caller of advance()', async () => {
  const clock = new VirtualClock(undefined, 'manual');
  clock.after(100, () => expect.unreachable('thrown by a timer'));
  await expect(clock.advance(100)).rejects.toThrow('thrown by a timer');
});
