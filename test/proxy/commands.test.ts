/** The proxy looks like one standalone server. `b`, `c` and `a` are keys of the first, second and third primary. */
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { bulks, decode } from '../../src/proxy/frames.js';
import { TestNode } from '../support/test-node.js';
import { ProxyStage, plain, type StageClient } from './simulated-proxy.js';

let stage: ProxyStage;
let client: StageClient;
const containing = (text: string) => expect.stringContaining(text);

beforeAll(() => {
  stage = new ProxyStage({ settings: { 'enable-cross-slot': true }, hasScripts: true });
});

beforeEach(() => {
  stage.connect().pipeline('CLIENT KILL TYPE normal', 'CLIENT KILL TYPE pubsub', 'FLUSHALL');
  client = stage.connect();
});

const SAME_AS_STANDALONE = `
  SET a 1; SET b 2; INCR c; GET a; GET none; PING; PING x; PING x y; ECHO hi; GET; NOSUCH a b; OBJECT NOSUCH; SELECT 0
  SELECT x; MSET a 1 b 2 c 3 a 4; MGET c a none b a; MSET a 1 b; EXISTS a b a none; TOUCH a b; DBSIZE; UNLINK a none
  DEL a b c; KEYS *; RANDOMKEY; HSET h f v; HGETALL h; EVAL return(KEYS[1]) 1 a; EVAL return(1) 2 a; XADD s 1-1 f v
  XREAD COUNT 1 STREAMS s 0; XREAD STREAMS s; SADD a 1 2 3; SADD b 2 3 4; SADD c 3; SUNION a b none; SINTER a b c
  SDIFF a b; SINTERCARD 2 a b; SINTERCARD 2 a b LIMIT 1; SINTERCARD 2 a b LIMIT -1; SUNION a h; SINTERCARD 2 a b X
  ZADD x 1 p 2.5 q inf r 1 3; ZADD y 0.1 q -inf r 7 s; ZUNION 2 x y; ZUNION 3 x y a WITHSCORES; ZDIFF 2 x y WITHSCORES
  ZINTER 2 x y WEIGHTS 2 0 WITHSCORES; ZUNION 2 x y AGGREGATE MAX WITHSCORES; ZINTER 2 x y AGGREGATE min WITHSCORES
  ZINTERCARD 2 x y; ZUNION 2 x y WEIGHTS 1; ZUNION 2 x y WEIGHTS 1 z; ZDIFF 2 x y WEIGHTS 1 1; ZUNION 2 x h
  EXEC; DISCARD; MULTI; MULTI; INCR n; PING; WATCH n; LPUSH n 1; GET n; EXEC; MULTI; GET; INCR n; EXEC; MULTI; EXEC
  WATCH n; INCR n; MULTI; INCR n; EXEC; WATCH n; UNWATCH; INCR n; MULTI; INCR n; EXEC; WATCH n; MULTI; DISCARD; GET n
  RPUSH l 1; BLPOP l 0; CLIENT GETNAME; CLIENT SETNAME me; CLIENT GETNAME; CLIENT TRACKINGINFO; CLIENT CACHING yes
  CLIENT TRACKING on PREFIX a; CLIENT TRACKING on BCAST PREFIX a PREFIX ab; CLIENT TRACKING on REDIRECT 99999
  CLIENT GETREDIR; CLUSTER INFO; READONLY; AUTH x; AUTH nobody x; HELLO 4; UNSUBSCRIBE; SCRIPT LOAD return(7); WAIT 0 0
  SUBSCRIBE one; PING; PSUBSCRIBE p*; UNSUBSCRIBE; SSUBSCRIBE a; PUNSUBSCRIBE p*; SUNSUBSCRIBE; PUBLISH one x; SCAN x
  SUBSCRIBE one; RESET; CLIENT GETNAME; ROLE; SELECT 99999999999999999999; HELLO 02; WAIT 00 1; CLIENT LIST ID 007
  CLIENT LIST ID -1; CLIENT KILL ID 99999999999999999999; CLIENT UNBLOCK 01; CLIENT UNBLOCK -1
  SINTERCARD 2 a b LIMIT 01; CLIENT TRACKING on REDIRECT 01; CLIENT TRACKING on REDIRECT -1
  EVAL return(1) 01 a; MULTI; EXEC x; EXEC; CLIENT KILL USER nobody; WAIT 0 x; SELECT -1; ZUNION 2 x h X
  CLIENT TRACKING on BCAST PREFIX a; CLIENT TRACKING on BCAST; CLIENT TRACKINGINFO; CLIENT TRACKING off`;

