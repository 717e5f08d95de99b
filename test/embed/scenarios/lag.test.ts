/** Scenario: a replica is disconnected from its primary while clients read from it. */
import { expect, test } from 'vitest';
import { startTestCluster, ioredis, ioredisCluster } from './helpers.js';

test('a disconnected replica returns stale values and is not counted by WAIT', async () => {
  const cluster = await startTestCluster({ replicas: 1 });
  const primary = cluster.primaryOf('price');
  const [replica = primary] = cluster.replicasOf(primary);
  const writer = ioredis(primary);
  await writer.set('price', 10);
  expect(await writer.wait(1, 0)).toBe(1);
  await cluster.advance(20_000); // gossip spreads the replica's offset, so CLUSTER SLOTS lists it
  const reader = ioredisCluster(cluster, { scaleReads: 'slave' });

  cluster.cut(replica, primary);
  await writer.set('price', 12);
  expect(await writer.wait(1, 10)).toBe(0);
  expect(await reader.get('price')).toBe('10');

  cluster.heal();
  await cluster.settle();
  expect(await writer.wait(1, 0)).toBe(1);
  expect(await reader.get('price')).toBe('12');
});
