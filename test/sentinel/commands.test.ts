/** A sentinel's commands and file, compared with those recorded from redis-sentinel (test/golden/sentinel). */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { FileError } from '../../src/base/host.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { parseSentinelCommandLine } from '../../src/node/sentinel/config-file.js';
import { type SentinelClient, SentinelServer } from '../../src/node/sentinel/server.js';
import { TestConnection, TestHost } from '../support/test-node.js';

const RECORDED: {
  file: string[];
  replies: [command: string, reply: string][];
  rewritten: string[];
  badFiles: { lines: string[]; stderr: string }[];
} = JSON.parse(readFileSync(new URL('../golden/sentinel/recorded.json', import.meta.url), 'utf8'));
const PATH = '/sentinel.conf';
const MONITOR = 'sentinel monitor m 127.0.0.1 0 2';
const A = 'a'.repeat(40);

function load(contents: readonly string[] | Buffer, ...options: string[]) {
  const host = new TestHost();
  host.files.write(PATH, Buffer.isBuffer(contents) ? contents : Buffer.from(`${contents.join('\n')}\n`));
  const line = parseSentinelCommandLine(
    [PATH, ...options],
    inMemoryEnv((path) => host.files.read(path)),
  );
  if (!line.ok || !line.run) throw new Error(line.ok ? line.print : line.stderr);
  const lookups: ((ips: string[]) => void)[] = [];
  const node = new SentinelServer(host, line.config, {
    resolve: (_name, done) => void lookups.push(done),
    isExecutable: (path) => path !== '/missing',
    spawn: () => expect.unreachable(),
  });
  let count = 0;
  const connect = (): TestConnection<SentinelClient> => {
    const connection = new TestConnection({ node, host }, `127.0.0.1:${50_000 + count}`, count++);
    connection.client = node.accept(connection);
    return connection;
  };
  const file = (): string[] => Buffer.from(host.files.read(PATH)!).toString('latin1').split('\n');
  return { host, node, connect, file, lookups };
}

function start(contents: readonly string[] | Buffer, ...options: string[]) {
  const loaded = load(contents, ...options);
  expect(loaded.node.loadFailure).toBeNull();
  loaded.node.start();
  return { ...loaded, client: loaded.connect() };
}

/** Masks the durations and the client ID, which differ from run to run. */
function masked(reply: string): string {
  return reply.replace(/(last-[a-z-]+|role-reported-time)\r\n\$\d+\r\n\d+/g, '$1').replace(/id\r\n:\d+/, 'id');
}

const PROFILES: Record<string, { banner: string; identity: string[]; commands: string; replies: [string, string][] }> =
  JSON.parse(readFileSync(new URL('../golden/sentinel/profiles.json', import.meta.url), 'utf8'));

describe.each(Object.entries(PROFILES))('compared with the sentinel of %s', (profile, recorded) => {
  test('SENTINEL CONFIG gives the same replies, and saves the log level', () => {
    const { client, file } = start([`compat ${profile}`]);
    for (const [command, reply] of recorded.replies) expect.soft(client.cmd(command), command).toBe(reply);
    expect(file()).toContain('loglevel verbose');
  });

  test('COMMAND LIST has the same commands', () => {
    const { client } = start([`compat ${profile}`]);
    const names = client.cmd('COMMAND LIST').match(/^[a-z].*/gm);
    expect(names?.sort()).toEqual(recorded.commands.split(' '));
  });

  test('INFO and the report on a bad file name the same version', () => {
    const { client } = start([`compat ${profile}`]);
    expect(client.cmd('INFO server').match(/^(?!gcc|sextet)\w+_(version|mode):.*/gm)).toEqual(recorded.identity);
    expect(load([`compat ${profile}`, 'sentinel nope']).node.loadFailure?.stderr).toContain(recorded.banner);
    expect(() => load([`compat ${profile}`, 'nope 1'])).toThrow(recorded.banner);
  });
});

