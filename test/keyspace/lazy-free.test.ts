/** Large values of every type are freed incrementally, and each step frees a bounded number of blocks. */
import { describe, expect, test, vi } from 'vitest';
import { CommandRunner } from '../support/command-runner.js';

const MAX_BLOCKS = 2200;
const MANY = 5000;

const numbers = Array.from({ length: MANY }, (_, i) => String(i));

function addEntries(server: CommandRunner): void {
  server.engine.values.limits.streamNodeMaxEntries = 1;
  for (const n of numbers) server.run('XADD', 'big', `${n}-1`, 'field', 'value');
}

// biome-ignore format: a table
const BIG: [string, (server: CommandRunner) => void][] = [
  ['a stream',     addEntries],
  ['a set',        (server) => void server.run('SADD', 'big', 'text', ...numbers)],
  ['a hash',       (server) => void server.run('HSET', 'big', ...numbers.flatMap((n) => [n, n]))],
  ['a sorted set', (server) => void server.run('ZADD', 'big', ...numbers.flatMap((n) => [n, n]))],
  ['a list',       (server) => void server.run('RPUSH', 'big', ...numbers.map((n) => n.repeat(500)))],
];

/** Runs all pending lazy freeing, and returns the largest number of blocks freed in one step. */
function maxBlocksPerSlice({ engine }: CommandRunner): number {
  const free = vi.spyOn(engine.arena, 'free');
  let max = 0;
  for (let more = true; more; free.mockClear()) {
    more = engine.lazyFree.work(() => true);
    max = Math.max(max, free.mock.calls.length);
  }
  free.mockRestore();
  return max;
}

test('a huge expired value is freed synchronously by default', () => {
  const server = new CommandRunner();
  server.run('SET', 'small', 'x');
  const before = server.engine.arena.used;
  addEntries(server);
  server.run('PEXPIRE', 'big', '1');
  server.now += 10;
  expect(server.run('EXISTS', 'big')).toBe(':0\r\n');
  expect(server.engine.arena.used - before).toBeLessThan(1000);
});

test('DEL frees a huge value incrementally without counting it in the lazyfree statistics', () => {
  const server = new CommandRunner();
  server.run('SET', 'small', 'x');
  const { arena, lazyFree } = server.engine;
  const before = arena.used;
  addEntries(server);
  expect(server.run('DEL', 'big')).toBe(':1\r\n');
  expect(arena.used - before).toBeGreaterThan(100_000);
  expect(maxBlocksPerSlice(server)).toBeLessThan(MAX_BLOCKS);
  expect(arena.used - before).toBeLessThan(1000);
  expect([lazyFree.pending, lazyFree.freed]).toEqual([0, 0]);
});

describe.each(BIG)('%s', (_, fill) => {
  const server = new CommandRunner();
  server.run('SET', 'small', 'x');

  test.each<[string, () => void]>([
    ['UNLINK', () => server.run('UNLINK', 'big')],
    ['expiry with lazyfree-lazy-expire', () => server.run('EXISTS', 'big')],
  ])('is freed incrementally when it is deleted by %s', (what, end) => {
    const { engine } = server;
    const before = engine.arena.used;
    engine.lazily.expire = true;
    fill(server);
    if (what !== 'UNLINK') server.run('PEXPIRE', 'big', '10');
    server.now += 20;
    end();
    expect(server.run('EXISTS', 'big')).toBe(':0\r\n');
    expect(engine.lazyFree.pending).toBe(1);
    expect(maxBlocksPerSlice(server)).toBeLessThan(MAX_BLOCKS);
    expect(engine.lazyFree.pending).toBe(0);
    expect(engine.arena.used - before).toBeLessThan(1000);
  });
});
