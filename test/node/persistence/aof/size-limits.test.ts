/** Rewrites without the RDB preamble of values near the loader's limit. Here 1 MiB counts as 2 GiB. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { AofReader } from '../../../../src/persistence/aof/aof-reader.js';
import { SizeCheck } from '../../../../src/persistence/aof/size-check.js';
import { ServerWithFiles } from '../server-with-files.js';

beforeEach(() => {
  const { command } = SizeCheck.prototype;
  vi.spyOn(SizeCheck.prototype, 'command').mockImplementation(function (this: SizeCheck, bytes) {
    command.call(this, bytes * 2048);
  });
});
afterEach(() => vi.restoreAllMocks());

const conf = ['appendonly yes', 'aof-use-rdb-preamble no', 'loadmodule rejson.so', 'compat redis-8'];
const HALF = 'x'.repeat(1 << 19);

/** Runs the commands and a rewrite, checks that a restart finds the same data, and returns the first server. */
function rewritten(commands: readonly (readonly string[])[], duringRewrite = 'PING'): ServerWithFiles {
  const server = new ServerWithFiles(new Map(), { conf });
  server.pass(1);
  const client = server.connect();
  for (const args of commands) expect(client.run(...args)).not.toMatch(/^-/);
  client.send(Buffer.from(`BGREWRITEAOF\r\n${duringRewrite}\r\n`));
  server.pass(1000);
  const next = new ServerWithFiles(server.pages, { conf });
  next.pass(1000);
  expect(next.cmd('DEBUG DIGEST')).toBe(server.cmd('DEBUG DIGEST'));
  return server;
}

test.each([
  ['string', [['SET', 'k', HALF + HALF]]],
  ['key with its value', [['SET', HALF, HALF]]],
  ['list element', [['RPUSH', 'k', 'a', HALF + HALF]]],
  ['set member', [['SADD', 'k', HALF + HALF]]],
  ['sorted set member', [['ZADD', 'k', '1', HALF + HALF]]],
  ['hash field', [['HSET', 'k', HALF, HALF]]],
  ['hash field with a TTL', [['HSETEX', 'k', 'EX', '1000', 'FIELDS', '1', HALF, HALF]]],
  ['stream entry', [['XADD', 'k', '1-1', 'a', HALF, 'b', HALF]]],
  ['JSON document', [['JSON.SET', 'k', '$', `["${HALF}","${HALF}"]`]]],
])('a rewrite fails and keeps the old files if a %s is too large for one command', (_, commands) => {
  for (const duringRewrite of ['PING', 'PEXPIRE k 1000000']) {
    const server = rewritten(commands, duringRewrite);
    expect(server.field('aof_last_bgrewrite_status')).toBe('err');
    expect(server.log.join('\n')).toContain('is too large to be loaded again');
    expect([...server.pages.keys()].filter((name) => name.includes('temp-'))).toEqual([]);
  }
});

test.each([
  ['RPUSH', false],
  ['SADD', false],
  ['ZADD', true],
  ['HSET', true],
])('a rewrite spreads the large elements of %s over several commands', (name, hasPairs) => {
  const commands = Array.from({ length: 70 }, (_, i) => {
    const element = String(i).padEnd(i % 30 === 7 ? 600_000 : (i % 3) * 50_000, 'x');
    return hasPairs ? [name, 'k', String(i), element] : [name, 'k', element];
  });
  const server = rewritten([...commands, ['EXPIRE', 'k', '1000']]);
  expect(server.field('aof_last_bgrewrite_status')).toBe('ok');
  const reader = new AofReader(0);
  for (const [path, bytes] of server.pages) if (path.endsWith('.base.aof')) reader.feed(bytes);
  const sizes: number[] = [];
  for (let request = reader.next(); request !== null; request = reader.next()) sizes.push(request.totalBytes());
  expect(sizes.length).toBeGreaterThan(4);
  expect(Math.max(...sizes)).toBeLessThan(1 << 20);
});

test('the loader accepts an argument above 1 GiB', () => {
  const reader = new AofReader(0);
  reader.feed(Buffer.from(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${1.5 * 2 ** 30}\r\n`));
  expect(reader.next()).toBeNull();
  expect(reader.error).toBeNull();
});
