/**
 * JSON commands on a whole node: what golden replies cannot show, and the differences listed in
 * docs/data-types/MODULES.md.
 */
import { describe, expect, test, vi } from 'vitest';
import { JsonSlots } from '../../../src/modules/json/document/slots.js';
import { JsonGenerator, KEYS } from '../../conformance/modules/json-generator.mjs';
import { TestNetwork } from '../../support/test-network.js';
import { type TestConnection, TestNode } from '../../support/test-node.js';
import { seeds, tries } from '../../support/tries.js';

const CONF = ['save ""', 'loadmodule rejson.so', 'enable-debug-command yes'];
const OK = '+OK\r\n';

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

function withDocument(text: string): { server: TestNode; client: TestConnection } {
  const server = new TestNode(...CONF);
  const client = server.connect();
  expect(client.run('JSON.SET', 'k', '$', text)).toBe(OK);
  return { server, client };
}

describe('writes that RedisJSON gets wrong', () => {
  // biome-ignore format: a table
  test.each([
    ['a filter selects members of an object', '{"a":1,"b":5}', ['JSON.SET', '$[?(@>2)]', '0'], '{"a":1,"b":0}'],
    ['a match inside another is replaced once', '{"a":{"a":1}}', ['JSON.SET', '$..a', '{"a":5}'], '{"a":{"a":5}}'],
    ['nested arrays each get an element', '[[[1]]]', ['JSON.ARRINSERT', '$..*', '0', '0'], '[[0,[0,1]]]'],
    ['nested arrays each lose an element', '[[[1,2],[3]]]', ['JSON.ARRPOP', '$..*'], '[[[1]]]'],
    ['a value that matches twice is deleted once', '[1,2,3]', ['JSON.DEL', '$[0,0]'], '[2,3]'],
    ['a name that starts with another is deleted', '{"a":1,"ab":2}', ['JSON.DEL', '$.*'], '{}'],
    ['a new name is unescaped', '{}', ['JSON.SET', '$["a\\"b"]', '1'], '{"a\\"b":1}'],
    ['JSON.MSET sees its earlier writes', '1', ['JSON.MSET', '$', '{}', 'k', '$.a', '2'], '{"a":2}'],
  ])('%s', (_, before, [name, ...args], after) => {
    const { client } = withDocument(before);
    expect(client.run(name, 'k', ...args)).not.toMatch(/^-/);
    expect(client.run('JSON.GET', 'k')).toBe(bulk(after));
  });

  test.each([
    ['[9007199254740993,1e300]', ['JSON.NUMMULTBY', '$[0,0,1]', '1e10'], 'ERR result is not a number'],
    ['[[1,2],[]]', ['JSON.ARRINSERT', '$[*]', '1', '0'], 'ERR index out of bounds'],
    ['{"a":1}', ['JSON.SET', '$.a', nested(127)], 'ERR recursion limit exceeded'],
    ['{"a":1}', ['JSON.SET', '$.b', nested(127)], 'ERR recursion limit exceeded'],
    ['{"a":1}', ['JSON.MERGE', '$.a', nested(127)], 'ERR recursion limit exceeded'],
    ['{"a":1}', ['JSON.MSET', '$.b', '1', 'k', '$.a', nested(127)], 'ERR recursion limit exceeded'],
    ['[[]]', ['JSON.ARRAPPEND', '$[0]', '1', nested(126)], 'ERR recursion limit exceeded'],
    ['{"a":1}', ['JSON.DEL', Buffer.from([0xff])], "Couldn't parse as UTF-8 string"],
  ])('a failed command leaves %s unchanged (%#)', (before, [name, ...args], error) => {
    const { client } = withDocument(before as string);
    expect(client.run(name, 'k', ...args)).toBe(`-${error}\r\n`);
    expect(client.run('JSON.GET', 'k')).toBe(bulk(before));
  });

  test('a document can grow to 127 levels and still be loaded', () => {
    const { client } = withDocument('[]');
    expect(client.run('JSON.ARRAPPEND', 'k', '.', nested(126))).toBe(':1\r\n');
    expect(client.cmd('DEBUG RELOAD')).toBe(OK);
    expect(client.cmd('JSON.GET k')).toBe(bulk(nested(127)));
  });
});

