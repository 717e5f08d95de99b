/**
 * A Redis inside of a test: how long until it is there, as a fresh process sees it, and until it is empty again.
 *
 *   first server │ further server │ three primaries │ six nodes │ clear          in ms, and beside them
 *   redis-server, started and asked until it answers: what a test pays that starts Debian's own
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/launcher.mjs';
import { fixed, median } from '../numbers.mjs';
import { compareWithOthers } from './others.mjs';

/** Runs in a process of its own, as nothing is compiled yet in that of a test. */
const TRIAL = `
const { startCluster, startServer } = require(process.argv[1]);
async function timed(run) {
  const begunAt = performance.now();
  const result = await run();
  return [performance.now() - begunAt, result];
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

/** @param {{ rounds: number, start: (kind: string) => Promise<any> }} plan */
export async function measureEmbedded({ rounds, start }, verdicts) {
  const trials = [];
  const real = [];
  for (let round = 0; round < rounds; round++) {
    const said = execFileSync(process.execPath, ['-e', TRIAL, '--', join(PROJECT, 'lib/sextet.cjs')]);
    trials.push(JSON.parse(said.toString()));
    const server = await start('real');
    real.push(server.startedMs);
    await server.stop();
  }
  const figures = Object.fromEntries(Object.keys(trials[0]).map((name) => [name, median(trials.map((t) => t[name]))]));
  console.log(`\ninside of a test, median of ${rounds}, in ms; redis-server as a process: ${fixed(median(real), 0)}`);
  for (const [name, ms] of Object.entries(figures))
    console.log(`${name.padEnd(10)} ${fixed(ms, 1)}  ${verdicts.judge(`embedded ${name}`, '', ms)}`);
  return { ...figures, real: median(real), others: compareWithOthers(rounds) };
}
