/** Client admission, limits, timeouts and logging, on a node in virtual time. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../support/test-node.js';
import { readStreams } from '../support/streams-file.js';

const inline = (line: string): Buffer => Buffer.from(`${line}\r\n`, 'latin1');

/** Returns the value of an INFO field. */
function info(client: TestConnection, field: string): string {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(client.run('INFO', 'everything'))?.[1] ?? 'none';
}

/** Returns the log lines of one level since the last call. */
function logged(server: TestNode, level: string): string[] {
  const lines = server.log.splice(0).filter((line) => line.startsWith(`${level}: `));
  return lines.map((line) => line.slice(level.length + 2));
}

describe('maxclients', () => {
  test('a connection over the limit gets an error and is closed', () => {
    const server = new TestNode('maxclients 2');
    const [a, b, c] = [server.connect(), server.connect(), server.connect()];
    expect([a.open, b.open, c.open]).toEqual([true, true, false]);
    expect(c.take()).toBe('-ERR max number of clients reached\r\n');
    expect([info(a, 'connected_clients'), info(a, 'rejected_connections')]).toEqual(['2', '1']);
    expect(info(a, 'total_connections_received')).toBe('2');
  });

  test('a disconnect makes room for a new client, and CONFIG SET can lower the limit', () => {
    const server = new TestNode('maxclients 2');
    const [a, b] = [server.connect(), server.connect()];
    b.close();
    server.host.finishIteration();
    expect(server.connect().run('PING')).toBe('+PONG\r\n');
    expect(a.run('CONFIG', 'SET', 'maxclients', '1')).toBe('+OK\r\n');
    expect(server.connect().open).toBe(false);
  });

  test('in cluster mode the error mentions cluster connections', () => {
    const server = new TestNode('maxclients 1', 'cluster-enabled yes');
    server.connect();
    expect(server.connect().take()).toBe('-ERR max number of clients + cluster connections reached\r\n');
  });
});

describe('QUIT', () => {
  test.each([
    ['has read the reply is no longer counted as connected', false, '1'],
    ['has not read the reply is still counted as connected', true, '2'],
  ])('while the socket is still closing, a client that %s', (_, isDeaf, left) => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    b.end = () => {};
    b.isReadPaused = isDeaf;
    b.sendCommand(['QUIT']);
    expect([b.take(), info(a, 'connected_clients')]).toEqual([isDeaf ? '' : '+OK\r\n', left]);
  });
});

describe('protected mode', () => {
  const [denied] = readStreams('denied');

  // biome-ignore format: a table
  test.each<[string, string, string[], boolean]>([
    // from                  address                configuration             served
    ['loopback',             '127.0.0.1:5000',      [],                       true],
    ['IPv6 loopback',        '[::1]:5000',          [],                       true],
    ['other 127/8 address',  '127.0.0.2:5000',      [],                       false],
    ['remote',               '10.0.0.9:5000',       [],                       false],
    ['remote IPv6',          '[fd00::9]:5000',      [],                       false],
    ['prefix 127.0.0.1',     '127.0.0.11:5000',     [],                       false],
    ['unknown address',      '?:0',                 [],                       false],
    ['remote',               '10.0.0.9:5000',       ['protected-mode no'],    true],
    ['remote',               '10.0.0.9:5000',       ['requirepass secret'],   true],
    ['remote',               '10.0.0.9:5000',       ['bind 10.0.0.1'],        false],
  ])('accepts or denies a connection by its address: %s (%s) with %j', (_, address, conf, served) => {
    const client = new TestNode(...conf).connect(address);
    expect({ open: client.open, heard: client.take() }).toEqual({ open: served, heard: served ? '' : denied?.reply });
  });

  test('a denied connection counts as rejected, not as received', () => {
    const server = new TestNode();
    const local = server.connect();
    server.connect('10.0.0.9:5000');
    expect([info(local, 'rejected_connections'), info(local, 'total_connections_received')]).toEqual(['1', '1']);
  });
});

