import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import type { Cluster, Server } from '../../src/embed/public.js';
import { expiring, sortedSet, startSentinel } from '../../src/package/start.js';
import { DIRECTIVES } from '../../src/node/config/table.js';
import { anotherPrimary, fillUp, ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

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

test('no directive keeps a snapshot from being taken or restored, even at its lowest values', async () => {
  const data = { large: randomBytes(3 << 19), list: ['a', 'b'], hash: { a: 1 }, volatile: expiring('x', 5000) };
  const config = { 'enable-debug-command': true };
  const server = await startTestServer({ clock: 'manual', compat: 'valkey-9', data, config });
  const [digest, initial] = [await server.command('DEBUG', 'DIGEST'), await server.snapshot()];
  const settings = DIRECTIVES.filter(([name, , , range]) => Array.isArray(range) && !/port$|^maxclients/.test(name))
    .map(([name, , , range]): [string, string] => [name, String(Math.max(1, Number((range as unknown[])[0])))])
    .filter(([name, value]) => value !== 'NaN' && name !== 'maxmemory-clients')
    .concat([
      ['maxmemory-clients', '500000'],
      ['client-output-buffer-limit', 'normal 500000 0 0'],
    ]);
  let count = 0;
  for (const [name, value] of settings) {
    if ((await server.command('CONFIG', 'SET', name, value).catch(() => null)) === null) continue;
    const set = await server.command('CONFIG', 'GET', name);
    await server.restore(await server.snapshot());
    expect([await server.command('DEBUG', 'DIGEST'), await server.command('CONFIG', 'GET', name)]).toEqual([
      digest,
      set,
    ]);
    await server.restore(initial);
    count++;
  }
  expect(count).toBeGreaterThan(50);
});

test.for(['redis-8', 'valkey-9'] as const)('each DEBUG switch of %s accepts its initial value', async (compat) => {
  const cluster = await startTestCluster({ primaries: 1, compat, config: { 'enable-debug-command': true } });
  const node = cluster.nodes[0]!;
  await cluster.snapshot();
  const names = `aof-flush-sleep close-cluster-link-on-packet-drop dict-resizing disable-cluster-random-ping pause-cron
    disable-cluster-reconnection drop-cluster-packet-filter quicklist-packed-threshold set-allow-access-expired
    set-disable-deny-scripts set-skip-checksum-validation slotmigration,prevent-pause slotmigration,prevent-failover`;
  const others = ['asm-failpoint,import-main-channel,connecting', 'asm-trim-method,none', 'repl-pause,clear'];
  for (const line of [...names.split(/\s+/).map((name) => `${name},1`), ...others])
    await node.command('DEBUG', ...line.split(',')).catch(() => 'another profile has it');
  await cluster.restore();
  const switches = (await node.command('DEBUG', 'SWITCHES')) as string[][][];
  expect(switches.length).toBeGreaterThan(10);
  for (const [present, initial] of switches) expect(present).toEqual(initial);
});

test('a full cluster and a full Sentinel group come back whole, with their index', async () => {
  const config = { maxmemory: '3mb' };
  const cluster = await startTestCluster({ primaries: 1, replicas: 1, modules: ['search'], config });
  const group = await startSentinel({ replicas: 1, sentinels: 1, modules: ['search'], config });
  onTestFinished(() => group.close());
  for (const [target, primary] of [
    [cluster, cluster.primaries[0]!],
    [group, group.primary],
  ] as const) {
    await run(primary, 'FT.CREATE index SCHEMA f TEXT');
    await fillUp(primary);
    await run(primary, 'CONFIG SET maxmemory 2mb min-replicas-to-write 2');
    const { keyCount } = await target.snapshot();
    await target.restore();
    expect([await primary.command('DBSIZE'), await primary.command('FT._LIST')]).toEqual([keyCount, ['index']]);
    await expect(primary.command('SET', 'k', 'v')).rejects.toThrow(/OOM|NOREPLICAS/);
  }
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
