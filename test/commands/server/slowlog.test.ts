/**
 * SLOWLOG on a full node: which commands are logged, truncation and redaction. The fake clock advances by a fixed
 * amount on each read, which sets the duration of a timed command.
 */
import { describe, expect, test } from 'vitest';
import { ReplyReader, type Reply } from '../../../src/resp/reply-reader.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';

type Entry = [id: number, at: number, micros: number, args: string[], address: string, name: string];

function valuesOf(text: string): unknown {
  const plain = (reply: Reply): unknown =>
    Array.isArray(reply) ? reply.map(plain) : Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
  const found: unknown[] = [];
  const reader = new ReplyReader({
    onReply: (reply) => found.push(plain(reply)),
    onProtocolError: (reason) => expect.fail(reason),
  });
  reader.feed(Buffer.from(text, 'latin1'));
  return found[0];
}

function entriesOf(client: TestConnection, count = '-1'): Entry[] {
  return valuesOf(client.run('SLOWLOG', 'GET', count)) as Entry[];
}

/** Returns the arguments of all entries, oldest first. */
function kept(client: TestConnection): string[] {
  return entriesOf(client)
    .map(([, , , args]) => args.join(' '))
    .reverse();
}

function serverOf(...lines: string[]) {
  const server = new TestNode('slowlog-log-slower-than 0', ...lines);
  return { server, client: server.connect() };
}

describe('the slow log', () => {
  test('stays empty while all commands are fast', () => {
    const server = new TestNode();
    const client = server.connect();
    server.host.clockReadMicros = 10;
    client.cmd('SET k v');
    client.cmd('KEYS *');
    expect(client.cmd('SLOWLOG LEN')).toBe(':0\r\n');
  });

  test('logs a command that reaches the threshold exactly', () => {
    const server = new TestNode('slowlog-log-slower-than 2000');
    const client = server.connect();
    server.host.clockReadMicros = 1999;
    client.cmd('KEYS a');
    server.host.clockReadMicros = 2000;
    client.cmd('KEYS b');
    server.host.clockReadMicros = 1;
    expect(kept(client)).toEqual(['KEYS b']);
  });

  test('records the ID, timestamp, duration, arguments, address and client name', () => {
    const { server, client } = serverOf();
    client.cmd('CLIENT SETNAME me');
    client.cmd('SLOWLOG RESET');
    server.advance(5000);
    server.host.clockReadMicros = 700;
    client.cmd('GET k');
    server.host.clockReadMicros = 0;
    expect(entriesOf(client, '1')).toEqual([[2, 1_700_000_005, 700, ['GET', 'k'], '127.0.0.1:50000', 'me']]);
  });

  test('drops the oldest entries first and does not restart entry IDs after SLOWLOG RESET', () => {
    const { client } = serverOf('slowlog-max-len 3');
    for (let i = 0; i < 5; i++) client.cmd(`GET ${i}`);
    expect(entriesOf(client).map(([id]) => id)).toEqual([4, 3, 2]);
    client.cmd('SLOWLOG RESET');
    expect(entriesOf(client).map(([id]) => id)).toEqual([6]);
    client.cmd('CONFIG SET slowlog-max-len 1');
    expect(client.cmd('SLOWLOG LEN')).toBe(':1\r\n');
  });

  test('logs each fast command in a pipeline, and logs the commands of a transaction instead of EXEC', () => {
    const { server, client } = serverOf();
    server.host.clockReadMicros = 1;
    client.send(Buffer.from('MULTI\r\nSET a 1\r\nGET a\r\nEXEC\r\nGET b\r\n'));
    client.take();
    expect(kept(client)).toEqual(['MULTI', 'SET a 1', 'GET a', 'GET b']);
  });

  test('is disabled by a negative threshold, and does not log the CONFIG SET that disables it', () => {
    const { client } = serverOf();
    client.cmd('CONFIG SET slowlog-log-slower-than -1');
    client.cmd('GET k');
    client.cmd('CONFIG SET slowlog-log-slower-than 0');
    expect(kept(client)).toEqual(['CONFIG SET slowlog-log-slower-than 0']);
  });

  test('times a fast command individually if its request or reply is large', () => {
    const server = new TestNode('slowlog-log-slower-than 2000');
    const client = server.connect();
    server.host.clockReadMicros = 2000;
    client.run('GET', 'k');
    client.run('APPEND', 'k', 'x'.repeat(70_000));
    client.run('GET', 'k');
    server.host.clockReadMicros = 1;
    expect(entriesOf(client).map(([, , , args]) => args[0])).toEqual(['GET', 'APPEND']);
  });
});

