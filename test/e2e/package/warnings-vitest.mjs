/** A Vitest suite for fixtures.test.ts, which expects the warnings that the comments name. */
import { readFileSync } from 'node:fs';
import { useCluster } from 'sextet/jest';
import { testWith } from 'sextet/vitest';
import { beforeAll, describe, expect, test } from 'vitest';

/** Defines two tests that are both running when they call `check`. */
function overlap(test, check) {
  const waiting = [];
  for (const name of ['first', 'second'])
    test.concurrent(name, async ({ server }) => {
      await new Promise((resolve) => waiting.push(resolve) === 2 && waiting.map((resume) => resume()));
      await check?.(server);
    });
}

const withStock = testWith({ server: { data: { stock: 9 } } });
const withRest = testWith({ server: { rest: true } });
const withUpstash = testWith({ server: { like: 'upstash' } });
const withPort = testWith({ server: { port: Number(readFileSync('port.txt', 'utf8')) } });

describe.each([1, 2])('concurrent tests have their own keys, round %i', () =>
  overlap(withStock, async (server) => expect(await server.command('DECR', 'stock')).toBe(8)),
);

describe('a fixed port', () => overlap(withPort)); // warns: The option 'port'
describe('REST', () => overlap(withRest)); // warns: The option 'rest'
describe('Upstash', () => overlap(withUpstash)); // warns: The option 'like'

describe('hooks', () => {
  const cluster = useCluster({ primaries: 1 });
  test('writes', () => cluster.command('SET', 'k', 'v'));

  describe('nested', () => {
    beforeAll(() => cluster.command('SET', 'k', 'v')); // warns: outside a test (SET)
    overlap(test); // warns: Run them in sequence
  });
});