test.each([2, 3])('replies are the bytes that a standalone server sends, in RESP%i', (resp) => {
  const standalone = new TestNode().connect();
  const commands = SAME_AS_STANDALONE.trim().split(/;\s*|\n\s*/);
  standalone.run('HELLO', String(resp));
  client.call(`HELLO ${resp}`);
  client.send(...commands);
  const replies = client.takeRaw(commands.length);
  expect(commands.map((command, i) => [command, replies[i]])).toEqual(
    commands.map((command) => [command, standalone.run(...command.split(' '))]),
  );
});

test('a pipeline over all shards is answered in order, however it is split', () => {
  const numbers = Array.from({ length: 700 }, (_, i) => String(i));
  const bytes = numbers.map((n) => `${bulks(['SET', n, n])}GET ${n}\r\n`).join('');
  for (let at = 0, size = 1; at < bytes.length; at += size++) client.sendBytes(bytes.slice(at, at + size));
  expect(client.take(1400)).toEqual(numbers.flatMap((n) => ['OK', n]));
});

test('HELLO and INFO describe one standalone server with the keys of all shards', () => {
  client.call('MSET a 1 b 2 c 3');
  expect(String(client.call('HELLO'))).toContain('mode,standalone,role,master');
  const info = client.call('INFO');
  for (const line of [
    'redis_mode:standalone',
    'cluster_enabled:0',
    'db0:keys=3,',
    'tcp_port:7777',
    'proxy_primaries:3',
  ])
    expect(info).toContain(line);
  expect(client.call('INFO keyspace')).toBe('# Keyspace\r\ndb0:keys=3,expires=0,avg_ttl=0\r\n');
});

test('SCAN returns every key with cursors that are safe integers', () => {
  const keys = Array.from({ length: 200 }, (_, i) => `key:${i}`);
  client.call(['MSET', ...keys.flatMap((key) => [key, '1'])]);
  const found: string[] = [];
  let cursor = '0';
  do {
    const [next, page] = client.call(`SCAN ${Number(cursor)} COUNT 20`) as [string, string[]];
    found.push(...page);
    cursor = next;
  } while (cursor !== '0');
  expect(found.sort()).toEqual(keys.sort());
  expect(keys).toContain(client.call('RANDOMKEY'));
});

describe('keys in several slots', () => {
  test.each(['RENAME a b', 'MSETNX a 1 b 2', 'SUNIONSTORE a b', 'EVAL return 2 a b', 'BLPOP a b 0', 'WATCH a b'])(
    '%s is refused with the keys and a hash tag',
    (command) => {
      expect(client.call(command)).toMatch(/^-CROSSSLOT .*"a" is in slot 15495 and "b" is in slot 3300.*"\{tag\}a"/);
    },
  );

  test('a transaction is aborted as a whole, even if its commands could be split', () => {
    const replies = client.pipeline('MULTI', 'SET a 1', 'SET b 1', 'EXEC', 'MULTI', 'MSET a 1 b 1', 'EXEC', 'DBSIZE');
    const [refused, aborted] = [containing('-CROSSSLOT'), containing('-EXECABORT')];
    expect(replies).toEqual(['OK', 'QUEUED', refused, aborted, 'OK', refused, aborted, 0]);
  });

  test('MGET is refused unless cross-slot commands are enabled', () => {
    const set = (value: string) => `PROXY CONFIG SET enable-cross-slot ${value}`;
    expect(client.pipeline(set('no'), 'MGET a b', set('1'))).toEqual(['OK', containing('--enable-cross-slot'), 'OK']);
  });
});

