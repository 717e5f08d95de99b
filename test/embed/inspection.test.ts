/** Inspecting an in-process cluster: keys(), on() and waitFor(). */
import { expect, onTestFinished, test } from 'vitest';
import type { Cluster, ClusterNode, ClusterOptions } from '../../src/embed/public.js';
import { startCluster } from '../../src/package/start.js';

async function start(options?: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

/** Records all further events, with nodes identified by their index. */
function eventsOf(cluster: Cluster): string[] {
  const events: string[] = [];
  const at = (node: ClusterNode): number => cluster.nodes.indexOf(node);
  cluster.on('failover', ({ from, to }) => events.push(`failover ${at(from)} ${at(to)}`));
  cluster.on('moved', ({ slot, from, to }) => events.push(`moved ${slot} ${at(from)} ${at(to)}`));
  cluster.on('state', ({ node, state }) => events.push(`state ${at(node)} ${state}`));
  return events;
}

test('keys() returns the keys and types of one node or of the whole cluster', async () => {
  const cluster = await start({ data: { a: 'text', b: ['x'], c: new Set(['x']), d: { x: 1 } } });
  await cluster.primaryOf('e').command('ZADD', 'e', 1, 'x');
  await cluster.primaryOf('f').command('XADD', 'f', '*', 'x', 1);
  const types = { a: 'string', b: 'list', c: 'set', d: 'hash', e: 'zset', f: 'stream' };
  expect(Object.fromEntries(await cluster.keys())).toEqual(types);
  expect([...(await cluster.primaryOf('c').keys())]).toEqual([['c', 'set']]);
});

test('killing a primary emits a state event and one failover event, and restarting it emits no further failover', async () => {
  const cluster = await start({ replicas: 1, data: { b: 'on node 0' } });
  const events = eventsOf(cluster);
  cluster.nodes[0]!.kill();
  await cluster.settle();
  await cluster.nodes[0]!.restart();
  await cluster.settle();
  expect(events[0]).toBe('state 0 down');
  expect(events.filter((event) => !event.startsWith('state'))).toEqual(['failover 0 3']);
  expect(events.findLast((event) => event.startsWith('state 0'))).toBe('state 0 ok');
});

test('moveSlot() emits a "moved" event and migrates keys with binary names', async () => {
  const cluster = await start();
  const key = Buffer.from('{b}\xff', 'latin1');
  const to = cluster.nodes[1]!;
  await cluster.nodes[0]!.command('SET', key, 'v');
  const events = eventsOf(cluster);
  await cluster.moveSlot('b', to);
  expect(events).toEqual(['moved 3300 0 1']);
  expect(await to.command('GET', key)).toBe('v');
});

test('a listener receives no events after it is removed or after clear() is called', async () => {
  const cluster = await start();
  const events = eventsOf(cluster);
  await cluster.clear();
  cluster.on('state', () => events.push('removed listener'))();
  cluster.on('state', () => events.push('active listener'));
  cluster.nodes[0]!.pause();
  await cluster.advance(200);
  expect(events).toEqual(['active listener']);
  expect(() => cluster.on('move' as 'moved', () => {})).toThrow('Use one of: failover, moved, state');
});

test('waitFor() advances the clock until the condition holds, or rejects with the cause', async () => {
  const cluster = await start({ config: { 'cluster-node-timeout': 2000 } });
  const [first, second] = cluster.nodes as [ClusterNode, ClusterNode];
  first.kill();
  await cluster.waitFor('fail');
  await expect(second.command('GET', 'c')).rejects.toThrow('CLUSTERDOWN');
  await expect(cluster.waitFor('ok', { withinMs: 500 })).rejects.toThrow(
    new RegExp(
      `^Timed out after 500 ms waiting for state ok: no replica can take over from ${first.host}:${first.port}\\n`,
    ),
  );
  await first.restart();
  await cluster.waitFor('ok');
  await second.command('SET', 'c', 'v', 'EX', 5);
  await cluster.waitFor(async () => (await cluster.keys()).size === 0);
  expect(await second.command('GET', 'c')).toBeNull();
});
