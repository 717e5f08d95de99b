/**
 * `node trial.mjs NAME PACKAGE_DIR` measures one Redis provider from a cold start and prints these times in ms:
 *
 *   first     from loading the modules to the reply to the first SET
 *   further   the same for a second server
 *   clear     deleting all keys
 *   reset     undoing ten changes of 1,000 seeded keys: `restore()` for sextet, FLUSHALL and a pipeline for the others
 *   large     the same with 200,000 seeded keys, only where there is a `restore()`
 */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/launcher.mjs';
import { median } from '../numbers.mjs';

const [, , name, packageDir] = process.argv;
const require = createRequire(join(packageDir, 'package.json'));

const SEEDED_KEYS = 1000;
const MANY_SEEDED_KEYS = 200_000;
const CHANGED_KEYS = 10;
const RESETS = 9;
/** For the providers without sockets, a port only selects a separate set of keys. */
let nextPort = 6379;

const PROVIDERS = {
  async sextet() {
    const { startServer } = require(join(PROJECT, 'lib/sextet.cjs'));
    const { Redis } = require('ioredis');
    const server = await startServer();
    const client = new Redis(server.port, server.host);
    return { client, clear: () => server.clear(), close: () => server.close(), server };
  },
  async 'sextet/ioredis'() {
    const Redis = createRequire(join(PROJECT, 'package.json'))('./lib/ioredis.cjs');
    const client = new Redis(nextPort++);
    return { client, clear: () => client.flushall(), close: () => {} };
  },
  async 'redis-memory-server'() {
    const { RedisMemoryServer } = require('redis-memory-server');
    const { Redis } = require('ioredis');
    const server = new RedisMemoryServer();
    const client = new Redis(await server.getPort(), await server.getHost());
    return { client, clear: () => client.flushall(), close: () => server.stop() };
  },
  async 'ioredis-mock'() {
    const Redis = require('ioredis-mock');
    const client = new Redis(nextPort++);
    return { client, clear: () => client.flushall(), close: () => {} };
  },
};

async function timed(run) {
  const startedAt = performance.now();
  const result = await run();
  return [performance.now() - startedAt, result];
}

async function startAndSet() {
  const provider = await PROVIDERS[name]();
  await provider.client.set('k', 'v');
  return provider;
}

async function reseed({ client }, count) {
  const pipeline = client.pipeline().flushall();
  for (let i = 0; i < count; i++) pipeline.set(`key:${i}`, `value:${i}`);
  await pipeline.exec();
}

async function timeReset(provider, count) {
  await reseed(provider, count);
  await provider.server?.snapshot();
  const times = [];
  for (let i = 0; i < RESETS; i++) {
    for (let k = 0; k < CHANGED_KEYS; k++) await provider.client.set(`key:${k}`, 'changed');
    times.push((await timed(() => provider.server?.restore() ?? reseed(provider, count)))[0]);
    assert.equal(await provider.client.get('key:0'), 'value:0');
  }
  return median(times);
}

const [first, one] = await timed(startAndSet);
if (process.env.FIRST_ONLY) {
  console.log(JSON.stringify({ first }));
  process.exit();
}
const [further, other] = await timed(startAndSet);
await one.clear();
await one.client.set('k', 'v');
const [clear] = await timed(one.clear);
const reset = await timeReset(one, SEEDED_KEYS);
const large = one.server && (await timeReset(one, MANY_SEEDED_KEYS));
for (const { client, close } of [one, other]) {
  client.disconnect();
  await close();
}
console.log(JSON.stringify({ first, further, clear, reset, large }));
