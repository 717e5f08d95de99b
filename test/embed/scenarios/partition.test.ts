/** Scenario: a partition isolates a primary and one client, and both sides accept writes. */
import { expect, test } from 'vitest';
import { startTestCluster, ioredis, ioredisCluster } from './helpers.js';

test('an isolated primary accepts writes until the node timeout, and those writes are lost', async () => {
  const cluster = await startTestCluster();
  const isolated = cluster.primaryOf('stock');
  const minorityClient = ioredis(isolated);
  await minorityClient.set('stock', 9);
  await minorityClient.wait(1, 0);

  cluster.partition([isolated]);
  expect(await minorityClient.set('stock', 8)).toBe('OK');
  await cluster.advance(6000);
  await expect(minorityClient.set('stock', 7)).rejects.toThrow('CLUSTERDOWN The cluster is down');
  const promoted = cluster.primaryOf('stock');
  const majorityClient = ioredis(promoted);
  expect(await majorityClient.decrby('stock', 5)).toBe(4);

  cluster.heal();
  await cluster.settle();
  await expect(minorityClient.get('stock')).rejects.toThrow(`MOVED 3902 ${promoted.host}:${promoted.port}`);
  expect(await ioredisCluster(cluster).get('stock')).toBe('4');
});
