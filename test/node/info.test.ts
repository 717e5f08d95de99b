/** INFO: sections and field names compared with Redis 7.0.15, and the correctness of the values. */
import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Histogram } from '../../src/commands/statistics/histogram.js';
import { humanBytes } from '../../src/node/admin/memory-report.js';
import { Rate } from '../../src/node/admin/rates.js';
import { SEXTET_VERSION } from '../../src/base/version.js';
import { field, pair } from '../support/replication.js';
import { type PeerNode, TestNetwork } from '../support/test-network.js';
import { TestNode } from '../support/test-node.js';

const SEXTET_FIELDS = ['server_name', 'sextet_version'];

function golden(name: string): string[] {
  return readFileSync(new URL(`../golden/info/${name}`, import.meta.url), 'utf8')
    .split('\n')
    .slice(0, -1);
}

/** Returns the payload of a bulk string. */
function textOf(reply: string): string {
  return reply.slice(reply.indexOf('\r\n') + 2, -2);
}

function infoOf(server: TestNode, ...sections: string[]): string {
  return textOf(server.connect().run('INFO', ...sections));
}

function fieldOf(server: TestNode, name: string): string | undefined {
  const line = infoOf(server, 'everything')
    .split('\r\n')
    .find((each) => each.startsWith(`${name}:`));
  return line?.slice(name.length + 1);
}

/** Returns the section titles and field names, in the format of the golden files. */
function namesIn(text: string): string[] {
  const lines = text.split('\r\n').slice(0, -1);
  return lines.map((line) => line.split(':', 1)[0] ?? '').filter((name) => !SEXTET_FIELDS.includes(name));
}

function titlesIn(text: string): string {
  return namesIn(text)
    .filter((name) => name.startsWith('# '))
    .map((name) => name.slice(2))
    .join(' ');
}

const DEFAULT_SECTIONS = 'Server Clients Memory Persistence Stats Replication CPU Modules Errorstats Cluster Keyspace';
const ALL =
  'Server Clients Memory Persistence Stats Replication CPU Modules Commandstats Errorstats Latencystats Cluster Keyspace';

describe('INFO sections', () => {
  test('have the same fields in the same order as Redis 7.0.15', () => {
    expect(namesIn(infoOf(new TestNode(), 'all'))).toEqual(golden('all-7.0.15.txt'));
  });

  // biome-ignore format: a table
  test.each<[asked: string[], titles: string]>([
    [[],                          DEFAULT_SECTIONS],
    [['default'],                 DEFAULT_SECTIONS],
    [['all'],                     ALL],
    [['EVERYTHING'],              ALL],
    [['cpu'],                     'CPU'],
    [['keyspace', 'Cpu', 'cpu'],  'CPU Keyspace'],
    [['cpu', 'default'],          DEFAULT_SECTIONS],
    [['cpu', 'all'],              ALL],
    [['commandSTATS'],            'Commandstats'],
    [['latencystats', 'default'], DEFAULT_SECTIONS.replace('Errorstats', 'Errorstats Latencystats')],
    [['modules'],                 'Modules'],
    [['module_list'],             'Modules'],
    [['nosuch'],                  ''],
    [['nosuch', 'cluster'],       'Cluster'],
  ])('INFO %j selects the expected sections', (asked, titles) => {
    expect(titlesIn(infoOf(new TestNode(), ...asked))).toBe(titles);
  });

  test('are separated by an empty line', () => {
    expect(infoOf(new TestNode(), 'cluster', 'keyspace')).toBe('# Cluster\r\ncluster_enabled:0\r\n\r\n# Keyspace\r\n');
  });

  test('are sent as a verbatim string in RESP3', () => {
    const client = new TestNode().connect();
    client.cmd('HELLO 3');
    expect(client.cmd('INFO cluster')).toBe('=34\r\ntxt:# Cluster\r\ncluster_enabled:0\r\n\r\n');
  });
});

