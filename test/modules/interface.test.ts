/** Tests the module interface with a module that mirrors the keyspace. */
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { Node } from '../../src/node/node.js';
import { AofWriter } from '../../src/persistence/aof/aof-writer.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../src/persistence/snapshot.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { aDraw, anyWrite, argsOf, NEWER_TEMPLATES } from '../persistence/any-write.js';
import { contentOf, describeValue, keyOf } from '../persistence/content.js';
import { TestConnection, TestHost, TestNode } from '../support/test-node.js';
import { tries } from '../support/tries.js';

const ON = '--loadmodule rejson.so';
const slotOf = (key) => keySlot(Buffer.from(key, 'latin1'), 0, key.length);

function serverWith(module, options) {
  const env = inMemoryEnv(() => null, [{ ...BUILTIN_MODULES[0], ...module }]);
  const host = new TestHost();
  const node = new Node(host, parseCommandLine(options.split(' '), env).config);
  node.start();
  const client = new TestConnection({ node, host }, '127.0.0.1:50000', 0);
  client.client = node.accept(client);
  return Object.assign(client, { host, engine: node.engine, now: 0 });
}

test.each(['redis-8', 'valkey-9'])('a listener can mirror the keys through any change in %s', (profile) => {
  const mirror = [new Map(), new Map(), new Map()];
  const listener = {
    changed: (db, e) => mirror[db.index].set(keyOf(db, e), describeValue(db, e)),
    removed: (db, e) => mirror[db.index].delete(keyOf(db, e)),
    slotDropped: (db, slot) =>
      (mirror[db.index] = new Map([...mirror[db.index]].filter(([key]) => slotOf(key) !== slot))),
    flushed: (db) => mirror[db.index].clear(),
    swapped: (db) => (mirror[db.index] = contentOf(db.engine)[db.index]),
  };
  const start = (context) => context.listen(listener);
  const server = serverWith({ start }, `${ON} --compat ${profile} --databases 3 --enable-debug-command yes`);
  const { engine, host } = server;
  // The feed leaves out the reads and claims of consumer groups.
  const comparable = (content) =>
    content.map((keys) => [...keys].map((pair) => pair.join(' ').replace(/( stream \S+).*/s, '$1')).sort());
  for (const line of ['PFADD sparse a', 'PFDEBUG TODENSE sparse', 'PFADD counted a', 'PFCOUNT counted'])
    server.cmd(line);
  expect(comparable(mirror)).toEqual(comparable(contentOf(engine)));
  server.cmd('FLUSHALL');
  for (const [i, draw] of fc.sample(fc.noBias(aDraw), tries(20_000, 1200)).entries()) {
    if (i % 101 === 0) expect(server.cmd('DEBUG RELOAD')).toBe('+OK\r\n');
    else if (i % 103 === 0 && engine.database(0).size > 0)
      engine.lazyFree.flushed.takeSlot(engine.database(0), slotOf('{t}'));
    else if (i % 20 === 0) host.advance(200);
    else if (i % 3 === 0) server.run(...argsOf(NEWER_TEMPLATES[draw.what % NEWER_TEMPLATES.length], draw));
    else anyWrite(server, draw);
    if (i % 10 === 0) expect(comparable(mirror), `step ${i}`).toEqual(comparable(contentOf(engine)));
  }
});

test('a module that is off is not started, and its directives are hidden', () => {
  const start = vi.fn();
  const server = serverWith({ start, settings: [['a-limit', 'integer', 5, [1, 9], '']] }, '--a-limit 7');
  expect(['SAVE', 'CONFIG GET a-limit'].map((line) => server.cmd(line))).toEqual(['+OK\r\n', '*0\r\n']);
  expect([start.mock.calls, server.engine.feed]).toEqual([[], null]);
});

test('a module has settings, background work, an INFO section and memory that counts towards maxmemory', () => {
  let slices = 0;
  const start = (context) => {
    context.requestWork();
    const info = () => [['ReJSON', [['slices', slices]]]];
    return { work: () => ++slices < 3, memoryBytes: () => context.setting('a-size'), info };
  };
  const server = serverWith({ start, settings: [['a-size', 'integer', 0, [0, 1e9], '']] }, `${ON} --maxmemory 50mb`);
  server.host.advance(500);
  expect(server.cmd('INFO rejson')).toContain('# ReJSON\r\nslices:3\r\n');
  expect(['SET a 1', 'CONFIG SET a-size 900000000'].map((line) => server.cmd(line))).toEqual(['+OK\r\n', '+OK\r\n']);
  expect(server.cmd('INFO memory')).toMatch(/used_memory:90\d{7}\r/);
  expect(server.cmd('SET a 1')).toMatch(/^-OOM/);
});

test('the background work of a module waits for a suspended script', () => {
  const work = vi.fn(() => false);
  const start = vi.fn((_context) => ({ work }));
  const server = serverWith({ start }, ON);
  server.host.clockReadMicros = 5000;
  expect(server.run('EVAL', 'for i=1,2e6 do end', '0')).toBe('');
  start.mock.calls[0][0].requestWork();
  server.host.finishIteration();
  expect(work).not.toHaveBeenCalled();
  server.host.clockReadMicros = 0;
  server.host.advance(300);
  expect(work).toHaveBeenCalledOnce();
});

test.each([
  ['an RDB file', () => new RdbWriter({ compress: false, checksum: false, usage: 'none' })],
  ['an AOF', () => new AofWriter(null)],
])('a large document is serialized for %s in slices, as it was at the start', (_, createWriter) => {
  const server = new TestNode('loadmodule rejson.so');
  const client = server.connect();
  const text = JSON.stringify({ a: 1, items: Array.from({ length: 10_000 }, (_, n) => ({ n, s: 'x'.repeat(100) })) });
  client.run('JSON.SET', 'k', '$', text);
  const writer = createWriter();
  const snapshot = new Snapshot(server.node.engine, writer, []);
  while (snapshot.progress.keys === 0) snapshot.step(4096);
  for (let slice = 0; slice < 50; slice++) {
    snapshot.run(1 << 30, () => true);
    client.cmd('JSON.GET k $.items[7]');
  }
  expect(writer.pendingBytes).toBeLessThan(100);
  client.cmd('JSON.CLEAR k $.items');
  expect(snapshot.run(1 << 30, () => false)).toBe('done');
  expect(Buffer.from(writer.take()).includes(text)).toBe(true);
});
