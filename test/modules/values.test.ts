/** Takes every module type through the operations that the keyspace, persistence and replication apply to a value. */
import { describe, expect, test } from 'vitest';
import type { MODULE_TYPES } from '../../src/keyspace/types/modules/module-type.js';
import { seeded } from '../golden/seeded.mjs';
import { field, follow, pair, standaloneNodes } from '../support/replication.js';
import { PeerNode } from '../support/test-network.js';
import { TestNode } from '../support/test-node.js';
import { serverWithAof } from '../node/persistence/aof/aof-server.js';

const ON = [
  'loadmodule rejson.so',
  'loadmodule redisbloom.so',
  'loadmodule redisearch.so',
  'loadmodule redistimeseries.so',
];
const DEBUG = 'enable-debug-command yes';
const OK = '+OK\r\n';
const EXPIRE_AT = '4000000000000';
const items = (count: number) => Array.from({ length: count }, (_, i) => i * 7).join(' ');

interface Sample {
  readonly create: readonly string[];
  /** Each of these changes the value, in this order. Together they use every write command of the type. */
  readonly changes: readonly string[];
  readonly read: string;
  /** Replaces DUMP in comparisons, for a type whose equal values can have different payloads. */
  readonly contents?: string;
  readonly conf?: readonly string[];
}

const SAMPLES: Record<(typeof MODULE_TYPES)[number]['name'], Sample> = {
  'ReJSON-RL': {
    create: ['JSON.SET k $ {"a":[1,1.0,"x"],"n":9007199254740993}'],
    changes: ['JSON.ARRAPPEND k $.a null', 'JSON.NUMINCRBY k $.n 1', 'JSON.DEL k $.a[0]'],
    read: 'JSON.GET k',
  },
  trietype0: {
    create: ['FT.SUGADD k hello 1 PAYLOAD p', 'FT.SUGADD k Help 2', 'FT.SUGADD k world 3'],
    changes: ['FT.SUGADD k hello 4 INCR PAYLOAD q', 'FT.SUGDEL k Help'],
    read: 'FT.SUGGET k h FUZZY WITHSCORES WITHPAYLOADS',
  },
  'MBbloom--': {
    create: ['BF.RESERVE k 0.01 10', `BF.MADD k ${items(80)}`],
    changes: ['BF.ADD k a', 'BF.MADD k b c', 'BF.INSERT k ITEMS d', 'BF.LOADCHUNK k 4 abc'],
    read: 'BF.MEXISTS k 0 7 8 a',
  },
  MBbloomCF: {
    create: ['CF.RESERVE k 16 EXPANSION 2', `CF.INSERT k ITEMS ${items(80)}`],
    changes: [
      'CF.ADD k a',
      'CF.ADDNX k b',
      'CF.INSERTNX k ITEMS c',
      'CF.DEL k a',
      'CF.COMPACT k',
      'CF.LOADCHUNK k 4 abc',
    ],
    read: 'CF.MEXISTS k 0 7 8 a',
  },
  'CMSk-TYPE': {
    create: ['CMS.INITBYDIM k 20 3', 'CMS.INCRBY k a 5 b 7'],
    changes: ['CMS.INCRBY k a 1', 'CMS.MERGE k 2 k k'],
    read: 'CMS.QUERY k a b',
  },
  'TopK-TYPE': {
    create: ['TOPK.RESERVE k 5', `TOPK.ADD k ${items(40)}`],
    changes: ['TOPK.INCRBY k a 50', 'TOPK.ADD k a b'],
    read: 'TOPK.LIST k WITHCOUNT',
  },
  'TDIS-TYPE': {
    create: ['TDIGEST.CREATE k COMPRESSION 10', `TDIGEST.ADD k ${items(69)}`],
    changes: ['TDIGEST.RESET k', 'TDIGEST.ADD k 1 2', 'TDIGEST.MERGE k 1 k'],
    read: 'TDIGEST.QUANTILE k 0.1 0.5',
  },
  array: {
    create: [`ARINSERT k ${items(20)}`, 'ARMSET k 5000 1234567.89 18446744073709551614 a-longer-string'],
    changes: ['ARSET k 3 x', 'ARDELRANGE k 5 9', 'ARSEEK k 15', 'ARRING k 4 y'],
    read: 'ARSCAN k 0 18446744073709551614',
    conf: ['compat redis-8'],
  },
  'TSDB-TYPE': {
    create: [
      'TS.CREATE k CHUNK_SIZE 48 LABELS a b',
      ...[1, 2, 3, 4, 5, 6, 7, 8].map((i) => `TS.ADD k ${i ** 3} 1.${i}`),
    ],
    changes: [
      'TS.ADD k 5 1',
      'TS.MADD k 600 2',
      'TS.INCRBY k 3',
      'TS.DECRBY k 1',
      'TS.DEL k 8 30',
      'TS.ALTER k LABELS a c',
    ],
    read: 'TS.RANGE k - +',
  },
  vectorset: {
    create: ['1 2 3 a SETATTR {"n":1}', '3 1 1 b', '0 5 1 c'].map((rest) => `VADD k REDUCE 2 VALUES 3 ${rest}`),
    changes: ['VADD k REDUCE 2 VALUES 3 -4 1 0 d', 'VSETATTR k b {}', 'VREM k a'],
    read: 'VSIM k ELE b WITHSCORES WITHATTRIBS',
    contents: 'VSIM k VALUES 3 1 1 7 WITHSCORES WITHATTRIBS',
    conf: ['compat redis-8'],
  },
};

