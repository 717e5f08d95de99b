/**
 * Runs @upstash/redis, @upstash/ratelimit and @vercel/kv against the REST endpoint of a server and of a cluster:
 * `node test/integration/upstash/run.mjs [--only server]`. The first run installs the versions in package.json.
 */
import { deepStrictEqual as same, ok, rejects } from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { runSuites } from '../../support/suites.mjs';

const DIR = join(PROJECT, 'build/packages/upstash');
const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, name));
fetchPackages(DIR, pins, NPM_CALL);
const require = createRequire(join(DIR, 'package.json'));
const { Redis } = require('@upstash/redis');
const { Ratelimit, MultiRegionRatelimit } = require('@upstash/ratelimit');
const vercel = require('@vercel/kv');
const { startCluster, startServer } = require(join(PROJECT, 'lib/sextet.cjs'));

const OPTIONS = { like: 'upstash' };
/** Windows start at multiples of their length, and none may end during a run. */
const WINDOW = '36500 d';
const ALGORITHMS = {
  fixedWindow: [3, WINDOW],
  slidingWindow: [3, WINDOW],
  tokenBucket: [3, WINDOW, 3],
  cachedFixedWindow: [3, WINDOW],
};

async function checkCommands(redis) {
  same(await redis.flushall(), 'OK');
  for (const value of ['OK', '', 'é😀"\n', 1.5, true, null, { a: [1, null] }]) {
    same(await redis.set('a', value, { ex: 1000 }), 'OK');
    same([await redis.get('a'), await redis.mget('a', 'b')], [value, [value, null]]);
  }
  await redis.hset('hash', { a: 1, b: 'x' });
  same([await redis.hgetall('hash'), await redis.hexpire('hash', 'a', 1000)], [{ a: 1, b: 'x' }, [1]]);
  await redis.zadd('zset', { score: 1.5, member: 'm' });
  same(await redis.zrange('zset', 0, -1, { withScores: true }), ['m', 1.5]);
  await redis.xadd('stream', '1-1', { f: 'v' });
  same(await redis.xrange('stream', '-', '+'), { '1-1': { f: 'v' } });
  await redis.json.set('doc', '$', { n: 1 });
  same([await redis.json.numincrby('doc', '$.n', 2), await redis.json.get('doc')], [[3], { n: 3 }]);
  same(await redis.createScript("return {redis.call('set', KEYS[1], 1), ARGV[1]}").exec(['a'], ['x']), ['OK', 'x']);
  same(await redis.pipeline().incr('a').type('hash').exec(), [2, 'hash']);
  same(await redis.multi().set('a', 5).incr('a').exec(), ['OK', 6]);
  await rejects(redis.incr('hash'), /WRONGTYPE/);
}

/** The tests of @upstash/redis expect these results from the service. The keys are those of `checkCommands`. */
async function checkExtensions(redis) {
  const types = {};
  let cursor = '0';
  do {
    const [next, page] = await redis.scan(cursor, { withType: true, count: 1, match: '[^d]*' });
    for (const { key, type } of page) types[key] = type;
    cursor = next;
  } while (cursor !== '0');
  same(types, { a: 'string', hash: 'hash', stream: 'stream', zset: 'zset' });
  const token = redis.readYourWritesSyncToken;
  same(await redis.copy('a', 'a'), 'NOT_COPIED');
  same(await redis.hexpireat('hash', 'a', Date.now()), [1]);
  same(await redis.hpexpireat('hash', 'a', Date.now() * 1000), [1]);
  ok(token && redis.readYourWritesSyncToken !== token);
}

async function checkAutoPipelining() {
  const redis = Redis.fromEnv({ enableAutoPipelining: true });
  const results = await Promise.allSettled(['x', 'y', 'hash', 'x'].map((key) => redis.incr(key)));
  same(
    results.map(({ value, status }) => value ?? status),
    [1, 1, 'rejected', 2],
  );
  same(redis.pipelineCounter, 1);
}

async function checkSubscription(redis, method, name, event) {
  const seen = [];
  const subscriber = redis[method](name);
  subscriber.on(method, (count) => seen.push(count));
  subscriber.on(event, ({ channel, message }) => seen.push(channel, message));
  await until(() => seen.length === 1);
  await redis.publish('room/1', { text: 'a,b\né' });
  await until(() => seen.length === 3).finally(() => subscriber.unsubscribe());
  same(seen, [1, 'room/1', { text: 'a,b\né' }]);
}

async function outcomes(limiter, count) {
  const results = [];
  while (results.length < count) {
    const { success, pending } = await limiter.limit('user');
    await pending;
    results.push(success);
  }
  return results;
}

/** Each step has a new limiter, so that the answer comes from the server and not from the limiter's cache. */
async function checkLimiter(create) {
  same(await outcomes(create(), 2), [true, true]);
  same((await create().getRemaining('user')).remaining, 1);
  same([await outcomes(create(), 1), await outcomes(create(), 1)], [[true], [false]]);
  await create().resetUsedTokens('user');
  await until(async () => (await create().getRemaining('user')).remaining === 3); // multi-region does not await it
}

