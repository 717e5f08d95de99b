/** Known bugs about who owns a slot, each replayed: the number is that of the list of reports. */

import { expect, test } from 'vitest';
import { idOf } from '../stage/lone-node.js';
import type { World } from '../stage/mini-world.js';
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
} from '../stage/scenes.js';

const ownerAt = (sim: World, observer: number, slot: number) => sim.cluster(observer).slots.ownerOf(slot);

function startMove(sim: World, slot: number, from: number, to: number): void {
  accept(sim.order(to, { name: 'SETSLOT', slot, move: { to: 'importing', nodeId: idOf(from) } }));
  accept(sim.order(from, { name: 'SETSLOT', slot, move: { to: 'migrating', nodeId: idOf(to) } }));
}

const assign = (sim: World, at: number, slot: number, to: number) =>
  accept(sim.order(at, { name: 'SETSLOT', slot, move: { to: 'node', nodeId: idOf(to), keysInSlot: 0 } }));

test.each(FEW_SEEDS)(
  '1, seed %i: two primaries that claim one slot in one epoch do not keep it both (redis #1799)',
  (seed) => {
    const sim = threePrimaries(seed);
    sim.divide([7001], [7002, 7003]);
    // Each side bumps its epoch alone and takes the slot: the same epoch, twice.
    for (const port of [7001, 7002]) {
      accept(sim.order(port, { name: 'DELSLOTS', slots: [12_000] }));
      accept(sim.order(port, { name: 'ADDSLOTS', slots: [12_000] }));
      accept(sim.order(port, { name: 'BUMPEPOCH' }));
    }
    const epochOf = (port: number) => sim.view(port).myEpoch;
    expect(epochOf(7001)).toBe(epochOf(7002));
    sim.heal();
    expect(sim.runUntil(() => agree(sim, PRIMARIES), 20_000)).toBe(true);
    expect(new Set(PRIMARIES.map(epochOf)).size).toBe(3);
    expect(new Set(PRIMARIES.map((port) => ownerAt(sim, port, 12_000))).size).toBe(1);
  },
);

test.each(FEW_SEEDS)('2, seed %i: a move that was closed at one end only converges (redis #3776, #6339)', (seed) => {
  const sim = sixNodes(seed);
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002); // the operator's tool died here: 7001 never heard its SETSLOT NODE
  expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
  for (const port of SIX) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});

test.each(FEW_SEEDS)('2, seed %i: a primary that dies amid SETSLOT leaves one owner behind (redis #6339)', (seed) => {
  const sim = sixNodes(seed);
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002);
  sim.kill(7002); // at once: only its own disk knows for sure
  expect(sim.runUntil(() => sim.cluster(7005).role === 'primary', 12_000)).toBe(true);
  sim.restart(7002);
  expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
  expect(new Set(SIX.map((port) => ownerAt(sim, port, 7))).size).toBe(1);
});

test.each(FEW_SEEDS)(
  '2, seed %i: the target of a half-moved slot serves while the replaced source stays dead',
  (seed) => {
    const sim = sixNodes(seed);
    startMove(sim, 7, 7001, 7002);
    sim.kill(7001);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 12_000)).toBe(true);
    expect(sim.runUntil(() => isOk(sim, 7002), 2000)).toBe(true);
    expect(ownerAt(sim, 7002, 7)).toBe(idOf(7001)); // only an operator decides
    const told = sim.cluster(7002).explainSubject({ kind: 'slot', slot: 7 }, sim.clocks());
    expect(told instanceof Map && told.get('reason')).toBe('owner-replaced');
    sim.run(2 * NODE_TIMEOUT);
    expect(isOk(sim, 7002)).toBe(true);
    sim.kill(7004); // the heir: now nobody serves slot 7, nor the others of its shard
    expect(sim.runUntil(() => !isOk(sim, 7002), 3 * NODE_TIMEOUT)).toBe(true);
  },
);

test.each(FEW_SEEDS)('2, seed %i: nor does it stop when the source comes back, as a replica', (seed) => {
  const sim = sixNodes(seed);
  startMove(sim, 7, 7001, 7002);
  sim.kill(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && isOk(sim, 7002), 15_000)).toBe(true);
  const said: string[] = [];
  sim.onStep = (port, effects) => {
    if (port === 7002) for (const effect of effects) if (effect.kind === 'StateChanged') said.push(effect.state);
  };
  sim.restart(7001);
  expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
  expect(ownerAt(sim, 7002, 7)).toBe(idOf(7004)); // the old owner gave it up, and the import is still open
  expect(said).toEqual([]);
});

