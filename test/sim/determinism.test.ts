/** A seed fully determines a run, with or without tracing. */
import { expect, test } from 'vitest';
import { runSimulation, SIMULATIONS } from '../../src/cli/sim/simulations.js';
import { FEATURES } from '../../src/cli/sim/sim.js';
import { USUAL } from '../../src/sim/setting.js';
import { seeds } from '../support/tries.js';

const run = (options) =>
  runSimulation('cluster', { ...USUAL, chaosMs: 6000, hashesContents: true, features: [], ...options });

test.each(seeds(2))('two runs of seed %i have the same trace and checksum', async (seed) => {
  const once = await run({ seed, isTraced: true });
  const again = await run({ seed, isTraced: true });
  expect(again.trace).toEqual(once.trace);
  expect(again.checksum).toBe(once.checksum);
  expect(again.events).toBe(once.events);
});

test('`sextet sim --with` offers every feature', () => {
  expect(FEATURES).toEqual(Object.keys(SIMULATIONS.cluster.features));
});

test('enabling tracing does not change the checksum of a run with all features', async () => {
  const options = { seed: 4, primaries: 2, chaosMs: 2000, features: Object.keys(SIMULATIONS.cluster.features) };
  const quiet = await run(options);
  const traced = await run({ ...options, isTraced: true });
  expect(quiet.violation).toBeNull();
  expect(quiet.trace).toEqual([]);
  expect(traced.checksum).toBe(quiet.checksum);
});

test('runs with different seeds have different checksums', async () => {
  expect((await run({ seed: 5 })).checksum).not.toBe((await run({ seed: 6 })).checksum);
});
