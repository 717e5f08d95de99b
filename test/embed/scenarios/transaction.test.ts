/** Scenario: a transaction uses keys of a migrating slot. Some are on the source and some on the target. */
import { expect, test } from 'vitest';
import { startTestCluster, anotherPrimary, ioredisCluster, nodeRedisCluster } from './helpers.js';

test('during a slot migration, ioredis redirects a whole transaction on ASK and node-redis rejects it', async () => {
  const cluster = await startTestCluster({ primaries: 3 });
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  await ioredis.set('{cart}:old', 'apple');
  const to = anotherPrimary(cluster, cluster.primaryOf('{cart}'));
  await cluster.halfMoveSlot('{cart}', to);

  expect(await ioredis.multi().get('{cart}:old').exec()).toEqual([[null, 'apple']]);
  expect(await ioredis.multi().incr('{cart}:new').exec()).toEqual([[null, 1]]);
  await expect(ioredis.multi().get('{cart}:old').get('{cart}:new').exec()).rejects.toThrow('TRYAGAIN');

  const address = `${to.host}:${to.port}`;
  await expect(nodeRedis.multi().incr('{cart}:new').exec()).rejects.toThrow(`ASK 15997 ${address}`);
  expect(await nodeRedis.incr('{cart}:new')).toBe(2); // a single command follows ASK
});
