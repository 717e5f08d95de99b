/** Arguments that must become JavaScript strings are rejected before conversion if they are too long. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

const LONG = Buffer.alloc((16 << 20) + 1, 'n');
const REFUSED = '-ERR a name or an option is longer than 16 MiB\r\n';

describe('an argument longer than 16 MiB', () => {
  test.each([
    ['SUBSCRIBE', LONG],
    ['PUBLISH', LONG, 'message'],
    ['WATCH', LONG],
    ['BLPOP', LONG, '0'],
    ['CLIENT', 'SETNAME', LONG],
    ['CONFIG', 'SET', 'requirepass', LONG],
    ['AUTH', 'default', LONG],
    ['INFO', LONG],
  ])('is rejected where %s expects a name or an option', (...request) => {
    const client = new TestNode().connect();
    expect(client.run(...request)).toBe(REFUSED);
    expect(client.cmd('PING')).toBe('+PONG\r\n');
  });

  test('is accepted as a key name but triggers no keyspace event', () => {
    const server = new TestNode('notify-keyspace-events KEA');
    const [client, listener] = [server.connect(), server.connect()];
    listener.cmd('PSUBSCRIBE *');
    expect(client.run('SET', LONG, 'v')).toBe('+OK\r\n');
    expect(client.run('GET', LONG)).toBe('$1\r\nv\r\n');
    expect(listener.take()).toBe('');
  });

  test('is accepted as the message of PUBLISH and ECHO', () => {
    const client = new TestNode().connect();
    expect(client.run('PUBLISH', 'channel', LONG)).toBe(':0\r\n');
    expect(client.run('ECHO', LONG)).toHaveLength(LONG.length + '$16777217\r\n\r\n'.length);
  });
});
