/** Regression tests for Redis, Valkey and Garnet bugs in slot ownership. Titles start with the number of the bug. */

import { expect, test } from 'vitest';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import {
  accept,
  agree,
  FEW_SEEDS,
  follow,
  isOk,
  NODE_TIMEOUT,
  PRIMARIES,
  SIX,
  sixNodes,
  threePrimaries,
} from '../stage/fixtures.js';

const ownerAt = (sim: GossipSim, observer: number, slot: number) => sim.cluster(observer).slots.ownerOf(slot);

function startMove(sim: GossipSim, slot: number, from: number, to: number): void {
  accept(sim.admin(to, { name: 'SETSLOT', slot, move: { to: 'importing', nodeId: idOf(from) } }));
  accept(sim.admin(from, { name: 'SETSLOT', slot, move: { to: 'migrating', nodeId: idOf(to) } }));
}

const assign = (sim: GossipSim, at: number, slot: number, to: number) =>
  accept(sim.admin(at, { name: 'SETSLOT', slot, move: { to: 'node', nodeId: idOf(to), keysInSlot: 0 } }));

test.each(FEW_SEEDS)(
  'seed %i: a slot claimed by two primaries in the same epoch ends up with one owner (redis #1799)',
  (seed) => {
    const sim = threePrimaries(seed);
    sim.partition([7001], [7002, 7003]);
    // Each side takes the slot and bumps its config epoch to the same value.
    for (const port of [7001, 7002]) {
      accept(sim.admin(port, { name: 'DELSLOTS', slots: [12_000] }));
      accept(sim.admin(port, { name: 'ADDSLOTS', slots: [12_000] }));
      accept(sim.admin(port, { name: 'BUMPEPOCH' }));
    }
    const epochOf = (port: number) => sim.view(port).myEpoch;
    expect(epochOf(7001)).toBe(epochOf(7002));
    sim.heal();
    expect(sim.runUntil(() => agree(sim, PRIMARIES), 20_000)).toBe(true);
    expect(new Set(PRIMARIES.map(epochOf)).size).toBe(3);
    expect(new Set(PRIMARIES.map((port) => ownerAt(sim, port, 12_000))).size).toBe(1);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: all nodes agree on the new owner if only the target gets SETSLOT NODE (redis #3776, #6339)',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    assign(sim, 7002, 7, 7002); // 7001 never gets its SETSLOT NODE
    expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
    for (const port of SIX) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
  },
);

test.each(FEW_SEEDS)(
  'seed %i: a slot has one owner if the target dies right after SETSLOT NODE (redis #6339)',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    assign(sim, 7002, 7, 7002);
    sim.kill(7002); // before other nodes are sure to know of the change
    expect(sim.runUntil(() => sim.cluster(7005).role === 'primary', 12_000)).toBe(true);
    sim.restart(7002);
    expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
    expect(new Set(SIX.map((port) => ownerAt(sim, port, 7))).size).toBe(1);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: cluster_state is ok on the target of an unfinished migration after the source fails over',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    sim.kill(7001);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 12_000)).toBe(true);
    expect(sim.runUntil(() => isOk(sim, 7002), 2000)).toBe(true);
    expect(ownerAt(sim, 7002, 7)).toBe(idOf(7001)); // only CLUSTER SETSLOT changes this
    const reply = sim.cluster(7002).explainSubject({ kind: 'slot', slot: 7 }, sim.clocks());
    expect(reply instanceof Map && reply.get('reason')).toBe('owner-replaced');
    sim.run(2 * NODE_TIMEOUT);
    expect(isOk(sim, 7002)).toBe(true);
    sim.kill(7004); // the promoted replica: now no node serves slot 7
    expect(sim.runUntil(() => !isOk(sim, 7002), 3 * NODE_TIMEOUT)).toBe(true);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: cluster_state stays ok on the migration target when the source rejoins as a replica',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    sim.kill(7001);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && isOk(sim, 7002), 15_000)).toBe(true);
    const seen: string[] = [];
    sim.onStep = (port, effects) => {
      if (port === 7002) for (const effect of effects) if (effect.kind === 'StateChanged') seen.push(effect.state);
    };
    sim.restart(7001);
    expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
    expect(ownerAt(sim, 7002, 7)).toBe(idOf(7004)); // the old owner released it; the import is still open
    expect(seen).toEqual([]);
  },
);

test('after the source fails over, SETSLOT STABLE on the target gives the slot to the promoted replica', () => {
  const sim = sixNodes(3);
  startMove(sim, 7, 7001, 7002);
  sim.kill(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && isOk(sim, 7002), 15_000)).toBe(true);
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 7, move: { to: 'stable' } }));
  expect(isOk(sim, 7002)).toBe(true);
  expect(sim.runUntil(() => ownerAt(sim, 7002, 7) === idOf(7004), 2 * NODE_TIMEOUT)).toBe(true);
  expect(isOk(sim, 7002)).toBe(true);
});

test.each(FEW_SEEDS)(
  'seed %i: a migrated slot stays with the target when the source fails over (redis #12344)',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    assign(sim, 7002, 7, 7002);
    assign(sim, 7001, 7, 7002);
    sim.kill(7001);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 12_000)).toBe(true);
    sim.restart(7001);
    expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
    for (const port of SIX) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
  },
);

test.each(FEW_SEEDS)(
  'seed %i: a migrated slot stays with the target even if the source then bumps its config epoch',
  (seed) => {
    const sim = sixNodes(seed);
    sim.partition([7002], [7003]);
    startMove(sim, 7, 7001, 7002);
    assign(sim, 7002, 7, 7002);
    assign(sim, 7001, 7, 7002);
    sim.run(500);
    accept(sim.admin(7001, { name: 'BUMPEPOCH' })); // now higher than the target's config epoch
    sim.run(700);
    sim.heal();
    expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
    for (const port of SIX) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
  },
);

