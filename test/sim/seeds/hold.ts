/** A test for each seed: no rule is broken, and if one is, the failure is the command that tells its story. */
import { expect, test } from 'vitest';
import { run } from '../../../src/sim/run.js';
import { usualFor } from '../../../src/sim/setting.js';
import { some } from '../../support/tries.js';

const TIMEOUT_MS = 300_000; // of a very busy machine; a run takes a second

/** `npm test` runs one seed in 25; `npm run test:long` runs them all. */
export function holdForSeeds(from: number, to: number): void {
  const all = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  const seeds = some(all, 25);
  test.each(seeds)(
    'seed %i',
    (seed) => {
      const { violation } = run({ ...usualFor(seed), isTold: false });
      const found = violation === null ? '' : `npm run sim -- --seed ${seed}\n${violation.rule}: ${violation.what}`;
      expect(found).toBe('');
    },
    TIMEOUT_MS,
  );
}
