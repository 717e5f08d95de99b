/** Starts three primaries of one profile with a proxy in front of them, for the runners in this directory. */
import { startCluster } from '../../support/cluster.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { until } from '../../support/until.mjs';

/** `server` is `ours`, or `real` for the server that the profile follows. */
export async function startProxiedCluster({ profile, server, threads }) {
  const kind = server === 'ours' ? 'ours' : REFERENCE_OF[profile];
  const { nodes } = await startCluster({ kind, profile });
  const proxy = await startProxy(nodes[0].port, ['--enable-cross-slot', '--threads', String(threads)]);
  await until(() => proxy.log().includes('ready to accept connections'));
  return proxy;
}

/** The profiles that a `--profile` option selects. */
export function profilesOf(option) {
  return option === 'all' ? Object.keys(REFERENCE_OF) : option.split(',');
}
