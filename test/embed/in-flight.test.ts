/** The order of control calls and clients' commands, also if the loopback interface has a delay. */
import { Socket } from 'node:net';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startCluster, startServer } from '../../src/package/start.js';

const DELAY_MS = 20;
const STARTERS = {
  server: () => startServer(),
  'server with a manual clock': () => startServer({ clock: 'manual' }),
  cluster: () => startCluster({ primaries: 1, clock: 'manual' }),
};

/** Delays all writes to sockets, and keeps their order. */
async function withSlowLoopback(start) {
  const target = await start();
  const client = new Redis((target.nodes?.[0] ?? target).port, { retryStrategy: () => null });
  await client.ping();
  const { write } = Socket.prototype;
  const spy = vi.spyOn(Socket.prototype, 'write').mockImplementation(function (data, ...rest) {
    // The kernel copies the bytes of a write that it accepts, so the server reuses its buffer at once.
    const copy = typeof data === 'string' ? data : Buffer.from(data);
    setTimeout(() => this.writable && write.call(this, copy, ...rest), DELAY_MS);
    return true;
  });
  onTestFinished(async () => {
    spy.mockRestore();
    client.disconnect();
    await target.close();
  });
  return { target, client };
}

test.each(Object.entries(STARTERS))('advance() times out a BLPOP that is on its way to a %s', async (name, start) => {
  const { target, client } = await withSlowLoopback(start);
  const seconds = name === 'cluster' ? 0.2 : 60;
  const replies: unknown[] = [];
  client.blpop('queue', seconds, (_error, reply) => void replies.push(reply));
  await target.advance(seconds * 1000 + 1);
  expect(replies).toEqual([null]);
});

test.each(['server', 'cluster'])('restore() undoes a write that is on its way to a %s', async (name) => {
  const { target, client } = await withSlowLoopback(STARTERS[name]);
  await target.snapshot();
  await Promise.all([client.set('k', 'v'), target.restore()]);
  expect(await client.keys('*')).toEqual([]);
});

test.each(['server', 'cluster'])('clear() and keys() of a %s precede the next command', async (name) => {
  const { target } = await withSlowLoopback(STARTERS[name]);
  const [, keys] = await Promise.all([target.clear(), target.keys(), target.command('SET', 'k', 'v')]);
  expect([keys.size, await target.command('GET', 'k')]).toEqual([0, 'v']);
});

test.each(['dropConnections', 'restart'])("%s() precedes a client's next command", async (method) => {
  const { target, client } = await withSlowLoopback(STARTERS.server);
  await Promise.all([target[method](), expect(client.set('k', 'v')).rejects.toThrow()]);
  expect(await target.command('GET', 'k')).toBeNull();
});

test("snapshot() precedes a client's next command, and rejects if the server is killed", async () => {
  const { target, client } = await withSlowLoopback(STARTERS.server);
  const [{ keyCount }] = await Promise.all([target.snapshot(), client.set('k', 'v')]);
  expect(keyCount).toBe(0);
  const interrupted = target.snapshot();
  target.kill();
  await expect(interrupted).rejects.toThrow('The server has stopped');
});
