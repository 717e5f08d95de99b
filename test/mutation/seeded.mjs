/** Proves mutations with a seeded simulation. The name of a row starts with the invariant that must catch it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

/** Returns the source text of a module whose `run` runs a seed with exactly these features, or with drawn ones. */
export const entryFor = (kind, features) => `
  import { runSimulation } from './src/cli/seeds/simulations.ts';
  export const run = ({ seed }) => runSimulation('${kind}', { seed, features: ${JSON.stringify(features)} });
`;

/** `entry` is source text that exports the simulation as `run`. A row may have further edits after its seed. */
export async function proveBySeeds(mutations, entry, seeds = 40) {
  const directory = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));

  async function load(row) {
    const bundle = join(directory, `${row?.[0] ?? 'original'}.mjs`);
    await bundleWith(row, entry, bundle, row?.slice(5));
    const { run } = await import(pathToFileURL(bundle).href);
    return async (seed) => (await run({ seed })).violation;
  }

  const original = await load(null);
  await proveRows(chosenRows(mutations, process.argv.slice(2)), async (row) => {
    const [name, , , , from] = row;
    const mutant = await load(row);
    for (const seed of typeof from === 'string' ? [from] : Array.from({ length: seeds }, (_, i) => from + i)) {
      const violation = await mutant(seed);
      if (!violation?.invariant.startsWith(name.slice(0, 2))) continue;
      if ((await original(seed)) !== null) return { missedAs: `: seed ${seed} fails without the mutation` };
      return { by: `seed ${seed}: ${violation.message.slice(0, 80)}` };
    }
    return { missedAs: '' };
  });
  rmSync(directory, { recursive: true });
}
