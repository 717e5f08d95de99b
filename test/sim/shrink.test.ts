/** Shrinking, on a simulation whose failure has a known cause. */
import { expect, test } from 'vitest';
import { finish } from '../../src/cli/sim/simulations.js';
import { Random } from '../../src/sim/random.js';
import { runSeed } from '../../src/sim/seeded/runner.js';
import { shrink } from '../../src/sim/seeded/shrink.js';

/** Fails if it has the feature `b`, the planned fault on machine 3, and the fifth of the faults that it draws later. */
const simulation = {
  chaosMs: () => 100,
  labels: {},
  features: { a: 0.999, b: 0.999, c: 0.999 },
  *play(run) {
    const random = new Random(run.sim.seed, 1);
    const pauses = Array.from({ length: 12 }, (_, i) => ({ kind: 'pause', atMs: i, machine: `${i}`, forMs: 1 }));
    const hasPause = run.plan('planned', pauses).some(({ machine }) => machine === '3');
    const struck = new Set();
    for (let i = 1; i <= 12; i++) {
      yield run.pass(1);
      run.strike('drawn', random, (own) => struck.add(i) && `strike ${i} draws ${own.below(1e9)}`);
    }
    if (hasPause && struck.has(5) && run.features.includes('b')) run.sim.violate('wanted', 'it fails');
    else if (!hasPause) run.sim.violate('another invariant', 'it fails for another reason');
    return {};
  },
};

test('a failure is reduced to the features and faults that cause it, and they keep their draws', async () => {
  const found = await finish(runSeed(simulation, { seed: 1 }));
  expect([found.features.length, found.faults.length]).toEqual([3, 24]);
  const smallest = await finish(runSeed(simulation, await finish(shrink(simulation, { seed: 1 }, found))));
  expect(smallest.violation.invariant).toBe('wanted');
  expect(smallest.features).toEqual(['b']);
  expect(smallest.faults).toEqual(found.faults.filter(({ id }) => ['planned 4', 'drawn 5'].includes(id)));
});