test('2: once the import is given up, the slot is with the heir', () => {
  const sim = sixNodes(3);
  startMove(sim, 7, 7001, 7002);
  sim.kill(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary' && isOk(sim, 7002), 15_000)).toBe(true);
  accept(sim.order(7002, { name: 'SETSLOT', slot: 7, move: { to: 'stable' } }));
  expect(isOk(sim, 7002)).toBe(true);
  expect(sim.runUntil(() => ownerAt(sim, 7002, 7) === idOf(7004), 2 * NODE_TIMEOUT)).toBe(true);
  expect(isOk(sim, 7002)).toBe(true);
});

test.each(FEW_SEEDS)(
  '3, seed %i: a slot that was moved does not go back with a failover of its old owner (redis #12344)',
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

test.each(FEW_SEEDS)('3, seed %i: nor by a third node that hears later words of the old owner first', (seed) => {
  const sim = sixNodes(seed);
  sim.divide([7002], [7003]);
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002);
  assign(sim, 7001, 7, 7002);
  sim.run(500);
  accept(sim.order(7001, { name: 'BUMPEPOCH' })); // its epoch is above that of the move now
  sim.run(700);
  sim.heal();
  expect(sim.runUntil(() => agree(sim, SIX), 20_000)).toBe(true);
  for (const port of SIX) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});

test('3: nor when a node joins that knows the old owner only (redis #12344)', () => {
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
  '4: a primary that gives its last slot away, migration allowed: %s (redis #3083)',
  (allowed) => {
    const sim = sixNodes(3);
    for (const port of SIX) sim.configure(port, { allowReplicaMigration: allowed });
    accept(sim.order(7001, { name: 'DELSLOTS', slots: Array.from({ length: 5460 }, (_, i) => i) }));
    for (const port of SIX) sim.configure(port, { requireFullCoverage: false });
    sim.run(2000);
    startMove(sim, 5460, 7001, 7002);
    assign(sim, 7002, 5460, 7002);
    sim.run(3000);
    // As configured, and as 7.0.15 does it: only who may migrate follows the new owner.
    expect(sim.cluster(7001).role).toBe(allowed ? 'replica' : 'primary');
    expect(sim.cluster(7004).shardPrimaryId).toBe(idOf(allowed ? 7002 : 7001));
  },
);

test('27: forgetting the node that imports a slot leaves the slot where it is (garnet #494)', () => {
  const sim = sixNodes(4);
  startMove(sim, 7, 7001, 7002);
  follow(sim, 7005, 7001);
  sim.run(1500);
  accept(sim.order(7001, { name: 'FORGET', nodeId: idOf(7002) }));
  expect(ownerAt(sim, 7001, 7)).toBe(idOf(7001));
  expect(sim.cluster(7001).moves.migratingTo(7)).toBeNull();
  expect(sim.cluster(7001).slots.isMine(7)).toBe(true);
});

test('27: and so does forgetting the node it comes from', () => {
  const sim = threePrimaries(4);
  startMove(sim, 7, 7001, 7002);
  accept(sim.order(7002, { name: 'FORGET', nodeId: idOf(7001) }));
  expect(sim.cluster(7002).moves.importingFrom(7)).toBeNull();
  expect(ownerAt(sim, 7002, 7)).toBeNull(); // its owner is gone, nobody else took it
  expect(isOk(sim, 7002)).toBe(false);
});

/** 7002 has just been given slot 7, and then hears 7001 claim it, in an epoch that it knew nothing of. */
function lateClaim(): World {
  const sim = threePrimaries(1);
  accept(sim.order(7002, { name: 'BUMPEPOCH' }));
  sim.run(NODE_TIMEOUT);
  accept(sim.order(7001, { name: 'BUMPEPOCH' }));
  startMove(sim, 7, 7001, 7002);
  assign(sim, 7002, 7, 7002);
  sim.run(0.9 * NODE_TIMEOUT);
  expect(sim.cluster(7002).node(idOf(7001))!.configEpoch).toBeGreaterThan(sim.view(7002).myEpoch);
  return sim;
}

test('a late claim of the source does not take back a slot that has just been imported', () => {
  const sim = lateClaim();
  expect(ownerAt(sim, 7002, 7)).toBe(idOf(7002));
  assign(sim, 7001, 7, 7002);
  sim.run(3 * NODE_TIMEOUT);
  for (const port of PRIMARIES) expect(ownerAt(sim, port, 7)).toBe(idOf(7002));
});

test('a source that is never told of the end of the move keeps the slot by its higher epoch', () => {
  const sim = lateClaim();
  sim.run(3 * NODE_TIMEOUT);
  for (const port of PRIMARIES) expect(ownerAt(sim, port, 7)).toBe(idOf(7001));
});
