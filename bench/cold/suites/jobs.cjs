/** A test suite for BullMQ jobs. No test waits for a timer, so that the server's time is not hidden. */
const assert = require('node:assert/strict');
const { describe, test } = require('node:test');
const { FlowProducer, Queue, Worker } = require('bullmq');
const { useRedis } = require('./provider.cjs');

describe('the mail queue', () => {
  const redis = useRedis();

  /** Adds jobs with `fill`, and resolves to the values of the first `count` jobs that emit `event`. */
  async function work({ fill, run, count, event = 'completed', concurrency = 1 }) {
    const connection = redis.client;
    const queue = new Queue('mail', { connection });
    await fill(queue);
    const worker = new Worker('mail', run, { connection, concurrency });
    const values = [];
    await new Promise((resolve, reject) => {
      worker.on('error', reject).on(event, (_job, value) => values.push(value) === count && resolve());
    });
    const counts = await queue.getJobCounts();
    await Promise.all([worker.close(), queue.close()]);
    return { values, counts };
  }

  for (const size of [1, 10, 100]) {
    const jobs = Array.from({ length: size }, (_, n) => ({ name: 'send', data: { n } }));
    const numbers = jobs.map(({ data }) => data.n);
    const run = async ({ data }) => data.n;

    test(`runs ${size} jobs in order`, async () => {
      const { values } = await work({ fill: (queue) => queue.addBulk(jobs), run, count: size });
      assert.deepEqual(values, numbers);
    });

    test(`runs ${size} jobs by priority`, async () => {
      const fill = (queue) => queue.addBulk(jobs.map((job) => ({ ...job, opts: { priority: size - job.data.n } })));
      assert.deepEqual((await work({ fill, run, count: size })).values, numbers.toReversed());
    });

    test(`retries ${size} jobs`, async () => {
      const fill = (queue) => queue.addBulk(jobs.map((job) => ({ ...job, opts: { attempts: 2 } })));
      const flaky = async ({ attemptsMade }) => attemptsMade || Promise.reject(new Error('no mailbox'));
      assert.equal((await work({ fill, run: flaky, count: size, concurrency: 10 })).counts.completed, size);
    });

    test(`keeps ${size} failed jobs`, async () => {
      const fail = () => Promise.reject(new Error('no mailbox'));
      const { counts } = await work({ fill: (queue) => queue.addBulk(jobs), run: fail, count: size, event: 'failed' });
      assert.equal(counts.failed, size);
    });

    test(`runs a parent after its ${size} children`, async () => {
      const flow = new FlowProducer({ connection: redis.client });
      const children = jobs.map((job) => ({ ...job, queueName: 'mail' }));
      const fill = () => flow.add({ name: 'report', queueName: 'mail', data: { n: -1 }, children });
      assert.equal((await work({ fill, run, count: size + 1 })).values.at(-1), -1);
      await flow.close();
    });
  }
});
