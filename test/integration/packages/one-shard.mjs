/** A real cluster of one node, which clients without cluster support can use. */
import { callOnce } from '../../support/client.mjs';
import { SLOTS } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

export async function startOneShard(kind, config = {}, [first, last] = [0, SLOTS - 1]) {
  const cluster = { 'cluster-enabled': 'yes', 'cluster-require-full-coverage': 'no' };
  const server = await startServer({ kind, config: { ...cluster, ...config } });
  await callOnce(server.port, 'CLUSTER', 'ADDSLOTSRANGE', first, last);
  await until(async () => String(await callOnce(server.port, 'CLUSTER', 'INFO')).includes('cluster_state:ok'));
  return server;
}
