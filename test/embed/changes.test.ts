/** The calls that change a cluster, beside faults. test/integration/api/random-calls.mjs combines them at random. */
import { expect, test } from 'vitest';
import type { Cluster, ClusterNode, ClusterOptions } from '../../src/embed/public.js';
import { explore } from '../../src/package/start.js';
import { captureReports } from '../explore/explore-output.js';
import { anotherPrimary, ioredisCluster, startTestCluster } from './scenarios/helpers.js';

captureReports();

const start = (options: ClusterOptions = {}): Promise<Cluster> =>
  startTestCluster({ clock: 'manual', ...options, config: { 'cluster-node-timeout': 2000, ...options.config } });

const namesDown = ({ address }: ClusterNode) => ({ code: 'NOT_RUNNING', message: expect.stringContaining(address) });

test('addNode() replaces a dead replica, which can then return or be removed', async () => {
  const cluster = await start({ replicas: 1, data: { k: 'v' } });
  const primary = cluster.primaryOf('k');
  const [dead] = cluster.replicasOf(primary);
  dead.kill();
  const added = await cluster.addNode({ replicaOf: primary });
  expect(await added.command('DBSIZE')).toBe(1);
  await dead.restart();
  await cluster.settle();
  expect(cluster.replicasOf(primary)).toEqual([dead, added]);
  dead.kill();
  await cluster.addNode();
  await cluster.removeNode(dead);
  expect(await added.command('CLUSTER', 'NODES')).not.toContain(dead.id);
});

test.each([
  ['kill', 'restart'],
  ['pause', 'resume'],
] as const)('a replica that misses the removal of its primary after %s() gets another one', async (stop, resume) => {
  const cluster = await start({ replicas: 1, data: { k: 'v' } });
  const primary = cluster.primaryOf('k');
  const [replica] = cluster.replicasOf(primary);
  replica[stop]();
  await cluster.removeNode(primary);
  await replica[resume]();
  await cluster.settle();
  expect(await replica.command('CLUSTER', 'NODES')).not.toContain(primary.id);
  expect(cluster.primaries.flatMap((node) => cluster.replicasOf(node))).toContain(replica);
  expect(await cluster.command('GET', 'k')).toBe('v');
});

test('the repair of a returning replica keeps the primary that the test gives it', async () => {
  const cluster = await start({ replicas: 1 });
  const [leaving, , chosen, replica] = cluster.nodes;
  replica.pause();
  await cluster.removeNode(leaving);
  replica.resume();
  await replica.command('CLUSTER', 'REPLICATE', chosen.id);
  await cluster.settle();
  expect(cluster.replicasOf(chosen)).toContain(replica);
});

test('a durable primary that misses the removal of its successor returns as an empty primary', async () => {
  const cluster = await start({ replicas: 1, compat: 'valkey-9', durability: 'quorum', data: { k: 'v' } });
  const primary = cluster.primaryOf('k');
  const [successor] = cluster.replicasOf(primary);
  primary.kill();
  await cluster.removeNode(successor);
  await primary.restart();
  await cluster.settle();
  expect([await primary.command('DBSIZE'), await cluster.command('GET', 'k')]).toEqual([0, 'v']);
});

test('a call that needs a paused node names it and changes nothing', async () => {
  const cluster = await start({ primaries: 2, replicas: 1, compat: 'valkey-9' });
  const source = cluster.primaryOf('k');
  const [target, replica] = [anotherPrimary(cluster, source), cluster.replicasOf(source)[0]];
  const calls: [ClusterNode, () => Promise<unknown>][] = [
    [source, () => cluster.moveSlot('k', target)],
    [target, () => cluster.moveSlot('k', target)],
    [source, () => cluster.halfMoveSlot('k', target)],
    [replica, () => cluster.halfMoveSlot('k', target)],
    [target, () => cluster.addNode({ replicaOf: target })],
    [replica, () => cluster.failover(replica)],
  ];
  for (const [node, call] of calls) {
    node.pause();
    await expect(call()).rejects.toMatchObject(namesDown(node));
    node.resume();
  }
  expect([cluster.nodes.length, cluster.primaryOf('k'), replica.role]).toEqual([4, source, 'replica']);
  expect(await target.command('CLUSTER', 'NODES')).not.toContain('[');
});

test.each(['pause', 'kill'] as const)(
  'moveSlot() rejects after a %s() at any step, and can be repeated',
  async (stop) => {
    const cluster = await start({
      primaries: 2,
      data: { k: 'v' },
      config: { appendonly: 'yes', appendfsync: 'always' },
    });
    for (const command of ['cluster|setslot', 'restore-asking']) {
      const target = anotherPrimary(cluster, cluster.primaryOf('k'));
      await target.command('CONFIG', 'RESETSTAT');
      const moving = cluster.moveSlot('k', target).catch((error) => error);
      while (!String(await target.command('INFO', 'commandstats')).includes(`cmdstat_${command}:`));
      target[stop]();
      expect(await moving).toMatchObject({ name: 'SextetError', message: expect.stringContaining(target.address) });
      await (stop === 'kill' ? target.restart() : target.resume());
      await cluster.moveSlot('k', target);
      expect(await target.command('GET', 'k')).toBe('v');
    }
  },
);

