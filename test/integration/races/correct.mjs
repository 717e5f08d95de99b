/** Programs without a race, in the form of pairs.mjs. Each runs on a server and on a cluster. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, WatchError } from 'redis';
import { requirePackage } from '../packages/install.mjs';

const UNLOCK = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])";

/** `acquire` resolves with the function that releases the lock. */
function countsUnder(acquire, setUp) {
  return (context) => {
    const clients = [context.connect(), context.connect()];
    async function increment(redis) {
      const release = await acquire(redis);
      await redis.set('count', Number(await redis.get('count')) + 1);
      await release();
    }
    return async ({ together }) => {
      await setUp?.(clients[0]);
      await together(...clients.map((redis) => () => increment(redis)));
      assert.equal(await context.target.command('GET', 'count'), '2');
    };
  };
}

async function poll(redis) {
  const token = randomUUID();
  while ((await redis.set('lock', token, 'EX', 30, 'NX')) === null) await sleep(5);
  return () => redis.eval(UNLOCK, 1, 'lock', token);
}

async function block(redis) {
  assert.ok(await redis.blpop('token', 30));
  return () => redis.rpush('token', 1);
}

async function redlock(redis) {
  const locks = new (requirePackage('redlock'))([redis], { retryDelay: 5, retryJitter: 5 });
  const lock = await locks.lock('lock', 30_000);
  return () => lock.unlock();
}

async function watchLoop({ target, atEnd }) {
  const { url } = target.nodes === undefined ? target : target.primaryOf('count');
  const clients = await Promise.all([0, 1].map(() => createClient({ url }).connect()));
  for (const client of clients) atEnd(() => client.destroy());
  async function increment(redis) {
    await redis.watch('count');
    const next = Number(await redis.get('count')) + 1;
    try {
      await redis.multi().set('count', next).exec();
    } catch (error) {
      if (!(error instanceof WatchError)) throw error;
      await increment(redis);
    }
  }
  return async ({ together }) => {
    await together(...clients.map((redis) => () => increment(redis)));
    assert.equal(await target.command('GET', 'count'), '2');
  };
}

function limiter({ connect }) {
  const { RateLimiterRedis } = requirePackage('rate-limiter-flexible');
  const limiters = [0, 1, 2].map(() => new RateLimiterRedis({ storeClient: connect(), points: 2, duration: 60 }));
  return async ({ together }) => {
    const results = await together(...limiters.map((each) => () => Promise.allSettled([each.consume('user')])));
    assert.equal(results.flat().filter(({ status }) => status === 'fulfilled').length, 2);
  };
}

/** Each actor is a real Worker, with its blocking connection and timers, and runs until both jobs are done. */
function workers({ connect, atEnd }) {
  const { Queue, Worker } = requirePackage('bullmq');
  const queue = new Queue('{mail}', { connection: connect() });
  const connections = [0, 1].map(() => connect({ maxRetriesPerRequest: null }));
  atEnd(() => queue.close());
  return async ({ together }) => {
    const sent = [];
    let finish;
    const finished = new Promise((resolve) => (finish = resolve));
    async function work(connection) {
      const worker = new Worker('{mail}', async ({ name }) => sent.push(name) === 2 && finish(), { connection });
      await worker.waitUntilReady();
      await finished;
      await worker.close();
    }
    for (const name of ['a', 'b']) await queue.add(name, {});
    await together(...connections.map((connection) => () => work(connection)));
    assert.deepEqual(sent.sort(), ['a', 'b']);
    assert.equal(await queue.getCompletedCount(), 2);
  };
}

function backgroundWorker({ connect, atEnd }) {
  const { Queue, QueueEvents, Worker } = requirePackage('bullmq');
  const queues = [0, 1].map(() => new Queue('{sums}', { connection: connect() }));
  const connection = connect({ maxRetriesPerRequest: null });
  for (const queue of queues) atEnd(() => queue.close());
  return async ({ together }) => {
    const worker = new Worker('{sums}', async ({ data }) => data.n + 1, { connection });
    const events = new QueueEvents('{sums}', { connection, lastEventId: '0' });
    const ask = (queue, n) => async () => (await queue.add('next', { n })).waitUntilFinished(events);
    try {
      await Promise.all([worker.waitUntilReady(), events.waitUntilReady()]);
      assert.deepEqual(await together(...queues.map(ask)), [1, 2]);
    } finally {
      await Promise.all([worker.close(), events.close()]);
    }
  };
}

export const CORRECT = [
  { name: 'a polling lock', start: countsUnder(poll) },
  { name: 'a blocking lock', start: countsUnder(block, (redis) => redis.rpush('token', 1)) },
  { name: 'redlock', start: countsUnder(redlock) },
  { name: 'a WATCH loop of node-redis', start: watchLoop },
  { name: 'rate-limiter-flexible', start: limiter },
  { name: 'BullMQ workers', start: workers },
  { name: 'a BullMQ worker that is not an actor', start: backgroundWorker, options: { depth: 1 } },
  { name: "redis-py's Lock", start: 'counts_under_lock', needs: 'redis==7.4.1' },
  { name: 'stream workers of redis-py', start: 'stream_workers', needs: 'redis==7.4.1', options: { depth: 1 } },
  {
    name: 'RQ workers',
    start: 'rq_workers',
    needs: 'rq==1.16.2 redis==4.6.0 click==8.1.7',
    options: { depth: 1 },
    lacksCluster: true,
  },
];
