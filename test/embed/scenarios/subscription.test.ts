/**
 * Scenario: the node on which a client subscribed crashes. The client could subscribe on any other node, because
 * PUBLISH is broadcast to the whole cluster.
 */
import { expect, test } from 'vitest';
import type { Cluster } from '../../../src/embed/public.js';
import { until } from '../../support/until.mjs';
import { startTestCluster, ioredisCluster, nodeRedisCluster } from './helpers.js';

/** The running nodes that have a subscriber to the channel. */
async function subscribedNodes({ nodes }: Cluster, channel: string) {
  const running = nodes.filter(({ isRunning }) => isRunning);
  const counts = await Promise.all(running.map((node) => node.command('PUBSUB', 'NUMSUB', channel)));
  return running.filter((_, i) => String(counts[i]) !== `${channel},0`);
}

test('after its node crashes, an ioredis subscriber resubscribes on another node', async () => {
  const cluster = await startTestCluster();
  const client = ioredisCluster(cluster);
  const received: string[] = [];
  client.on('message', (_, text) => received.push(text));
  await client.subscribe('news');
  const [node] = await subscribedNodes(cluster, 'news');

  node?.kill();
  await cluster.settle();
  const [other] = cluster.nodes.filter(({ isRunning }) => isRunning);
  await other?.command('PUBLISH', 'news', 'early');
  await until(async () => (await subscribedNodes(cluster, 'news')).length > 0);
  await other?.command('PUBLISH', 'news', 'late');
  await until(() => received.includes('late'));
});

test('after its node crashes, a node-redis subscriber resubscribes only when that node restarts', async () => {
  const cluster = await startTestCluster();
  const client = await nodeRedisCluster(cluster);
  const received: string[] = [];
  await client.subscribe('news', (text) => received.push(text));
  const [node] = await subscribedNodes(cluster, 'news');

  node?.kill();
  await cluster.settle();
  expect(await subscribedNodes(cluster, 'news')).toEqual([]);
  await node?.restart();
  await cluster.settle();
  await until(async () => (await subscribedNodes(cluster, 'news')).length > 0);
  await node?.command('PUBLISH', 'news', 'late');
  await until(() => received.includes('late'));
});
