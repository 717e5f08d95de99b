/**
 * INFO, CLIENT LIST and MEMORY STATS report the buffers that a peer can grow. redis-server 7.0.15 reports each of them
 * in the same fields.
 */
import { expect, test } from 'vitest';
import { expectSame, field, pair } from '../support/replication.js';
import type { PeerNode } from '../support/test-network.js';

const VALUE = 'x'.repeat(100_000);
const BYTES = 30 * VALUE.length;

function write(primary: PeerNode): void {
  for (let i = 0; i < 30; i++) primary.run('SET', 'big', VALUE);
}

const info = (node: PeerNode, name: string): number => Number(field(node, name));

/** Returns the largest value of a CLIENT LIST field among the clients of a type. */
function listed(node: PeerNode, type: string, name: string): number {
  const values = node.text('CLIENT', 'LIST', 'TYPE', type).matchAll(new RegExp(` ${name}=(\\d+)`, 'g'));
  return Math.max(...Array.from(values, ([, value]) => Number(value)));
}

test('a paused replica reports the stream that it holds, and evicts neither keys nor its primary for it', () => {
  const { all, primary, replica } = pair();
  const limits = 'maxmemory 2mb maxmemory-policy allkeys-lru replica-ignore-maxmemory no maxmemory-clients 1mb';
  expect(replica.run('CONFIG', 'SET', ...limits.split(' '), 'repl-backlog-size', '16kb')).toBe('+OK\r\n');
  replica.run('CLIENT', 'PAUSE', '10000', 'WRITE');
  write(primary);
  all.advance(200);
  for (const name of ['used_memory', 'used_memory_overhead', 'mem_clients_normal', 'client_recent_max_input_buffer'])
    expect(info(replica, name), name).toBeGreaterThan(BYTES);
  expect(info(replica, 'used_memory') - info(replica, 'mem_not_counted_for_evict')).toBeLessThan(2 ** 21);
  for (const name of ['qbuf', 'tot-mem']) expect(listed(replica, 'master', name), name).toBeGreaterThan(BYTES);
  expect(Number(/clients\.normal\r\n:(\d+)/.exec(replica.run('MEMORY', 'STATS'))?.[1])).toBeGreaterThan(BYTES);
  replica.run('CLIENT', 'UNPAUSE');
  all.advance(200);
  expect(listed(replica, 'master', 'qbuf')).toBe(0);
  expect([info(replica, 'evicted_keys'), info(replica, 'evicted_clients')]).toEqual([0, 0]);
  expectSame(primary, replica);
});

test("maxmemory-clients does not close the link during a large transaction of the primary's", () => {
  const { all, primary, replica } = pair();
  replica.run('CONFIG', 'SET', 'maxmemory-clients', '1mb');
  const stream = replica.node.replication.primaryLink.stream!;
  stream.feed(
    Buffer.from(`*1\r\n$5\r\nMULTI\r\n${`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n${VALUE}\r\n`.repeat(30)}`),
  );
  all.advance(300);
  expect(listed(replica, 'master', 'multi-mem')).toBeGreaterThan(BYTES);
  expect([info(replica, 'evicted_clients'), info(primary, 'sync_partial_ok')]).toEqual([0, 0]);
});

test('a replica that does not read has the unsent stream as its output buffer, which counts once', () => {
  const { all, primary } = pair();
  const [client] = primary.node.replication.replicas.clients;
  Object.assign(client!.link, { queuedBytes: () => 2 ** 20 });
  write(primary);
  all.advance(5);
  for (const name of ['omem', 'tot-mem']) expect(listed(primary, 'replica', name), name).toBeGreaterThan(BYTES);
  expect(info(primary, 'client_recent_max_output_buffer')).toBeGreaterThan(BYTES);
  expect(info(primary, 'mem_clients_normal')).toBeLessThan(VALUE.length);
});

test('the arguments of an incomplete request are argv-mem', () => {
  const { primary } = pair();
  primary.connect().send(Buffer.from(`*4\r\n$4\r\nMSET\r\n$1\r\nk\r\n$100000\r\n${VALUE}\r\n`));
  expect(listed(primary, 'normal', 'argv-mem')).toBe(VALUE.length + 5);
});
