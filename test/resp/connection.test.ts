/** The outbound RESP connection, against a scripted peer in virtual time. */
import { describe, expect, test } from 'vitest';
import type { ByteLink, LinkEvents, StreamAddress } from '../../src/base/host.js';
import { ConnectionError, RespConnection, type RespConnectionOptions } from '../../src/resp/connection.js';
import { type Reply, ReplyError } from '../../src/resp/reply-parser.js';
import { TestNode, TestHost } from '../support/test-node.js';

const ADDRESS = { host: 'peer.test', port: 6379, isSecure: true };
const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

class Peer extends TestHost {
  address: StreamAddress | null = null;
  events!: LinkEvents;
  readonly writes: string[] = [];
  queued = 0;
  isClosed = false;

  override connect(address: StreamAddress, events: LinkEvents): ByteLink {
    this.address = address;
    this.events = events;
    return {
      write: (data) => void this.writes.push(Buffer.from(data).toString('latin1')),
      queuedBytes: () => this.queued,
      close: () => {
        this.isClosed = true;
        events.onDown('closed locally');
      },
      pauseReading: () => {},
      resumeReading: () => {},
      remoteHost: '',
      remotePort: 0,
      localHost: '',
      localPort: 0,
    };
  }

  /** Overwrites each chunk after delivering it, as a shared read buffer would. */
  reply(text: string, chunkSize = text.length): void {
    for (let at = 0; at < text.length; at += chunkSize) {
      const chunk = bytes(text.slice(at, at + chunkSize));
      this.events.onBytes(chunk);
      chunk.fill(0);
    }
  }
}

function open(options: RespConnectionOptions = {}, connects = true) {
  const peer = new Peer();
  const results: (Reply | ConnectionError)[] = [];
  const closes: ConnectionError[] = [];
  const connection = new RespConnection(peer, ADDRESS, { onClose: (error) => closes.push(error), ...options });
  if (connects) peer.events.onUp();
  const request = (...commands: string[]): void => {
    for (const command of commands) connection.send(command.split(' '), (result) => results.push(result));
    connection.flush();
  };
  return { peer, connection, results, closes, request };
}

test('RespConnection sends queued requests to the given address in one write, with one byte per character', () => {
  const { peer, request } = open();
  request('GET \xe4', 'PING');
  expect(peer.address).toEqual(ADDRESS);
  expect(peer.writes).toEqual(['*2\r\n$3\r\nGET\r\n$1\r\n\xe4\r\n*1\r\n$4\r\nPING\r\n']);
});

describe.each([1, 3, 1000])('when replies arrive in chunks of %i bytes', (size) => {
  test('each callback receives the reply to its request, and an error reply is passed as a ReplyError', () => {
    const { peer, connection, closes } = open();
    const results: unknown[] = [];
    for (const name of 'abcd') connection.send([name], (reply) => results.push([name, reply]));
    connection.flush();
    peer.reply('+OK\r\n-ERR no\r\n$4\r\na\r\nb\r\n*2\r\n:1\r\n$-1\r\n', size);
    expect(results).toEqual([
      ['a', bytes('OK')],
      ['b', new ReplyError('ERR no')],
      ['c', bytes('a\r\nb')],
      ['d', [1, null]],
    ]);
    expect([connection.pendingCount, closes]).toEqual([0, []]);
  });

  test.each<[string, string, Reply]>([
    ['null', '_\r\n', null],
    ['boolean', '*2\r\n#t\r\n#f\r\n', [1, 0]],
    ['double', ',-inf\r\n', bytes('-inf')],
    ['big number', '(123456789012345678901234567890\r\n', bytes('123456789012345678901234567890')],
    ['bulk error', '!6\r\nERR no\r\n', new ReplyError('ERR no')],
    ['verbatim string', '=6\r\ntxt:hi\r\n', bytes('hi')],
    ['map', '%2\r\n+a\r\n%0\r\n+b\r\n~1\r\n:7\r\n', [bytes('a'), [], bytes('b'), [7]]],
    ['attribute', '|1\r\n+ttl\r\n:1\r\n*1\r\n|0\r\n:2\r\n', [2]],
  ])('a RESP3 %s reply is converted to its RESP2 equivalent', (_, wire, expected) => {
    const { peer, results, request } = open({ resp3: true });
    request('X');
    peer.reply(wire, size);
    expect(results).toEqual([expected]);
  });

  test('a RESP3 push between two replies is passed to onPush instead of to a request callback', () => {
    const pushes: Reply[] = [];
    const { peer, results, request } = open({ resp3: true, onPush: (message) => pushes.push(message) });
    request('A', 'B');
    peer.reply(':1\r\n>2\r\n+invalidate\r\n_\r\n:2\r\n', size);
    expect([results, pushes]).toEqual([[1, 2], [[bytes('invalidate'), null]]]);
  });

  test('RESP2 messages that arrive after SUBSCRIBE are passed to onPush', () => {
    const pushes: Reply[] = [];
    const { peer, connection } = open({ onPush: (message) => pushes.push(message) });
    connection.send(['SUBSCRIBE', 'c']);
    connection.flush();
    peer.reply('*1\r\n+subscribe\r\n*1\r\n+message\r\n', size);
    expect(pushes).toEqual([[bytes('subscribe')], [bytes('message')]]);
  });

  test.each([
    ['an unknown type byte', 'HTTP/1.1 400', 'got "H" as reply type byte'],
    ['a RESP3 reply on a RESP2 connection', '_\r\n', 'got "_" as reply type byte'],
    ['an invalid integer', ':1x\r\n', 'invalid integer'],
    ['a negative length', '$-2\r\n', 'invalid length'],
    ['a payload without CRLF', '$1\r\nabc', 'expected CRLF'],
    ['an oversized line without CRLF', `+${'x'.repeat(64)}`, 'reply is longer than 64 bytes'],
    ['an oversized payload', `$999\r\n${'x'.repeat(64)}`, 'reply is longer than 64 bytes'],
    ['an oversized array', `*99\r\n${':1\r\n'.repeat(16)}`, 'reply is longer than 64 bytes'],
  ])('%s closes the connection with a protocol error after the earlier replies are delivered', (_, wire, reason) => {
    const { peer, results, closes, request } = open({ maxReplyBytes: 64 });
    request('A', 'B', 'C');
    peer.reply(`:1\r\n${wire}`, size);
    peer.reply(':3\r\n');
    const error = new ConnectionError('protocol', 'reading', `Protocol error, ${reason}`);
    expect([results, closes, peer.isClosed]).toEqual([[1, error, error], [error], true]);
  });

  test('an onData handler can parse one reply and then consume the following bytes itself', () => {
    let rest = '';
    const { peer, connection, results, request } = open({
      onData: (data) => {
        rest += data.toString('latin1', results.length === 0 ? connection.parseReply(data) : 0);
      },
    });
    request('PSYNC ? -1');
    peer.reply('+CONTINUE\r\nnot a reply', size);
    expect([results, rest]).toEqual([[bytes('CONTINUE')], 'not a reply']);
  });
});

