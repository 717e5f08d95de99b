/** Starts three primaries of one profile with a proxy in front of them, for the runners in this directory. */
import { startServer } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { until } from '../../support/until.mjs';

const SLOT_RANGES = [
  [0, 5460],
  [5461, 10_922],
  [10_923, 16_383],
];

/** `server` is `ours`, or `real` for the server that the profile follows. */
export async function startProxiedCluster({ profile, server, threads }) {
  const kind = server === 'ours' ? 'ours' : REFERENCE_OF[profile];
  const config = { 'cluster-enabled': 'yes', ...(server === 'ours' ? { compat: profile } : {}) };
  const nodes = await Promise.all(SLOT_RANGES.map(() => startServer({ kind, config })));
  const clients = await Promise.all(nodes.map((node) => node.connect()));
  for (const [i, client] of clients.entries()) {
    await client.call('CLUSTER', 'ADDSLOTSRANGE', ...SLOT_RANGES[i]);
    await client.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
    for (const { port } of nodes.slice(0, i)) await client.call('CLUSTER', 'MEET', '127.0.0.1', port);
  }
  for (const client of clients) {
    await until(async () => (await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
    client.close();
  }
  const proxy = await startProxy(nodes[0].port, ['--enable-cross-slot', '--threads', String(threads)]);
  await until(() => proxy.log().includes('ready to accept connections'));
  return proxy;
}

/** The profiles that a `--profile` option selects. */
export function profilesOf(option) {
  return option === 'all' ? Object.keys(REFERENCE_OF) : option.split(',');
}
