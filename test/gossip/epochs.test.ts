/** Config epoch collisions, CLUSTER BUMPEPOCH and CLUSTER SET-CONFIG-EPOCH. */

import { expect, test } from 'vitest';
import { mustBumpEpoch } from '../../src/gossip/epochs.js';
import type { Role } from '../../src/gossip/node-table.js';
import { idOf } from './stage/lone-node.js';
import { GossipSim } from './stage/gossip-sim.js';
import { accept, agree, assignSlots, meetInAChain, NODE_TIMEOUT, PRIMARIES, SEEDS, traceOf } from './stage/fixtures.js';

const claimant = (id: string, configEpoch: number, role: Role = 'primary') => ({ id, configEpoch, role });

// biome-ignore format: a table
test.each([
  // this node                     the other node                must bump
  [claimant('a', 3),               claimant('b', 3),             true],
  [claimant('b', 3),               claimant('a', 3),             false], // the greater ID keeps its epoch
  [claimant('a', 3),               claimant('b', 4),             false],
  [claimant('a', 0),               claimant('b', 0),             true],  // every new node starts at 0
  [claimant('a', 3, 'replica'),    claimant('b', 3),             false], // a replica only repeats its primary's epoch
  [claimant('a', 3),               claimant('b', 3, 'replica'),  false],
])('mustBumpEpoch(%o, %o) returns %s', (me, other, moves) => {
  expect(mustBumpEpoch(me, other)).toBe(moves);
});

function threeInEpochZero(seed: number): GossipSim {
  const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of PRIMARIES) sim.addNode(port);
  assignSlots(sim);
  meetInAChain(sim, PRIMARIES);
  return sim;
}

test('trace 3: three primaries that start in config epoch 0 end up with distinct epochs', async () => {
  const sim = threeInEpochZero(7);
  sim.onStep = (port, effects) => {
    for (const effect of effects) {
      if (effect.kind === 'Log' && effect.level === 'verbose') sim.note(port, effect.text);
    }
  };
  sim.run(4000);
  expect(agree(sim, PRIMARIES)).toBe(true);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/03-epoch-collision.txt');
});

test.each(SEEDS)('seed %i: config epochs are distinct and stable once collisions are resolved', (seed) => {
  const sim = threeInEpochZero(seed);
  expect(sim.runUntil(() => agree(sim, PRIMARIES), 10_000)).toBe(true);
  const epochs = () => PRIMARIES.map((port) => sim.view(port).myEpoch);
  const settled = epochs();
  expect(new Set(settled).size).toBe(3);
  sim.run(10_000);
  expect(epochs()).toEqual(settled);
});

test('CLUSTER BUMPEPOCH replies STILL if the node already has the highest epoch', () => {
  const sim = threeInEpochZero(1);
  sim.run(5000);
  const older = PRIMARIES.find((port) => sim.view(port).myEpoch < sim.view(port).currentEpoch)!;
  const [first, second] = [1, 2].map(() => sim.admin(older, { name: 'BUMPEPOCH' }));
  const epoch = sim.view(older).myEpoch;
  expect([first, second]).toEqual([
    { ok: true, text: `BUMPED ${epoch}` },
    { ok: true, text: `STILL ${epoch}` },
  ]);
  expect(sim.view(older).currentEpoch).toBe(epoch);
});

test('CLUSTER SET-CONFIG-EPOCH requires config epoch 0 and no other known node', () => {
  const sim = new GossipSim(1, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of PRIMARIES) sim.addNode(port);
  const set = (port: number, epoch: number) => sim.admin(port, { name: 'SET-CONFIG-EPOCH', epoch });
  expect(set(7001, -1)).toEqual({ ok: false, refusal: { why: 'epoch-negative', epoch: -1 } });
  accept(set(7001, 5));
  expect(sim.view(7001)).toMatchObject({ myEpoch: 5, currentEpoch: 5 });
  expect(set(7001, 6)).toEqual({ ok: false, refusal: { why: 'epoch-already-set' } });
  meetInAChain(sim, PRIMARIES);
  sim.run(2000);
  expect(set(7002, 6)).toEqual({ ok: false, refusal: { why: 'epoch-among-others' } });
});

test('epochs learned from other nodes survive a restart', () => {
  const sim = threeInEpochZero(2);
  sim.run(5000);
  const before = sim.view(7002).currentEpoch;
  sim.kill(7002);
  sim.restart(7002);
  expect(sim.view(7002).currentEpoch).toBe(before);
  expect(sim.saved(7002)?.nodes.find((node) => node.id === idOf(7001))?.configEpoch).toBe(sim.view(7001).myEpoch);
});
