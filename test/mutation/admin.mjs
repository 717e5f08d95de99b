/**
 * Mutation test of the promise of `add-node`, `remove-node`, `rebalance` and `failover`. Each row takes out one rule. A
 * seed of the simulation must then violate one of the points of the promise that begin the row's name, and pass without
 * the mutation.
 *
 *   node test/mutation/admin.mjs               all rows
 *   node test/mutation/admin.mjs C4 handoff    rows whose name or file contains one of these words
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ADMIN_MUTATIONS } from './admin-rows.mjs';
import { bundleWith } from './bundle.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

const ENTRY = `
  export { finish } from './src/cli/sim/simulations.ts';
  export { compileLua } from './src/server/lua-module.ts';
  export { runSeed } from './src/sim/seeded/runner.ts';
  export { adminSimulation } from './src/admin/simulation/run.ts';
`;
const SEEDS = 40;

const directory = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));

async function load(row) {
  const bundle = join(directory, `${row?.[0] ?? 'original'}.mjs`);
  await bundleWith(row, ENTRY, bundle);
  const { adminSimulation, compileLua, finish, runSeed } = await import(pathToFileURL(bundle).href);
  const lua = compileLua();
  return async (focus, seed, compat = 'redis-7.0') => {
    const options = { seed, compat, features: ['key-by-key', 'databases'], lua: () => lua };
    return (await finish(runSeed(adminSimulation(focus), options))).violation;
  };
}

const original = await load(null);
await proveRows(chosenRows(ADMIN_MUTATIONS, process.argv.slice(2)), async (row) => {
  const [name, , , , focus, from, compat] = row;
  const mutant = await load(row);
  for (let seed = from; seed < from + SEEDS; seed++) {
    const violation = await mutant(focus, seed, compat);
    if (!violation || !name.split('-')[0].includes(violation.invariant[1])) continue;
    if ((await original(focus, seed, compat)) !== null)
      return { missedAs: `: seed ${seed} fails without the mutation` };
    return { by: `seed ${seed}: ${violation.message.slice(0, 80)}` };
  }
  return { missedAs: '' };
});
rmSync(directory, { recursive: true });
