/** Defines one test per seed. A failure prints the command that reproduces it. */
import { expect, test } from 'vitest';
import { run } from '../../../src/sim/run.js';
import { usualFor } from '../../../src/sim/setting.js';
import { some } from '../../support/tries.js';

const TIMEOUT_MS = 300_000; // for a heavily loaded machine; a run normally takes one second

/** `npm test` runs one seed in 25; `npm run test:long` runs them all. */
export function testSeeds(from: number, to: number): void {
  const all = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  const seeds = some(all, 25);
  test.each(seeds)(
    'seed %i violates no invariant',
    (seed) => {
      const { violation } = run({ ...usualFor(seed), isTraced: false });
      const found =
        violation === null ? '' : `npm run sim -- --seed ${seed}\n${violation.invariant}: ${violation.message}`;
      expect(found).toBe('');
    },
    TIMEOUT_MS,
  );
}
