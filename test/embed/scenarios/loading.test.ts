/** Scenario: a restarted server is still loading its dataset. */
import { expect, test } from 'vitest';
import { aServer, ioredis, nodeRedis } from './stage.js';

const MINUTE_MS = 60_000;
const KEYS = 100;
/** Loading takes one minute per key, and the server handles clients in between. */
const SLOWLY = { 'key-load-delay': MINUTE_MS * 1000, 'loading-process-events-interval-bytes': 1024 };

test('ioredis waits until loading ends; node-redis rejects with LOADING', async () => {
  const server = await aServer({ config: SLOWLY });
  const patient = ioredis(server, { maxLoadingRetryTime: 1 });
  const hasty = await nodeRedis(server);
  await patient.mset(Object.fromEntries(Array.from({ length: KEYS }, (_, i) => [`k${i}`, 'x'.repeat(i)])));

  const restarted = server.restart();
  await new Promise((lost) => hasty.once('reconnecting', lost));
  const length = patient.strlen('k7');
  await expect(hasty.strLen('k7')).rejects.toThrow('LOADING Redis is loading the dataset in memory');

  await server.advance(KEYS * MINUTE_MS);
  await restarted;
  expect(await length).toBe(7);
  expect(await hasty.strLen('k7')).toBe(7);
});
