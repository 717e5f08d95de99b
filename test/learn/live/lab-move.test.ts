/** The lab's live page changes a cluster with the code of `sextet rebalance`. */
import { expect, onTestFinished, test } from 'vitest';
import { Watch } from '../../../src/learn/live/watch.js';
import { callOnce, Client } from '../../support/client.mjs';
import { anotherPrimary, startTestCluster } from '../../embed/scenarios/helpers.js';

test('a move on the live page keeps the keys of every database', async () => {
  const cluster = await startTestCluster({ compat: 'valkey-9', replicas: 0, config: { 'cluster-databases': 2 } });
  const [from, to] = [cluster.primaryOf('k'), anotherPrimary(cluster, cluster.primaryOf('k'))];
  const inDatabase1 = async ({ port }, ...args) => {
    const client = new Client({ port });
    await client.call('SELECT', 1);
    return client.call(...args).finally(() => client.close());
  };
  await inDatabase1(from, 'SET', 'k', 'v');
  const slot = await callOnce(from.port, 'CLUSTER', 'KEYSLOT', 'k');
  const key = { user: null, password: null, tls: null };
  const watch = await Watch.begin([{ address: { host: from.host, port: from.port }, key }]);
  onTestFinished(() => watch.close());
  await watch
    .listen(() => {})
    .act([{ kind: 'move', from: String(from.port), to: String(to.port), slots: [slot, slot] }]);
  expect(await inDatabase1(to, 'GET', 'k')).toBe('v');
});
