/** Defines one test per seed. A failure prints the command that reproduces it. */
import { expect, test } from 'vitest';
import { runSimulation } from '../../../src/cli/sim/simulations.js';
import type { RunOptions } from '../../../src/sim/seeded/runner.js';
import { some } from '../../support/tries.js';

type Given = Pick<RunOptions, 'chaosMs' | 'compat'>;

const TIMEOUT_MS = 300_000; // for a heavily loaded machine; a run normally takes one second

/** The gate runs one seed in 25; `npm run test:long` runs them all. */
export function testSeeds(from: number, to: number): void {
  const all = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  for (const seed of some(all, 25)) testSeed('cluster', seed);
}

/** Without `features`, the seed draws them. */
export function testSeed(kind: string, seed: number, features?: string[], given: Given = {}): void {
  const { chaosMs, compat } = given;
  const flags = { cluster: '', durability: ' --durability quorum' }[kind] ?? ` --${kind}`;
  const options = `${flags} --seed ${seed}${features ? ` --with ${features.join() || 'none'}` : ''}`;
  const profile = compat ? ` --compat ${compat}` : '';
  test(
    `sim${options}${profile}${chaosMs ? `, with ${chaosMs} ms of faults,` : ''} violates no invariant`,
    async () => {
      const { violation } = await runSimulation(kind, { seed, features, ...given });
      expect(violation && `${violation.invariant}: ${violation.message}`).toBeNull();
    },
    TIMEOUT_MS,
  );
}
