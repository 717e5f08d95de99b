/**
 * Measures event-loop stalls under load: a histogram for each workload, and the cause of each stall above 2 ms.
 *
 *   stall-probe.cjs: a late timer ─┬─ mostly runnable but not running ─▶ no CPU (caused by the machine)
 *                                  └─ otherwise ─▶ the function with the most profiler samples in that time
 *
 * Four clients with pipelines of 16 keep the server busy. An iteration that serves all of them takes about 0.1 ms.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { callOnce } from '../../test/support/client.mjs';
import { SEXTET_SERVER, startServer } from '../../test/support/launcher.mjs';
import { fixed } from '../numbers.mjs';
import { runBenchmark } from '../server/throughput.mjs';

const SET = `SET key:__rand_int__ ${'v'.repeat(32)}`;
// biome-ignore format: a table
const PHASES = [
  // name               first command                 load
  ['keys grow',         'PING',                       SET],
  ['a hash grows',      'PING',                       'HSET hash __rand_int__ v'],
  ['keys expire',       'PING',                       'SET brief:__rand_int__ v PX 200'],
  ['a save',            'BGSAVE',                     SET],
  ['a rewrite',         'CONFIG SET appendonly yes',  SET],
  ['memory goes back',  'FLUSHALL ASYNC',             'GET key:__rand_int__'],
];
const REQUESTS = 1_500_000;
/** The lower bounds of the histogram columns, in ms. */
const COLUMNS = [1, 2, 5, 10, 20];
const EXPLAINED_FROM_MS = 2;

const nowUs = () => Number(process.hrtime.bigint() / 1000n);

export async function measureStalls({ scale }) {
  const folder = mkdtempSync(join(tmpdir(), 'sextet-stalls-'));
  try {
    const phases = await runPhases(folder, REQUESTS * scale);
    const [stalls, profile] = ['stalls.json', 'profile.json'].map((name) =>
      JSON.parse(readFileSync(join(folder, name))),
    );
    const samples = samplesOf(profile);
    console.log(`\n${'stalls, from ms on'.padEnd(26)}${COLUMNS.map((ms) => String(ms).padStart(6)).join('')}`);
    return phases.map((phase) => {
      const its = stalls.filter(({ to }) => to >= phase.from && to < phase.to);
      return report(
        phase,
        its.map((stall) => ({ ms: stall.late / 1000, cause: causeOf(stall, samples) })),
      );
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function runPhases(folder, requests) {
  const profiled = ['--cpu-prof', `--cpu-prof-dir=${folder}`, '--cpu-prof-name=profile.json'];
  const probe = join(import.meta.dirname, 'stall-probe.cjs');
  const command = [process.execPath, ...profiled, '--require', probe, SEXTET_SERVER, '{conf}'];
  const server = await startServer({ kind: 'ours', command, dir: folder });
  const phases = [];
  for (const [name, first, load] of PHASES) {
    const from = nowUs();
    await callOnce(server.port, ...first.split(' '));
    await runBenchmark(server, requests, ['-c', 4, '-P', 16, ...load.split(' ')]);
    phases.push({ name, from, to: nowUs() });
  }
  await callOnce(server.port, 'CONFIG', 'SET', 'appendonly', 'no'); // SHUTDOWN fails during the first rewrite
  await server.stop();
  return phases;
}

function samplesOf({ nodes, samples, timeDeltas, startTime }) {
  const names = new Map(nodes.map(({ id, callFrame }) => [id, callFrame.functionName || '(anonymous)']));
  let at = startTime;
  return samples.map((id, i) => ({ at: (at += timeDeltas[i]), name: names.get(id) }));
}

function causeOf({ from, to, late, ran, queued }, samples) {
  if (queued > late / 2) return 'no CPU';
  const names = samples.filter(({ at }) => at > from && at <= to).map(({ name }) => name);
  const countOf = (name) => names.filter((other) => other === name).length;
  const [most = 'the process stood still'] = names.toSorted((a, b) => countOf(b) - countOf(a));
  return to - from - ran - queued > late / 2 ? `waiting: ${most}` : most;
}

function report({ name, from, to }, stalls) {
  const counts = COLUMNS.map((least) => stalls.filter(({ ms }) => COLUMNS.findLast((at) => at <= ms) === least).length);
  const title = `${name}, ${fixed((to - from) / 1e6, 1)} s`;
  console.log(`${title.padEnd(26)}${counts.map((count) => String(count).padStart(6)).join('')}`);
  const long = stalls.filter(({ ms }) => ms > EXPLAINED_FROM_MS).sort((a, b) => b.ms - a.ms);
  for (const cause of new Set(long.map((stall) => stall.cause))) {
    const its = long.filter((stall) => stall.cause === cause);
    console.log(`    ${its.length} × ${cause}, up to ${fixed(its[0].ms, 1)} ms`);
  }
  return { name, counts, long };
}
