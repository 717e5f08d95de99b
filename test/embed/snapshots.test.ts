import { expect, test } from 'vitest';
import type { Cluster, Server } from '../../src/embed/public.js';
import { expiring, sortedSet } from '../../src/embed/start.js';
import { anotherPrimary, ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

const LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
const QUERIES = ['DEBUG DIGEST', 'CONFIG GET *', 'ACL LIST', 'FUNCTION LIST', 'PTTL session', 'DBSIZE'];

const stateOf = (server: Server) => Promise.all(QUERIES.map((query) => server.command(...query.split(' '))));

async function run(server: Server, ...commands: string[]): Promise<void> {
  for (const command of commands) await server.command(...command.split(' '));
}

test('restore() undoes changes to keys, time, configuration, users, functions, scripts and SELECT', async () => {
  const data = { session: expiring('x', 5000), board: sortedSet({ a: 1 }) };
  const server = await startTestServer({ clock: 'manual', data, config: { 'enable-debug-command': true } });
  await run(server, 'SELECT 3', 'SET other db', 'SELECT 0', 'ACL SETUSER ann on >pw ~a:* +get (~b:* +set)');
  const kept = await server.command('SCRIPT', 'LOAD', 'return 1');
  const client = ioredis(server);
  const [id, [seconds]] = await Promise.all([client.client('ID'), client.time()]);
  const before = await stateOf(server);
  const snapshot = await server.snapshot();
  expect(snapshot.keyCount).toBe(3);

  for (let round = 0; round < 2; round++) {
    await server.advance(60_000);
    const added = await server.command('SCRIPT', 'LOAD', 'return 2');
    await server.command('FUNCTION', 'LOAD', LIBRARY);
    await run(server, 'ZADD board 2 b', 'ACL SETUSER ann +@all', 'ACL SETUSER bob', 'SELECT 5', 'SET k v');
    await run(server, 'CONFIG SET requirepass new maxmemory 1 notify-keyspace-events KEA', 'REPLICAOF 127.0.0.1 0');
    await run(server, 'ACL SETUSER default -flushall', 'CLIENT PAUSE 99999');
    await server.restore(snapshot);
    expect(await stateOf(server)).toEqual(before);
    expect(await client.script('EXISTS', String(kept), String(added))).toEqual([1, 0]);
    expect([await client.client('ID'), (await client.time())[0]]).toEqual([id, seconds]);
  }
});

test('restore() ends blocked commands before it writes the keys, and clear() does not wait for command()', async () => {
  const server = await startTestServer({ data: { jobs: ['a'] } });
  await server.snapshot();
  await server.command('DEL', 'jobs');
  const worker = ioredis(server).blpop('jobs', 0);
  await expect.poll(() => server.command('INFO', 'clients')).toContain('blocked_clients:1');
  const blocked = server.command('BLPOP', 'jobs', 0);
  await server.restore();
  expect([await worker, await blocked, await server.command('LLEN', 'jobs')]).toEqual([null, null, 1]);

  const blockedAgain = server.command('BLPOP', 'none', 0);
  await server.clear();
  expect([await blockedAgain, await server.command('DBSIZE')]).toEqual([null, 0]);
});

test('restore() discards the RDB file of a test, and recovers a server that refuses connections', async () => {
  const server = await startTestServer();
  await server.snapshot();
  await run(server, 'SET k v', 'SAVE');
  await server.restore();
  server.kill();
  await server.restart();
  expect(await server.command('DBSIZE')).toBe(0);
  await run(server, 'CONFIG SET maxclients 1');
  await server.restore();
  expect(await server.command('CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '10000']);
});

test('restore() rejects a snapshot of another server', async () => {
  const [first, second] = [await startTestServer(), await startTestServer()];
  await expect(second.restore(await first.snapshot())).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

test('cluster.restore() brings back the nodes, roles, slots and keys', async () => {
  const cluster = await startTestCluster({ replicas: 1, data: { k: 'v' } });
  const primary = cluster.primaryOf('k');
  const [replica] = cluster.replicasOf(primary);
  const nodes = [...cluster.nodes];
  await cluster.snapshot();
  const changes: ((cluster: Cluster) => unknown)[] = [
    () => cluster.partition([primary]),
    () => primary.kill(),
    () => cluster.failover(replica!),
    () => cluster.halfMoveSlot('k', anotherPrimary(cluster, primary)),
    async () => cluster.moveSlot('k', await cluster.addNode()),
    () => cluster.removeNode(replica!),
  ];
  for (const change of changes) {
    await cluster.command('SET', 'k', 'changed');
    await change(cluster);
    await cluster.restore();
    expect(cluster.nodes.map(({ id }) => id)).toEqual(nodes.map(({ id }) => id));
    expect([cluster.primaryOf('k').id, replica!.role]).toEqual([primary.id, 'replica']);
    expect(await primary.command('MGET', 'k')).toEqual(['v']);
    expect(await primary.command('GET', '{k}:none')).toBeNull();
    await replica!.command('READONLY');
    expect(await replica!.command('GET', 'k')).toBe('v');
  }
  await expect(primary.snapshot()).rejects.toMatchObject({ code: 'UNSUPPORTED' });
});
