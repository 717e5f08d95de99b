/** A node:test suite for fixtures.test.ts, which expects the warnings that the comments name. */
import assert from 'node:assert/strict';
import { afterEach, before, describe, test } from 'node:test';
import { inspect } from 'node:util';
import { useServer } from 'sextet/node-test';

describe('a server', () => {
  const server = useServer({ password: 'secret', data: { stock: 9 } });
  before(() => server.command('SADD', 'tags', 'a')); // warns: outside a test (SADD)
  afterEach(() => Promise.all([server.command('GET', 'stock'), server.command('DEL', 'stock')]));

  test('a subtest shares the keys of its parent', async (t) => {
    await server.command('DECR', 'stock');
    await t.test('subtest', async () => assert.equal(await server.command('GET', 'stock'), '8'));
  });
  test('prints like its server', () => assert.match(inspect(server), /^Server { address: '[\d.:]+', isRunning/));

  describe('nested', { concurrency: true }, () => {
    before(() => server.command('EVAL', "redis.call('HSET', 'h', 'f', 1)", 0)); // warns: outside a test (HSET)
    for (const name of ['first', 'second']) test(name, () => server.command('PING')); // warns: Concurrent tests
  });
});
