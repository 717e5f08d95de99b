/**
 * Redis' own benchmark suite, scaled down: the CPU time per request of sextet and Redis 8.8.
 *
 * The suite is the PyPI package redis-benchmarks-specification, which the first run downloads. All servers get the same
 * requests, and live through all workloads, so V8 cannot specialize its code for one of them.
 */
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Missing, pathOf } from '../../scripts/apt.mjs';
import { fetchPackages } from '../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../test/support/programs.mjs';
import { ReplyError } from '../../test/support/resp.mjs';
import { fixed, geoMean, median } from '../numbers.mjs';
import { cpuUs } from '../throughput.mjs';
import { scaleDown, selectSpecs } from './workloads.mjs';

/** The CPU time of a round for the slower of sextet and Redis. */
const ROUND_US = 100_000;
/** These rounds find the number of requests, and let V8 compile the commands. */
const WARM_UP_ROUNDS = 3;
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

/** Sends about `requests` requests, and returns the server's CPU time for each, in µs. */
async function memtier(server, { args, clients: most, depth, requests }) {
  const clients = Math.min(most, Math.ceil(requests / depth));
  const each = Math.ceil(requests / clients);
  const size = ['-t', 1, '-c', clients, '-n', each, '--pipeline', depth];
  const all = [...args, '-s', '127.0.0.1', '-p', server.port, ...size].map(String);
  const before = cpuUs(server.pid);
  await promisify(execFile)('memtier_benchmark', all, { maxBuffer: 1 << 28, timeout: RUN_LIMIT_MS });
  return (cpuUs(server.pid) - before) / (clients * each);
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
  if (errors !== null) throw new ReplyError(`requests fail with ${errors.join(', ')}`);
}

/** Returns the median µs per request of each server, or the reason why Redis cannot run the workload. */
async function measureSpec(subjects, spec, { rounds, scale }) {
  const { load, run, isData } = scaleDown(spec);
  const samples = Object.fromEntries(subjects.map(({ kind }) => [kind, []]));
  let requests = run.depth * 5;
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
    for (const subject of subjects) {
      try {
        if (round === 0) await prepare(subject, spec, load);
        samples[subject.kind].push(await memtier(subject.server, { ...run, requests }));
        await expectNoErrors(subject);
      } catch (error) {
        if (subject.kind === 'redis8') return { refusal: (error.stderr || error.message).split('\n')[0].slice(0, 100) };
        throw new Error(`${spec.name} fails on ${subject.kind}`, { cause: error });
      }
    }
    requests = Math.ceil((ROUND_US * scale) / Math.max(samples.ours[round], samples.redis8[round]));
  }
  const us = Object.entries(samples).map(([kind, values]) => [kind, median(values.slice(WARM_UP_ROUNDS))]);
  return { us: Object.fromEntries(us), isData };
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
    const { refusal, us, isData } = await measureSpec(subjects, spec, size);
    if (refusal !== undefined) {
      console.log(`  left out: ${spec.name}, which does not run on Redis: ${refusal}`);
      continue;
    }
    printRow((kind) => fixed(us[kind], 1) + (kind === 'redis8' ? '' : ` (${fixed(us[kind] / us.redis8)})`), spec.name);
    if (isData) verdicts.judge('official data command', spec.name, us.ours / us.redis8);
    rows.push({ name: spec.name, us, isData });
  }
  const meanOf = (kind) => geoMean(rows.map(({ us }) => us[kind] / us.redis8));
  printRow((kind) => `(${fixed(meanOf(kind))})`, `geometric mean of ${rows.length} workloads`);
  if (only === undefined) verdicts.judge('official geo-mean', '', meanOf('ours'));
  await Promise.all(subjects.map(({ server }) => server.stop()));
  return rows;
}