describe('INFO values', () => {
  test('the sextet version matches package.json', () => {
    const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
    expect(SEXTET_VERSION).toBe(version);
  });

  test('the keyspace section counts keys and volatile keys', () => {
    const server = new TestNode();
    const client = server.connect();
    for (const line of ['SET a 1', 'SET b 1 EX 100', 'SELECT 3', 'SET c 1']) client.cmd(line);
    expect(infoOf(server, 'keyspace')).toMatch(
      /^# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=\d+\r\ndb3:keys=1,expires=0,avg_ttl=0\r\n$/,
    );
  });

  // biome-ignore format: a table
  test.each<[name: string, said: string[], value: string]>([
    ['keyspace_hits',               ['SET k v', 'GET k', 'GET k'],  '2'],
    ['keyspace_misses',             ['GET k'],                      '1'],
    ['total_error_replies',         ['NOSUCH', 'GET', 'PING'],      '2'],
    ['total_connections_received',  [],                             '2'],
    ['connected_clients',           [],                             '2'],
    ['blocked_clients',             ['CLIENT PAUSE 1000 WRITE', 'SET k v'], '1'],
    ['rdb_changes_since_last_save', ['SET k v', 'SET k v'],         '2'],
    ['rdb_changes_since_last_save', ['CONFIG SET save ', 'MSET a 1 b 1', 'FLUSHALL'], '4'],
    ['errorstat_ERR',               ['NOSUCH', 'GET'],              'count=2'],
    ['errorstat_WRONGPASS',         ['AUTH x y'],                   'count=1'],
    ['maxmemory_human',             ['CONFIG SET maxmemory 10mb'],  '10.00M'],
    ['role',                        [],                             'master'],
    ['cluster_enabled',             [],                             '0'],
  ])('INFO reports %s correctly after the commands %j', (name, command, value) => {
    const server = new TestNode();
    const client = server.connect();
    for (const line of command) client.cmd(line);
    expect(fieldOf(server, name)).toBe(value);
  });

  test('INFO and MEMORY STATS agree on the memory of the backlog, replicas and AOF buffer', () => {
    const { all, primary } = pair('appendonly yes', 'client-output-buffer-limit replica 0 0 0');
    const readStats = (): Record<string, number> => {
      const stats = primary.run('MEMORY', 'STATS');
      const statOf = (name: string): number => Number(new RegExp(`${name}\r\n:(\\d+)`).exec(stats)?.[1]);
      const names = ['replication_backlog', 'clients_slaves', 'cluster_links', 'aof_buffer'];
      const found = names.map((name) => [name, statOf(name.replace('_', '.'))] as const);
      for (const [name, bytes] of found) expect([name, Number(field(primary, `mem_${name}`))]).toEqual([name, bytes]);
      expect(statOf('overhead.total') + statOf('dataset.bytes')).toBe(statOf('total.allocated'));
      return { ...Object.fromEntries(found), dataset: statOf('dataset.bytes'), scripts: statOf('lua.caches') };
    };
    primary.run('SET', 'k', 'v');
    primary.run('EVAL', 'return 1', '0');
    const before = readStats();
    expect(before).toMatchObject({ clients_slaves: 0, cluster_links: 0 });
    for (const name of ['replication_backlog', 'aof_buffer', 'scripts']) expect(before[name]).toBeGreaterThan(0);
    const [replica] = primary.node.replication.replicas.clients;
    Object.assign(replica?.link ?? {}, { queuedBytes: () => 2 ** 20 });
    for (let i = 0; i < 50; i++) primary.run('SET', 'k', 'x'.repeat(100_000));
    all.advance(5);
    const after = readStats();
    expect(after.clients_slaves).toBeGreaterThan(3_900_000);
    expect(after.replication_backlog).toBe(2 ** 20);
    expect(after.dataset).toBeLessThan(200_000);
    expect(Number(field(primary, 'mem_not_counted_for_evict'))).toBeGreaterThan(after.clients_slaves ?? 0);
  });

  test('mem_cluster_links counts the memory of bus links', () => {
    const sim = new TestNetwork(2, 1);
    const [a, b] = sim.nodes as [PeerNode, PeerNode];
    expect(field(a, 'mem_cluster_links')).toBe('0');
    a.run('CLUSTER', 'MEET', '127.0.0.1', String(b.port));
    sim.advance(1000);
    expect(Number(field(a, 'mem_cluster_links'))).toBeGreaterThan(0);
    // A packet whose header announces 60,000 bytes, of which half have arrived.
    const half = Buffer.alloc(30_000);
    half.write('RCmb');
    half.writeUInt32BE(60_000, 4);
    const link = {
      remoteHost: '127.0.0.1',
      localHost: '127.0.0.1',
      write: () => {},
      queuedBytes: () => 0,
      close: () => {},
    };
    a.node.membership?.accept(link as never)?.onBytes(half);
    expect(Number(field(a, 'mem_cluster_links'))).toBeGreaterThan(half.length);
  });

  test('the eviction_exceeded_time fields measure the time above maxmemory', () => {
    const server = new TestNode('maxmemory-policy noeviction');
    const client = server.connect();
    const exceeded = (): (string | undefined)[] =>
      ['current', 'total'].map((which) => fieldOf(server, `${which}_eviction_exceeded_time`));
    client.run('SET', 'k', 'x'.repeat(2_000_000));
    client.cmd('CONFIG SET maxmemory 1mb');
    server.advance(700);
    expect(exceeded()).toEqual(['700', '700']);
    client.cmd('CONFIG SET maxmemory 10mb');
    server.advance(700);
    expect(exceeded()).toEqual(['0', '700']);
    client.cmd('CONFIG SET maxmemory 1mb');
    server.advance(100);
    expect(exceeded()).toEqual(['100', '800']);
    client.cmd('CONFIG RESETSTAT');
    expect(exceeded()).toEqual(['0', '0']);
  });

  test('dump_payload_sanitizations counts compactly encoded values loaded with sanitization enabled', () => {
    const server = new TestNode('enable-debug-command yes');
    const client = server.connect();
    for (const line of ['HSET h a b', 'SADD s 1 2', 'RPUSH l a b', 'SET k v']) client.cmd(line);
    const counts = ['no', 'yes', 'clients'].map((when) => {
      client.cmd(`CONFIG SET sanitize-dump-payload ${when}`);
      for (const key of ['h', 's', 'l', 'k']) {
        const dumped = client.runBytes(['DUMP', key]);
        client.run('RESTORE', 'x', '0', dumped.subarray(dumped.indexOf('\n') + 1, -2), 'REPLACE');
      }
      return fieldOf(server, 'dump_payload_sanitizations');
    });
    expect(counts).toEqual(['0', '3', '6']);
    client.cmd('CONFIG RESETSTAT');
    for (const line of ['DEL x', 'CONFIG SET sanitize-dump-payload yes', 'DEBUG RELOAD']) client.cmd(line);
    expect(fieldOf(server, 'dump_payload_sanitizations')).toBe('3');
  });

  test('total_commands_processed counts a command when it completes', () => {
    const client = new TestNode().connect();
    const counted = (command: string): string | undefined =>
      /total_commands_processed:(\d+)/.exec(client.cmd(command))?.[1];
    expect(counted('INFO stats')).toBe('0');
    for (const command of ['PING', 'NOSUCH', 'GET', 'MULTI', 'PING', 'INFO stats']) client.cmd(command);
    expect(counted('EXEC')).toBe('4'); // INFO, PING, MULTI, and PING in EXEC
    expect(counted('INFO stats')).toBe('6');
    client.cmd('CONFIG RESETSTAT');
    expect(counted('INFO stats')).toBe('1');
  });

  test('a protocol error is counted even with CLIENT REPLY OFF', () => {
    const server = new TestNode();
    for (const command of ['*x\r\n', 'CLIENT REPLY OFF\r\n*1\r\nPING\r\n']) server.connect().send(Buffer.from(command));
    expect([fieldOf(server, 'errorstat_ERR'), fieldOf(server, 'total_error_replies')]).toEqual(['count=2', '2']);
  });

  test('commandstats reports calls, rejected calls and failed calls', () => {
    const server = new TestNode();
    const client = server.connect();
    for (const line of ['SET k v', 'GET k', 'GET k', 'GET', 'INCR k', 'CONFIG GET port']) client.cmd(line);
    const stats = infoOf(server, 'commandstats');
    expect(stats).toMatch(/cmdstat_get:calls=2,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,failed_calls=0\r\n/);
    expect(stats).toMatch(/cmdstat_incr:calls=1,usec=\d+,usec_per_call=[\d.]+,rejected_calls=0,failed_calls=1\r\n/);
    expect(stats).toContain('cmdstat_config|get:calls=1,');
  });

  test('latencystats uses the configured percentiles and can be disabled', () => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('GET k');
    expect(fieldOf(server, 'latency_percentiles_usec_get')).toMatch(/^p50=[\d.]+,p99=[\d.]+,p99\.9=[\d.]+$/);
    client.run('CONFIG', 'SET', 'latency-tracking-info-percentiles', '0 100');
    expect(fieldOf(server, 'latency_percentiles_usec_get')).toMatch(/^p0=[\d.]+,p100=[\d.]+$/);
    client.cmd('CONFIG SET latency-tracking no');
    expect(infoOf(server, 'latencystats')).toBe('# Latencystats\r\n');
  });

  // biome-ignore format: a table
  const COUNTERS = [
    'keyspace_misses', 'keyspace_hits', 'total_error_replies', 'evicted_keys', 'expired_keys',
    'total_net_output_bytes', 'total_writes_processed', 'total_reads_processed', 'total_connections_received',
  ];

  test('CONFIG RESETSTAT resets the counters', () => {
    const server = new TestNode('maxmemory-policy allkeys-lru', 'appendonly no');
    const client = server.connect();
    const counted = (): string[] => COUNTERS.filter((name) => Number(fieldOf(server, name)) > 10);
    for (let i = 0; i < 100; i++) {
      for (const line of [`GET no${i}`, 'NOSUCH', `SET k${i} v`, `GET k${i}`, `SET e${i} v PX 1`]) client.cmd(line);
      server.connect();
    }
    server.advance(1000);
    client.cmd('CONFIG SET maxmemory 1');
    client.cmd('CONFIG SET maxmemory 0');
    expect(counted()).toEqual(COUNTERS);
    client.cmd('CONFIG RESETSTAT');
    expect(COUNTERS.filter((name) => Number(fieldOf(server, name)) > 10)).toEqual(['total_net_output_bytes']);
    const info = infoOf(server, 'all');
    expect(info).not.toContain('cmdstat_get');
    expect(info).not.toContain('errorstat_');
  });

  test('used_memory grows with the data and drops after FLUSHALL', () => {
    const server = new TestNode();
    const client = server.connect();
    const used = (): number => Number(fieldOf(server, 'used_memory'));
    const before = used();
    client.run('SET', 'k', 'x'.repeat(1_000_000));
    expect(used()).toBeGreaterThan(before + 1_000_000);
    client.cmd('FLUSHALL');
    expect(used()).toBeLessThan(before + 100_000);
  });
});

