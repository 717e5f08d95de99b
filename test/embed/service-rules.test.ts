/** The rules of a managed service bind the user's clients, and leave sextet's own features working. */
import { Cluster, Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { isServiceHint } from '../../src/base/services/names.js';
import { formatReport, rulesOf } from '../../src/embed/check/report.js';
import type { EmbeddedServer } from '../../src/embed/in-process/server.js';
import type { LogEntry } from '../../src/embed/public.js';
import { startCluster, startServer } from '../../src/package/start.js';
import { contactAddress } from '../../src/admin/survey.js';
import { withDeployment } from '../../src/client/deployment.js';
import { runWithRedirects } from '../../src/learn/live/commands.js';
import { NodeConsole } from '../../src/learn/live/console.js';
import { Surveyor } from '../../src/learn/live/surveyor.js';

const SERVERLESS = 'elasticache-serverless:9.1';

function imitating(service: string) {
  const hints: string[] = [];
  const onLog = ({ message }: LogEntry): void => void (isServiceHint(message) && hints.push(message));
  return { hints, options: { compat: 'valkey-9', config: { 'managed-service': service }, onLog } as const };
}

function closing<T extends { close(): Promise<void> }>(started: T): T {
  onTestFinished(() => started.close());
  return started;
}

function clientOf({ host, port }: { host: string; port: number }): Redis {
  const client = new Redis(port, host).on('error', () => {});
  onTestFinished(() => client.disconnect());
  return client;
}

test('replication, slot moves, failovers and snapshots work without a hint', async () => {
  const { hints, options } = imitating('elasticache:9.1');
  const cluster = closing(await startCluster({ ...options, primaries: 2, replicas: 1, data: { a: '1' } }));
  const snapshot = await cluster.snapshot();
  await cluster.moveSlot('a', cluster.primaries.find((node) => node !== cluster.primaryOf('a'))!);
  await cluster.failover(cluster.replicasOf(cluster.primaryOf('a'))[0]!);
  expect(await clientOf(cluster.primaryOf('a')).get('a')).toBe('1');
  await cluster.clear();
  await cluster.restore(snapshot);
  expect([await cluster.command('GET', 'a'), hints]).toEqual(['1', []]);
  await expect(clientOf(cluster.nodes[0]!).config('GET', 'port')).rejects.toThrow("unknown command 'config'");
});

test('nodes that announce a host name have it in place of the IP address in CLUSTER NODES', async () => {
  const { options } = imitating('elasticache:9.1');
  const names = { 'cluster-announce-hostname': 'localhost', 'cluster-preferred-endpoint-type': 'hostname' };
  const config = { ...options.config, ...names };
  const cluster = closing(await startCluster({ ...options, config, primaries: 1, replicas: 1 }));
  const client = clientOf(cluster.nodes[0]!);
  const addressesIn = (lines: unknown) =>
    String(lines)
      .match(/\S+@\S+/g)!
      .sort();
  const expected = cluster.nodes.map(({ port }) => `localhost:${port}@1122`);
  expect(addressesIn(await client.cluster('NODES'))).toEqual([...expected].sort());
  expect(addressesIn(await client.cluster('REPLICAS', await client.cluster('MYID')))).toEqual([expected[1]]);
});

test('both nodes of a Serverless cluster show one constant view, also while the replica is down', async () => {
  const { hints, options } = imitating(SERVERLESS);
  const cluster = closing(await startCluster({ ...options, primaries: 1, replicas: 1, data: { a: '1' } }));
  const [primary, replica] = [clientOf(cluster.nodes[0]!), clientOf(cluster.nodes[1]!)];
  const [first, second] = cluster.nodes.map(({ port }) => port);
  const [primaryId, replicaId] = ['a', 'b'].map((letter) => `${letter.repeat(32)}00000000`);
  const viewOf = async (client: Redis) => [
    String(await client.cluster('NODES')).replace(/ \d{13} /g, ' TIME '),
    await client.cluster('SLOTS'),
    await client.cluster('SHARDS'),
  ];
  const view = await viewOf(primary);
  expect(view.slice(0, 2)).toEqual([
    `${primaryId} 127.0.0.1:${first}@16379 myself,master - 0 TIME 0 connected 0-16383\n` +
      `${replicaId} 127.0.0.1:${second}@16379 slave ${primaryId} 0 TIME 0 connected\n`,
    [[0, 16383, ['127.0.0.1', first, primaryId, []], ['127.0.0.1', second, replicaId, []]]],
  ]);
  expect(await viewOf(replica)).toEqual(view);
  await expect(replica.get('a')).rejects.toThrow('MOVED');
  expect([await replica.readonly(), await replica.get('a')]).toEqual(['OK', '1']);
  const message = new Promise((resolve) => replica.once('smessage', (_, text) => resolve(text)));
  await replica.ssubscribe('news');
  await primary.publish('news', 'shared');
  expect(await message).toBe('shared');
  cluster.nodes[1]!.kill();
  await cluster.advance(30_000);
  expect([await viewOf(primary), hints]).toEqual([view, []]);
  expect(await cluster.command('CLUSTER', 'NODES')).toContain('fail');
});

test('a single Serverless server serves a cluster client, and keeps its rules through faults', async () => {
  const { hints, options } = imitating(SERVERLESS);
  const server = closing(await startServer({ ...options, data: { a: '1' } }));
  const client = new Cluster([{ host: server.host, port: server.port }]);
  onTestFinished(() => client.disconnect());
  await server.snapshot();
  server.disturb('CLUSTER KEYSLOT', { delayMs: 1 });
  expect([await client.get('a'), await client.cluster('KEYSLOT', 'a')]).toEqual(['1', 15495]);
  await server.restore();
  expect([await clientOf(server).cluster('COUNTKEYSINSLOT', 15495), hints]).toEqual([1, []]);
});

test.each([false, true])(
  'a tool that has only an address is exempt, unless isUserClient (%s)',
  async (isUserClient) => {
    const { host, port } = closing(await startServer(imitating(SERVERLESS).options));
    const address = { host, port };
    const key = { user: null, password: null, tls: null, isUserClient };
    const { connection } = await contactAddress({ address, key }, null);
    const other = await withDeployment({ addresses: [address], credentials: key, sentinel: null }, (deployment) =>
      deployment.connect(address),
    );
    for (const each of [connection!, other])
      expect(Array.isArray(await each.ask('KEYS', '*').finally(() => each.close()))).toBe(!isUserClient);
  },
);

test("the live view is exempt, and its console is a user's client", async () => {
  const { hints, options } = imitating(SERVERLESS);
  const { host, port } = closing(await startCluster(options)).nodes[0]!;
  const seeds = [{ address: { host, port }, key: { user: null, password: null, tls: null } }];
  const surveyor = await Surveyor.begin(seeds, async () => seeds);
  onTestFinished(() => surveyor.close());
  await surveyor.observe();
  const { endpoint } = [...surveyor.members.values()][0]!;
  expect([endpoint.key.hasService, hints]).toEqual([true, []]);
  const console = new NodeConsole();
  onTestFinished(() => console.close());
  expect(await new Promise((show) => console.enter(endpoint, 'KEYS *', show))).toContain('unknown command');
  expect(await new Promise((show) => runWithRedirects(endpoint, 'KEYS *', show))).toContain('unknown command');
});

test('the cluster check lists every broken rule, and no command fails', async () => {
  const { hints, options } = imitating(SERVERLESS);
  const checkCluster = { accept: ['service WAIT', 'exactly service CLIENT|ID(clients)'] };
  const server = closing(await startServer({ ...options, checkCluster })) as EmbeddedServer;
  const client = clientOf(server);
  for (let i = 0; i < 50; i++) await client.set(`key:${i}`, 'secret');
  expect(await client.keys('key:1')).toEqual(['key:1']);
  await client.eval("return redis.call('TIME')", 0);
  await Promise.all([client.mget('a', 'b'), client.wait(0, 0), client.client('ID')]);
  const found = new Set<string>();
  for (let cursor = -1; cursor !== 0; ) {
    const [next, keys] = await client.scan(Math.max(cursor, 0));
    for (const key of keys) found.add(key);
    cursor = Number(next);
  }
  const report = server.findings!.takeReport();
  expect([found.size, report.accepted, hints]).toEqual([50, 2, []]);
  expect(rulesOf(report).sort()).toEqual([
    'exactly cross-slot MGET a b',
    'exactly service EVAL(keyless-script)',
    'exactly service KEYS(keys)',
    'exactly service SCAN(scan-cursor)',
    'exactly service-note TIME(script-time)',
  ]);
  expect(formatReport(report)).toContain(
    'error: service KEYS(keys) (1 time)\n  ElastiCache Serverless refuses KEYS.\n  Fix: Use SCAN.',
  );
});
