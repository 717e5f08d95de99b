/** A few seeds of `sextet sim --admin`. `npm run hunt` and the part `mutations-admin` run more. */
import { expect, test } from 'vitest';
import { finish, runSimulation } from '../../../src/cli/seeds/simulations.js';
import { compileLua } from '../../../src/server/lua-module.js';
import { runSeed } from '../../../src/sim/seeded/runner.js';
import { adminSimulation } from '../../../src/tools/admin/simulation/run.js';

const TIMEOUT_MS = 120_000;

test.each([
  ['valkey-9', ['key-by-key', 'databases']],
  ['redis-8', ['durability']],
] as const)('each operation survives a fault under %s with %j', { timeout: TIMEOUT_MS }, async (compat, features) => {
  const { violation, counts } = await runSimulation('admin', { seed: 1, compat, features });
  expect(violation).toBe(null);
  expect(counts.faults).toBeGreaterThan(2);
});

// test/mutation/admin.mjs shows that these seeds lose keys without the rule.
test.each([
  ['while its keys move', 'MIGRATE', 1],
  ['just before the target claims the slots', 'MULTI', 5],
])('remove-node keeps all keys if the source fails over %s', { timeout: TIMEOUT_MS }, async (_, step, seed) => {
  const simulation = adminSimulation({ operation: 'remove a primary', fault: 'manual failover', step });
  const options = { seed, compat: 'redis-7.0', features: ['key-by-key', 'databases'], lua: compileLua } as const;
  const { violation, counts } = await finish(runSeed(simulation, options));
  expect([violation, counts.faults]).toEqual([null, 1]);
});

test.each([
  ['add-node completes after a failover has promoted the new replica', 3090],
  ['remove-node names the dead leader of a durable replica', 4002],
  ['a replaced target that restarts with open slots does not take its shard back', 4143],
])('%s', { timeout: TIMEOUT_MS }, async (_, seed) => {
  expect((await runSimulation('admin', { seed })).violation).toBe(null);
});
