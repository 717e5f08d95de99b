/** maxmemory-clients: which clients are evicted when all clients together use too much memory. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

const KB = 1024;
const MB = 1024 * KB;

/** Sends most of an argument of this size, so that the client keeps it buffered. */
function hold(client: TestConnection, bytes: number): TestConnection {
  client.send(Buffer.from(`*1\r\n$${bytes}\r\n${'v'.repeat(bytes - 10)}`));
  return client;
}

function evictedBy(client: TestConnection): number {
  return Number(/evicted_clients:(\d+)/.exec(client.cmd('INFO stats'))?.[1]);
}

/** Creates clients that buffer the given sizes in KB, and one more client for inspecting the server. */
function withClients(sizes: readonly number[], ...conf: readonly string[]) {
  const server = new TestNode(...conf);
  const holders = sizes.map((kb) => hold(server.connect(), kb * KB));
  const watcher = server.connect();
  return { server, watcher, holders, open: () => holders.map((holder) => holder.open) };
}

describe('maxmemory-clients eviction', () => {
  test('no client is evicted without a limit', () => {
    const { open } = withClients([4000, 4000]);
    expect(open()).toEqual([true, true]);
  });

  test('a client that exceeds the limit by itself is evicted', () => {
    const { server, open, watcher } = withClients([500, 3000], 'maxmemory-clients 2mb');
    expect(open()).toEqual([true, false]);
    expect(evictedBy(watcher)).toBe(1);
    expect(server.log.find((line) => line.includes('Evicting'))).toMatch(
      /^notice: Evicting client: id=2 addr=127\.0\.0\.1:50001 .* resp=2 /,
    );
    watcher.cmd('CONFIG RESETSTAT');
    expect(evictedBy(watcher)).toBe(0);
  });

  test('the largest clients are evicted first, until the remaining clients fit within the limit', () => {
    const { open, watcher } = withClients([200, 1600, 400, 800]);
    expect(watcher.cmd('CONFIG SET maxmemory-clients 2mb')).toBe('+OK\r\n');
    expect(open()).toEqual([true, false, true, true]);
    watcher.cmd('CONFIG SET maxmemory-clients 600kb');
    expect(open()).toEqual([true, false, false, false]);
  });

  test('the limit can be a percentage of maxmemory', () => {
    const { open, watcher } = withClients([300, 300]);
    watcher.cmd('CONFIG SET maxmemory-clients 5%');
    expect(open()).toEqual([true, true]); // maxmemory is not set yet
    watcher.cmd('CONFIG SET maxmemory 10mb');
    expect(open().filter((isOpen) => isOpen)).toHaveLength(1);
  });

  test('a very small limit is raised to a minimum so that clients can still send commands', () => {
    const { watcher, open } = withClients([20], 'maxmemory-clients 1');
    expect(watcher.cmd('PING')).toBe('+PONG\r\n');
    expect(open()).toEqual([true]);
  });
});

