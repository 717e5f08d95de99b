/** Scenario: a primary crashes while a worker is blocked on it in BLPOP. */
import { expect, test } from 'vitest';
import { until } from '../../support/until.mjs';
import { startTestCluster, ioredisCluster, nodeRedisCluster } from './helpers.js';

test('after a failover, ioredis resends BLPOP to the promoted replica and node-redis rejects the command', async () => {
  const cluster = await startTestCluster();
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  const primary = cluster.primaryOf('{jobs}');
  const retrying = ioredis.blpop('{jobs}:a', 0);
  const rejected = expect(nodeRedis.blPop('{jobs}:b', 0)).rejects.toThrow('Socket closed unexpectedly');
  await until(async () => String(await primary.command('INFO', 'clients')).includes('blocked_clients:2'));

  primary.kill();
  await rejected;
  await cluster.settle();
  await cluster.primaryOf('{jobs}').command('RPUSH', '{jobs}:a', 'dig');
  expect(await retrying).toEqual(['{jobs}:a', 'dig']);
});
