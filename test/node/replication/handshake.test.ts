/** The replica's handshake with replies that are split across chunks or malformed. */
import { describe, expect, test } from 'vitest';
import { connectedReplica } from '../../support/one-link.js';

const ID = 'a'.repeat(40);
const HANDSHAKE = '+PONG\r\n+OK\r\n+OK\r\n';

describe.each([1, 2, 3, 4, 5, 6, 7, 8])('a replica that receives the handshake in chunks of %i bytes', (size) => {
  test('parses the replies and keepalives without a protocol error', () => {
    const { host } = connectedReplica();
    const answers = Buffer.from('+PONG\r\n+OK\r\n+OK\r\n');
    for (let at = 0; at < answers.length; at += size) host.events?.onBytes(answers.subarray(at, at + size));
    expect(host.sent).toContain('PSYNC');
    expect(host.lines.filter((line) => line.includes('Protocol error'))).toEqual([]);
    host.receive('\n');
    host.receive('\n');
    expect(host.lines.filter((line) => line.includes('Protocol error'))).toEqual([]);
  });
});

test('a replica reconnects and syncs again if the transfer completes but the RDB is truncated', () => {
  const { host, node } = connectedReplica();
  host.receive(HANDSHAKE);
  host.events?.onBytes(Buffer.from(`+FULLRESYNC ${ID} 5\r\n$14\r\nREDIS0010\xffcut!`, 'latin1'));
  host.advance(100);
  const failed = 'warning: Failed trying to load the MASTER synchronization DB from disk: premature end of file';
  expect(host.lines).toContain(failed);
  expect(host.lines.slice(host.lines.indexOf(failed) + 1)).toContain(
    'notice: Reconnecting to MASTER 10.0.0.1:6379 (retry)',
  );
  expect(node.replication.isConnected).toBe(false);
  host.sent = '';
  host.events?.onUp();
  expect(host.sent).toContain('PING');
});

test.each(['abc 5', `${ID} five`, ''])(
  'after the malformed reply "+FULLRESYNC %s", the RDB is loaded under a new replication ID',
  (words) => {
    const { host, node } = connectedReplica();
    host.receive(HANDSHAKE);
    host.receive(`+FULLRESYNC ${words}\r\n`);
    expect(host.lines).toContain('warning: The +FULLRESYNC line lacks a valid replication ID.');
    host.events?.onBytes(Buffer.from(`$18\r\nREDIS0010\xff${'\0'.repeat(8)}`, 'latin1'));
    host.advance(100);
    expect(node.replication.isConnected).toBe(true);
    expect(node.replication.history.id).not.toBe(ID);
  },
);
