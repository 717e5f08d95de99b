/** Checks that each entry of the two pages of differences has a test, and tests those that no other file covers. */
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Cluster } from '../../src/gossip/cluster.js';
import type { Effect } from '../../src/gossip/step.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { Config } from '../../src/node/config/config.js';
import { defaultOptions, idOf, loneNode } from '../gossip/stage/lone-node.js';
import { TestNode } from '../support/test-node.js';

describe('difference-tests.txt', () => {
  const fromRoot = (path: string) => new URL(`../../${path}`, import.meta.url);
  const pages = ['DIFFERENCES', 'SERVER-DIFFERENCES']
    .map((name) => readFileSync(fromRoot(`docs/reference/${name}.md`), 'utf8'))
    .join('\n');
  // An entry is a list item or a table row other than the header.
  const entries = pages.replaceAll('\n  ', ' ').match(/(?<=^[|-] ).*$(?!\n\|--)/gm) ?? [];
  const index = readFileSync(fromRoot('test/lint/difference-tests.txt'), 'utf8');
  const lines = [...index.matchAll(/^(test\/\S+\.(?:ts|mjs)) +(.+)$/gm)].map(([, path, start]) => ({ path, start }));

  test('names a test for every entry of both pages', () => {
    expect(entries.length).toBeGreaterThan(30);
    expect(entries.filter((entry) => !lines.some(({ start }) => entry.startsWith(start)))).toEqual([]);
  });

  test('identifies exactly one entry in each line', () => {
    expect(lines.filter(({ start }) => entries.filter((entry) => entry.startsWith(start)).length !== 1)).toEqual([]);
  });

  test('names only files that exist', () => {
    expect(lines.filter(({ path }) => !existsSync(fromRoot(path)))).toEqual([]);
  });
});

describe('configuration', () => {
  const newConfig = (): Config => new Config(inMemoryEnv(() => null));

  test('CONFIG GET lists directives in the order of the directive table', () => {
    const names = newConfig()
      .show(['*'])
      .map(([name]) => name);
    expect(names.slice(0, 4)).toEqual(['port', 'bind', 'unixsocket', 'unixsocketperm']);
  });

  test('latency-tracking-info-percentiles rejects hexadecimal numbers', () => {
    const change = newConfig().change(['latency-tracking-info-percentiles', '0x10'], {
      isLocal: true,
      isLoading: false,
    });
    expect(change).toMatchObject({ ok: false, error: expect.stringContaining('Invalid latency-tracking-info-') });
  });

  test('a line in redis.conf is truncated at its first NUL byte', () => {
    const file = Buffer.from('timeout 33\0 x\nmaxclients 77\n');
    const line = parseCommandLine(
      ['/r.conf'],
      inMemoryEnv(() => file),
    );
    if (!line.ok || !line.run) throw new Error('The configuration was rejected.');
    expect([line.config.timeout, line.config.maxclients]).toEqual([33, 77]);
  });
});

test('an option that continues after a NUL byte is a syntax error', () => {
  const client = new TestNode().connect();
  client.send(Buffer.from('*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n$4\r\nNX\0x\r\n'));
  expect(String(client.take())).toBe('-ERR syntax error\r\n');
});

describe('statistics and expiry', () => {
  test('INFO commandstats divides the total time of pipelined fast commands evenly among them', () => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('SET k v');
    client.cmd('CONFIG RESETSTAT');
    server.host.clockReadMicros = 30;
    const get = '*2\r\n$3\r\nGET\r\n$1\r\nk\r\n';
    client.send(Buffer.from(get.repeat(3)));
    client.take();
    server.host.clockReadMicros = 0;
    expect(client.cmd('INFO commandstats')).toContain('cmdstat_get:calls=3,usec=30,usec_per_call=10.00,');
  });

  test('INFO reports fixed values for the allocator, compiler and build ID', () => {
    const info = new TestNode().connect().cmd('INFO everything');
    for (const field of ['mem_allocator:libc', 'gcc_version:0.0.0', 'redis_build_id:0', 'multiplexing_api:libuv'])
      expect(info).toContain(`\r\n${field}\r\n`);
  });

  test('active expiry deletes 5,000 expired keys within a second', () => {
    const server = new TestNode();
    const client = server.connect();
    for (let i = 0; i < 5000; i++) client.cmd(`SET ${i} v PX 50`);
    expect(client.cmd('DBSIZE')).toBe(':5000\r\n');
    server.advance(1000);
    expect(client.cmd('DBSIZE')).toBe(':0\r\n');
  });

  test('OBJECT REFCOUNT reports a copied small integer as shared', () => {
    const client = new TestNode().connect();
    client.cmd('SET a 5');
    client.cmd('COPY a b');
    expect(client.cmd('OBJECT REFCOUNT b')).toBe(':2147483647\r\n');
  });

  test.each(['hz 500', 'activerehashing no', 'dynamic-hz no'])('CONFIG SET %s is accepted', (setting) => {
    const client = new TestNode().connect();
    const [name, value = ''] = setting.split(' ');
    expect(client.cmd(`CONFIG SET ${setting}`)).toBe('+OK\r\n');
    expect(client.cmd(`CONFIG GET ${name}`)).toContain(`\r\n${value}\r\n`);
  });
});

