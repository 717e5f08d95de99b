/** Tests a manual failover during which the primary restarts. The restart ends the primary's write pause. */
import { expect, test } from 'vitest';
import { accept, sixNodes } from '../stage/fixtures.js';

const NEW_STREAM = {
  history: 'unknown',
  keysOffered: 3,
  keysHeld: 2,
  offsetOffered: 0,
  offsetHeld: 9,
  emptiedEpoch: 0,
} as const;

test.each([
  ['agreed', false],
  ['forced', true],
] as const)(
  'only a forced manual failover continues after the primary restarts and offers a full sync (%s, continues: %s)',
  (how, goesOn) => {
    const sim = sixNodes(1);
    const { view } = sim.cluster(7004);
    sim.partition([7004], [7002, 7003]); // keeps the election open
    accept(sim.admin(7004, { name: 'FAILOVER', how }));
    expect(sim.runUntil(() => view.manualFailover?.agreed === true, 1000)).toBe(true);
    sim.inject(7004, { kind: 'ResyncOffered', offer: NEW_STREAM });
    expect(view.manualFailover !== null).toBe(goesOn);
  },
);
