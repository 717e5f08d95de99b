/**
 * MIGRATE between two nodes: replies, resulting keys and network faults. The error messages are those of redis-server
 * 7.0.15 in the same situations.
 */
import { describe, expect, test } from 'vitest';
import type { ChangeSink } from '../../../src/commands/propagation-targets.js';
import type { Node } from '../../../src/node/node.js';
import { Pair, TARGET_ADDRESS } from './pair.js';

const OK = '+OK\r\n';
const CONNECTING = '-IOERR error or timeout connecting to the client\r\n';
const WRITING = '-IOERR error or timeout writing to target instance\r\n';
const READING = '-IOERR error or timeout reading to target instance\r\n';

function targetError(text: string): string {
  return `-ERR Target instance replied with error: ${text}\r\n`;
}

function withKeys(...keys: readonly string[]): Pair {
  const pair = new Pair();
  for (const key of keys) pair.a.cmd(`SET ${key} here`);
  return pair;
}

// biome-ignore format: a table
describe('MIGRATE gives the expected reply and leaves the expected keys on each server', () => {
  test.each<[string, string, string, string]>([
    // title                           source|target      arguments                        reply and keys
    ['one key',                        'a b|',            'a',                             `${OK}b | a`],
    ['a missing key',                  'a|',              'x',                             '+NOKEY\r\na | '],
    ['several keys',                   'a b c|',          '"" KEYS a c x',                 `${OK}b | a c`],
    ['the same key twice',             'a|',              '"" REPLACE KEYS a a',           `${OK} | a`],
    ['COPY',                           'a|',              'a COPY',                        `${OK}a | a`],
    ['a key that exists on the target', 'a|a',             'a',                             `${targetError('BUSYKEY Target key name already exists.')}a | a`],
    ['an existing key with REPLACE',   'a|a',             'a REPLACE',                     `${OK} | a`],
    ['one of three keys exists',       'a b c|b',         '"" KEYS a b c',                 `${targetError('BUSYKEY Target key name already exists.')}b | a b c`],
    ['an unexpected password',         'a|',              'a AUTH x',                      `${targetError('ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?')}a | `],
    ['an unknown user',                'a|',              'a AUTH2 x y',                   `${targetError('WRONGPASS invalid username-password pair or user is disabled.')}a | `],
    ['an unknown option',              'a|',              'a NOW',                         '-ERR syntax error\r\na | '],
    ['AUTH without a password',        'a|',              'a AUTH',                        '-ERR syntax error\r\na | '],
    ['AUTH2 without a password',       'a|',              'a AUTH2 x',                     '-ERR syntax error\r\na | '],
    ['KEYS with a key argument',       'a|',              'a KEYS a',                      '-ERR When using MIGRATE KEYS option, the key argument must be set to the empty string\r\na | '],
    ['an empty KEYS list',             'a|',              '"" KEYS',                       '+NOKEY\r\na | '],
  ])('%s', (_, keys, request, expected) => {
    const pair = new Pair();
    const [here, there] = keys.split('|').map((side) => side.split(' ').filter((key) => key !== ''));
    for (const key of here ?? []) pair.a.cmd(`SET ${key} here`);
    for (const key of there ?? []) pair.b.cmd(`SET ${key} there`);
    expect(pair.migrate(request) + pair.keys()).toBe(expected);
  });
});

test.each<[string, string, string, string]>([
  ['MIGRATE rejects a non-numeric timeout', '0', 'x', '-ERR value is not an integer or out of range\r\n'],
  ['MIGRATE rejects a non-numeric database', 'x', '10', '-ERR value is not an integer or out of range\r\n'],
  ['MIGRATE reports an out-of-range database', '99', '10', targetError('ERR DB index is out of range')],
  ['MIGRATE restores into another database', '3', '10', OK],
  ['MIGRATE treats timeout 0 as one second', '0', '0', OK],
])('%s', (_, database, timeout, expected) => {
  const pair = withKeys('a');
  pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', database, timeout]);
  pair.pass(100);
  expect(pair.a.take()).toBe(expected);
  if (database === '3') expect(pair.b.cmd('SELECT 3') + pair.b.cmd('GET a')).toBe(`${OK}$4\r\nhere\r\n`);
});

