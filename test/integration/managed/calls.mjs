/** The reported calls of Node.js libraries, and the controls: `node calls.mjs NAME [ARGUMENT]`, with REDIS_URL set. */
import { deepStrictEqual as same } from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { until } from '../../support/until.mjs';

const require = createRequire(join(process.env.PACKAGES_DIR, 'package.json'));
const { REDIS_URL: url, REDIS_HOST: host, REDIS_PORT: port, REDIS_CLUSTER_NODES: nodes } = process.env;
const KEYS = Array.from({ length: 2000 }, (_, i) => `key:${i}`);
const dnsLookup = (address, callback) => callback(null, address);

const ioredis = () => new (require('ioredis'))(url);
const nodeRedis = () => require('redis').createClient({ url }).connect();

/** Production code has `tls: {}`, which `exec` makes sufficient for a service. */
function ioredisCluster(options) {
  const { NODE_EXTRA_CA_CERTS: isTrusted, REDIS_CA_FILE: caFile } = process.env;
  const redisOptions = caFile ? { tls: isTrusted ? {} : { ca: readFileSync(caFile) } } : {};
  return new (require('ioredis').Cluster)([{ host, port }], { redisOptions, ...options });
}

async function roundTrip(client) {
  for (const key of KEYS.slice(0, 30)) await client.set(key, key);
  for (const key of KEYS.slice(0, 30)) same(await client.get(key), key);
}

async function socketIo(kind) {
  const { createAdapter, createShardedAdapter } = require('@socket.io/redis-adapter');
  const create = kind === 'sharded' ? createShardedAdapter : createAdapter;
  const start = async () =>
    new (require('socket.io').Server)({ adapter: create(await nodeRedis(), await nodeRedis()) });
  const [sender, receiver] = [await start(), await start()];
  let received;
  receiver.on('news', (text) => (received = text));
  await until(() => {
    sender.serverSideEmit('news', 'hello');
    return received === 'hello';
  });
}

async function launchDarkly() {
  const errors = [];
  const logger = { error: (text) => errors.push(text), warn() {}, info() {}, debug() {} };
  const factory = require('@launchdarkly/node-server-sdk-redis').RedisFeatureStore({
    client: ioredis(),
    prefix: 'my-',
  });
  const store = factory({ basicConfiguration: { logger } });
  await new Promise((done) => store.init({ features: { flag: { key: 'flag', version: 1 } }, segments: {} }, done));
  same(errors, []);
}

/** A full scan takes fewer than ten calls for each of the handler's two maps. */
async function turboCache() {
  process.env.SKIP_KEYSPACE_CONFIG_CHECK = 'true';
  const client = ioredis();
  await Promise.all(KEYS.map((key) => client.set(key, 1)));
  const { RedisStringsHandler } = require('@trieb.work/nextjs-turbo-redis-cache');
  const handler = new RedisStringsHandler({ database: 0, keyPrefix: 'key:' });
  const scan = handler.client.scan.bind(handler.client);
  let calls = 0;
  handler.client.scan = (cursor, options) => {
    if (++calls > 100) fail(new Error(`SCAN does not end: call ${calls} has the cursor ${cursor}`));
    return scan(cursor, options);
  };
  await Promise.all([handler.sharedTagsMap.waitUntilReady(), handler.revalidatedTagsMap.waitUntilReady()]);
}

/** The cache handler has no release with a fix, but node-redis has. */
async function scanWithNodeRedis5() {
  const client = await require('redis-5').createClient({ url }).connect();
  await Promise.all(KEYS.map((key) => client.set(key, '1')));
  const found = new Set();
  for await (const keys of client.scanIterator({ COUNT: 250 })) for (const key of keys) found.add(key);
  same(found, new Set(KEYS));
}

async function bullmq(name) {
  const { Queue, Worker } = require(name);
  const options = () => ({ prefix: '{bull}', connection: ioredisCluster({ dnsLookup }) });
  const queue = new Queue('mail', options());
  const worker = new Worker('mail', ({ data }) => (data.fails ? Promise.reject(new Error('no')) : 'sent'), options());
  worker.on('error', fail);
  const outcomes = Promise.all([once(worker, 'completed'), once(worker, 'failed')]);
  for (const fails of [false, true]) await queue.add('send', { fails });
  await outcomes;
  same(await queue.getJobCounts('completed', 'failed'), { completed: 1, failed: 1 });
}

async function glide() {
  const client = await require('@valkey/valkey-glide').GlideClusterClient.createClient({
    addresses: [{ host, port: Number(port) }],
    readFrom: 'preferReplica',
    requestTimeout: 20_000,
    advancedConfiguration: { connectionTimeout: 20_000 },
  });
  for (const key of KEYS.slice(0, 30)) await client.set(key, key);
  await until(async () => String(await client.mget(KEYS.slice(28, 30))) === 'key:28,key:29');
}

const CALLS = {
  socketIo,
  launchDarkly,
  turboCache,
  scanWithNodeRedis5,
  bullmq,
  glide,
  mget: async () => same(await ioredis().mget('a', 'b'), [null, null]),
  deleteBatch: async () => (await nodeRedis()).del(['a', 'b']),
  deleteEach: async () => Promise.all(['a', 'b'].map(async (key) => (await nodeRedis()).del(key))),
  keys: async () => same(await ioredis().keys('{model-match}:default:*'), []),
  ioredisCluster: (cure) => roundTrip(ioredisCluster(cure ? { dnsLookup } : {}).on('error', fail)),
  async nodeRedisCluster() {
    const options = { rootNodes: [{ url }], defaults: { socket: { tls: true } } };
    await roundTrip(await require('redis-5').createCluster(options).connect());
  },
  /** Without a second node, this is the only port. */
  async readPort(cure) {
    const client = new (require('iovalkey'))(`redis://${nodes?.split(',').at(-1) ?? `${host}:${port}`}`);
    if (cure) await client.readonly();
    same(await client.get('a'), null);
  },
};

function fail(error) {
  console.error(error.message);
  process.exit(1);
}

process.on('unhandledRejection', fail);
await CALLS[process.argv[2]](process.argv[3]).catch(fail);
process.exit(0);
