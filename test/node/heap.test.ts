/** What a node does when the JavaScript heap is nearly full. test/conformance/limits/heap.mjs fills a real heap. */
import { expect, test } from 'vitest';
import { ERRORS } from '../../src/base/errors.js';
import { TestNode } from '../support/test-node.js';

const REFUSED = `-${ERRORS.HEAP_FULL}\r\n`;
const MANY = Array.from({ length: 10_000 }, (_, i) => `key:${i}`);

/** Fills the heap, and sends enough bytes for the node to check it. */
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
])('%s is rejected until the heap has free space', (...command) => {
  const server = new TestNode();
  const client = server.connect();
  fillHeap(server);
  expect(client.run(...command)).toBe(REFUSED);
  server.host.heapIsShort = false;
  expect(client.run(...command)).not.toMatch(/^-/);
});

test('commands that need no heap, or free some, still run', () => {
  const server = new TestNode();
  const client = server.connect();
  fillHeap(server);
  expect(client.run('RPUSH', 'l', ...MANY)).toBe(':10000\r\n');
  expect(client.cmd('SCRIPT FLUSH')).toBe('+OK\r\n');
  expect(client.cmd('ACL DELUSER u')).toBe(':0\r\n');
});

test('a command inside EXEC is also rejected', () => {
  const server = new TestNode();
  const client = server.connect();
  for (const command of ['MULTI', 'ACL SETUSER u', 'PING']) client.cmd(command);
  fillHeap(server);
  expect(client.cmd('EXEC')).toBe(`*2\r\n${REFUSED}+PONG\r\n`);
});

test('clients that hold long watched keys, blocked keys or names are closed together', () => {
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

test('a large slow log is cleared', () => {
  const server = new TestNode('slowlog-log-slower-than 0', 'slowlog-max-len 1000000');
  const client = server.connect();
  for (let i = 0; i < 400; i++) client.run('EXISTS', ...MANY.slice(0, 30));
  fillHeap(server);
  expect(client.cmd('SLOWLOG LEN')).toMatch(/^:\d\r\n$/);
  expect(server.log).toContain('warning: Clearing the slow log: the JavaScript heap is nearly full.');
});

test.each(['ON', 'ON BCAST'])('CLIENT TRACKING %s invalidates everything if the keys do not fit', (mode) => {
  const server = new TestNode();
  const client = server.connect();
  client.cmd('HELLO 3');
  client.cmd(`CLIENT TRACKING ${mode}`);
  client.run('MGET', ...MANY);
  server.host.heapIsShort = true;
  const received = client.run('MSET', ...MANY.flatMap((key) => [key, 'v']));
  expect(received).toContain('invalidate\r\n_\r\n');
  expect(received).not.toContain('key:0\r\n');
});

test('INFO errorstats keeps 128 error codes', () => {
  const client = new TestNode().connect();
  for (let i = 0; i < 130; i++) client.run('EVAL', 'return {err = ARGV[1]}', '0', `E${i} text`);
  const stats = client.cmd('INFO errorstats');
  expect(stats.match(/errorstat_E\d+:/g)).toHaveLength(128);
  expect(stats).toContain('errorstat_ERRORSTATS_OVERFLOW:count=2');
});
