/** Checks Bull, the predecessor of BullMQ. It uses different scripts, and its workers block in BRPOPLPUSH. */
import { expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { loseWorker, lostQueue, ports, runChecks, workForEver } from './job.mjs';
import { requirePackage } from './install.mjs';

const Bull = requirePackage('bull');

const WAIT_MS = 30_000;

function open(name, settings = {}) {
  const queue = new Bull(name, { redis: { host: '127.0.0.1', port: ports[0] }, settings });
  queue.on('error', () => {}); // connection errors
  return queue;
}

async function anotherWorker() {
  const job = await open('doubles').add({ n: 21 });
  await loseWorker('doubles');
  expectSame(await job.getState(), 'active', 'state of a job whose worker is gone');
  open('doubles', { stalledInterval: 200 }).process(async ({ data }) => data.n * 2);
  expectSame(await job.finished(), 42, 'result');
}

async function inTheirOrder() {
  const queue = open('later');
  const done = [];
  await queue.addBulk([600, 300, 0].map((delay) => ({ data: { delay }, opts: { delay } })));
  queue.process(async ({ data }) => done.push(data.delay));
  await until(() => done.length === 3, { timeoutMs: WAIT_MS });
  expectSame(done, [0, 300, 600], 'order');
}

async function repeated() {
  const queue = open('clock');
  let ticks = 0;
  queue.process(async () => ++ticks);
  await queue.add({}, { repeat: { every: 100, limit: 3 } });
  await until(async () => (await queue.getCompletedCount()) === 3, { timeoutMs: WAIT_MS });
  expectSame([ticks, await queue.count()], [3, 0], 'completed and remaining jobs');
}

if (lostQueue !== undefined) open(lostQueue, { lockDuration: 500, stalledInterval: 200 }).process(workForEver);
else
  await runChecks({
    'Bull: another worker finishes a job whose worker was killed': anotherWorker,
    'Bull: delayed jobs run in order of their due times': inTheirOrder,
    'Bull: a repeated job stops at its limit': repeated,
  });
