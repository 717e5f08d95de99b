/**
 * Small applications, each in wrong and right forms. A right form survives every lost request and lost reply.
 *
 * `run(client, inspect)` calls the application and asserts. `inspect` sends a command that no fault touches. All keys
 * share a hash tag, so the programs also run on a cluster. Clients keep their default settings.
 */
import assert from 'node:assert/strict';
import { until } from '../../support/until.mjs';
import { requirePackage } from '../packages/install.mjs';

export const TAG = '{app}';
const [VISITS, ANN, BOB, DONE, LOCK, JOBS, ACTIVE, PRICE] = 'visits ann bob done lock jobs active price'
  .split(' ')
  .map((name) => `${TAG}:${name}`);

/** The commands that create the state from which every case starts. */
export const SEED = [
  ['MSET', ANN, 100, BOB, 0, PRICE, 5],
  ['RPUSH', JOBS, 'a', 'b'],
];

const TRANSFER = "redis.call('DECRBY', KEYS[1], 10) redis.call('INCRBY', KEYS[2], 10)";
const TRANSFER_ONCE = `if redis.call('SADD', KEYS[3], ARGV[1]) == 1 then ${TRANSFER} end`;
const UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

/** node-redis does not resend a command that it has written, so applications do. */
const retried = (call) => call().catch(call);

const counter = (visit, read) => async (redis, inspect) => {
  await visit(redis);
  assert.equal(Number(await inspect(read, VISITS)), 1);
};

const transfer = (move) => async (redis, inspect) => {
  await move(redis);
  assert.deepEqual(await inspect('MGET', ANN, BOB), ['90', '10']);
};

const lock = (acquire) => async (redis, inspect) => {
  assert.ok(await acquire(redis), 'nobody else wants the lock');
  assert.equal(await inspect('GET', LOCK), 'token');
  await redis.eval(UNLOCK, 1, LOCK, 'token');
  assert.equal(await inspect('EXISTS', LOCK), 0);
};

/** A job that nobody has handled must still be in a list, where a later worker finds it. */
const queue = (handleOne) => async (redis, inspect) => {
  const handled = await handleOne(redis);
  const stored = [...(await inspect('LRANGE', JOBS, 0, -1)), ...(await inspect('LRANGE', ACTIVE, 0, -1))];
  assert.deepEqual(new Set([handled, ...stored]), new Set(['a', 'b']));
};

/** The jobs arrive only after the consumer has blocked. */
const waitingConsumer = (handleOne) => async (redis, inspect) => {
  await inspect('DEL', JOBS);
  const produce = async () => {
    await until(async () => /^blocked_clients:1/m.test(await inspect('INFO', 'clients')));
    await inspect('RPUSH', JOBS, 'a', 'b');
  };
  await Promise.all([queue(handleOne)(redis, inspect), produce()]);
};

const pop = async (redis) => (await redis.blpop(JOBS, 0))[1];

async function moveAndAcknowledge(redis) {
  const job = await redis.blmove(JOBS, ACTIVE, 'LEFT', 'RIGHT', 0);
  await redis.lrem(ACTIVE, 1, job);
  return job;
}

/** The price in the database has changed from 5 to 7. A read that fails counts as a cache miss. */
const cacheAside = (invalidate) => async (redis) => {
  await invalidate(redis);
  const cached = await redis.get(PRICE).catch(() => null);
  if (cached === null) await redis.set(PRICE, '7').catch(() => {});
  assert.equal(cached ?? '7', '7');
};

export const bullmq = (options) => async (connection, inspect) => {
  const { Queue } = requirePackage('bullmq');
  const mail = new Queue('mail', { connection, prefix: TAG, skipMetasUpdate: true }).on('error', () => {});
  await mail.add('welcome', {}, options).finally(() => mail.close());
  assert.equal(await inspect('LLEN', `${TAG}:mail:wait`), 1);
};

const setIfFree = (redis) => redis.set(LOCK, 'token', 'EX', 600, 'NX');
const ownsLock = async (redis) => (await setIfFree(redis)) || (await redis.get(LOCK)) === 'token';
const moveIn = (batch) => batch.decrby(ANN, 10).incrby(BOB, 10).exec();

// For node-redis
const transferInMulti = (redis) => redis.multi().decrBy(ANN, 10).incrBy(BOB, 10).exec();
const transferOnce = (redis) => redis.eval(TRANSFER_ONCE, { keys: [ANN, BOB, DONE], arguments: ['id'] });

const programsOf = (rows) => rows.map(([name, isRight, run]) => ({ name, isRight, run }));

// biome-ignore format: a table
export const IOREDIS = programsOf([
  // name                           right  run
  ['counter, INCR',                 false, counter((redis) => redis.incr(VISITS), 'GET')],
  ['counter, SADD of an ID',        true,  counter((redis) => redis.sadd(VISITS, 'id'), 'SCARD')],
  ['transfer, pipeline',            false, transfer((redis) => moveIn(redis.pipeline()))],
  ['transfer, MULTI',               false, transfer((redis) => moveIn(redis.multi()))],
  ['transfer, script',              false, transfer((redis) => redis.eval(TRANSFER, 2, ANN, BOB))],
  ['transfer, script with an ID',   true,  transfer((redis) => redis.eval(TRANSFER_ONCE, 3, ANN, BOB, DONE, 'id'))],
  ['lock, SET NX',                  false, lock(setIfFree)],
  ['lock, checks its token',        true,  lock(ownsLock)],
  ['queue, BLPOP',                  false, queue(pop)],
  ['queue, BLMOVE',                 true,  queue(moveAndAcknowledge)],
  ['waiting consumer, BLPOP',       false, waitingConsumer(pop)],
  ['waiting consumer, BLMOVE',      true,  waitingConsumer(moveAndAcknowledge)],
  ['cache-aside',                   true,  cacheAside((redis) => redis.del(PRICE))],
  ['BullMQ',                        false, bullmq({})],
  ['BullMQ with jobId',             true,  bullmq({ jobId: 'welcome-ann' })],
]);

// biome-ignore format: a table
export const NODE_REDIS = programsOf([
  ['counter, INCR',                 false, counter((redis) => redis.incr(VISITS), 'GET')],
  ['counter, INCR retried',         false, counter((redis) => retried(() => redis.incr(VISITS)), 'GET')],
  ['transfer, MULTI retried',       false, transfer((redis) => retried(() => transferInMulti(redis)))],
  ['transfer, script with an ID',   true,  transfer((redis) => retried(() => transferOnce(redis)))],
  ['cache-aside, ignores an error', false, cacheAside((redis) => redis.del(PRICE).catch(() => {}))],
  ['cache-aside, DEL retried',      true,  cacheAside((redis) => retried(() => redis.del(PRICE)))],
]);

/** The functions of programs.py. */
export const REDIS_PY = programsOf([
  ['counter_incr', false],
  ['counter_sadd', true],
  ['transfer_pipeline', false],
  ['transfer_multi', false],
  ['queue_blpop', false],
  ['queue_blmove', true],
]);
