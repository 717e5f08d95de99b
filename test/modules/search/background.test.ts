/** Queries beside the background work of an index: never a part of an answer, and no long step. */
import { expect, test, vi } from 'vitest';
import { pair } from '../../support/replication.js';
import { TestNetwork } from '../../support/test-network.js';
import { type TestHost, TestNode } from '../../support/test-node.js';

const ON = ['loadmodule redisearch.so', 'compat redis-8', 'enable-debug-command yes'];
const COUNT = 2000;
const ALL = `*1\r\n:${COUNT}\r\n`;
const count = (query: string): string => `FT.SEARCH i ${query} LIMIT 0 0 DIALECT 2`;

/** Makes background work slow, and runs one iteration of the event loop for each command. Returns the undoing. */
function slowDown(host: TestHost): () => void {
  const { finishIteration } = host;
  host.clockReadMicros = 600;
  host.finishIteration = () => {
    for (const run of host.iterationCallbacks.splice(0)) run();
  };
  return () => {
    Object.assign(host, { finishIteration, clockReadMicros: 0 });
    host.finishIteration();
  };
}

function start(...conf: string[]) {
  const server = new TestNode(...ON, ...conf);
  const [client, other] = [server.connect(), server.connect()];
  for (let i = 0; i < COUNT; i++) client.cmd(`HSET k${i} t tea g a u cup n ${i}`);
  const search = server.node.engine.moduleInstance('search');
  return { server, client, other, search, create: () => client.cmd('FT.CREATE i SCHEMA t TEXT g TAG') };
}

test('after FT.ALTER, old fields are queried at once, and a query that needs a new field waits', () => {
  const { server, client, other, search, create } = start();
  create();
  const finish = slowDown(server.host);
  client.cmd('FT.ALTER i SCHEMA ADD u TEXT n NUMERIC SORTABLE');
  const sorted = 'FT.SEARCH i @g:{a} SORTBY n DESC NOCONTENT LIMIT 0 1';
  const waiting = [count('cup'), count('@u:cup'), count('@n>=0'), sorted].map((line) => {
    const waiter = server.connect();
    expect(waiter.cmd(line), line).toBe('');
    return waiter;
  });
  for (const query of ['*', '@t:teas', '@g:{a}']) expect(other.cmd(count(query)), query).toBe(ALL);
  other.cmd('MULTI');
  other.cmd(count('@t:tea'));
  expect(other.cmd('EXEC')).toBe(`*1\r\n${ALL}`);
  expect(search.scans.size).toBe(1);
  finish();
  expect(waiting.map((waiter) => waiter.take())).toEqual([ALL, ALL, ALL, `*2\r\n:${COUNT}\r\n$5\r\nk1999\r\n`]);
});

test.each([
  ['SKIPINITIALSCAN SCHEMA t TEXT', 'FT.ALTER i SCHEMA ADD g TAG', '@t:tea'],
  ['FILTER @m=="cup" SCHEMA t TEXT', 'FT.ALTER i SCHEMA ADD u AS m TAG', '@t:tea'],
  ['SCHEMA t TEXT', 'FT.SYNUPDATE i drinks tea chai', '@t:chai'],
])('an index with %s answers completely after %s', (options, change, query) => {
  const { server, client } = start();
  client.cmd(`FT.CREATE i ${options}`);
  const finish = slowDown(server.host);
  client.cmd(change);
  expect(client.cmd(count(query))).toBe('');
  finish();
  expect(client.take()).toBe(ALL);
});

test('a wait ends with an error after search-max-build-wait, a drop or a lost permission', () => {
  const { server, client, other, search, create } = start('search-max-build-wait 50');
  other.cmd('ACL SETUSER u on >p +@all ~*');
  const user = server.connect();
  user.cmd('AUTH u p');
  server.host.clockReadMicros = 600;
  const work = search.work;
  search.work = () => false;
  create();
  expect(client.cmd(count('tea'))).toBe('');
  server.advance(200);
  expect(client.take()).toContain('still being built');
  expect(search.waiting.size).toBe(0);

  server.host.clockReadMicros = 0;
  other.cmd('CONFIG SET search-max-build-wait 9000');
  server.host.clockReadMicros = 600;
  for (const each of [client, user]) expect(each.cmd(count('tea'))).toBe('');
  other.cmd('ACL SETUSER u -ft.search');
  other.cmd('FT.DROPINDEX i');
  search.work = work;
  server.advance(200);
  expect([client.take(), user.take()]).toEqual([
    expect.stringContaining('no such index'),
    "-NOPERM User u has no permissions to run the 'FT.SEARCH' command\r\n",
  ]);
  expect(other.cmd('ACL LOG')).toContain('object\r\n$9\r\nFT.SEARCH');
});

