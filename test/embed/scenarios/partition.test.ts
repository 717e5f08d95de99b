/** Scenario: a partition isolates a primary and one client, and both sides accept writes. */
import { expect, test } from 'vitest';
import { aCluster, ioredis, ioredisCluster } from './stage.js';

test('the isolated primary accepts writes until the node timeout, and they are lost', async () => {
  const cluster = await aCluster();
  const lonely = cluster.primaryOf('stock');
  const inside = ioredis(lonely);
  await inside.set('stock', 9);
  await inside.wait(1, 0);

  cluster.partition([lonely]);
  expect(await inside.set('stock', 8)).toBe('OK');
  await cluster.advance(6000);
  await expect(inside.set('stock', 7)).rejects.toThrow('CLUSTERDOWN The cluster is down');
  const heir = cluster.primaryOf('stock');
  const outside = ioredis(heir);
  expect(await outside.decrby('stock', 5)).toBe(4);

  cluster.heal();
  await cluster.settle();
  await expect(inside.get('stock')).rejects.toThrow(`MOVED 3902 ${heir.host}:${heir.port}`);
  expect(await ioredisCluster(cluster).get('stock')).toBe('4');
});
