/**
 * Times the modes of `sextet cli` beside redis-cli, with the start of each. Both run against Redis 7.0, read a file and
 * write to a pipe. A small input shows the start, and only a large one has a threshold.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from '../../test/support/cluster.mjs';
import { PROJECT } from '../../test/support/programs.mjs';
import { fixed, geoMean, median, thousands } from '../numbers.mjs';

const SMALL = 100;
const linesOf = (line) => (count) => Array.from({ length: count }, (_, i) => line(i)).join('');
const SETS = linesOf((i) => `SET line:${i} value\n`);
const GETS = linesOf((i) => `GET key:${i}\n`);
const RESP = linesOf((i) => `*3\r\n$3\r\nSET\r\n$${`line:${i}`.length}\r\nline:${i}\r\n$5\r\nvalue\r\n`);

/** `keys` jobs read a database of that size. A `single` job has one reply, and no threshold. */
// biome-ignore format: a table
const JOBS = [
  { name: '--scan',                 large: 300_000, keys: true, args: () => ['--scan'] },
  { name: '--scan --pattern',       large: 300_000, keys: true, args: () => ['--scan', '--pattern', 'key:1*'] },
  { name: '--bigkeys',              large: 300_000, keys: true, args: () => ['--bigkeys'] },
  { name: '--memkeys',              large: 300_000, keys: true, args: () => ['--memkeys'] },
  { name: '--hotkeys',              large: 300_000, keys: true, args: () => ['--hotkeys'] },
  { name: 'KEYS *',                 large: 300_000, keys: true, args: () => ['KEYS', '*'], single: true },
  { name: '--rdb',                  large: 300_000, keys: true, args: () => ['--rdb', '-'], single: true },
  { name: 'GET lines',              large: 20_000,  keys: true, args: () => [], input: GETS },
  { name: '-r GET',                 large: 20_000,  keys: true, args: (count) => ['-r', count, 'GET', 'key:1'] },
  { name: 'SET lines',              large: 20_000,  args: () => [], input: SETS },
  { name: '-r INCR',                large: 20_000,  args: (count) => ['-r', count, 'INCR', 'n'] },
  { name: 'SET lines, -c, 3 nodes', large: 20_000,  args: () => ['-c'], input: SETS, isCluster: true },
  { name: '--pipe',                 large: 500_000, args: () => ['--pipe'], input: RESP },
];

export async function measureClientJobs({ rounds, scale, start, baseline }, verdicts) {
  const config = { 'enable-debug-command': 'yes', 'maxmemory-policy': 'allkeys-lfu', 'repl-diskless-sync-delay': 0 };
  const [server, { nodes }] = [await start('real', config), await startCluster({ kind: 'real' })];
  const sextet = (root) => [process.execPath, join(root, 'bin/sextet.js'), 'cli'];
  const clients = { ours: sextet(PROJECT), real: ['redis-cli'], ...(baseline && { baseline: sextet(baseline) }) };
  const admin = await server.connect();
  const inputPath = join(server.dir, 'input');
  const rows = [];
  printRow('\nseconds', 'size', 'sextet', 'redis-cli', 'ratio', ...(baseline ? ['baseline', 'ratio'] : []));
  for (const job of JOBS) {
    for (const size of [SMALL, Math.round(job.large * scale)]) {
      await admin.call('FLUSHALL');
      if (job.keys) await admin.call('DEBUG', 'POPULATE', size);
      writeFileSync(inputPath, job.input?.(size) ?? '');
      const args = ['-p', job.isCluster ? nodes[0].port : server.port, ...job.args(size)].map(String);
      const times = await timeEach(clients, args, inputPath, rounds);
      const [ratio, isLong] = [times.ours / times.real, size > SMALL && !job.single];
      const before = baseline ? [fixed(times.baseline), fixed(times.baseline / times.real)] : [];
      const verdict = isLong ? verdicts.judge('cli job', job.name, ratio) : '';
      printRow(job.name, thousands(size), fixed(times.ours), fixed(times.real, 3), fixed(ratio), ...before, verdict);
      rows.push({ name: job.name, size, isLong, ratio, ...times });
    }
  }
  admin.close();
  for (const node of nodes) node.disconnect();
  await Promise.all([server, ...nodes.map((node) => node.server)].map((one) => one.stop()));
  const mean = geoMean(rows.filter(({ isLong }) => isLong).map(({ ratio }) => ratio));
  console.log(`geometric mean of the long jobs ${fixed(mean)} ${verdicts.judge('cli jobs geo-mean', '', mean)}`);
  return { rows, mean };
}

function printRow(name, ...cells) {
  console.log(name.padEnd(name.startsWith('\n') ? 25 : 24) + cells.map((cell) => cell.padStart(10)).join(''));
}

/** The clients take turns, so that a busy period affects all of them. */
async function timeEach(clients, args, inputPath, rounds) {
  const times = Object.fromEntries(Object.keys(clients).map((name) => [name, []]));
  for (let round = 0; round < rounds; round++)
    for (const [name, command] of Object.entries(clients))
      times[name].push(await secondsOf([...command, ...args], inputPath));
  return Object.fromEntries(Object.entries(times).map(([name, values]) => [name, median(values)]));
}

async function secondsOf([program, ...args], inputPath) {
  const input = openSync(inputPath, 'r');
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }; // it adds to every start of Node.js
  const startedAt = performance.now();
  const child = spawn(program, args, { env, stdio: [input, 'pipe', 'ignore'] });
  child.stdout.resume();
  const [code] = await once(child, 'close');
  closeSync(input);
  // redis-cli 7.0 cannot truncate or sync a snapshot that goes to a pipe.
  assert(code === 0 || (program === 'redis-cli' && args.includes('--rdb')), `${args.join(' ')} exited with ${code}`);
  return (performance.now() - startedAt) / 1000;
}
