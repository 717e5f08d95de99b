/**
 * Tests how a node behaves when the JavaScript heap is nearly full. The heap is simulated here;
 * test/integration/limits/heap.mjs fills a real heap.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { ERRORS } from '../../src/base/errors.js';
import { KeyNumbers } from '../../src/keyspace/tracking/key-numbers.js';
import { TestNode } from '../support/test-node.js';

const REFUSED = `-${ERRORS.HEAP_FULL}\r\n`;
const MANY = Array.from({ length: 10_000 }, (_, i) => `key:${i}`);

/** Marks the heap as nearly full, and sends enough bytes to trigger the node's next heap check. */
function fillHeap(server: TestNode): void {
  server.host.heapIsShort = true;
  server.connect().run('ECHO', 'x'.repeat(70_000));
}

test.each([
  ['WATCH', ...MANY],
  ['SUBSCRIBE', ...MANY],
  ['BLPOP', ...MANY, '0'],
  ['ZUNION', `${MANY.length}`, ...MANY],
  ['CLIENT', 'SETNAME', 'n'.repeat(100_000)],
  ['ACL', 'SETUSER', 'u'],
  ['SCRIPT', 'LOAD', 'return 1'],
  ['EVAL', 'return 1', '0'],
])('%s is rejected while the JavaScript heap is nearly full', (...command) => {
  const server = new TestNode();
  const client = server.connect();
  fillHeap(server);
  expect(client.run(...command)).toBe(REFUSED);
  server.host.heapIsShort = false;
  expect(client.run(...command)).not.toMatch(/^-/);
});

test('commands that need no heap memory, or free some, still run when the heap is nearly full', () => {
  const server = new TestNode();
  const client = server.connect();
  fillHeap(server);
  expect(client.run('RPUSH', 'l', ...MANY)).toBe(':10000\r\n');
  expect(client.cmd('SCRIPT FLUSH')).toBe('+OK\r\n');
  expect(client.cmd('ACL DELUSER u')).toBe(':0\r\n');
});

test('a queued command that needs heap memory is rejected inside EXEC when the heap is nearly full', () => {
  const server = new TestNode();
  const client = server.connect();
  for (const command of ['MULTI', 'ACL SETUSER u', 'PING']) client.cmd(command);
  fillHeap(server);
  expect(client.cmd('EXEC')).toBe(`*2\r\n${REFUSED}+PONG\r\n`);
});

test('all clients with very long watched keys, blocking keys or names are closed when the heap is nearly full', () => {
  const server = new TestNode();
  const long = 'k'.repeat(2_000_000);
  const commands = [
    ['WATCH', long],
    ['BLPOP', long, '0'],
    ['CLIENT', 'SETNAME', long],
    ['WATCH', 'short'],
  ];
  const clients = commands.map((command) => {
    const client = server.connect();
    client.run(...command);
    return client;
  });
  fillHeap(server);
  expect(clients.map(({ open }) => open)).toEqual([false, false, false, true]);
});

test('a large slow log is cleared when the heap is nearly full', () => {
  const server = new TestNode('slowlog-log-slower-than 0', 'slowlog-max-len 1000000');
  const client = server.connect();
  for (let i = 0; i < 400; i++) client.run('EXISTS', ...MANY.slice(0, 30));
  fillHeap(server);
  expect(client.cmd('SLOWLOG LEN')).toMatch(/^:\d\r\n$/);
  expect(server.log).toContain('warning: Clearing the slow log: the JavaScript heap is nearly full.');
});

test.each(['ON', 'ON BCAST'])(
  'CLIENT TRACKING %s invalidates all keys at once if individual invalidations do not fit in the heap',
  (mode) => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('HELLO 3');
    client.cmd(`CLIENT TRACKING ${mode}`);
    client.run('MGET', ...MANY);
    server.host.heapIsShort = true;
    const received = client.run('MSET', ...MANY.flatMap((key) => [key, 'v']));
    expect(received).toContain('invalidate\r\n_\r\n');
    expect(received).not.toContain('key:0\r\n');
  },
);

test('INFO errorstats keeps at most 128 error codes and counts the rest as an overflow', () => {
  const client = new TestNode().connect();
  for (let i = 0; i < 130; i++) client.run('EVAL', 'return {err = ARGV[1]}', '0', `E${i} text`);
  const stats = client.cmd('INFO errorstats');
  expect(stats.match(/errorstat_E\d+:/g)).toHaveLength(128);
  expect(stats).toContain('errorstat_ERRORSTATS_OVERFLOW:count=2');
});

