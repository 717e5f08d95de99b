import { expect, test } from 'vitest';
import type { Cluster } from '../../src/embed/public.js';
import { anotherPrimary, ioredis, ioredisCluster, startTestCluster, startTestServer } from './scenarios/helpers.js';

const config = { 'cluster-node-timeout': 2000 };

test('cluster.command() finds the primary of any key argument, and follows ASK', async () => {
  const cluster = await startTestCluster({});
  for (const key of ['a', 'b', 'c']) await cluster.command('EVAL', "return redis.call('SET', KEYS[1], 1)", 1, key);
  expect(await Promise.all(cluster.primaries.map((node) => node.command('DBSIZE')))).toEqual([1, 1, 1]);
  const target = anotherPrimary(cluster, cluster.primaryOf('a'));
  await cluster.halfMoveSlot('a', target);
  await cluster.command('SET', '{a}:new', 2);
  expect(await target.command('DBSIZE')).toBe(2);
  await expect(cluster.command('MGET', 'b', 'c')).rejects.toThrow('CROSSSLOT');
});

test('removeNode() hands the slots, keys and replicas of a primary to the other nodes', async () => {
  const cluster = await startTestCluster({ primaries: 2, data: { a: 1, b: 2 } });
  const added = await cluster.addNode();
  for (const key of ['a', 'b']) await cluster.moveSlot(key, added);
  const replica = await cluster.addNode({ replicaOf: added });
  await cluster.removeNode(added);
  expect([cluster.nodes.length, added.isRunning, replica.role]).toEqual([3, false, 'replica']);
  expect([await cluster.command('GET', 'a'), await cluster.command('GET', 'b')]).toEqual(['1', '2']);
  expect(await replica.command('CLUSTER', 'INFO')).toContain('cluster_known_nodes:3');
});

// Each row gets the owner of a half-moved slot, its target and the third primary. It returns the expected owner.
const AFTER_HALF_MOVE = {
  'removeNode() of the source': (cluster, source, target) => cluster.removeNode(source).then(() => target),
  'removeNode() of the target': (cluster, _, target) => cluster.removeNode(target),
  'moveSlot() to a third node': (cluster, _, __, third) => cluster.moveSlot('k', third).then(() => third),
  'moveSlot() back to the source': (cluster, source) => cluster.moveSlot('k', source).then(() => source),
  'halfMoveSlot() to a third node': (cluster, _, target, third) => cluster.halfMoveSlot('k', third).then(() => target),
};

test.each(Object.keys(AFTER_HALF_MOVE))('%s keeps the keys on both sides of an open slot', async (name) => {
  const cluster = await startTestCluster({ data: { '{k}old': 1 } });
  const source = cluster.primaryOf('k');
  const [third, target] = cluster.primaries.filter((node) => node !== source);
  await cluster.halfMoveSlot('k', target);
  await cluster.command('SET', '{k}new', 2);
  const owner = await AFTER_HALF_MOVE[name](cluster, source, target, third);
  expect(await cluster.command('MGET', '{k}old', '{k}new')).toEqual(['1', '2']);
  if (owner) expect(cluster.primaryOf('k').id).toBe(owner.id);
});

test.each(['source', 'target'])('moveSlot() keeps the keys of an open slot whose %s has failed over', async (side) => {
  const cluster = await startTestCluster({ replicas: 1, data: { '{k}old': 1 } });
  const source = cluster.primaryOf('k');
  const [third, target] = cluster.primaries.filter((node) => node !== source);
  await cluster.halfMoveSlot('k', target);
  await cluster.command('SET', '{k}new', 2);
  await cluster.failover(cluster.replicasOf({ source, target }[side])[0]);
  await cluster.moveSlot('k', third);
  expect(await third.command('MGET', '{k}old', '{k}new')).toEqual(['1', '2']);
});

test('removeNode() drains thousands of slots without losing the writes of a client, and removes a dead node', async () => {
  const cluster = await startTestCluster({ replicas: 1, config });
  const client = ioredisCluster(cluster);
  let isRemoved = false;
  let written = 0;
  const write = async (): Promise<void> => {
    while (!isRemoved && written < 200) await client.set(`key:${written++}`, 'v');
  };
  await client.ping();
  await Promise.all([write(), cluster.removeNode(cluster.nodes[0]!).then(() => (isRemoved = true))]);
  expect([(await cluster.keys()).size, cluster.primaries.length]).toEqual([written, 2]);

  const [replica] = cluster.replicasOf(cluster.primaries[0]!);
  replica!.kill();
  await cluster.removeNode(replica!);
  expect(cluster.nodes).toHaveLength(4);
});

test.each<[string, number, (cluster: Cluster) => void, RegExp]>([
  ['a dead primary', 0, ({ nodes }) => nodes[0]!.kill(), /no replica can take over from 127.0.0.1:\d+$/],
  ['no majority', 1, ({ nodes }) => nodes.slice(0, 2).map((node) => node.kill()), /2 of 3 primaries are down/],
  ['a partition', 0, (cluster) => cluster.partition([cluster.nodes[0]!]), /cannot reach .*; call heal\(\) first$/],
])('settle() names the cause in its first line: %s', async (_, replicas, damage, cause) => {
  const cluster = await startTestCluster({ replicas, config });
  damage(cluster);
  await cluster.waitFor(() => cluster.nodes.some(({ state }) => state === 'fail'));
  const lines = await cluster.settle().then(
    () => [],
    ({ message }) => message.split('\n'),
  );
  expect(lines[0]).toMatch(cause);
  expect(lines).toHaveLength(cluster.nodes.length + 2);
});

test('dropConnections() closes the connections of clients, but not monitors or the built-in connection', async () => {
  const server = await startTestServer();
  const [client, subscriber] = [ioredis(server), ioredis(server)];
  const [id] = await Promise.all([client.client('ID'), subscriber.subscribe('news')]);
  const seen = await server.monitor();
  expect(await server.dropConnections()).toBe(2);
  expect(await client.client('ID')).not.toBe(id);
  // ioredis subscribes again by itself, and nothing handles the rejection if the test ends before the reply.
  await subscriber.ping();
  expect(await client.publish('news', 'again')).toBe(1);
  await client.set('after', 1);
  await expect.poll(() => seen).toContain('"set" "after" "1"');
});

test('disturb() with a key pattern affects only matching calls, and patterns are independent', async () => {
  const server = await startTestServer();
  server.disturb('GET', { key: 'a:*', error: 'ERR a', times: 2 });
  server.disturb('*', { key: 'b:*', error: 'ERR b' });
  const replies = [];
  for (const command of ['GET c', 'GET a:1', 'MSET c b:0', 'MSET c 1 b:1 1', 'GET b:1', 'GET a:2', 'GET a:3'])
    replies.push(await server.command(...command.split(' ')).catch(({ message }) => message));
  expect(replies).toEqual([null, 'ERR a', 'OK', 'ERR b', null, 'ERR a', null]);
  expect(() => server.disturb('PING', { key: '*' })).toThrow('the command has no keys');
});
