import { expect, test } from 'vitest';
import { countSuccessors } from '../../src/sim/cluster/successors.js';
import { Stage } from '../../src/sim/scenarios/stage.js';

test.each([
  ['nothing', [], undefined],
  ['a sibling that follows it', ['7007'], ['7004']],
  ['a sibling that has missed the failover', ['7007'], undefined],
  ['its former primary', ['7001'], undefined],
  ['its former primary and a sibling', ['7001', '7007'], undefined],
])('a promoted replica has two possible successors when it is cut off from %s', (_, here, there) => {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 2, conf: [] });
  stage.pass(1500);
  stage.partition(here, 10_000, there);
  stage.pass(50);
  stage.at('7004', 'CLUSTER', 'FAILOVER', 'FORCE');
  stage.waitForPrimary('7004', 1000);
  stage.pass(200);
  expect(countSuccessors(stage.sim, stage.sim.machine('7004'))).toBe(2);
});
