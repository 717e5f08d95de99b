/** Checks BullMQ, which relies on multi-key scripts. Its workers block in BZPOPMIN. */
import { expect, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { connect, failOver, isCluster, loseWorker, lostQueue, runChecks, workForEver } from './job.mjs';
import { requirePackage } from './install.mjs';

const { FlowProducer, Queue, QueueEvents, Worker } = requirePackage('bullmq');

const MANY = 200;
const WAIT_MS = 30_000;

/** The prefix puts all keys of all queues in one slot. */
const place = () => ({ connection: connect({ maxRetriesPerRequest: null }), prefix: '{bullmq}' });

/** Short intervals for the stalled-job check and for retries after a lost connection. */
const WATCHFUL = { stalledInterval: 200, runRetryDelay: 200 };

function work(queue, run, options = {}) {
  const worker = new Worker(queue, run, { ...place(), ...WATCHFUL, ...options });
  worker.on('error', () => {}); // connection errors; the worker reconnects
  return worker;
}

async function listen(queue) {
  const events = new QueueEvents(queue, place());
  events.on('error', () => {}); // blocked clients get an error when their primary becomes a replica
  await events.waitUntilReady();
  return events;
}

async function anotherWorker() {
  const queue = new Queue('doubles', place());
  const job = await queue.add('double', { n: 21 });
  await loseWorker('doubles');
  expectSame(await job.getState(), 'active', 'state of a job whose worker is gone');
  const events = await listen('doubles');
  work('doubles', async ({ data }) => data.n * 2);
  expectSame(await job.waitUntilFinished(events), 42, 'result');
}

async function inTheirOrder() {
  const queue = new Queue('later', place());
  const jobs = [600, 300, 0].map((delay) => ({ name: `after ${delay}`, data: {}, opts: { delay } }));
  await queue.addBulk(jobs);
  const done = [];
  work('later', async ({ name }) => done.push(name));
  await until(() => done.length === 3, { timeoutMs: WAIT_MS });
  expectSame(done, ['after 0', 'after 300', 'after 600'], 'order');
}

async function repeated() {
  const queue = new Queue('clock', place());
  let ticks = 0;
  work('clock', async () => ++ticks);
  await queue.upsertJobScheduler('tick', { every: 100, limit: 3 });
  await until(async () => ticks === 3 && (await queue.getJobCounts('completed')).completed === 3, {
    timeoutMs: WAIT_MS,
  });
  const { active, delayed, waiting } = await queue.getJobCounts();
  expectSame({ active, delayed, waiting }, { active: 0, delayed: 0, waiting: 0 }, 'remaining jobs');
}

async function again() {
  const queue = new Queue('flaky', place());
  const events = await listen('flaky');
  work('flaky', async ({ attemptsMade, data }) => {
    if (attemptsMade < data.failures) throw new Error('not yet');
    return attemptsMade;
  });
  const options = { attempts: 3, backoff: { type: 'exponential', delay: 20 } };
  const lucky = await queue.add('lucky', { failures: 2 }, options);
  const unlucky = await queue.add('unlucky', { failures: 3 }, options);
  expectSame(await lucky.waitUntilFinished(events), 2, 'failed attempts before success');
  const reason = await unlucky.waitUntilFinished(events).catch(({ message }) => message);
  expectSame([reason, await unlucky.getState()], ['not yet', 'failed'], 'one that fails too often');
}

async function flow() {
  const events = await listen('sum');
  work('part', async ({ data }) => data.n);
  work('sum', async (job) => Object.values(await job.getChildrenValues()).reduce((sum, n) => sum + n));
  const children = [1, 2, 3].map((n) => ({ name: 'part', queueName: 'part', data: { n } }));
  const { job } = await new FlowProducer(place()).add({ name: 'sum', queueName: 'sum', children });
  expectSame(await job.waitUntilFinished(events), 6, 'sum of the child results');
}

/** In a cluster, a failover happens between the two batches. No job may be lost or run twice. */
async function eachOnce() {
  const queue = new Queue('many', place());
  const done = [];
  const run = async ({ data }) => done.push(data.n);
  for (let i = 0; i < 2; i++) work('many', run, { concurrency: 8 });
  const jobs = Array.from({ length: MANY }, (_, n) => ({ name: 'one', data: { n } }));
  await queue.addBulk(jobs.slice(MANY / 2));
  if (isCluster) await failOver('{bullmq}');
  await queue.addBulk(jobs.slice(0, MANY / 2));
  await until(async () => (await queue.getJobCounts('completed')).completed === MANY, { timeoutMs: WAIT_MS });
  expectSame(done.length, MANY, 'jobs done');
  expect(new Set(done).size === MANY, 'a job was done twice');
}

if (lostQueue !== undefined) work(lostQueue, workForEver, { lockDuration: 500 });
else
  await runChecks({
    'BullMQ: another worker finishes a job whose worker was killed': anotherWorker,
    'BullMQ: delayed jobs run in order of their due times': inTheirOrder,
    'BullMQ: a repeated job stops at its limit': repeated,
    'BullMQ: a failed job is retried until its attempts are used up': again,
    'BullMQ: a job waits for its children': flow,
    [`BullMQ: two workers run each of ${MANY} jobs exactly once`]: eachOnce,
  });
