/** Proves mutations with a seeded simulation. The name of a row starts with the invariant that must catch it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

/**
 * Returns the source text of a module that runs a seed with exactly these features, or with drawn ones. Several kinds
 * of simulation take turns, seed by seed.
 */
export const entryFor = (kinds, features) => `
  import { reportOn, runSimulation } from './src/cli/sim/simulations.ts';
  const [kinds, features] = [${JSON.stringify([kinds].flat())}, ${JSON.stringify(features)}];
  export const run = ({ seed }) => runSimulation(kinds[seed % kinds.length], { seed, features });
  export const report = (seed) => reportOn(seed, { kind: kinds[seed % kinds.length], features }, 'shrunk');
`;

/**
 * `entry` is source text that exports `run` and `report`, as that of `entryFor` does. A row may have further edits
 * after its seed. With the argument `--shrink`, the minimal faults of each failure are printed too.
 */
export async function proveBySeeds(mutations, entry, seeds = 40) {
  const directory = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));

  async function load(row) {
    const bundle = join(directory, `${row?.[0] ?? 'original'}.mjs`);
    await bundleWith(row, entry, bundle, row?.slice(5));
    return import(pathToFileURL(bundle).href);
  }

  const original = await load(null);
  const args = process.argv.slice(2);
  const rows = chosenRows(
    mutations,
    args.filter((arg) => arg !== '--shrink'),
  );
  await proveRows(rows, async (row) => {
    const [name, , , , from] = row;
    const mutant = await load(row);
    for (const seed of typeof from === 'string' ? [from] : Array.from({ length: seeds }, (_, i) => from + i)) {
      const { violation } = await mutant.run({ seed });
      if (!violation?.invariant.startsWith(name.slice(0, 2))) continue;
      if ((await original.run({ seed })).violation !== null)
        return { missedAs: `: seed ${seed} fails without the mutation` };
      if (args.includes('--shrink') && typeof seed === 'number')
        console.log((await mutant.report(seed)).text.split('\nend of the trace:')[0]);
      return { by: `seed ${seed}: ${violation.message.slice(0, 80)}` };
    }
    return { missedAs: '' };
  });
  rmSync(directory, { recursive: true });
}