test('queued writes to a stalled subscriber trigger the heap check before 64 KiB of input have been read', () => {
  const server = new TestNode();
  Object.assign(server.host.process.heap!, { limitBytes: 4_000_000 }); // clients below 70 kB are not closed
  const [publisher, stalled, caughtUp] = [server.connect(), server.connect(), server.connect()];
  const publish = (count: number): void => {
    for (let i = 0; i < count; i++) publisher.cmd('PUBLISH c m');
  };
  for (const client of [stalled, caughtUp]) {
    client.cmd('SUBSCRIBE c');
    client.isReadPaused = true;
  }
  publish(400);
  caughtUp.resumeReads();
  caughtUp.isReadPaused = true;
  server.connect().run('ECHO', 'x'.repeat(70_000)); // restarts the count to the next heap check
  server.host.heapIsShort = true;
  publish(200);
  expect([publisher.open, stalled.open, caughtUp.open]).toEqual([true, false, true]);
});

test.each([
  ['WATCH a b c', 'WATCH d e'],
  ['BLPOP a b c 0', 'BLPOP d e 0'],
  ['BLPOP a b c 0', 'XREAD BLOCK 0 STREAMS d $'],
  ['SUBSCRIBE a b c', 'SUBSCRIBE d e'],
  ['PSUBSCRIBE a b c', 'PSUBSCRIBE d e'],
  ['SSUBSCRIBE a b c', 'SSUBSCRIBE d e'],
  ['CLIENT TRACKING ON BCAST PREFIX a', 'CLIENT TRACKING ON BCAST PREFIX b'],
  ['ACL SETUSER a', 'ACL SETUSER b'],
])('after %s, %s is rejected if it could exceed the size limit of a Map', (first, second) => {
  const server = new TestNode();
  // The second command would just fit if the first had added nothing.
  const maxMapSize = second.split(' ').length - (first.startsWith('ACL') ? 0 : 1);
  server.connect().cmd(first);
  Object.assign(server.host.process.heap!, { maxMapSize });
  expect(server.connect().cmd(second)).toBe(`-${ERRORS.MAP_FULL}\r\n`);
  const empty = new TestNode();
  Object.assign(empty.host.process.heap!, { maxMapSize });
  expect(empty.connect().cmd(second)).not.toMatch(/^-/);
});

test('a full script cache rejects new scripts but still runs cached ones', () => {
  const server = new TestNode();
  const client = server.connect();
  Object.assign(server.host.process.heap!, { maxMapSize: 1 });
  client.cmd('SCRIPT LOAD return(1)');
  for (const command of ['SCRIPT LOAD return(2)', 'EVAL return(2) 0'])
    expect(client.cmd(command)).toMatch(/^-ERR The script cache is full/);
  expect(client.cmd('EVAL return(1) 0')).toBe(':1\r\n');
});

test('the maximum Map size limits only commands that create one object per argument', () => {
  const server = new TestNode();
  Object.assign(server.host.process.heap!, { maxMapSize: 5000 });
  expect(server.connect().run('SINTER', ...MANY)).toBe(`-${ERRORS.MAP_FULL}\r\n`);
  expect(server.connect().run('SADD', 's', ...MANY)).toBe(':10000\r\n');
});

test.each(['ACL LIST', 'ACL GETUSER huge', 'ACL SETUSER huge on', 'ACL SAVE'])(
  '%s is rejected if a copy of a huge ACL user does not fit in the heap',
  (command) => {
    const server = new TestNode();
    const client = server.connect();
    client.run('ACL', 'SETUSER', 'huge', ...MANY.map((key) => `~${key}`));
    expect(client.cmd(command)).not.toBe(REFUSED);
    Object.assign(server.host.process.heap!, { canAllocate: (bytes: number) => bytes < 1_000_000 });
    expect(client.cmd(command)).toBe(REFUSED);
    expect(client.cmd('ACL DELUSER huge')).toBe(':1\r\n');
    expect(client.cmd(command)).not.toBe(REFUSED);
  },
);

test('a writable replica logs once that it has no memory to track volatile keys', () => {
  const server = new TestNode();
  server.node.keyEvents.onRoleChange(true);
  const canStore = vi.spyOn(KeyNumbers.prototype, 'canStore').mockReturnValue(false);
  onTestFinished(() => canStore.mockRestore());
  for (const key of ['a', 'b']) server.connect().cmd(`SET ${key} v EX 100`);
  expect(server.log.filter((line) => line.includes('volatile keys'))).toHaveLength(1);
});
