/** ACL LOG entries stay small, however long the denied names are. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { AclLog } from '../../src/node/acl/acl-log.js';
import { TestNode } from '../support/test-node.js';

const MEGABYTE = 1 << 20;

/** Returns the memory in use after a garbage collection. */
function heldBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

test('an ACL log entry retains only the first 1024 bytes of a long name in memory', () => {
  const denials = new AclLog(new TestNode().node.config);
  const long = Buffer.alloc(4 * MEGABYTE, 'k');
  const before = heldBytes();
  for (let i = 0; i < 10; i++) {
    const [object, user, client] = ['o', 'u', 'c'].map((start) => `${start}${i}${long.toString('latin1')}`);
    denials.add({ reason: 'key', context: 'toplevel', object: object!, user: user!, client: client!, at: 0 });
  }
  expect(denials.all.map(({ object, user, client }) => [object.length, user.length, client.length])).toEqual(
    Array.from({ length: 10 }, () => [1024, 1024, 1024]),
  );
  expect(heldBytes() - before).toBeLessThan(40 * MEGABYTE); // the names total 120 MB
});

test('ACL LOG truncates a long key name to 1024 bytes', () => {
  const client = new TestNode().connect();
  client.cmd('ACL SETUSER default resetkeys');
  client.run('GET', 'k'.repeat(100_000));
  expect(client.cmd('ACL LOG')).toContain(`\r\n$1024\r\n${'k'.repeat(1024)}\r\n`);
});
