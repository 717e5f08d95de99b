/** Clients of a cluster whose processes get SIGSTOP and SIGCONT. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../support/cluster.mjs';
import { until } from '../../support/until.mjs';

const NODE_TIMEOUT_MS = 4000;

test.skipIf(process.platform === 'win32')('suspending all nodes fails no command and no blocked client', async () => {
  const { nodes } = await startCluster({ nodeTimeoutMs: NODE_TIMEOUT_MS });
  onTestFinished(() => Promise.all(nodes.map((node) => node.kill())));
  const [first] = nodes;
  const popped = first.connect().tryCall('BLPOP', '{b}list', 0);
  await until(async () => (await first.field('clients', 'blocked_clients')) === '1');
  for (const { server } of nodes) server.process.kill('SIGSTOP');
  const replies = Promise.all([first.client.tryCall('CLUSTER', 'INFO'), first.client.tryCall('RPUSH', '{b}list', 'a')]);
  await sleep(NODE_TIMEOUT_MS * 0.6);
  for (const { server } of nodes) server.process.kill('SIGCONT');
  expect(await replies).toEqual([expect.stringContaining('cluster_state:ok'), 1]);
  expect(await popped).toEqual(['{b}list', 'a']);
  await until(() => first.server.log().includes('This node stalled for'));
});
