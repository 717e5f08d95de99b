/** Servers, clusters and clients for the scenarios. Each is closed when its test ends. */
import { Cluster as ClusterClient, type ClusterOptions as ClientOptions, Redis, type RedisOptions } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { onTestFinished } from 'vitest';
import { startCluster, startServer } from '../../../src/package/start.js';
import type { Cluster, ClusterNode, ClusterOptions, Server, ServerOptions } from '../../../src/embed/public.js';

/** By default ioredis gives up after 1.6 real seconds without a primary, which is too short on a busy machine. */
const PERSISTENT_RETRIES: ClientOptions = { maxRedirections: 1000, retryDelayOnFailover: 50 };

const FAST_FAILOVER: ClusterOptions = { replicas: 1, config: { 'cluster-node-timeout': 2000 } };

export async function startTestServer(options?: ServerOptions): Promise<Server> {
  const server = await startServer(options);
  onTestFinished(() => server.close());
  return server;
}

/** Default: three primaries with one replica each, and a short node timeout. */
export async function startTestCluster(options: ClusterOptions = FAST_FAILOVER): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export function ioredis(server: Server, options: RedisOptions = {}): Redis {
  const client = new Redis(server.port, options);
  client.on('error', () => {}); // ioredis reconnects by itself
  onTestFinished(() => client.disconnect());
  return client;
}

export function ioredisCluster(cluster: Cluster, options: ClientOptions = {}): ClusterClient {
  const client = new ClusterClient(cluster.addresses, { ...PERSISTENT_RETRIES, ...options });
  client.on('error', () => {}); // ioredis retries while no node is reachable
  onTestFinished(() => client.disconnect());
  return client;
}

export async function nodeRedis({ url }: Server, socket: object = {}): Promise<ReturnType<typeof createClient>> {
  const client = createClient({ url, socket });
  client.on('error', () => {});
  await client.connect();
  onTestFinished(() => client.destroy());
  return client;
}

export async function nodeRedisCluster({ rootNodes }: Cluster): Promise<ReturnType<typeof createCluster>> {
  const client = createCluster({ rootNodes });
  client.on('error', () => {});
  await client.connect();
  onTestFinished(() => client.destroy());
  return client;
}

export function anotherPrimary({ nodes }: Cluster, than: ClusterNode): ClusterNode {
  const other = nodes.find((node) => node.role === 'primary' && node !== than);
  if (other === undefined) throw new Error('The cluster has only one primary');
  return other;
}

/** Writes about 3 MB. A server with less memory evicts some of it, or refuses the rest. */
export async function fillUp(server: Server): Promise<void> {
  const value = 'x'.repeat(1500);
  for (let i = 0; i < 2000; i++) await server.command('SET', `k${i}`, value).catch(() => 'OOM');
}