test('a slice of background work creates no error for each waiting query', () => {
  const { server, client, search, create } = start();
  const finish = slowDown(server.host);
  create();
  expect(client.cmd(count('tea'))).toBe('');
  const backlogOf = vi.spyOn(search, 'backlogOf');
  finish();
  expect([client.take(), backlogOf.mock.calls.length]).toEqual([ALL, 0]);
});

test('a query on old fields waits for expired fields, but not for the scan of FT.ALTER', () => {
  const { server, client, other, search, create } = start();
  create();
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  for (const key of ['k0', 'k1', 'k2']) client.cmd(`HPEXPIRE ${key} 5000 FIELDS 1 t`);
  const finish = slowDown(server.host);
  client.cmd('FT.ALTER i SCHEMA ADD u TEXT');
  expect(other.cmd(count('@u:cup'))).toBe('');
  server.host.wallOffsetMs += 6000;
  let reply = client.cmd(count('@t:tea'));
  while (reply === '' && search.scans.size > 0) {
    server.host.finishIteration();
    reply = client.take();
  }
  expect([reply, search.scans.size]).toEqual([`*1\r\n:${COUNT - 3}\r\n`, 1]);
  finish();
});

test('a cursor waits for the new field that its query needs, and loses no row', () => {
  const { server, client, create } = start();
  create();
  const [, id] = client.cmd('FT.AGGREGATE i tea LOAD 1 n WITHCURSOR COUNT 1').match(/:(\d+)\r\n$/);
  const finish = slowDown(server.host);
  client.cmd('FT.ALTER i SCHEMA ADD u TEXT');
  expect(client.cmd(`FT.CURSOR READ i ${id} COUNT ${COUNT}`).length).toBe(0);
  finish();
  expect(client.take().match(/\nn\r/g)).toHaveLength(COUNT - 1);
});

test.each([
  'FT.SEARCH i * FILTER n 5 9 NOCONTENT',
  'FT.SEARCH i cup INFIELDS 1 u LIMIT 0 0',
  'FT.SEARCH i -@u:cup LIMIT 0 0',
  'FT.SEARCH i ismissing(@u) LIMIT 0 0 DIALECT 2',
  'FT.SEARCH i @u:"cup" LIMIT 0 0',
  'FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 @n',
  'FT.AGGREGATE i * APPLY @n+1 AS m SORTBY 2 @m DESC MAX 1',
])('%s has its final answer during FT.ALTER', (line) => {
  const { server, client, create } = start();
  create();
  client.cmd('HDEL k7 u');
  const finish = slowDown(server.host);
  client.cmd('FT.ALTER i SCHEMA ADD u TEXT INDEXMISSING n NUMERIC SORTABLE');
  const early = client.cmd(line);
  finish();
  expect(early + client.take()).toBe(client.cmd(line));
});

test('MULTI and scripts cannot wait, so they build the index within their timeout or fail', () => {
  const { server, client, create } = start();
  const finish = slowDown(server.host);
  create();
  const script = (timeoutMs) =>
    client.run('EVAL', "return redis.call('FT.SEARCH', 'i', 'tea', 'LIMIT', 0, 0, 'TIMEOUT', ARGV[1])", '0', timeoutMs);
  expect(script('2')).toContain('still being built');
  const reply = script('0');
  finish();
  server.advance(100);
  expect(reply + client.take()).toBe(ALL);
});

