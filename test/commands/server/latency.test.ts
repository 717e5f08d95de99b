/**
 * LATENCY on a full node. The fake clock advances by a fixed amount on each read, which sets the duration of a timed
 * command. The expected graph was drawn by redis-server 7.0.15 from the same samples.
 */
import { describe, expect, test } from 'vitest';
import { drawLatency } from '../../../src/node/diagnosis/latency-graph.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';

const START_S = 1_700_000_000;

function serverOf(...lines: readonly string[]) {
  const server = new TestNode('latency-monitor-threshold 20', ...lines);
  const client = server.connect();
  /** Runs a command that takes `ms` milliseconds. */
  const slow = (ms: number, input: string): void => {
    server.host.clockReadMicros = ms * 1000;
    client.cmd(input);
    server.host.clockReadMicros = 0;
  };
  return { server, client, slow };
}

/** Encodes a LATENCY HISTORY reply. */
const samples = (...pairs: readonly (readonly [number, number])[]): string =>
  `*${pairs.length}\r\n${pairs.map(([at, ms]) => `*2\r\n:${START_S + at}\r\n:${ms}\r\n`).join('')}`;

describe('latency events', () => {
  test('no event is recorded while latency-monitor-threshold is 0', () => {
    const { client, slow } = serverOf('latency-monitor-threshold 0');
    slow(500, 'KEYS *');
    expect(client.cmd('LATENCY LATEST')).toBe('*0\r\n');
  });

  test('a command that reaches the threshold is recorded as a "command" or "fast-command" event', () => {
    const { client, slow } = serverOf();
    slow(19.9, 'KEYS *');
    slow(20, 'KEYS *');
    slow(21.7, 'GET k');
    expect(client.cmd('LATENCY HISTORY command')).toBe(samples([0, 20]));
    expect(client.cmd('LATENCY HISTORY fast-command')).toBe(samples([0, 21]));
  });

  test('only the highest sample of each second is kept', () => {
    const { client, slow } = serverOf();
    for (const ms of [30, 50, 40]) slow(ms, 'KEYS *');
    expect(client.cmd('LATENCY HISTORY command')).toBe(samples([0, 50]));
  });

  test('the last 160 samples and the all-time maximum are kept', () => {
    const { server, client, slow } = serverOf();
    slow(900, 'KEYS *');
    for (let i = 0; i < 160; i++) {
      server.advance(1000);
      slow(20, 'KEYS *');
    }
    const history = client.cmd('LATENCY HISTORY command');
    expect(history.startsWith('*160\r\n')).toBe(true);
    expect(history).not.toContain(':900');
    const now = Math.floor(server.host.wallMs() / 1000);
    expect(client.cmd('LATENCY LATEST')).toBe(`*1\r\n*4\r\n$7\r\ncommand\r\n:${now}\r\n:20\r\n:900\r\n`);
  });

  test('expiry and eviction record the latency of their cycles and of key deletions', () => {
    const { server, client } = serverOf('maxmemory-policy allkeys-lru');
    client.cmd('SET volatile v PX 50');
    server.host.clockReadMicros = 30_000;
    server.advance(200);
    server.host.clockReadMicros = 0;
    expect(client.cmd('LATENCY LATEST')).toContain('expire-cycle');
    expect(client.cmd('LATENCY LATEST')).toContain('expire-del');
    client.run('SET', 'big', 'x'.repeat(3_000_000));
    client.cmd('CONFIG SET maxmemory-eviction-tenacity 100');
    server.host.clockReadMicros = 30_000;
    client.cmd('CONFIG SET maxmemory 2mb');
    server.advance(1);
    server.host.clockReadMicros = 0;
    expect(client.cmd('LATENCY LATEST')).toContain('eviction-cycle');
    expect(client.cmd('LATENCY LATEST')).toContain('eviction-del');
    expect(client.cmd('EXISTS big')).toBe(':0\r\n');
  });

  test('LATENCY RESET clears the named events case-insensitively, or all events', () => {
    const { client, slow } = serverOf();
    slow(30, 'KEYS *');
    slow(30, 'GET k');
    expect(client.cmd('LATENCY RESET nope COMMAND command')).toBe(':1\r\n');
    expect(client.cmd('LATENCY HISTORY command')).toBe('*0\r\n');
    expect(client.cmd('LATENCY RESET')).toBe(':1\r\n');
    expect(client.cmd('LATENCY LATEST')).toBe('*0\r\n');
  });

  test.each([
    ['LATENCY HISTORY nope', '*0\r\n'],
    ['LATENCY RESET nope', ':0\r\n'],
    ['LATENCY GRAPH nope', "-ERR No samples available for event 'nope'\r\n"],
    ['LATENCY HISTORY', "-ERR wrong number of arguments for 'latency|history' command\r\n"],
    ['LATENCY help x', "-ERR wrong number of arguments for 'latency|help' command\r\n"],
  ])('%s returns the expected reply when there are no samples', (input, expected) => {
    expect(serverOf().client.cmd(input)).toBe(expected);
  });
});

