/**
 * Programs for the search for leaks. Each one connects to a port, registers its cleanup with `atEnd`, and returns the
 * function to repeat, which gets a new ID in each run.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createClientPool } from 'redis';
import { requirePackage } from '../packages/install.mjs';

const host = '127.0.0.1';

function connect({ port, atEnd }) {
  // ioredis fails its own ready check if a SUBSCRIBE overtakes it.
  const client = new Redis(port, host, { enableReadyCheck: false });
  atEnd(() => client.disconnect());
  return client;
}

const socketServer = (adapter) => new (requirePackage('socket.io').Server)({ adapter });

function namespaces(context, { createAdapter }) {
  const [pub, sub] = [connect(context), connect(context)];
  const io = socketServer(createAdapter(pub, sub));
  return async (id) => {
    io.of(`/${id}`).adapter.close();
    await sub.ping();
  };
}

async function shardedNamespaces({ port, atEnd, load }, { createShardedAdapter }) {
  const client = load('redis').createCluster({ rootNodes: [{ socket: { host, port } }] });
  await client.connect();
  atEnd(() => client.disconnect());
  const io = socketServer(createShardedAdapter(client, client));
  return async (id) => {
    const { adapter } = io.of(`/${id}`);
    for (const channel of [adapter.channel, adapter.responseChannel])
      while ((await client.sPublish(channel, '{"data":{}}')) === 0) await sleep(1);
    await adapter.close().catch(() => {}); // socket.io does not read the result
  };
}

function rooms(context, { createShardedAdapter }) {
  const [pub, sub] = [connect(context), connect(context)];
  const { adapter } = socketServer(createShardedAdapter(pub, sub)).of('/');
  return async (id) => {
    adapter.addAll('socket', new Set([id]));
    adapter.delAll('socket');
    await sub.ping();
  };
}

const loggedJobs =
  ({ obliterates = false } = {}) =>
  ({ port, atEnd }, Queue) => {
    const queue = new Queue('mail', { redis: { host, port } });
    atEnd(() => queue.close());
    if (!obliterates) queue.process((job) => job.log('sent'));
    return async (jobId) => {
      if (!obliterates) return Promise.all([once(queue, 'completed'), queue.add({}, { removeOnComplete: true })]);
      await (await queue.add({}, { jobId })).log('queued');
      await queue.obliterate();
    };
  };

/** The version before a fix, the one after it, what leaks, and the program. */
export const PAIRS = [
  { before: 'adapter-8.0.1', after: 'adapter-8.2.0', leak: 'Subscriptions', start: namespaces },
  { before: 'adapter-8.1.0', after: 'adapter-8.2.0', leak: 'Event listeners (error)', start: namespaces },
  { before: 'adapter-8.2.0', after: 'adapter-8.2.1', leak: 'Subscriptions', start: shardedNamespaces, isCluster: true },
  { before: 'adapter-8.2.1', after: 'adapter-8.3.0', leak: 'Event listeners (smessageBuffer)', start: rooms },
  { before: 'bull-3.9.1', after: 'bull-3.10.0', leak: '(bull:mail:*:logs)', start: loggedJobs() },
  { before: 'bull-3.22.6', after: 'bull-3.22.7', leak: '(bull:mail:*:logs)', start: loggedJobs({ obliterates: true }) },
];

function bullmq(port, removeOnComplete) {
  const { Queue, Worker } = requirePackage('bullmq');
  const options = { connection: { host, port } };
  const [queue, worker] = [new Queue('mail', options), new Worker('mail', (job) => job.log('sent'), options)];
  return {
    run: () => Promise.all([once(worker, 'completed'), queue.add('send', {}, { removeOnComplete })]),
    close: () => Promise.all([queue.close(), worker.close()]),
  };
}

export const CORRECT = {
  'BullMQ keeps the last ten jobs'({ port, atEnd }) {
    const { run, close } = bullmq(port, 10);
    atEnd(close);
    return run;
  },
  'BullMQ starts a worker for each job':
    ({ port }) =>
    () => {
      const { run, close } = bullmq(port, true);
      return run().finally(close);
    },
  'Bull removes completed jobs': (context) => loggedJobs()(context, requirePackage('bull')),
  'Bee-Queue removes completed jobs'({ port, atEnd }) {
    const queue = new (requirePackage('bee-queue'))('mail', { redis: { host, port }, removeOnSuccess: true });
    atEnd(() => queue.close());
    queue.process(async () => {});
    return () => Promise.all([once(queue, 'succeeded'), queue.createJob({}).save()]);
  },
  'Redlock locks and unlocks'(context) {
    const redlock = new (requirePackage('redlock'))([connect(context)]);
    return async (id) => (await redlock.lock(`lock:${id}`, 60_000)).unlock();
  },
  'rate-limiter-flexible counts new users'(context) {
    const { RateLimiterRedis } = requirePackage('rate-limiter-flexible');
    const limiter = new RateLimiterRedis({ storeClient: connect(context), points: 5, duration: 600 });
    return (id) => limiter.consume(id);
  },
  async 'a pool of node-redis grows to its limit'({ port, atEnd }) {
    const pool = await createClientPool({ socket: { host, port } }, { maximum: 10, cleanupDelay: 60_000 }).connect();
    atEnd(() => pool.destroy());
    let load = 0;
    return (id) => Promise.all(Array.from({ length: ++load }, () => pool.get(id)));
  },
  'each request subscribes to a reply channel'(context) {
    const [pub, sub] = [connect(context), connect(context)];
    return async (id) => {
      await sub.subscribe(`reply:${id}`);
      await Promise.all([once(sub, 'message'), pub.publish(`reply:${id}`, 'ok')]);
      await sub.unsubscribe(`reply:${id}`);
    };
  },
};
