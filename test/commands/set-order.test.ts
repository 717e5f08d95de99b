/** The order of a stored listpack set, as Redis 8.8 and Valkey 9.1 return it. */
import { expect, test } from 'vitest';
import { decode } from '../support/resp.mjs';
import { TestNode } from '../support/test-node.js';

test.each(['redis-8', 'valkey-9'])(
  'SINTERSTORE under %s sorts a result only if it has nothing but integers',
  (profile) => {
    const client = new TestNode(`compat ${profile}`).connect();
    const stored = () => {
      client.cmd('SINTERSTORE d a b');
      return decode(client.runBytes(['SMEMBERS', 'd'])).join(' ');
    };
    client.cmd('SADD a x 3 1 y 2');
    client.cmd('SADD b p q r 1 2 3 y');
    expect(stored()).toBe('3 1 y 2');
    client.cmd('SREM b y');
    expect(stored()).toBe('1 2 3');
  },
);
