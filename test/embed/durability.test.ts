import { expect, test } from 'vitest';
import { metricsOf } from '../../src/server/metrics/prometheus.js';
import { startTestCluster } from './scenarios/helpers.js';

const DURABLE = { durability: 'quorum', primaries: 2, replicas: 1, data: { a: '1', b: '2' } } as const;

test('a durable cluster starts in sync, and keeps its writes through crashes, a failover and restore()', async () => {
  const cluster = await startTestCluster({ ...DURABLE, clock: 'manual' });
  const snapshot = await cluster.snapshot();
  const primary = cluster.primaryOf('b');
  const metrics = metricsOf(String(await primary.command('INFO')));
  expect(metrics).toContain(`redis_in_sync_node{node="${cluster.replicasOf(primary)[0].id}"} 1`);
  expect(metrics).toContain('redis_durability_state{state="serving"} 1');
  expect(metrics).toContain('redis_durability_state{state="no-leader"} 0');
  await cluster.command('INCR', 'b');
  primary.kill();
  await cluster.settle();
  expect(await cluster.command('INCR', 'b')).toBe(4);
  for (const node of cluster.nodes) node.kill();
  for (const node of cluster.nodes) await node.restart();
  await cluster.settle();
  await cluster.failover(cluster.replicasOf(cluster.primaryOf('a'))[0]);
  expect(await cluster.command('GET', 'b')).toBe('4');
  await cluster.restore(snapshot);
  expect(await primary.command('GET', 'b')).toBe('2');
});

test.each(['valkey-9', 'redis-8'])('under %s, a durable cluster grows and shrinks', async (compat) => {
  const cluster = await startTestCluster({ ...DURABLE, compat, password: 'secret' });
  const added = await cluster.addNode();
  await cluster.addNode({ replicaOf: added });
  await cluster.moveSlot('b', added);
  expect(await added.command('GET', 'b')).toBe('2');
  await cluster.removeNode(cluster.primaryOf('a'));
  expect(await cluster.command('GET', 'a')).toBe('1');
});

test('what a durable cluster cannot do is refused with the reason', async () => {
  const cluster = await startTestCluster(DURABLE);
  await expect(cluster.moveSlot('b', cluster.primaryOf('a'))).rejects.toThrow('only atomic migration: both nodes need');
  await expect(cluster.halfMoveSlot('b', cluster.primaryOf('a'))).rejects.toThrow('Use moveSlot()');
  for (const node of cluster.nodes.slice(2)) node.kill();
  await expect(cluster.settle()).rejects.toThrow('only 2 of 4 nodes are up');
  await expect(startTestCluster({ config: { durability: 'quorum' } })).rejects.toThrow("Use the option 'durability'");
});