describe('requirepass', () => {
  test('a new password does not affect authenticated clients, and removing it admits all clients', () => {
    const server = new TestNode('requirepass one');
    const [a, b] = [server.connect(), server.connect()];
    expect(a.cmd('AUTH one')).toBe('+OK\r\n');
    expect(a.cmd('CONFIG SET requirepass two')).toBe('+OK\r\n');
    expect([a.cmd('PING'), b.cmd('AUTH one').slice(0, 10)]).toEqual(['+PONG\r\n', '-WRONGPASS']);
    a.run('CONFIG', 'SET', 'requirepass', '');
    expect([a.cmd('PING'), b.cmd('PING')]).toEqual(['+PONG\r\n', '+PONG\r\n']);
  });

  test('an unauthenticated client is closed when one socket read produces more than 16 KiB of replies', () => {
    const server = new TestNode('requirepass secret', 'loglevel verbose');
    const [few, many, known] = [server.connect(), server.connect(), server.connect()];
    few.send(inline(`${'PING\r\n'.repeat(480)}PING`));
    expect(few.take().length).toBe(481 * 34);
    many.send(inline(`${'PING\r\n'.repeat(481)}PING`));
    expect([many.take(), many.open]).toEqual(['', false]);
    expect(logged(server, 'warning')[0]).toMatch(
      /^Client id=2 addr=.* scheduled to be closed ASAP for overcoming of output buffer limits\.$/,
    );
    known.send(inline(`AUTH secret\r\n${'PING\r\n'.repeat(4000)}`));
    expect(known.take()).toBe(`+OK\r\n${'+PONG\r\n'.repeat(4000)}`);
  });

  test('an unauthenticated client that does not read its replies is closed', () => {
    const server = new TestNode('requirepass secret');
    const client = server.connect();
    client.isReadPaused = true;
    for (let i = 0; i < 10 && client.open; i++) client.send(inline('PING\r\n'.repeat(100)));
    expect(client.open).toBe(false);
  });
});

describe('the idle timeout', () => {
  test('idle clients are closed, but paused clients and monitors are not', () => {
    const server = new TestNode('timeout 10', 'loglevel verbose');
    const [silent, active, waiting, monitor] = Array.from({ length: 4 }, () => server.connect());
    monitor?.cmd('MONITOR');
    active?.cmd('CLIENT PAUSE 60000 WRITE');
    waiting?.send(inline('SET k v'));
    server.advance(9000);
    active?.cmd('PING');
    expect([silent?.open, active?.open]).toEqual([true, true]);
    server.advance(3000);
    expect([silent, active, waiting, monitor].map((client) => client?.open)).toEqual([false, true, true, true]);
    expect(logged(server, 'verbose').filter((line) => !line.startsWith('Accepted'))).toEqual(['Closing idle client']);
  });
});

test('the idle timeout does not close a client that reads replies slowly, but closes it once it stops reading', () => {
  const server = new TestNode('timeout 10');
  const client = server.connect();
  client.isReadPaused = true;
  for (let i = 0; i < 5; i++) client.cmd('PING');
  for (let i = 0; i < 4; i++) {
    server.advance(8000);
    client.readOne();
  }
  expect(client.open).toBe(true);
  server.advance(13_000);
  expect(client.open).toBe(false);
});