describe('Histogram', () => {
  test('has the same bucket bounds as Redis 7.0.15', () => {
    const histogram = new Histogram();
    for (let bits = 0; bits < 20; bits++) histogram.record(2 ** bits * 1.02, 1);
    expect(histogram.sums().map(({ upTo }) => upTo)).toEqual([
      1, 2, 4, 8, 16, 33, 66, 132, 264, 528, 1056, 2113, 4227, 8454, 16908, 33816, 67633, 135266, 270532, 541065,
    ]);
  });

  // biome-ignore format: a table
  test.each<[micros: number[], percent: number, ns: number]>([
    [[7],            50,  7007],       // as observed on 7.0.15: p50=7.007
    [[35],           99,  35071],
    [[1],            50,  1003],
    [[3, 3, 57],     50,  3007],
    [[3, 3, 57],     99,  57087],
    [[3, 57],        0,   2992],
    [[2_000_000],    100, 1002438655],
  ])('for the samples %j (in µs), percentile %f is %i ns', (micros, percent, ns) => {
    const histogram = new Histogram();
    for (const each of micros) histogram.record(each, 1);
    expect(histogram.atPercentile(percent)).toBe(ns);
  });

  test('every percentile has a relative error of at most 1/128', () => {
    const calls = fc.array(fc.double({ min: 0, max: 900_000, noNaN: true }), { minLength: 1, maxLength: 50 });
    fc.assert(
      fc.property(calls, fc.integer({ min: 1, max: 100 }), (micros, percent) => {
        const histogram = new Histogram();
        for (const each of micros) histogram.record(each, 1);
        const sorted = micros.map((each) => Math.floor(each * 1000)).sort((a, b) => a - b);
        const rank = Math.max(1, Math.floor((percent / 100) * sorted.length + 0.5));
        const exact = sorted[rank - 1] ?? 0;
        expect(histogram.atPercentile(percent)).toBeGreaterThanOrEqual(exact);
        expect(histogram.atPercentile(percent)).toBeLessThanOrEqual(exact * (1 + 1 / 128));
      }),
    );
  });

  test('sums() returns cumulative call counts per bucket', () => {
    const histogram = new Histogram();
    for (const micros of [0.5, 1, 1.5, 100, 1_000_000]) histogram.record(micros, 1);
    expect(histogram.sums()).toEqual([
      { upTo: 1, calls: 2 },
      { upTo: 2, calls: 3 },
      { upTo: 132, calls: 4 },
      { upTo: 1002438, calls: 5 },
    ]);
  });
});

