/** In-process clusters: failovers, slot migration and partitions. */
import { Cluster as Client } from 'ioredis';
import { createCluster } from 'redis';
import { afterEach, expect, test } from 'vitest';
import { startCluster } from '../../src/package/start.js';
import type { Cluster, ClusterNode, ClusterOptions } from '../../src/embed/public.js';

const open: { close(): unknown }[] = [];

async function start(options?: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  open.unshift(cluster);
  return cluster;
}

function connect(cluster: Cluster): Client {
  const client = new Client([...cluster.addresses]);
  open.unshift({ close: () => client.disconnect() });
  return client;
}

afterEach(async () => {
  for (const each of open.splice(0)) await each.close();
});

function otherPrimary(cluster: Cluster, key: string): ClusterNode {
  const owner = cluster.primaryOf(key);
  const other = cluster.nodes.find((node) => node.role === 'primary' && node !== owner);
  if (other === undefined) throw new Error('The cluster has only one primary');
  return other;
}

test('ioredis and node-redis can read and write across the cluster', async () => {
  const cluster = await start({ data: { e: 'e!', f: 'f!', g: 'g!' } });
  const client = connect(cluster);
  const other = createCluster({ rootNodes: [...cluster.rootNodes] });
  await other.connect();
  for (const key of ['a', 'b', 'c', 'd']) await client.set(key, `${key}!`);
  expect(await Promise.all(['a', 'b', 'c', 'd'].map((key) => other.get(key)))).toEqual(['a!', 'b!', 'c!', 'd!']);
  expect(await Promise.all(['e', 'f', 'g'].map((key) => other.get(key)))).toEqual(['e!', 'f!', 'g!']);
  await cluster.clear();
  expect(await client.get('a')).toBeNull();
  await other.close();
});

test('after a primary is killed, its replica is promoted with the data and the primary restarts as a replica', async () => {
  const cluster = await start({ replicas: 1 });
  const client = connect(cluster);
  await client.set('user:1', 'alice');
  const dead = cluster.primaryOf('user:1');
  const [promoted] = cluster.replicasOf(dead);
  dead.kill();
  await cluster.settle();
  expect(cluster.primaryOf('user:1')).toBe(promoted);
  expect(await client.get('user:1')).toBe('alice');
  await dead.restart();
  await cluster.settle();
  expect([dead.role, cluster.replicasOf(promoted as ClusterNode)]).toEqual(['replica', [dead]]);
  await cluster.failover(dead);
  expect(cluster.primaryOf('user:1')).toBe(dead);
});

test('failover() retries when the election times out', async () => {
  const cluster = await start({ replicas: 1 });
  const primary = cluster.primaryOf('k');
  const [promoted = primary] = cluster.replicasOf(primary);
  for (const node of cluster.nodes) if (node !== primary && node !== promoted) cluster.cut(promoted, node);
  const failover = cluster.failover(promoted);
  await cluster.advance(5500);
  expect(promoted.role).toBe('replica');
  cluster.heal();
  await failover;
  expect(cluster.primaryOf('k')).toBe(promoted);
});

test('halfMoveSlot() causes ASK redirections, and moveSlot() migrates the slot with its keys', async () => {
  const cluster = await start();
  const client = connect(cluster);
  await client.set('{cart}:1', 'apple');
  const [from, to] = [cluster.primaryOf('{cart}'), otherPrimary(cluster, '{cart}')];
  await cluster.halfMoveSlot('{cart}', to);
  await expect(from.command('GET', '{cart}:2')).rejects.toThrow(
    `ASK ${await from.command('CLUSTER', 'KEYSLOT', '{cart}')} ${to.host}:${to.port}`,
  );
  expect(await client.get('{cart}:1')).toBe('apple');
  expect(await client.set('{cart}:2', 'pear')).toBe('OK'); // follows ASK
  await cluster.moveSlot('{cart}', to);
  expect(cluster.primaryOf('{cart}')).toBe(to);
  expect(await client.mget('{cart}:1', '{cart}:2')).toEqual(['apple', 'pear']);
});

test('after partition(), the minority side replies CLUSTERDOWN and the majority side promotes a replica', async () => {
  const cluster = await start({ replicas: 1, config: { 'cluster-node-timeout': 2000 } });
  const isolated = cluster.primaryOf('k');
  const [promoted] = cluster.replicasOf(isolated);
  cluster.partition(
    [isolated],
    cluster.nodes.filter((node) => node !== isolated),
  );
  await cluster.advance(10_000);
  await expect(isolated.command('SET', 'k', 'lost')).rejects.toThrow('CLUSTERDOWN');
  expect(await promoted?.command('SET', 'k', 'kept')).toBe('OK');
  cluster.heal();
  await cluster.settle();
  expect([isolated.role, cluster.primaryOf('k')]).toEqual(['replica', promoted]);
  expect(await promoted?.command('GET', 'k')).toBe('kept');
});

test('settle() rejects with an explanation when the cluster cannot recover', async () => {
  const cluster = await start();
  cluster.primaryOf('k').kill();
  await expect(cluster.settle()).rejects.toThrow(
    /^The cluster did not settle in time: no replica can take over from 127.0.0.1:\d+\n/,
  );
});