describe('client-output-buffer-limit', () => {
  const SLOW = ['client-output-buffer-limit normal 1mb 200kb 5'];

  function stalledClient(server: TestNode): TestConnection {
    const client = server.connect();
    client.run('SET', 'big', 'x'.repeat(100_000));
    client.isReadPaused = true;
    return client;
  }

  test('the hard limit closes the client immediately', () => {
    const server = new TestNode(...SLOW);
    const client = stalledClient(server);
    for (let i = 0; i < 9; i++) client.cmd('GET big');
    expect(client.open).toBe(true);
    for (let i = 0; i < 2; i++) client.send(inline('GET big'));
    expect(client.open).toBe(false);
    expect(logged(server, 'warning')[0]).toContain(
      'scheduled to be closed ASAP for overcoming of output buffer limits.',
    );
  });

  test.each([
    [20_504, false],
    [20_505, true],
  ])('the hard limit is compared with the output size rounded up to whole reply blocks (limit %i)', (limit, isOpen) => {
    const client = stalledClient(new TestNode(`client-output-buffer-limit normal ${limit} 0 0`));
    client.cmd('GETRANGE big 0 17000');
    expect(client.open).toBe(isOpen);
  });

  test('a client that stays over the soft limit for too long is closed, even without further replies', () => {
    const server = new TestNode(...SLOW);
    const client = stalledClient(server);
    for (let i = 0; i < 3; i++) client.cmd('GET big');
    server.advance(5000);
    expect(client.open).toBe(true);
    server.advance(2000);
    expect(client.open).toBe(false);
    expect(logged(server, 'warning')[0]).toMatch(/^Client id=1 .* closed for overcoming of output buffer limits\.$/);
  });

  test('the soft limit timer restarts when the client catches up', () => {
    const server = new TestNode(...SLOW);
    const client = stalledClient(server);
    for (let i = 0; i < 3; i++) client.cmd('GET big');
    server.advance(4000);
    client.resumeReads();
    server.advance(1000);
    client.isReadPaused = true;
    for (let i = 0; i < 3; i++) client.cmd('GET big');
    server.advance(4000);
    expect(client.open).toBe(true);
    server.advance(3000);
    expect(client.open).toBe(false);
  });

  test('a reply over the hard limit is abandoned and nothing is sent', () => {
    const server = new TestNode(...SLOW);
    const [client, other] = [server.connect(), server.connect()];
    other.run('SET', 'big', 'x'.repeat(900_000));
    other.cmd('SADD set a');
    client.send(inline('PING\r\nMGET big big big big'));
    expect([client.take(), client.open]).toEqual(['', false]);
    const endless = server.connect();
    endless.send(inline('SRANDMEMBER set -4000000000\r\nPING'));
    expect([endless.take(), endless.open]).toEqual(['', false]);
    expect(other.run('PING')).toBe('+PONG\r\n');
  });

  test('a transaction completes even if its reply exceeds the limit', () => {
    const server = new TestNode(...SLOW);
    const [client, other] = [server.connect(), server.connect()];
    other.run('SET', 'big', 'x'.repeat(900_000));
    client.send(inline('MULTI\r\nSET a 1\r\nGET big\r\nGET big\r\nSET b 2\r\nEXEC\r\nSET c 3'));
    expect(client.open).toBe(false);
    expect(other.run('MGET', 'a', 'b', 'c')).toBe('*3\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n');
  });

  test('without a limit, all unread replies are kept in order', () => {
    const server = new TestNode();
    const client = stalledClient(server);
    for (let i = 0; i < 50; i++) client.send(inline(`ECHO ${i}\r\nGET big`));
    client.resumeReads();
    const echoes = client.take().match(/\$\d\r\n\d+\r\n/g);
    expect(echoes).toEqual(Array.from({ length: 50 }, (_, i) => `$${String(i).length}\r\n${i}\r\n`));
  });
});

