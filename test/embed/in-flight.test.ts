/** A control call does not overtake a command that a client has sent, even if the loopback interface has a delay. */
import { Socket } from 'node:net';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startCluster, startServer } from '../../src/embed/start.js';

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
  const spy = vi.spyOn(Socket.prototype, 'write').mockImplementation(function (...args) {
    setTimeout(() => this.writable && write.apply(this, args), DELAY_MS);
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

test.each(['server', 'cluster'])('the other control calls of a %s follow a write that is on its way', async (name) => {
  const { target, client } = await withSlowLoopback(STARTERS[name]);
  const send = (key: string): void => void client.set(key, 'v').catch(() => {});
  send('saved');
  expect((await target.snapshot()).keyCount).toBe(1);
  send('undone');
  await target.restore();
  expect(await client.keys('*')).toEqual(['saved']);
  send('cleared');
  await target.clear();
  expect(await client.keys('*')).toEqual([]);
  send('last');
  await (name === 'server' ? target.restart() : target.dropConnections());
  expect(await target.command('GET', 'last')).toBe('v');
});
