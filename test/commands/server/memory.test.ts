/** MEMORY: golden replies from Redis, and consistency of the reported numbers. */
import { describe, expect, test } from 'vitest';
import { type Reply, ReplyReader } from '../../../src/resp/reply-reader.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('memory');

/** The MEMORY STATS fields of Redis 7.0.15 with one database. */
const STATS = [
  'peak.allocated total.allocated startup.allocated replication.backlog clients.slaves clients.normal cluster.links',
  'aof.buffer lua.caches functions.caches db.0 overhead.total keys.count keys.bytes-per-key dataset.bytes',
  'dataset.percentage peak.percentage allocator.allocated allocator.active allocator.resident',
  'allocator-fragmentation.ratio allocator-fragmentation.bytes allocator-rss.ratio allocator-rss.bytes',
  'rss-overhead.ratio rss-overhead.bytes fragmentation fragmentation.bytes',
].join(' ');

function parsed(bytes: Buffer): Reply {
  const replies: Reply[] = [];
  new ReplyReader({ onReply: (reply) => replies.push(reply), onProtocolError: (reason) => expect.fail(reason) }).feed(
    bytes,
  );
  return replies[0] ?? null;
}

function statsOf(client: TestConnection): Map<string, Reply> {
  const flat = parsed(client.runBytes(['MEMORY', 'STATS']));
  const stats = new Map<string, Reply>();
  if (Array.isArray(flat)) for (let i = 0; i < flat.length; i += 2) stats.set(String(flat[i]), flat[i + 1] ?? null);
  return stats;
}

function usage(client: TestConnection, key: string): number {
  return Number(client.cmd(`MEMORY USAGE ${key}`).slice(1));
}

describe('MEMORY STATS', () => {
  test('reports the fields of Redis 7.0.15, with consistent totals', () => {
    const client = new TestNode().connect();
    for (let i = 0; i < 100; i++) client.run('SET', `k${i}`, 'x'.repeat(1000));
    const stats = statsOf(client);
    expect([...stats.keys()].join(' ')).toBe(STATS);
    const metric = (name: string): number => Number(stats.get(name));
    expect(metric('keys.count')).toBe(100);
    expect(metric('dataset.bytes')).toBeGreaterThan(100_000);
    expect(metric('overhead.total') + metric('dataset.bytes')).toBe(metric('total.allocated'));
    expect(metric('peak.allocated')).toBeGreaterThanOrEqual(metric('total.allocated'));
  });

  test('replies with nested maps in RESP3', () => {
    const client = new TestNode().connect();
    client.cmd('HELLO 3');
    client.cmd('SET k v');
    const reply = client.cmd('MEMORY STATS');
    expect(reply.startsWith('%28\r\n$14\r\npeak.allocated\r\n:')).toBe(true);
    expect(reply).toContain('$4\r\ndb.0\r\n%3\r\n$23\r\noverhead.hashtable.main\r\n:');
    expect(reply).toContain('$18\r\ndataset.percentage\r\n,');
  });
});

describe('MEMORY USAGE', () => {
  test('reports the size of an expired key without deleting it', () => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    client.cmd('SET k v PX 5');
    const alive = usage(client, 'k');
    server.advance(10);
    expect([usage(client, 'k'), client.cmd('DBSIZE'), client.cmd('EXISTS k')]).toEqual([alive, ':1\r\n', ':0\r\n']);
    expect(client.cmd('MEMORY USAGE k')).toBe('$-1\r\n');
  });

  test('reports the size of the memory block that holds a string', () => {
    const client = new TestNode().connect();
    client.cmd('SET k v');
    expect(usage(client, 'k')).toBe(20); // a block of 16 bytes, and a bucket
    client.run('SET', 'k', 'x'.repeat(10_000));
    expect(usage(client, 'k')).toBeGreaterThan(10_000);
    expect(usage(client, 'k')).toBeLessThan(13_000);
  });

  test('includes all elements of a collection', () => {
    const client = new TestNode().connect();
    for (let i = 0; i < 1000; i++) client.run('ZADD', 'z', `${i}`, `member number ${i}`);
    expect(usage(client, 'z')).toBeGreaterThan(1000 * 16);
  });

  test.each(['SADD', 'HSET', 'ZADD', 'RPUSH'])(
    'estimates the size of a collection built by %s from samples, and is exact with SAMPLES 0',
    (verb) => {
      const client = new TestNode().connect();
      const [before, after] = [verb === 'ZADD' ? ['1'] : [], verb === 'HSET' ? ['v'] : []];
      client.run(verb, 'k', ...before, 'a'.repeat(100), ...after); // too long for a listpack
      for (let i = 0; i < 5000; i++) client.run(verb, 'k', ...before, `member ${i + 10_000}`, ...after);
      const exact = usage(client, 'k SAMPLES 0');
      expect(usage(client, 'k SAMPLES 1000000')).toBe(exact);
      expect(usage(client, 'k')).toBe(usage(client, 'k SAMPLES 5'));
      expect(usage(client, 'k') / exact).toBeGreaterThan(0.7);
      expect(usage(client, 'k') / exact).toBeLessThan(1.5);
    },
  );
});

describe('MEMORY DOCTOR', () => {
  test('reports that an empty server has too little data to analyse', () => {
    expect(new TestNode().connect().cmd('MEMORY DOCTOR')).toContain('too little data');
  });

  test('reports a past memory peak', () => {
    const client = new TestNode().connect();
    client.run('SET', 'big', 'x'.repeat(20_000_000));
    client.run('SET', 'small', 'x'.repeat(7_000_000));
    client.cmd('INFO memory');
    client.cmd('DEL big');
    expect(client.cmd('MEMORY DOCTOR')).toContain(' * Peak memory:');
  });

  test('finds no problem on a healthy server', () => {
    const server = new TestNode();
    const client = server.connect();
    client.run('SET', 'k', 'x'.repeat(20_000_000));
    expect(client.cmd('MEMORY DOCTOR')).toContain('No memory problems');
  });
});

describe('empty arena segments that are kept for reuse', () => {
  const MIB = 1 << 20;
  /** The size in MiB of the spare segment that the arena keeps while it holds a lot of memory. */
  const RESERVE = 16;

  function emptied(): { server: TestNode; client: TestConnection; held: () => number } {
    const server = new TestNode();
    const client = server.connect();
    for (let i = 0; i < 20; i++) client.run('SET', `k${i}`, Buffer.alloc(2 * MIB));
    client.run('FLUSHALL');
    return { server, client, held: () => server.node.engine.arena.held / MIB };
  }

  test('are released one to two seconds after FLUSHALL', () => {
    const { server, held } = emptied();
    server.advance(500);
    expect(held()).toBe(48 + RESERVE);
    server.advance(1600);
    expect(held()).toBe(0);
  });

  test('are released after ten to twenty seconds while most segments are in use', () => {
    const { server, client, held } = emptied();
    for (let i = 0; i < 16; i++) client.run('SET', `k${i}`, Buffer.alloc(2 * MIB - 100));
    server.advance(9000);
    expect(held()).toBe(1 + 48 + RESERVE);
    server.advance(11_100);
    expect(held()).toBe(1 + 32 + RESERVE);
  });

  test('are released immediately by MEMORY PURGE', () => {
    const { client, held } = emptied();
    expect(held()).toBe(48 + RESERVE);
    expect(client.cmd('MEMORY PURGE')).toBe('+OK\r\n');
    expect(held()).toBe(0);
  });
});
