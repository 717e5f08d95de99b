/** A replica no longer hears its primary, and clients read from it. */
import { expect, test } from 'vitest';
import { aCluster, ioredis, ioredisCluster } from './stage.js';

test('reads from replicas see old data, and WAIT tells whoever writes', async () => {
  const cluster = await aCluster({ replicas: 1 });
  const primary = cluster.primaryOf('price');
  const [replica = primary] = cluster.replicasOf(primary);
  const writer = ioredis(primary);
  await writer.set('price', 10);
  expect(await writer.wait(1, 0)).toBe(1);
  await cluster.advance(20_000); // by then all nodes know that the replica has data, and name it to clients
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