test('commands that would change a shared link are refused, also in a transaction', () => {
  expect(client.pipeline('MONITOR', 'CLIENT PAUSE 1', 'MULTI', 'CLIENT REPLY OFF', 'HELLO 3', 'EXEC')).toEqual([
    containing('-ERR MONITOR is not available'),
    containing('-ERR CLIENT PAUSE is not available'),
    'OK',
    containing('not allowed in a transaction'),
    containing('not allowed in a transaction'),
    containing('-EXECABORT'),
  ]);
});

test('CLIENT REPLY suppresses replies', () => {
  client.send(
    'CLIENT REPLY SKIP',
    'INCR a',
    'INCR a',
    'CLIENT REPLY OFF',
    'INCR a',
    'MGET a b',
    'CLIENT REPLY ON',
    'GET a',
  );
  expect(client.take(3)).toEqual([2, 'OK', '3']);
  client.send('CLIENT REPLY OFF', 'SUBSCRIBE news');
  expect(client.take()).toEqual([['subscribe', 'news', 1]]);
});

test('a script that was sent to one shard runs on the others, also in a transaction, until SCRIPT FLUSH', () => {
  const sha = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
  client.call(['EVAL', 'return 1', '1', 'a']);
  expect(client.pipeline(`EVALSHA ${sha} 1 b`, 'MULTI', `EVALSHA ${sha} 1 c`, 'EXEC')).toEqual([
    1,
    'OK',
    'QUEUED',
    [1],
  ]);
  const exists = `SCRIPT EXISTS ${sha}`;
  const replies = client.pipeline(exists, 'SCRIPT FLUSH', exists, `EVALSHA ${sha} 1 b`);
  expect(replies).toEqual([[1], 'OK', [0], containing('-NOSCRIPT')]);
});

describe('blocking commands', () => {
  const block = (blocked: StageClient) => {
    blocked.send('BLPOP a 0');
    stage.until(() => String(stage.on(stage.ownerOf('a'), 'INFO', 'clients')).includes('blocked_clients:1'));
  };

  test('do not hold up other clients, and keep later requests waiting', () => {
    block(client);
    client.send('LLEN a');
    expect(stage.connect().call('RPUSH a 1 2')).toBe(2);
    expect(client.take(2)).toEqual([['a', '1'], 1]);
  });

  test('end with CLIENT UNBLOCK', () => {
    const id = client.call('CLIENT ID');
    block(client);
    expect(stage.connect().pipeline(`CLIENT LIST ID ${id}`, `CLIENT UNBLOCK ${id} ERROR`)).toEqual([
      containing('flags=b'),
      1,
    ]);
    expect(client.take()).toEqual([containing('-UNBLOCKED client unblocked')]);
  });

  test('that need not block are answered after the client has closed its side', () => {
    client.send('RPUSH a 1', 'BLPOP a 0');
    client.hangUp();
    expect(client.take(2)).toEqual([1, ['a', '1']]);
    expect(client.isClosed).toBe(true);
  });

  test.each([[[]], [['PROXY MULTIPLEXING OFF']]])('include WAIT, which ends with CLIENT UNBLOCK after %j', (before) => {
    const [id] = client.pipeline('CLIENT ID', ...before, 'SET a 1');
    client.send('WAIT 1 0');
    expect(stage.connect().call(`CLIENT UNBLOCK ${id}`)).toBe(1);
    expect(client.take()).toEqual([0]);
  });

  test('pop nothing after their client has disconnected', () => {
    block(client);
    client.hangUp();
    stage.until(() => String(stage.on(stage.ownerOf('a'), 'INFO', 'clients')).includes('blocked_clients:0'));
    expect(stage.connect().pipeline('RPUSH a 1', 'LLEN a')).toEqual([1, 1]);
  });
});

