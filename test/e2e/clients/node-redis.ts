/** Connects a node-redis cluster client through one seed node. */
import { createCluster } from 'redis';

export type NodeRedis = ReturnType<typeof createCluster>;

export async function connectNodeRedis(port: number | undefined): Promise<NodeRedis> {
  const client = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }] });
  client.on('error', () => {}); // commands reject with the same error
  await client.connect();
  return client;
}
