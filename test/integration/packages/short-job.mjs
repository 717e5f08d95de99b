/** One short use of a package at REDIS_URL, for check-jobs.mjs: `node short-job.mjs bullmq PREFIX [cluster]`. */
import { once } from 'node:events';
import { requirePackage } from './install.mjs';

const [name, prefix, mode] = process.argv.slice(2);
const url = process.env.REDIS_URL;
const { Cluster, Redis } = requirePackage('ioredis');
const redisOptions = { maxRetriesPerRequest: null, enableReadyCheck: false };
const connect = () =>
  mode === 'cluster' ? new Cluster([url], { redisOptions, enableReadyCheck: false }) : new Redis(url, redisOptions);

const JOBS = {
  async bullmq() {
    const { Queue, Worker } = requirePackage('bullmq');
    const options = { connection: connect(), prefix };
    await new Queue('mail', options).add('send', {});
    await once(new Worker('mail', async () => {}, options), 'completed');
  },
  async bull() {
    const queue = new (requirePackage('bull'))('post', { createClient: connect, prefix });
    await queue.add({});
    queue.process(async () => {});
    await once(queue, 'completed');
  },
  async 'bee-queue'() {
    const queue = new (requirePackage('bee-queue'))('news', { redis: { url }, prefix });
    await queue.createJob({}).save();
    queue.process(async () => {});
    await once(queue, 'succeeded');
  },
  async redlock() {
    const redlock = new (requirePackage('redlock'))([connect()], { retryCount: 0 });
    redlock.on('clientError', console.error);
    await (await redlock.lock([`${prefix}:a`, `${prefix}:b`], 60_000)).unlock();
  },
};

await JOBS[name]();
process.exit();
