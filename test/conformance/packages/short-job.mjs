/** One short use of a package at REDIS_URL, for check-jobs.mjs: `node short-job.mjs bullmq PREFIX`. */
import { once } from 'node:events';
import { requirePackage } from './install.mjs';

const [name, prefix] = process.argv.slice(2);
const url = process.env.REDIS_URL;
const connect = () => new (requirePackage('ioredis').Redis)(url, { maxRetriesPerRequest: null });

const JOBS = {
  async bullmq() {
    const { Queue, Worker } = requirePackage('bullmq');
    const options = { connection: connect(), prefix };
    await new Queue('mail', options).add('send', {});
    await once(new Worker('mail', async () => {}, options), 'completed');
  },
  async 'bee-queue'() {
    const queue = new (requirePackage('bee-queue'))('mail', { redis: { url }, prefix });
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
