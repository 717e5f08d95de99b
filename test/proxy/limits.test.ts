/** The proxy has the limits of a server. The buffer limits and `maxclients` are in commands.test.ts. */
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Heap } from '../../src/base/host.js';
import { bulks } from '../../src/proxy/frames.js';
import type { Settings } from '../../src/proxy/settings.js';
import { ProxyStage } from './simulated-proxy.js';

const MIB = 1024 * 1024;
const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));
let stage: ProxyStage;

beforeAll(() => {
  stage = new ProxyStage();
});

function proxyWith(settings: Partial<Settings>, heap?: Partial<Heap>) {
  const roomy = { limitBytes: 10 * MIB, maxMapSize: 2 ** 23, isShort: () => false, canAllocate: () => true };
  const proxy = stage.startProxy({ 'enable-cross-slot': true, ...settings }, heap && { ...roomy, ...heap });
  onTestFinished(() => proxy.stop());
  return proxy;
}

test('a client that has not authenticated is closed if it does not read', () => {
  const client = stage.connect(proxyWith({ 'require-client-auth': true }));
  client.stopReading();
  client.sendBytes('PING\r\n'.repeat(1000));
  expect(client.isClosed).toBe(true);
});

test('a command that the proxy parses is refused if the heap has no room for its arguments', () => {
  const client = stage.connect(proxyWith({}, { canAllocate: () => false }));
  for (const name of ['MGET', 'SUBSCRIBE', 'SUNION', 'WATCH', 'PFCOUNT'])
    expect(client.call([name, ...numbers(200)])).toContain('-OOM command not allowed because the JavaScript heap');
  expect(client.call(['RPUSH', 'list', ...numbers(200)])).toBe(200);
});

test('a report is refused if the heap has no room to merge it', () => {
  const client = stage.connect(proxyWith({}, { canAllocate: () => false }));
  client.call('CONFIG SET slowlog-log-slower-than 0');
  client.pipeline(...numbers(100).map((key) => `GET ${key}`), 'CONFIG SET slowlog-log-slower-than -1');
  expect(client.pipeline('SLOWLOG GET -1', `CLIENT LIST ID ${Array(50).fill(1).join(' ')}`)).toEqual(
    Array(2).fill(expect.stringContaining('-OOM')),
  );
});

test('subscriptions are limited by the size of a Map', () => {
  const client = stage.connect(proxyWith({}, { maxMapSize: 2 }));
  expect(client.call('SUBSCRIBE a b c')).toContain('maximum number of watched keys');
});

test('the clients that use most of a full heap are closed', () => {
  let isShort = false;
  const proxy = proxyWith({}, { isShort: () => isShort });
  const [small, queuing, named] = [stage.connect(proxy), stage.connect(proxy), stage.connect(proxy)];
  queuing.pipeline('MULTI', ...Array(3000).fill('PING'));
  named.call(['CLIENT', 'SETNAME', 'n'.repeat(MIB)]);
  isShort = true;
  stage.sim.pass(200);
  expect([small, queuing, named].map(({ isClosed }) => isClosed)).toEqual([false, true, true]);
});

test('maxmemory-clients closes the largest client', () => {
  const proxy = proxyWith({ 'maxmemory-clients': MIB });
  const [small, large] = [stage.connect(proxy), stage.connect(proxy)];
  for (const [client, length] of [
    [small, 400_000],
    [large, 800_000],
  ] as const)
    client.sendBytes(bulks(['SET', 'a', 'x'.repeat(length)]).slice(0, -1));
  stage.sim.pass(200);
  expect([small.isClosed, large.isClosed]).toEqual([false, true]);
  expect(stage.connect(proxy).call('INFO stats')).toContain('evicted_clients:1');
});

test('proto-max-bulk-len limits an argument', () => {
  const client = stage.connect(proxyWith({ 'proto-max-bulk-len': MIB }));
  client.sendBytes(`*1\r\n$${MIB + 1}\r\n`);
  expect(client.take()).toEqual(['-ERR Protocol error: invalid bulk length']);
});

test('timeout closes an idle client, but not one that is blocked or subscribed', () => {
  const proxy = proxyWith({ timeout: 1 });
  const [idle, blocked, subscriber] = [stage.connect(proxy), stage.connect(proxy), stage.connect(proxy)];
  blocked.send('BLPOP empty 0');
  subscriber.call('SUBSCRIBE news');
  stage.sim.pass(3000);
  expect([idle, blocked, subscriber].map(({ isClosed }) => isClosed)).toEqual([true, false, false]);
});

test('timeout spares a client that is slowly reading one large reply', () => {
  const client = stage.connect(proxyWith({ timeout: 1 }));
  client.stopReading();
  client.send('PING');
  for (client.unsentBytes = 7; client.unsentBytes > 0; client.unsentBytes--) stage.sim.pass(500);
  expect(client.isClosed).toBe(false);
  stage.until(() => client.isClosed);
});

test.each([{ timeout: 1 }, { 'maxmemory-clients': 1000 }])(
  '%o applies to a closing client that does not read',
  (limit) => {
    const proxy = proxyWith(limit);
    const client = stage.connect(proxy);
    client.stopReading();
    client.send(['ECHO', 'x'.repeat(2000)], 'QUIT');
    stage.sim.pass(3000);
    expect([client.isAborted, proxy.clients.size]).toEqual([true, 0]);
  },
);

test('a closing client counts towards maxclients until its replies are sent', () => {
  const proxy = proxyWith({ maxclients: 1 });
  const client = stage.connect(proxy);
  client.stopReading();
  client.send('PING');
  client.hangUp();
  stage.until(() => client.isClosed);
  expect(stage.connect(proxy).client).toBe(null);
  client.reset();
  expect(stage.connect(proxy).call('PING')).toBe('PONG');
});

test('messages for a subscriber that does not read are collected into few writes, until the soft limit closes it', () => {
  const single = new ProxyStage({ primaries: 1 });
  const [subscriber, publisher] = [single.connect(), single.connect()];
  subscriber.call('SUBSCRIBE news');
  subscriber.stopReading();
  for (let i = 0; i < 200; i++) publisher.call('PUBLISH news x');
  expect(subscriber.writes).toBeLessThan(100);
  subscriber.resumeReading();
  expect(subscriber.take(200)).toHaveLength(200);
  subscriber.stopReading();
  for (let i = 0; i < 9; i++) publisher.call(['PUBLISH', 'news', 'x'.repeat(MIB)]);
  single.sim.pass(55_000);
  expect(subscriber.isClosed).toBe(false);
  single.until(() => subscriber.isClosed);
});

test('one client cannot open a link for each of any number of passwords', () => {
  const proxy = proxyWith({});
  const client = stage.connect(proxy);
  for (const password of numbers(60)) client.pipeline(`AUTH default ${password}`, 'GET a');
  expect(proxy.links.open.size).toBeLessThan(40);
});