describe('connections', () => {
  test.each([
    [63, `$${63 * 1024 - 5}\r\n`],
    [66, '-ERR Protocol error: too big inline request\r\n'],
  ])('the 64 KiB limit applies to an inline request of %d KiB that arrives in one read', (kib, expected) => {
    const client = new TestNode().connect();
    client.send(Buffer.from(`ECHO ${'x'.repeat(kib * 1024 - 5)}\r\n`));
    expect(client.take()).toMatch(new RegExp(`^${expected.replace('$', '\\$')}`));
  });

  test('under CLIENT REPLY SKIP, the SUBSCRIBE confirmation follows the other replies of the same read', () => {
    const client = new TestNode().connect();
    client.send(Buffer.from('CLIENT REPLY SKIP\r\nSUBSCRIBE a\r\nPING\r\n'));
    const output = client.take();
    expect(output.indexOf('pong')).toBeGreaterThan(0);
    expect(output.indexOf('subscribe')).toBeGreaterThan(output.indexOf('pong'));
  });

  test('CLIENT PAUSE with an end time that overflows 64 bits lasts until CLIENT UNPAUSE', () => {
    const server = new TestNode();
    const client = server.connect();
    expect(client.cmd('CLIENT PAUSE 9223372036854775807 WRITE')).toBe('+OK\r\n');
    server.advance(60_000);
    expect(server.connect().cmd('SET k v')).toBe('');
    expect(client.cmd('CLIENT UNPAUSE')).toBe('+OK\r\n');
  });
});

describe('failure detection', () => {
  const NODE_TIMEOUT_MS = 1000;

  /** Creates a cluster of two primaries in which the local node sent a PING at 100 ms and has no reply yet. */
  function withUnansweredPing() {
    const saved = loneNode(7001);
    const other = { ...loneNode(7002).nodes[0]!, myself: false, address: { ...address(7002), ip: '10.0.0.2' } };
    const nodes = [
      { ...saved.nodes[0]!, slots: [{ from: 0, to: 8000 }] },
      { ...other, slots: [{ from: 8001, to: 16_383 }] },
    ];
    const options = defaultOptions(7001, NODE_TIMEOUT_MS);
    const cluster = new Cluster(options, { ...saved, nodes }, () => 0.5, { nowMs: 0, wallMs: 0 });
    const step = (kind: 'Start' | 'Tick', nowMs: number, wallMs: number): Effect[] =>
      cluster.step({ kind }, { nowMs, wallMs });
    step('Start', 0, 0);
    const [connect] = step('Tick', 100, 100).filter((effect) => effect.kind === 'Connect');
    if (connect === undefined) throw new Error('The cluster did not open a link.');
    cluster.step({ kind: 'LinkUp', link: connect.link }, { nowMs: 100, wallMs: 100 });
    const health = () => cluster.node(idOf(7002))?.health;
    return { step, health };
  }

  const address = (port: number) => loneNode(port).nodes[0]!.address;

  test('no node is flagged PFAIL when the wall clock jumps an hour ahead', () => {
    const { step, health } = withUnansweredPing();
    step('Tick', 200, 3_600_200);
    expect(health()).toBe('ok');
  });

  test('a silent node is flagged PFAIL even if the wall clock has stopped', () => {
    const { step, health } = withUnansweredPing();
    for (let now = 200; now <= 3000; now += 100) step('Tick', now, 100);
    expect(health()).toBe('suspected');
  });
});

describe('DEBUG', () => {
  test('DEBUG REPLYBUFFER accepts only the RESIZING subcommand', () => {
    const client = new TestNode('enable-debug-command yes').connect();
    expect(client.cmd('DEBUG REPLYBUFFER RESIZING 0')).toBe('+OK\r\n');
    expect(client.cmd('DEBUG REPLYBUFFER PEAK-RESET-TIME 1')).toMatch(
      /^-ERR unknown subcommand or wrong number of arguments for 'REPLYBUFFER'/,
    );
  });
});