describe('client-query-buffer-limit', () => {
  test('only unparsed bytes count towards the limit', () => {
    const server = new TestNode('client-query-buffer-limit 1mb');
    const client = server.connect();
    const value = 'v'.repeat(900_000);
    expect(client.run('MSET', 'a', value, 'b', value)).toBe('+OK\r\n');
    client.send(Buffer.from('*2\r\n$4\r\nECHO\r\n$5000000\r\n"\x01'));
    for (let i = 0; i < 20 && client.open; i++) client.send(Buffer.alloc(60_000, 'e'));
    expect(client.open).toBe(false);
    expect(logged(server, 'warning')[0]).toMatch(
      /^Disconnecting .* client-query-buffer-limit: id=1 .* \(the input starts with "\\"\\x01e{62}"\)$/,
    );
  });

  test('the limit also applies to a paused client', () => {
    const server = new TestNode('client-query-buffer-limit 1mb');
    const client = server.connect();
    server.connect().cmd('CLIENT PAUSE 1000');
    for (let i = 0; i < 100 && client.open; i++) client.send(inline(`ECHO ${'e'.repeat(20_000)}`));
    expect(client.open).toBe(false);
    server.advance(2000);
    expect(server.connect().cmd('PING')).toBe('+PONG\r\n');
  });
});

describe('paused clients', () => {
  test('requests sent byte by byte during a pause run in order afterwards', () => {
    const server = new TestNode();
    const [pausing, client] = [server.connect(), server.connect()];
    pausing.cmd('CLIENT PAUSE 5000');
    const stream = Buffer.from(
      'SET k "a\\x41 b"\r\nGET k\r\n*3\r\n$6\r\nAPPEND\r\n$1\r\nk\r\n$1\r\nc\r\nGET \'k\'\r\n',
    );
    for (const byte of stream) client.send(Buffer.from([byte]));
    expect(client.take()).toBe('');
    server.advance(6000);
    expect(client.take()).toBe('+OK\r\n$4\r\naA b\r\n:5\r\n$5\r\naA bc\r\n');
  });

  test("a resumed client's replies are not mixed with those of the client that sent CLIENT UNPAUSE", () => {
    const server = new TestNode();
    const [pausing, client] = [server.connect(), server.connect()];
    pausing.cmd('CLIENT PAUSE 5000 WRITE');
    client.send(inline('INCR n\r\nPING'));
    pausing.send(inline('PING one\r\nCLIENT UNPAUSE\r\nPING two'));
    expect(pausing.take()).toBe('$3\r\none\r\n+OK\r\n$3\r\ntwo\r\n');
    expect(client.take()).toBe(':1\r\n+PONG\r\n');
  });

  test('a postponed command does not run if the client disconnects', () => {
    const server = new TestNode();
    const [pausing, client] = [server.connect(), server.connect()];
    pausing.cmd('CLIENT PAUSE 5000 WRITE');
    client.send(inline('INCR n'));
    client.close();
    server.advance(6000);
    expect(pausing.cmd('GET n')).toBe('$-1\r\n');
    expect(info(pausing, 'connected_clients')).toBe('1');
  });

  test('a resumed client can be paused again', () => {
    const server = new TestNode();
    const [pausing, client] = [server.connect(), server.connect()];
    pausing.cmd('CLIENT PAUSE 1000');
    client.send(inline('PING\r\nCLIENT PAUSE 1000\r\nSET "k" v\r\nPING'));
    server.advance(1500);
    expect(client.take()).toBe('+PONG\r\n+OK\r\n');
    server.advance(1500);
    expect(client.take()).toBe('+OK\r\n+PONG\r\n');
  });
});

describe('connection logging', () => {
  test('the warning about HTTP requests is logged at most once a minute', () => {
    const server = new TestNode();
    const attack = (): string[] => {
      server.connect().send(inline('POST / HTTP/1.1\r\nHost: x'));
      return logged(server, 'warning');
    };
    const line = expect.stringContaining('Closed a connection that sent an HTTP request');
    expect([attack(), attack()]).toEqual([[line], []]);
    server.advance(61_000);
    expect(attack()).toEqual([line]);
  });

  test('loglevel verbose logs new connections, protocol errors and disconnections', () => {
    const server = new TestNode('loglevel verbose');
    const client = server.connect('127.0.0.1:5000');
    client.send(Buffer.from('*1\r\n$4\r\nPING\r\n*1\r\n!x\r\n\x01'));
    const other = server.connect('[::1]:5001');
    if (other.client !== null) server.node.ended(other.client);
    const lines = logged(server, 'verbose');
    expect(lines[0]).toBe('Accepted 127.0.0.1:5000');
    expect(lines[1]).toMatch(
      /^Protocol error \(expected \$ but got something else\) from client: id=1 addr=127.0.0.1:/,
    );
    expect(lines[1]).toMatch(/ resp=2 .*\. Unparsed input: '!x\.\.\.'$/);
    expect(lines[2]).toBe('Accepted ::1:5001');
    expect(lines[3]).toMatch(/^Client closed connection id=2 addr=\[::1\]:5001 .*/);
  });

  test('a long invalid request is logged with its first and last bytes', () => {
    const server = new TestNode('loglevel verbose');
    server.connect().send(inline(`*1\r\n!${'a'.repeat(100)}${'b'.repeat(100)}`));
    const sample = logged(server, 'verbose')[1]?.split('. Unparsed')[1];
    expect(sample).toBe(` input: '!${'a'.repeat(63)}' (... more 75 bytes ...) '${'b'.repeat(62)}..'`);
  });
});

test('a client that kills itself in a pipeline does not affect the next client', () => {
  const server = new TestNode();
  const [first, second] = [server.connect(), server.connect()];
  first.send(inline(`PING\r\nCLIENT KILL ID ${first.client?.id} SKIPME no\r\nPING`));
  expect([first.take(), first.open]).toEqual(['+PONG\r\n:1\r\n', false]);
  second.send(inline('ECHO mine'));
  expect(second.take()).toBe('$4\r\nmine\r\n');
});

test('a client has no query buffer until a request is split across socket reads', () => {
  const server = new TestNode();
  const [client, other] = [server.connect(), server.connect()];
  client.cmd('CLIENT SETNAME it');
  expect(other.cmd('CLIENT LIST')).toMatch(/name=it .* qbuf=0 qbuf-free=0 /);
  client.send(Buffer.from('*1\r\n$4\r\nPI'));
  expect(other.cmd('CLIENT LIST')).toMatch(/name=it .* qbuf-free=[1-9]/);
});
