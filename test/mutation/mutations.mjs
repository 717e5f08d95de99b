/**
 * Mutation test of the simulator's invariants. Each row injects a protocol bug into a temporary bundle, then runs seeds
 * until the simulator reports a violation.
 *
 *   src/ ──esbuild, one string replaced──▶ temporary bundle ──▶ the row's seed … ──▶ invariant violated
 *
 *   node test/mutation/mutations.mjs                 all rows
 *   node test/mutation/mutations.mjs vote psync      rows whose name or file contains one of these words
 *   node test/mutation/mutations.mjs --from 51       start at this seed instead of each row's own
 *
 * A change to the simulator can make a row's seed miss its bug. The search then goes on with the following seeds, and
 * prints the one to put into the row. See docs/internals/SIMULATOR.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { CLUSTER_MUTATIONS } from './cluster-rows.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

const SEEDS = 1000;
/** A mutated node can loop forever. */
const LIMIT_MS = 40 * 60_000;

const ENTRY = `
  export { runSimulation } from './src/cli/sim/simulations.ts';
  export { KNOWN_BUGS, playScenario } from './src/sim/scenarios/table.ts';
`;

/** Marks the child process. The bundle and the first seed follow it. */
const CHILD = '--child';

if (process.argv[2] === CHILD) await hunt(process.argv[3], Number(process.argv[4]), process.argv[5]);
else await proveAll(process.argv.slice(2));

/** Runs in the child process: plays the scenario, or runs seeds until one violates an invariant. */
async function hunt(path, from, scenario) {
  const { runSimulation, KNOWN_BUGS, playScenario } = await import(pathToFileURL(path).href);
  if (scenario !== undefined) {
    const { violation } = playScenario(KNOWN_BUGS.find(({ name }) => name === scenario)).sim;
    return violation === null ? undefined : console.log(JSON.stringify({ seed: scenario, rule: violation.invariant }));
  }
  for (let seed = from; seed < from + SEEDS; seed++) {
    const { violation } = await runSimulation('cluster', { seed, features: [] });
    if (violation !== null) return console.log(JSON.stringify({ seed, rule: violation.invariant }));
  }
}

async function proveAll(args) {
  const option = args.indexOf('--from');
  const from = option < 0 ? null : Number(args.splice(option, 2)[1]);
  const folder = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));
  await proveRows(chosenRows(CLUSTER_MUTATIONS, args), async (row) => {
    const bundle = join(folder, `${row[0]}.mjs`);
    await bundleWith(row, ENTRY, bundle);
    const { seed, rule } = typeof row[4] === 'string' ? caughtIn(bundle, 0, row[4]) : caughtIn(bundle, from ?? row[4]);
    return seed === null ? { missedAs: rule } : { by: `${String(seed).padStart(10)}  ${rule}` };
  });
  rmSync(folder, { recursive: true });
}

function caughtIn(bundle, from, scenario) {
  const args = [
    fileURLToPath(import.meta.url),
    CHILD,
    bundle,
    String(from),
    ...(scenario === undefined ? [] : [scenario]),
  ];
  const { stdout, stderr, signal } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: LIMIT_MS });
  if (stdout !== '') return JSON.parse(stdout);
  return { seed: null, rule: signal !== null ? ': it does not end' : stderr === '' ? '' : `: ${stderr}` };
}
