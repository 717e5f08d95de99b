/** Client-side caching on a complete node: overhead, the table limit, and improvements over Redis 7.0.15. */
import { describe, expect, test } from 'vitest';
import { ALERT } from '../../../src/commands/command-checks.js';
import { keySlot } from '../../../src/slots/key-slot.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';

const invalid = (...keys: readonly string[]): string =>
  `>2\r\n$10\r\ninvalidate\r\n*${keys.length}\r\n${keys.map((key) => `$${key.length}\r\n${key}\r\n`).join('')}`;

/** Connects a RESP3 client with tracking enabled. */
function reader(server: TestNode, ...options: readonly string[]): TestConnection {
  const client = server.connect();
  client.cmd('HELLO 3');
  expect(client.run('CLIENT', 'TRACKING', 'ON', ...options)).toBe('+OK\r\n');
  return client;
}

function trackingStats(client: TestConnection): number[] {
  const info = client.cmd('INFO everything');
  return [...info.matchAll(/\r\ntracking_\w+:(\d+)/g)].map(([, figure]) => Number(figure));
}

describe('overhead of client tracking', () => {
  test('tracking is inactive before the first client enables it and after the last one disconnects', () => {
    const server = new TestNode('save ""');
    const { engine, checks, tracking } = server.node;
    const other = server.connect();
    const isIdle = () =>
      engine.observer === null && (checks.alert & ALERT.tracked) === 0 && tracking.readKeys.usedBytes === 0;
    expect(isIdle()).toBe(true);
    const [a, b] = [reader(server), reader(server)];
    a.cmd('MGET a b c');
    b.cmd('GET a');
    expect(trackingStats(other)).toEqual([2, 3, 4, 0]);
    a.cmd('CLIENT TRACKING off');
    b.close();
    server.host.finishIteration();
    expect(trackingStats(other)).toEqual([0, 3, 4, 0]);
    a.close();
    server.host.finishIteration();
    other.cmd('SET a 1');
    expect(trackingStats(other)).toEqual([0, 0, 0, 0]);
    expect(isIdle()).toBe(true);
  });

  test('the tracking table counts toward used memory', () => {
    const server = new TestNode('save ""');
    const client = reader(server);
    const before = server.node.memory.usedBytes();
    for (let i = 0; i < 1000; i++) client.cmd(`GET ${'k'.repeat(50)}${i}`);
    expect(server.node.memory.usedBytes() - before).toBeGreaterThan(70_000);
    client.cmd('FLUSHALL');
    expect(server.node.memory.usedBytes()).toBeLessThan(before + 10_000);
  });
});

describe('tracking-table-max-keys', () => {
  test('keys above the limit are invalidated before the next reply', () => {
    const server = new TestNode('save ""', 'tracking-table-max-keys 2');
    const client = reader(server);
    client.cmd('MGET a b c');
    const heard = client.cmd('PING');
    expect(['a', 'b', 'c'].map((key) => `${invalid(key)}+PONG\r\n`)).toContain(heard);
    expect(trackingStats(client)).toEqual([1, 2, 2, 0]);
  });

  test('a lowered limit is enforced in the background', () => {
    const server = new TestNode('save ""');
    const client = reader(server);
    client.run('MGET', ...Array.from({ length: 1000 }, (_, i) => `k${i}`));
    client.cmd('CONFIG SET tracking-table-max-keys 10');
    server.advance(1500);
    expect(client.take().match(/invalidate/g)?.length).toBe(990);
    expect(trackingStats(client)).toEqual([1, 10, 10, 0]);
  });
});

describe('keys that the server deletes', () => {
  test('an evicted key is invalidated before the reply to the command that caused the eviction', () => {
    const server = new TestNode('save ""', 'maxmemory-policy allkeys-lru');
    const client = reader(server);
    client.run('SET', 'old', 'x'.repeat(100_000));
    client.cmd('GET old');
    client.cmd(`CONFIG SET maxmemory ${server.node.memory.usedBytes() + 50_000}`);
    server.advance(2000);
    expect(client.run('SET', 'new', 'x'.repeat(100_000))).toBe(`${invalid('old')}+OK\r\n`);
  });

  test('tracked keys are invalidated when the node loses their slot', () => {
    const server = new TestNode('save ""');
    const client = reader(server);
    client.cmd('SET a 1');
    client.cmd('GET a');
    server.node.slotsLost([keySlot(Buffer.from('a'), 0, 1)]);
    server.host.finishIteration();
    expect(client.take()).toBe(invalid('a'));
  });
});

test('a REDIRECT target gets invalidations for its own writes after the reply, and not inside EXEC', () => {
  const server = new TestNode('save ""');
  const listener = server.connect();
  listener.cmd('HELLO 3');
  const client = reader(server, 'REDIRECT', String(listener.client?.id));
  client.cmd('MGET a b');
  expect(listener.cmd('SET a 1')).toBe(`+OK\r\n${invalid('a')}`);
  for (const line of ['MULTI', 'SET b 1', 'PING']) listener.cmd(line);
  expect(listener.cmd('EXEC')).toBe(`*2\r\n+OK\r\n+PONG\r\n${invalid('b')}`);
});

test('enabling BCAST within a pipeline sends invalidations only for later writes', () => {
  const server = new TestNode('save ""');
  const client = server.connect();
  client.cmd('HELLO 3');
  const turn = ['SET a 1', 'SET b 1', 'CLIENT TRACKING ON BCAST', 'SET b 2', 'SET c 1'];
  client.send(Buffer.from(`${turn.join('\r\n')}\r\n`));
  expect(client.take()).toBe(`${'+OK\r\n'.repeat(5)}${invalid('b', 'c')}`);
});
