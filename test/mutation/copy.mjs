/**
 * Mutation test of the guarantees of `sextet copy`. Each row takes out one safeguard. Seeds of the simulation must then
 * violate the row's guarantee, and the same seed must pass without the mutation.
 *
 *   node test/mutation/copy.mjs              all rows
 *   node test/mutation/copy.mjs G4 ledger    rows whose name or file contains one of these words
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { COPY_MUTATIONS } from './copy-rows.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

const ENTRY = `
  export { scriptFor } from './src/copy/simulation/run.ts';
  export { runSimulation } from './src/cli/sim/simulations.ts';
`;
/** The number of seeds of a row's script that are tried. */
const SEEDS = 50;

const directory = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));

async function load(row) {
  const bundle = join(directory, `${row?.[0] ?? 'original'}.mjs`);
  await bundleWith(row, ENTRY, bundle);
  const { runSimulation, scriptFor } = await import(pathToFileURL(bundle).href);
  const violationOf = async (seed) => (await runSimulation('copy', { seed })).violation;
  return { scriptFor, violationOf };
}

const original = await load(null);
await proveRows(chosenRows(COPY_MUTATIONS, process.argv.slice(2)), async (row) => {
  const [name, , , , script, from] = row;
  const mutant = await load(row);
  for (let [seed, left] = [from, SEEDS]; left > 0; seed++) {
    if (mutant.scriptFor(seed) !== script) continue;
    left--;
    const violation = await mutant.violationOf(seed);
    if (!violation?.invariant.startsWith(name.slice(0, 2))) continue;
    if ((await original.violationOf(seed)) !== null) return { missedAs: `: seed ${seed} fails without the mutation` };
    return { by: `seed ${seed}: ${violation.message.slice(0, 80)}` };
  }
  return { missedAs: '' };
});
rmSync(directory, { recursive: true });
