/** Regression tests for Redis and Valkey bugs in epochs and votes. Each title starts with the number of the bug. */

import { expect, test } from 'vitest';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import { accept, agree, follow, healthOf, NODE_TIMEOUT, FEW_SEEDS, SIX, sixNodes, traceOf } from '../stage/fixtures.js';

test.each(FEW_SEEDS)('seed %i: all nodes agree on all config epochs after CLUSTER FAILOVER (redis #4335)', (seed) => {
  const sim = sixNodes(seed);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 3000)).toBe(true);
  sim.run(4000);
  expect(agree(sim, SIX)).toBe(true);
  const epochs = SIX.map((port) =>
    sim
      .view(port)
      .nodes.map(({ id, configEpoch }) => `${id} ${configEpoch}`)
      .sort(),
  );
  for (const seen of epochs) expect(seen).toEqual(epochs[0]);
});

test.each(FEW_SEEDS)(
  'seed %i: two primaries that fail at once are both replaced quickly (redis #5857, valkey #1018)',
  (seed) => {
    const sim = fivePrimaries(seed);
    sim.kill(7001);
    sim.kill(7002);
    const both = () => sim.cluster(7004).role === 'primary' && sim.cluster(7005).role === 'primary';
    expect(sim.runUntil(both, NODE_TIMEOUT * 1.5 + 4000)).toBe(true);
    const epochs = [...traceOf(sim).matchAll(/Starting a failover: asking for votes in epoch (\d+)/g)].map(
      ([, epoch]) => epoch,
    );
    expect(new Set(epochs).size).toBe(epochs.length);
  },
);

/** The replica missed its primary's latest config epoch, so voters refuse its outdated claim. */
function withStaleReplica(seed: number): GossipSim {
  const sim = sixNodes(seed);
  sim.writeKey(7001, 'a');
  sim.run(1500);
  sim.partition(
    [7004],
    SIX.filter((port) => port !== 7004),
  );
  for (let i = 0; i < 3; i++) {
    accept(sim.admin(7002, { name: 'BUMPEPOCH' }));
    accept(sim.admin(7001, { name: 'BUMPEPOCH' }));
    sim.run(300);
  }
  sim.kill(7001);
  sim.run(200);
  sim.heal();
  return sim;
}

test.each(FEW_SEEDS)(
  'seed %i: a replica with an outdated config epoch still wins its election (redis #9548)',
  (seed) => {
    const sim = withStaleReplica(seed);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', NODE_TIMEOUT * 2 + 4000)).toBe(true);
    expect(sim.runUntil(() => agree(sim, SIX.slice(1)), 8000) || healthOf(sim, 7002, 7001) === 'failed').toBe(true);
  },
);

test('votes from one failover do not count towards the next failover (redis #8753)', () => {
  const sim = sixNodes(1);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(sim.cluster(7004).role).toBe('primary');
  accept(sim.admin(7001, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(sim.cluster(7001).role).toBe('primary');
  // 7004 tries again with no reachable voter. Its votes from the first failover would be enough.
  sim.run(NODE_TIMEOUT * 2);
  sim.partition([7004], [7002, 7003]);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'forced' }));
  sim.run(2000);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(sim.cluster(7004).explain(sim.clocks()).join()).toMatch(/has [01] of the 2 votes/);
});

function fivePrimaries(seed: number): GossipSim {
  const sim = sixNodes(seed);
  for (const port of [7008, 7009]) sim.addNode(port);
  sim.meet(7008, 7003);
  sim.meet(7009, 7003);
  sim.run(3000);
  for (const [slot, port] of [
    [10_923, 7008],
    [10_924, 7009],
  ] as const) {
    for (const at of [port, 7003]) {
      accept(sim.admin(at, { name: 'SETSLOT', slot, move: { to: 'node', nodeId: idOf(port), keysInSlot: 0 } }));
    }
    accept(sim.admin(port, { name: 'BUMPEPOCH' }));
  }
  follow(sim, 7006, 7003);
  expect(sim.runUntil(() => agree(sim, [...SIX, 7008, 7009]), 10_000)).toBe(true);
  sim.trace.length = 0;
  return sim;
}
