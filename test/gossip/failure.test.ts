/** Failure detection: PFAIL, FAIL and recovery. */

import { expect, test } from 'vitest';
import { silenceOf } from '../../src/gossip/members/failure.js';
import { NEVER } from '../../src/gossip/node-table.js';
import { idOf } from './stage/lone-node.js';
import { agree, healthOf, isOk, NODE_TIMEOUT, PRIMARIES, SEEDS, traceOf, threePrimaries } from './stage/fixtures.js';

test.each([
  // ping sent at, last packet at, silence at time 10,000
  [NEVER, NEVER, 0], // no ping is pending
  [NEVER, 1000, 0],
  [9000, NEVER, 1000], // no packet has ever arrived
  [4000, 2000, 6000], // counted from the ping
  [4000, 9500, 500], // counted from a later packet
])('silenceOf() with a ping sent at %s and the last packet at %s is %i ms', (pingSentAt, heardAt, silence) => {
  expect(silenceOf({ pingSentAt, heardAt }, 10_000)).toBe(silence);
});

test('trace 2: an unreachable node is marked FAIL, and the flag is cleared when it recovers', async () => {
  const sim = threePrimaries(7);
  sim.kill(7003);
  sim.run(5000);
  sim.explain('why is the cluster down?', 7001, 7002);
  sim.restart(7003);
  sim.run(8000);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/02-a-node-fails.txt');
});

test.each(SEEDS)(
  'seed %i: a killed node is flagged PFAIL, then FAIL by a quorum, and the flag is cleared after a restart',
  (seed) => {
    const sim = threePrimaries(seed);
    const others = [7001, 7002];
    const seen = new Set<string>();
    sim.onStep = (port) => others.includes(port) && seen.add(healthOf(sim, port, 7003));
    sim.kill(7003);
    expect(sim.runUntil(() => others.every((port) => healthOf(sim, port, 7003) === 'failed'), 4000)).toBe(true);
    expect([...seen]).toEqual(['ok', 'suspected', 'failed']);
    expect(traceOf(sim)).toContain('Node ‹7003› goes from PFAIL to FAIL (quorum reached).');
    expect(others.some((port) => isOk(sim, port))).toBe(false);

    sim.restart(7003);
    expect(sim.runUntil(() => agree(sim, PRIMARIES), 10_000)).toBe(true);
    const cleared = 'Node ‹7003› is no longer FAIL: it answers again, and no replica has taken its slots.';
    expect(traceOf(sim)).toContain(cleared);
  },
);

test.each(SEEDS)('seed %i: a disconnected node is marked FAIL within 1.5 node timeouts + 1.5 s', (seed) => {
  const sim = threePrimaries(seed);
  sim.plug(7003, false);
  const failed = () => [7001, 7002].every((port) => healthOf(sim, port, 7003) === 'failed');
  expect(sim.runUntil(failed, NODE_TIMEOUT * 1.5 + 1500)).toBe(true);
  sim.plug(7003, true);
  expect(sim.runUntil(() => agree(sim, PRIMARIES), 10_000)).toBe(true);
});

test.each(SEEDS)('seed %i: an outage shorter than the node timeout does not cause FAIL', (seed) => {
  const sim = threePrimaries(seed);
  sim.plug(7003, false);
  sim.run(NODE_TIMEOUT * 0.9);
  sim.plug(7003, true);
  sim.run(4000);
  expect(traceOf(sim)).not.toContain(' to FAIL (');
  expect(agree(sim, PRIMARIES)).toBe(true);
});

test('a PFAIL report from only one of three primaries does not cause FAIL', () => {
  const sim = threePrimaries(2);
  sim.partition([7001], [7003]); // 7002 reaches both
  sim.run(10_000);
  expect(healthOf(sim, 7001, 7003)).toBe('suspected');
  expect(sim.cluster(7001).failureReportCount(idOf(7003), sim.clocks())).toBe(0);
  expect(healthOf(sim, 7002, 7003)).toBe('ok');
  expect(sim.cluster(7002).failureReportCount(idOf(7003), sim.clocks())).toBe(1);
});

test('links that break repeatedly do not cause FAIL', () => {
  const sim = threePrimaries(3, { linkBreakRate: 0 });
  sim.linkBreakRate = 0.03;
  sim.run(60_000);
  expect(traceOf(sim)).not.toContain(' to FAIL (');
});