test.each('string integer double bignum null array set map attrib verbatim true false'.split(' '))(
  'DEBUG PROTOCOL %s decodes to the same value in RESP2 and RESP3',
  (type) => {
    const [resp2, resp3] = [2, 3].map((version) => {
      const client = new TestNode('enable-debug-command yes').connect();
      client.run('HELLO', String(version));
      const { peer, results, closes, request } = open({ resp3: version === 3 });
      request('X');
      peer.reply(client.run('DEBUG', 'PROTOCOL', type), 1);
      expect([results.length, closes]).toEqual([1, []]);
      expect(results[0]).not.toBeInstanceOf(ReplyError);
      return results[0];
    });
    expect(resp3).toEqual(resp2);
  },
);

test('maxReplyBytes limits the size of each reply, not the total size of all replies', () => {
  const { peer, results, request } = open({ maxReplyBytes: 4 });
  request('A', 'B', 'C');
  peer.reply(':1\r\n:2\r\n:3\r\n');
  expect(results).toEqual([1, 2, 3]);
});

test('an unsolicited reply closes the connection with a protocol error if there is no onPush handler', () => {
  const { peer, closes } = open();
  peer.reply('+OK\r\n');
  expect(closes).toMatchObject([{ kind: 'protocol' }]);
});

test('after the connection is lost, pending and new requests fail and nothing more is written', () => {
  const { peer, results, closes, request } = open();
  request('A');
  peer.events.onDown('Connection reset by peer');
  request('B');
  const error = new ConnectionError('closed', 'reading', 'Connection reset by peer');
  expect([results, closes, peer.writes.length]).toEqual([[error, error], [error], 1]);
});

test('calling close() from a reply callback discards the remaining replies in the same chunk', () => {
  const { peer, connection, results, closes, request } = open();
  connection.send(['A'], () => connection.close());
  request('B');
  peer.reply(':1\r\n:2\r\n');
  expect([results, closes.length]).toEqual([[new ConnectionError('closed', 'reading', '')], 1]);
});

describe('RespConnection.setTimeout()', () => {
  test.each([
    ['connecting', false, 0],
    ['writing', true, 10],
    ['reading', true, 0],
  ] as const)('a timeout while %s fails the request with an error that names this phase', (phase, connects, queued) => {
    const { peer, connection, results, request } = open({}, connects);
    peer.queued = queued;
    connection.setTimeout(100);
    request('A');
    peer.advance(99);
    expect(results).toEqual([]);
    peer.advance(1);
    expect([results, peer.isClosed]).toEqual([[new ConnectionError('timeout', phase, '')], true]);
  });

  test('a reply restarts the timer, but a new request or a push does not', () => {
    const { peer, connection, request } = open({ resp3: true, onPush: () => {} });
    connection.setTimeout(100);
    request('A', 'B');
    peer.advance(60);
    peer.reply(':1\r\n');
    peer.advance(60);
    request('C');
    peer.reply('>0\r\n');
    expect(connection.state).toBe('open');
    peer.advance(40);
    expect(connection.state).toBe('closed');
  });

  test('the timer restarts if the write queue has shrunk', () => {
    const { peer, connection, request } = open();
    connection.setTimeout(100);
    peer.queued = 20;
    request('A');
    peer.queued = 10;
    peer.advance(150);
    expect(connection.state).toBe('open');
    peer.advance(50);
    expect(connection.state).toBe('closed');
  });

  test('does not close an idle connection', () => {
    const { peer, connection, request } = open();
    connection.setTimeout(100);
    request('A');
    peer.reply(':1\r\n');
    peer.advance(1000);
    expect(connection.state).toBe('open');
  });
});
