/**
 * Compares consumer groups with Redis 7.0.15: single replies, and recorded multi-client sessions with blocked
 * consumers.
 */
import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';
import { playDialogues } from '../../support/play-dialogues.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('stream-groups');
playDialogues('stream-groups');

test('XGROUP CREATE sends a tracking invalidation only if it creates the stream', () => {
  const server = new TestNode();
  const [reader, writer] = [server.connect(), server.connect()];
  reader.cmd('HELLO 3');
  reader.cmd('CLIENT TRACKING ON BCAST');
  writer.cmd('XGROUP CREATE s g $ MKSTREAM');
  expect(reader.take()).toBe('>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\ns\r\n');
  writer.cmd('XGROUP CREATE s h $ MKSTREAM');
  expect(reader.take()).toBe('');
});

test('stream and group counters are capped at 2^53 − 1, which a delivery count shows as the largest integer', () => {
  const client = new TestNode().connect();
  client.cmd('XADD s 1-1 f v');
  client.cmd('XGROUP CREATE s g 0 ENTRIESREAD 9223372036854775807');
  expect(client.run('XINFO', 'GROUPS', 's')).toContain('entries-read\r\n:9007199254740991\r\n');
  client.cmd('XSETID s 1-1 ENTRIESADDED 9223372036854775807');
  expect(client.run('XINFO', 'STREAM', 's')).toContain('entries-added\r\n:9007199254740991\r\n');
  client.cmd('XCLAIM s g c 0 1-1 FORCE RETRYCOUNT 9223372036854775807');
  expect(client.run('XPENDING', 's', 'g', '-', '+', '1')).toContain(':9223372036854775807\r\n');
});

test('counters stay capped after RESTORE, XADD and XREADGROUP', () => {
  // From Redis 7.0.15, with 999999999999999900 entries added and read.
  const payload =
    'EwEQAAAAAAAAAAEAAAAAAAAAAR0dAAAACgABAQABAQGBZgIAAQIBAAEAAYF2AgQB/wEBAQEBAACBDeC2s6dj/5wBAWcBAYEN4Lazp2P/nAAACgC1pf6c993vBA==';
  const client = new TestNode().connect();
  client.runBytes(['RESTORE', 's', '0', Buffer.from(payload, 'base64')]);
  const caughtUp = 'entries-read\r\n:9007199254740991\r\n$3\r\nlag\r\n:0\r\n';
  expect(client.run('XINFO', 'GROUPS', 's')).toContain(caughtUp);
  client.cmd('XADD s 2-1 f v');
  client.cmd('XREADGROUP GROUP g c STREAMS s >');
  expect(client.run('XINFO', 'STREAM', 's')).toContain('entries-added\r\n:9007199254740991\r\n');
  expect(client.run('XINFO', 'GROUPS', 's')).toContain(caughtUp);
});