test('messages arrive once and in order, and PUBLISH and PUBSUB count their subscribers', () => {
  client.pipeline('SUBSCRIBE news', 'PSUBSCRIBE *', 'SSUBSCRIBE a');
  const publisher = stage.connect();
  const replies = publisher.pipeline(
    'PUBLISH news 1',
    'PUBLISH other 2',
    'PUBSUB NUMSUB news',
    'PUBSUB CHANNELS',
    'SPUBLISH a 3',
  );
  expect(replies).toEqual([2, 1, ['news', 1], ['news'], 1]);
  stage.sim.pass(50);
  expect(client.take(client.frames.length).map(String)).toEqual([
    'message,news,1',
    'pmessage,*,news,1',
    'pmessage,*,other,2',
    'smessage,a,3',
  ]);
  expect(client.call('GET a')).toContain("-ERR Can't execute 'get'");
});

test('keyspace notifications come from all shards', () => {
  client.call('PSUBSCRIBE __key*:set');
  stage.connect().pipeline('CONFIG SET notify-keyspace-events EA', 'MSET a 1 b 1 c 1');
  expect(
    client
      .take(3)
      .map((message) => (message as string[])[3])
      .sort(),
  ).toEqual(['a', 'b', 'c']);
});

describe('client tracking', () => {
  const invalidations = (listener: StageClient) => {
    stage.connect().call('MSET a 1 b 1 c 1');
    stage.sim.pass(50);
    return listener.frames.map((frame) => String(plain(decode(frame)))).sort();
  };

  test.each([
    [
      ['CLIENT TRACKING on', 'GET a', 'MGET b none'],
      ['a', 'b'],
    ],
    [['CLIENT TRACKING on BCAST PREFIX b PREFIX c'], ['b', 'c']],
    [
      ['CLIENT TRACKING on BCAST PREFIX a', 'CLIENT TRACKING on BCAST PREFIX c'],
      ['a', 'c'],
    ],
    [['CLIENT TRACKING on', 'GET a', 'CLIENT TRACKING on NOLOOP'], ['a']],
    [['CLIENT TRACKING on OPTIN', 'GET a', 'CLIENT CACHING yes', 'GET b', 'GET c'], ['b']],
    [['CLIENT TRACKING on OPTOUT', 'GET a', 'CLIENT CACHING no', 'GET b'], ['a']],
    [['CLIENT TRACKING on NOLOOP', 'GET a', 'GET b', 'SET a 1'], ['b']],
    [['CLIENT TRACKING on', 'GET a', 'CLIENT TRACKING off'], []],
  ])('%j invalidates %j', (commands, keys) => {
    client.pipeline('HELLO 3', ...commands);
    expect(invalidations(client)).toEqual(keys.map((key) => `invalidate,${key}`));
  });

  test('RESP2 clients receive invalidations through REDIRECT', () => {
    const listener = stage.connect();
    const [id] = listener.pipeline('CLIENT ID', 'SUBSCRIBE __redis__:invalidate');
    client.pipeline(`CLIENT TRACKING on REDIRECT ${id}`, 'GET c');
    expect(invalidations(listener)).toEqual(['message,__redis__:invalidate,c']);
  });
});

test('the PROXY commands report and change the state of the proxy', () => {
  expect(client.pipeline('PROXY MULTIPLEXING STATUS', 'PROXY MULTIPLEXING OFF', 'PROXY CLUSTER CONNECTION')).toEqual([
    'on',
    'OK',
    'private',
  ]);
  expect(client.pipeline('PROXY CONFIG GET threads', 'PROXY CONFIG GET x', 'PROXY CONFIG SET port 1')).toEqual([
    ['threads', 1],
    '-ERR Invalid config option',
    containing('cannot be changed'),
  ]);
  expect(client.pipeline('PROXY CLUSTER UPDATE', 'PROXY CLUSTER STATUS', 'PROXY LOG info hi')).toEqual([
    'OK',
    'updated',
    'OK',
  ]);
  expect(stage.process.lines).toContain('hi');
  expect(client.call('PROXY INFO cluster')).toContain('entry_node:10.0.0.1:7001');
  expect(client.call('PROXY CLUSTER NODES')).toHaveLength(3);
  expect(client.call('PROXY COMMAND')).toContainEqual(['get', 2, 1, 1, 1, 1]);
  expect(client.call('PROXY COMMAND UNSUPPORTED')).toContainEqual(['monitor', 1, 0, 0, 0, 0]);
  expect(client.call('PROXY COMMAND CROSSSLOTS-UNSUPPORTED')).toContainEqual(['rename', 3, 1, 2, 1, 1]);
  expect(client.call('PROXY EXPLAIN GET a')).toEqual([
    'route',
    'slot',
    'slot',
    15_495,
    'node',
    '10.0.0.3:7003',
    'reason',
    containing('one slot'),
  ]);
});

