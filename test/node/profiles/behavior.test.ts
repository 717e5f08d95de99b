/** What the profiles do beyond single replies. Replies are in replies.test.ts. */
import { describe, expect, test } from 'vitest';
import { field, pair } from '../../support/replication.js';
import { TestNode } from '../../support/test-node.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';

const NEWER = ['valkey-9', 'redis-8'];
const clientOf = (profile: string, ...conf: string[]) => new TestNode(`compat ${profile}`, ...conf).connect();

describe('identity', () => {
  test.each([
    ['redis-7.0', 'redis', '7.0.15', 'redis_version:7.0.15\r\nserver_name:sextet', 'redis_mode'],
    ['valkey-9', 'valkey', '9.1.0', 'redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.0', 'server_mode'],
    ['redis-8', 'redis', '8.8.0', 'redis_version:8.8.0\r\nserver_name:sextet', 'redis_mode'],
  ])('%s introduces itself as %s %s', (profile, server, version, lines, mode) => {
    const client = clientOf(profile);
    expect(client.cmd('HELLO').split('\r\n').slice(4, 9)).toEqual([
      server,
      '$7',
      'version',
      `$${version.length}`,
      version,
    ]);
    const info = client.cmd('INFO server');
    expect(info).toContain(lines);
    expect(info).toContain('sextet_version:');
    expect(info.match(/\w+_mode/g)).toEqual([mode]);
  });

  test('extended-redis-compatibility makes valkey-9 introduce itself as Redis 7.2.4', () => {
    const client = clientOf('valkey-9', 'extended-redis-compatibility yes');
    expect(client.cmd('HELLO')).toContain('redis\r\n$7\r\nversion\r\n$5\r\n7.2.4');
    expect(client.cmd('INFO server')).toContain('redis_mode:standalone');
  });
});

describe('a command of another profile', () => {
  test('is unknown to clients, and the log names its profile once', () => {
    const server = new TestNode();
    const client = server.connect();
    for (let i = 0; i < 2; i++) expect(client.cmd('DELIFEQ k v')).toContain('-ERR unknown command');
    expect(server.log.filter((line) => line.includes('delifeq'))).toEqual([
      "warning: The command 'delifeq' is not part of the profile redis-7.0. It is available with 'compat valkey-9'. " +
        'The option --like valkey/valkey:9 includes it.',
    ]);
  });

  test.each(['redis-7.0', ...NEWER])('is applied from the primary by %s, and so are new options', (profile) => {
    const { all, primary, replica } = pair(`compat ${profile}`);
    const commands = [
      'MSETEX 3 a 1 b 2 c 4',
      'SET a 3 IFEQ 1',
      'SET b 5 IFNE 1',
      'DELIFEQ c 4',
      'BITOP DIFF d a b',
      'GEOADD g 13 38 inside 20 20 outside',
      'GEOSEARCHSTORE p g BYPOLYGON 3 12 37 14 37 13 39',
      'ZUNIONSTORE u 2 g p AGGREGATE COUNT',
    ];
    for (const line of commands) primary.run('DEBUG', 'REPLICATE', ...line.split(' '));
    all.advance(50);
    expect(replica.run('MGET', 'a', 'b', 'c', 'd')).toBe('*4\r\n$1\r\n3\r\n$1\r\n5\r\n$-1\r\n$1\r\n\x02\r\n');
    expect(replica.run('ZMSCORE', 'u', 'inside', 'outside')).toBe('*2\r\n$1\r\n2\r\n$1\r\n1\r\n');
  });
});

test.each(NEWER)('%s replicates conditional and relative writes with the same result', (profile) => {
  const { all, primary, replica } = pair(`compat ${profile}`);
  const lines = [
    'MSETEX 2 a get b 2 NX PX 5000',
    'SET a 1 IFEQ get GET',
    'INCREX n BYFLOAT 0.1 EX 9',
    'INCREX n BYFLOAT 1',
  ];
  for (const line of [...lines, 'DELEX b IFEQ 2', 'DELIFEQ k v']) primary.run(...line.split(' '));
  all.advance(50);
  expect(replica.run('GET', 'a')).toBe('$1\r\n1\r\n');
  expect(replica.run('DEBUG', 'DIGEST')).toBe(primary.run('DEBUG', 'DIGEST'));
  for (const key of ['b', 'n']) expect(replica.run('PEXPIRETIME', key)).toBe(primary.run('PEXPIRETIME', key));
});