test('removeNode() of the dead target of a half-moved slot keeps the keys that its replica has', async () => {
  const cluster = await start({ replicas: 1 });
  const target = anotherPrimary(cluster, cluster.primaryOf('k'));
  await cluster.halfMoveSlot('k', target);
  await cluster.command('SET', 'k', 'v');
  expect(await target.command('WAIT', 1, 0)).toBe(1);
  target.kill();
  await cluster.removeNode(target);
  expect(await cluster.command('GET', 'k')).toBe('v');
});

test('the cluster settles after the source of a half-moved slot has died, and serves the keys of both sides', async () => {
  const cluster = await start({ replicas: 1, data: { '{k}old': 1 } });
  const source = cluster.primaryOf('k');
  await cluster.halfMoveSlot('k', anotherPrimary(cluster, source));
  await cluster.command('SET', '{k}new', 2);
  source.kill();
  await cluster.removeNode(source);
  expect([await cluster.command('GET', '{k}old'), await cluster.command('GET', '{k}new')]).toEqual(['1', '2']);
});

test('removeNode() refuses a dead node that may have the only copy of a key, and names no CLI command', async () => {
  const cluster = await start();
  const target = await cluster.addNode();
  await cluster.halfMoveSlot('k', target);
  await cluster.command('SET', 'k', 'v');
  await target.command('SAVE');
  target.kill();
  const error = await cluster.removeNode(target).catch((error) => error);
  expect(error).toMatchObject(namesDown(target));
  expect(error.message).toMatch(/\(.*it has stopped\)\nIt may have the only copy .* Restart it$/);
  await target.restart();
  await cluster.removeNode(target);
  expect(await cluster.command('GET', 'k')).toBe('v');
});

test('removeNode() moves the keys of every database', async () => {
  const cluster = await start({ primaries: 2, compat: 'valkey-9', config: { 'cluster-databases': 2 } });
  const [leaving, staying] = [cluster.primaryOf('b'), cluster.primaryOf('a')];
  for (const node of [leaving, staying]) await node.command('SELECT', 1);
  await leaving.command('SET', 'b', 'v');
  await cluster.removeNode(leaving);
  expect(await staying.command('GET', 'b')).toBe('v');
});

test('halfMoveSlot() works beside a partition, and removeNode() of a third node leaves the slot open', async () => {
  const cluster = await start();
  const [leaving, source, target] = ['b', 'c', 'a'].map((key) => cluster.primaryOf(key));
  await expect(cluster.halfMoveSlot('c', source)).rejects.toMatchObject({
    code: 'REPLY_ERROR',
    message: "ERR I'm already the owner of hash slot 7365",
  });
  cluster.partition([target]);
  await cluster.halfMoveSlot('c', target);
  cluster.heal();
  await cluster.removeNode(leaving);
  await expect(source.command('GET', 'c')).rejects.toThrow('ASK');
});

test('a new primary has the functions of the cluster', async () => {
  const cluster = await start({ primaries: 1 });
  await cluster.commandAll('FUNCTION', 'LOAD', "#!lua name=a\nredis.register_function('f', function() return 7 end)");
  expect(await (await cluster.addNode()).command('FCALL', 'f', 0)).toBe(7);
});

test('two opposite moveSlot() calls run one after the other', async () => {
  const cluster = await start({ primaries: 2, data: { a: 1, b: 2 } });
  const [first, second] = [cluster.primaryOf('a'), cluster.primaryOf('b')];
  await Promise.all([cluster.moveSlot('a', second), cluster.moveSlot('b', first)]);
  expect([await second.command('GET', 'a'), await first.command('GET', 'b')]).toEqual(['1', '2']);
});

test('restore() starts a removed node without its files, and outside its former partition', async () => {
  const cluster = await start({ data: { k: 'v' }, config: { appendonly: 'yes' } });
  const node = await cluster.addNode({ replicaOf: cluster.primaryOf('k') });
  await cluster.snapshot();
  cluster.partition(cluster.nodes);
  await cluster.command('SET', '{k}later', 1);
  await cluster.removeNode(node);
  await cluster.restore();
  expect(await node.command('KEYS', '*')).toEqual(['k']);
});

test("explore's fault 'migration' keeps the keys of a half-moved slot", async () => {
  const cluster = await startTestCluster({ data: { '{k}old': 1 } });
  const client = ioredisCluster(cluster);
  const run = async (): Promise<void> => {
    const target = cluster.primaries.findLast((node) => node !== cluster.primaryOf('k'))!;
    await cluster.halfMoveSlot('k', target);
    await cluster.command('SET', '{k}new', 2);
    expect(await client.get('{k}old')).toBe('1');
    expect(await client.get('{k}new')).toBe('2');
  };
  expect(await explore(cluster, run, { only: 'migration@1' })).toMatchObject({ cases: 1 });
});

test('a move that times out beside a partition says so', async () => {
  const cluster = await start({ replicas: 1 });
  cluster.partition(cluster.replicasOf(cluster.primaryOf('k')));
  const moving = cluster.moveSlot('k', anotherPrimary(cluster, 'k'));
  await expect(moving).rejects.toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('call heal()') });
});

test('addNode() takes the port of a killed node, and gets the ACL users that were added at run time', async () => {
  const cluster = await start({ replicas: 1 });
  const [dead] = cluster.replicasOf(cluster.primaries[0]);
  for (const node of cluster.nodes) await node.command('ACL', 'SETUSER', 'app', 'on', '>secret', '~app:*', '+get');
  dead.kill();
  const added = await cluster.addNode({ port: dead.port });
  expect(String(await added.command('ACL', 'LIST'))).toMatch(/user app on .*#2bb80d53\w+ ~app:\* .*-@all \+get/);
});
