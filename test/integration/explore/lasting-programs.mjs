/**
 * Programs for the faults that last: `restart`, `silence`, `dead-primary` and `open-slot`. The client's options decide
 * most verdicts, so each row names its client. programs.mjs describes `run`.
 */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { ioredis, ioredisCluster, nodeRedis, nodeRedisCluster } from './clients.mjs';
import { bullmq, TAG } from './programs.mjs';

const PACKAGES = join(PROJECT, 'build/packages/explore');
const [VISITS, ANN, MISSING] = ['visits', 'ann', 'missing'].map((name) => `${TAG}:${name}`);

export function fetchRateLimiters() {
  const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, name));
  fetchPackages(PACKAGES, pins, `${NPM_CALL} --legacy-peer-deps`);
}

const rateLimit = (version) => async (redis) => {
  const Store = createRequire(join(PACKAGES, 'package.json'))(`rate-limit-redis-${version}`);
  const store = new Store({ sendCommand: (...args) => redis.call(...args) });
  store.init({ windowMs: 600_000 });
  for (const hits of [1, 2]) assert.equal((await store.increment('ann')).totalHits, hits);
};

async function visit(redis, inspect) {
  await redis.set(VISITS, '1');
  assert.equal(await inspect('GET', VISITS), '1');
}

/** Rejects if `run` takes too long, which ends a hang on the real server. */
const limited =
  (ms, run) =>
  (...args) =>
    Promise.race([run(...args), sleep(ms, null, { ref: false }).then(() => Promise.reject(new Error('No reply')))]);

/** Twelve seconds are more than twice the length of the failover. */
async function visitPatiently(redis, inspect) {
  const attempt = limited(1000, () => redis.set(VISITS, '1'));
  const deadline = performance.now() + 12_000;
  for (;;) {
    const [{ status, reason }] = await Promise.allSettled([attempt()]);
    if (status === 'fulfilled') break;
    if (performance.now() > deadline) throw reason;
    await sleep(200);
  }
  assert.equal(await inspect('GET', VISITS), '1');
}

const copy = (keyCount, destination) => async (redis, inspect) => {
  await redis.eval(`redis.call('SET', ${destination}, redis.call('GET', KEYS[1]))`, keyCount, ANN, VISITS);
  assert.equal(await inspect('GET', VISITS), '100');
};

const read = async (redis) => assert.equal(await redis.get(VISITS), null);

async function readBoth(redis) {
  await redis.set(VISITS, '1');
  assert.deepEqual(await redis.mget(VISITS, MISSING), ['1', null]);
}

const withOptions = (connect, options) => (target) => connect(target, options);
const patient = withOptions(ioredisCluster, { maxRedirections: 1000, retryDelayOnMoved: 100 });
const watchful = withOptions(ioredis, { socketTimeout: 1000 });
const impatient = withOptions(ioredis, { maxRetriesPerRequest: 1 });

const programsOf = (rows) =>
  rows.map(([fault, name, isRight, connect, run]) => ({ fault, name: `${fault}: ${name}`, isRight, connect, run }));

// biome-ignore format: a table
export const ON_SERVER = programsOf([
  // fault    name                          right  client     run
  ['restart', 'rate-limit-redis 3.0.2',     false, ioredis,   rateLimit('3.0.2')],
  ['restart', 'rate-limit-redis 3.1.0',     true,  ioredis,   rateLimit('3.1.0')],
  ['restart', 'ioredis with one retry',     false, impatient, read],
  ['restart', 'node-redis',                 false, nodeRedis, visit],
  ['restart', 'node-redis, retried',        true,  nodeRedis, visitPatiently],
  ['restart', 'BullMQ',                     true,  ioredis,   bullmq({})],
  ['silence', 'ioredis',                    false, ioredis,   limited(2000, read)],
  ['silence', 'ioredis with socketTimeout', true,  watchful,  visit],
]);

// biome-ignore format: a table
export const ON_CLUSTER = programsOf([
  ['dead-primary', 'ioredis',                      false, ioredisCluster,   read],
  ['dead-primary', 'ioredis with more retries',    true,  patient,          visit],
  ['dead-primary', 'node-redis 5.9, retried',      false, nodeRedisCluster, visitPatiently],
  ['open-slot',    'BullMQ',                       false, ioredisCluster,   bullmq({})],
  ['open-slot',    'BullMQ with more retries',     true,  patient,          bullmq({})],
  ['open-slot',    'a script, undeclared key',     false, patient,          copy(1, 'ARGV[1]')],
  ['open-slot',    'a script, declared key',       true,  patient,          copy(2, 'KEYS[2]')],
  ['open-slot',    'MGET',                         false, ioredisCluster,   readBoth],
  ['open-slot',    'node-redis, one key',          true,  nodeRedisCluster, visit],
  ['restart',      'ioredis with more retries',    true,  patient,          visit],
  ['restart',      'ioredis',                      false, ioredisCluster,   visit],
]);
