/**
 * BullMQ: nearly all that it does is a script over several keys, and its workers wait in BZPOPMIN.
 */
import { until } from '../../support/until.mjs';
import { expect, expectSame } from '../cluster/checks.mjs';
import { connect, failOver, isCluster, loseWorker, lostQueue, prove, workForEver } from './job.mjs';
import { take } from './shelf.mjs';

const { FlowProducer, Queue, QueueEvents, Worker } = take('bullmq');

const MANY = 200;
const WAIT_MS = 30_000;

/** All keys of all queues lie in one slot. */
const place = () => ({ connection: connect({ maxRetriesPerRequest: null }), prefix: '{bullmq}' });

/** Lost jobs are looked for this often, and new ones this soon when the connection was lost. */
const WATCHFUL = { stalledInterval: 200, runRetryDelay: 200 };

function work(queue, run, options = {}) {
  const worker = new Worker(queue, run, { ...place(), ...WATCHFUL, ...options });
  worker.on('error', () => {}); // of its connection, which comes back
  return worker;
}

async function listen(queue) {
  const events = new QueueEvents(queue, place());
  events.on('error', () => {}); // what waited at a primary is sent away when that becomes a replica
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
  expectSame({ active, delayed, waiting }, { active: 0, delayed: 0, waiting: 0 }, 'what is left');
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
  expectSame(await lucky.waitUntilFinished(events), 2, 'failures before it went well');
  const reason = await unlucky.waitUntilFinished(events).catch(({ message }) => message);
  expectSame([reason, await unlucky.getState()], ['not yet', 'failed'], 'one that fails too often');
}

async function flow() {
  const events = await listen('sum');
  work('part', async ({ data }) => data.n);
  work('sum', async (job) => Object.values(await job.getChildrenValues()).reduce((sum, n) => sum + n));
  const children = [1, 2, 3].map((n) => ({ name: 'part', queueName: 'part', data: { n } }));
  const { job } = await new FlowProducer(place()).add({ name: 'sum', queueName: 'sum', children });
  expectSame(await job.waitUntilFinished(events), 6, 'sum of what the children gave');
}

/** In a cluster a replica takes over between them: nothing may be lost by it, nor be done twice. */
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
  await prove({
    'BullMQ: a job whose worker is killed is done by another': anotherWorker,
    'BullMQ: delayed jobs are done in the order of their times': inTheirOrder,
    'BullMQ: a repeated job is done as often as it should, and no more': repeated,
    'BullMQ: a job that fails is tried again, and rests when it fails too often': again,
    'BullMQ: a job waits for its children': flow,
    [`BullMQ: two workers do each of ${MANY} jobs once`]: eachOnce,
  });