describe('LATENCY GRAPH', () => {
  const eventOf = (...samplesOf: readonly (readonly [number, number])[]) => ({
    name: 'command',
    worstMs: Math.max(...samplesOf.map(([, ms]) => ms)),
    samples: samplesOf.map(([at, ms]) => ({ at, ms })),
  });
  const RULE = '-'.repeat(80);

  test('draws the same graph as redis-server for samples of 100, 300 and 50 ms', () => {
    expect(drawLatency(eventOf([10, 100], [11, 300], [12, 50]), 13).split('\n')).toEqual([
      'command - high 300 ms, low 50 ms (all time high 300 ms)',
      RULE,
      ' # ',
      ' | ',
      ' | ',
      '#|_',
      '   ',
      '321',
      'sss',
      '',
    ]);
  });

  test('draws a single sample on the baseline and rounds its age down to whole days, hours or minutes', () => {
    const drawing = drawLatency(eventOf([0, 5]), 3 * 86_400).split('\n');
    expect(drawing.slice(2)).toEqual([' ', ' ', ' ', '_', ' ', '3', 'd', '']);
    expect(
      drawLatency(eventOf([0, 5]), 7200)
        .split('\n')
        .slice(7),
    ).toEqual(['2', 'h', '']);
    expect(
      drawLatency(eventOf([0, 5]), 119)
        .split('\n')
        .slice(7),
    ).toEqual(['1', 'm', '']);
  });

  test('wraps to a second block after 80 columns', () => {
    const many = Array.from({ length: 81 }, (_, i): [number, number] => [i, 20 + i]);
    const lines = drawLatency(eventOf(...many), 81).split('\n');
    expect(lines[2]).toHaveLength(80);
    expect(lines.slice(-8)).toEqual(['#', '|', '|', '|', ' ', '1', 's', '']);
  });

  test('replies with a verbatim string in RESP3', () => {
    const { client, slow } = serverOf();
    slow(30, 'KEYS *');
    client.cmd('HELLO 3');
    expect(client.cmd('LATENCY GRAPH command')).toMatch(/^=\d+\r\ntxt:command - high 30 ms/);
  });
});

describe('LATENCY DOCTOR', () => {
  const doctor = (client: TestConnection): string => client.cmd('LATENCY DOCTOR');

  test('reports when latency monitoring is disabled and when there are no spikes', () => {
    expect(doctor(serverOf('latency-monitor-threshold 0').client)).toContain('CONFIG SET latency-monitor-threshold');
    expect(doctor(serverOf().client)).toContain('No event has taken 20 ms');
  });

  test('reports spike statistics and gives each piece of advice once', () => {
    const { server, client, slow } = serverOf();
    slow(100, 'KEYS *');
    server.advance(2000);
    slow(300, 'KEYS *');
    const text = doctor(client);
    expect(text).toContain(
      '1. command: 2 spikes of 200 ms on average (+/- 100 ms), one every 1.00 s. The longest ever took 300 ms.\n',
    );
    expect(text.match(/- Large values/g)).toHaveLength(1);
    expect(text).toContain('- Run SLOWLOG GET to see the slow commands.');
  });

  test.each([
    ['-1', 'The slow log is disabled'],
    ['30000', 'threshold is too high'],
  ])('gives advice about the slow log when slowlog-log-slower-than is %s', (slowerThan, expected) => {
    const { client, slow } = serverOf(`slowlog-log-slower-than ${slowerThan}`);
    slow(25, 'KEYS *');
    expect(doctor(client)).toContain(expected);
  });
});

describe('LATENCY HISTOGRAM', () => {
  test('reports cumulative counts per power of two and omits empty buckets', () => {
    const { client, slow } = serverOf('latency-monitor-threshold 1000');
    client.cmd('CONFIG RESETSTAT');
    for (const ms of [0.001, 0.0015, 0.005, 0.1, 0.1]) slow(ms, 'GET k');
    const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
    expect(client.cmd('LATENCY HISTOGRAM get')).toBe(
      `*2\r\n${bulk('get')}*4\r\n${bulk('calls')}:5\r\n${bulk('histogram_usec')}` +
        '*8\r\n:1\r\n:1\r\n:2\r\n:2\r\n:8\r\n:3\r\n:132\r\n:5\r\n',
    );
  });

  test('replies with maps in RESP3, expands a container command into its subcommands and skips unknown commands', () => {
    const { client } = serverOf();
    client.cmd('HELLO 3');
    client.cmd('CLIENT ID');
    client.cmd('CONFIG RESETSTAT');
    expect(client.cmd('LATENCY HISTOGRAM nope client get')).toBe('%0\r\n');
    client.cmd('CLIENT ID');
    client.cmd('CLIENT LIST');
    expect(client.cmd('LATENCY HISTOGRAM nope client')).toMatch(/^%2\r\n\$9\r\nclient\|id\r\n%2\r\n\$5\r\ncalls\r\n:1/);
    expect(client.cmd('LATENCY HISTOGRAM CLIENT|LIST')).toMatch(/^%1\r\n\$11\r\nclient\|list\r\n/);
    const all = client.cmd('LATENCY HISTOGRAM');
    expect(all).toMatch(/^%4\r\n/);
    expect(all).toContain('config|resetstat');
    expect(all).toContain('latency|histogram');
  });

  test('is empty while latency-tracking is off', () => {
    const { client } = serverOf('latency-tracking no');
    client.cmd('GET k');
    expect(client.cmd('LATENCY HISTOGRAM')).toBe('*0\r\n');
  });
});
