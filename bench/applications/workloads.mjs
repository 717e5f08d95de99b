/**
 * The workloads of `--parts applications`. Most are one redis-benchmark command, with 50 clients and a million keys.
 *
 * @typedef {object} Workload
 * @property {string} about
 * @property {keyof typeof import('./deployments.mjs').DEPLOYMENTS} on
 * @property {boolean} [isOutsideMean] the result holds only between sextet nodes, which send each other short headers
 * @property {number} requests per round; about a second of work
 * @property {(node: object, requests: number, nodes: object[]) => Promise<{ perSecond: number, tailMs?: number }>} run
 * @property {(node: object) => Promise<unknown>} [prepare] runs once, on an empty node
 * @property {(node: object) => Promise<unknown>} [reset] runs before each round, outside its time
 * @property {(nodes: object[]) => Promise<void>} [drain] waits for the work that the other nodes still have to do
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { fetchForNode, requirePackage } from '../../test/integration/packages/install.mjs';
import { callOnce } from '../../test/support/client.mjs';
import { fill } from '../server/memory.mjs';
import { LIMITER_SCRIPT } from '../lua/scripts.mjs';
import { runBenchmark } from '../server/throughput.mjs';
import { untilPublished, untilReplicated } from './deployments.mjs';

const KEYS = 1_000_000;
const KEY = 'key:__rand_int__';
const TAGGED_KEYS = Array(10).fill('{user}:__rand_int__');
const SHORT_TAGGED_KEYS = Array(10).fill('{t}__rand_int__');
const VALUE = 'v'.repeat(32);

/** Adds a job, takes the oldest one and completes it. About a thousand jobs wait in the queue. */
const JOB_SCRIPT = `
  local id = redis.call('INCR', KEYS[1])
  local job = { id = id, name = ARGV[1], attempts = 0, data = cjson.decode(ARGV[2]) }
  redis.call('HSET', KEYS[2], id, cjson.encode(job))
  if redis.call('LPUSH', KEYS[3], id) < 1000 then return false end
  local oldest = redis.call('RPOP', KEYS[3])
  local taken = cjson.decode(redis.call('HGET', KEYS[2], oldest))
  redis.call('HDEL', KEYS[2], oldest)
  redis.call('XADD', KEYS[4], 'MAXLEN', '~', 1000, '*', 'event', 'completed', 'id', oldest)
  return { taken.id, taken.name }`;
const JOB_KEYS = ['id', 'jobs', 'waiting', 'events'].map((name) => `{queue}:${name}`);
const JOB_DATA = JSON.stringify({ to: 'user@example.com', template: 'welcome', tags: ['new', 'trial'], priority: 3 });

const atDepth =
  (depth, ...words) =>
  (node, requests) =>
    runBenchmark(node, requests, ['-P', depth, ...words]);

const publish = atDepth(16, 'PUBLISH', 'news', VALUE);

/** Creates the keys or members that redis-benchmark's `__rand_int__` selects from. */
const filledWith = (requestOf) => (node) =>
  fill(node.port, KEYS, (i) => `${requestOf(String(i).padStart(12, '0'))}\r\n`);
const strings = filledWith((n) => `SET key:${n} ${VALUE}`);
const taggedStrings = filledWith((n) => `SET {user}:${n} ${VALUE}`);
const setShortTagged = atDepth(16, 'MSET', ...SHORT_TAGGED_KEYS.flatMap((key) => [key, VALUE]));

/** A million random writes create 63% of a million keys. */
async function fillPartly(node) {
  await callOnce(node.port, 'FLUSHALL', 'SYNC');
  await setShortTagged(node, KEYS / 10);
}

function script(source, keys, args) {
  const sha = createHash('sha1').update(source).digest('hex');
  return {
    prepare: (node) => callOnce(node.port, 'SCRIPT', 'LOAD', source),
    run: atDepth(16, 'EVALSHA', sha, keys.length, ...keys, ...args),
  };
}

/** Fifty consumers outnumber ten producers, so most BLPOPs block. The latency is that of the producers. */
async function consume(node, requests) {
  const [consumers, producers] = await Promise.all([
    runBenchmark(node, requests, ['BLPOP', 'tasks', 0]),
    runBenchmark(node, requests, ['-c', 10, 'RPUSH', 'tasks', VALUE]),
  ]);
  return { perSecond: consumers.perSecond, tailMs: producers.tailMs };
}

/** Publishes to one subscriber on each node. The time ends when each of them has every message. */
async function deliver(node, requests, nodes) {
  const message = `*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$${VALUE.length}\r\n${VALUE}\r\n`;
  const subscribers = nodes.map(({ port }) => connect(port, '127.0.0.1'));
  try {
    for (const subscriber of subscribers) {
      subscriber.write('SUBSCRIBE news\r\n');
      await once(subscriber, 'data');
    }
    const startedAt = performance.now();
    const [{ tailMs }, ...endedAt] = await Promise.all([
      publish(node, requests),
      ...subscribers.map((subscriber) => timeOfReceiving(subscriber, requests * message.length)),
    ]);
    return { perSecond: (requests * 1000) / (Math.max(...endedAt) - startedAt), tailMs };
  } finally {
    for (const subscriber of subscribers) subscriber.destroy();
  }
}

