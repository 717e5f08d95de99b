/** A few seeds of `sextet sim --admin`. `npm run hunt` and the part `mutations-sim` run more. */
import { expect, test } from 'vitest';
import { finish, runSimulation } from '../../src/cli/sim/simulations.js';
import { compileLua } from '../../src/server/lua-module.js';
import { runSeed } from '../../src/sim/seeded/runner.js';
import { adminSimulation } from '../../src/admin/simulation/run.js';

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
  ['while its keys move', 'MIGRATE', 3],
  ['just before the target claims the slots', 'CLUSTER COUNTKEYSINSLOT', 46],
])('remove-node keeps all keys if the source fails over %s', { timeout: TIMEOUT_MS }, async (_, step, seed) => {
  const simulation = adminSimulation({ operation: 'remove a primary', fault: 'manual failover', step });
  const options = { seed, compat: 'redis-7.0', features: ['key-by-key', 'databases'], lua: compileLua } as const;
  const { violation, counts } = await finish(runSeed(simulation, options));
  expect([violation, counts.faults]).toEqual([null, 1]);
});

test.each([
  ['a second command waits', 'rivals', 'rebalance', 'second command', 'COMMAND'],
  ['a replica that never synchronized is not promoted', 'refusals', 'forced failover', undefined, undefined],
  ['no key goes to the former address of a node', 'mistakes', 'remove a primary', 'changed address', undefined],
  [
    'moved keys survive the crash of their target',
    'faults',
    'remove a primary',
    'stalled replica and crash',
    'MIGRATE',
  ],
  ['a full target evicts no key', 'refusals', 'remove a primary', 'full node', undefined],
])('%s', { timeout: TIMEOUT_MS }, async (_, counted, operation, fault, step) => {
  const options = { seed: 2, compat: 'redis-7.0', features: [], lua: compileLua } as const;
  const { violation, counts } = await finish(runSeed(adminSimulation({ operation, fault, step }), options));
  expect([violation, counts[counted]]).toEqual([null, 1]);
});

test('a move that falls back from atomic migration checks its permissions first', { timeout: TIMEOUT_MS }, async () => {
  const features = ['key-by-key', 'outdated-node', 'refused-command'];
  const { violation, counts } = await runSimulation('admin', { seed: 238_664_663, features });
  expect(violation).toBe(null);
  expect(counts.refusals).toBeGreaterThan(0);
});