test.each([
  [0, '0B'],
  [1023, '1023B'],
  [1024, '1.00K'],
  [1_138_576, '1.09M'],
  [25_276_510_208, '23.54G'],
])('humanBytes() formats %i bytes as %s', (bytes, text) => expect(humanBytes(bytes)).toBe(text));

test('Rate.perSecond() returns the mean of the last 16 samples', () => {
  const rate = new Rate();
  for (let i = 1; i <= 8; i++) rate.sample(i * 50, i * 100);
  expect(rate.perSecond()).toBe(250);
  for (let i = 9; i <= 40; i++) rate.sample(i * 50, i * 100);
  expect(rate.perSecond()).toBe(500);
});

describe('INFO and ROLE in cluster mode', () => {
  function primaryAndReplica(): TestNetwork {
    const sim = new TestNetwork(2, 1);
    sim.node(0).run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    sim.node(1).run('CLUSTER', 'MEET', '127.0.0.1', '7000');
    sim.advance(3000);
    const id = textOf(sim.node(0).run('CLUSTER', 'MYID'));
    sim.node(0).isUp = false; // the replica's connection attempts now fail
    expect(sim.node(1).run('CLUSTER', 'REPLICATE', id)).toBe('+OK\r\n');
    return sim;
  }

  test('a replica reports its primary and the same fields as Redis 7.0.15', () => {
    const sim = primaryAndReplica();
    sim.advance(100);
    const text = textOf(sim.node(1).run('INFO', 'replication'));
    const names = namesIn(text).filter((name) => name !== 'master_link_error'); // a sextet extension
    expect(names).toEqual(golden('replica-7.0.15.txt'));
    expect(text).toContain('role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:7000\r\nmaster_link_status:down\r\n');
    expect(sim.node(1).run('ROLE')).toBe('*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:7000\r\n$7\r\nconnect\r\n:-1\r\n');
  });

  test('a primary reports its role and its cluster connections', () => {
    const sim = primaryAndReplica();
    expect(sim.node(0).run('ROLE')).toBe('*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n');
    const text = textOf(sim.node(0).run('INFO'));
    expect(text).toContain('redis_mode:cluster\r\n');
    expect(text).toContain('cluster_connections:2\r\n');
    expect(text).toContain('cluster_enabled:1\r\n');
  });
});

