/** A seed fully determines a run, with or without tracing. */
import { expect, test } from 'vitest';
import { run } from '../../src/sim/run.js';
import { USUAL } from '../../src/sim/setting.js';
import { seeds } from '../support/tries.js';

const options = { ...USUAL, chaosMs: 6000, isThorough: true };

test.each(seeds(2))('two runs of seed %i have the same trace and checksum', (seed) => {
  const once = run({ ...options, seed, isTold: true });
  const again = run({ ...options, seed, isTold: true });
  expect(again.story).toEqual(once.story);
  expect(again.checksum).toBe(once.checksum);
  expect(again.events).toBe(once.events);
});

test('tracing does not change the checksum', () => {
  const quiet = run({ ...options, seed: 4, isTold: false });
  const traced = run({ ...options, seed: 4, isTold: true });
  expect(quiet.story).toEqual([]);
  expect(traced.checksum).toBe(quiet.checksum);
});

test('different seeds have different checksums', () => {
  expect(run({ ...options, seed: 5, isTold: false }).checksum).not.toBe(
    run({ ...options, seed: 6, isTold: false }).checksum,
  );
});