describe('argument truncation in the slow log', () => {
  const many = (n: number): string[] => Array.from({ length: n }, (_, i) => `m${i}`);

  test.each<[string, string[], string[]]>([
    ['32 arguments', ['SADD', 's', ...many(30)], ['SADD', 's', ...many(30)]],
    ['33 arguments', ['SADD', 's', ...many(31)], ['SADD', 's', ...many(29), '... (2 more arguments)']],
    ['a 128-byte key', ['GET', 'x'.repeat(128)], ['GET', 'x'.repeat(128)]],
    ['a 129-byte key', ['GET', 'x'.repeat(129)], ['GET', `${'x'.repeat(128)}... (1 more bytes)`]],
    ['binary data', ['GET', '\x00\r\n'], ['GET', '\x00\r\n']],
  ])('logs at most 32 arguments and 128 bytes per argument, given %s', (_, input, expected) => {
    const { client } = serverOf();
    client.run(...input);
    expect(entriesOf(client)[0]?.[3]).toEqual(expected);
  });
});

describe('password redaction in the slow log', () => {
  test.each([
    ['AUTH secret', 'AUTH (redacted)'],
    ['AUTH me secret', 'AUTH (redacted) (redacted)'],
    ['AUTH one two three', 'AUTH one two three'],
    ['HELLO 3 SETNAME auth AUTH me secret', 'HELLO 3 SETNAME auth AUTH (redacted) (redacted)'],
    ['HELLO 2 auth me', 'HELLO 2 auth me'],
    ['CONFIG SET maxmemory 1gb requirepass secret', 'CONFIG SET maxmemory 1gb requirepass (redacted)'],
    ['CONFIG SET MASTERAUTH secret', 'CONFIG SET MASTERAUTH (redacted)'],
    ['CONFIG GET requirepass', 'CONFIG GET requirepass'],
    ['MIGRATE h 1 k 0 9 AUTH secret', 'MIGRATE h 1 k 0 9 AUTH (redacted)'],
  ])('%s is logged as %s', (input, expected) => {
    const { client } = serverOf();
    client.cmd(input);
    expect(kept(client)).toEqual([expected]);
  });
});

describe('SLOWLOG replies', () => {
  test.each([
    ['SLOWLOG GET -2', '-ERR count should be greater than or equal to -1\r\n'],
    ['SLOWLOG GET x', '-ERR count should be greater than or equal to -1\r\n'],
    ['SLOWLOG GET 1 2', "-ERR unknown subcommand or wrong number of arguments for 'GET'. Try SLOWLOG HELP.\r\n"],
    ['SLOWLOG GET 0', '*0\r\n'],
    ['SLOWLOG LEN x', "-ERR wrong number of arguments for 'slowlog|len' command\r\n"],
    ['SLOWLOG NO', "-ERR unknown subcommand 'NO'. Try SLOWLOG HELP.\r\n"],
    ['SLOWLOG RESET', '+OK\r\n'],
  ])('%s returns the expected reply', (input, expected) => {
    expect(serverOf().client.cmd(input)).toBe(expected);
  });

  test('SLOWLOG GET returns ten entries by default', () => {
    const { client } = serverOf();
    for (let i = 0; i < 12; i++) client.cmd('PING');
    expect(valuesOf(client.cmd('SLOWLOG GET'))).toHaveLength(10);
  });
});
