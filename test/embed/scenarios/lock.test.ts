/** Scenario: a worker holds a lock for longer than its TTL. */
import { expect, test } from 'vitest';
import { startTestServer, ioredis } from './helpers.js';

const UNLOCK = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0`;

test('after a lock expires, a compare-and-delete script does not release the lock of the next holder', async () => {
  const server = await startTestServer();
  const [slow, quick] = [ioredis(server), ioredis(server)];
  expect(await slow.set('lock', 'slow', 'PX', 30_000, 'NX')).toBe('OK');
  expect(await quick.set('lock', 'quick', 'PX', 30_000, 'NX')).toBeNull();

  await server.advance(30_000);
  expect(await quick.set('lock', 'quick', 'PX', 30_000, 'NX')).toBe('OK');
  expect(await slow.eval(UNLOCK, 1, 'lock', 'slow')).toBe(0);
  expect(await server.command('GET', 'lock')).toBe('quick');
  expect(await quick.eval(UNLOCK, 1, 'lock', 'quick')).toBe(1);
});
