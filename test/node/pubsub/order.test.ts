/** The order of Pub/Sub messages relative to a subscriber's replies. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';
import { readAllRaw } from '../../commands/raw-reply.js';

function bulks(...texts: readonly string[]): string {
  return texts.map((text) => `$${text.length}\r\n${text}\r\n`).join('');
}

function request(...args: readonly string[]): string {
  return `*${args.length}\r\n${bulks(...args)}`;
}

const message = (channel: string, text: string): string => `*3\r\n${bulks('message', channel, text)}`;

/** Delivers the socket reads of several clients, in order, within one event-loop iteration. */
function inOneIteration(server: TestNode, ...messagesOf: readonly (readonly [TestConnection, string])[]): void {
  const { node } = server;
  for (const [{ client }, text] of messagesOf) {
    const bytes = Buffer.from(text, 'latin1');
    bytes.copy(node.requestHandler.readBuffer);
    if (client !== null) node.received(client, bytes.length);
  }
  server.host.finishIteration();
}

describe('within one event-loop iteration', () => {
  const open = () => {
    const server = new TestNode('save ""');
    const [a, b] = [server.connect(), server.connect()];
    a.run('SUBSCRIBE', 'c');
    return { server, a, b };
  };

  test('a Pub/Sub message is sent before the replies to requests that arrived later', () => {
    const { server, a, b } = open();
    inOneIteration(server, [b, request('PUBLISH', 'c', '1')], [a, request('UNSUBSCRIBE', 'c')]);
    expect(a.take()).toBe(`${message('c', '1')}*3\r\n${bulks('unsubscribe', 'c')}:0\r\n`);
  });

  test('several messages arrive in publication order, before later replies', () => {
    const { server, a, b } = open();
    const published = ['1', '2', '3'].map((text) => request('PUBLISH', 'c', text)).join('');
    inOneIteration(server, [b, published], [a, request('PING')]);
    expect(a.take()).toBe(`${message('c', '1')}${message('c', '2')}${message('c', '3')}*2\r\n${bulks('pong', '')}`);
  });

  test('a Pub/Sub message is sent after the replies to requests that arrived earlier', () => {
    const { server, a, b } = open();
    inOneIteration(server, [a, request('PING')], [b, request('PUBLISH', 'c', '1')]);
    expect(a.take()).toBe(`*2\r\n${bulks('pong', '')}${message('c', '1')}`);
  });

  test('an unsubscribed client gets no further messages and is not counted in the PUBLISH reply', () => {
    const { server, a, b } = open();
    inOneIteration(
      server,
      [b, request('PUBLISH', 'c', '1')],
      [a, request('UNSUBSCRIBE')],
      [b, request('PUBLISH', 'c', '2')],
    );
    expect(a.take()).toBe(`${message('c', '1')}*3\r\n${bulks('unsubscribe', 'c')}:0\r\n`);
    expect(b.take()).toBe(':1\r\n:0\r\n');
  });

  test('interleaved replies and messages keep their order', () => {
    const { server, a, b } = open();
    const ping = request('PING', 'x');
    inOneIteration(
      server,
      [a, ping],
      [b, request('PUBLISH', 'c', '1')],
      [a, ping],
      [b, request('PUBLISH', 'c', '2')],
      [a, ping],
    );
    const pong = `*2\r\n${bulks('pong', 'x')}`;
    expect(a.take()).toBe(pong + message('c', '1') + pong + message('c', '2') + pong);
  });
});

describe('a RESP3 client subscribed to notifications about its own writes', () => {
  const PREPARED = ['RPUSH l a b c d', 'SADD s a b', 'ZADD z 1 a 2 b', 'HSET h f v g w', 'SET k v'];
  const COMMANDS = (
    'SET k w|LPOP l|LPOP l 2|LMPOP 1 l LEFT|SPOP s|SPOP s 2|ZPOPMIN z|ZPOPMAX z 2|HDEL h f|GETDEL k|MSET a 1 b 2|' +
    'RENAME a c|COPY b d|RPUSH l x y|LMOVE l m LEFT RIGHT|SADD s q|SMOVE s t q|ZADD z 3 c|ZMPOP 1 z MIN|DEL c b d'
  ).split('|');

  test.each(COMMANDS.map((line, i) => [line, i] as const))('%s: notifications do not split the reply', (line, i) => {
    const server = new TestNode('save ""', 'notify-keyspace-events KEA');
    const client = server.connect();
    for (const before of [...PREPARED, ...COMMANDS.slice(0, i)]) client.cmd(before);
    client.cmd('HELLO 3');
    client.cmd('PSUBSCRIBE *');
    const frames = readAllRaw(Buffer.from(client.cmd(line), 'latin1'));
    expect(frames.filter(({ head }) => head !== '>4').length).toBe(1);
    expect(frames.length).toBeGreaterThan(1);
    expect(frames.every(({ head, parts }) => head !== '>4' || parts[0]?.text === 'pmessage')).toBe(true);
  });
});
