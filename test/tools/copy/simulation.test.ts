/** A few seeds of `sextet sim --copy`. The parts `copy-sim` and `mutations-copy` run more. */
import { expect, test } from 'vitest';
import { runCopy, scriptFor } from '../../../src/tools/copy/simulation/run.js';

const run = (seed: number) => runCopy({ seed, chaosMs: 3000, isTraced: false });

test.each([1, 2, 3, 4].map((seed) => [seed, scriptFor(seed)] as const))(
  'seed %i (%s) keeps the guarantees',
  async (seed) => expect((await run(seed)).violation).toBe(null),
);

test('a seed gives the same run every time', async () => {
  expect((await run(2)).checksum).toBe((await run(2)).checksum);
});
