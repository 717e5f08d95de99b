/** Replication and persistence in the newer profiles. The expected values are those of Valkey 9.1 and Redis 8.8. */
import { describe, expect, test } from 'vitest';
import { expectSame, field, follow, pair, standaloneNodes } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';
import { INCR, MANIFEST, serverWithAof, textOf, written } from '../persistence/aof/aof-server.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';

const VALKEY = 'compat valkey-9';
const REDIS = 'compat redis-8';

test.each([
  ['redis-7.0', '0'],
  ['valkey-9', '5'],
  ['redis-8', '5'],
])('%s: a SET and a transaction of two leave the offset of a primary with only an AOF at %s', (profile, offset) => {
  const server = serverWithAof([`compat ${profile}`]);
  const client = server.connect();
  for (const line of ['SET a 1', 'MULTI', 'SET a 1', 'SET b 1', 'EXEC', 'PUBLISH a b']) client.cmd(line);
  expect(server.field('master_repl_offset')).toBe(offset);
});

describe('the AOF manifest of redis-8', () => {
  test('has the offsets at which an incremental file was opened and closed', () => {
    const server = serverWithAof([REDIS]);
    expect(textOf(server.disk, MANIFEST)).toContain('seq 1 type i startoffset 0\n');
    for (const line of ['SET a 1', 'SET b 1', 'CONFIG SET appendonly no']) server.cmd(line);
    expect(textOf(server.disk, MANIFEST)).toContain('seq 1 type i startoffset 0 endoffset 2\n');
    for (const line of ['CONFIG SET appendonly yes', 'SET c 1']) server.cmd(line);
    server.pass(500);
    server.cmd('SHUTDOWN');
    expect(textOf(server.disk, MANIFEST)).toContain('seq 2 type i startoffset 2 endoffset 3\n');
  });

  test.each([
    [' startoffset 100 endoffset 200', 200, ' startoffset 100'],
    [' startoffset 100', 100 + written('SET k v').length, ' startoffset 100'],
    ['', 0, ''],
  ])('with "%s" restores the replication offset %d', (offsets, restored, kept) => {
    const { disk, host } = serverWithAof();
    const line = 'file appendonly.aof.1.incr.aof seq 1 type i';
    host.files.write(INCR, Buffer.from(written('SET k v')));
    host.files.write(MANIFEST, Buffer.from(`${line}${offsets}\n`));
    expect(serverWithAof([REDIS], disk).field('master_repl_offset')).toBe(String(restored));
    expect(textOf(disk, MANIFEST)).toBe(`${line}${kept}\n`);
  });
});

test.each([
  ['bla x', "unknown command 'bla', with args beginning with: 'x' "],
  ['cluster', "wrong number of arguments for 'cluster' command"],
  ['cluster x', "unknown subcommand 'x'. Try CLUSTER HELP."],
])('valkey-9 logs why it cannot load "%s" from the AOF', (line, error) => {
  const { disk, host } = serverWithAof();
  host.files.write(INCR, Buffer.from(written(line)));
  const { log, exits } = serverWithAof([VALKEY], disk);
  expect(log).toContain(`warning: Can't replay appendonly.aof.1.incr.aof: ${error}`);
  expect(exits).toEqual([1]);
});

test('redis-8 applies CONFIG SET appendonly during a load when the load ends', () => {
  const first = new ServerWithFiles(new Map());
  for (const line of ['DEBUG POPULATE 100', 'SAVE']) first.cmd(line);
  const conf = [REDIS, 'key-load-delay 1000', 'loading-process-events-interval-bytes 1024'];
  const server = new ServerWithFiles(first.pages, { conf });
  expect([server.cmd('CONFIG SET appendonly yes'), server.field('loading')]).toEqual(['+OK\r\n', '1']);
  server.pass(1000);
  expect(new ServerWithFiles(server.pages, { conf: ['appendonly yes'] }).cmd('DBSIZE')).toBe(':100\r\n');
});

test.each([
  ['valkey-9', 0],
  ['redis-8', 1],
])('%s loads %d keys from an RDB file with a hash whose fields have all expired', (profile, count) => {
  const first = new ServerWithFiles(new Map(), { conf: [`compat ${profile}`] });
  for (const line of ['HSET h a 1', 'HPEXPIRE h 50 FIELDS 1 a', 'SAVE']) first.cmd(line);
  const server = new ServerWithFiles(first.pages, { conf: [`compat ${profile}`], startMs: 200 });
  expect([server.field('rdb_last_load_keys_loaded'), server.cmd('HGETALL h')]).toEqual([String(count), '*0\r\n']);
});

test('DEBUG RELOAD of valkey-9 keeps the dataset if the file has an unknown version', () => {
  const server = new ServerWithFiles(new Map(), { conf: [VALKEY] });
  server.cmd('SET k v');
  server.host.files.write('dump.rdb', Buffer.from('VALKEY987\xff', 'latin1'));
  expect([server.cmd('DEBUG RELOAD NOSAVE')[0], server.cmd('DBSIZE')]).toEqual(['-', ':1\r\n']);
});

test('a replica of valkey-9 uses the RDB file of a full sync as its AOF base file', () => {
  const all = standaloneNodes(2, VALKEY, 'appendonly yes');
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  primary.run('SET', 'before', '1');
  replica.run('SET', 'stale', '1');
  follow(replica, primary);
  all.advance(100);
  primary.run('SET', 'after', '1');
  all.advance(100);
  expect(field(replica, 'aof_rewrites')).toBe('0');
  expect([...replica.host.pages.keys()].sort()).toEqual([
    'appendonlydir/appendonly.aof.2.base.rdb',
    'appendonlydir/appendonly.aof.2.incr.aof',
    MANIFEST,
  ]);
  const restarted = new ServerWithFiles(replica.host.pages, { conf: ['appendonly yes'] });
  expect(restarted.cmd('DEBUG DIGEST')).toBe(primary.run('DEBUG', 'DIGEST'));
  expect(replica.log).toContain('notice: PRIMARY <-> REPLICA sync: Finished with success');
});

