/**
 * Regression tests for Redis and Valkey bugs with delayed packets and replication cycles. Each title starts with the
 * number of the bug.
 */

import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import type { Packet, Sender } from '../../../src/gossip/bus/packet-codec.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { bitmapOf } from '../../../src/slots/slot-set.js';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import { deliver, heartbeatOf } from '../stage/packets.js';
import {
  accept,
  agree,
  FEW_SEEDS,
  NODE_TIMEOUT,
  SIX,
  sixNodes,
  slotsFrom,
  traceOf,
  twoReplicas,
} from '../stage/fixtures.js';

/** A heartbeat that 7001 sent before it was replaced. */
function oldHeartbeat(type: 'PING' | 'PONG', changes: Partial<Sender> = {}): Packet {
  return heartbeatOf(7001, type, { currentEpoch: 6, configEpoch: 1, slots: bitmapOf(slotsFrom(0, 5460)), ...changes });
}

test.each(FEW_SEEDS)(
  'seed %i: delayed heartbeats from before a failover do not undo the failover (valkey #2811)',
  (seed) => {
    const sim = sixNodes(seed);
    accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
    sim.run(4000);
    expect(agree(sim, SIX)).toBe(true);
    sim.trace.length = 0;
    for (const at of SIX.filter((port) => port !== 7001)) {
      for (const type of ['PING', 'PONG'] as const) deliver(sim, at, oldHeartbeat(type));
      expect(sim.cluster(at).node(idOf(7001))?.role).toBe('replica');
      expect(sim.cluster(at).slots.ownerOf(0)).toBe(idOf(7004));
    }
    sim.run(3000);
    expect(agree(sim, SIX)).toBe(true);
    expect(traceOf(sim)).not.toMatch(/Becoming a replica|sub-replica|ROLE/);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: a promoted replica keeps its slots when a heartbeat from before its promotion arrives late',
  (seed) => {
    const sim = sixNodes(seed);
    accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
    const hasWon = () => sim.cluster(7002).node(idOf(7004))?.role === 'primary';
    expect(sim.runUntil(hasWon, 4000)).toBe(true);
    const claim = { configEpoch: 1, slots: bitmapOf(slotsFrom(0, 5460)) };
    const asking = { ...claim, currentEpoch: 7, flags: FLAG.replica, primaryId: idOf(7001) };
    for (const type of ['PING', 'PONG'] as const) deliver(sim, 7002, heartbeatOf(7004, type, asking));
    expect(hasWon()).toBe(true);
    expect(sim.cluster(7002).slots.ownerOf(0)).toBe(idOf(7004));
    sim.run(NODE_TIMEOUT); // after this, the packet no longer counts as stale
    deliver(sim, 7002, heartbeatOf(7004, 'PONG', asking));
    expect(hasWon()).toBe(false);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: no node ends up replicating a replica when links break during failovers (valkey #3084)',
  (seed) => {
    const sim = twoReplicas(seed);
    sim.linkBreakRate = 0.1;
    for (const port of [7004, 7005, 7001]) {
      sim.admin(port, { name: 'FAILOVER', how: 'forced' });
      sim.run(6000);
    }
    sim.linkBreakRate = 0;
    expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
    expectForest(sim);
  },
);

describe.each(['redis-8', 'valkey-9'] as const)('%s: a replica claims the epoch and slots of its primary', (name) => {
  const tie = { currentEpoch: 7, configEpoch: 7, slots: bitmapOf(slotsFrom(0, 5460)) };

  function afterFailover(): GossipSim {
    const sim = sixNodes(1, { profile: PROFILES[name] });
    accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
    sim.run(4000);
    expect(sim.cluster(7004).view.me).toMatchObject({ role: 'primary', configEpoch: 7 });
    return sim;
  }

  test.each(['PING', 'PONG'] as const)('the primary keeps the slots if the %s predates the demotion', (type) => {
    const sim = afterFailover();
    deliver(sim, 7004, heartbeatOf(7001, type, tie));
    expect(sim.cluster(7004).slots.ownerOf(0)).toBe(idOf(7004));
    sim.run(3000);
    expect(agree(sim, SIX)).toBe(true);
    expectForest(sim);
  });

  test('the primary yields if the replica was elected after its demotion', () => {
    const sim = afterFailover();
    accept(sim.admin(7002, { name: 'BUMPEPOCH' }));
    sim.run(3000);
    accept(sim.admin(7004, { name: 'BUMPEPOCH' }));
    deliver(sim, 7004, heartbeatOf(7001, 'PONG', { ...tie, currentEpoch: 9, configEpoch: 9 }));
    expect(sim.cluster(7004).view.me.primaryId).toBe(idOf(7001));
  });
});

function expectForest(sim: GossipSim): void {
  for (const port of SIX) {
    const { nodes } = sim.view(port);
    for (const { primaryId } of nodes) {
      if (primaryId !== null) expect(nodes.find(({ id }) => id === primaryId)?.role).toBe('primary');
    }
  }
}

test.each(FEW_SEEDS)(
  'seed %i: two TAKEOVERs in separate partitions leave no replication cycle (redis #11263)',
  (seed) => {
    const sim = twoReplicas(seed);
    const half = [7004, 7002];
    sim.partition(
      half,
      SIX.filter((port) => !half.includes(port)),
    );
    accept(sim.admin(7004, { name: 'FAILOVER', how: 'takeover' }));
    accept(sim.admin(7005, { name: 'FAILOVER', how: 'takeover' }));
    sim.run(500);
    sim.heal();
    expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
    expectForest(sim);
  },
);

test('the cluster converges after a primary announces that it replicates its own replica (valkey #609)', () => {
  const sim = sixNodes(5);
  // 7004 replicates 7001, which claims to replicate 7004.
  deliver(sim, 7004, oldHeartbeat('PING', { primaryId: idOf(7004), flags: FLAG.replica, slots: bitmapOf([]) }));
  sim.run(100);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
  expectForest(sim);
});