describe('memory counted by maxmemory-clients', () => {
  test.each<[string, (client: TestConnection) => void]>([
    [
      'queued commands',
      (client) => {
        client.cmd('MULTI');
        for (let i = 0; i < 5 && client.open; i++) client.run('SET', 'k', 'v'.repeat(100 * KB));
      },
    ],
    [
      'watched keys',
      (client) => {
        for (let i = 0; i < 3000 && client.open; i++) client.cmd(`WATCH ${i}`);
      },
    ],
  ])('%s count towards the limit', (_, fill) => {
    const server = new TestNode('maxmemory-clients 200kb');
    const client = server.connect();
    fill(client);
    expect(client.open).toBe(false);
  });

  // Redis 7.0 reports qbuf=3 and qbuf-free=499997 for the first client, and evicts the second.
  test('an argument counts with its declared length before it has arrived', () => {
    const server = new TestNode('maxmemory-clients 1mb');
    const [small, large, watcher] = [server.connect(), server.connect(), server.connect()];
    small.send(Buffer.from('*1\r\n$500000\r\nvvv'));
    large.send(Buffer.from('*1\r\n$2000000\r\nvvv'));
    const fieldOfSmall = (name: string) => Number(new RegExp(` ${name}=(\\d+)`).exec(watcher.cmd('CLIENT LIST'))?.[1]);
    expect(fieldOfSmall('qbuf')).toBe(3);
    expect(fieldOfSmall('qbuf-free')).toBeGreaterThanOrEqual(499_997);
    expect([small.open, large.open]).toEqual([true, false]);
    const declared = fieldOfSmall('tot-mem');
    expect(declared).toBeGreaterThan(500_000);
    for (let i = 0; i < 9; i++) small.send(Buffer.alloc(50_000, 'v'));
    expect(fieldOfSmall('tot-mem')).toBe(declared);
  });

  test('a declared length evicts no key', () => {
    const server = new TestNode('maxmemory 10mb', 'maxmemory-policy allkeys-lru');
    const watcher = server.connect();
    watcher.cmd('SET a 1');
    server.connect().send(Buffer.from('*1\r\n$100000000\r\nvvv'));
    // The memory of clients is measured at most once per millisecond.
    server.advance(10);
    watcher.cmd('SET b 2');
    expect(watcher.cmd('DBSIZE')).toBe(':2\r\n');
  });

  test('buffers of completed requests do not count', () => {
    const server = new TestNode('maxmemory-clients 1mb');
    const client = server.connect();
    for (let i = 0; i < 20; i++) expect(client.run('SET', 'k', 'v'.repeat(300 * KB))).toBe('+OK\r\n');
    expect(evictedBy(client)).toBe(0);
  });
});

describe('maxmemory-clients exemptions and eviction order', () => {
  test('a client with CLIENT NO-EVICT ON is not evicted, and the over-limit warning is logged once', () => {
    const server = new TestNode('maxmemory-clients 1mb');
    const client = server.connect();
    client.cmd('CLIENT NO-EVICT ON');
    hold(client, 2 * MB);
    expect(client.open).toBe(true);
    server.advance(1000);
    const complaint = 'warning: Clients still exceed maxmemory-clients, but none of those left may be evicted';
    expect(server.log.filter((line) => line === complaint)).toHaveLength(1);
  });

  test('clients are evicted before keys', () => {
    const server = new TestNode('maxmemory 10mb', 'maxmemory-policy allkeys-lru', 'maxmemory-clients 4mb');
    const watcher = server.connect();
    for (let i = 0; i < 50; i++) watcher.run('SET', `${i}`, 'v'.repeat(100 * KB));
    for (let i = 0; i < 10; i++) hold(server.connect(), MB);
    expect(watcher.cmd('DBSIZE')).toBe(':50\r\n');
    expect(evictedBy(watcher)).toBeGreaterThan(0);
  });
});

describe('when the JavaScript heap is nearly full', () => {
  test.each([
    ['MULTI', 'PING'],
    ['PING', 'SUBSCRIBE channel'],
    ['PING', 'PSUBSCRIBE pattern'],
    ['PING', 'WATCH key'],
  ])('a client that sends %s and then many %s commands is closed, even without maxmemory-clients', (first, line) => {
    const { server, open, watcher } = withClients([4000]);
    const filler = server.connect();
    filler.cmd(first);
    const requests = Array.from({ length: 20_000 }, (_, i) =>
      line.includes(' ') ? `${line}:${i}\r\n` : `${line}\r\n`,
    );
    filler.send(Buffer.from(requests.join('')));
    expect(filler.open).toBe(true);
    server.host.heapIsShort = true;
    watcher.run('ECHO', 'x'.repeat(70_000));
    expect([filler.open, watcher.open, ...open()]).toEqual([false, true, true]);
  });
});

test('tracking prefixes count as client memory until tracking is turned off', () => {
  const client = new TestNode('maxmemory-clients 200kb').connect();
  const track = (letter: string) => client.run('CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', letter.repeat(30 * KB));
  for (const letter of 'abc') track(letter);
  client.cmd('CLIENT TRACKING OFF');
  for (const letter of 'def') track(letter);
  expect(client.open).toBe(true);
  track('g');
  expect(client.open).toBe(false);
});
