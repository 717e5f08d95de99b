/** Scenario: a primary crashes after executing and replicating commands, but before replying to them. */
import { expect, test } from 'vitest';
import { until } from '../../support/until.mjs';
import { startTestCluster, ioredisCluster, nodeRedisCluster } from './helpers.js';

const CALLS = Array.from({ length: 10 });

test('after a crash, ioredis resends unanswered commands, which execute twice; node-redis rejects them', async () => {
  const cluster = await startTestCluster();
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  const primary = cluster.primaryOf('{visits}');
  primary.disturb('INCR', { delayMs: 3_600_000, times: 2 * CALLS.length });
  const repeated = Promise.all(CALLS.map(() => ioredis.incr('{visits}:a')));
  const lost = Promise.allSettled(CALLS.map(() => nodeRedis.incr('{visits}:b')));
  await until(async () => String(await primary.command('MGET', '{visits}:a', '{visits}:b')) === '10,10');
  expect(await primary.command('WAIT', 1, 0)).toBe(1);

  primary.kill();
  await cluster.settle();
  expect((await repeated).sort()).toEqual(CALLS.map((_, i) => 11 + i));
  for (const each of await lost)
    expect(each).toMatchObject({ status: 'rejected', reason: { message: 'Socket closed unexpectedly' } });
  expect(await ioredis.get('{visits}:b')).toBe('10');
});
