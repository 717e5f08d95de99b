/** A seed fully determines a run, with or without tracing. */
import { expect, test } from 'vitest';
import { run } from '../../src/sim/run.js';
import { USUAL } from '../../src/sim/setting.js';
import { seeds } from '../support/tries.js';

const options = { ...USUAL, chaosMs: 6000, hashesContents: true };

test.each(seeds(2))('two runs of seed %i have the same trace and checksum', (seed) => {
  const once = run({ ...options, seed, isTraced: true });
  const again = run({ ...options, seed, isTraced: true });
  expect(again.trace).toEqual(once.trace);
  expect(again.checksum).toBe(once.checksum);
  expect(again.events).toBe(once.events);
});

test('enabling tracing does not change the checksum of a run', () => {
  const quiet = run({ ...options, seed: 4, isTraced: false });
  const traced = run({ ...options, seed: 4, isTraced: true });
  expect(quiet.trace).toEqual([]);
  expect(traced.checksum).toBe(quiet.checksum);
});

test('runs with different seeds have different checksums', () => {
  expect(run({ ...options, seed: 5, isTraced: false }).checksum).not.toBe(
    run({ ...options, seed: 6, isTraced: false }).checksum,
  );
});
