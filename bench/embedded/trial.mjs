/**
 * What a test pays for its Redis, in a process where nothing is loaded yet: `node trial.mjs NAME SHELF` prints
 *
 *   first     ms until the first SET is answered, from nothing     further   the same for another one
 *   clear     ms until it is empty again
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/launcher.mjs';

const [, , name, shelf] = process.argv;
const take = createRequire(join(shelf, 'package.json'));

const WORLDS = {
  async sextet() {
    const { startServer } = take(join(PROJECT, 'lib/sextet.cjs'));
    const { Redis } = take('ioredis');
    const server = await startServer();
    const client = new Redis(server.port, server.host);
    return { client, clear: () => server.clear(), close: () => server.close() };
  },
  async 'redis-memory-server'() {
    const { RedisMemoryServer } = take('redis-memory-server');
    const { Redis } = take('ioredis');
    const server = new RedisMemoryServer();
    const client = new Redis(await server.getPort(), await server.getHost());
    return { client, clear: () => client.flushall(), close: () => server.stop() };
  },
  async 'ioredis-mock'() {
    const Redis = take('ioredis-mock');
    const client = new Redis();
    return { client, clear: () => client.flushall(), close: () => {} };
  },
};

async function timed(run) {
  const begunAt = performance.now();
  const result = await run();
  return [performance.now() - begunAt, result];
}

async function begin() {
  const world = await WORLDS[name]();
  await world.client.set('k', 'v');
  return world;
}

const [first, one] = await timed(begin);
const [further, other] = await timed(begin);
await one.clear();
await one.client.set('k', 'v');
const [clear] = await timed(one.clear);
for (const { client, close } of [one, other]) {
  client.disconnect();
  await close();
}
console.log(JSON.stringify({ first, further, clear }));