test('a key that is about to expire does not become persistent on the target', () => {
  for (const ttl of ['1', '2', '3', '4']) {
    const pair = new Pair();
    pair.a.cmd(`SET a here PX ${ttl}`);
    pair.migrate('a');
    expect(pair.b.cmd('PTTL a')).not.toBe(':-1\r\n');
  }
});

test('MIGRATE restores no key on the target if AUTH or SELECT fails', () => {
  const pair = withKeys('a');
  for (const args of ['a AUTH x', 'a AUTH2 x y']) expect(pair.migrate(args)).toContain('-ERR Target');
  pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '99', '1000']);
  pair.pass(20);
  expect(pair.a.take() + pair.keys()).toBe(`${targetError('ERR DB index is out of range')}a | `);
});

describe('with a password on the target', () => {
  test.each<[string, string]>([
    ['', `${targetError('NOAUTH Authentication required.')}`],
    ['AUTH wrong', targetError('WRONGPASS invalid username-password pair or user is disabled.')],
    ['AUTH secret', OK],
    ['AUTH2 default secret', OK],
  ])('MIGRATE succeeds only with valid credentials: options "%s"', (login, expected) => {
    const pair = new Pair(['requirepass secret']);
    pair.a.cmd('SET a here');
    expect(pair.migrate('a', login)).toBe(expected);
    expect(pair.a.cmd('EXISTS a')).toBe(expected === OK ? ':0\r\n' : ':1\r\n');
  });
});

test('AUTH is sent again on a cached connection, so a changed password is detected', () => {
  const pair = new Pair(['requirepass secret']);
  pair.a.cmd('SET a here');
  expect(pair.migrate('a', 'AUTH secret')).toBe(OK);
  pair.b.cmd('AUTH secret');
  pair.b.cmd('CONFIG SET requirepass other');
  pair.a.cmd('SET b here');
  expect(pair.migrate('b', 'AUTH secret')).toContain('WRONGPASS');
  expect(pair.network.opened).toBe(1);
});

test('MIGRATE transfers both the value and the TTL', () => {
  const pair = new Pair();
  pair.a.cmd('RPUSH l 1 2 3');
  pair.a.cmd('PEXPIRE l 5000');
  expect(pair.migrate('l')).toBe(OK);
  expect(pair.b.cmd('LRANGE l 0 -1')).toBe('*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n');
  const left = Number(pair.b.cmd('PTTL l').slice(1));
  expect(left).toBeGreaterThan(3400);
  expect(left).toBeLessThanOrEqual(5000);
});

describe('MIGRATE with network faults', () => {
  test('a refused connection is reported as a write error', () => {
    const pair = withKeys('a');
    pair.target.isUp = false;
    expect(pair.migrate('a') + pair.keys()).toBe(`${WRITING}a | `);
  });

  test('an unresponsive host is reported as a connection error after the timeout', () => {
    const pair = withKeys('a');
    pair.network.silent.add('10.0.0.9');
    pair.a.sendCommand(['MIGRATE', '10.0.0.9', '7001', 'a', '0', '50']);
    pair.pass(45);
    expect(pair.a.take()).toBe('');
    pair.pass(10);
    expect(pair.a.take() + pair.keys()).toBe(`${CONNECTING}a | `);
  });

  test('an out-of-range port is reported as a connection error', () => {
    const pair = withKeys('a');
    pair.a.sendCommand(['MIGRATE', '127.0.0.1', '70000', 'a', '0', '50']);
    pair.pass(10);
    expect(pair.a.take() + pair.keys()).toBe(`${CONNECTING}a | `);
  });

  test('a target that does not read from its socket causes a write error', () => {
    const pair = withKeys('a');
    pair.network.blocksWrites = true;
    expect(pair.migrate('a') + pair.keys()).toBe(`${WRITING}a | `);
  });

  test('the key exists on both servers if the replies of the target are lost', () => {
    const pair = withKeys('a', 'b');
    pair.migrate('b');
    pair.network.dropsReplies = true;
    expect(pair.migrate('a') + pair.keys()).toBe(`${READING}a | a b`);
  });

  test.each<[number, string]>([
    [0, `${READING}a b c | `], // no reply to SELECT, and the retry is cut too
    [1, `${READING}a b c | a b c`],
    [2, `${READING}b c | a b c`],
    [3, `${READING}c | a b c`],
  ])('if the connection breaks after %i replies, only acknowledged keys are deleted', (cutAfter, expected) => {
    const pair = withKeys('a', 'b', 'c');
    pair.network.cutAfter = cutAfter;
    expect(pair.migrate('"" REPLACE KEYS a b c') + pair.keys()).toBe(expected);
  });

  test('an error reply takes precedence over a later disconnect', () => {
    const pair = withKeys('a', 'b');
    pair.b.cmd('SET a there');
    pair.network.cutAfter = 2;
    expect(pair.migrate('"" KEYS a b')).toBe(targetError('BUSYKEY Target key name already exists.'));
  });

  test('MIGRATE reconnects and retries after a single disconnect', () => {
    const pair = withKeys('a');
    pair.network.cutAfter = 0;
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '1000', 'REPLACE']);
    pair.pass(3);
    pair.network.cutAfter = null;
    pair.pass(50);
    expect(pair.a.take() + pair.keys()).toBe(`${OK} | a`);
    expect(pair.network.opened).toBe(2);
  });
});

