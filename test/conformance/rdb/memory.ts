/**
 * Compares the memory estimates of `sextet rdb` with Redis' MEMORY USAGE, for random keys of all types and sizes that
 * Redis has loaded from an RDB file.
 *
 *   npx tsx test/conformance/rdb/memory.ts [keys] [seed]
 *
 * Prints the total and worst error per encoding, then the overall error. Fails if a total is off by more than 1 %.
 */
import { join } from 'node:path';
import { totalRedisMemory, RdbStats } from '../../../src/cli/datafiles/rdb-stats.js';
import { RdbFile, type RdbKey } from '../../../src/datafiles/rdb-file.js';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { removeDir, randomCommands, makeTempDir, withRealServer } from './real.js';

const [count = '1500', seed = '1'] = process.argv.slice(2);
const MAX_ERROR = 0.01;
const STREAMS = 60;

interface Row {
  keys: number;
  redis: number;
  estimated: number;
  'off by': string;
  'furthest off': string;
}

const dir = makeTempDir();
await withRealServer(dir, async (server) => {
  const random = seeded(Number(seed));
  await server.askAll(randomCommands(random, Number(count), Date.now()));
  for (let i = 0; i < STREAMS; i++) await server.askAll(stream(`stream:${i}`, Math.ceil(random() ** 4 * 3000), random));
  await server.ask('SAVE');
});

const keys: RdbKey[] = [];
const tally = new RdbStats(Date.now());
let allMemory = 0;
const file = new RdbFile(join(dir, 'dump.rdb'), {
  key: (key) => {
    if (key.type !== 'stream') tally.add(key);
    keys.push({ ...key, key: Uint8Array.from(key.key) });
  },
  note: () => {},
});
while (await file.step());

const rows = new Map<string, Row>();
const furthest = new Map<string, number>();
await withRealServer(dir, async (server) => {
  let database = -1;
  for (const key of keys) {
    if (key.database !== database) await server.ask('SELECT', String((database = key.database)));
    const usage = Number(String(await server.ask('MEMORY', 'USAGE', key.key, 'SAMPLES', '0')).slice(1));
    const kind = `${key.type} ${key.encoding}`;
    const row = rows.get(kind) ?? { keys: 0, redis: 0, estimated: 0, 'off by': '', 'furthest off': '' };
    rows.set(kind, row);
    row.keys++;
    row.redis += usage;
    row.estimated += key.redisMemory;
    const off = Math.abs(key.redisMemory / usage - 1);
    if (off < (furthest.get(kind) ?? 0)) continue;
    furthest.set(kind, off);
    row['furthest off'] = `${share(off)}: ${key.redisMemory}, not ${usage}, of ${key.length}`;
  }
  // Streams use less than their MEMORY USAGE, so they are excluded from the overall comparison.
  for (const key of keys)
    if (key.type === 'stream')
      await server.askAll([
        ['SELECT', String(key.database)],
        ['DEL', key.key],
      ]);
  const figures = String(await server.ask('INFO', 'memory'));
  const figure = (name: string): number => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(figures)?.[1]);
  allMemory = figure('used_memory') - figure('used_memory_startup');
});
removeDir(dir);

for (const row of rows.values()) row['off by'] = share(Math.abs(row.estimated / row.redis - 1));
process.stdout.write(`${count} keys in each of two databases, seed ${seed}\n`);
console.table(Object.fromEntries(rows));
const estimated = totalRedisMemory(tally);
process.stdout.write(
  `all but streams: ${allMemory}, reckoned ${estimated}, off by ${share(Math.abs(estimated / allMemory - 1))}\n`,
);
const failed = [...rows.values()].filter((row) => Math.abs(row.estimated / row.redis - 1) > MAX_ERROR).length;
printSummary(rows.size - failed, failed);

/** Returns commands that build a stream, in half of the cases with a group that has pending entries. */
function stream(key: string, entries: number, random: () => number): string[][] {
  const text = 'x'.repeat(Math.floor(random() * 100));
  const gap = 10 ** Math.floor(random() * 5);
  const idOf = (i: number): string =>
    `${1_700_000_000_000 + Math.floor((i + random() / 2) * gap)}-${gap === 1 ? i : 0}`;
  const added = Array.from({ length: entries }, (_, i) => ['XADD', key, idOf(i), 'n', String(i), 'text', text]);
  const read = ['XREADGROUP', 'GROUP', 'g', 'me', 'COUNT', String(Math.ceil(entries * random())), 'STREAMS', key, '>'];
  return random() < 0.5 ? added : [...added, ['XGROUP', 'CREATE', key, 'g', '0'], read];
}

function share(part: number): string {
  return `${(100 * part).toFixed(2)} %`;
}
