/**
 * Redis' own benchmark suite, scaled down: the CPU time per request of sextet and Redis 8.8.
 *
 * The suite is the PyPI package redis-benchmarks-specification, which the first run downloads. All servers get the same
 * requests, and live through all workloads, so V8 cannot specialize its code for one of them.
 */
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Missing, pathOf } from '../../scripts/apt.mjs';
import { fetchPackages } from '../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../test/support/programs.mjs';
import { fixed, geoMean, median } from '../numbers.mjs';
import { cpuUs } from '../server/throughput.mjs';
import { isDataWorkload, scaleDown, selectSpecs } from './workloads.mjs';

/** The CPU time of a round for the slower of sextet and Redis. */
const ROUND_US = 100_000;
/** The first rounds find the number of requests. More follow while V8's compiler threads are busy. */
const WARM_UP_ROUNDS = { least: 3, most: 12 };
/** A server counts as warm when its main thread has had this share of its CPU time in two rounds in a row. */
const WARM_SHARE = 0.9;
const RUN_LIMIT_MS = 300_000;

function readSpecs() {
  const dir = join(PROJECT, 'build/packages/redis-benchmarks');
  const install = 'python3 -m pip install --quiet --no-deps --no-compile --target . --requirement requirements.txt';
  fetchPackages(dir, [join(import.meta.dirname, 'requirements.txt')], install);
  const args = [join(import.meta.dirname, 'read_specs.py'), join(dir, 'redis_benchmarks_specification/test-suites')];
  return JSON.parse(execFileSync('python3', args, { env: { ...process.env, PYTHONPATH: dir }, maxBuffer: 1 << 28 }));
}

export function needMemtier() {
  if (pathOf('memtier_benchmark') === null)
    throw new Missing('the part official needs memtier_benchmark on the PATH. Install it, or name other --parts.');
}

const mainThreadUs = (pid) => Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1000;

/** Sends about `requests` requests. Returns the server's CPU µs for each, and the main thread's share of that. */
async function memtier(server, { args, clients: most, depth, requests }) {
  const clients = Math.min(most, Math.ceil(requests / depth));
  const each = Math.ceil(requests / clients);
  const size = ['-t', 1, '-c', clients, '-n', each, '--pipeline', depth];
  const all = [...args, '-s', '127.0.0.1', '-p', server.port, ...size].map(String);
  const [before, mainBefore] = [cpuUs(server.pid), mainThreadUs(server.pid)];
  await promisify(execFile)('memtier_benchmark', all, { maxBuffer: 1 << 28, timeout: RUN_LIMIT_MS });
  const used = cpuUs(server.pid) - before;
  return { us: used / (clients * each), mainShare: (mainThreadUs(server.pid) - mainBefore) / used };
}

/** Loads a workload's data. The commands that restore the configuration are added to `undo`. */
async function prepare({ server, client, undo }, spec, load) {
  for (const command of [...undo.splice(0), ['FLUSHALL']]) await client.call(...command);
  for (const [name, value] of Object.entries(spec.config)) {
    const before = await client.call('CONFIG', 'GET', name);
    await client.call('CONFIG', 'SET', name, value === '""' ? '' : String(value));
    undo.push(['CONFIG', 'SET', ...before]);
  }
  if (load !== null) await memtier(server, load);
  for (const command of spec.init) await client.call(...command.map((word) => Buffer.from(word)));
  await client.call('CONFIG', 'RESETSTAT');
}

/** An error is cheap, so a workload that gets errors does not measure its command. */
async function expectNoErrors({ client }) {
  const errors = String(await client.call('INFO', 'errorstats')).match(/(?<=errorstat_)\w+/g);
  if (errors !== null) throw new Error(`requests fail with ${errors.join(', ')}`);
}

/** Redis itself cannot run a workload: it needs a newer version, or more data than it has after scaling. */
class Unsupported extends Error {}