test('commandstats and the slow log include failed MIGRATE calls and the time spent waiting for the target', () => {
  const pair = withKeys('a', 'b');
  pair.b.cmd('SET b there');
  pair.a.cmd('CONFIG RESETSTAT');
  pair.migrate('a');
  pair.migrate('b');
  const stats = /cmdstat_migrate:calls=2,usec=(\d+),.*failed_calls=(\d+)/.exec(pair.a.cmd('INFO commandstats'));
  expect(Number(stats?.[1])).toBeGreaterThan(2000); // at least two round trips of 2 ms
  expect(stats?.[2]).toBe('1');
  pair.network.dropsReplies = true;
  pair.a.cmd('CONFIG SET slowlog-log-slower-than 500000');
  expect(pair.migrate('b REPLACE')).toBe(READING);
  expect(pair.a.cmd('SLOWLOG LEN')).toBe(':1\r\n');
  expect(pair.a.cmd('SLOWLOG GET')).toContain('MIGRATE\r\n');
});

describe('cached MIGRATE connections', () => {
  test('are closed ten seconds after their last use', () => {
    const pair = withKeys('a', 'b', 'c');
    pair.migrate('a');
    pair.pass(7000);
    pair.migrate('b');
    expect(pair.network.opened).toBe(1);
    pair.pass(8000);
    expect(pair.a.cmd('INFO stats')).toContain('\r\nmigrate_cached_sockets:1\r\n');
    pair.pass(1500);
    expect(pair.source.node.migration.targets.count).toBe(0);
    expect(pair.migrate('c')).toBe(OK);
    expect(pair.network.opened).toBe(2);
  });

  test('are limited to 64', () => {
    const pair = withKeys(...Array.from({ length: 70 }, (_, i) => `k${i}`));
    for (let i = 0; i < 70; i++) {
      pair.network.servers.set(8000 + i, pair.target);
      pair.a.sendCommand(['MIGRATE', '127.0.0.1', `${8000 + i}`, `k${i}`, '0', '1000']);
      pair.pass(10);
      expect(pair.a.take()).toBe(OK);
    }
    expect(pair.source.node.migration.targets.count).toBe(64);
  });

  test('remember the selected database until an error occurs', () => {
    const pair = withKeys('a', 'b', 'c', 'd');
    const ran = (): string => /cmdstat_select:calls=(\d+)/.exec(pair.b.cmd('INFO commandstats'))?.[1] ?? '0';
    pair.migrate('a');
    pair.migrate('b');
    expect(ran()).toBe('1');
    pair.b.cmd('SET c there');
    pair.migrate('c');
    pair.migrate('d');
    expect(ran()).toBe('2');
  });
});