test('a query hides documents that expired together, without removing them first', () => {
  const { server, client, search, create } = start();
  create();
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  for (let i = 2; i < COUNT; i++) client.cmd(`PEXPIRE k${i} 50`);
  search.work = () => false;
  server.advance(60);
  const answers = (index) =>
    [
      `FT.SEARCH ${index} tea WITHSCORES`,
      `FT.AGGREGATE ${index} -@g:{b} LOAD 1 __key`,
      `FT.MGET ${index} k0 k1999`,
    ].map((line) => client.cmd(line));
  const kept = answers('i');
  expect(client.cmd('FT.INFO i')).toContain('num_docs\r\n:2\r\n');
  expect(search.indexes.get('i').documents.size).toBeGreaterThan(COUNT / 2);
  client.cmd('FT.CREATE fresh SCHEMA t TEXT g TAG');
  expect(kept).toEqual(answers('fresh'));
  expect(kept[0]).toMatch(/^\*7\r\n:2\r\n/);
});

test('a query waits for many expired fields', () => {
  const { server, client, create } = start();
  create();
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  for (let i = 1; i < COUNT; i++) client.cmd(`HPEXPIRE k${i} 5 FIELDS 1 t`);
  server.advance(10);
  const finish = slowDown(server.host);
  expect(client.cmd(count('tea'))).toBe('');
  finish();
  expect(client.take()).toBe('*1\r\n:1\r\n');
});

test.each(['PEXPIRE d 500', 'HPEXPIRE d 500 FIELDS 1 t'])('a replica undoes %s when its clock steps back', (line) => {
  const { all, primary, replica } = pair(...ON);
  for (const each of ['DEBUG SET-ACTIVE-EXPIRE 0', 'FT.CREATE i SCHEMA t TEXT', 'HSET d t tea u x', line])
    primary.run(...each.split(' '));
  const found = () => replica.run(...count('tea').split(' '));
  all.advance(550);
  expect(found()).toBe('*1\r\n:0\r\n');
  replica.host.wallOffsetMs = -100;
  all.advance(2);
  expect(found()).toBe('*1\r\n:1\r\n');
});

test('a coordinator asks again until every shard has built the index', () => {
  const all = new TestNetwork(2, 1, ...ON);
  const [first, second] = all.nodes;
  first.run('CLUSTER', 'ADDSLOTSRANGE', '0', '8191');
  second.run('CLUSTER', 'ADDSLOTSRANGE', '8192', '16383');
  first.run('CLUSTER', 'MEET', '127.0.0.1', String(second.port));
  all.advance(3000);
  for (let i = 0; i < COUNT; i++) second.run('HSET', `{a}${i}`, 't', 'tea');
  const search = second.node.engine.moduleInstance('search');
  const { work } = search;
  search.work = () => false;
  first.run('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT');
  all.advance(100);
  expect(first.take()).toBe('+OK\r\n');
  second.host.clockReadMicros = 3000;
  first.run(...count('tea').split(' '));
  all.advance(60);
  expect([first.take(), search.scans.size]).toEqual(['', 1]);
  Object.assign(search, { work });
  second.host.clockReadMicros = 0;
  all.advance(300);
  expect(first.take()).toBe(ALL);
});

test('a write reaches exactly the indexes with one of its prefixes, without a look at the others', () => {
  const server = new TestNode(...ON, 'maxmemory 1gb');
  const client = server.connect();
  const search = server.node.engine.moduleInstance('search');
  const prefixes = { all: [''], a: ['a'], nested: ['ab', 'abc', 'ab', 'b'], long: ['abcd:'], dropped: ['a'] };
  for (const [name, list] of Object.entries(prefixes))
    client.run('FT.CREATE', name, 'PREFIX', String(list.length), ...list, 'SCHEMA', 't', 'TAG');
  client.cmd('FT.DROPINDEX dropped');
  const keys = ['', 'a', 'ab', 'abc1', 'abcd', 'abcd:1', 'ba', 'c'];
  for (const key of keys) client.run('HSET', key, 't', 'x');
  for (const [name, index] of search.indexes)
    expect(index.writes, name).toBe(keys.filter((key) => prefixes[name].some((each) => key.startsWith(each))).length);

  const counted = search.memoryBytes();
  search.tick();
  expect(search.memoryBytes()).toBe(counted);
  search.indexes.values = () => expect.unreachable();
  expect(client.cmd('HSET z t y')).toBe(':1\r\n');
});
