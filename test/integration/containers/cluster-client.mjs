/** Writes and reads keys on all primaries: `node cluster-client.mjs ioredis|node-redis HOST PORT`. */
import assert from 'node:assert/strict';

const [library, host, port] = process.argv.slice(2);

async function connect() {
  if (library === 'ioredis') {
    const { Cluster } = await import('ioredis');
    return new Cluster([{ host, port: Number(port) }], { clusterRetryStrategy: () => null, maxRedirections: 2 });
  }
  const { createCluster } = await import('redis');
  const defaults = { socket: { reconnectStrategy: false } };
  const client = createCluster({ rootNodes: [{ url: `redis://${host}:${port}` }], defaults });
  await client.connect();
  return client;
}

const client = await connect();
for (const key of ['a', 'b', 'c']) {
  await client.set(key, library);
  assert.equal(await client.get(key), library);
}
process.exit(0);
