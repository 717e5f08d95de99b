/** The managed services in the API. test/integration/managed/run.mjs repeats the reports with their libraries. */
import { once } from 'node:events';
import { Cluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { explore, startCluster, startSentinel, startServer } from '../../src/package/start.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { findLike } from '../../src/node/config/like.js';
import { realConfigEnv } from '../../src/server/config-env.js';

const SERVERLESS = { like: 'elasticache-serverless', onLog() {} };
const dnsLookup = (name, done) => done(null, name);

async function started(starting) {
  const target = await starting;
  onTestFinished(() => target.close());
  return target;
}

function connected(client) {
  onTestFinished(() => client.disconnect());
  return client.on('error', () => {});
}

const clientOf = ({ url, tls }) => connected(new Redis(url, { tls }));

test.each([
  ['elasticache', 'elasticache:9.1', 'valkey-9', 'json,bloom,search'],
  ['elasticache:7.1', 'elasticache:7.1', 'redis-7.0', 'json'],
  ['elasticache-serverless:8', 'elasticache-serverless:8.2', 'valkey-9', 'json,bloom'],
])('%s stands for %s on %s with [%s]', (name, ...expected) => {
  const { service, compat, modules } = findLike(name);
  expect([service.directive, compat, modules.join()]).toEqual(expected);
  const { config } = parseCommandLine(['--like', name], realConfigEnv());
  expect([config.managedService, config.profile.name]).toEqual(expected.slice(0, 2));
});

test.each([
  [startServer, { like: 'elasticashe' }, /one of redis, .*elasticache, elasticache-serverless/],
  [startServer, { like: 'aws/elasticache' }, /one of redis/],
  [startServer, { like: 'elasticache:7.4' }, /engine versions 6\.2, 7\.0, /],
  [startServer, { like: 'elasticache:latest' }, /engine versions/],
  [startServer, { like: 'elasticache-serverless:6.2' }, /engine versions 7\.1, /],
  [startCluster, { ...SERVERLESS, primaries: 3 }, /always one primary.*'primaries'/],
  [startCluster, { ...SERVERLESS, replicas: 0 }, /'replicas'/],
  [startCluster, { ...SERVERLESS, proxy: true }, /'proxy'/],
  [startSentinel, { like: 'elasticache' }, /ElastiCache has no sentinels/],
])('%o refuses %j', (start, options, message) => expect(start(options)).rejects.toThrow(message));

/** Like node-redis 4, it keeps the cursor in a number. */
async function scanWith(client, toCursor) {
  for (let i = 0; i < 100; i++) client.set(`key:${i}`, i);
  let [cursor, calls] = ['0', 0];
  do [cursor] = await client.scan(toCursor(cursor));
  while (cursor !== '0' && ++calls < 100);
  if (cursor !== '0') throw new Error('SCAN does not end');
}

const PUBLISH = "redis.call('set', KEYS[1], 1) return redis.call('publish', ARGV[1], 'x')";

test.each([
  [
    'launchdarkly/js-core#872',
    (c) => c.multi().del('features').set('$inited', '').exec(),
    /^CROSSSLOT/,
    (c) => c.multi().del('{a}features').set('{a}$inited', '').exec(),
  ],
  ['PostHog/posthog#77162', (c) => c.mget('a', 'b'), /^CROSSSLOT/, (c) => c.mget('{x}a', '{x}b')],
  ['danny-avila/LibreChat#13261', (c) => c.del('a', 'b'), /^CROSSSLOT/, (c) => c.del('a')],
  [
    'langfuse/langfuse#9443',
    (c) => c.keys('{m}:*'),
    /^ERR unknown command 'keys', with args beginning with: \{m}:\*/,
    (c) => c.scan(0),
  ],
  [
    'socketio/socket.io-redis-adapter#553',
    (c) => c.psubscribe('io#*'),
    /^ERR unknown command 'psubscribe'/,
    (c) => c.ssubscribe('io#'),
  ],
  [
    'redis/rueidis#612',
    (c) => c.client('TRACKING', 'ON', 'OPTIN'),
    /unknown subcommand 'tracking'\. Try CLIENT HELP\./,
    (c) => c.client('SETNAME', 'a'),
  ],
  [
    'centrifugal/centrifugo#1087',
    (c) => c.eval(PUBLISH, 1, 'meta.{a}', 'client.a'),
    /do not hash to the same slot script: /,
    (c) => c.eval(PUBLISH, 1, 'meta.{a}', 'client.{a}'),
  ],
  [
    'django/channels_redis#379',
    (c) => c.eval("return redis.call('zcard', ARGV[1])", 0, 'a'),
    /without any input keys/,
    (c) => c.eval('return 1', 1, 'a'),
  ],
  ['trieb-work/nextjs-turbo-redis-cache#97', (c) => scanWith(c, Number), /does not end/, (c) => scanWith(c, String)],
])('the commands of %s fail only on Serverless, and have a cure', async (_, call, error, cure) => {
  await call(clientOf(await started(startServer({ like: 'valkey:9' }))));
  const { nodes } = await started(startCluster(SERVERLESS));
  for (const server of [nodes[0], await started(startServer(SERVERLESS))]) {
    await expect(call(clientOf(server))).rejects.toThrow(error);
    await cure(clientOf(server));
  }
});

test('valkey-io/iovalkey#29: the port for reads answers MOVED until READONLY', async () => {
  const { nodes } = await started(startCluster({ ...SERVERLESS, data: { a: '1' } }));
  const client = clientOf(nodes[1]);
  await expect(client.get('a')).rejects.toThrow(`MOVED 15495 127.0.0.1:${nodes[0].port}`);
  await client.readonly();
  expect(await client.get('a')).toBe('1');
});

test('taskforcesh/bullmq#2787: a script in a transaction runs, and is one process warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const client = clientOf(await started(startServer({ like: SERVERLESS.like })));
  for (const _ of [1, 2]) expect(await client.multi().eval('return 1', 1, 'a').exec()).toEqual([[null, 1]]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('transaction-script'), 'SextetWarning']]);
});

