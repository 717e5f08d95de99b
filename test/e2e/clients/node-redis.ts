/** A client of node-redis that has found a cluster by one of its nodes. */
import { createCluster } from 'redis';

export type NodeRedis = ReturnType<typeof createCluster>;

export async function connectNodeRedis(port: number | undefined): Promise<NodeRedis> {
  const client = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }] });
  client.on('error', () => {}); // the commands tell it, too
  await client.connect();
  return client;
}
