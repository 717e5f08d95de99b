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

test.each([
  'XGROUP CREATE s h $',
  'XGROUP CREATECONSUMER s g d',
  'XSETID s 5',
  'XREADGROUP GROUP g c STREAMS s >',
  'XREADGROUP GROUP g c STREAMS s 0',
  'XCLAIM s g d 0 1',
  'XACK s g 1',
])('%s invalidates a tracked stream, but does not abort WATCH', (line) => {
  const server = new TestNode();
  const [reader, writer] = [server.connect(), server.connect()];
  for (const each of ['XADD s 1 a 1', 'XADD s 2 a 1', 'XGROUP CREATE s g 0']) writer.cmd(each);
  writer.cmd('XREADGROUP GROUP g c COUNT 1 STREAMS s >');
  for (const each of ['HELLO 3', 'CLIENT TRACKING ON', 'XPENDING s g', 'WATCH s']) reader.cmd(each);
  writer.cmd(line);
  expect(reader.take()).toBe('>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\ns\r\n');
  expect([reader.cmd('MULTI'), reader.cmd('EXEC')]).toEqual(['+OK\r\n', '*0\r\n']);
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
