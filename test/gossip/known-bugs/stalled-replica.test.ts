/**
 * A replica that wakes up from a pause runs its timers before it reads the packets that have arrived meanwhile. It must
 * not change its primary for a reason that no longer holds.
 */

import { describe, expect, test } from 'vitest';
import { FEW_SEEDS, follow, healthOf, SIX, sixNodes } from '../stage/fixtures.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import { idOf } from '../stage/lone-node.js';

const PAUSE_MS = 6000;
/** The pause counts as a stall only with the shorter node timeout. */
const CASES = FEW_SEEDS.flatMap((seed) => [2000, 15_000].map((nodeTimeoutMs) => ({ seed, nodeTimeoutMs })));

const primaryOf = (sim: GossipSim, port: number, observer = port) => sim.cluster(observer).node(idOf(port))?.primaryId;

function pause(sim: GossipSim, port: number, ms: number, meanwhile = () => {}): void {
  sim.stop(port);
  meanwhile();
  sim.run(ms);
  sim.resume(port, () => sim.inject(port, { kind: 'Tick' }));
}

/** Adds nodes to the six. The last one replicates the one before it, or else 7001. */
function clusterWith(ports: number[], { seed, nodeTimeoutMs }: (typeof CASES)[number]): GossipSim {
  const sim = sixNodes(seed);
  for (const port of ports) {
    sim.addNode(port);
    sim.meet(port, 7001);
  }
  sim.run(3000);
  follow(sim, ports.at(-1)!, ports.at(-2) ?? 7001);
  sim.run(3000);
  for (const port of [...SIX, ...ports]) sim.configure(port, { nodeTimeoutMs });
  return sim;
}

/** 7001 has the replicas 7004 and 7007. 7004 has just seen that 7002 has no working replica. */
function withOrphan(testCase: (typeof CASES)[number]): GossipSim {
  const sim = clusterWith([7007], testCase);
  sim.kill(7005);
  expect(sim.runUntil(() => healthOf(sim, 7004, 7005) === 'failed', 4 * testCase.nodeTimeoutMs)).toBe(true);
  sim.run(200);
  return sim;
}

describe.each(CASES)('seed $seed, node timeout $nodeTimeoutMs', (testCase) => {
  test.each([0, 4500, 4700])('it does not migrate to an orphan of %i ms whose replica has returned', (orphanedMs) => {
    const sim = withOrphan(testCase);
    sim.run(orphanedMs);
    pause(sim, 7004, PAUSE_MS, () => sim.restart(7005));
    sim.run(10_000);
    expect([7004, 7007].map((port) => primaryOf(sim, port))).toEqual([idOf(7001), idOf(7001)]);
  });

  test('it migrates although it pauses before every tick', () => {
    const sim = withOrphan(testCase);
    sim.configure(7007, { allowReplicaMigration: false });
    for (let i = 0; i < 20; i++) pause(sim, 7004, 400);
    expect(primaryOf(sim, 7004)).toBe(idOf(7002));
  });

  test('its pauses do not restart the delay', () => {
    const sim = withOrphan(testCase);
    sim.configure(7007, { allowReplicaMigration: false });
    const primaries = [1, 2, 3].map(() => {
      pause(sim, 7004, 1200);
      sim.run(2000);
      return primaryOf(sim, 7004);
    });
    expect(primaries).toEqual([7001, 7001, 7002].map(idOf));
  });

  test('it follows its demoted primary to the shard that this node is in now', () => {
    const sim = clusterWith([7007, 7008], testCase);
    follow(sim, 7007, 7001);
    expect(sim.runUntil(() => primaryOf(sim, 7007, 7008) === idOf(7001), 2 * testCase.nodeTimeoutMs)).toBe(true);
    sim.run(200);
    pause(sim, 7008, PAUSE_MS, () => {
      follow(sim, 7007, 7002);
      sim.inject(7007, { kind: 'AnnounceOffset' }); // its next heartbeat could be half a node timeout away
    });
    sim.run(3000);
    expect(primaryOf(sim, 7008)).toBe(idOf(7002));
  });
});