test('JSON.MGET checks the permissions for every key, also in a script', () => {
  const { client } = withDocument('1');
  client.cmd('JSON.SET secret $ 2');
  client.cmd('ACL SETUSER limited on nopass ~k +@all');
  client.cmd('AUTH limited x');
  expect(client.cmd('JSON.MGET k k .')).toBe(`*2\r\n${bulk('1')}${bulk('1')}`);
  expect(client.cmd('JSON.MGET k secret .')).toMatch(/^-NOPERM/);
  expect(client.run('EVAL', "return redis.call('JSON.MGET', 'k', 'secret', '.')", '0')).toMatch(/^-NOPERM/);
});

test('a missing argument fails inside a transaction without aborting it', () => {
  const { client } = withDocument('1');
  for (const line of ['MULTI', 'JSON.GET', 'JSON.GET k']) client.cmd(line);
  expect(client.cmd('EXEC')).toBe(`*2\r\n-ERR wrong number of arguments for 'json.get' command\r\n${bulk('1')}`);
});

test('a write publishes its event, aborts a watching transaction and invalidates a tracked key', () => {
  const { server, client } = withDocument('{"n":1}');
  const [subscriber, watcher, tracker] = [server.connect(), server.connect(), server.connect()];
  client.cmd('CONFIG SET notify-keyspace-events Kd');
  subscriber.cmd('SUBSCRIBE __keyspace@0__:k');
  for (const line of ['WATCH k', 'MULTI']) watcher.cmd(line);
  for (const line of ['HELLO 3', 'CLIENT TRACKING ON', 'JSON.GET k']) tracker.cmd(line);
  client.cmd('JSON.NUMINCRBY k $.missing 1');
  expect(subscriber.take() + tracker.take()).toBe('');
  client.cmd('JSON.NUMINCRBY k $.n 1');
  expect(subscriber.take()).toContain(bulk('json.numincrby'));
  expect(tracker.take()).toContain('invalidate');
  expect(watcher.cmd('EXEC')).toBe('*-1\r\n');
});

test('commands on one field read a constant number of slots of a large document', () => {
  const members = Array.from({ length: 20_000 }, (_, i) => `"user${i}":{"visits":0,"tags":[]}`);
  const { client } = withDocument(`{${members}}`);
  const reads = vi.spyOn(JsonSlots.prototype, 'high');
  try {
    expect(client.cmd('JSON.NUMINCRBY k .user19998.visits 1')).toBe(bulk('1'));
    expect(client.cmd('JSON.ARRAPPEND k .user10000.tags 1')).toBe(':1\r\n');
    expect(client.cmd('JSON.SET k .user20000 1')).toBe(OK);
    expect(client.cmd('JSON.DEL k .user5')).toBe(':1\r\n');
    expect(client.cmd('JSON.GET k .user10000')).toBe(bulk('{"visits":0,"tags":[1]}'));
    expect(reads.mock.calls.length).toBeGreaterThan(10);
    expect(reads.mock.calls.length).toBeLessThan(5_000);
  } finally {
    reads.mockRestore();
  }
});

test.each(seeds(30, 1))('random commands leak no memory and reach a replica exactly (seed %i)', (seed) => {
  const network = new TestNetwork(2, seed, ...CONF, 'cluster-enabled no', 'repl-diskless-sync-delay 0');
  const [primary, replica] = [network.node(0), network.node(1)];
  const client = primary.connect();
  const generator = new JsonGenerator(seed);
  const run = (count: number): void => {
    for (let i = 0; i < count; i++) client.run(...generator.command().map((arg) => Buffer.from(arg, 'latin1')));
  };
  const { arena } = primary.node.engine;
  for (const line of ['SET text 1', 'DEL text']) client.cmd(line); // allocates the database's directory
  const usedWhenEmpty = arena.used;
  client.cmd('SET text 1');
  run(200);
  expect(replica.run('REPLICAOF', '127.0.0.1', String(primary.port))).toBe(OK);
  network.advance(3_000);
  expect(replica.run('INFO', 'replication')).toContain('master_link_status:up');
  for (let round = 0; round < tries(40, 15); round++) {
    run(200);
    network.advance(100);
    for (const key of KEYS) expect(replica.run('JSON.GET', key)).toBe(primary.run('JSON.GET', key));
  }
  expect(replica.run('INFO', 'stats')).toContain('sync_full:0');
  expect(primary.run('INFO', 'stats')).toContain('sync_full:1');
  client.run('EVAL', "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end", '0');
  expect(arena.used).toBe(usedWhenEmpty);
});

test('JSON.ARRPOP with a JSONPath counts as a write', () => {
  const { client } = withDocument('[1]');
  for (const line of ['WATCH k', 'JSON.ARRPOP k $', 'MULTI']) client.cmd(line);
  expect(client.cmd('EXEC')).toBe('*-1\r\n');
});
