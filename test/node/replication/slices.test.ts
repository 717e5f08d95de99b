/**
 * Replication must not block the event loop for long. The tests assign a simulated cost to each byte and command, and
 * measure the work done in each event-loop iteration.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { primaryWithReplicas } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';
import { TestNode } from '../../support/test-node.js';
import { connectedReplica, type OneLinkHost } from '../../support/one-link.js';
import type { Node } from '../../../src/node/node.js';

const MAX_MS = 20;
/** The most that libuv reads from one socket in one event-loop iteration. */
const CHUNK_BYTES = 64 * 1024;
const CHUNKS_A_TURN = 32;
/** A slow machine that loads 10 MB or runs 200,000 commands per second. */
const MS_A_BYTE = 0.0001;
const MS_A_COMMAND = 0.005;

const KEYS = 60_000;

afterEach(() => vi.restoreAllMocks());

const populated = (keys: number): Buffer => {
  const server = new TestNode('enable-debug-command yes', 'rdbcompression no');
  const client = server.connect();
  client.run('DEBUG', 'POPULATE', String(keys), 'key', '32');
  client.run('SAVE');
  return Buffer.from(server.host.pages.get('dump.rdb') ?? []);
};

/** Feeds bytes as libuv does until all work is done. Returns the longest iteration in simulated ms. */
function deliver(host: OneLinkHost, bytes: Buffer, work: () => number): number {
  let longest = 0;
  let at = 0;
  let idle = 0;
  while (idle < 5) {
    const before = work();
    const from = at;
    for (let n = 0; n < CHUNKS_A_TURN && at < bytes.length && !host.isPaused; n++) {
      host.events?.onBytes(bytes.subarray(at, at + CHUNK_BYTES));
      at += CHUNK_BYTES;
    }
    host.endIteration();
    host.advance(1); // lets a background fsync complete
    longest = Math.max(longest, work() - before);
    idle = at === from && work() === before ? idle + 1 : 0;
  }
  expect(at).toBeGreaterThanOrEqual(bytes.length);
  return longest;
}

/** Advances the clock in proportion to the work done. */
function priced(host: OneLinkHost, node: Node): () => number {
  let loaded = 0;
  const feed = RdbLoader.prototype.feed;
  vi.spyOn(RdbLoader.prototype, 'feed').mockImplementation(function (this: RdbLoader, bytes) {
    loaded += bytes.length;
    return feed.call(this, bytes);
  });
  const work = (): number => loaded * MS_A_BYTE + node.dispatcher.processed * MS_A_COMMAND;
  const base = host.nowMs;
  host.monotonicMs = () => base + work();
  return work;
}

describe('a replica', () => {
  const file = populated(KEYS);

  test.each(['disabled', 'on-empty-db', 'swapdb'])(
    'loads the RDB incrementally, without blocking the event loop, with repl-diskless-load %s',
    (mode) => {
      const { host, node } = connectedReplica(`repl-diskless-load ${mode}`);
      host.hasManualIterations = true;
      host.receive('+PONG\r\n');
      host.receive('+OK\r\n+OK\r\n');
      host.receive(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${file.length}\r\n`);
      const work = priced(host, node);
      const longest = deliver(host, file, work);
      expect(node.engine.size).toBe(KEYS);
      expect(node.replication.isConnected).toBe(true);
      expect(work()).toBeGreaterThan(5 * MAX_MS);
      expect(longest).toBeLessThan(MAX_MS);
    },
  );

  test('stops reading from the primary until the received RDB is loaded', () => {
    const { host, node } = connectedReplica();
    host.hasManualIterations = true;
    host.receive('+PONG\r\n');
    host.receive('+OK\r\n+OK\r\n');
    const small = populated(10);
    host.clockReadMicros = MAX_MS * 1000;
    host.receive(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${small.length}\r\n${small.toString('latin1')}`);
    for (let turn = 0; turn < 3; turn++) {
      host.endIteration(); // the fsync has not completed yet
      expect([host.isPaused, node.engine.size]).toEqual([true, 0]);
    }
    host.advance(1);
    host.endIteration();
    expect([host.isPaused, node.engine.size]).toEqual([false, 10]);
  });

  test('applies a long replication stream incrementally, without blocking the event loop', () => {
    const { host, node } = connectedReplica();
    host.hasManualIterations = true;
    host.receive('+PONG\r\n');
    host.receive('+OK\r\n+OK\r\n');
    const empty = populated(0);
    host.receive(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${empty.length}\r\n`);
    const sets = Array.from({ length: KEYS }, (_, i) => encodeRequest(['SET', `key:${i}`, 'v']));
    const work = priced(host, node);
    const longest = deliver(host, Buffer.concat([empty, ...sets]), work);
    expect(node.engine.size).toBe(KEYS);
    expect(work()).toBeGreaterThan(5 * MAX_MS);
    expect(longest).toBeLessThan(MAX_MS);
  });
});

describe('a primary', () => {
  test('limits the bytes sent to a lagging replica in each event-loop iteration, even over a fast link', () => {
    const { all, nodes } = primaryWithReplicas(2, 'repl-backlog-size 30mb', 'client-output-buffer-limit replica 0 0 0');
    const [primary] = nodes as [PeerNode, PeerNode];
    const [replica] = primary.node.replication.replicas.clients;
    if (replica === undefined) throw new Error('nobody follows');
    let queued = 2 ** 30;
    let written = 0;
    Object.assign(replica.link, {
      queuedBytes: () => queued,
      write: (bytes: Uint8Array) => (written += bytes.length),
    });
    for (let i = 0; i < 200; i++) primary.run('SET', 'big', 'x'.repeat(100_000));
    all.advance(1);
    expect(written).toBe(0);
    queued = 0;
    let longest = 0;
    const ends: (() => void)[] = [];
    primary.host.endOfIteration = (run) => void ends.push(run);
    for (let turn = 0; turn < 200; turn++) {
      const before = written;
      primary.host.nowMs = Math.floor(primary.host.nowMs);
      all.advance(1);
      for (const run of ends.splice(0)) run();
      longest = Math.max(longest, written - before);
    }
    expect(written).toBeGreaterThan(20_000_000);
    expect(longest).toBeLessThan(3_000_000);
  });
});