test('FAILOVER of valkey-9 redirects blocked and new clients only when the target has taken over', () => {
  const { all, primary, replica } = pair(VALKEY);
  const [blocked, reader] = [primary.connect(), primary.connect()];
  for (const client of [blocked, reader]) client.cmd('CLIENT CAPA redirect');
  blocked.cmd('BLPOP list 0');
  replica.isUp = false;
  primary.run('FAILOVER', 'TO', '127.0.0.1', String(replica.port), 'TIMEOUT', '100', 'FORCE');
  all.advance(1200);
  expect(field(primary, 'master_failover_state')).toBe('failover-in-progress');
  expect([blocked.take(), reader.cmd('GET k')]).toEqual(['', '']);
  replica.isUp = true;
  all.advance(500);
  const redirect = `-REDIRECT 127.0.0.1:${replica.port}\r\n`;
  expect([blocked.take(), reader.take()]).toEqual([redirect, redirect]);
});

test('a replica of redis-8 counts its connection attempts and the time without a link', () => {
  const { all, primary, replica } = pair(REDIS);
  const names = ['master_current_sync_attempts', 'master_total_sync_attempts', 'total_disconnect_time_sec'];
  const counters = (): string => names.map((name) => field(replica, name)).join(' ');
  expect(counters()).toBe('1 1 0');
  replica.run('CLIENT', 'KILL', 'TYPE', 'master');
  all.advance(50);
  expect(counters()).toBe('1 2 0');
  replica.run('REPLICAOF', 'NO', 'ONE');
  all.advance(2100);
  follow(replica, primary);
  all.advance(50);
  expect(counters()).toBe('1 1 2');
});

test("WAIT in a script counts the replicas that have the caller's last write", () => {
  const { all, primary, replica } = pair(VALKEY);
  const wait = (): string => primary.run('EVAL', "return redis.call('wait', '1', '0')", '0');
  replica.isUp = false;
  primary.run('SET', 'k', 'new');
  expect(wait()).toBe(':0\r\n');
  replica.isUp = true;
  all.advance(1100);
  expect(wait()).toBe(':1\r\n');
});

test.each(['WAIT 1', 'WAITAOF 0 1'])('%s rejects a timeout that overflows when the time is added', (command) => {
  const server = new ServerWithFiles(new Map(), { conf: [REDIS] });
  expect(server.cmd(`${command} 9223372036854775807`)).toBe('-ERR timeout is out of range\r\n');
});

describe('RESTORE of a hash with field TTLs in the encodings of Redis', () => {
  const FAR = 4_000_000_000_000n;
  const int64 = (n: bigint): Buffer => Buffer.from(new BigInt64Array([n]).buffer);
  const listpack = (...times: bigint[]): Buffer => {
    const fields = times.flatMap((at, i) => [0x81, 0x61 + i, 2, 0x81, 0x76, 2, 0xf4, ...int64(at), 9]);
    const size = fields.length + 7;
    return Buffer.from([25, ...int64(FAR), size, size, 0, 0, 0, times.length * 3, 0, ...fields, 0xff]);
  };
  const table = (at: bigint): Buffer => Buffer.from([24, ...int64(at), 1, 1, 1, 0x61, 1, 0x76]);

  test.each([
    ['accepts a sorted listpack', listpack(FAR, FAR + 1n, 0n), '+OK'],
    ['rejects an unsorted listpack', listpack(FAR + 1n, FAR), '-ERR Bad data format'],
    ['rejects a volatile field after a persistent one', listpack(0n, FAR), '-ERR Bad data format'],
    ['rejects a time beyond 48 bits in a listpack', listpack(2n ** 48n), '-ERR Bad data format'],
    ['accepts a time of 48 bits in a table', table(2n ** 48n - 1n), '+OK'],
    ['rejects a time beyond 48 bits in a table', table(2n ** 48n), '-ERR Bad data format'],
  ])('%s', (_title, value, reply) => {
    const payload = Buffer.concat([value, Buffer.from([14, 0]), Buffer.alloc(8)]);
    const client = new ServerWithFiles(new Map(), { conf: [REDIS] }).connect();
    expect(client.run('RESTORE', 'h', '0', payload)).toBe(`${reply}\r\n`);
  });
});

test.each([
  ['valkey-9', 'rejected_calls=1,failed_calls=0'],
  ['redis-8', 'rejected_calls=0,failed_calls=1'],
])('%s counts a BLPOP that REPLICAOF unblocks as %s', (profile, counts) => {
  const server = new ServerWithFiles(new Map(), { conf: [`compat ${profile}`] });
  for (const line of ['BLPOP list 0', 'REPLICAOF 127.0.0.1 7001']) server.cmd(line);
  expect(server.field('cmdstat_blpop')).toContain(counts);
});

test('the sync after DEBUG CHANGE-REPL-ID is a full sync', () => {
  const { all, primary, replica } = pair();
  primary.run('DEBUG', 'CHANGE-REPL-ID');
  all.breakLinks();
  all.advance(1200);
  expect(field(primary, 'sync_full')).toBe('2');
  expectSame(primary, replica);
});
