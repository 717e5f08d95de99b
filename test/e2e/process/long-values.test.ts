/** Tests that reusing socket buffers does not corrupt large values. */
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { type Server, startServer } from '../../support/launcher.mjs';

const CONFIG = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': 0 };
const LENGTHS = [10, 5000, 70_000, 200_000, 1_100_000];
const SOON = { timeout: 60_000 };

function clientOf({ port }: Server): Redis {
  const client = new Redis(port);
  onTestFinished(() => client.disconnect());
  return client;
}

async function start(primary?: Server): Promise<Server> {
  const server = await startServer({
    config: CONFIG,
    args: primary ? ['--replicaof', '127.0.0.1', `${primary.port}`] : [],
  });
  onTestFinished(() => server.stop());
  const client = clientOf(server);
  if (primary) await expect.poll(() => client.info('replication'), SOON).toContain('master_link_status:up');
  return server;
}

test('large values from eight writers reach a stalling replica and its sub-replica intact', async () => {
  const primary = await start();
  const replica = await start(primary);
  const [first, middle, last] = [primary, replica, await start(replica)].map(clientOf) as [Redis, Redis, Redis];
  const values = Array.from({ length: 160 }, (_, i) => Buffer.alloc(LENGTHS[i % LENGTHS.length]! + i, i));
  const writers = Array.from({ length: 8 }, async (_, writer) => {
    const client = clientOf(primary);
    for (let i = writer; i < values.length; i += 8) {
      if (i % 60 === 0) void middle.call('DEBUG', 'SLEEP', '0.2');
      await (i % 3 === 0 ? client.multi().set(`${i}`, values[i]!).incr('n').exec() : client.set(`${i}`, values[i]!));
    }
  });
  await Promise.all(writers);
  await expect.poll(() => last.dbsize(), SOON).toBe(values.length + 1);
  for (const [i, value] of values.entries()) expect((await last.getBuffer(`${i}`))?.equals(value), `${i}`).toBe(true);
  for (const each of [first, middle])
    expect(await each.info('stats')).toContain('sync_full:1\r\nsync_partial_ok:0\r\n');
});
