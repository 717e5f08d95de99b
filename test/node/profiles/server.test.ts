/** The request parser, INFO, statistics and log of the newer profiles. Expected values come from the real servers. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

const serverOf = (profile: string, ...conf: string[]) =>
  new TestNode(`compat ${profile}`, 'enable-debug-command yes', ...conf);
const clientOf = (profile: string, ...conf: string[]) => serverOf(profile, ...conf).connect();

/** Sends an inline request, which may have quotes. */
function type(client: ReturnType<TestNode['connect']>, line: string): void {
  client.send(Buffer.from(`${line}\r\n`));
  client.take();
}

function replyTo(profile: string, bytes: string): string {
  const client = clientOf(profile);
  client.send(Buffer.from(bytes));
  return client.take();
}

describe('requests', () => {
  test.each([
    '*2\rx$4\r\nECHO\r\n$1\r\na\r\n',
    '*2\r\n$4\rxECHO\r\n$1\r\na\r\n',
    '*2\r\n$4\r\nECHOx\n$1\r\na\r\n',
    '*2\r\n$4\r\nECHO\r\n$1\r\na\rx',
  ])('only valkey-9 rejects %j', (bytes) => {
    expect(replyTo('valkey-9', bytes)).toBe('-ERR Protocol error: invalid CRLF in request\r\n');
    expect(replyTo('redis-8', bytes)).toBe('$1\r\na\r\n');
  });

  test('only valkey-9 continues an inline argument after a closing quote', () => {
    expect(replyTo('valkey-9', `ECHO "a"b'c'\r\n`)).toBe('$3\r\nabc\r\n');
    expect(replyTo('valkey-9', 'ECHO "a"b"c\r\n')).toContain('unbalanced quotes');
    expect(replyTo('redis-8', `ECHO "a"b'c'\r\n`)).toContain('unbalanced quotes');
  });

  test.each(['NOSUCH', 'GET'])('valkey-9 asks for authentication before it rejects %s', (command) => {
    expect(clientOf('valkey-9', 'requirepass p').cmd(command)).toMatch(/^-NOAUTH/);
    expect(clientOf('redis-8', 'requirepass p').cmd(command)).toMatch(/^-ERR/);
  });
});

