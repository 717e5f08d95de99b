/** A few seeds of `sextet sim --proxy`. */
import { expect, test } from 'vitest';
import { PROFILE_NAMES } from '../../src/base/profiles.js';
import { runProxy } from '../../src/sim/proxy/run.js';
import { seeds } from '../support/tries.js';

test.each(seeds(30, 3))('seed %i keeps the invariants of the proxy', (seed) => {
  const compat = PROFILE_NAMES[seed % PROFILE_NAMES.length];
  const { violation, writes, trace } = runProxy({ seed, compat, chaosMs: 8000, isTraced: true });
  expect(violation).toBeNull();
  expect(trace[0]).toContain(`compat ${compat}`);
  expect(writes.acknowledged).toBeGreaterThan(0);
});
