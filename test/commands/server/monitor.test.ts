/** MONITOR on a full node: the line format, which commands appear, and the order of lines and replies. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

function watched(...conf: readonly string[]) {
  const server = new TestNode(...conf);
  const client = server.connect('127.0.0.1:50100');
  const monitor = server.connect('127.0.0.1:50200');
  expect(monitor.cmd('MONITOR')).toBe('+OK\r\n');
  return { server, client, monitor };
}

/** Returns the monitor's lines without their timestamps. */
function linesOf(monitor: TestConnection): string[] {
  const lines = monitor.take().split('\r\n').slice(0, -1);
  return lines.map((line) => line.replace(/^\+\d+\.\d{6} /, ''));
}

describe('a MONITOR line', () => {
  test('has a timestamp in microseconds, the database selected after the command, and the client address', () => {
    const { server, client, monitor } = watched();
    server.advance(1.5);
    client.cmd('SELECT 9');
    expect(monitor.take()).toBe('+1700000000.001500 [9 127.0.0.1:50100] "SELECT" "9"\r\n');
  });

  test('escapes quotes and non-printable bytes', () => {
    const { client, monitor } = watched();
    client.run('SET', 'a "b" \\', '\r\n\t\x07\x08\x00\xff');
    // The test client encodes strings as UTF-8, so \xff becomes two bytes.
    expect(linesOf(monitor)).toEqual(['[0 127.0.0.1:50100] "SET" "a \\"b\\" \\\\" "\\r\\n\\t\\a\\b\\x00\\xc3\\xbf"']);
  });
});

test('MONITOR shows the commands of a script after the EVAL, with lua as the client', () => {
  const { client, monitor } = watched();
  client.run('EVAL', "return redis.call('GET', 'k')", '0');
  expect(linesOf(monitor)).toEqual([
    `[0 127.0.0.1:50100] "EVAL" "return redis.call('GET', 'k')" "0"`,
    '[0 lua] "GET" "k"',
  ]);
});

describe('a long MONITOR line', () => {
  const MIB = 1 << 20;

  test('escapes every byte of a large binary value', () => {
    const { client, monitor } = watched();
    client.run('SET', 'k', Buffer.alloc(3 * MIB, 0xff));
    const line = monitor.take();
    expect(line.length).toBeGreaterThan(12 * MIB);
    expect(line.endsWith(`"SET" "k" "${'\\xff'.repeat(3 * MIB)}"\r\n`)).toBe(true);
  });

  test('disconnects the monitor instead of crashing the server if the line cannot be allocated', () => {
    const { server, client, monitor } = watched();
    const value = Buffer.alloc(3 * MIB);
    const { allocUnsafeSlow } = Buffer;
    Buffer.allocUnsafeSlow = (size) => {
      if (size > 9 * MIB) throw new RangeError('Array buffer allocation failed');
      return allocUnsafeSlow(size);
    };
    try {
      client.run('SET', 'k', value);
    } finally {
      Buffer.allocUnsafeSlow = allocUnsafeSlow;
    }
    expect([client.cmd('STRLEN k'), monitor.take(), server.node.clients.size]).toEqual([`:${value.length}\r\n`, '', 1]);
  });
});