describe('INFO', () => {
  test.each([
    [
      'valkey-9',
      'default',
      'Server Clients Memory Persistence Stats Replication CPU Modules Errorstats Cluster Keyspace',
    ],
    ['valkey-9', 'tls cluster_info scriptingengines threads', 'TLS Cluster Info Scripting Engines'],
    ['redis-8', 'tls threads keysizes', 'Threads Keysizes'],
    ['redis-7.0', 'tls threads keysizes cpu', 'CPU'],
  ])('%s answers INFO %s with %s', (profile, sections, titles) => {
    const info = clientOf(profile).cmd(`INFO ${sections}`);
    expect(info.match(/(?<=# )[\w ]+/g)?.join(' ')).toBe(titles);
  });

  test('Keysizes has a histogram per database and type, and appears only by name', () => {
    const client = clientOf('redis-8');
    for (const command of ['SETBIT k 20000000 1', 'MSET a 1 b 22 c 333', 'SADD x 1 2 3', 'XADD s * a b', 'SELECT 2'])
      client.cmd(command);
    client.cmd('LPUSH l a');
    expect(client.cmd('INFO keysizes').split('\r\n').slice(2, -2)).toEqual([
      'db0_distrib_strings_sizes:1=1,2=2,2M=1',
      'db0_distrib_sets_items:2=1',
      'db2_distrib_lists_items:1=1',
    ]);
    expect(client.cmd('INFO everything')).not.toContain('Keysizes');
  });

  test('key-memory-histograms adds histograms of memory, and can only be turned off', () => {
    const client = clientOf('redis-8', 'key-memory-histograms yes');
    client.cmd(`LPUSH l ${'x'.repeat(5000)}`);
    expect(client.cmd('INFO keysizes')).toContain('db0_distrib_lists_sizes:4K=1');
    client.cmd('CONFIG SET key-memory-histograms no');
    expect(client.cmd('CONFIG SET key-memory-histograms yes')).toContain(
      'memory tracking cannot be enabled at runtime',
    );
    expect(client.cmd('INFO keysizes')).not.toContain('lists_sizes');
  });

  // The results are those of Redis 8.8.
  test.each([
    ['yes', 'yes', true],
    ['yes', 'cpu', false],
    ['no', 'yes', false],
  ])('with cluster-enabled %s and cluster-slot-stats-enabled %s, memory is tracked: %s', (cluster, stats, isOn) => {
    const server = new TestNode('compat redis-8', `cluster-enabled ${cluster}`, `cluster-slot-stats-enabled ${stats}`);
    const client = server.connect();
    client.cmd('CLUSTER ADDSLOTSRANGE 0 16383');
    server.advance(3000);
    expect(client.cmd('LPUSH l x')).toBe(':1\r\n');
    expect(client.cmd('INFO keysizes').includes('lists_sizes')).toBe(isOn);
    expect(client.cmd('CONFIG SET key-memory-histograms yes') === '+OK\r\n').toBe(isOn);
  });

  test('the memory statistics of slots can be turned on while the histograms are on', () => {
    const client = new TestNode('compat redis-8', 'cluster-enabled yes', 'key-memory-histograms yes').connect();
    expect(client.cmd('CONFIG SET cluster-slot-stats-enabled mem')).toBe('+OK\r\n');
    expect(client.cmd('CONFIG SET cluster-slot-stats-enabled no key-memory-histograms no')).toBe('+OK\r\n');
    expect(client.cmd('CONFIG SET cluster-slot-stats-enabled mem')).toContain('cannot be enabled at runtime');
  });

  test('too many error codes disable errorstats in redis-8 until CONFIG RESETSTAT', () => {
    const client = clientOf('redis-8');
    for (let i = 0; i < 130; i++) type(client, `EVAL "return redis.error_reply('E${i} x')" 0`);
    expect(client.cmd('INFO errorstats').match(/errorstat_.*/g)).toEqual(['errorstat_ERRORSTATS_DISABLED:count=1']);
    client.cmd('CONFIG RESETSTAT');
    client.cmd('GET');
    expect(client.cmd('INFO errorstats')).toContain('errorstat_ERR:count=1');
  });

  test.each([
    [0, ['MSET {a}1 x {a}2 y', 'SELECT 0', 'SORT {a}l BY {a}w* GET #']],
    [0, ["EVAL \"redis.call('get', 'a') redis.call('get', 'b')\" 0"]],
    [1, ["EVAL \"#!lua\\nredis.call('get', 'a') redis.call('get', 'b')\" 0"]],
    [1, ['MULTI', 'GET a', 'GET b', 'MGET a b', 'EXEC']],
    [0, ['COPY {a}1 {a}2 DB 1 DB 0']],
    [1, ['COPY {a}1 {a}2 DB 0 DB 1']],
    [4, ['MGET a b', 'SORT l BY w*', 'SELECT 1', 'SSUBSCRIBE a b']],
  ])('cluster_incompatible_ops is %d after %j', (count, commands) => {
    const server = serverOf('redis-8', 'cluster-compatibility-sample-ratio 100');
    const client = server.connect();
    for (const command of commands) type(client, command);
    expect(server.connect().cmd('INFO stats')).toContain(`cluster_incompatible_ops:${count}\r\n`);
  });
});

describe.each(['valkey-9', 'redis-8'])('%s', (profile) => {
  test('counts a woken command that the ACL now denies as rejected', () => {
    const server = serverOf(profile, 'user u on nopass +@all ~*');
    const [admin, waiter] = [server.connect(), server.connect()];
    waiter.cmd('AUTH u x');
    server.host.clockReadMicros = 30;
    waiter.cmd('BLPOP l 0');
    admin.cmd('ACL SETUSER u resetkeys');
    admin.cmd('LPUSH l a');
    expect(admin.cmd('INFO commandstats')).toMatch(/cmdstat_blpop:calls=0,usec=0,.*rejected_calls=1,failed_calls=0/);
  });

  test('replies to a subscriber that revokes its own channel', () => {
    const client = clientOf(profile, 'user u on nopass +@all &c');
    for (const command of ['HELLO 3 AUTH u x', 'SUBSCRIBE c']) client.cmd(command);
    expect(client.cmd('ACL SETUSER u resetchannels')).toBe('+OK\r\n');
  });

  test('rejects a selector inside a selector', () => {
    expect(clientOf(profile).cmd('ACL SETUSER u (+ping (+del )')).toMatch(/^-ERR Error in ACL SETUSER modifier/);
  });

  test('lets TOUCH in a script update a key under CLIENT NO-TOUCH', () => {
    const server = serverOf(profile);
    const client = server.connect();
    for (const command of ['SET k v', 'CLIENT NO-TOUCH ON']) client.cmd(command);
    server.advance(3000);
    type(client, `EVAL "redis.call('touch', 'k')" 0`);
    expect(client.cmd('OBJECT IDLETIME k')).toBe(':0\r\n');
  });

  test("counts a script's commands in tot-cmds", () => {
    const client = clientOf(profile);
    type(client, `EVAL "redis.call('ping')" 0`);
    expect(client.cmd('CLIENT INFO')).toContain('tot-cmds=2');
  });

  test('keeps requests and client names out of the log under hide-user-data-from-log', () => {
    const server = serverOf(profile, 'hide-user-data-from-log yes', 'loglevel verbose');
    const client = server.connect();
    client.cmd('CLIENT SETNAME secret');
    client.send(Buffer.from('*1\r\n$secret\r\n'));
    expect(server.log.join()).toContain('Protocol error');
    expect(server.log.join()).not.toContain('secret');
  });

  test('describes the syntax of every command', () => {
    const client = clientOf(profile);
    expect(client.cmd('COMMAND DOCS')).toContain('NOVALUES');
    expect(client.cmd('CLIENT HELP')).toContain('NO-TOUCH');
  });
});

test('DELEX needs no read permission in redis-8', () => {
  const client = clientOf('redis-8');
  expect(client.cmd('COMMAND GETKEYSANDFLAGS DELEX k')).toContain('+RM\r\n+delete');
  expect(client.cmd('COMMAND GETKEYSANDFLAGS DELEX k IFEQ v')).toContain('+RW\r\n+delete');
  expect(client.cmd('COMMAND GETKEYSANDFLAGS SET k v IFEQ v')).toContain('+RW\r\n+update');
});

test.each(['valkey-9', 'redis-8'])('SORT in %s does not read a hash field that has expired', (profile) => {
  const server = serverOf(profile);
  const client = server.connect();
  client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  for (const command of ['RPUSH l 1', 'HSET h1 a x b y', 'HPEXPIRE h1 1 FIELDS 1 a']) client.cmd(command);
  server.advance(10);
  expect(client.cmd('SORT l GET h*->a GET h*->b GET h*->c')).toBe('*3\r\n$-1\r\n$1\r\ny\r\n$-1\r\n');
});

test('valkey-9 flushes the scripts when CONFIG SET changes lua-enable-insecure-api', () => {
  const client = clientOf('valkey-9', 'enable-protected-configs yes');
  const script = 'EVAL return(type(getfenv)) 0';
  expect(client.cmd(script)).toContain("nonexistent global variable 'getfenv'");
  client.cmd('CONFIG SET lua-enable-insecure-api no');
  expect(client.cmd('INFO memory')).toContain('number_of_cached_scripts:1');
  expect(client.cmd('CONFIG SET lua-enable-insecure-api yes')).toBe('+OK\r\n');
  expect(client.cmd('INFO memory')).toContain('number_of_cached_scripts:0');
  expect(client.cmd(script)).toBe('$8\r\nfunction\r\n');
  expect(clientOf('valkey-9').cmd('CONFIG SET lua-enable-insecure-api yes')).toContain("can't set protected config");
});