test.each(['elasticache', 'elasticache-serverless'])(
  'danny-avila/LibreChat#9263: with TLS, ioredis needs dnsLookup on %s, and node-redis works',
  async (like) => {
    const log = [];
    const onLog = ({ message }) => log.push(message);
    const { addresses, rootNodes, tls } = await started(startCluster({ like, tls: true, onLog }));
    expect(rootNodes[0].url).toBe(`rediss://localhost:${addresses[0].port}`);
    const [error] = await once(connected(new Cluster(addresses, { redisOptions: { tls } })), 'error');
    expect([error.message]).toEqual(['Failed to refresh slots cache.']);
    await vi.waitFor(() => expect(log.join()).toContain('dnsLookup'), { timeout: 20_000 });
    const cured = connected(new Cluster(addresses, { dnsLookup, redisOptions: { tls } }));
    const other = await createCluster({ rootNodes, defaults: { socket: { tls: true, ...tls } } }).connect();
    for (const key of 'abc') expect([await cured.set(key, key), await other.get(key)]).toEqual(['OK', key]);
    other.destroy();
    expect(log.filter((message) => /service rule (?!certificate)/.test(message))).toEqual([]);
  },
);

test('a cluster of ElastiCache with TLS can be changed and restored, also behind a proxy', async () => {
  const options = { like: 'elasticache', tls: true, replicas: 1, proxy: true, data: { a: '1' }, onLog() {} };
  const cluster = await started(startCluster(options));
  await cluster.snapshot();
  await cluster.failover(cluster.replicasOf(cluster.primaryOf('a'))[0]);
  await cluster.moveSlot('a', await cluster.addNode());
  const client = clientOf({ ...cluster.proxy, tls: cluster.tls });
  expect(await client.incr('a')).toBe(2);
  await cluster.restore();
  expect(await cluster.command('GET', 'a')).toBe('1');
  await expect(clientOf(cluster.nodes[0]).config('GET', 'port')).rejects.toThrow('unknown command');
});

test('Serverless keeps its view and its data through a kill, and refuses to change its layout', async () => {
  const cluster = await started(startCluster({ ...SERVERLESS, data: { a: '1' } }));
  const [primary, reader] = cluster.nodes;
  const client = clientOf(primary);
  const view = await client.cluster('SLOTS');
  expect(view.map(([from, to, ...nodes]) => [from, to, ...nodes.map(([, port]) => port)])).toEqual([
    [0, 16383, primary.port, reader.port],
  ]);
  await cluster.snapshot();
  await client.incr('a');
  for (const node of cluster.nodes) {
    node.kill();
    await cluster.advance(60_000);
    await node.restart();
    await cluster.settle();
    expect([await client.get('a'), await client.cluster('SLOTS')]).toEqual(['2', view]);
  }
  const changes = [
    cluster.failover(reader),
    cluster.addNode(),
    cluster.removeNode(reader),
    cluster.moveSlot('a', primary),
  ];
  for (const { reason } of await Promise.allSettled(changes)) expect(reason.message).toMatch(/never change/);
  await cluster.restore();
  primary.disturb('GET', { error: 'ERR injected' });
  await expect(client.get('a')).rejects.toThrow('injected');
  expect([await client.get('a'), await cluster.dropConnections()]).toEqual(['1', 1]);
  await expect(client.keys('*')).rejects.toThrow('unknown command');
});

test('explore injects no failover into Serverless', async () => {
  const cluster = await started(startCluster(SERVERLESS));
  const search = explore(cluster, () => clientOf(cluster.nodes[0]).get('a'), { faults: ['failover'] });
  await expect(search).rejects.toThrow('whose primary can change');
});
