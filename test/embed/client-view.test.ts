/** "Started" and "settled" describe what a client sees. */
import { Cluster } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster, startSentinel } from '../../src/package/start.js';
import { expectListed } from './listed.js';

async function start(options = {}) {
  const cluster = await startCluster({ replicas: 1, ...options });
  onTestFinished(() => cluster.close());
  return cluster;
}

test.each([{ compat: 'valkey-9', clock: 'manual' }, { compat: 'redis-8' }, { durability: 'quorum' }])(
  'every node of a new cluster lists the replicas, with %j',
  async (options) => expectListed(await start(options)),
);

test('every node lists the replicas after a restart, a failover, a new replica and a restore', async () => {
  const cluster = await start();
  await cluster.snapshot();
  await cluster.nodes[4].restart();
  await cluster.settle();
  await expectListed(cluster);
  await cluster.failover(cluster.nodes[3]);
  await expectListed(cluster);
  await cluster.addNode({ replicaOf: cluster.nodes[1] });
  await expectListed(cluster);
  await cluster.restore();
  await expectListed(cluster);
});

test('a client that reads from replicas gets a stale value after cut()', async () => {
  const cluster = await start({ data: { k: 'old' } });
  const client = new Cluster(cluster.addresses, { scaleReads: 'slave' });
  onTestFinished(() => client.disconnect());
  const primary = cluster.primaryOf('k');
  cluster.cut(cluster.replicasOf(primary)[0], primary);
  await client.set('k', 'new');
  expect(await client.get('k')).toBe('old');
});

test('the sentinels of a settled group report the links of all replicas as up', async () => {
  const group = await startSentinel();
  onTestFinished(() => group.close());
  for (const step of [() => {}, () => group.failover()]) {
    await step();
    for (const sentinel of group.sentinels) {
      const replicas = await sentinel.command('SENTINEL', 'REPLICAS', group.name);
      expect(replicas.map((fields) => fields[fields.indexOf('master-link-status') + 1])).toEqual(['ok', 'ok']);
    }
  }
});

test('the replicas of a new cluster become listed without a MEET', async () => {
  for (const info of await (await start({ clock: 'manual' })).commandAll('CLUSTER', 'INFO'))
    expect(info).not.toContain('cluster_stats_messages_meet');
});
