/** Slot claims: the truth table for `judgeClaim`, followed by how a newer claim propagates. */

import { expect, test } from 'vitest';
import type { Effect } from '../../src/gossip/step.js';
import { judgeClaim, type SlotInfo } from '../../src/gossip/slot-claims.js';
import { idOf } from './stage/lone-node.js';
import { accept, agree, isOk, PRIMARIES, viewOf, SEEDS, traceOf, threePrimaries } from './stage/fixtures.js';

const FACTS: SlotInfo = {
  owner: { id: 'owner', configEpoch: 3 },
  abandoned: false,
  importing: false,
  justImported: false,
};

// biome-ignore format: a table
test.each<[string, number, Partial<SlotInfo>, string]>([
  // case                                  epoch  slot                                         verdict
  ['the slot is unassigned',                   1, { owner: null },                             'wins'],
  ['the claim has a higher config epoch',      4, {},                                          'wins'],
  ['the claim has an equal config epoch',      3, {},                                          'loses'],
  ['the claim has a lower config epoch',       2, {},                                          'loses'],
  ['the owner no longer claims the slot',      1, { abandoned: true },                         'wins'],
  ['the claimant already owns the slot',       1, { owner: { id: 'claimant', configEpoch: 1 } }, 'confirmed'],
  ['the slot is being imported',               9, { importing: true },                         'operator-decides'],
  ['importing, and unassigned',                9, { importing: true, owner: null },            'wins'],
  ['importing, and no longer claimed',         1, { importing: true, abandoned: true },        'wins'],
  ['the slot was just imported from the claimant', 9, { justImported: true },                      'loses'],
])('judgeClaim() returns the expected verdict: %s', (_, epoch, facts, verdict) => {
  expect(judgeClaim('claimant', epoch, { ...FACTS, ...facts })).toBe(verdict);
});

/** Migrates slot 0 from 7001 to 7002 while 7003 cannot reach 7002. */
function moveSlotZero(seed: number) {
  const sim = threePrimaries(seed);
  sim.partition([7002], [7003]);
  const [source, target] = [idOf(7001), idOf(7002)];
  const set = (port: number, move: Parameters<typeof sim.admin>[1]) => accept(sim.admin(port, move));
  set(7002, { name: 'SETSLOT', slot: 0, move: { to: 'importing', nodeId: source } });
  set(7001, { name: 'SETSLOT', slot: 0, move: { to: 'migrating', nodeId: target } });
  set(7002, { name: 'SETSLOT', slot: 0, move: { to: 'node', nodeId: target, keysInSlot: 5 } });
  set(7001, { name: 'SETSLOT', slot: 0, move: { to: 'node', nodeId: target, keysInSlot: 0 } });
  return sim;
}

test('trace 4: UPDATE informs a partitioned node of the new owner of a slot', async () => {
  const sim = threePrimaries(7);
  sim.partition([7002], [7003]);
  const target = idOf(7002);
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 0, move: { to: 'importing', nodeId: idOf(7001) } }));
  accept(sim.admin(7001, { name: 'SETSLOT', slot: 0, move: { to: 'migrating', nodeId: target } }));
  sim.run(300);
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 0, move: { to: 'node', nodeId: target, keysInSlot: 5 } }));
  sim.run(1500);
  // 7003 cannot reach the new owner and still assigns the slot to 7001. Now 7003 claims the slot itself.
  accept(sim.admin(7003, { name: 'SETSLOT', slot: 0, move: { to: 'node', nodeId: idOf(7003), keysInSlot: 0 } }));
  sim.run(3000);
  sim.heal();
  sim.run(6000);
  expect(agree(sim, PRIMARIES)).toBe(true);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/04-slots-change-owner-by-update.txt');
});

test.each(SEEDS)('seed %i: all nodes learn the new owner of a migrated slot', (seed) => {
  const sim = moveSlotZero(seed);
  sim.run(3000);
  sim.heal();
  expect(sim.runUntil(() => agree(sim, PRIMARIES), 10_000)).toBe(true);
  expect(viewOf(sim, 7003)).toContain('7001 primary - 1 ok 1-5460');
  expect(viewOf(sim, 7003)).toContain('7002 primary - 4 ok 0-0 5461-10922');
});

test('a primary that loses some of its slots to a newer claim deletes their keys', () => {
  const sim = threePrimaries(9);
  const lost: Effect[] = [];
  sim.onStep = (port, effects) => {
    if (port === 7001) lost.push(...effects.filter((effect) => effect.kind === 'SlotsLost'));
  };
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 5, move: { to: 'importing', nodeId: idOf(7001) } }));
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 5, move: { to: 'node', nodeId: idOf(7002), keysInSlot: 0 } }));
  sim.run(2000);
  expect(lost).toEqual([{ kind: 'SlotsLost', slots: [5] }]);
  expect(isOk(sim, 7001)).toBe(true);
});

test('a primary that loses its last slot becomes a replica of the new owner', () => {
  const sim = threePrimaries(9);
  accept(sim.admin(7003, { name: 'DELSLOTS', slots: range(10924, 16383) }));
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 10923, move: { to: 'importing', nodeId: idOf(7003) } }));
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 10923, move: { to: 'node', nodeId: idOf(7002), keysInSlot: 0 } }));
  sim.run(2000);
  expect(traceOf(sim)).toContain('Becoming a replica of ‹7002›, which took the last slot');
  expect(sim.cluster(7003).role).toBe('replica');
});

test('with replica migration disabled, a primary that loses its last slot to another shard stays a primary', () => {
  const sim = threePrimaries(9);
  sim.configure(7003, { allowReplicaMigration: false });
  accept(sim.admin(7003, { name: 'DELSLOTS', slots: range(10924, 16383) }));
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 10923, move: { to: 'importing', nodeId: idOf(7003) } }));
  accept(sim.admin(7002, { name: 'SETSLOT', slot: 10923, move: { to: 'node', nodeId: idOf(7002), keysInSlot: 0 } }));
  sim.run(2000);
  expect(sim.cluster(7003).role).toBe('primary');
});

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

test('a node saves nodes.conf immediately when it loses a slot, but on the next tick for other slot changes', () => {
  const sim = threePrimaries(11);
  const take = (slot: number, from: number): void => {
    accept(sim.admin(7002, { name: 'SETSLOT', slot, move: { to: 'importing', nodeId: idOf(from) } }));
    accept(sim.admin(7002, { name: 'SETSLOT', slot, move: { to: 'node', nodeId: idOf(7002), keysInSlot: 0 } }));
    sim.run(2000);
  };
  take(5, 7001); // 7002 now has the highest epoch and needs no further bump
  const saves: string[] = [];
  sim.onStep = (port, effects) => {
    for (const effect of effects)
      if (effect.kind === 'Save' && effect.reasons.includes('slots changed their owner'))
        saves.push(`${port} ${effect.durability}`);
  };
  take(6, 7001);
  expect(saves.sort()).toEqual(['7001 written', '7003 soon']);
});
