import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { EmbeddedServer } from '../../src/embed/in-process/server.js';
import { startCluster, startServer } from '../../src/package/start.js';
import {
  anotherPrimary,
  ioredis,
  ioredisCluster,
  nodeRedis,
  startTestCluster,
  startTestServer,
} from './scenarios/helpers.js';

const dir = mkdtempSync(join(tmpdir(), 'sextet options '));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const password = 'p@ss "wörd"/#';

test('a server with a password and TLS accepts its url and refuses other clients', async () => {
  const server = await startTestServer({ password, tls: true, data: { k: 'v' } });
  await server.restart();
  expect(server.url).toMatch(/^rediss:/);
  expect(await (await nodeRedis(server, { tls: true, ...server.tls })).get('k')).toBe('v');
  await expect(ioredis(server, { tls: server.tls!, enableReadyCheck: false }).get('k')).rejects.toThrow('NOAUTH');
});

test('a cluster with a password and TLS replicates, migrates slots, adds nodes and fails over', async () => {
  const cluster = await startTestCluster({ replicas: 1, password, tls: true, data: { k: 'v' } });
  const target = anotherPrimary(cluster, cluster.primaryOf('k'));
  await cluster.moveSlot('k', target);
  await cluster.failover(await cluster.addNode({ replicaOf: target }));
  expect(await ioredisCluster(cluster, { redisOptions: { password, tls: cluster.tls! } }).get('k')).toBe('v');
});

test('replicas and moveSlot() also use a password that is set in config', async () => {
  const cluster = await startTestCluster({ primaries: 2, replicas: 1, config: { requirepass: 'x' }, data: { k: 'v' } });
  await cluster.moveSlot('k', anotherPrimary(cluster, cluster.primaryOf('k')));
  expect(await cluster.command('GET', 'k')).toBe('v');
});

test.each([
  [{ ports: [7000, 7001] }, 'must have 3 different ports'],
  [{ ports: [7000, 7001, 7000] }, 'must have 3 different ports'],
  [{ ports: [7000, 7001, 7002], port: 7000 }, 'not both'],
  [{ proxy: { prot: 7777 } }, "Did you mean 'port'?"],
])('startCluster(%j) is refused', (options, message) => expect(startCluster(options)).rejects.toThrow(message));

test('the port option of a cluster is the port of its first node', async () => {
  const { port } = await startTestServer();
  await expect(startCluster({ port, primaries: 1 })).rejects.toThrow(`127.0.0.1:${port}: bind: Address already in use`);
});

test('an ACL file is loaded from disk and never written, even if it disables the default user', async () => {
  const [aclfile, text] = [join(dir, 'users.acl'), 'user default off\nuser ann on >pw ~* +@all\n'];
  writeFileSync(aclfile, text);
  const server = await startTestServer({ config: { aclfile }, data: { k: 'v' } });
  const client = ioredis(server, { username: 'ann', password: 'pw' });
  expect(await client.get('k')).toBe('v');
  await client.acl('SAVE');
  expect(readFileSync(aclfile, 'utf8')).toBe(text);
  await expect(startServer({ config: { aclfile: join(dir, 'none') } })).rejects.toThrow('No such file or directory');
});

test('an RDB file is loaded from disk, by a server and by a cluster', async () => {
  const source = (await startTestServer({ data: { a: 1, b: [2], c: { f: 3 } } })) as EmbeddedServer;
  const rdb = join(dir, 'seed.rdb');
  const save = () => source.command('SAVE').then(() => writeFileSync(rdb, source.files.read('dump.rdb')!));
  await save();
  const keys = await source.keys();
  expect(await (await startTestServer({ rdb })).keys()).toEqual(keys);
  expect(
    await (await startTestServer({ config: { dir: JSON.stringify(dir), dbfilename: 'seed.rdb' } })).keys(),
  ).toEqual(keys);
  expect(await (await startTestCluster({ rdb })).keys()).toEqual(keys);

  await source.command('MOVE', 'a', 2);
  await save();
  await expect(startCluster({ rdb })).rejects.toThrow('it has keys in database 2');
  writeFileSync(rdb, 'not an RDB file');
  await expect(startServer({ rdb })).rejects.toMatchObject({ code: 'START_FAILED' });
});