/** Only counts the bytes, because parsing them would take CPU time from the servers. */
function timeOfReceiving(socket, bytes) {
  return new Promise((resolve, reject) => {
    let missing = bytes;
    socket.on('data', ({ length }) => {
      missing -= length;
      if (missing <= 0) resolve(performance.now());
    });
    socket.setTimeout(30_000, () => socket.destroy());
    socket.on('error', reject).on('close', () => reject(new Error(`a subscriber misses ${missing} bytes`)));
  });
}

/** Adds jobs in batches while a worker runs them, and counts the completed jobs per second. */
async function runBullJobs(node, jobs) {
  const { Queue, Worker } = requirePackage('bullmq');
  const Redis = requirePackage('ioredis');
  const connection = new Redis({ port: node.port, host: '127.0.0.1', maxRetriesPerRequest: null });
  const queue = new Queue('{mail}', { connection });
  const worker = new Worker('{mail}', async ({ data }) => data.priority, { connection, concurrency: 50 });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const finished = new Promise((resolve, reject) => {
    let completed = 0;
    worker.on('completed', () => ++completed === jobs && resolve());
    worker.on('error', reject).on('failed', (_job, error) => reject(error));
  });
  const job = { name: 'send', data: JSON.parse(JOB_DATA), opts: { removeOnComplete: true } };
  const add = async () => {
    for (let added = 0; added < jobs; added += 100) await queue.addBulk(Array(Math.min(100, jobs - added)).fill(job));
  };
  const startedAt = performance.now();
  try {
    await Promise.all([add(), finished]);
    return { perSecond: (jobs * 1000) / (performance.now() - startedAt) };
  } finally {
    await Promise.all([worker.close(), queue.close()]);
    connection.disconnect();
  }
}

/** @type {Record<string, Workload>} */
export const WORKLOADS = {
  set: { about: 'SET', on: 'node', requests: 800_000, prepare: strings, run: atDepth(16, 'SET', KEY, VALUE) },
  get: { about: 'GET, depth 32', on: 'node', requests: 1_000_000, prepare: strings, run: atDepth(32, 'GET', KEY) },
  session: {
    about: 'SET of 400 bytes with EX',
    on: 'node',
    requests: 500_000,
    run: atDepth(16, 'SET', KEY, 'v'.repeat(400), 'EX', 3600),
  },
  mget: {
    about: 'MGET of ten keys',
    on: 'node',
    requests: 200_000,
    prepare: taggedStrings,
    run: atDepth(16, 'MGET', ...TAGGED_KEYS),
  },
  mset: {
    about: 'MSET of ten keys',
    on: 'node',
    requests: 150_000,
    prepare: taggedStrings,
    run: atDepth(16, 'MSET', ...TAGGED_KEYS.flatMap((key) => [key, VALUE])),
  },
  'mget-partial': {
    about: 'MGET of ten keys, 63% present',
    on: 'node',
    requests: 200_000,
    prepare: fillPartly,
    run: atDepth(16, 'MGET', ...SHORT_TAGGED_KEYS),
  },
  'mset-partial': {
    about: 'MSET of ten keys, 63% present at first',
    on: 'node',
    requests: 100_000,
    reset: fillPartly,
    run: setShortTagged,
  },
  zincrby: {
    about: 'ZINCRBY on a large sorted set',
    on: 'node',
    requests: 200_000,
    prepare: filledWith((n) => `ZADD board ${(n * 7919) % 10_007} player:${n}`),
    run: atDepth(16, 'ZINCRBY', 'board', 7, 'player:__rand_int__'),
  },
  growing: {
    about: 'ZINCRBY into a growing sorted set',
    on: 'node',
    requests: 1_000_000,
    reset: (node) => callOnce(node.port, 'FLUSHALL', 'SYNC'),
    run: atDepth(16, 'ZINCRBY', 'board', 1, 'player:__rand_int__'),
  },
  limiter: {
    about: 'rate-limiter script',
    on: 'node',
    requests: 250_000,
    ...script(LIMITER_SCRIPT, ['limit:__rand_int__'], [100, 60_000]),
  },
  jobs: {
    about: 'job-queue script',
    on: 'node',
    requests: 60_000,
    ...script(JOB_SCRIPT, JOB_KEYS, ['send', JOB_DATA]),
  },
  blpop: { about: 'BLPOP consumers, depth 1', on: 'node', requests: 50_000, run: consume },
  bullmq: { about: 'BullMQ jobs', on: 'node', requests: 6000, prepare: async () => fetchForNode(), run: runBullJobs },
  evict: {
    about: 'SET into a full LRU cache',
    on: 'cache',
    requests: 400_000,
    run: atDepth(16, 'SET', KEY, 'v'.repeat(200)),
  },
  replica: {
    about: 'SET with a replica',
    on: 'replicated',
    requests: 500_000,
    run: atDepth(16, 'SET', KEY, VALUE),
    drain: untilReplicated,
  },
  large: {
    about: 'SET of 50 KB with a replica, depth 1',
    on: 'replicated',
    requests: 12_000,
    run: atDepth(1, '-r', 1000, '-d', 50_000, '-t', 'set'),
    drain: untilReplicated,
  },
  publish: {
    about: 'PUBLISH in a cluster of three',
    on: 'three',
    isOutsideMean: true,
    requests: 300_000,
    run: publish,
    drain: untilPublished,
  },
  deliver: {
    about: 'PUBLISH, delivered on three nodes',
    on: 'three',
    isOutsideMean: true,
    requests: 200_000,
    run: deliver,
    drain: untilPublished,
  },
};
