/**
 * What ACL LOG keeps of a refusal is little, whatever was refused.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { AclLog } from '../../src/node/acl/acl-log.js';
import { LoneNode } from '../support/lone-node.js';

const MEGABYTE = 1 << 20;

/** Bytes that are still in use. */
function heldBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

test('a long name is gone but for its beginning', () => {
  const denials = new AclLog(new LoneNode().node.config);
  const long = Buffer.alloc(4 * MEGABYTE, 'k');
  const before = heldBytes();
  for (let i = 0; i < 10; i++) {
    const [object, user, client] = ['o', 'u', 'c'].map((start) => `${start}${i}${long.toString('latin1')}`);
    denials.add({ reason: 'key', context: 'toplevel', object: object!, user: user!, client: client!, at: 0 });
  }
  expect(denials.all.map(({ object, user, client }) => [object.length, user.length, client.length])).toEqual(
    Array.from({ length: 10 }, () => [1024, 1024, 1024]),
  );
  expect(heldBytes() - before).toBeLessThan(40 * MEGABYTE); // 120 were refused
});

test('ACL LOG keeps the beginning of a long name', () => {
  const client = new LoneNode().connect();
  client.say('ACL SETUSER default resetkeys');
  client.run('GET', 'k'.repeat(100_000));
  expect(client.say('ACL LOG')).toContain(`\r\n$1024\r\n${'k'.repeat(1024)}\r\n`);
});
