/** Measures the time from spawning a server to its first PONG, beside an empty Node.js process, and its idle memory. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { fixed, median } from '../numbers.mjs';

/** The number of runs that extend the code cache (src/server/bundle/loader.ts). */
const CACHING_RUNS = 3;
const IDLE_MS = 2_000;

export async function measureStart({ rounds, start }, verdicts) {
  const timeStart = async (kind) => {
    const server = await start(kind);
    await server.stop();
    return server.startedMs;
  };
  const trials = {
    empty: timeEmptyProcess,
    ours: () => timeStart('ours'),
    uncached: () => {
      const dir = mkdtempSync(join(tmpdir(), 'sextet-bench-'));
      return withVariable('XDG_CACHE_HOME', dir, trials.ours).finally(() => rmSync(dir, { recursive: true }));
    },
    real: () => timeStart('real'),
  };
  for (let run = 0; run < CACHING_RUNS; run++) await trials.ours();
  // Node.js parses all root certificates at startup if this variable is set. That adds the same time to both sides,
  // which flatters the ratio, and it takes 2 MB.
  const ms = await withVariable('NODE_EXTRA_CA_CERTS', undefined, () => mediansOf(trials, rounds));
  const ratio = ms.ours / ms.empty;
  console.log(`\nstart to first PONG: ${fixed(ms.ours, 0)} ms ${verdicts.judge('start to PONG', '', ms.ours)}`);
  console.log(`  with an empty code cache ${fixed(ms.uncached, 0)} ms, redis ${fixed(ms.real, 0)} ms`);
  console.log(`  ${describeRatio(ms)} ${verdicts.judge('start beside node', '', ratio)}`);
  if (process.env.NODE_EXTRA_CA_CERTS) {
    const slow = await mediansOf({ empty: trials.empty, ours: trials.ours }, rounds);
    console.log(`  with NODE_EXTRA_CA_CERTS: ${fixed(slow.ours, 0)} ms, ${describeRatio(slow)}`);
  }
  const server = await withVariable('NODE_EXTRA_CA_CERTS', undefined, () => start('ours'));
  await sleep(IDLE_MS);
  const idleMb = residentKiB(server.process.pid) / 1024;
  await server.stop();
  console.log(`  resident when idle: ${fixed(idleMb, 1)} MB ${verdicts.judge('idle server memory', '', idleMb)}`);
  return { ...ms, idleMb };
}

function describeRatio({ ours, empty }) {
  return `${fixed(ours / empty, 2)} of an empty Node.js process (${fixed(empty, 0)} ms)`;
}

async function mediansOf(trials, rounds) {
  const rows = Object.entries(trials).map(([name, run]) => ({ name, run, times: [] }));
  for (let round = 0; round < rounds; round++) for (const { run, times } of rows) times.push(await run());
  return Object.fromEntries(rows.map(({ name, times }) => [name, median(times)]));
}

function timeEmptyProcess() {
  const startedAt = performance.now();
  execFileSync(process.execPath, ['-e', '0']);
  return performance.now() - startedAt;
}

/** Sets an environment variable for the child processes that `run` starts. */
export async function withVariable(name, value, run) {
  const original = process.env[name];
  const set = (text) => (text === undefined ? delete process.env[name] : Object.assign(process.env, { [name]: text }));
  set(value);
  try {
    return await run();
  } finally {
    set(original);
  }
}