test('the logs and reports of the nodes are merged', () => {
  const guest = stage.connect();
  client.pipeline('ACL LOG RESET', 'ACL SETUSER guest on nopass ~* +@read', 'CONFIG RESETSTAT', 'MSET a 1 b 1 c 1');
  guest.pipeline('AUTH guest x', 'DEL a', 'DEL b', 'INCR c');
  const denials = client.call('ACL LOG') as unknown[][];
  expect(denials.map((entry) => [entry[7], entry[1]]).sort()).toEqual([
    ['del', 2],
    ['incr', 1],
  ]);
  expect(client.call('ACL LOG 1')).toHaveLength(1);
  expect(client.pipeline('ACL LOG RESET', 'ACL LOG')).toEqual(['OK', []]);
  expect(String(client.call('LATENCY HISTOGRAM mset'))).toMatch(/^mset,calls,3,histogram_usec,.*,3$/);
  expect(String(client.call('MEMORY STATS'))).toContain('keys.count,3,');
  client.pipeline('CONFIG SET slowlog-log-slower-than 0', 'MGET a b c', 'CONFIG SET slowlog-log-slower-than -1');
  expect(client.call('SLOWLOG GET 1')).toHaveLength(1);
  expect(client.pipeline('CONFIG RESETSTAT', 'INFO stats')[1]).toContain('total_connections_received:0');
});

// A standalone server reports one call of each.
test('LATENCY HISTOGRAM counts a command once per node that runs it', () => {
  client.pipeline('CONFIG RESETSTAT', 'STRLEN a', 'DBSIZE');
  const callsOf = (name: string) => (client.call(`LATENCY HISTOGRAM ${name}`) as unknown[][])[1][1];
  expect(['strlen', 'dbsize', 'config|resetstat'].map(callsOf)).toEqual([1, 3, 3]);
});

test('an empty filter does not kill the clients without a name', () => {
  const newer = new ProxyStage({ conf: ['compat valkey-9'] }).connect();
  for (const filter of ['NAME', 'LIB-NAME', 'LIB-VER'])
    expect(newer.call(['CLIENT', 'KILL', filter, '', 'SKIPME', 'no'])).toBe(0);
});

test('the commands that the proxy computes follow the profile of the nodes', () => {
  const newer = new ProxyStage({ conf: ['compat redis-8'], settings: { 'enable-cross-slot': true } }).connect();
  newer.pipeline('ZADD a 0.1 m', 'ZADD b 5 m 0.1 n');
  expect(newer.call('ZUNION 2 a b AGGREGATE COUNT WITHSCORES')).toEqual(['n', '1', 'm', '2']);
  expect(newer.call('ZDIFF 2 b a WITHSCORES')).toEqual(['n', '0.1']);
  expect(client.call('ZUNION 2 a b AGGREGATE COUNT')).toBe('-ERR syntax error');
});

test('a command that the proxy does not know is looked up in the cluster', () => {
  const proxy = stage.startProxy();
  const { find, learn } = proxy.catalog;
  proxy.catalog.find = (request) => (request.is(0, 'getdel') ? null : find.call(proxy.catalog, request));
  proxy.catalog.learn = (reply) => Object.assign(proxy.catalog, { find, learn }).learn(reply);
  expect(stage.connect(proxy).pipeline('SET a 1', 'GETDEL a', 'GET a')).toEqual(['OK', '1', null]);
  proxy.stop();
});

