/** DEBUG: golden replies from Redis, and its effects on a node. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('debug');

function testServer(): TestNode {
  return new TestNode('enable-debug-command yes');
}

test('DEBUG is rejected unless enable-debug-command allows it', () => {
  const reply = new TestNode().connect().cmd('DEBUG DIGEST');
  expect(reply).toMatch(/^-ERR DEBUG command not allowed\. If the enable-debug-command option is set to "local"/);
});

test('DEBUG SLEEP blocks the process', () => {
  const server = testServer();
  const blocked: number[] = [];
  server.node.machine = { block: (ms) => blocked.push(ms), crash: () => {}, cleanUp: () => {}, exit: () => {} };
  const client = server.connect();
  expect(client.cmd('DEBUG SLEEP 0.25')).toBe('+OK\r\n');
  client.cmd('DEBUG SLEEP -1');
  // The real servers also read an exponent, and take a word for 0.
  expect(client.cmd('DEBUG SLEEP 1e3')).toBe('+OK\r\n');
  expect(client.cmd('DEBUG SLEEP x')).toBe('+OK\r\n');
  expect(blocked).toEqual([250, 0, 1_000_000, 0]);
});

test('DEBUG LOG writes a log line', () => {
  const server = testServer();
  server.connect().run('DEBUG', 'LOG', 'hear, hear');
  expect(server.log).toContain('warning: DEBUG LOG: hear, hear');
});

test.each([['PANIC'], ['SEGFAULT'], ['ASSERT']])('DEBUG %s crashes the process', (how) => {
  const server = testServer();
  const ends: string[] = [];
  server.node.machine = { block: () => {}, crash: (what) => ends.push(what), cleanUp: () => {}, exit: () => {} };
  server.connect().cmd(`DEBUG ${how}`);
  expect(ends).toHaveLength(1);
});

test('DEBUG SET-ACTIVE-EXPIRE 0 stops background deletion of expired keys', () => {
  const server = testServer();
  const client = server.connect();
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  client.cmd('SET k v PX 10');
  server.advance(1000);
  expect(client.cmd('DBSIZE')).toBe(':1\r\n');
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 1');
  server.advance(1000);
  expect(client.cmd('DBSIZE')).toBe(':0\r\n');
});

test('DEBUG PAUSE-CRON stops periodic tasks such as active expiry', () => {
  const server = testServer();
  const client = server.connect();
  client.cmd('DEBUG PAUSE-CRON 1');
  client.cmd('SET k v PX 10');
  server.advance(1000);
  expect(client.cmd('DBSIZE')).toBe(':1\r\n');
  client.cmd('DEBUG PAUSE-CRON 0');
  server.advance(1000);
  expect(client.cmd('DBSIZE')).toBe(':0\r\n');
});

describe('DEBUG OBJECT', () => {
  // biome-ignore format: a table
  test.each<[made: string, line: RegExp]>([
    ['SET k v',          /^\+Value at:0x[0-9a-f]+ refcount:1 encoding:embstr serializedlength:2 /],
    ['SET k v',          / lru:\d+ lru_seconds_idle:0\r\n$/],
    ['SET k 1',          / refcount:2147483647 encoding:int serializedlength:2 /],
    ['SET k 10000',      / refcount:1 encoding:int serializedlength:3 /],
    ['SET k -300',       / encoding:int serializedlength:3 /],
    ['SET k 100000',     / encoding:int serializedlength:5 /],
    ['SET k 5000000000', / encoding:int serializedlength:11 /],
    ['ZADD k 1 a',       / encoding:listpack serializedlength:13 /],
  ])('reports the metadata of the value created by %s', (setup, line) => {
    const client = testServer().connect();
    client.cmd(setup);
    expect(client.cmd('DEBUG OBJECT k')).toMatch(line);
  });

  test('reports the same value address before and after INCR', () => {
    const client = testServer().connect();
    client.cmd('SET k 20000');
    const before = client.cmd('DEBUG OBJECT k').split(' ')[1];
    client.cmd('INCR k');
    expect(client.cmd('DEBUG OBJECT k').split(' ')[1]).toBe(before);
  });
});

describe('DEBUG HTSTATS', () => {
  test('reports totals over the hash tables of all slots', () => {
    const client = testServer().connect();
    client.cmd('DEBUG POPULATE 1000');
    client.cmd('EXPIRE key:7 100');
    const text = client.cmd('DEBUG HTSTATS 0');
    const [, dictionary = '', expires = ''] = text.split(/\[[A-Z][a-z]+ HT\]\n/);
    expect(dictionary).toContain(' number of elements: 1000\n');
    expect(expires).toContain(' number of elements: 1\n different slots: 1\n max chain length: 1\n');
    expect(dictionary).toMatch(/ Chain length distribution:\n {3}0: \d+ \(\d+\.\d\d%\)\n/);
  });

  test('DEBUG HTSTATS-KEY reports the hash table of a large collection', () => {
    const client = testServer().connect();
    client.cmd('CONFIG SET zset-max-listpack-entries 0');
    client.cmd('ZADD z 1 a 2 b 3 c');
    expect(client.cmd('DEBUG HTSTATS-KEY z')).toContain(' number of elements: 3\n');
  });
});

test('DEBUG STRINGMATCH-TEST runs to completion', () => {
  expect(testServer().connect().cmd('DEBUG STRINGMATCH-TEST')).toBe('+Apparently Redis did not crash: test passed\r\n');
});

test('DEBUG SET-ALLOW-ACCESS-EXPIRED shows expired keys until it is turned off', () => {
  const server = new TestNode('enable-debug-command yes', 'compat redis-8');
  const client = server.connect();
  for (const command of ['DEBUG SET-ACTIVE-EXPIRE 0', 'DEBUG SET-ALLOW-ACCESS-EXPIRED 1', 'SET k v PX 1'])
    client.cmd(command);
  server.advance(10);
  expect(client.cmd('EXISTS k')).toBe(':1\r\n');
  client.cmd('DEBUG SET-ALLOW-ACCESS-EXPIRED 0');
  expect(client.cmd('EXISTS k')).toBe(':0\r\n');
});

test('DEBUG DICT-RESIZING 0 keeps a hash table from shrinking', () => {
  const client = new TestNode('enable-debug-command yes', 'compat valkey-9').connect();
  const size = (): number => Number(/table size: (\d+)/.exec(client.cmd('DEBUG HTSTATS 0 FULL'))?.[1]);
  client.cmd('DEBUG POPULATE 200 {a}');
  const before = size();
  client.cmd('DEBUG DICT-RESIZING 0');
  for (let i = 2; i < 200; i++) client.cmd(`DEL {a}:${i}`);
  expect(size()).toBe(before);
  client.cmd('DEBUG DICT-RESIZING 1');
  client.cmd('DEL {a}:1');
  expect(size()).toBeLessThan(before);
});
