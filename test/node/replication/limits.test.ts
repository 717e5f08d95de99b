/** Limits on what a primary buffers for its replicas, and what it reports about them. */
import { expect, test } from 'vitest';
import { expectSame, primaryWithReplicas, field, pair } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';

const FREED = 'notice: Dropped the backlog: no replica has needed it for 3 s (repl-backlog-ttl).';

test('repl-backlog-ttl frees the backlog and changes the replication ID after the last replica disconnects', () => {
  const { all, primary, replica } = pair('repl-backlog-ttl 3');
  const id = field(primary, 'master_replid');
  replica.isUp = false;
  all.breakLinks();
  all.advance(2500);
  expect([field(primary, 'repl_backlog_active'), field(primary, 'master_replid')]).toEqual(['1', id]);
  all.advance(2500);
  expect(primary.log).toContain(FREED);
  expect(field(primary, 'repl_backlog_active')).toBe('0');
  expect(field(primary, 'master_replid')).not.toBe(id);
  primary.run('SET', 'unheard', 'v');
  replica.isUp = true;
  all.advance(1500);
  expect(field(primary, 'sync_partial_ok')).toBe('0');
  expectSame(primary, replica);
});

test('repl-backlog-ttl 0 never frees the backlog', () => {
  const { all, primary, replica } = pair('repl-backlog-ttl 0');
  replica.isUp = false;
  all.breakLinks();
  all.advance(8000);
  expect(field(primary, 'connected_slaves')).toBe('0');
  expect(field(primary, 'repl_backlog_active')).toBe('1');
});

test('repl-backlog-ttl does not apply to a replica or to a primary with a replica', () => {
  const { all, nodes } = primaryWithReplicas(3, 'repl-backlog-ttl 3');
  const [primary, replica, other] = nodes as [PeerNode, PeerNode, PeerNode];
  other.isUp = false;
  all.advance(8000);
  for (const node of [primary, replica]) expect(field(node, 'repl_backlog_active')).toBe('1');
});

test.each([
  ['redis-7.0', '1'],
  ['valkey-9', '2'],
  ['redis-8', '2'],
])('under %s, one write over the hard limit of a replica leaves sync_full at %s', (profile, fullSyncs) => {
  const limits = ['client-output-buffer-limit replica 1024 0 0', 'repl-backlog-size 16kb'];
  const { all, primary, replica } = pair(`compat ${profile}`, ...limits);
  primary.run('SET', 'big', 'x'.repeat(500_000));
  all.advance(1500);
  expect(field(primary, 'sync_full')).toBe(fullSyncs);
  expectSame(primary, replica);
});

test('a replica over its client-output-buffer-limit is disconnected and syncs again', () => {
  const { all, primary, replica } = pair('client-output-buffer-limit replica 2mb 0 0', 'repl-backlog-size 16kb');
  const [client] = primary.node.replication.replicas.clients;
  const isFull = 2 ** 20;
  Object.assign(client?.link ?? {}, { queuedBytes: () => isFull });
  const write = (): void => {
    for (let i = 0; i < 8; i++) primary.run('SET', 'big', 'x'.repeat(100_000));
    all.advance(5);
  };
  const disconnects = (): string[] => primary.log.filter((line) => line.includes('overcoming of output buffer limits'));
  write();
  expect(disconnects()).toEqual([]);
  write();
  expect(disconnects()).toHaveLength(1);
  all.advance(1500);
  expect(field(primary, 'connected_slaves')).toBe('1');
  expectSame(primary, replica);
});

test('backlog memory retained for a lagging replica does not cause evictions', () => {
  const limits = ['maxmemory 3mb', 'maxmemory-policy allkeys-random', 'client-output-buffer-limit replica 0 0 0'];
  const { all, primary } = pair('repl-backlog-size 16kb', ...limits);
  const [client] = primary.node.replication.replicas.clients;
  Object.assign(client?.link ?? {}, { queuedBytes: () => 2 ** 20 });
  for (let i = 0; i < 50; i++) primary.run('SET', 'big', 'x'.repeat(100_000));
  all.advance(5);
  expect(Number(field(primary, 'mem_total_replication_buffers'))).toBeGreaterThan(3 * 2 ** 20);
  expect([field(primary, 'evicted_keys'), primary.run('EXISTS', 'k', 'big')]).toEqual(['0', ':2\r\n']);
});

test('INFO and ROLE report replica-announce-ip, replica-announce-port, replica-announced and replica-priority', () => {
  const announced = ['replica-announce-ip 10.9.8.7', 'replica-announce-port 7777', 'replica-announced no'];
  const { primary, replica } = pair(...announced, 'replica-priority 7');
  expect(field(primary, 'slave0')).toMatch(/^ip=10\.9\.8\.7,port=7777,state=online,/);
  expect(primary.run('ROLE')).toContain('$8\r\n10.9.8.7\r\n$4\r\n7777\r\n');
  expect([field(replica, 'replica_announced'), field(replica, 'slave_priority')]).toEqual(['0', '7']);
});

test.each(['connected', 'removed'])('bytes in the socket queue of a %s replica are not overwritten', (state) => {
  const { all, primary } = pair('repl-backlog-size 16kb');
  const { replicas } = primary.node.replication;
  const client = [...replicas.clients][0]!;
  const queued: Buffer[] = [];
  const copies: Buffer[] = [];
  Object.assign(client.link, {
    write(bytes: Buffer) {
      queued.push(bytes);
      copies.push(Buffer.from(bytes));
    },
    queuedBytes: () => queued.reduce((sum, { length }) => sum + length, 0),
  });
  for (const letter of 'abcdefghijkl') {
    primary.run('SET', 'big', letter.repeat(10_000));
    all.advance(5);
    if (state === 'removed') replicas.remove(client);
  }
  expect(client.link.queuedBytes()).toBeGreaterThan(10_000);
  expect(Buffer.concat(queued).equals(Buffer.concat(copies))).toBe(true);
});