describe('limits', () => {
  const value = 'x'.repeat(100_000);

  test('a client that does not read stops running, holds little memory, and continues later', () => {
    client.call(['SET', 'a', value]);
    client.stopReading();
    client.send(...Array(100).fill('GET a'), 'SET done 1');
    stage.sim.pass(500);
    expect(client.queuedBytes()).toBeLessThan(3 * 1024 * 1024);
    expect(stage.connect().call('GET done')).toBe(null);
    client.resumeReading();
    expect(client.takeRaw(101).at(-1)).toBe('+OK\r\n');
  });

  test('a client that sends faster than the cluster answers is not read, and does not delay others', () => {
    const other = stage.connect();
    for (const each of [client, other]) each.call('PING');
    client.sendBytes(bulks(['SET', 'a', 'x'.repeat(200)]).repeat(6000));
    expect(client.isReadByProxy).toBe(false);
    expect(other.call('STRLEN a')).toBe(200);
    expect(client.frames.length).toBeLessThan(100);
    client.takeRaw(6000);
    expect(client.isReadByProxy).toBe(true);
  });

  test('clients are disconnected beyond the buffer limits, and refused beyond maxclients', () => {
    const megabyte = 1024 * 1024;
    const proxy = stage.startProxy({
      'client-query-buffer-limit': megabyte,
      'client-output-buffer-limit': megabyte,
      maxclients: 3,
    });
    const [writer, reader, other, extra] = [1, 2, 3, 4].map(() => stage.connect(proxy)) as StageClient[] as [
      StageClient,
      StageClient,
      StageClient,
      StageClient,
    ];
    expect(extra.take()).toEqual(['-ERR max number of clients reached']);
    writer.send(['SET', 'a', value.repeat(20)]);
    client.call(['SET', 'b', value.repeat(20)]);
    reader.stopReading();
    reader.send('GET b');
    expect(other.pipeline('STRLEN b', 'EXISTS a')).toEqual([2_000_000, 0]);
    stage.until(() => reader.isClosed);
    expect([writer.isClosed, reader.isClosed, other.isClosed]).toEqual([true, true, false]);
    proxy.stop();
  });

  test('a protocol error or QUIT closes the connection after the earlier replies', () => {
    for (const [ending, reply] of [
      ['*1\r\n!\r\n', '-ERR Protocol error'],
      ['QUIT\r\n', 'OK'],
    ] as const) {
      const closing = stage.connect();
      closing.sendBytes(`GET a\r\n${ending}SET a 1\r\n`);
      expect(closing.take(2)).toEqual([null, containing(reply)]);
      expect(closing.isClosed).toBe(true);
    }
    expect(client.call('GET a')).toBe(null);
  });
});

test('clients run as their own ACL user, and a changed password applies to new clients', () => {
  client.call('ACL SETUSER alice on >secret ~a &a +@read +@pubsub');
  const alice = stage.connect();
  expect(alice.pipeline('AUTH alice wrong', 'AUTH alice secret', 'GET a')).toEqual([
    containing('-WRONGPASS'),
    'OK',
    null,
  ]);
  for (const command of ['GET b', 'SET a 1', 'MULTI', 'CLIENT KILL TYPE normal', 'PROXY SHUTDOWN', 'SUBSCRIBE a b'])
    expect(alice.call(command)).toContain('-NOPERM');
  client.pipeline('ACL SETUSER alice resetpass >new', 'CONFIG SET requirepass pw');
  const late = stage.connect();
  expect(late.pipeline('GET a', 'AUTH alice secret', 'HELLO 3', 'AUTH pw', ['DEL', ...'aaaaaaaaaaaa'])).toEqual([
    containing('-NOAUTH'),
    containing('-WRONGPASS'),
    containing('-NOAUTH'),
    'OK',
    0,
  ]);
  const open = stage.startProxy({ auth: 'pw' });
  const strict = stage.startProxy({ auth: 'pw', 'require-client-auth': true });
  expect([stage.connect(open).call('GET a'), stage.connect(strict).call('GET a')]).toEqual([
    null,
    containing('-NOAUTH'),
  ]);
  expect(() => stage.startProxy()).toThrow('requires a password');
  expect(late.call(['CONFIG', 'SET', 'requirepass', ''])).toBe('OK');
});
