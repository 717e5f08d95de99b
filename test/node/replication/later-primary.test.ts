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

test('a full sync fails if the RDB contains a hash with field TTLs, and the log names the key', () => {
  const { host, node } = synced('of-7.4-mortal.rdb');
  expect([node.replication.isConnected, node.engine.size]).toEqual([false, 0]);
  const words = /Failed trying to load the MASTER synchronization DB from disk: 2 of the 4 fields of this hash.*'big'/;
  expect(host.lines.join('\n')).toMatch(words);
});