const payloadOf = (reply: string) => Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1');

describe.each(Object.entries(SAMPLES))('a value of type %s', (type, sample) => {
  const { create, changes, read, contents = 'DUMP k', conf = ON } = sample;
  type Server = Pick<ReturnType<typeof serverWithAof>, 'cmd'>;
  const stateOf = (server: Server) => ['TYPE k', 'PEXPIRETIME k', contents].map((command) => server.cmd(command));

  function withKey<S extends Server>(server: S): S {
    for (const command of [...create, `PEXPIREAT k ${EXPIRE_AT}`]) expect(server.cmd(command)).not.toMatch(/^-/);
    return server;
  }

  test('has its name in TYPE and SCAN, keeps its TTL when it changes, and is no string', () => {
    const client = withKey(new TestNode(...conf).connect());
    for (const change of changes) client.cmd(change);
    expect(stateOf(client).slice(0, 2)).toEqual([`+${type}\r\n`, `:${EXPIRE_AT}\r\n`]);
    expect(client.cmd(`SCAN 0 COUNT 100000 TYPE ${type}`)).toBe('*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n');
    expect(client.cmd('GET k')).toMatch(/^-WRONGTYPE/);
  });

  test('survives DEBUG RELOAD, RENAME and RESTORE', () => {
    const server = withKey(serverWithAof([...conf, DEBUG]));
    const before = stateOf(server);
    expect(['DEBUG RELOAD', `RENAME k ${'x'.repeat(300)}`].map((command) => server.cmd(command))).toEqual([OK, OK]);
    const payload = payloadOf(server.cmd(`DUMP ${'x'.repeat(300)}`));
    expect(server.connect().run('RESTORE', 'k', EXPIRE_AT, payload, 'ABSTTL')).toBe(OK);
    expect(stateOf(server)).toEqual(before);
  });

  test.each(['yes', 'no'])('survives an AOF rewrite with preamble %s, changes during it, and a restart', (preamble) => {
    const server = withKey(serverWithAof([...conf, `aof-use-rdb-preamble ${preamble}`]));
    server.cmd('BGREWRITEAOF');
    for (const change of changes) server.cmd(change);
    server.pass(200);
    expect(server.field('aof_rewrites')).toBe('1');
    expect(serverWithAof(conf, server.disk).cmd(read)).toBe(server.cmd(read));
  });

  test('reaches a replica whose module is off, by a full sync and by the stream', () => {
    const all = standaloneNodes(1, DEBUG, ...conf);
    const primary = all.node(0);
    const replica = new PeerNode(all, 1, ['cluster-enabled no', DEBUG]);
    all.nodes.push(replica);
    const onPrimary = withKey({ cmd: (line: string) => primary.run(...line.split(' ')) });
    follow(replica, primary);
    all.advance(200);
    for (const change of changes) onPrimary.cmd(change);
    all.advance(50);
    const compared = sample.contents === undefined ? ['DUMP', 'k'] : ['DEBUG', 'DIGEST-VALUE', 'k'];
    expect(replica.run(...compared)).toBe(primary.run(...compared));
    expect(replica.log.join('\n')).toContain(
      `Using the keys of type ${type} needs ${conf === ON ? 'the built-in' : 'another profile'}`,
    );
  });

  test('aborts a transaction that watches it and invalidates a tracking client, on every change', () => {
    const node = new TestNode(...conf);
    const [writer, reader] = [withKey(node.connect()), node.connect()];
    for (const command of ['HELLO 3', 'CLIENT TRACKING ON']) reader.cmd(command);
    for (const change of changes) {
      for (const command of ['WATCH k', read, 'MULTI']) reader.cmd(command);
      expect(writer.cmd(change), change).not.toMatch(/^-/);
      node.advance(1);
      expect(reader.take() + reader.cmd('EXEC'), change).toMatch(/invalidate.*\r\nk\r\n_\r\n$/s);
    }
  });

  test('owns the memory that MEMORY USAGE reports, and frees it on expiry', () => {
    const node = new TestNode(...conf);
    const client = node.connect();
    const { arena } = node.node.engine;
    const usedAfterExpiry = () => {
      client.cmd('PEXPIRE k 1');
      node.advance(2000);
      return arena.used;
    };
    withKey(client);
    const empty = usedAfterExpiry();
    withKey(client);
    for (const change of changes) client.cmd(change);
    const reported = Number(client.cmd('MEMORY USAGE k SAMPLES 0').slice(1));
    expect(Math.abs(arena.used - empty - reported)).toBeLessThanOrEqual(32); // the slot's hash table
    expect(usedAfterExpiry()).toBe(empty);
  });

  test('a damaged payload is refused or gives a usable value, and leaks no memory', () => {
    const node = new TestNode(...conf, DEBUG, 'rdbcompression no');
    const client = withKey(node.connect());
    const payload = payloadOf(client.cmd('DUMP k'));
    client.cmd('DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    const usedAfterDel = () => {
      client.cmd('DEL k');
      return node.node.engine.arena.used;
    };
    const empty = usedAfterDel();
    const random = seeded(7);
    const replies = new Set<string>();
    for (let round = 0; round < 300; round++) {
      const damaged = Buffer.from(payload);
      const range = Math.min(round % 2 === 0 ? 70 : payload.length, payload.length - 20);
      damaged[10 + Math.floor(random() * range)] = random() < 0.3 ? 0 : random() * 256;
      replies.add(client.run('RESTORE', 'k', '0', damaged).replace(/: .* exceeds the limit .*/, ''));
      for (const command of [read, ...changes, 'DUMP k']) expect(client.cmd(command)).not.toMatch(/internal error/i);
      expect(usedAfterDel()).toBe(empty);
    }
    expect([...replies].sort()).toEqual([OK, '-ERR Bad data format\r\n']);
  });
});

