/**
 * The time that commands see. It is cached for each socket read, updated after a slow command, and frozen during EXEC.
 */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

/** Creates a server on which DEBUG SLEEP advances the virtual clock. */
function newServer(): TestNode {
  const server = new TestNode('enable-debug-command yes');
  const { machine } = server.node;
  const block = (ms: number): void => {
    server.host.nowMs += ms;
  };
  server.node.machine = { ...machine, block };
  return server;
}

test('a key whose TTL elapses during a slow command is expired for the next command in the pipeline', () => {
  const client = newServer().connect();
  client.run('SET', 'k', 'v', 'PX', '50');
  client.send(Buffer.from('DEBUG SLEEP 0.2\r\nGET k\r\n'));
  expect(client.take()).toBe('+OK\r\n$-1\r\n');
});

test('a key does not expire during a slow EXEC, only after it (as in Redis 7.0.15)', () => {
  const client = newServer().connect();
  client.run('MULTI');
  client.run('SET', 'k', 'v', 'PX', '50');
  client.run('DEBUG', 'SLEEP', '0.2');
  client.run('GET', 'k');
  client.run('PTTL', 'k');
  client.run('EXISTS', 'k');
  expect(client.run('EXEC')).toBe('*5\r\n+OK\r\n+OK\r\n$1\r\nv\r\n:0\r\n:1\r\n');
  expect(client.run('GET', 'k')).toBe('$-1\r\n');
});

test('MEMORY USAGE and DEBUG OBJECT do not expire a key during a slow EXEC', () => {
  const client = newServer().connect();
  client.run('MULTI');
  client.run('SET', 'k', 'v', 'PX', '50');
  client.run('DEBUG', 'SLEEP', '0.2');
  client.run('MEMORY', 'USAGE', 'k');
  client.run('DEBUG', 'OBJECT', 'k');
  client.run('GET', 'k');
  expect(client.run('EXEC')).toContain('\r\n$1\r\nv\r\n');
});

/** Returns the current time in seconds, as each command reports it. */
function times(server: TestNode): Record<string, number> {
  const client = server.connect();
  const monitor = server.connect();
  const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1]);
  monitor.cmd('MONITOR');
  client.cmd('CONFIG SET slowlog-log-slower-than 0');
  client.cmd('SAVE');
  const reported = {
    TIME: numberIn(client.cmd('TIME'), /\r\n(\d{10})\r\n/),
    MONITOR: numberIn(monitor.take(), /\+(\d+)\.\d{6} \[0 \S+\] "TIME"/),
    INFO: Math.floor(numberIn(client.cmd('INFO server'), /server_time_usec:(\d+)/) / 1_000_000),
    LASTSAVE: numberIn(client.cmd('LASTSAVE'), /:(\d+)/),
    SLOWLOG: numberIn(client.cmd('SLOWLOG GET 1'), /:(\d{10})\r\n/),
  };
  client.cmd(`SET k v`);
  client.cmd(`EXPIREAT k ${reported.TIME + 100}`);
  return { ...reported, EXPIREAT: reported.TIME + 100 - numberIn(client.cmd('TTL k'), /:(-?\d+)/) };
}

describe('when the wall clock jumps', () => {
  test.each([3_600_000, -3_600_000])('all commands report the new time after a jump of %d ms', (byMs) => {
    const server = new TestNode();
    server.advance(5000);
    const before = times(server);
    server.host.wallOffsetMs = byMs;
    server.host.nowMs += 1;
    const now = Math.floor(server.host.wallMs() / 1000);
    expect(Object.values(before)).toEqual(Object.values(before).fill(now - byMs / 1000));
    expect(Object.values(times(server))).toEqual(Object.values(before).fill(now));
  });

  test('a forward jump expires keys immediately', () => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('SET k v PX 60000');
    server.host.wallOffsetMs = 60_000;
    server.host.nowMs += 1;
    expect(client.cmd('GET k')).toBe('$-1\r\n');
  });

  test('a backward jump does not delay save points', () => {
    const server = new TestNode('save 10 1');
    server.host.wallOffsetMs = -3_600_000;
    server.connect().cmd('SET k v');
    server.advance(12_000);
    expect(server.log).toContain('notice: 1 changes in 10 seconds. Saving...');
  });
});
