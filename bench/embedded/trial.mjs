/**
 * `node trial.mjs NAME PACKAGE_DIR` measures one Redis provider from a cold start and prints these times in ms:
 *
 *   first     from loading the modules to the reply to the first SET
 *   further   the same for a second server
 *   clear     deleting all keys
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/launcher.mjs';

const [, , name, packageDir] = process.argv;
const require = createRequire(join(packageDir, 'package.json'));

const PROVIDERS = {
  async sextet() {
    const { startServer } = require(join(PROJECT, 'lib/sextet.cjs'));
    const { Redis } = require('ioredis');
    const server = await startServer();
    const client = new Redis(server.port, server.host);
    return { client, clear: () => server.clear(), close: () => server.close() };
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
    const client = new Redis();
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

const [first, one] = await timed(startAndSet);
const [further, other] = await timed(startAndSet);
await one.clear();
await one.client.set('k', 'v');
const [clear] = await timed(one.clear);
for (const { client, close } of [one, other]) {
  client.disconnect();
  await close();
}
console.log(JSON.stringify({ first, further, clear }));
