/**
 * Measures the embedded API in a fresh process, in ms: starting the first server, a second server, three primaries and
 * six nodes, and `clear()`. `firstSix` is six nodes as the first start of a process, with loading sextet, and
 * `uncachedSix` the same without a code cache. The start-up time of a redis-server process is shown for comparison.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';
import { compareWithOthers } from './others.mjs';

/** Runs in a new process, so that it starts cold like a real test. */
const TRIAL = `
const { startCluster, startServer } = require(process.argv[1]);
async function timed(run) {
  const startedAt = performance.now();
  const result = await run();
  return [performance.now() - startedAt, result];
}
(async () => {
  const [first, server] = await timed(() => startServer());
  const [further] = await timed(() => startServer());
  const [three] = await timed(() => startCluster());
  const [six] = await timed(() => startCluster({ replicas: 1 }));
  await server.command('SET', 'k', 'v');
  await server.clear();
  await server.command('SET', 'k', 'v');
  const [clear] = await timed(() => server.clear());
  console.log(JSON.stringify({ first, further, three, six, clear }));
})();`;

const FIRST_CLUSTER = `
const startedAt = performance.now();
require(process.argv[1]).startCluster({ replicas: 1 }).then(() => console.log(performance.now() - startedAt));`;

function runTrial(source, variables) {
  const args = ['-e', source, '--', join(PROJECT, 'lib/sextet.cjs')];
  return JSON.parse(execFileSync(process.execPath, args, { env: { ...process.env, ...variables } }));
}

/** @param {{ rounds: number, start: (kind: string) => Promise<any> }} plan */
export async function measureEmbedded({ rounds, start }, verdicts) {
  const trials = [];
  const real = [];
  for (let round = 0; round < rounds; round++) {
    const uncachedSix = await withTempDir((empty) => runTrial(FIRST_CLUSTER, { XDG_CACHE_HOME: empty }));
    trials.push({ ...runTrial(TRIAL), firstSix: runTrial(FIRST_CLUSTER), uncachedSix });
    const server = await start('real');
    real.push(server.startedMs);
    await server.stop();
  }
  const medians = Object.fromEntries(Object.keys(trials[0]).map((name) => [name, median(trials.map((t) => t[name]))]));
  console.log(`\nembedded API, median of ${rounds}, in ms; redis-server as a process: ${fixed(median(real), 0)}`);
  for (const [name, ms] of Object.entries(medians))
    console.log(`${name.padEnd(12)} ${fixed(ms, 1)}  ${verdicts.judge(`embedded ${name}`, '', ms)}`);
  return { ...medians, real: median(real), others: compareWithOthers(rounds, verdicts) };
}