describe('directives', () => {
  test('compat applies its defaults on any line, and keeps the values that were given', () => {
    const { config } = new TestNode('lazyfree-lazy-expire no', 'compat valkey-9').node;
    expect([config.lazyfreeLazyExpire, config.lazyfreeLazyEviction]).toEqual([false, true]);
  });

  test('a file may use the directives and values of every profile, but CONFIG may not', () => {
    const server = new TestNode('primaryauth secret', 'lookahead 4', 'maxmemory-policy allkeys-lrm');
    const client = server.connect();
    expect(server.node.config.masterauth).toBe('secret');
    expect(client.cmd('CONFIG GET lookahead')).toBe('*0\r\n');
    expect(client.cmd('CONFIG SET maxmemory-policy volatile-lrm')).toContain('must be one of');
    expect(client.cmd('CONFIG SET lookahead 5')).toContain('Unknown option');
    expect(server.log.at(-1)).toContain("It is available with 'compat redis-8'");
  });

  test.each([
    ['valkey-9', 'rdma-port', '7000', '0'],
    ['valkey-9', 'locale-collate', 'de_DE', ''],
  ])('%s refuses %s %s, which sextet would not honor', (profile, name, value, initial) => {
    const client = clientOf(profile);
    expect(client.run('CONFIG', 'SET', name, value)).toMatch(/^-ERR CONFIG SET failed.*sextet/);
    expect(client.run('CONFIG', 'GET', name).split('\r\n')[4]).toBe(initial);
  });

  test('under an LRM policy, only writes reset the idle time', () => {
    const server = new TestNode('compat redis-8', 'maxmemory-policy allkeys-lrm');
    const client = server.connect();
    client.cmd('MSET read 1 written 1');
    server.advance(5000);
    client.cmd('GET read');
    client.cmd('INCR written');
    expect(client.cmd('OBJECT IDLETIME read') + client.cmd('OBJECT IDLETIME written')).toBe(':5\r\n:0\r\n');
  });

  // The idle times are those of Redis 8.8.
  test.each([
    ['GETSET string v', 0],
    ['GETEX string EX 100', 0],
    ['GETEX string PERSIST', 0],
    ['GETEX string', 5],
    ['PFCOUNT sketch', 0],
    ['XREADGROUP GROUP g c STREAMS stream >', 0],
    ['XREADGROUP GROUP g c STREAMS stream 0', 0],
    ['XACK stream g 1-1', 0],
    ['XACK stream g 9-9', 5],
    ['XACKDEL stream g IDS 1 1-1', 0],
    ['XCLAIM stream g d 0 1-1', 0],
    ['XAUTOCLAIM stream g d 0 0', 0],
    ['XPENDING stream g', 5],
  ])('under an LRM policy, %s leaves an idle time of %i', (command, seconds) => {
    const server = new TestNode('compat redis-8', 'maxmemory-policy allkeys-lrm');
    const client = server.connect();
    const setup = `SET string v EX 100, PFADD sketch a, XADD stream 1-1 f v, XGROUP CREATE stream g 0,
      XREADGROUP GROUP g c STREAMS stream >`;
    for (const line of setup.split(/,\s+/)) client.cmd(line);
    server.advance(5000);
    client.cmd(command);
    const [key] = /string|sketch|stream/.exec(command);
    expect(client.cmd(`OBJECT IDLETIME ${key}`)).toBe(`:${seconds}\r\n`);
  });
});

describe('ACL rules of Valkey in a file', () => {
  const USER = 'user app on nopass ~* resetchannels db=1 +@all -delifeq';

  test.each(['redis-7.0', ...NEWER])('are enforced and kept by %s', (profile) => {
    const client = clientOf(profile, USER);
    expect(client.cmd('ACL LIST')).toContain('~* resetchannels db=1 +@all -delifeq\r\n');
    client.cmd('AUTH app x');
    expect(client.cmd('SET k v')).toContain('-NOPERM');
    expect(['MULTI', 'SELECT 1', 'SET k v', 'EXEC'].map((line) => client.cmd(line)).at(-1)).toBe(
      '*2\r\n+OK\r\n+OK\r\n',
    );
    expect(client.run('EVAL', "redis.call('select', 0)", '0')).toMatch(/^-ERR .*database/);
  });

  test('are not accepted by ACL SETUSER in redis-7.0', () => {
    const client = clientOf('redis-7.0');
    for (const rule of ['alldbs', '+delifeq']) expect(client.cmd(`ACL SETUSER app ${rule}`)).toContain('-ERR');
  });
});

