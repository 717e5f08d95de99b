/** As on Redis 7.0.15, Redis 8.8 and Valkey 9.1. */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

test.each(['BITOP XOR d n n', 'SINTERSTORE d n', 'ZUNIONSTORE d 1 n', 'SORT n STORE d'])(
  'the empty result of %s deletes an expired destination without expiring it',
  (command) => {
    const server = new TestNode('enable-debug-command yes');
    const client = server.connect();
    client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    client.cmd('SET d 1 PX 1');
    server.advance(5);
    client.cmd(command);
    expect(client.cmd('INFO stats')).toContain('expired_keys:0');
    expect(client.cmd('DBSIZE')).toBe(':0\r\n');
  },
);