describe('compared with redis-sentinel', () => {
  test('the replies are the same, and so are the lines of the rewritten file', () => {
    const { client, file } = start(RECORDED.file);
    for (const [command, reply] of RECORDED.replies)
      expect.soft(masked(client.cmd(command)), command).toBe(masked(reply));
    // Redis writes a user's rules in the order of a hash table.
    const inOrder = (line: string): string => (line.startsWith('user') ? line.split(' ').sort().join() : line);
    const state = (lines: string[]): string[] => lines.filter((line) => /^(sentinel|user|#)/.test(line)).map(inOrder);
    expect(state(file()).sort()).toEqual(state(RECORDED.rewritten).sort());
    expect(file().slice(0, RECORDED.file.length)).toEqual(RECORDED.rewritten.slice(0, RECORDED.file.length));
  });

  test('a file that redis-sentinel wrote is loaded, and its sentinel lines are written back unchanged', () => {
    const { client, file } = start(RECORDED.rewritten);
    expect(client.cmd('SENTINEL FLUSHCONFIG')).toBe('+OK\r\n');
    const own = (lines: string[]): string[] => lines.filter((line) => line.startsWith('sentinel'));
    expect(own(file())).toEqual(own(RECORDED.rewritten));
  });

  test.each(RECORDED.badFiles)('the line $lines.1 is refused with the same report', ({ lines, stderr }) => {
    expect(stderr).toContain('at line 2');
    expect(load(lines).node.loadFailure?.stderr.slice(0, stderr.length)).toBe(stderr);
  });
});

describe('the file', () => {
  test.each([
    ['sentinel monitor n redis 0 1', "Host names need the line 'sentinel resolve-hostnames yes'."],
    ['sentinel monitor n 127.0.0.1 port 1', 'Invalid port number.'],
    ['sentinel parallel-syncs m many', 'The value of parallel-syncs must be an integer.'],
    ['sentinel current-epoch -1', 'The epoch must be a non-negative 64-bit integer.'],
  ])('%s is refused with its reason', (line, reason) => {
    expect(load([MONITOR, line]).node.loadFailure?.stderr).toContain(reason);
  });

  test('may have a byte order mark and CRLF line ends', () => {
    const { client } = start(Buffer.from(`\ufeff${MONITOR}\r\nsentinel failover-timeout m 5\r\n`, 'utf16le'));
    expect(client.cmd('SENTINEL MASTER m')).toContain('failover-timeout\r\n$1\r\n5\r\n');
  });

  test('keeps names and passwords with spaces, quotes and line breaks', () => {
    const first = start([]);
    const [name, password] = ['my "primary"', 'a b\nsentinel nope'];
    expect(first.client.run('SENTINEL', 'MONITOR', name, '127.0.0.1', '0', '1')).toBe('+OK\r\n');
    expect(first.client.run('SENTINEL', 'SET', name, 'auth-pass', password)).toBe('+OK\r\n');
    expect(start(first.file()).node.core.state.primaries.get(name)?.options['auth-pass']).toBe(password);
  });

  test('an old known-slave line is replaced, not repeated', () => {
    const { file } = start([MONITOR, 'sentinel known-slave m 127.0.0.2 0']);
    expect(file().filter((line) => line.includes('known-'))).toEqual(['sentinel known-replica m 127.0.0.2 0']);
  });

  test('options on the command line may follow --sentinel, and may be sentinel lines', () => {
    const { node } = start([], '--sentinel', '--port', '5000', '--sentinel', 'announce-port', '7');
    expect([node.config.port, node.core.state.globals['announce-port']]).toEqual([5000, 7]);
    expect(start([]).node.config).toMatchObject({ port: 26_379, protectedMode: false });
  });

  test('is overwritten in place if it cannot be replaced, as when it is mounted into a container', () => {
    const { host, client, file } = start([MONITOR]);
    host.files.rename = () => {
      throw new FileError('EBUSY', 'Device or resource busy');
    };
    expect(client.cmd(`SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 1 ${A}`)).toContain(A);
    expect(file()).toContain('sentinel leader-epoch m 1');
  });
});

describe('commands', () => {
  test.each([
    ['PRIMARY m', 'MASTER m'],
    ['PRIMARIES', 'MASTERS'],
    ['GET-PRIMARY-ADDR-BY-NAME m', 'GET-MASTER-ADDR-BY-NAME m'],
    ['IS-PRIMARY-DOWN-BY-ADDR 127.0.0.1 0 0 *', 'IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 0 *'],
    ['SET m primary-reboot-down-after-period 5', 'SET m master-reboot-down-after-period 5'],
  ])("Valkey's SENTINEL %s is the same as %s", (valkey, redis) => {
    const { client } = start([MONITOR]);
    expect(client.cmd(`SENTINEL ${valkey}`)).toBe(client.cmd(`SENTINEL ${redis}`));
  });

  test('a command that arrives before the timer has started sees the ID, and causes no TILT mode', () => {
    const { host, connect } = load([MONITOR]);
    host.advance(5000);
    expect(connect().cmd('SENTINEL MYID')).toMatch(/^\$40\r\n/);
    expect(connect().cmd('INFO sentinel')).toContain('sentinel_tilt:0');
  });

  test('events are published, without the password', () => {
    const { client, connect } = start([MONITOR]);
    const subscriber = connect();
    subscriber.cmd('SUBSCRIBE +set');
    client.cmd('SENTINEL SET m auth-pass secret');
    expect(subscriber.take()).toContain('master m 127.0.0.1 0 auth-pass ******\r\n');
  });

  test('SENTINEL MONITOR with a host name blocks only its own client, whose replies stay in order', () => {
    const { host, client, connect, lookups } = start(['sentinel resolve-hostnames yes']);
    client.send(Buffer.from('SENTINEL MONITOR m db 0 1\r\nSENTINEL GET-MASTER-ADDR-BY-NAME m\r\n'));
    expect([client.take(), connect().cmd('PING')]).toEqual(['', '+PONG\r\n']);
    lookups[0]!(['::1', '127.0.0.7']);
    host.advance(100);
    expect(client.take()).toBe('+OK\r\n*2\r\n$9\r\n127.0.0.7\r\n$1\r\n0\r\n');
    client.cmd('SENTINEL MONITOR n unknown 0 1');
    lookups[1]!([]);
    host.advance(100);
    expect(client.take()).toBe('-ERR Invalid IP address or hostname specified\r\n');
  });

  test('CLIENT PAUSE postpones commands, and in WRITE mode only PUBLISH', () => {
    const { host, client } = start([]);
    client.cmd('CLIENT PAUSE 500 WRITE');
    expect([client.cmd('PING'), client.cmd('PUBLISH __sentinel__:hello x')]).toEqual(['+PONG\r\n', '']);
    host.advance(600);
    expect(client.take()).toBe(':1\r\n');
    client.cmd('CLIENT PAUSE 500');
    expect(client.cmd('PING')).toBe('');
    host.advance(600);
    expect(client.take()).toBe('+PONG\r\n');
  });

  test('a user in the file may be limited to single subcommands', () => {
    const { client } = start([MONITOR, 'user app on >pw +sentinel|get-master-addr-by-name']);
    client.cmd('AUTH app pw');
    expect(client.cmd('SENTINEL GET-MASTER-ADDR-BY-NAME m')).toMatch(/^\*2/);
    expect(client.cmd('SENTINEL REMOVE m')).toMatch(/^-NOPERM/);
  });

  test.each([
    '',
    ',,,,m,,,',
    `x,0,${A},1,m,y,0,1`,
    `127.0.0.2,-1,${A},0,m,127.0.0.3,0,0`,
    `127.0.0.2,0,${A},${'9'.repeat(30)},m,127.0.0.3,0,1`,
  ])('the malformed hello "%s" changes neither the primary nor the sentinels', (message) => {
    const { client } = start([MONITOR]);
    expect(client.run('PUBLISH', '__sentinel__:hello', message)).toBe(':1\r\n');
    expect(client.cmd('INFO sentinel')).toContain('address=127.0.0.1:0,slaves=0,sentinels=1');
  });

  test.each([
    ['a line break in its ID', '127.0.0.2,1,a\nsentinel remove m,0,m,127.0.0.1,1,0'],
    ['a long ID', `127.0.0.2,1,${A}a,0,m,127.0.0.1,1,0`],
    ['a line break in its host', `a\r\nb,1,${A},0,m,127.0.0.1,1,0`],
    ['a zero byte in its host', `a\0b,1,${A},0,m,127.0.0.1,1,0`],
    ["a space in the primary's host", `127.0.0.2,1,${A},1,m,a b,1,1`],
    ['the last current epoch', `127.0.0.2,1,${A},${2n ** 63n - 1n},m,127.0.0.1,1,0`],
    ['the last config epoch', `127.0.0.2,1,${A},0,m,127.0.0.1,1,${2n ** 63n - 1n}`],
  ])('a hello with %s changes nothing', (_, message) => {
    const { client, file, lookups } = start([MONITOR, 'sentinel resolve-hostnames yes']);
    const before = file();
    client.run('PUBLISH', '__sentinel__:hello', message);
    expect([file(), lookups]).toEqual([before, []]);
  });

  test('a request for a vote cannot use up the epochs', () => {
    const { client, file } = start([MONITOR]);
    for (const epoch of [2n ** 62n + 1n, 2n ** 63n - 1n])
      client.cmd(`SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 ${epoch} ${A}`);
    expect(file()).toContain(`sentinel current-epoch ${2n ** 62n + 1n}`);
  });

  test('hellos add a limited number of peers, lookups and waiting messages', () => {
    const { client, node, lookups } = start([MONITOR, 'sentinel resolve-hostnames yes']);
    const hello = (text: string) => client.run('PUBLISH', '__sentinel__:hello', text);
    for (let i = 1; i <= 100; i++) hello(`127.0.0.2,1,id1,0,m,slow,1,${i}`);
    expect(node.core.state.names.get('slow')!.waiting).toHaveLength(64);
    for (let i = 2; i <= 1100; i++) hello(`host${i},1,id${i},0,m,127.0.0.1,1,0`);
    expect(client.cmd('INFO sentinel')).toContain('sentinels=257');
    expect(lookups).toHaveLength(1024);
  });

  test('SENTINEL HELP and COMMAND DOCS describe every subcommand', () => {
    const { client } = start([]);
    expect(client.cmd('SENTINEL HELP')).toContain('+FAILOVER <master-name> [COORDINATED | FORCE]\r\n');
    expect(client.cmd('COMMAND DOCS')).toContain('sentinel|explain');
  });
});
