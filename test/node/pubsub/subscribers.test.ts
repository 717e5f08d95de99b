/** Subscribed clients: statistics, output limits, keyspace notifications and replication of messages. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

function field(text: string, name: string): string {
  return new RegExp(`(?:^|[ \\n])${name}[=:]([^ \\r\\n]*)`).exec(text)?.[1] ?? `no ${name}`;
}

function subscribedClient(server: TestNode, ...subscribe: readonly string[]): TestConnection {
  const client = server.connect();
  client.run(...subscribe);
  return client;
}

describe('Pub/Sub statistics', () => {
  const open = () => {
    const server = new TestNode('save ""');
    const admin = server.connect();
    return { server, admin };
  };

  test('CLIENT LIST counts channels, patterns and shard channels', () => {
    const { server, admin } = open();
    const client = subscribedClient(server, 'SUBSCRIBE', 'a', 'b', 'c');
    client.run('PSUBSCRIBE', 'p', 'q');
    client.run('SSUBSCRIBE', 's');
    const line = admin.run('CLIENT', 'LIST', 'TYPE', 'pubsub');
    expect(['flags', 'sub', 'psub', 'ssub'].map((name) => field(line, name))).toEqual(['P', '3', '2', '1']);
    expect(line.match(/id=/g)).toHaveLength(1);
    expect(admin.run('CLIENT', 'LIST', 'TYPE', 'normal').match(/id=/g)).toHaveLength(1);
  });

  test.each([
    ['SUBSCRIBE', 'UNSUBSCRIBE'],
    ['PSUBSCRIBE', 'PUNSUBSCRIBE'],
    ['SSUBSCRIBE', 'SUNSUBSCRIBE'],
  ])('%s changes the client type to pubsub, and %s changes it back to normal', (begin, end) => {
    const { server, admin } = open();
    const client = subscribedClient(server, begin, 'x');
    expect(admin.run('CLIENT', 'LIST', 'TYPE', 'normal').match(/id=/g)).toHaveLength(1);
    client.run(end);
    expect(admin.run('CLIENT', 'LIST', 'TYPE', 'normal').match(/id=/g)).toHaveLength(2);
  });

  test('INFO counts channels and patterns, not subscribers', () => {
    const { server, admin } = open();
    const readStats = (): string[] =>
      ['pubsub_channels', 'pubsub_patterns', 'pubsubshard_channels'].map((name) =>
        field(admin.run('INFO', 'stats'), name),
      );
    expect(readStats()).toEqual(['0', '0', '0']);
    subscribedClient(server, 'SUBSCRIBE', 'a', 'b');
    const client = subscribedClient(server, 'SUBSCRIBE', 'a');
    client.run('PSUBSCRIBE', 'p');
    client.run('SSUBSCRIBE', 's', 't', 'u');
    expect(readStats()).toEqual(['2', '1', '3']);
    client.close();
    server.host.finishIteration();
    expect(readStats()).toEqual(['2', '0', '0']);
  });

  test('PUBSUB CHANNELS and UNSUBSCRIBE list channels in subscription order', () => {
    const { server, admin } = open();
    const client = subscribedClient(server, 'SUBSCRIBE', 'z', 'a', 'm');
    expect(admin.run('PUBSUB', 'CHANNELS')).toBe('*3\r\n$1\r\nz\r\n$1\r\na\r\n$1\r\nm\r\n');
    expect([...client.run('UNSUBSCRIBE').matchAll(/\r\n(\w)\r\n:/g)].map(([, name]) => name)).toEqual(['z', 'a', 'm']);
  });

  test('subscriptions count as client memory until they are removed', () => {
    const { server, admin } = open();
    const client = server.connect();
    const total = (): number => Number(field(admin.run('CLIENT', 'LIST', 'ID', '2'), 'tot-mem'));
    const before = total();
    const channels = Array.from({ length: 1000 }, (_, i) => `channel:${i}`);
    client.run('SUBSCRIBE', ...channels);
    client.run('SUBSCRIBE', ...channels);
    expect(total() - before).toBeGreaterThan(100_000);
    expect(total() - before).toBeLessThan(200_000);
    client.run('UNSUBSCRIBE', ...channels);
    expect(total()).toBe(before);
  });
});

describe('limits for subscribed clients', () => {
  const LIMITS = 'client-output-buffer-limit pubsub 100kb 50kb 2';
  const message = 'x'.repeat(10_000);

  test('a subscriber that does not read is closed when it exceeds the hard limit', () => {
    const server = new TestNode('save ""', LIMITS);
    const [stalled, publisher] = [subscribedClient(server, 'SUBSCRIBE', 'c'), server.connect()];
    stalled.isReadPaused = true;
    for (let i = 0; i < 9; i++) expect(publisher.run('PUBLISH', 'c', message)).toBe(':1\r\n');
    expect(stalled.open).toBe(true);
    publisher.run('PUBLISH', 'c', message);
    expect(stalled.open).toBe(false);
    expect(publisher.run('PUBLISH', 'c', message)).toBe(':0\r\n');
    expect(server.log.at(-1)).toMatch(
      /^warning: Client id=1 .* scheduled to be closed ASAP for overcoming of output buffer limits\.$/,
    );
  });

  test('the hard limit also applies while a transaction publishes', () => {
    const server = new TestNode('save ""', LIMITS);
    const [client, other, publisher] = [
      subscribedClient(server, 'SUBSCRIBE', 'c'),
      subscribedClient(server, 'SUBSCRIBE', 'c'),
      server.connect(),
    ];
    publisher.run('MULTI');
    for (let i = 0; i < 20; i++) publisher.run('PUBLISH', 'c', message);
    expect(publisher.run('EXEC')).toMatch(/^\*20\r\n:2\r\n.*:0\r\n$/s);
    expect([client.open, other.open, publisher.open]).toEqual([false, false, true]);
  });

  test('a subscriber is closed after exceeding the soft limit for too long', () => {
    const server = new TestNode('save ""', LIMITS);
    const [stalled, publisher] = [subscribedClient(server, 'SUBSCRIBE', 'c'), server.connect()];
    stalled.isReadPaused = true;
    for (let i = 0; i < 9; i++) publisher.run('PUBLISH', 'c', message);
    server.advance(2000);
    expect(stalled.open).toBe(true);
    server.advance(2000);
    expect(stalled.open).toBe(false);
  });

  test('the pubsub limits do not apply to normal clients', () => {
    const server = new TestNode('save ""', LIMITS);
    const [stalled, publisher] = [server.connect(), server.connect()];
    publisher.run('SET', 'k', message);
    stalled.isReadPaused = true;
    for (let i = 0; i < 20; i++) stalled.run('GET', 'k');
    server.advance(5000);
    expect(stalled.open).toBe(true);
  });

  test('the idle timeout does not close subscribed clients', () => {
    const server = new TestNode('save ""', 'timeout 2');
    const [client, ordinary] = [subscribedClient(server, 'SUBSCRIBE', 'c'), server.connect()];
    server.advance(5000);
    expect([client.open, ordinary.open]).toEqual([true, false]);
  });

  test('maxmemory-clients counts subscriptions', () => {
    const server = new TestNode('save ""', 'maxmemory-clients 200kb');
    const [greedy, modest] = [server.connect(), subscribedClient(server, 'SUBSCRIBE', 'c')];
    greedy.run('SUBSCRIBE', ...Array.from({ length: 3000 }, (_, i) => `channel:${i}`));
    server.advance(200);
    expect([greedy.open, modest.open]).toEqual([false, true]);
    expect(modest.run('PING')).toContain('pong');
  });
});

describe('notify-keyspace-events', () => {
  test('no keyspace observer is registered while notifications are disabled', () => {
    const server = new TestNode('save ""');
    const client = server.connect();
    const { engine } = server.node;
    expect(engine.observer).toBeNull();
    client.run('CONFIG', 'SET', 'notify-keyspace-events', 'KEA');
    expect(engine.observer).not.toBeNull();
    client.run('CONFIG', 'SET', 'notify-keyspace-events', 'A');
    expect(engine.observer).toBeNull();
    client.run('CONFIG', 'SET', 'notify-keyspace-events', 'KE');
    expect(engine.observer).toBeNull();
  });

  test('WATCH keeps working when notifications are turned off', () => {
    const server = new TestNode('save ""', 'notify-keyspace-events KEA');
    const [client, other] = [server.connect(), server.connect()];
    const subscriber = subscribedClient(server, 'SUBSCRIBE', '__keyevent@0__:set');
    client.run('WATCH', 'k');
    client.run('CONFIG', 'SET', 'notify-keyspace-events', '');
    client.run('MULTI');
    other.run('SET', 'k', 'v');
    expect(client.run('EXEC')).toBe('*-1\r\n');
    expect(subscriber.take()).toBe('');
    client.run('CONFIG', 'SET', 'notify-keyspace-events', 'E$');
    other.run('SET', 'k', 'v');
    expect(subscriber.take()).toContain('__keyevent@0__:set');
  });

  test('evicting a key publishes an evicted event', () => {
    const server = new TestNode('save ""', 'notify-keyspace-events Ee', 'maxmemory-policy allkeys-lru');
    const [client, subscriber] = [server.connect(), subscribedClient(server, 'SUBSCRIBE', '__keyevent@0__:evicted')];
    client.run('SET', 'k', 'x'.repeat(100_000));
    client.run('CONFIG', 'SET', 'maxmemory', '1');
    client.run('PING');
    expect(subscriber.take()).toBe('*3\r\n$7\r\nmessage\r\n$22\r\n__keyevent@0__:evicted\r\n$1\r\nk\r\n');
  });

  test('active expiry of a key publishes an expired event', () => {
    const server = new TestNode('save ""', 'notify-keyspace-events Ex');
    const [client, subscriber] = [server.connect(), subscribedClient(server, 'SUBSCRIBE', '__keyevent@0__:expired')];
    client.run('SET', 'k', 'v', 'PX', '50');
    server.advance(400);
    expect(subscriber.take()).toBe('*3\r\n$7\r\nmessage\r\n$22\r\n__keyevent@0__:expired\r\n$1\r\nk\r\n');
  });
});

describe('propagation to replicas', () => {
  const streamOf = (server: TestNode): string[] => {
    const parts: string[] = [];
    server.node.dispatcher.propagation.setSink('stream', {
      append: (bytes, from, to) => void parts.push(Buffer.from(bytes.subarray(from, to)).toString('latin1')),
    });
    return parts;
  };
  const request = (...args: readonly string[]): string =>
    `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;

  test.each(['PUBLISH', 'SPUBLISH'])('%s is propagated even without local subscribers', (command) => {
    const server = new TestNode('save ""');
    const stream = streamOf(server);
    server.connect().run(command, 'c', 'm');
    expect(stream.join('')).toBe(request('SELECT', '0') + request(command, 'c', 'm'));
  });

  test('PUBLISH is propagated inside its transaction', () => {
    const server = new TestNode('save ""');
    const stream = streamOf(server);
    const client = server.connect();
    for (const line of ['MULTI', 'SET k v', 'PUBLISH c m', 'EXEC']) client.cmd(line);
    const commands = [['SELECT', '0'], ['MULTI'], ['SET', 'k', 'v'], ['PUBLISH', 'c', 'm'], ['EXEC']];
    expect(stream.join('')).toBe(commands.map((args) => request(...args)).join(''));
  });

  test('keyspace notifications are not propagated, because replicas generate their own', () => {
    const server = new TestNode('save ""', 'notify-keyspace-events KEA');
    subscribedClient(server, 'PSUBSCRIBE', '*');
    const stream = streamOf(server);
    server.connect().cmd('SET k v');
    expect(stream.join('')).toBe(request('SELECT', '0') + request('SET', 'k', 'v'));
  });
});
