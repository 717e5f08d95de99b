/**
 * Scenario: the node that a client subscribed on crashes. Any other node could serve it, since PUBLISH is broadcast.
 */
import { expect, test } from 'vitest';
import type { Cluster } from '../../../src/embed/public.js';
import { until } from '../../support/until.mjs';
import { aCluster, ioredisCluster, nodeRedisCluster } from './stage.js';

/** The running nodes that have a subscriber to the channel. */
async function listenersOf({ nodes }: Cluster, channel: string) {
  const running = nodes.filter(({ isRunning }) => isRunning);
  const counts = await Promise.all(running.map((node) => node.command('PUBSUB', 'NUMSUB', channel)));
  return running.filter((_, i) => String(counts[i]) !== `${channel},0`);
}

test('ioredis resubscribes on another node', async () => {
  const cluster = await aCluster();
  const client = ioredisCluster(cluster);
  const heard: string[] = [];
  client.on('message', (_, text) => heard.push(text));
  await client.subscribe('news');
  const [node] = await listenersOf(cluster, 'news');

  node?.kill();
  await cluster.settle();
  const [other] = cluster.nodes.filter(({ isRunning }) => isRunning);
  await other?.command('PUBLISH', 'news', 'early');
  await until(async () => (await listenersOf(cluster, 'news')).length > 0);
  await other?.command('PUBLISH', 'news', 'late');
  await until(() => heard.includes('late'));
});

test('node-redis resubscribes only when the same node restarts', async () => {
  const cluster = await aCluster();
  const client = await nodeRedisCluster(cluster);
  const heard: string[] = [];
  await client.subscribe('news', (text) => heard.push(text));
  const [node] = await listenersOf(cluster, 'news');

  node?.kill();
  await cluster.settle();
  expect(await listenersOf(cluster, 'news')).toEqual([]);
  await node?.restart();
  await cluster.settle();
  await until(async () => (await listenersOf(cluster, 'news')).length > 0);
  await node?.command('PUBLISH', 'news', 'late');
  await until(() => heard.includes('late'));
});