test('a node that joins right after a migration sees the new owner (redis #12344)', () => {
  const sim = threePrimaries(5);
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002);
  assign(sim, 7001, 7, 7002);
  sim.addNode(7007);
  sim.meet(7007, 7003);
  sim.run(5000);
  for (const port of [...PRIMARIES, 7007]) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});

test.each([true, false])(
  'a primary that loses its last slot becomes a replica only with replica migration (enabled: %s) (redis #3083)',
  (allowed) => {
    const sim = sixNodes(3);
    for (const port of SIX) sim.configure(port, { allowReplicaMigration: allowed });
    accept(sim.admin(7001, { name: 'DELSLOTS', slots: Array.from({ length: 5460 }, (_, i) => i) }));
    for (const port of SIX) sim.configure(port, { requireFullCoverage: false });
    sim.run(2000);
    startMove(sim, 5460, 7001, 7002);
    assign(sim, 7002, 5460, 7002);
    sim.run(3000);
    // As in Redis 7.0.15, a node follows the new owner only if replica migration is allowed.
    expect(sim.cluster(7001).role).toBe(allowed ? 'replica' : 'primary');
    expect(sim.cluster(7004).shardPrimaryId).toBe(idOf(allowed ? 7002 : 7001));
  },
);

test('CLUSTER FORGET of the migration target leaves the slot with the source (garnet #494)', () => {
  const sim = sixNodes(4);
  startMove(sim, 7, 7001, 7002);
  follow(sim, 7005, 7001);
  sim.run(1500);
  accept(sim.admin(7001, { name: 'FORGET', nodeId: idOf(7002) }));
  expect(ownerAt(sim, 7001, 7)).toBe(idOf(7001));
  expect(sim.cluster(7001).moves.migratingTo(7)).toBeNull();
  expect(sim.cluster(7001).slots.isMine(7)).toBe(true);
});

test('CLUSTER FORGET of the migration source ends the import and unassigns the slot', () => {
  const sim = threePrimaries(4);
  startMove(sim, 7, 7001, 7002);
  accept(sim.admin(7002, { name: 'FORGET', nodeId: idOf(7001) }));
  expect(sim.cluster(7002).moves.importingFrom(7)).toBeNull();
  expect(ownerAt(sim, 7002, 7)).toBeNull(); // the owner is gone and no node claimed it
  expect(isOk(sim, 7002)).toBe(false);
});

/** 7002 has imported slot 7 from 7001, whose higher config epoch it does not know yet. */
function justImported(): GossipSim {
  const sim = threePrimaries(1);
  accept(sim.admin(7002, { name: 'BUMPEPOCH' }));
  sim.run(NODE_TIMEOUT);
  accept(sim.admin(7001, { name: 'BUMPEPOCH' }));
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002);
  return sim;
}

/** 7002 has just imported slot 7, and then receives a claim for it from 7001 with a higher config epoch. */
function lateClaim(): GossipSim {
  const sim = justImported();
  sim.run(0.9 * NODE_TIMEOUT);
  expect(sim.cluster(7002).node(idOf(7001))!.configEpoch).toBeGreaterThan(sim.view(7002).myEpoch);
  return sim;
}

test('a late claim from the source does not take back a slot that was just imported', () => {
  const sim = lateClaim();
  expect(ownerAt(sim, 7002, 7)).toBe(idOf(7002));
  assign(sim, 7001, 7, 7002);
  sim.run(3 * NODE_TIMEOUT);
  for (const port of PRIMARIES) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});

test('a source that has become the replica of its target can replace it at once', () => {
  const sim = threePrimaries(1);
  accept(sim.admin(7001, { name: 'DELSLOTS', slots: [...sim.cluster(7001).slots.slotsOf(idOf(7001))].slice(1) }));
  startMove(sim, 0, 7001, 7002);
  assign(sim, 7002, 0, 7002);
  assign(sim, 7001, 0, 7002);
  expect(sim.runUntil(() => sim.cluster(7002).node(idOf(7001))!.role === 'replica', NODE_TIMEOUT)).toBe(true);
  accept(sim.admin(7001, { name: 'FAILOVER', how: 'takeover' }));
  sim.run(100);
  expect(ownerAt(sim, 7002, 0)).toBe(idOf(7001));
});

test('a migration source with a higher config epoch keeps the slot if it never receives SETSLOT NODE', () => {
  const sim = lateClaim();
  sim.run(3 * NODE_TIMEOUT);
  for (const port of PRIMARIES) expect(ownerAt(sim, port, 7)).toBe(idOf(7001));
});

test.each([
  ['at once', 0],
  ['after it has answered a ping', 0.8 * NODE_TIMEOUT],
])('a late claim does not take back an imported slot if the source was cut off %s', (_, reachableMs) => {
  const sim = justImported();
  sim.run(reachableMs);
  sim.partition([7001, 7003], [7002]);
  sim.run(3 * NODE_TIMEOUT);
  sim.heal();
  sim.run(0.5 * NODE_TIMEOUT);
  expect(sim.cluster(7002).node(idOf(7001))!.configEpoch).toBeGreaterThan(sim.view(7002).myEpoch);
  expect(ownerAt(sim, 7002, 7)).toBe(idOf(7002));
  assign(sim, 7001, 7, 7002);
  sim.run(3 * NODE_TIMEOUT);
  for (const port of PRIMARIES) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});