/** With a timeout, a limiter allows the requests that the server has not answered. */
function limiterOf(Class, name, options) {
  return new Class({ limiter: Class[name](...ALGORITHMS[name]), timeout: 0, ephemeralCache: new Map(), ...options });
}

async function checkLimiters(checks, redis, prefixOf) {
  await checks.check('the table has every algorithm of the rate limiter', () => {
    const names = Object.getOwnPropertyNames(Ratelimit).filter((name) => typeof Ratelimit[name] === 'function');
    same(names, Object.keys(ALGORITHMS));
  });
  for (const name of Object.keys(ALGORITHMS))
    await checks.check(name, () => checkLimiter(() => limiterOf(Ratelimit, name, { redis, prefix: prefixOf(name) })));
  for (const name of ['fixedWindow', 'slidingWindow'])
    await checks.check(`multi-region ${name}`, async () => {
      const other = await startServer({ rest: true });
      const options = { redis: [redis, new Redis(other.rest)], prefix: prefixOf(`multi-${name}`) };
      await checkLimiter(() => limiterOf(MultiRegionRatelimit, name, options));
    });
  await checks.check('dynamic limits and analytics', async () => {
    const options = { redis, prefix: prefixOf('dynamic'), dynamicLimits: true, analytics: true };
    const limiter = limiterOf(Ratelimit, 'slidingWindow', options);
    await limiter.setDynamicLimit({ limit: 1 });
    same(await outcomes(limiter, 2), [true, false]);
    ok((await redis.keys('*:events:*')).length > 0);
  });
}

async function checkClients(checks, { rest }, prefixOf) {
  Object.assign(process.env, rest.env);
  const redis = Redis.fromEnv();
  for (const responseEncoding of ['base64', false])
    for (const enableAutoPipelining of [false, true]) {
      const options = { responseEncoding, enableAutoPipelining };
      await checks.check(`commands with ${JSON.stringify(options)}`, () => checkCommands(Redis.fromEnv(options)));
    }
  await checks.check('what Upstash has beyond Redis', () => checkExtensions(redis));
  await checks.check('concurrent commands share a request, and fail separately', checkAutoPipelining);
  await checks.check('subscribe', () => checkSubscription(redis, 'subscribe', 'room/1', 'message'));
  await checks.check('psubscribe', () => checkSubscription(redis, 'psubscribe', 'room/?', 'pmessage'));
  await checks.check('a wrong token', () => rejects(new Redis({ ...rest, token: 'x' }).get('a'), /WRONGPASS/));
  await checks.check('@vercel/kv: commands, iterators and the read-only token', async () => {
    const [kv, reader] = [rest.token, rest.readOnlyToken].map((token) => vercel.createClient({ url: rest.url, token }));
    await checkCommands(kv);
    const keys = [];
    for await (const key of kv.scanIterator({ count: 2 })) keys.push(key);
    same(keys.sort(), ['a', 'doc', 'hash', 'stream', 'zset']);
    same([await reader.get('a'), await reader.json.get('doc')], [6, { n: 3 }]);
    await rejects(reader.del('a'), /NOPERM/);
  });
  await checkLimiters(checks, redis, prefixOf);
}

await runSuites('upstash', [], {
  async server(checks) {
    checks.heading('A server');
    await checkClients(checks, await startServer(OPTIONS), (name) => name);
    await checks.check('the rate limiter on the default client of @vercel/kv', () =>
      checkLimiter(() => limiterOf(Ratelimit, 'slidingWindow', { redis: vercel.kv })),
    );
  },
  async cluster(checks) {
    checks.heading('A cluster');
    const cluster = await startCluster({ ...OPTIONS, replicas: 1, password: 'secret', tls: true });
    await checkClients(checks, cluster, (name) => `{${name}}`);
    const redis = Redis.fromEnv();
    await checks.check('without a hash tag, every algorithm but slidingWindow limits', async () => {
      for (const name of Object.keys(ALGORITHMS)) {
        const results = outcomes(limiterOf(Ratelimit, name, { redis, prefix: name }), 4);
        if (name === 'slidingWindow') await rejects(results, /CROSSSLOT.*hash tag/);
        else same(await results, [true, true, true, false]);
      }
    });
    await checks.check('without a hash tag, a reset works or names the remedy', async () => {
      await checkLimiter(() => limiterOf(Ratelimit, 'tokenBucket', { redis, prefix: 'reset' }));
      await rejects(limiterOf(Ratelimit, 'fixedWindow', { redis }).resetUsedTokens('user'), /hash tag/);
    });
    await checks.check('the rate limiter after a failover', async () => {
      await cluster.failover(cluster.replicasOf(cluster.primaryOf('{moved}'))[0]);
      await checkLimiter(() => limiterOf(Ratelimit, 'slidingWindow', { redis, prefix: '{moved}' }));
    });
    await cluster.close();
  },
});