test('INFO reports the progress and memory of a running BGSAVE', () => {
  const server = new TestNode('rdb-key-save-delay 1000000');
  const client = server.connect();
  for (let i = 0; i < 100; i++) client.cmd(`SET k${i} v`);
  expect([fieldOf(server, 'rdb_bgsave_in_progress'), fieldOf(server, 'current_save_keys_total')]).toEqual(['0', '0']);
  client.cmd('BGSAVE');
  for (let i = 0; i < 25; i++) client.cmd(`DEL k${i}`);
  const { heldBytes: held = 0, progress = null } = server.node.engine.snapshot ?? {};
  const keys = progress?.keys ?? 0;
  expect(held).toBeGreaterThan(0);
  expect(keys).toBeGreaterThanOrEqual(25);
  const fields = [
    'rdb_bgsave_in_progress',
    'current_save_keys_processed',
    'current_save_keys_total',
    'current_fork_perc',
  ];
  expect(fields.map((name) => fieldOf(server, name))).toEqual(['1', `${keys}`, '100', `${keys}.00`]);
  expect(fieldOf(server, 'current_cow_size')).toBe(`${held}`);
  expect(fieldOf(server, 'current_cow_peak')).toBe(`${held}`);
  client.cmd('CONFIG SET rdb-key-save-delay 0');
  server.advance(2000);
  expect(fields.map((name) => fieldOf(server, name))).toEqual(['0', '0', '0', '0.00']);
});
