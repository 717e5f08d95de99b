import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

test.each([
  ['an empty node', []],
  ['an empty node with tracked keys', ['CLIENT TRACKING ON', 'MGET a b c']],
  ['a node whose RSS is below its data', ['SETRANGE k 60000000 x']],
])('the allocator of %s has no negative figures', (_, commands) => {
  const client = new TestNode().connect();
  for (const command of commands) client.cmd(command);
  const stats = client.cmd('MEMORY STATS').matchAll(/allocator-\w+\.bytes\r\n:(\S+)/g);
  const info = client.cmd('INFO memory').matchAll(/allocator_\w+_bytes:(\S+)/g);
  expect([...stats, ...info].map(([, bytes]) => Math.min(0, Number(bytes)))).toEqual([0, 0, 0, 0]);
});
