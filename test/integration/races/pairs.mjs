/**
 * Published versions before and after a fix. `start` gets a context (see run.mjs) and the package, and returns the
 * function to explore. `fault` and `error` describe the expected failure; the search gets only `options`.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

function countsEachRequest({ address, load, atEnd }, Limiter) {
  const [first, second] = [0, 1].map(() => {
    const db = load('redis-2.8.0').createClient(address);
    atEnd(() => db.end(true));
    const limiter = new Limiter({ id: 'user', db, max: 10 });
    return promisify(limiter.get.bind(limiter));
  });
  return async ({ together }) => {
    await first();
    const [a, b] = await together(first, second);
    assert.notEqual(a.remaining, b.remaining, 'a request was not counted');
  };
}

function clearsEverything({ target, atEnd }, KeyvRedis) {
  const [writer, cleaner] = [new KeyvRedis(target.url), new KeyvRedis(target.url)];
  for (const store of [writer, cleaner]) atEnd(() => store.disconnect());
  return async ({ together }) => {
    await writer.set('home', 'html');
    await together(
      () => writer.set('about', 'html'),
      () => cleaner.clear(),
    );
    await cleaner.clear();
    assert.equal(await target.command('DBSIZE'), 0, 'clear() left a key');
  };
}

function listsOnlyJobs({ address: connection, atEnd }, { Queue }) {
  const [dashboard, producer] = [new Queue('mail', { connection }), new Queue('mail', { connection })];
  for (const queue of [dashboard, producer]) atEnd(() => queue.close());
  return async ({ together }) => {
    const job = await producer.add('welcome', {});
    const [jobs] = await together(
      () => dashboard.getJobs(['waiting']),
      () => job.remove(),
    );
    assert.ok(!jobs.includes(undefined), 'a job is undefined');
  };
}

function seesCompletion({ address: connection, atEnd }, { Queue, QueueEvents, Worker }) {
  const [queue, worker] = [new Queue('mail', { connection }), new Worker('mail', null, { connection })];
  atEnd(() => Promise.all([queue.close(), worker.close(), worker.disconnect()]));
  return async ({ together }) => {
    const events = new QueueEvents('mail', { connection, lastEventId: '0' });
    try {
      await events.waitUntilReady();
      const job = await queue.add('welcome', {});
      const active = await worker.getNextJob('token');
      await together(
        () => job.waitUntilFinished(events, 1500),
        () => active.moveToCompleted('sent', 'token', false),
      );
    } finally {
      await events.close();
    }
  };
}

function noticesLostLock({ target, load, atEnd }, { Mutex }) {
  const clients = [0, 1].map(() => new (load('ioredis'))(target.url));
  for (const client of clients) atEnd(() => client.disconnect());
  return async ({ together }) => {
    let [isWorking, wasTaken, hasNoticed] = [false, false, false];
    async function own() {
      const mutex = new Mutex(clients[0], 'report', { refreshInterval: 50, onLockLost: () => (hasNoticed = true) });
      await mutex.acquire();
      isWorking = true;
      await clients[0].get('figures');
      isWorking = false;
      await sleep(120);
      await mutex.release();
    }
    async function compete() {
      const mutex = new Mutex(clients[1], 'report', { acquireAttemptsLimit: 1 });
      if (!(await mutex.tryAcquire())) return;
      wasTaken = isWorking;
      await mutex.release();
    }
    await together(own, compete);
    assert.ok(hasNoticed || !wasTaken, 'the owner never learned of its loss');
  };
}

function survivesRestart({ connect }, exported) {
  const redis = connect().on('error', () => {});
  const store = new (exported.default ?? exported)({ sendCommand: (...args) => redis.call(...args) });
  store.init({ windowMs: 60_000 });
  return async () => {
    await store.increment('user').catch(() => {});
    await store.increment('user');
  };
}

async function lockExpires({ target, address, loadFile, atEnd }, { Queue }) {
  const { JobLock } = loadFile('lib/plugins/JobLock.js');
  const queue = new Queue({ connection: { ...address } });
  await queue.connect();
  atEnd(() => queue.end());
  const lock = new JobLock(queue, 'send', 'mail', {}, [], {});
  return async ({ together }) => {
    await together(() => lock.beforePerform());
    assert.notEqual(await target.command('TTL', lock.key()), -1, 'no TTL');
  };
}

const pair = (name, versions, fault, error, rest) => ({ name, versions, fault, error, ...rest });
const only = (fault) => ({ faults: [fault] });

/** A row with `needs` is a function of programs.py. */
export const PAIRS = [
  pair('ratelimiter', ['1.0.2', '1.0.3'], 'race', 'not counted', { start: countsEachRequest }),
  pair('keyv-redis', ['2.7.0', '2.8.0'], 'race', 'left a key', { start: clearsEverything }),
  pair('bullmq', ['5.81.0', '5.81.1'], 'race', 'is undefined', { start: listsOnlyJobs }),
  pair('bullmq', ['1.14.0', '1.14.4'], 'late-reply', 'timedout', { start: seesCompletion }),
  pair('redis-semaphore', ['5.3.0', '5.3.1'], 'pause', 'never learned', {
    start: noticesLostLock,
    options: only('pause'),
  }),
  pair('rate-limit-redis', ['3.0.2', '3.1.0'], 'restart', 'NOSCRIPT', {
    start: survivesRestart,
    options: only('restart'),
  }),
  pair('node-resque', ['5.5.4', '5.5.5'], 'crash', 'no TTL', { start: lockExpires, options: only('crash') }),
  pair('rq', ['1.10.1', '1.11.0'], 'race', 'not queued', {
    start: 'queues_child',
    needs: 'redis==4.6.0 click==8.1.7',
    options: { depth: 1 },
  }),
  pair('kombu', ['5.3.2', '5.3.3'], 'race', 'is lost', {
    start: 'keeps_message',
    needs: 'redis==4.6.0 amqp==5.2.0 vine==5.1.0',
  }),
  pair('django-redis', ['4.4.3', '4.4.4'], 'expiry', 'no TTL', {
    start: 'counter_expires',
    needs: 'redis==2.10.6 Django==3.2.25 asgiref==3.8.1 pytz==2024.1',
  }),
  pair('limits', ['1.2.0', '1.2.1'], 'crash', 'no TTL', {
    start: 'window_expires',
    needs: 'redis==2.10.6 six==1.16.0',
    options: only('crash'),
  }),
];