describe('commands shown by MONITOR', () => {
  test.each<[string, string | null]>([
    ['GET k', '"GET" "k"'],
    ['get', null], // rejected before execution
    ['NOSUCH x', null],
    ['CONFIG GET port', null], // admin command
    ['CLIENT LIST', null],
    ['CLIENT ID', '"CLIENT" "ID"'],
    ['HINCRBY k f x', '"HINCRBY" "k" "f" "x"'], // executed, but failed
    ['AUTH not-real', '"AUTH" "(redacted)"'],
    ['hello 2 AUTH not-real not-a-password', '"hello" "2" "AUTH" "(redacted)" "(redacted)"'],
    ['RESET', '"RESET"'],
  ])('%s is shown, redacted or omitted as in Redis', (input, expected) => {
    const { client, monitor } = watched();
    client.cmd(input);
    expect(linesOf(monitor)).toEqual(expected === null ? [] : [`[0 127.0.0.1:50100] ${expected}`]);
  });

  test('queued commands appear before their EXEC', () => {
    const { client, monitor } = watched();
    for (const input of ['MULTI', 'SET k v', 'SELECT 3', 'EXEC']) client.cmd(input);
    expect(linesOf(monitor)).toEqual([
      '[0 127.0.0.1:50100] "MULTI"',
      '[0 127.0.0.1:50100] "SET" "k" "v"',
      '[3 127.0.0.1:50100] "SELECT" "3"',
      '[3 127.0.0.1:50100] "EXEC"',
    ]);
  });

  test('an aborted EXEC appears after its MULTI', () => {
    const { client, monitor } = watched();
    for (const input of ['MULTI', 'NOSUCH', 'EXEC']) client.cmd(input);
    expect(linesOf(monitor)).toEqual(['[0 127.0.0.1:50100] "MULTI"', '[0 127.0.0.1:50100] "EXEC"']);
  });

  test('an EXEC rejected before execution appears, with or without MULTI', () => {
    const { client, monitor } = watched();
    for (const input of ['EXEC x', 'MULTI', 'EXEC x', 'SUBSCRIBE c', 'EXEC', 'DISCARD x']) client.cmd(input);
    const lines = ['"EXEC" "x"', '"MULTI"', '"EXEC" "x"', '"SUBSCRIBE" "c"', '"EXEC"'];
    expect(linesOf(monitor)).toEqual(lines.map((line) => `[0 127.0.0.1:50100] ${line}`));
  });

  test('all monitors get the same lines, and a monitor sees its own commands between its replies', () => {
    const { server, client, monitor } = watched();
    const other = server.connect('127.0.0.1:50300');
    other.cmd('MONITOR');
    client.send(Buffer.from('PING\r\n'));
    expect(linesOf(other)).toEqual(linesOf(monitor));
    monitor.send(Buffer.from('PING\r\nPING a\r\n'));
    expect(linesOf(monitor)).toEqual([
      '+PONG',
      '[0 127.0.0.1:50200] "PING"',
      '$1',
      'a',
      '[0 127.0.0.1:50200] "PING" "a"',
    ]);
  });
});

describe('monitor mode', () => {
  test('a second MONITOR command on the same connection gets no reply', () => {
    const { monitor } = watched();
    expect(monitor.cmd('MONITOR')).toBe('');
  });

  test.each(['GET k', 'SET k v', 'DEL k', 'KEYS *', 'TOUCH k'])('a monitor is not allowed to run %s', (input) => {
    const { monitor } = watched();
    expect(monitor.cmd(input)).toBe("-ERR Replica can't interact with the keyspace\r\n");
    expect(monitor.cmd('PING')).toContain('+PONG');
    monitor.cmd('RESET');
    expect(monitor.cmd(input)).not.toContain('Replica');
  });

  test('CLIENT PAUSE does not postpone the commands of a monitor', () => {
    const { client, monitor } = watched();
    client.cmd('CLIENT PAUSE 1000 ALL');
    expect(client.cmd('PING')).toBe('');
    monitor.take();
    expect(monitor.cmd('PING')).toContain('+PONG');
  });

  test('MONITOR is rejected inside a transaction', () => {
    const { client } = watched();
    client.cmd('MULTI');
    client.cmd('MONITOR');
    expect(client.cmd('EXEC')).toBe("*1\r\n-ERR MONITOR isn't allowed for DENY BLOCKING client\r\n");
    expect(client.cmd('GET k')).toBe('$-1\r\n');
  });

  test('monitor mode ends on RESET, QUIT or disconnection', () => {
    const { server, client, monitor } = watched();
    expect(monitor.cmd('RESET')).toBe('+RESET\r\n');
    client.cmd('PING');
    expect(monitor.take()).toBe('');
    const [quitter, lost] = [server.connect(), server.connect()];
    for (const connection of [quitter, lost]) connection.cmd('MONITOR');
    quitter.cmd('QUIT');
    client.cmd('PING');
    expect(linesOf(lost)).toEqual(['[0 127.0.0.1:50002] "QUIT"', '[0 127.0.0.1:50100] "PING"']);
    lost.close();
    server.host.finishIteration();
    expect(client.cmd('PING')).toBe('+PONG\r\n');
    expect(server.node.checks.alert).toBe(0);
  });

  test('CLIENT REPLY OFF also suppresses monitor lines', () => {
    const { client, monitor } = watched();
    monitor.cmd('CLIENT REPLY OFF');
    client.cmd('PING');
    expect(monitor.take()).toBe('');
  });
});
