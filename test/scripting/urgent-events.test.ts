/**
 * Events that cannot be postponed while a script is suspended: losing a slot, a role change, or a write pause for a
 * failover. Redis handles them after the script, because a script blocks the whole server. sextet must keep the script
 * atomic in the same way.
 */
import { describe, expect, test } from 'vitest';
import { keySlot } from '../../src/slots/key-slot.js';
import { TestNode, nodeOn, type TestConnection, TestHost } from '../support/test-node.js';
import { linesOf } from '../support/stream-text.js';

const SLOT_OF_K = keySlot(Buffer.from('k'), 0, 1);
const WHOLE = ['MULTI', 'SET k half', 'SET k whole', 'EXEC'];
const LONG = "redis.call('SET','k','half') for i=1,3e7 do end redis.call('SET','k','whole') return 'done'";

function started(...conf: string[]) {
  const server = new TestNode(...conf);
  server.host.clockReadMicros = 1000;
  const propagated: Buffer[] = [];
  const client = server.connect();
  server.node.dispatcher.propagation.setSink('stream', {
    append: (bytes, from, to) => void propagated.push(Buffer.from(bytes.subarray(from, to))),
  });
  return {
    server,
    client,
    told: () => linesOf(Buffer.concat(propagated), 0).filter((line) => !line.startsWith('SELECT')),
  };
}

function nextReply(server: TestNode, client: TestConnection): string {
  server.host.finishIteration();
  server.advance(5);
  return client.take();
}

describe('a suspended script that has already written data', () => {
  test.each<[string, (server: TestNode) => void, string[], string]>([
    ['a slot is lost', ({ node }) => node.slotsLost([SLOT_OF_K]), [...WHOLE, 'DEL k'], '$-1\r\n'],
    ['a failover pauses writes', ({ node }) => node.writesPaused(1e9), WHOLE, '$5\r\nwhole\r\n'],
    ['the dataset is flushed', ({ node }) => node.keysOutdated(), WHOLE, '$-1\r\n'],
  ])('runs to completion before %s', (_, come, stream, value) => {
    const { server, client, told: propagated } = started();
    expect(client.run('EVAL', LONG, '0')).toBe('');
    come(server);
    expect(propagated()).toEqual(stream);
    expect(nextReply(server, client)).toBe('$4\r\ndone\r\n');
    expect(server.connect().run('GET', 'k')).toBe(value);
  });

  test('runs to completion, along with the rest of its transaction, before a slot is lost', () => {
    const { server, client, told: propagated } = started();
    client.send(Buffer.from(`MULTI\r\nEVAL "${LONG}" 0\r\nEVAL "${LONG}" 0\r\nGET k\r\nEXEC\r\n`));
    client.take();
    server.node.slotsLost([SLOT_OF_K]);
    expect(propagated()).toEqual(['MULTI', ...WHOLE.slice(1, 3), ...WHOLE.slice(1, 3), 'EXEC', 'DEL k']);
    expect(nextReply(server, client)).toBe('*3\r\n$4\r\ndone\r\n$4\r\ndone\r\n$5\r\nwhole\r\n');
  });
});

test('a failover aborts an endless script that has not written any data', () => {
  const { server, client, told: propagated } = started();
  client.run('EVAL', "while true do end redis.call('SET','k','v')", '0');
  server.node.writesPaused(1e9);
  expect(nextReply(server, client)).toMatch(/^-ERR .* aborted before its first write .* script: /);
  expect(propagated()).toEqual([]);
  expect(server.connect().run('GET', 'k')).toBe('$-1\r\n');
});

test('loading an AOF runs a long EVAL to completion and then replays the commands after it', () => {
  const first = new TestNode('appendonly yes');
  const client = first.connect();
  client.run('SET', 'a', '1');
  first.advance(2000);
  const path = [...first.host.pages.keys()].find((each) => each.endsWith('.incr.aof')) ?? '';
  const command = (...words: string[]): string =>
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  first.host.files.append(
    path,
    Buffer.from(command('EVAL', LONG, '0') + command('EVAL', "redis.call('SET','b','2')", '0')),
  );
  const host = new TestHost();
  for (const [name, bytes] of first.host.pages) host.pages.set(name, bytes);
  host.clockReadMicros = 1000;
  const node = nodeOn(host, ['appendonly yes']);
  node.start();
  host.advance(100);
  expect([node.checks.pause, node.engine.database(0).size]).toEqual([null, 3]);
});
