/** The deployments of `--parts applications`. All nodes have cluster mode enabled, and the first owns every slot. */
import { callOnce } from '../../test/support/client.mjs';
import { formCluster } from '../../test/support/cluster.mjs';
import { until } from '../../test/support/until.mjs';

const CLUSTER = { 'cluster-enabled': 'yes', 'repl-diskless-sync-delay': 0 };

// biome-ignore format: a table
export const DEPLOYMENTS = {
  node:       { nodes: 1 },
  cache:      { nodes: 1, config: { maxmemory: '50mb', 'maxmemory-policy': 'allkeys-lru' } },
  replicated: { nodes: 2, hasReplica: true },
  three:      { nodes: 3 },
};

/** Starts a deployment with `start(config)`, and returns its nodes once the cluster is up. */
export async function startDeployment(name, start) {
  const { nodes: count, config, hasReplica } = DEPLOYMENTS[name];
  const nodes = await Promise.all(Array.from({ length: count }, () => start({ ...CLUSTER, ...config })));
  await formCluster(hasReplica ? [nodes] : nodes.map((node) => [node]), { owners: 1 });
  return nodes;
}

/** Waits until the replica has applied every write, so that its work counts for the run that caused it. */
export async function untilReplicated([primary, replica]) {
  const offsetOf = async ({ port }) => /master_repl_offset:(\d+)/.exec(await callOnce(port, 'INFO', 'replication'))[1];
  const offset = Number(await offsetOf(primary));
  await until(async () => Number(await offsetOf(replica)) >= offset, { intervalMs: 2 });
}

/** Waits until the other nodes have received every published message. They arrive in order, so one marker is enough. */
export async function untilPublished([publisher, ...others]) {
  const subscribers = await Promise.all(others.map((node) => node.connect()));
  for (const subscriber of subscribers) await subscriber.call('SUBSCRIBE', 'marker');
  await callOnce(publisher.port, 'PUBLISH', 'marker', 'end');
  for (const subscriber of subscribers) {
    await subscriber.read();
    subscriber.close();
  }
}
