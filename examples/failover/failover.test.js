import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from 'ioredis';
import { useClient, useCluster } from 'sextet/node-test';

const cluster = useCluster({ replicas: 1 });
const client = useClient(() => new Cluster(cluster.addresses));

test('the client keeps working after a primary crashes', async () => {
  const primary = cluster.primaryOf('stock');
  const [replica] = cluster.replicasOf(primary);
  await client.set('stock', 9);
  await cluster.waitFor(async () => (await replica.command('DBSIZE')) === 1);

  primary.kill();
  await cluster.settle();
  assert.equal(cluster.primaryOf('stock'), replica);
  assert.equal(await client.decr('stock'), 8);

  await primary.restart();
  await cluster.settle();
  assert.equal(primary.role, 'replica');
});