describe('during a MIGRATE transfer', () => {
  test('other clients wait and then see the key deleted', () => {
    const pair = withKeys('a');
    const other = pair.source.connect();
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '1000']);
    other.sendCommand(['GET', 'a']);
    expect(other.take()).toBe('');
    pair.pass(20);
    expect(other.take()).toBe('$-1\r\n');
    expect(pair.a.take()).toBe(OK);
  });

  test('MIGRATE commands from two clients run one after the other', () => {
    const pair = withKeys('a', 'b');
    const other = pair.source.connect();
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '1000']);
    other.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'b', '0', '1000']);
    pair.pass(50);
    expect(pair.a.take() + other.take() + pair.keys()).toBe(`${OK}${OK} | a b`);
  });

  test('pipelined requests wait for the MIGRATE reply', () => {
    const pair = withKeys('a');
    pair.a.send(Buffer.from(`MIGRATE ${TARGET_ADDRESS.join(' ')} a 0 1000\r\nEXISTS a\r\nPING\r\n`));
    pair.pass(20);
    expect(pair.a.take()).toBe(`${OK}:0\r\n+PONG\r\n`);
  });

  test('a node that migrates a key to itself times out and keeps the key', () => {
    const pair = withKeys('a');
    pair.a.sendCommand(['MIGRATE', '127.0.0.1', '7000', 'a', '0', '200']);
    pair.pass(500);
    expect(pair.a.take()).toBe(READING);
    expect(pair.a.cmd('EXISTS a')).toBe(':1\r\n');
  });

  test('the transfer completes even if the client disconnects', () => {
    const pair = withKeys('a');
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '1000']);
    pair.a.close();
    pair.pass(50);
    expect(pair.source.connect().cmd('EXISTS a') + pair.b.cmd('EXISTS a')).toBe(':0\r\n:1\r\n');
  });

  test('a key expires only after the transfer has ended', () => {
    const pair = new Pair();
    pair.a.cmd('SET a here PX 30');
    pair.network.dropsReplies = true;
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '100']);
    pair.pass(20);
    expect(pair.source.node.engine.expiredKeys).toBe(0);
    pair.pass(200);
    expect(pair.a.take()).toBe(READING);
    expect(pair.a.cmd('EXISTS a')).toBe(':0\r\n');
  });

  test.each<[string, (node: Node) => void, string]>([
    ['a role change aborts the transfer', (node) => node.migration.abort(), READING],
    ['a manual failover aborts the transfer, as its DEL cannot be replicated', (node) => node.writesPaused(1), READING],
    ['losing slots does not abort the transfer', (node) => node.slotsLost([0]), ''],
  ])('%s', (_, change, expected) => {
    const pair = withKeys('a');
    pair.network.dropsReplies = true;
    pair.a.sendCommand(['MIGRATE', ...TARGET_ADDRESS, 'a', '0', '1000']);
    pair.pass(20);
    change(pair.source.node);
    pair.pass(5);
    expect(pair.a.take()).toBe(expected);
  });
});

test('CLIENT REPLY SKIP skips only the MIGRATE reply', () => {
  const pair = withKeys('a');
  pair.a.cmd('CLIENT REPLY SKIP');
  pair.a.send(Buffer.from(`MIGRATE ${TARGET_ADDRESS.join(' ')} a 0 1000\r\nPING\r\n`));
  pair.pass(20);
  expect(pair.a.take()).toBe('+PONG\r\n');
});

test('a large migrated value is freed lazily', () => {
  const pair = new Pair();
  pair.a.cmd(`SADD s ${Array.from({ length: 1000 }, (_, i) => `member:${i}`).join(' ')}`);
  expect(pair.migrate('s')).toBe(OK);
  pair.pass(1000);
  expect(pair.a.cmd('INFO memory')).toContain('lazyfreed_objects:1\r\n');
});

test('MIGRATE propagates the deletion of the migrated keys as one DEL', () => {
  const pair = withKeys('a', 'b', 'c');
  const stream: string[] = [];
  const sink: ChangeSink = {
    append: (bytes, from, to) => void stream.push(Buffer.from(bytes.subarray(from, to)).toString()),
  };
  pair.source.node.dispatcher.propagation.setSink('stream', sink);
  pair.b.cmd('SET b there');
  pair.migrate('"" KEYS a b c');
  pair.a.cmd('SET d 1');
  expect(stream.join('').replaceAll('\r\n', ' ')).toBe('*2 $6 SELECT $1 0 *3 $3 DEL $1 a $1 c *3 $3 SET $1 d $1 1 ');
});

test('MIGRATE invalidates WATCH and publishes a del notification', () => {
  const pair = withKeys('a');
  const watcher = pair.source.connect();
  const listener = pair.source.connect();
  pair.a.cmd('CONFIG SET notify-keyspace-events Kg');
  listener.cmd('PSUBSCRIBE *');
  watcher.cmd('WATCH a');
  watcher.cmd('MULTI');
  pair.migrate('a');
  expect(watcher.cmd('EXEC')).toBe('*-1\r\n');
  expect(listener.take()).toContain('__keyspace@0__:a\r\n$3\r\ndel\r\n');
});
