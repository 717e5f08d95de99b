/** Scenario: a client with a stale slot map sends a pipeline for a slot that is migrating or has moved. */
import { expect, test } from 'vitest';
import { startTestCluster, anotherPrimary, ioredisCluster, nodeRedisCluster } from './helpers.js';

test('after a slot has moved, ioredis redirects the whole pipeline and node-redis rejects it with MOVED', async () => {
  const cluster = await startTestCluster({ primaries: 3 });
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  await ioredis.set('{cart}:1', 'apple');
  await nodeRedis.get('{cart}:1');
  const to = anotherPrimary(cluster, cluster.primaryOf('{cart}'));
  await cluster.moveSlot('{cart}', to);

  const replies = await ioredis.pipeline().get('{cart}:1').set('{cart}:2', 'pear').exec();
  expect(replies).toEqual([
    [null, 'apple'],
    [null, 'OK'],
  ]);
  const pipeline = () => nodeRedis.multi().get('{cart}:1').get('{cart}:2').execAsPipeline();
  await expect(pipeline()).rejects.toThrow(`MOVED 15997 ${to.host}:${to.port}`);
  await nodeRedis.get('{cart}:1'); // a single command refreshes the slot map
  expect(await pipeline()).toEqual(['apple', 'pear']);
});

test('during a slot migration, an ioredis pipeline reads null for a key that exists', async () => {
  const cluster = await startTestCluster({ primaries: 3 });
  const client = ioredisCluster(cluster);
  await client.set('{cart}:1', 'apple');
  await cluster.halfMoveSlot('{cart}', anotherPrimary(cluster, cluster.primaryOf('{cart}')));
  await client.set('{cart}:2', 'pear'); // follows ASK

  const replies = await client.pipeline().get('{cart}:1').get('{cart}:2').exec();
  expect(replies).toEqual([
    [null, null], // ioredis resent both commands to the target
    [null, 'pear'],
  ]);
  expect(await client.get('{cart}:1')).toBe('apple');
});
