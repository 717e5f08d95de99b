/** Defines one test per seed. A failure prints the command that reproduces it. */
import { expect, test } from 'vitest';
import { runSimulation } from '../../../src/cli/seeds/simulations.js';
import { some } from '../../support/tries.js';

const TIMEOUT_MS = 300_000; // for a heavily loaded machine; a run normally takes one second

/** `npm test` runs one seed in 25; `npm run test:long` runs them all. */
export function testSeeds(from: number, to: number): void {
  const all = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  for (const seed of some(all, 25)) testSeed('cluster', seed);
}

/** Without `features`, the seed draws them. */
export function testSeed(kind: string, seed: number, features?: string[], chaosMs?: number): void {
  const flags = { cluster: '', durability: ' --durability quorum' }[kind] ?? ` --${kind}`;
  const options = `${flags} --seed ${seed}${features ? ` --with ${features.join() || 'none'}` : ''}`;
  test(
    `sim${options}${chaosMs ? `, with ${chaosMs} ms of faults,` : ''} violates no invariant`,
    async () => {
      const { violation } = await runSimulation(kind, { seed, features, chaosMs });
      expect(violation && `${violation.invariant}: ${violation.message}`).toBeNull();
    },
    TIMEOUT_MS,
  );
}