/** Calls `action` for one server after the other, and returns the results by kind. */
async function onEach(subjects, action) {
  const results = {};
  for (const subject of subjects) {
    try {
      results[subject.kind] = await action(subject);
      await expectNoErrors(subject);
    } catch (error) {
      if (subject.kind !== 'redis8') throw error;
      throw new Unsupported((error.stderr || error.message).split('\n')[0].slice(0, 100));
    }
  }
  return results;
}

/** Returns the median µs per request of each server. */
async function measureSpec(subjects, spec, { rounds, scale }) {
  const { load, run } = scaleDown(spec);
  await onEach(subjects, (subject) => prepare(subject, spec, load));
  const samples = [];
  let requests = run.depth * run.clients * 2;
  const runRound = async () => {
    const round = await onEach(subjects, ({ server }) => memtier(server, { ...run, requests }));
    requests = Math.ceil((ROUND_US * scale) / Math.max(round.ours.us, round.redis8.us));
    samples.push(round);
  };
  const isWarm = () =>
    samples
      .slice(-2)
      .flatMap(Object.values)
      .every(({ mainShare }) => mainShare >= WARM_SHARE);
  while (samples.length < (isWarm() ? WARM_UP_ROUNDS.least : WARM_UP_ROUNDS.most)) await runRound();
  for (let round = 0; round < rounds; round++) await runRound();
  const medianOf = (kind) => median(samples.slice(-rounds).map((round) => round[kind].us));
  return Object.fromEntries(subjects.map(({ kind }) => [kind, medianOf(kind)]));
}

/**
 * Returns a row for each workload that has run.
 *
 * @param {object} plan `servers` has a function that starts each server, Redis first. `only` has parts of names.
 * @param {import('../thresholds.mjs').Verdicts} verdicts
 */
export async function measureOfficial({ servers, only, ...size }, verdicts) {
  const { selected, omitted } = selectSpecs(readSpecs());
  const unknown = only?.find((part) => !selected.some(({ name }) => name.includes(part)));
  if (unknown !== undefined) throw new Missing(`--specs: no workload has "${unknown}" in its name`);
  const subjects = [];
  for (const [kind, start] of Object.entries(servers)) {
    const server = await start();
    subjects.push({ kind, server, client: await server.connect(), undo: [] });
  }

  console.log("\nRedis' benchmark suite, CPU µs per request; in parentheses: that server / Redis 8.8");
  for (const [reason, count] of Object.entries(omitted)) console.log(`  left out: ${count} files that ${reason}`);
  const kinds = Object.keys(servers);
  const printRow = (cellOf, title) =>
    console.log(`${kinds.map((kind) => cellOf(kind).padStart(18)).join('')}  ${title}`);
  printRow((kind) => kind, '');
  const rows = [];
  for (const spec of selected.filter(({ name }) => only?.some((part) => name.includes(part)) ?? true)) {
    const us = await measureSpec(subjects, spec, size).catch((error) => {
      if (!(error instanceof Unsupported)) throw new Error(`${spec.name} has failed`, { cause: error });
      console.log(`  left out: ${spec.name}, which does not run on Redis: ${error.message}`);
    });
    if (us === undefined) continue;
    const isData = isDataWorkload(spec);
    printRow((kind) => fixed(us[kind], 1) + (kind === 'redis8' ? '' : ` (${fixed(us[kind] / us.redis8)})`), spec.name);
    if (isData) verdicts.judge('official data command', spec.name, us.ours / us.redis8);
    rows.push({ name: spec.name, us, isData, isPipelined: scaleDown(spec).run.depth > 1 });
  }
  const printMean = (some, title, threshold) => {
    const meanOf = (kind) => geoMean(some.map(({ us }) => us[kind] / us.redis8));
    printRow((kind) => `(${fixed(meanOf(kind))})`, `geometric mean of ${some.length} ${title}`);
    if (only === undefined) verdicts.judge(threshold, '', meanOf('ours'));
  };
  printMean(rows, 'workloads', 'official geo-mean');
  const pipelined = rows.filter(({ isPipelined }) => isPipelined);
  if (pipelined.length > 0) printMean(pipelined, 'pipelined workloads', 'official pipelined');
  await Promise.all(subjects.map(({ server }) => server.stop()));
  return rows;
}
