/** A few seeds of `sextet sim --copy`. `npm run hunt` and the part `mutations-sim` run more. */
import { expect, test } from 'vitest';
import { runSimulation } from '../../src/cli/sim/simulations.js';
import { COPY_SIMULATION, scriptFor } from '../../src/copy/simulation/run.js';
import { World } from '../../src/copy/simulation/world.js';

const run = (seed: number) => runSimulation('copy', { seed, chaosMs: 3000 });

test.each([1, 2, 3, 4].map((seed) => [seed, scriptFor(seed)] as const))(
  'seed %i (%s) keeps the guarantees',
  async (seed) => expect((await run(seed)).violation).toBe(null),
);

test('a single copy keeps the guarantees with all features at once', async () => {
  const features = Object.keys(COPY_SIMULATION.features);
  expect((await runSimulation('copy', { seed: 3, features })).violation).toBe(null);
});

test('a seed gives the same run every time', async () => {
  expect((await run(2)).checksum).toBe((await run(2)).checksum);
});

test('an expiry time may differ by the clock error only after its slot has migrated in the target', () => {
  const sides = { source: 'single', target: 'single', sourceLines: [], targetLines: [] };
  const world = new World(1, { ...sides, sourceRules: '', targetRules: '' }, false);
  const expireAt = (side, ms: number) => side.run(['SET', 'a', '1', 'PXAT', String(2e12 + ms)]);
  world.source.onAll('FLUSHALL');
  expireAt(world.source, 0);
  expireAt(world.target, 32);
  expect(world.describeDifference()).not.toBeNull();
  world.migratedSlots.add(15_495);
  expect(world.describeDifference()).toBeNull();
  world.target.run(['SET', 'extra', '1']);
  expect(world.describeDifference(true)).toBeNull();
  expect(world.sim.allowances.counts).toEqual({ 'shifted-expiry': 1, 'kept-keys': 1 });
  world.target.run(['DEL', 'extra']);
  expireAt(world.target, 1000);
  expect(world.describeDifference()).not.toBeNull();
});

test('a standalone server has the modules that its configuration loads', () => {
  const sides = { source: 'single', target: 'single', sourceLines: [], targetLines: [] };
  const world = new World(1, { ...sides, sourceRules: '', targetRules: '', hasBloom: true }, false);
  expect(world.target.run(['BF.ADD', 'filter', 'a'])).toBe(1);
});
