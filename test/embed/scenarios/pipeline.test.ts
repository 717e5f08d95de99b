/** A slot moves, and a client that does not know sends a pipeline to its old node. */
import { expect, test } from 'vitest';
import { aCluster, anotherPrimary, ioredisCluster, nodeRedisCluster } from './stage.js';

test('ioredis follows with the whole pipeline, node-redis hands the redirect to its caller', async () => {
  const cluster = await aCluster({ primaries: 3 });
  const [ioredis, nodeRedis] = [ioredisCluster(cluster), await nodeRedisCluster(cluster)];
  await ioredis.set('{cart}:1', 'apple');
  await nodeRedis.get('{cart}:1');
  const to = anotherPrimary(cluster, cluster.primaryOf('{cart}'));
  await cluster.moveSlot('{cart}', to);

  const answers = await ioredis.pipeline().get('{cart}:1').set('{cart}:2', 'pear').exec();
  expect(answers).toEqual([
    [null, 'apple'],
    [null, 'OK'],
  ]);
  const pipeline = () => nodeRedis.multi().get('{cart}:1').get('{cart}:2').execAsPipeline();
  await expect(pipeline()).rejects.toThrow(`MOVED 15997 ${to.host}:${to.port}`);
  await nodeRedis.get('{cart}:1'); // a command by itself learns where the slot is
  expect(await pipeline()).toEqual(['apple', 'pear']);
});

test('while a slot moves, a key that exists is missing in a pipeline of ioredis', async () => {
  const cluster = await aCluster({ primaries: 3 });
  const client = ioredisCluster(cluster);
  await client.set('{cart}:1', 'apple');
  await cluster.halfMoveSlot('{cart}', anotherPrimary(cluster, cluster.primaryOf('{cart}')));
  await client.set('{cart}:2', 'pear'); // by way of ASK

  const answers = await client.pipeline().get('{cart}:1').get('{cart}:2').exec();
  expect(answers).toEqual([
    [null, null], // it asked the new node for both
    [null, 'pear'],
  ]);
  expect(await client.get('{cart}:1')).toBe('apple');
});