describe('WAITAOF', () => {
  test('waits for the next fsync of the local AOF', () => {
    const server = new ServerWithFiles(new Map(), { conf: ['compat valkey-9', 'appendonly yes', 'save ""'] });
    const client = server.connect();
    server.pass(2100);
    client.cmd('SET first 1'); // uses the fsync of this second
    server.pass(100);
    client.cmd('SET k v');
    expect(client.cmd('WAITAOF 1 0 0')).toBe('');
    server.pass(1500);
    expect(client.take()).toBe('*2\r\n:1\r\n:0\r\n');
  });

  test('times out if the AOF is never fsynced', () => {
    const server = new ServerWithFiles(new Map(), { conf: ['compat redis-8', 'appendonly yes', 'appendfsync no'] });
    const client = server.connect();
    client.cmd('SET k v');
    client.cmd('WAITAOF 1 0 3000');
    server.pass(3100);
    expect(client.take()).toBe('*2\r\n:0\r\n:0\r\n');
  });

  test.each([
    ['valkey-9', 'always', 1],
    ['redis-8', 'always', 1],
    ['redis-8', 'everysec', 1],
    ['redis-8', 'no', 0],
  ])('under %s with appendfsync %s, counts %i replicas', (profile, policy, count) => {
    const { all, primary, replica } = pair(`compat ${profile}`);
    replica.run('CONFIG', 'SET', 'appendonly', 'yes', 'appendfsync', policy);
    all.advance(1000);
    primary.run('SET', 'k', 'w');
    expect(primary.run('WAITAOF', '0', '1', '3000')).toBe('');
    all.advance(3100);
    expect(primary.take()).toBe(`*2\r\n:0\r\n:${count}\r\n`);
  });
});

test('a replica redirects a client with CLIENT CAPA redirect, except for reads after READONLY', () => {
  const { primary, replica } = pair('compat valkey-9');
  const redirect = `-REDIRECT 127.0.0.1:${primary.port}\r\n`;
  replica.run('CLIENT', 'CAPA', 'redirect');
  expect(replica.run('GET', 'k')).toBe(redirect);
  replica.run('READONLY');
  expect(replica.run('GET', 'k') + replica.run('SET', 'k', 'w')).toBe(`$1\r\nv\r\n${redirect}`);
});

test.each(NEWER)('%s counts a blocked command when it is unblocked', (profile) => {
  const { primary } = pair(`compat ${profile}`);
  primary.connect().cmd('BLPOP list 0');
  expect(field(primary, 'cmdstat_blpop')).toBe('');
  primary.run('RPUSH', 'list', 'a');
  expect(field(primary, 'cmdstat_blpop')).toContain('calls=1,');
});

test('the 501st script of EVAL evicts the least recently used one, but not one from SCRIPT LOAD', () => {
  const client = clientOf('redis-8');
  const sha = (code: string): string => client.run('EVAL', 'return redis.sha1hex(ARGV[1])', '0', code).slice(5, 45);
  const [loaded, used, oldest] = ['return "loaded"', 'return 0', 'return 1'].map(sha) as [string, string, string];
  client.run('SCRIPT', 'FLUSH');
  client.run('SCRIPT', 'LOAD', 'return "loaded"');
  for (let i = 0; i < 500; i++) client.run('EVAL', `return ${i}`, '0');
  client.run('EVALSHA', used, '0');
  client.run('EVAL', 'return 500', '0');
  expect(client.run('SCRIPT', 'EXISTS', loaded, used, oldest)).toBe('*3\r\n:1\r\n:1\r\n:0\r\n');
});

test('valkey-9 aborts a transaction that contains MULTI, and redis-8 goes on', () => {
  const run = (profile: string): string => {
    const client = clientOf(profile);
    return ['MULTI', 'MULTI', 'EXEC'].map((line) => client.cmd(line)).join('');
  };
  expect(run('valkey-9')).toContain("-ERR Command 'multi' not allowed inside a transaction\r\n-EXECABORT");
  expect(run('redis-8')).toBe('+OK\r\n-ERR MULTI calls can not be nested\r\n*0\r\n');
});
