/**
 * Long-running scripts are suspended between time slices but stay atomic, and other clients get a BUSY error. Each
 * clock read takes 1 ms in these tests, so time passes while Lua runs.
 */
import { expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../support/test-node.js';

const LONG = "redis.call('set','k','half') for i=1,3e7 do end redis.call('set','k','whole') return 'done'";
const ENDLESS = 'while true do end';

function started(...conf: string[]) {
  const server = new TestNode('busy-reply-threshold 500', ...conf);
  server.host.clockReadMicros = 1000;
  return { server, client: server.connect(), other: server.connect() };
}

/** Runs the event loop until the client receives a reply. */
function untilAnswered(server: TestNode, client: ReturnType<TestNode['connect']>): string {
  for (let turn = 0; turn < 5000; turn++) {
    const received = client.take();
    if (received !== '') return received;
    server.advance(1);
  }
  throw new Error('no answer');
}

test('a long script completes, and other clients do not see its partial writes', () => {
  const { server, client, other } = started();
  expect(client.run('EVAL', LONG, '0')).toBe('');
  expect(other.run('GET', 'k')).toBe('');
  expect(untilAnswered(server, client)).toBe('$4\r\ndone\r\n');
  expect(untilAnswered(server, other)).toBe('$5\r\nwhole\r\n');
});

test('other clients get BUSY after busy-reply-threshold, and SCRIPT KILL stops the script', () => {
  const { server, client, other } = started();
  client.run('EVAL', ENDLESS, '0');
  other.run('GET', 'k');
  expect(untilAnswered(server, other)).toMatch(/^-BUSY Redis is busy running a script/);
  expect(other.run('SCRIPT', 'KILL')).toBe('+OK\r\n');
  expect(untilAnswered(server, client)).toMatch(
    /^-ERR Script killed by user with SCRIPT KILL\.{3} script: .*:1\.\r\n$/,
  );
  expect(other.run('SCRIPT', 'KILL')).toMatch(/^-NOTBUSY/);
});

test('while a script is busy, SHUTDOWN is accepted only with NOSAVE', () => {
  const { server, client, other } = started();
  client.run('EVAL', `redis.call('set','k','v') ${ENDLESS}`, '0');
  other.run('GET', 'k');
  const busy = untilAnswered(server, other);
  for (const how of [[], ['SAVE'], ['NOW']]) expect(other.run('SHUTDOWN', ...how)).toBe(busy);
  expect(() => other.run('SHUTDOWN', 'NOSAVE')).toThrow('process exit with code 0');
});

test('SCRIPT KILL fails with UNKILLABLE if the script has already written data', () => {
  const { server, client, other } = started();
  client.run('EVAL', `redis.call('set','k','v') ${ENDLESS}`, '0');
  other.run('GET', 'k');
  untilAnswered(server, other);
  expect(other.run('SCRIPT', 'KILL')).toMatch(/^-UNKILLABLE/);
});

test('the cluster timer keeps running during a long script', () => {
  const { server, client } = started('cluster-enabled yes');
  server.node.join();
  const steps: number[] = [];
  const { membership } = server.node;
  if (membership === null) throw new Error('no cluster');
  const tick = membership.tick.bind(membership);
  membership.tick = () => {
    steps.push(server.host.nowMs);
    tick();
  };
  client.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  server.advance(3000);
  steps.length = 0;
  client.run('EVAL', LONG, '0');
  expect(untilAnswered(server, client)).toBe('$4\r\ndone\r\n');
  expect(steps.length).toBeGreaterThan(1);
});

test.each<[string, (client: TestConnection, other: TestConnection) => void]>([
  ['whose client disconnects', (client) => client.close()],
  ['whose client is killed', (client, other) => void other.run('CLIENT', 'KILL', 'ID', String(client.client?.id))],
])('a script %s runs to completion, and other clients are then served', (_, leave) => {
  const { server, client, other } = started();
  client.run('EVAL', LONG, '0');
  leave(client, other);
  other.run('GET', 'k');
  expect(untilAnswered(server, other)).toContain('$5\r\nwhole\r\n');
  expect(other.run('SCRIPT', 'KILL')).toMatch(/^-NOTBUSY/);
});

test('a long script under CLIENT REPLY OFF sends no reply, and CLIENT REPLY ON works afterwards', () => {
  const { server, client, other } = started();
  client.run('CLIENT', 'REPLY', 'OFF');
  client.run('EVAL', LONG, '0');
  other.run('GET', 'k');
  expect(untilAnswered(server, other)).toBe('$5\r\nwhole\r\n');
  expect(client.run('CLIENT', 'REPLY', 'ON')).toBe('+OK\r\n');
});

/** The expected replies match Redis, which never suspends an EXEC. */
test.each([
  ['CLIENT REPLY OFF', '*3\r\n+OK\r\n'],
  ['CLIENT KILL TYPE normal SKIPME no', '*3\r\n+OK\r\n:2\r\n'],
])('an EXEC with %s before a long script sends only the replies produced up to that command', (line, heard) => {
  const { server, client } = started();
  client.cmd('MULTI');
  client.cmd('SET k v');
  client.cmd(line);
  client.run('EVAL', LONG, '0');
  expect(client.cmd('EXEC') || untilAnswered(server, client)).toBe(heard);
});
