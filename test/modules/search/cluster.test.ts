/** Search in an embedded cluster with a password, TLS and a clock that stands still. */
import { Cluster as IoCluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { startCluster } from '../../../src/package/start.js';
import { Budget } from '../../../src/modules/search/execution/scope.js';
import { Search } from '../../../src/modules/search/search.js';
import { Shards } from '../../../src/modules/shards/shards.js';

const KEYS = Array.from({ length: 12 }, (_, i) => `doc:{${i % 6}}${i}`);
let cluster = null;
let snapshot = null;

const run = (node, line) => node.command(...line.split(' '));
const keysOn = async (node) => (await run(node, 'FT.SEARCH idx * NOCONTENT SORTBY n LIMIT 0 99')).slice(1);
const otherThan = (node) => cluster.primaries.find((primary) => primary !== node);

function connect({ port }, login = { password: 'secret' }) {
  const client = new Redis({ host: '127.0.0.1', port, tls: cluster.tls, ...login });
  onTestFinished(() => client.disconnect());
  return Object.assign(client, { command: client.call });
}

beforeAll(async () => {
  cluster = await startCluster({
    replicas: 1,
    modules: ['search'],
    password: 'secret',
    tls: true,
    clock: 'manual',
    config: { 'enable-debug-command': 'yes' },
  });
  await run(cluster.replicasOf(cluster.primaries[0])[0], 'FT.CREATE idx PREFIX 1 doc: SCHEMA n NUMERIC');
  for (const [n, key] of KEYS.entries()) await cluster.command('HSET', key, 'n', n);
  snapshot = await cluster.snapshot();
});
beforeEach(() => cluster.restore(snapshot));
afterAll(() => cluster.close());

test('every node answers for all shards', async () => {
  for (const node of cluster.nodes) expect(await keysOn(node)).toEqual(KEYS);
  const info = await run(cluster, 'FT.INFO idx');
  expect(info[info.indexOf('num_docs') + 1]).toBe(12);
  const [[total], [, [, shards]]] = await run(cluster, 'FT.PROFILE idx SEARCH QUERY *');
  expect([total, shards.length / 2]).toEqual([12, 3]);
});

test('a cursor can be read on any node', async () => {
  const [, id] = await run(cluster.nodes[0], 'FT.AGGREGATE idx * SORTBY 1 @n WITHCURSOR COUNT 1');
  for (const [i, node] of cluster.nodes.entries())
    expect((await run(node, `FT.CURSOR READ idx ${id}`))[0][1]).toEqual(['n', `${i + 1}`]);
});

test('the cluster clients of ioredis and node-redis work', async () => {
  const { password, tls, nodes } = cluster;
  const io = new IoCluster([{ host: '127.0.0.1', port: nodes[0].port }], { redisOptions: { password, tls } });
  const client = await createCluster({
    rootNodes: [{ url: nodes[0].url }],
    defaults: { password, socket: { tls: true, ...tls } },
  }).connect();
  onTestFinished(() => void [io.disconnect(), client.destroy()]);
  await client.ft.create('second', { n: 'NUMERIC' });
  await io.call('FT.ALIASADD', 'alias', 'second');
  expect((await client.ft.search('alias', '*')).total).toBe(12);
  const { cursor } = await client.ft.aggregateWithCursor('alias', '*', { LOAD: '@n', COUNT: 5 });
  expect((await client.ft.cursorRead('alias', cursor)).results).toHaveLength(5);
  const [, id] = await io.call(...'FT.AGGREGATE alias * LOAD 1 @n WITHCURSOR COUNT 7'.split(' '));
  expect((await io.call('FT.CURSOR', 'READ', 'alias', id))[0]).toHaveLength(1 + 5);
  await client.ft.dropIndex('second', { DD: true });
  expect((await cluster.keys()).size).toBe(0);
});

test('the key permissions of the caller apply on shards that do not know the user', async () => {
  const node = otherThan(cluster.primaryOf('{1}'));
  await run(node, 'ACL SETUSER limited on >pw +@all %R~doc:{1}* %W~doc:{2}* (+ttl ~doc:*)');
  const client = connect(node, { username: 'limited', password: 'pw' });
  expect(await keysOn(client)).toEqual(['doc:{1}1', 'doc:{1}7']);
  await expect(run(client, 'FT.DROPINDEX idx DD')).rejects.toThrow('NOPERM');
  expect(await keysOn(node)).toEqual(KEYS);
});

test.each([
  ['another password', 'resetpass >other', 'off', '', false],
  ['no password', 'nopass', 'off', '', false],
  ['the password for a disabled user', 'resetpass >other', 'off ~* +@all', '', false],
  ['the password for a user of some keys', 'resetpass >other', 'on ~doc:* +@all', '', false],
  ['the password for a user of some commands', 'resetpass >other', 'on ~* +@all -ft.dropindex', '', false],
  ['the password for an administrator', 'resetpass >other', 'on ~* +@all -debug', '', true],
  ['the password as masterauth', 'resetpass >other', 'off', 'secret', true],
])('nodes must share a password: one has %s', async (_, defaultRules, rules, masterauth, isShared) => {
  const [node, odd] = cluster.primaries;
  const client = connect(odd);
  expect(await keysOn(client)).toEqual(KEYS);
  await run(client, `ACL SETUSER default ${defaultRules}`);
  await run(client, `ACL SETUSER second reset >secret ${rules}`);
  await run(client, `CONFIG SET masterauth ${masterauth}`);
  const answers = await Promise.all([node, client].map((each) => keysOn(each).catch(({ message }) => message)));
  await run(client, 'CONFIG SET masterauth secret');
  await run(client, 'ACL SETUSER default resetpass >secret');
  const refusal = (id) => expect.stringContaining(`${id}) cannot answer: it shares no password`);
  expect(answers).toEqual(isShared ? [KEYS, KEYS] : [refusal(odd.id), refusal('')]);
  expect(await keysOn(node)).toEqual(KEYS);
});

test.each([
  ['a shard', Search.prototype, 'settle'],
  ['the coordinator', Shards.prototype, 'primaries'],
])('an unexpected exception on %s fails only the query', async (_, prototype, method) => {
  const spy = vi.spyOn(prototype, method).mockImplementationOnce(() => 'x'.repeat(-1));
  onTestFinished(() => spy.mockRestore());
  await expect(keysOn(cluster.primaries[0])).rejects.toThrow('internal server error');
  expect(await keysOn(cluster.primaries[0])).toEqual(KEYS);
});

test('MULTI and scripts get an error instead of the answer of one shard', async () => {
  const client = connect(cluster.primaries[0]);
  const [[error]] = await client.multi().call('FT.SEARCH', 'idx', '*').exec();
  expect(error.message).toContain('needs all shards');
  await expect(client.eval("return redis.call('FT.DROPINDEX', 'idx')", 0)).rejects.toThrow('needs all shards');
});

test('one of several concurrent FT.CREATE commands succeeds', async () => {
  const results = await Promise.allSettled(
    cluster.nodes.map((node, i) => run(node, `FT.CREATE race SCHEMA f${i} TAG`)),
  );
  expect(results.map(({ value, reason }) => value ?? reason.message).sort()).toEqual([
    ...Array(5).fill(expect.stringContaining('Index already exists')),
    'OK',
  ]);
});

test('a command that waits for a shard ends with its client', async () => {
  const [node, paused] = cluster.primaries;
  const client = connect(node);
  const id = await run(client, 'CLIENT ID');
  await run(paused, 'CLIENT PAUSE 300 WRITE');
  run(client, 'FT.DROPINDEX idx').catch(() => {});
  await expect.poll(() => run(node, `CLIENT LIST ID ${id}`)).toContain('flags=b');
  client.disconnect();
  await expect.poll(() => run(node, `CLIENT LIST ID ${id}`)).toBe('');
  for (let i = 0; i < 10; i++) {
    await cluster.advance(200);
    expect(await keysOn(node)).toEqual(KEYS);
  }
});

test('FLUSHALL on one shard drops the index everywhere, and DEBUG RELOAD does not', async () => {
  const [first, second] = cluster.primaries;
  await run(first, 'DEBUG RELOAD');
  expect(await keysOn(second)).toEqual(KEYS);
  await run(first, 'FLUSHALL');
  await expect(keysOn(second)).rejects.toThrow('no such index');
  expect(await run(second, 'FT._LIST')).toEqual([]);
});

test('a TEMPORARY index lives while any shard uses it', async () => {
  const key = KEYS.find((each) => cluster.primaryOf(each) !== cluster.primaries[0]);
  const sizeAfter = (ms) => cluster.advance(ms).then(async () => (await cluster.keys()).size);
  await run(cluster, 'FT.CREATE brief TEMPORARY 2 SCHEMA n NUMERIC');
  for (let i = 0; i < 4; i++) {
    await cluster.command('HSET', key, 'n', i);
    expect(await sizeAfter(1000)).toBe(12);
  }
  await expect.poll(() => sizeAfter(500), { timeout: 20_000 }).toBe(0);
});

test('a new node gets the index, and a key on both sides of an open slot counts once', async () => {
  const added = await cluster.addNode();
  const source = cluster.primaryOf('{1}');
  await cluster.halfMoveSlot('{1}', added);
  const client = connect(added);
  for (const key of await run(source, 'KEYS doc:{1}*')) await client.pipeline().asking().hset(key, 'n', 99).exec();
  expect(await client.dbsize()).toBe(2);
  for (const node of [added, source]) expect(await keysOn(node)).toEqual(KEYS);
});

/** Opens a slot to a new node, makes that node a replica, and returns the keys that a query finds, or its error. */
async function queryAfterTargetFollows(primary) {
  const added = await cluster.addNode();
  await cluster.halfMoveSlot('{1}', added);
  await run(added, `CLUSTER REPLICATE ${primary.id}`);
  await cluster.settle();
  let outcome = null;
  void keysOn(added)
    .catch(({ message }) => message)
    .then((result) => (outcome = result));
  await expect.poll(() => cluster.advance(500).then(() => outcome), { timeout: 20_000 }).not.toBeNull();
  return outcome;
}

test('a query succeeds if the target of an open slot has become a replica of its source', async () => {
  expect(await queryAfterTargetFollows(cluster.primaryOf('{1}'))).toEqual(KEYS);
});

test('a query fails if the target of an open slot has become a replica in another shard', async () => {
  expect(await queryAfterTargetFollows(otherThan(cluster.primaryOf('{1}')))).toMatch('is being migrated to it');
});

test('a shard that cannot answer is named, and no definition changes', async () => {
  const [node, victim] = cluster.primaries;
  victim.kill();
  const message = `Shard 127.0.0.1:${victim.port} (${victim.id}) cannot answer`;
  await expect(keysOn(node)).rejects.toThrow(message);
  await expect(run(node, 'FT.DROPINDEX idx')).rejects.toThrow(message);
  await cluster.settle();
  expect(await keysOn(node)).toEqual(KEYS);
});

test('FT.DROPINDEX DD continues in another request when the time of a shard is up', async () => {
  const sizes = new Set();
  const isOver = vi.spyOn(Budget.prototype, 'isOver').mockReturnValue(true);
  const { open } = Search.prototype;
  const opened = vi.spyOn(Search.prototype, 'open').mockImplementation(function (...args) {
    const index = open.apply(this, args);
    sizes.add(index.documents.size);
    return index;
  });
  onTestFinished(() => {
    for (const spy of [isOver, opened]) spy.mockRestore();
  });
  expect(await run(cluster, 'FT.DROPINDEX idx DD')).toBe('OK');
  for (const node of cluster.primaries) expect(await run(node, 'DBSIZE')).toBe(0);
  expect([...sizes]).toContain(1); // each shard began with an even number
});
