/** What the newer profiles do differently with blocked clients, expired keys and notifications. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

describe('a woken blocking command', () => {
  test.each([
    ['redis-7.0', '$1\r\na\r\n'],
    ['valkey-9', '-OOM'],
    ['redis-8', '-OOM'],
  ])('that needs memory above maxmemory gets in %s the reply %j', (profile, reply) => {
    const server = new TestNode(`compat ${profile}`);
    const [waiter, other] = [server.connect(), server.connect()];
    waiter.cmd('BLMOVE source target LEFT LEFT 0');
    for (const line of ['RPUSH spare a', 'CONFIG SET maxmemory 1', 'RENAME spare source']) other.cmd(line);
    expect(waiter.take().slice(0, reply.length)).toBe(reply);
  });

  test('leaves an expired key that SWAPDB reveals in place', () => {
    const server = new TestNode('compat valkey-9', 'enable-debug-command yes');
    const [waiter, other] = [server.connect(), server.connect()];
    for (const line of ['DEBUG SET-ACTIVE-EXPIRE 0', 'SELECT 1', 'RPUSH k a', 'PEXPIRE k 10']) other.cmd(line);
    waiter.cmd('BLPOP k 0');
    server.advance(20);
    other.cmd('SWAPDB 0 1');
    other.cmd('SELECT 0');
    expect([waiter.take(), other.cmd('DBSIZE')]).toEqual(['', ':1\r\n']);
  });
});

test.each([
  ['yes', ':0\r\n'],
  ['no', ':1\r\n'],
])('with lazyexpire-nested-arbitrary-keys %s, DBSIZE after a SCAN in MULTI is %j', (value, size) => {
  const server = new TestNode(
    'compat redis-8',
    'enable-debug-command yes',
    `lazyexpire-nested-arbitrary-keys ${value}`,
  );
  const client = server.connect();
  for (const line of ['DEBUG SET-ACTIVE-EXPIRE 0', 'SET k v PX 10']) client.cmd(line);
  server.advance(20);
  for (const line of ['MULTI', 'SCAN 0']) client.cmd(line);
  expect([client.cmd('EXEC'), client.cmd('DBSIZE')]).toEqual(['*1\r\n*2\r\n$1\r\n0\r\n*0\r\n', size]);
});

test('in a cluster, SORT accepts only the patterns that stay in the slot of its key', () => {
  const server = new TestNode('compat valkey-9', 'cluster-enabled yes');
  const client = server.connect();
  client.cmd('CLUSTER ADDSLOTSRANGE 0 16383');
  server.advance(5000);
  for (const line of ['RPUSH {a}list 1 2', 'MSET {a}1 9 {a}2 8']) client.cmd(line);
  expect(client.cmd('SORT {a}list BY {a}* GET #')).toBe('*2\r\n$1\r\n2\r\n$1\r\n1\r\n');
  for (const option of ['BY', 'GET']) expect(client.cmd(`SORT {a}list ${option} {b}*`)).toContain('different slots');
});

// The channels and messages are those of Redis 8.8.
describe('subkey notifications', () => {
  function subscribe(flags: string) {
    const server = new TestNode('compat redis-8', `notify-keyspace-events ${flags}`);
    const [subscriber, client] = [server.connect(), server.connect()];
    subscriber.cmd('PSUBSCRIBE *');
    const messages = (): string[] =>
      [...subscriber.take().matchAll(/(__\w+@0__:[^\r]*)\r\n\$\d+\r\n([^\r]*)/g)].map((m) => `${m[1]} ${m[2]}`);
    return { server, client, messages };
  }

  test('have four kinds of channels', () => {
    const { client, messages } = subscribe('STIVh');
    client.cmd('HSET h a 1 bb 2');
    expect(messages()).toEqual([
      '__subkeyspace@0__:h hset|1:a,2:bb',
      '__subkeyevent@0__:hset 1:h|1:a,2:bb',
      '__subkeyspaceitem@0__:h\na hset',
      '__subkeyspaceitem@0__:h\nbb hset',
      '__subkeyspaceevent@0__:hset|h 1:a,2:bb',
    ]);
    expect(client.cmd('CONFIG GET notify-keyspace-events')).toContain('hSTIV');
  });

  test.each([
    ['HDEL h a no a', 'hdel|1:a'],
    ['HINCRBY h a 1', 'hincrby|1:a'],
    ['HEXPIRE h 100 FIELDS 2 a no', 'hexpire|1:a'],
    ['HEXPIRE h 0 FIELDS 2 a no', 'hdel|1:a'],
    ['HGETDEL h FIELDS 2 b no', 'hdel|1:b'],
    ['HSETEX h EX 0 FIELDS 2 a 1 zz 1', 'hset|1:a,2:zz hdel|1:a,2:zz'],
    ['HSETEX h PX 1 FIELDS 1 x 1', 'hset|1:x hexpire|1:x hexpired|1:x'],
  ])('name the fields that %s changes', (line, expected) => {
    const { server, client, messages } = subscribe('Sh');
    client.cmd('HSET h a 1 b 2');
    messages();
    client.cmd(line);
    server.advance(500);
    expect(messages()).toEqual(expected.split(' ').map((message) => `__subkeyspace@0__:h ${message}`));
  });
});
