/** WAIT on complete nodes. */
import { describe, expect, test } from 'vitest';
import { primaryWithReplicas } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';

describe('WAIT', () => {
  test('returns when enough replicas have acknowledged the write', () => {
    const { all, nodes } = primaryWithReplicas(3);
    const [primary] = nodes as [PeerNode];
    primary.run('SET', 'k', 'x');
    expect(primary.run('WAIT', '2', '0')).toBe('');
    all.advance(10);
    expect(primary.take()).toBe(':2\r\n');
    expect(primary.run('WAIT', '2', '0')).toBe(':2\r\n');
  });

  test('returns the number of replicas that have acknowledged when the timeout expires', () => {
    const { all, nodes } = primaryWithReplicas(3);
    const [primary, , other] = nodes as [PeerNode, PeerNode, PeerNode];
    other.isUp = false;
    primary.run('SET', 'k', 'x');
    expect(primary.run('WAIT', '2', '500')).toBe('');
    all.advance(450);
    expect(primary.take()).toBe('');
    all.advance(100);
    expect(primary.take()).toBe(':1\r\n');
  });

  test('after a read, waits for the writes that the client may have seen', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary] = nodes as [PeerNode];
    const reader = primary.connect();
    primary.run('SET', 'k', 'x');
    expect(reader.run('GET', 'k') + reader.run('WAIT', '1', '0')).toBe('$1\r\nx\r\n');
    all.advance(10);
    expect(reader.take()).toBe(':1\r\n');
    primary.run('SET', 'k', 'y');
    reader.send(Buffer.from('GET k\r\nWAIT 1 0\r\n'));
    expect(reader.take()).toBe('$1\r\ny\r\n');
    all.advance(10);
    expect(reader.take()).toBe(':1\r\n');
    primary.run('SET', 'k', 'z');
    expect(reader.run('WAIT', '1', '0')).toBe(':1\r\n');
  });

  test('returns immediately for a client that has run no command', () => {
    const { nodes } = primaryWithReplicas(2);
    nodes[0]?.run('SET', 'k', 'x');
    const reader = nodes[0]?.connect();
    expect(reader?.run('WAIT', '1', '0')).toBe(':1\r\n');
  });

  test('is unblocked with an error when the primary becomes a replica', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    replica.isUp = false;
    primary.run('SET', 'k', 'x');
    primary.run('WAIT', '1', '0');
    primary.connect().run('REPLICAOF', '127.0.0.1', '7001');
    all.advance(5);
    expect(primary.take()).toMatch(/^-UNBLOCKED force unblock from blocking operation/);
  });

  test('is rejected on a replica', () => {
    expect(primaryWithReplicas(2).nodes[1]?.run('WAIT', '1', '0')).toMatch(
      /^-ERR WAIT cannot be used with replica instances/,
    );
  });
});
