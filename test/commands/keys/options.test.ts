/**
 * Tests routing and ACL checks for keys that are passed as options, such as STORE, and the statistics of such commands.
 */
import { expect, test } from 'vitest';
import { findKeys, KeyPositions } from '../../../src/commands/keys.js';
import { RequestParser } from '../../../src/resp/reader.js';
import { TestNode } from '../../support/test-node.js';
import { ALL } from '../full-table.js';

function routedBy(line: string, table = ALL): string {
  const parser = new RequestParser(Buffer.from(`${line}\n`), { protoMaxBulkLen: 100 });
  parser.feed(line.length + 1);
  parser.batch();
  const request = parser.reqs[0]!;
  const keys = new KeyPositions();
  const count = findKeys(table.commands[table.find(request)]!, request, keys);
  return Array.from(keys.at.subarray(0, count), (i) => request.text(i)).join(' ');
}

// biome-ignore format: a table
test.each([
  ['SORT a STORE b STORE c',                          'a c'],
  ['SORT_RO a STORE b',                               'a'],
  ['GEORADIUS a 0 0 1 m STORE b STORE c',             'a c'],
  ['GEORADIUSBYMEMBER a m 1 m STOREDIST b STORE c',   'a c'],
  ['XREADGROUP COUNT 1 GROUP streams c STREAMS a >',  'a'],
  ['XREAD STREAMS a b 0 0',                           'a b'],
  ['XREAD STREAMS a b 0 0 0',                         ''],
  ['XREAD what STREAMS a b 0 0',                      ''],
])('findKeys() for %s returns the routing keys "%s"', (line, keys) => expect(routedBy(line)).toBe(keys));

// Without keys, a cluster node replies with the syntax error instead of CROSSSLOT, as the real servers do.
test.each([
  ['redis-7.0', ''],
  ['valkey-9', ''],
  ['redis-8', 'a b'],
])('under %s, XREADGROUP with CLAIM has the routing keys "%s"', (compat, keys) => {
  const { table } = new TestNode(`compat ${compat}`).node;
  expect(routedBy('XREADGROUP GROUP g c CLAIM 10 STREAMS a b > >', table)).toBe(keys);
});

test.each([
  'GEORADIUS own 0 0 1 m STORE own STORE other',
  'GEORADIUS own 0 0 1 m STORE own STORE storedist ASC',
  'XREADGROUP COUNT 1 GROUP streams own STREAMS other >',
])('ACL denies access to the key that the command actually uses when options are ambiguous: %s', (line) => {
  const client = new TestNode().connect();
  client.cmd('ACL SETUSER default resetkeys ~own ~ASC ~STREAMS');
  expect(client.cmd(line)).toMatch(/^-NOPERM/);
});

test('ACL denies access to the stream of XREADGROUP with CLAIM and a group named STREAMS', () => {
  const client = new TestNode('compat redis-8').connect();
  client.cmd('ACL SETUSER default resetkeys ~own ~STREAMS');
  expect(client.cmd('XREADGROUP CLAIM 0 GROUP streams own STREAMS other >')).toMatch(/^-NOPERM/);
});

test('SORT counts a keyspace hit or miss for each key it looks up, and one change for each element it stores', () => {
  const client = new TestNode().connect();
  for (const line of ['RPUSH l 1 2 3', 'SET w1 5', 'SORT l BY w* STORE d']) client.cmd(line);
  expect(client.cmd('INFO')).toMatch(/since_last_save:7\r.*keyspace_hits:2\r\nkeyspace_misses:2\r/s);
});

test('SORT ALPHA also compares the bytes that follow a NUL byte', () => {
  const client = new TestNode().connect();
  client.run('RPUSH', 'l', 'a\0b', 'a\0a', 'B');
  expect(client.cmd('SORT l ALPHA')).toBe('*3\r\n$1\r\nB\r\n$3\r\na\0a\r\n$3\r\na\0b\r\n');
});

test.each(["tonumber('1e400')", '5e-324', 'math.exp(1000)'])('SORT succeeds after a script computes %s', (number) => {
  const client = new TestNode().connect();
  client.cmd('SADD n 10');
  expect(client.run('EVAL', `local x = ${number} return redis.call('SORT_RO', 'n')`, '0')).toBe('*1\r\n$2\r\n10\r\n');
});

test('BITFIELD adds 1 to the dirty counter if all operations fail but the string grows', () => {
  const client = new TestNode().connect();
  for (let i = 0; i < 2; i++) client.cmd('BITFIELD b OVERFLOW FAIL INCRBY u2 0 9 INCRBY u2 0 9');
  expect(client.cmd('INFO persistence')).toContain('since_last_save:1\r');
});
