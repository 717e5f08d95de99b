/** Checks Bee-Queue, which delivers job results through pub/sub. */
import { expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { loseWorker, lostQueue, ports, runChecks, workForEver } from './job.mjs';
import { requirePackage } from './install.mjs';

const BeeQueue = requirePackage('bee-queue');

const WAIT_MS = 30_000;

function open(name) {
  const redis = { host: '127.0.0.1', port: ports[0] };
  return new BeeQueue(name, { redis, activateDelayedJobs: true, stallInterval: 500 });
}

/** A job is stalled if its worker sends no heartbeat between two checks. */
async function anotherWorker() {
  const queue = open('doubles');
  const job = await queue.createJob({ n: 21 }).save();
  await loseWorker('doubles');
  const result = new Promise((resolve) => job.once('succeeded', resolve));
  queue.process(async ({ data }) => data.n * 2);
  queue.checkStalledJobs(200);
  expectSame(await result, 42, 'result');
}

async function inTheirOrder() {
  const queue = open('later');
  const done = [];
  const now = Date.now();
  const jobs = [1000, 500, 0].map((delay) => queue.createJob({ delay }).delayUntil(now + delay));
  await queue.saveAll(jobs);
  queue.process(async ({ data }) => done.push(data.delay));
  await until(() => done.length === 3, { timeoutMs: WAIT_MS });
  expectSame(done, [0, 500, 1000], 'order');
}

async function again() {
  const queue = open('flaky');
  let tries = 0;
  queue.process(async () => {
    if (++tries < 3) throw new Error('not yet');
    return tries;
  });
  const job = queue.createJob({}).retries(2).backoff('exponential', 20);
  const result = new Promise((resolve) => job.once('succeeded', resolve));
  await job.save();
  expectSame(await result, 3, 'tries');
}

if (lostQueue !== undefined) open(lostQueue).process(workForEver);
else
  await runChecks({
    'Bee-Queue: another worker finishes a job whose worker was killed': anotherWorker,
    'Bee-Queue: delayed jobs run in order of their due times': inTheirOrder,
    'Bee-Queue: a failed job is retried': again,
  });
