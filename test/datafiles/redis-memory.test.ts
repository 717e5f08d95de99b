/** Compares the computed memory usage with MEMORY USAGE recorded from Redis (test/golden/rdb/record-memory.mjs). */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { RdbFile } from '../../src/datafiles/rdb-file.js';
import { blockBytes } from '../../src/datafiles/jemalloc.js';

const golden = (name: string): URL => new URL(`../golden/rdb/${name}`, import.meta.url);

async function computedUsage(name: string): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  const file = new RdbFile(fileURLToPath(golden(name)), {
    key: ({ database, key, redisMemory }) => found.set(`${database} ${Buffer.from(key)}`, redisMemory),
    note: () => {},
  });
  while (await file.step());
  return found;
}

/**
 * Keys that are compared with a tolerance. Skiplist levels are random, and Redis may still be rehashing a hash with
 * long values.
 */
const INEXACT = /zset|hash/;

test.each([
  ['seven.rdb', 'memory.txt', 24],
  ['streams.rdb', 'memory-of-streams.txt', 6],
])('the computed size of each key in %s matches MEMORY USAGE', async (name, usages, count) => {
  const found = await computedUsage(name);
  const lines = readFileSync(golden(usages), 'utf8').trim().split('\n');
  expect(lines).toHaveLength(count);
  for (const line of lines) {
    const [database, key, usage] = line.split(' ');
    const memory = found.get(`${database} ${key}`) ?? 0;
    const tolerance = INEXACT.test(key ?? '') ? 0.05 : 0;
    expect(Math.abs(memory / Number(usage) - 1), `${line}, not ${memory}`).toBeLessThanOrEqual(tolerance);
  }
});

test.each([
  [1, 8],
  [9, 16],
  [128, 128],
  [129, 160],
  [321, 384],
  [4097, 5120],
  [40_961, 49_152],
])('blockBytes() rounds %i bytes up to the jemalloc size class of %i bytes', (bytes, block) => {
  expect(blockBytes(bytes)).toBe(block);
});
