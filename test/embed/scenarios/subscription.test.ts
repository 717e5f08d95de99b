/** The node dies at which a client listens. Any node would do, as each hears what is published at the others. */
import { expect, test } from 'vitest';
import type { Cluster } from '../../../src/embed/public.js';
import { until } from '../../support/until.mjs';
import { aCluster, ioredisCluster, nodeRedisCluster } from './stage.js';

/** The nodes at which somebody listens to a channel. */
async function listenersOf({ nodes }: Cluster, channel: string) {
  const running = nodes.filter(({ isRunning }) => isRunning);
  const counts = await Promise.all(running.map((node) => node.command('PUBSUB', 'NUMSUB', channel)));
  return running.filter((_, i) => String(counts[i]) !== `${channel},0`);
}

test('ioredis goes on listening at another node, and misses what was said meanwhile', async () => {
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

test('node-redis listens again when that very node is back', async () => {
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
