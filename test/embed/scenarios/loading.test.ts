/** Scenario: a restarted server is still loading its dataset. */
import { expect, test } from 'vitest';
import { startTestServer, ioredis, nodeRedis } from './helpers.js';

const MINUTE_MS = 60_000;
const KEYS = 100;
/** With this config, loading takes one minute per key, and the server replies to clients while it loads. */
const SLOW_LOADING = { 'key-load-delay': MINUTE_MS * 1000, 'loading-process-events-interval-bytes': 1024 };

test('while the server loads its dataset, ioredis waits and node-redis rejects commands with LOADING', async () => {
  const server = await startTestServer({ config: SLOW_LOADING });
  const retrying = ioredis(server, { maxLoadingRetryTime: 1 });
  const failFast = await nodeRedis(server);
  await retrying.mset(Object.fromEntries(Array.from({ length: KEYS }, (_, i) => [`k${i}`, 'x'.repeat(i)])));

  const restarted = server.restart();
  await new Promise((lost) => failFast.once('reconnecting', lost));
  const length = retrying.strlen('k7');
  await expect(failFast.strLen('k7')).rejects.toThrow('LOADING Redis is loading the dataset in memory');

  await server.advance(KEYS * MINUTE_MS);
  await restarted;
  expect(await length).toBe(7);
  expect(await failFast.strLen('k7')).toBe(7);
});
