/** Checks an upper limit on the duration of each failover phase, in virtual time. */

import { expect, test } from 'vitest';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import { healthOf, isOk, NODE_TIMEOUT, SEEDS, SIX, sixNodes } from '../stage/fixtures.js';

const TICK = 100;
/** The maximum time that the simulated network needs to deliver a packet. */
const MAX_DELIVERY_MS = 50;
const LIVING = SIX.filter((port) => port !== 7002);

interface Times {
  suspectedAt: number; // when the second surviving primary flags PFAIL
  failedAt: number; // when the first node marks FAIL
  scheduledAt: number;
  delayMs: number;
  askedAt: number;
  okAt: number; // when the last node serves again
}

/** Kills node 7002 and returns the time of each failover phase, measured from the kill. */
function lose7002(seed: number): Times {
  const sim = sixNodes(seed);
  for (const port of [7001, 7002, 7003]) sim.writeKey(port, 'k');
  sim.run(3000 + seed * 137);
  const begun = sim.now;
  const suspicions = new Map<number, number>();
  const times: Times = { suspectedAt: 0, failedAt: 0, scheduledAt: 0, delayMs: 0, askedAt: 0, okAt: 0 };
  sim.onStep = (port, effects) => {
    const now = sim.now - begun;
    if (port < 7004 && healthOf(sim, port, 7002) !== 'ok' && !suspicions.has(port)) suspicions.set(port, now);
    for (const effect of effects) {
      if (effect.kind !== 'Log') continue;
      const delay = /^Start of election delayed for (\d+) /.exec(effect.text);
      if (delay !== null) Object.assign(times, { scheduledAt: now, delayMs: Number(delay[1]) });
      if (effect.text.includes(' to FAIL (')) times.failedAt ||= now;
      if (effect.text.startsWith('Starting a failover')) times.askedAt = now;
    }
  };
  sim.kill(7002);
  while (!isServed(sim) && sim.now < begun + 20_000) sim.run(1);
  times.suspectedAt = Math.max(...suspicions.values());
  times.okAt = sim.now - begun;
  return times;
}

function isServed(sim: GossipSim): boolean {
  return LIVING.every((port) => isOk(sim, port) && sim.cluster(port).slots.ownerOf(8000) === idOf(7005));
}

test.each(SEEDS)('seed %i: no phase of a failover waits for a periodic heartbeat', (seed) => {
  const { suspectedAt, failedAt, scheduledAt, delayMs, askedAt, okAt } = lose7002(seed);
  expect(suspectedAt, 'a refused connection starts the ping timer').toBeLessThanOrEqual(
    NODE_TIMEOUT + 2 * TICK + MAX_DELIVERY_MS,
  );
  expect(failedAt - suspectedAt, 'PFAIL is sent immediately').toBeLessThanOrEqual(MAX_DELIVERY_MS);
  expect(scheduledAt - failedAt, 'FAIL schedules the election').toBeLessThanOrEqual(MAX_DELIVERY_MS);
  expect(askedAt - scheduledAt - delayMs, 'the election starts on the next tick').toBeLessThanOrEqual(TICK);
  expect(okAt - askedAt, 'votes, promotion and broadcast').toBeLessThanOrEqual(3 * MAX_DELIVERY_MS);
});

test.each(SEEDS)('seed %i: a manual failover completes within one tick interval', (seed) => {
  const sim = sixNodes(seed);
  sim.run(3000);
  sim.writeKey(7001, 'k'); // not yet replicated when the failover starts
  const begun = sim.now;
  sim.admin(7004, { name: 'FAILOVER', how: 'agreed' });
  while (sim.cluster(7004).role !== 'primary' && sim.now < begun + 5000) sim.run(1);
  expect(sim.now - begun).toBeLessThanOrEqual(4 * MAX_DELIVERY_MS - TICK);
});
