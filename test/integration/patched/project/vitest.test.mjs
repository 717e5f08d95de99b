import { Cluster, Redis } from 'ioredis';
import { startCluster } from 'sextet';
import { test } from 'sextet/vitest';
import { expect, onTestFinished, vi } from 'vitest';

test('the server fixture', async ({ server }) => {
  const client = new Redis(server.url);
  await client.set('session', 'alice', 'EX', 3600);
  await server.advance(3_600_000);
  expect(await client.get('session')).toBeNull();
  client.disconnect();
});

test('the cluster fixture', async ({ cluster }) => {
  const client = new Cluster(cluster.addresses);
  await client.set('stock', 9);
  expect(await cluster.primaryOf('stock').command('GET', 'stock')).toBe('9');
  client.disconnect();
});

test('a failover under fake timers', async () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const cluster = await startCluster({ replicas: 1, data: { k: 'v' } });
  cluster.primaryOf('k').kill();
  await cluster.settle();
  expect(await cluster.primaryOf('k').command('GET', 'k')).toBe('v');
  await cluster.close();
});