test('a snapshot writes a large filter as it was, although the filter changes while it is written', () => {
  const server = serverWithAof([...ON, 'aof-use-rdb-preamble yes']);
  server.cmd('CMS.INITBYDIM k 1000000 4');
  server.cmd('BGREWRITEAOF');
  for (let i = 0; i < 20; i++) {
    server.cmd('CMS.INCRBY k a 1');
    server.pass(1);
  }
  server.pass(2000);
  expect(server.field('aof_rewrites')).toBe('1');
  expect(serverWithAof(ON, server.disk).cmd('CMS.QUERY k a')).toBe('*1\r\n:20\r\n');
});

test('an error about one item does not halt a replica', () => {
  const { all, primary, replica } = pair(...ON);
  primary.run('BF.RESERVE', 'b', '0.01', '1', 'NONSCALING');
  expect(primary.run('BF.MADD', 'b', 'x', 'y')).toBe('*2\r\n:1\r\n-ERR non scaling filter is full\r\n');
  primary.run('BF.ADD', 'b', 'z');
  primary.run('SET', 'after', '1');
  all.advance(50);
  expect([replica.run('GET', 'after'), field(replica, 'master_link_status')]).toEqual(['$1\r\n1\r\n', 'up']);
});

test('eviction frees module values, and a full server refuses to create one', () => {
  const client = new TestNode(...ON, 'maxmemory-policy allkeys-random').connect();
  const used = Number(/used_memory:(\d+)/.exec(client.cmd('INFO memory'))?.[1]);
  client.cmd(`CONFIG SET maxmemory ${used + 3_000_000}`);
  for (let i = 0; i < 20; i++) expect(client.cmd(`BF.RESERVE k${i} 0.01 500000`)).toBe(OK);
  expect(Number(client.cmd('DBSIZE').slice(1))).toBeLessThan(7);
  client.cmd('CONFIG SET maxmemory-policy noeviction maxmemory 1');
  expect(client.cmd('BF.ADD new a')).toMatch(/^-OOM/);
});
