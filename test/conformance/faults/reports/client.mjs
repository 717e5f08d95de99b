/** Writes to every shard with node-redis. The argument is the package's directory. client.sh has the protocol. */
import { existsSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const { createCluster } = createRequire(import.meta.url)(process.argv[2]);
const rootNodes = process.env.REDIS_CLUSTER_NODES.split(',').map((address) => ({ url: `redis://${address}` }));
let lastError = 'no reply';

async function connect() {
  const cluster = createCluster({ rootNodes });
  for (const event of ['error', 'node-error']) cluster.on(event, ({ message }) => (lastError = message));
  await cluster.connect();
  return cluster;
}

const write = (cluster) => Promise.all(['a', 'b', 'c'].map((key) => cluster.set(key, '1')));
// node-redis queues a command for as long as it reconnects, so the application needs its own limit.
const succeeds = (call, limitMs) => Promise.race([call.then(Boolean, () => false), sleep(limitMs, false)]);

const cluster = await connect();
await write(cluster);
writeFileSync('ready', '');
for (let deadline = Infinity; performance.now() < deadline; await sleep(100)) {
  if (deadline === Infinity && existsSync('faulted')) deadline = performance.now() + 30_000;
  if ((await succeeds(write(cluster), 1000)) && deadline !== Infinity) {
    console.log('recovered');
    process.exit(0);
  }
}
const error = lastError;
console.log((await succeeds(connect().then(write), 30_000)) ? `stuck: ${error}` : 'a new client fails too');
process.exit(1);
