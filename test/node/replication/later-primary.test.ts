/** A replica of a newer Redis or Valkey loads supported data and reports unsupported data. */
import { expect, test } from 'vitest';
import { goldenFile } from '../../persistence/files.js';
import { connectedReplica } from '../../support/one-link.js';

function synced(name: string) {
  const { bytes } = goldenFile(name);
  const { host, node } = connectedReplica();
  host.receive('+PONG\r\n');
  host.receive('+OK\r\n+OK\r\n');
  host.receive(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${bytes.length}\r\n`);
  host.events?.onBytes(bytes);
  host.advance(100);
  return { host, node };
}

test.each(['of-7.4.rdb', 'of-valkey-9.rdb'])('a full sync from a newer primary succeeds: %s', (name) => {
  const { node } = synced(name);
  expect([node.replication.isConnected, node.engine.size]).toEqual([true, 11]);
});

test('a full sync keeps the TTLs of hash fields', () => {
  const { node } = synced('of-7.4-mortal.rdb');
  expect([node.replication.isConnected, node.engine.database(0).volatileHashCount]).toEqual([true, 2]);
});
