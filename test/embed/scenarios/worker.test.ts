/** Scenario: a primary crashes while a worker is blocked on it in BLPOP. */
import { expect, test } from 'vitest';
import { until } from '../../support/until.mjs';
import { aCluster, ioredisCluster, nodeRedisCluster } from './stage.js';

test('ioredis blocks again on the promoted replica; node-redis rejects', async () => {
  const cluster = await aCluster();
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  const primary = cluster.primaryOf('{jobs}');
  const patient = ioredis.blpop('{jobs}:a', 0);
  const woken = expect(nodeRedis.blPop('{jobs}:b', 0)).rejects.toThrow('Socket closed unexpectedly');
  await until(async () => String(await primary.command('INFO', 'clients')).includes('blocked_clients:2'));

  primary.kill();
  await woken;
  await cluster.settle();
  await cluster.primaryOf('{jobs}').command('RPUSH', '{jobs}:a', 'dig');
  expect(await patient).toEqual(['{jobs}:a', 'dig']);
});
