/**
 * Writes reach the AOF before their replies, in the format of redis-server, with one write per event-loop iteration.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../../src/base/host.js';
import { splitArguments } from '../../../../src/base/quoting.js';
import { INCR, noteReplies, serverWithAof, textOf, written } from './aof-server.js';

const SELECT = written('SELECT 0');
const MISCONF = '-MISCONF Errors writing to the AOF file: No space left on device\r\n';

test('the AOF is identical to that of redis-server after the same commands', () => {
  const golden = (name: string): string => readFileSync(new URL(name, import.meta.url), 'latin1');
  const server = serverWithAof(['appendfsync no']);
  const client = server.connect();
  for (const line of golden('../../../golden/rdb/commands.txt').split('\n'))
    if (line !== '' && !line.startsWith('#')) client.runBytes(splitArguments(Buffer.from(line, 'latin1')) ?? []);
  const lines = golden('../../../golden/aof/first.aof').split('\r\n');
  const withoutTimes = lines.filter((line) => !line.startsWith('#TS:')).join('\r\n');
  expect(textOf(server.disk, INCR)).toBe(withoutTimes);
});

describe('writing to the AOF', () => {
  test('combines the commands of two clients in one write, before either reply is sent', () => {
    const server = serverWithAof(['appendfsync no']);
    const [a, b] = [server.connect(), server.connect()];
    noteReplies(server, a);
    noteReplies(server, b);
    server.steps.length = 0;
    const { node } = server;
    for (const client of [a, b]) {
      const bytes = Buffer.from(written('INCR n') + written('INCR n'));
      if (client.client !== null) node.received(client.client, bytes.copy(node.requestHandler.readBuffer));
    }
    server.host.finishIteration();
    expect(server.steps).toEqual([`append to the log ${INCR}`, 'reply :1\r\n:2', 'reply :3\r\n:4']);
  });

  test('happens before the reply even when replies to a single client are sent immediately', () => {
    const server = serverWithAof(['appendfsync no']);
    const client = server.connect();
    for (let i = 0; i < 100; i++) client.cmd('INCR n'); // replies are now sent immediately
    noteReplies(server, client);
    server.steps.length = 0;
    for (let i = 0; i < 70; i++) client.cmd('INCR n');
    expect(server.steps).toHaveLength(140);
    expect(server.steps.map((step) => step.slice(0, 5))).toEqual(
      Array.from({ length: 140 }, (_, i) => (i % 2 === 0 ? 'appen' : 'reply')),
    );
  });

  test('is skipped for commands that change nothing', () => {
    const server = serverWithAof();
    server.steps.length = 0;
    server.cmd('GET k');
    server.cmd('PING');
    server.cmd('PUBLISH c m');
    expect(server.steps).toEqual([]);
  });

  test('happens at the end of the event-loop iteration if CLIENT REPLY OFF suppresses the reply', () => {
    const server = serverWithAof();
    const client = server.connect();
    client.cmd('CLIENT REPLY OFF');
    client.cmd('SET k v');
    expect(textOf(server.disk, INCR)).toBe(SELECT + written('SET k v'));
  });

  test('is delayed by the number of microseconds set with DEBUG AOF-FLUSH-SLEEP', () => {
    const server = serverWithAof();
    const slept: number[] = [];
    const { machine } = server.node;
    server.node.machine = { ...machine, block: (ms) => void slept.push(ms) };
    for (const line of [
      'SET k 1',
      'DEBUG AOF-FLUSH-SLEEP 2500',
      'SET k 2',
      'GET k',
      'DEBUG AOF-FLUSH-SLEEP x',
      'SET k 3',
    ])
      expect(server.cmd(line)[0]).not.toBe('-');
    expect(slept).toEqual([2.5]);
  });
});

describe('appendfsync always', () => {
  test('the reply is sent after the fsync', () => {
    const server = serverWithAof(['appendfsync always']);
    const client = server.connect();
    noteReplies(server, client);
    server.steps.length = 0;
    client.cmd('SET k v');
    expect(server.steps).toEqual([`append to the log ${INCR}`, `sync the log ${INCR}`, 'reply +OK']);
    expect(Buffer.from(server.disk.durable(INCR) ?? []).toString()).toBe(SELECT + written('SET k v'));
  });

  test.each<[string, readonly string[], string, readonly string[]]>([
    ['the reply to a blocked client', ['BLPOP l 0'], 'RPUSH l x', ['*2\r\n$1\r\nl\r\n$1\r\nx', ':1']],
    ['a keyspace notification', ['SUBSCRIBE __keyevent@0__:set'], 'SET k v', ['message', '+OK']],
    ['PUBLISH in a transaction', ['SUBSCRIBE c'], 'MULTI|SET k v|PUBLISH c m|EXEC', ['message', ':1']],
    ['MONITOR', ['MONITOR'], 'SET k v', ['"SET" "k" "v"', '+OK']],
  ])('a change is not revealed before the fsync through %s', (_, asked, lines, received) => {
    const server = serverWithAof(['appendfsync always', 'notify-keyspace-events EA']);
    const [other, client] = [server.connect(), server.connect()];
    for (const line of asked) other.cmd(line);
    const orders = lines.split('|');
    for (const line of orders.slice(0, -1)) client.cmd(line);
    noteReplies(server, other);
    noteReplies(server, client);
    server.steps.length = 0;
    client.cmd(orders.at(-1) ?? '');
    const replies = server.steps.filter((step) => step.startsWith('reply'));
    expect(server.steps.slice(0, 2)).toEqual([`append to the log ${INCR}`, `sync the log ${INCR}`]);
    expect(server.steps.slice(2)).toEqual(replies);
    expect(replies).toHaveLength(2);
    for (const words of received) expect(replies.join()).toContain(words);
  });

  test('a full disk makes the process exit', () => {
    const server = serverWithAof(['appendfsync always']);
    server.disk.isFull = true;
    server.cmd('SET k v');
    expect(server.exits).toEqual([1]);
    expect(server.log.slice(-2)).toEqual([
      'warning: Error writing to the AOF file: No space left on device',
      "warning: Exiting: 'appendfsync always' forbids replying to writes that are not in the AOF.",
    ]);
  });
});

describe('appendfsync everysec', () => {
  const syncs = (steps: readonly string[]): number => steps.filter((step) => step.startsWith('sync the log')).length;

  test('fsyncs once a second, and once more after the last write', () => {
    const server = serverWithAof();
    server.pass(2000);
    server.steps.length = 0;
    for (let i = 0; i < 9; i++) {
      server.cmd('INCR n');
      server.pass(100);
    }
    expect(syncs(server.steps)).toBe(1);
    server.pass(2000);
    expect(syncs(server.steps)).toBe(2);
    server.pass(5000);
    expect(syncs(server.steps)).toBe(2);
    expect(server.disk.durable(INCR)).toEqual(server.disk.inode(INCR)?.bytes);
  });

  test('postpones writes during a slow fsync for at most two seconds', () => {
    const server = serverWithAof();
    server.pass(2000);
    server.disk.syncMs = 6000;
    server.cmd('SET first 1');
    expect(textOf(server.disk, INCR)).toContain('first');
    server.cmd('SET second 2');
    expect(textOf(server.disk, INCR)).not.toContain('second');
    expect(server.field('aof_buffer_length')).toBe(String(written('SET second 2').length));
    server.pass(1000);
    expect(textOf(server.disk, INCR)).not.toContain('second');
    server.pass(1200);
    expect(textOf(server.disk, INCR)).toContain('second');
    expect(server.field('aof_delayed_fsync')).toBe('1');
    expect(server.log.at(-1)).toMatch(/^notice: The disk is slow: the previous fsync/);
    server.pass(10_000);
    expect(server.field('aof_pending_bio_fsync')).toBe('0');
  });

  test('writes the postponed buffer when the fsync completes', () => {
    const server = serverWithAof();
    server.pass(2000);
    server.disk.syncMs = 500;
    server.cmd('SET first 1');
    server.cmd('SET second 2');
    expect(textOf(server.disk, INCR)).not.toContain('second');
    server.pass(500);
    expect(textOf(server.disk, INCR)).toContain('second');
    expect(server.field('aof_delayed_fsync')).toBe('0');
  });
});

describe('when the disk is full', () => {
  test('the partial AOF write is truncated, and writes fail with MISCONF until space is freed', () => {
    const server = serverWithAof();
    server.cmd('SET k 1');
    server.pass(10);
    const before = textOf(server.disk, INCR);
    server.disk.freeBytes = 10;
    expect(server.cmd('SET k 2')).toBe('+OK\r\n'); // as in Redis, this write succeeds and later ones fail
    expect(textOf(server.disk, INCR)).toBe(before);
    expect(server.log.at(-1)).toBe(`warning: The AOF took only 10 of ${written('SET k 2').length} bytes`);
    expect(server.cmd('SET k 3')).toBe(MISCONF);
    expect(server.cmd('PING')).toBe(MISCONF);
    expect(server.cmd('GET k')).toBe('$1\r\n2\r\n');
    expect(server.field('aof_last_write_status')).toBe('err');
    server.pass(1100);
    expect(server.cmd('SET k 3')).toBe(MISCONF);
    server.disk.freeBytes = null;
    server.pass(1100);
    expect(server.log.at(-1)).toBe('warning: The AOF is writable again, so write commands are accepted.');
    expect(server.cmd('SET k 3')).toBe('+OK\r\n');
    expect(server.field('aof_last_write_status')).toBe('ok');
    expect(textOf(server.disk, INCR)).toBe(before + written('SET k 2') + written('SET k 3'));
  });

  test('a partial AOF write that cannot be truncated is completed once space is freed', () => {
    let isStubborn = false;
    const server = serverWithAof([], undefined, (step) => {
      if (isStubborn && step.startsWith('truncate')) throw new FileError('EPERM', 'Operation not permitted');
    });
    server.cmd('SET k 1');
    server.pass(10);
    isStubborn = true;
    server.disk.freeBytes = 10;
    server.cmd('SET k 2');
    expect(textOf(server.disk, INCR)).toBe(SELECT + written('SET k 1') + written('SET k 2').slice(0, 10));
    expect(server.log.at(-1)).toBe(
      'warning: The AOF ends in part of a command. The next start may need aof-load-truncated or ' +
        'sextet check-aof --fix. Cutting it off failed: Operation not permitted',
    );
    expect(server.cmd('SET k 3')).toBe(MISCONF);
    server.disk.freeBytes = null;
    server.pass(1100);
    expect(server.cmd('SET k 3')).toBe('+OK\r\n');
    expect(textOf(server.disk, INCR)).toBe(SELECT + ['1', '2', '3'].map((n) => written(`SET k ${n}`)).join(''));
  });

  test('the AOF write error is logged at most once every thirty seconds', () => {
    const server = serverWithAof();
    server.disk.isFull = true;
    server.cmd('SET k 1');
    server.pass(29_000);
    const told = (): number => server.log.filter((line) => line.includes('Error writing to the AOF file')).length;
    expect(told()).toBe(1);
    server.pass(3000);
    expect(told()).toBe(2);
  });
});

describe('the AOF fsync during a BGSAVE', () => {
  test.each<[string, number]>([
    ['no', 1],
    ['yes', 0],
  ])('is skipped only if no-appendfsync-on-rewrite is yes (set to %s)', (value, expected) => {
    const server = serverWithAof([
      `no-appendfsync-on-rewrite ${value}`,
      'appendfsync always',
      'rdb-key-save-delay 900000',
    ]);
    server.cmd('SET a 1');
    server.cmd('BGSAVE');
    server.steps.length = 0;
    server.cmd('SET b 1');
    expect(server.steps.filter((step) => step.startsWith('sync the log'))).toHaveLength(expected);
  });
});

test('a timestamp annotation precedes the first command of each second', () => {
  const server = serverWithAof(['aof-timestamp-enabled yes']);
  const second = (): number => Math.floor(server.host.wallMs() / 1000);
  const first = second();
  server.cmd('SET a 1');
  server.cmd('SET b 1');
  server.pass(1500);
  const later = second();
  server.cmd('SET c 1');
  expect(textOf(server.disk, INCR)).toBe(
    `#TS:${first}\r\n${SELECT}${written('SET a 1')}${written('SET b 1')}#TS:${later}\r\n${written('SET c 1')}`,
  );
});
