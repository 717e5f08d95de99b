/** The work for one write does not grow with the clients that it does not concern. */
import { afterEach, expect, test, vi } from 'vitest';
import { KeyNumbers } from '../../../src/keyspace/tracking/key-numbers.js';
import { type TestConnection, TestNode } from '../../support/test-node.js';

const CLIENTS = 200;

afterEach(() => vi.restoreAllMocks());

function crowd(server: TestNode, commandOf: (i: number) => string): TestConnection[] {
  return Array.from({ length: CLIENTS }, (_, i) => {
    const connection = server.connect();
    connection.run('HELLO', '3');
    connection.run(...commandOf(i).split(' '));
    return connection;
  });
}

/** Counts the reads and writes of a field in all objects. */
function countAccesses(objects: Iterable<unknown>, field: string): { count: number } {
  const accesses = { count: 0 };
  for (const object of objects) {
    let value = (object as Record<string, unknown>)[field];
    const access = (next = value): unknown => {
      accesses.count++;
      return (value = next);
    };
    Object.defineProperty(object, field, { get: access, set: access });
  }
  return accesses;
}

test('XADD serves the oldest consumer of each group without visiting the others', () => {
  const server = new TestNode();
  const producer = server.connect();
  for (const group of ['g0', 'g1']) producer.run('XGROUP', 'CREATE', 's', group, '$', 'MKSTREAM');
  const consumers = crowd(server, (i) => `XREADGROUP GROUP g${i % 2} c${i} BLOCK 0 STREAMS s >`);
  const visits = countAccesses(server.node.clients.all.values(), 'waiter');
  producer.run('XADD', 's', '1-1', 'f', 'v');
  expect(visits.count).toBeLessThan(30);
  const reader = server.connect();
  reader.run('XREAD', 'BLOCK', '0', 'STREAMS', 's', '$');
  producer.run('XADD', 's', '2-1', 'f', 'v');
  const ids = [...consumers.slice(0, 5), reader].map((each) => /\d-1/.exec(each.take())?.[0]);
  expect(ids).toEqual(['1-1', '1-1', '2-1', '2-1', undefined, '2-1']);
});

test.each(['q', 'q#'])('RPUSH wakes one client of BLPOP %s without visiting the others', (key) => {
  const server = new TestNode();
  crowd(server, (i) => `BLPOP ${key.replace('#', `${i}`)} 100`);
  const visits = countAccesses(server.node.clients.all.values(), 'waiter');
  server.connect().run('RPUSH', key.replace('#', '7'), 'job');
  expect(server.node.blocking.timedCount).toBe(CLIENTS - 1);
  expect(visits.count).toBeLessThan(30);
});

test('the end of a WAIT does not visit the other waiting clients', () => {
  const server = new TestNode();
  crowd(server, () => 'WAIT 1 10');
  const { waits } = server.node.replication;
  const visits = countAccesses(Reflect.get(waits, 'waiters').values(), 'client');
  server.advance(20);
  expect([waits.size, visits.count]).toEqual([0, 0]);
});

test('only the first write to a key visits its watchers', () => {
  const server = new TestNode();
  const watchers = crowd(server, () => 'WATCH k');
  server.connect().run('SET', 'k', '1');
  const visits = countAccesses(server.node.clients.all.values(), 'isWatchDirty');
  server.connect().run('SET', 'k', '2');
  expect([visits.count, server.node.watchedKeys.keyCount]).toEqual([0, 1]);
  for (const each of watchers) expect(each.run('MULTI') + each.run('EXEC')).toBe('+OK\r\n_\r\n');
  expect(server.node.watchedKeys.keyCount).toBe(0);
});

test('repeating WATCH after each write does not accumulate watches', () => {
  const server = new TestNode();
  const client = server.connect();
  for (let i = 0; i < 10; i++) {
    client.run('WATCH', 'k');
    client.run('SET', 'k', 'v');
  }
  expect([...Reflect.get(server.node.watchedKeys, 'byWatcher').values()].flat()).toHaveLength(1);
  expect(client.run('MULTI') + client.run('EXEC')).toBe('+OK\r\n*-1\r\n');
});

test('a tracked read does not decode all other readers of the key', () => {
  const server = new TestNode();
  const readers = crowd(server, () => 'CLIENT TRACKING ON');
  const decode = vi.spyOn(KeyNumbers.prototype, 'numberAt');
  for (let i = 0; i < CLIENTS; i++) readers[(i * 7) % CLIENTS]!.run('GET', 'k');
  expect(decode.mock.calls.length).toBeLessThan(CLIENTS * Math.log2(CLIENTS));
  server.connect().run('SET', 'k', 'v');
  expect(readers.filter((each) => !each.take().includes('invalidate'))).toEqual([]);
});

test('a write is not compared with every BCAST prefix', () => {
  const server = new TestNode();
  const readers = crowd(server, (i) => `CLIENT TRACKING ON BCAST PREFIX p${i}`);
  const comparisons = countAccesses(Reflect.get(server.node.tracking, 'broadcasts').prefixes.values(), 'bytes');
  server.connect().run('MSET', 'p123:k', 'v', 'other', 'v');
  expect(readers.flatMap((each, i) => (each.take().includes('p123:k') ? i : []))).toEqual([1, 12, 123]);
  expect(comparisons.count).toBe(0);
});
