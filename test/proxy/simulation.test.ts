/** A few seeds of `sextet sim --proxy`. */
import { expect, test } from 'vitest';
import { PROFILE_NAMES } from '../../src/base/profiles.js';
import { runSimulation } from '../../src/cli/sim/simulations.js';
import { seeds } from '../support/tries.js';

test.each(seeds(30, 3))('seed %i keeps the invariants of the proxy', async (seed) => {
  const compat = PROFILE_NAMES[seed % PROFILE_NAMES.length];
  const { violation, counts, trace } = await runSimulation('proxy', { seed, compat, chaosMs: 8000, isTraced: true });
  expect(violation).toBeNull();
  expect(trace[1]).toContain(`compat ${compat}`);
  expect(counts.proxied).toBeGreaterThan(0);
});
