/** The people and things of the stories. Each leaves when its test is over. */
import { Cluster as ClusterClient, type ClusterOptions as ClientOptions, Redis, type RedisOptions } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { onTestFinished } from 'vitest';
import { startCluster, startServer } from '../../../src/embed/start.js';
import type { Cluster, ClusterNode, ClusterOptions, Server, ServerOptions } from '../../../src/embed/public.js';

/** Else a client gives up after 1.6 seconds without a primary: those are real, and a machine may be busy. */
const PATIENT: ClientOptions = { maxRedirections: 1000, retryDelayOnFailover: 50 };

const SHORT_OF_PATIENCE: ClusterOptions = { replicas: 1, config: { 'cluster-node-timeout': 2000 } };

export async function aServer(options?: ServerOptions): Promise<Server> {
  const server = await startServer(options);
  onTestFinished(() => server.close());
  return server;
}

/** Without options it has three primaries with a replica each, and a failover takes few steps. */
export async function aCluster(options: ClusterOptions = SHORT_OF_PATIENCE): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export function ioredis(server: Server, options: RedisOptions = {}): Redis {
  const client = new Redis(server.port, options);
  client.on('error', () => {}); // the connection is lost: it connects again
  onTestFinished(() => client.disconnect());
  return client;
}

export function ioredisCluster(cluster: Cluster, options: ClientOptions = {}): ClusterClient {
  const client = new ClusterClient([...cluster.addresses], { ...PATIENT, ...options });
  client.on('error', () => {}); // no node is reachable just now: it tries again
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
  const client = createCluster({ rootNodes: [...rootNodes] });
  client.on('error', () => {});
  await client.connect();
  onTestFinished(() => client.destroy());
  return client;
}

export function anotherPrimary({ nodes }: Cluster, than: ClusterNode): ClusterNode {
  const other = nodes.find((node) => node.role === 'primary' && node !== than);
  if (other === undefined) throw new Error('there is one primary only');
  return other;
}
