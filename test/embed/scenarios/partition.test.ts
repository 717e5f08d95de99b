/** A primary is cut off from the others, with a client on its side. Both sides write. */
import { expect, test } from 'vitest';
import { aCluster, ioredis, ioredisCluster } from './stage.js';

test('the client in the smaller part is served for a while, and what it wrote is lost', async () => {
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
