import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

test('the arguments of loadmodule are the defaults of their directives', () => {
  const args = 'TIMEOUT 7 NOGC minprefix 3 MAXSEARCHRESULTS -1 ON_TIMEOUT RETURN';
  const client = new TestNode(`loadmodule redisearch.so ${args}`, 'search-timeout 9').connect();
  for (const [name, value] of Object.entries({ TIMEOUT: '9', MINPREFIX: '3', MAXSEARCHRESULTS: 'unlimited' }))
    expect(client.run('FT.CONFIG', 'GET', name)).toContain(`\n${value}\r`);
});
