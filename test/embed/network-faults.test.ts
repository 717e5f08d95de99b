/** What the stories in test/e2e/faults leave out: the virtual clock, other transports, `restore()` and refusals. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { startSentinel } from '../../src/package/start.js';
import { callOnce } from '../support/client.mjs';
import { anotherPrimary, ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

const onLinux = test.skipIf(process.platform !== 'linux');

test('slow clients wait for the delay in each direction, on the virtual clock, and command() does not', async () => {
  const server = await startTestServer({ clock: 'manual' });
  const client = ioredis(server);
  await client.ping();
  server.slowClients({ delayMs: 1000 });
  let reply: unknown = null;
  void client.incr('n').then((value) => (reply = value));
  await server.advance(999);
  expect(await server.command('GET', 'n')).toBeNull();
  await server.advance(1);
  expect(await server.command('GET', 'n')).toBe('1');
  await server.advance(999);
  expect(reply).toBeNull();
  await server.advance(1);
  await expect.poll(() => reply).toBe(1);
});

test('a slow link carries more than its window, in both directions', async () => {
  const server = await startTestServer();
  server.slowClients({ delayMs: 5, jitterMs: 5 });
  const value = Buffer.from(Array.from({ length: 1000 }, (_, i) => i).join())
    .toString()
    .repeat(3000);
  const client = ioredis(server);
  await client.set('big', value);
  expect((await client.get('big')) === value).toBe(true);
});

test('a TLS connection is reset', async () => {
  const server = await startTestServer({ tls: true });
  server.disturb('GET', { reset: true });
  const socket = connectTls({ host: server.host, port: server.port, ...server.tls }).resume();
  socket.write('GET k\r\n');
  expect((await once(socket, 'error'))[0].code).toBe('ECONNRESET');
});

test.each(['redis-7.0', 'valkey-9'] as const)("moveSlot() works during disturb('*') under %s", async (compat) => {
  const cluster = await startTestCluster({ compat });
  await cluster.fill({ key: 'v' });
  cluster.disturb('*', { error: 'ERR injected', times: Number.POSITIVE_INFINITY });
  const target = anotherPrimary(cluster, cluster.primaryOf('key'));
  await cluster.moveSlot('key', target);
  await expect(target.command('GET', 'key')).rejects.toThrow('injected');
  cluster.heal('all');
  expect(await target.command('GET', 'key')).toBe('v');
});

test.each([
  ['redis-7.0', 'cluster-announce-port'],
  ['valkey-9', 'cluster-announce-client-port'],
] as const)('the API finds nodes of %s that set %s', async (compat, directive) => {
  const cluster = await startTestCluster({ compat, replicas: 1 });
  for (const node of cluster.nodes) {
    const forwarder = createServer((socket) => {
      const peer = connect(node.port, node.host).on('error', () => socket.destroy());
      socket
        .on('error', () => peer.destroy())
        .pipe(peer)
        .pipe(socket);
    }).listen(0, node.host);
    onTestFinished(() => void forwarder.close());
    await once(forwarder, 'listening');
    await node.command('CONFIG', 'SET', directive, (forwarder.address() as AddressInfo).port);
  }
  await cluster.advance(20_000);
  await cluster.settle();
  await cluster.fill({ key: 'v' });
  const [replica] = cluster.replicasOf(cluster.primaryOf('key'));
  await cluster.failover(replica);
  expect(cluster.primaryOf('key')).toBe(replica);
  await cluster.moveSlot('key', anotherPrimary(cluster, replica));
  expect(await cluster.command('EVAL', "return redis.call('GET', KEYS[1])", 1, 'key')).toBe('v');
});

onLinux('an unreachable primary is replaced, and restore() undoes that, a new address and an upgrade', async () => {
  const cluster = await startTestCluster({ replicas: 1, data: { key: 'v' } });
  const [addresses, primary] = [cluster.addresses, cluster.primaryOf('key')];
  const snapshot = await cluster.snapshot();
  primary.makeUnreachable();
  await cluster.settle();
  expect([primary.state, cluster.primaryOf('key') === primary]).toEqual(['down', false]);
  await expect(cluster.failover(primary)).rejects.toThrow('is unreachable. Call heal() first');
  await cluster.nodes[0].restart({ port: 0, host: '127.0.0.2', like: 'valkey/valkey:9' });
  await cluster.settle();
  await cluster.restore(snapshot);
  expect([cluster.addresses, cluster.primaryOf('key') === primary]).toEqual([addresses, true]);
  for (const address of addresses) expect(await callOnce(address, 'INFO', 'server')).toContain('redis_version:7.0');
});

onLinux('a restart ends an unreachable host, and so does HEAL on the connection that has begun it', async () => {
  const server = await startTestServer({ control: true });
  server.makeUnreachable();
  server.kill();
  await server.restart();
  const client = ioredis(server);
  expect(await client.call('SEXTET', 'UNREACHABLE')).toBe('OK');
  const waiting = callOnce(server.port, 'PING');
  expect(await client.call('SEXTET', 'HEAL')).toBe('OK');
  expect(await waiting).toBe('PONG');
});

onLinux('sentinels replace an unreachable primary, and no disturbance is spent on them', async () => {
  const group = await startSentinel();
  onTestFinished(() => group.close());
  const { primary } = group;
  primary.disturb('PING', { error: 'ERR injected' });
  await group.advance(5000);
  await expect(callOnce(primary.port, 'PING')).rejects.toThrow('injected');
  primary.makeUnreachable();
  group.sentinels[0].makeUnreachable();
  await group.settle();
  expect(group.primary).not.toBe(primary);
  await expect(group.primary.restart({ port: 0 })).rejects.toThrow('cannot follow');
});

test('a restart that cannot work, and a downgrade, leave the server running with its data', async () => {
  const server = await startTestServer({ like: 'redis:8' });
  const other = await startTestServer();
  await server.command('JSON.SET', 'doc', '$', '1');
  await expect(server.restart({ port: other.port })).rejects.toThrow('Address already in use');
  await expect(server.restart({ host: '10.0.0.1' })).rejects.toThrow('must be a loopback address');
  await expect(server.restart({ lik: 'redis:7' } as never)).rejects.toThrow("Did you mean 'like'?");
  await expect(server.restart({ like: 'elasticache-serverless' })).rejects.toThrow('keeps its address and its version');
  if (process.platform === 'linux') {
    const squatter = createServer().listen(server.port, '127.0.0.2');
    onTestFinished(() => void squatter.close());
    await expect(server.restart({ host: '127.0.0.2' })).rejects.toMatchObject({ code: 'START_FAILED' });
  }
  await server.restart({ like: 'redis:7.0' });
  await server.restart({ like: 'redis:8' });
  expect(await server.command('JSON.GET', 'doc')).toBe('1');
  expect(() => server.slowClients({ delayMs: 1, jitterMs: 2 })).toThrow('must not exceed');
  expect(() => server.slowClients({} as never)).toThrow("The option 'delayMs'");
});
