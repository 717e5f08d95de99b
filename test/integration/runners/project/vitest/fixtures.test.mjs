import { createRequire } from 'node:module';
import Redis, { Cluster } from 'ioredis';
import { testWith } from 'sextet/vitest';
import { afterEach, expect, vi } from 'vitest';

const actual = createRequire(import.meta.url)('ioredis');
const test = testWith({ server: { clock: () => Date.now(), data: { stock: 9 } } });

afterEach(() => vi.useRealTimers());

for (const round of [1, 2])
  test(`the fixture follows fake timers that come and go, round ${round}`, async ({ server }) => {
    vi.useFakeTimers({ now: 0 });
    expect(await server.command('EXPIRE', 'stock', 60)).toBe(1);
    vi.advanceTimersByTime(60_000);
    expect(await server.command('GET', 'stock')).toBeNull();
  });

test('the alias gives ioredis on an in-process server or cluster', async () => {
  expect(Redis).not.toBe(actual);
  expect(await new Redis({ data: { greeting: 'hello' } }).get('greeting')).toBe('hello');
  expect(await new Cluster(['redis://node.invalid:7000']).set('k', 'v')).toBe('OK');
});

test('the global setup has started a server with the SEXTET command', async () => {
  expect(process.env.REDIS_URL).toMatch(/^redis:\/\/127.0.0.1:1\d{4}$/);
  const client = new actual.Redis(process.env.REDIS_URL);
  expect(await client.call('SEXTET', 'ADVANCE', 1000)).toBe('OK');
  await client.quit();
});
