import { expect, test, vi } from 'vitest';
import { OutOfMemoryError } from '../../../src/keyspace/memory/segment-pool.js';
import { times } from '../../conformance/vectors/draw.mjs';
import { TestNode } from '../../support/test-node.js';

function start(...conf: string[]) {
  const server = new TestNode('compat redis-8', ...conf);
  return { server, client: server.connect(), arena: server.node.engine.arena };
}

test('a short write that would exhaust the memory half-way changes nothing', () => {
  const { client, arena } = start('array-slice-size 65536');
  // Each of these slices has a full block of 256 KiB, which one more element doubles.
  const starts = times(40, (i) => i * 65_536);
  for (const at of starts) client.cmd(`ARSET k ${at}${' 1'.repeat(11_000)}`);
  client.cmd(`ARMSET k ${starts.map((at) => `${at + 32_767} 1`).join(' ')}`);
  const before = client.cmd('ARINFO k FULL');
  const grow = `ARMSET k ${starts.map((at) => `${at + 32_768} 1`).join(' ')}`;
  arena.segmentLimit = arena.u8.length;
  expect(client.cmd(grow)).toMatch(/^-OOM/);
  expect(client.cmd('ARINFO k FULL')).toBe(before);
  arena.segmentLimit = 100;
  expect(client.cmd(grow)).toBe(':40\r\n');
});

test('a ring is unchanged if there is no memory to resize it', () => {
  const { client, arena } = start();
  client.cmd('ARRING k 3 a b c a-long-value');
  const before = client.cmd('DUMP k');
  vi.spyOn(arena, 'canAllocate').mockReturnValueOnce(false);
  expect(client.cmd('ARRING k 2 e')).toMatch(/^-OOM/);
  expect(client.cmd('DUMP k')).toBe(before);
});

test.each(['COPY', 'RESTORE'])('%s frees its partial array, whichever allocation fails', (name) => {
  const { server, client, arena } = start();
  client.cmd(`ARMSET k ${times(260, (i) => `${i * 4096} x`).join(' ')}`);
  client.cmd(`ARINSERT k${' a-long-value'.repeat(20)}`);
  const dump = client.cmd('DUMP k');
  const payload = Buffer.from(dump.slice(dump.indexOf('\n') + 1, -2), 'latin1');
  const { used, alloc } = arena;
  let left = 0;
  arena.alloc = (bytes) => {
    if (left-- === 0) throw new OutOfMemoryError('injected');
    return alloc.call(arena, bytes);
  };
  for (let failing = 0; failing < (name === 'COPY' ? 294 : 298); failing++) {
    left = failing;
    expect(name === 'COPY' ? client.cmd('COPY k c') : client.run('RESTORE', 'c', '0', payload)).toMatch(/^-OOM/);
    server.advance(1);
    expect(arena.used, `allocation ${failing}`).toBe(used);
  }
  expect(client.cmd('DUMP k')).toBe(dump);
});

test('arrays are evicted, and a full server still deletes elements', () => {
  const { client } = start('maxmemory-policy allkeys-lru');
  const used = () => Number(/used_memory:(\d+)/.exec(client.cmd('INFO memory'))?.[1]);
  const limit = used() + 1_000_000;
  client.cmd(`CONFIG SET maxmemory ${limit}`);
  for (let i = 0; i < 60; i++) expect(client.cmd(`ARSET k${i} 0${` ${'x'.repeat(500)}`.repeat(100)}`)).toBe(':100\r\n');
  expect(used()).toBeLessThanOrEqual(limit);
  expect(Number(client.cmd('DBSIZE').slice(1))).toBeLessThan(30);
  client.cmd('CONFIG SET maxmemory-policy noeviction');
  client.cmd('CONFIG SET maxmemory 1');
  expect(client.cmd('ARINSERT new x')).toMatch(/^-OOM/);
  expect(client.cmd('ARDELRANGE k59 0 9')).toBe(':10\r\n');
});
