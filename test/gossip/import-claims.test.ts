/** A burst of imported slots shares its broadcasts, and no failover depends on the ones that are left out. */

import { expect, test } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { accept, agree, NODE_TIMEOUT, SEEDS, SIX, sixNodes, slotsFrom } from './stage/fixtures.js';
import type { GossipSim } from './stage/gossip-sim.js';
import { idOf } from './stage/lone-node.js';

const [SOURCE, TARGET, THIRD, SOURCE_REPLICA, TARGET_REPLICA] = SIX;
const OTHERS = SIX.filter((port) => port !== TARGET);
const BURST = slotsFrom(0, 19);
const REPLICAS = [SOURCE_REPLICA, TARGET_REPLICA];

/** Sends SETSLOT NODE to `told`, as redis-cli does, and returns the nodes to which the target announces the slot. */
function move(sim: GossipSim, slot: number, told = [TARGET, SOURCE, THIRD]): number[] {
  const set = (port: number, action) => accept(sim.admin(port, { name: 'SETSLOT', slot, move: action }));
  set(TARGET, { to: 'importing', nodeId: idOf(SOURCE) });
  set(SOURCE, { to: 'migrating', nodeId: idOf(TARGET) });
  return claimsDuring(sim, () => {
    for (const port of told) set(port, { to: 'node', nodeId: idOf(TARGET), keysInSlot: 0 });
  });
}

function claimsDuring(sim: GossipSim, run: () => void): number[] {
  const receivers: number[] = [];
  sim.onStep = (port, effects) => {
    for (const effect of effects)
      if (effect.kind === 'Send' && effect.isClaim)
        receivers.push(sim.cluster(port).peerOf(effect.links[0]).address.port);
  };
  run();
  return receivers.sort();
}

/** Returns a cluster whose target has just had a tick with many imports. */
function inBurst(seed: number, options = {}): GossipSim {
  const sim = sixNodes(seed, options);
  sim.run(2 * NODE_TIMEOUT);
  for (const slot of slotsFrom(100, 119)) expect(move(sim, slot)).toEqual(OTHERS);
  sim.run(100);
  return sim;
}

const ownersAt = (sim: GossipSim, port: number) => new Set(BURST.map((slot) => sim.cluster(port).slots.ownerOf(slot)));

test.each(Object.keys(PROFILES))('%s: a tick broadcasts the slots of a burst, and a slow tick ends it', (name) => {
  const sim = inBurst(1, { profile: PROFILES[name] });
  expect([move(sim, 1), move(sim, 2)]).toEqual([REPLICAS, REPLICAS]);
  expect(claimsDuring(sim, () => sim.run(100))).toEqual(OTHERS);
  expect(move(sim, 3)).toEqual(OTHERS);
  expect(claimsDuring(sim, () => sim.run(300))).toEqual([]);
});

test('a claim with a new config epoch is broadcast at once', () => {
  const sim = inBurst(1);
  sim.cluster(TARGET).view.currentEpoch++;
  expect(move(sim, 1)).toEqual(OTHERS);
});

test('a Redis node is told of every slot', () => {
  const sim = inBurst(1);
  const { table, links } = sim.cluster(TARGET).view;
  links.get(table.get(idOf(THIRD)).link).readsLight = false;
  expect(move(sim, 1)).toEqual([THIRD, ...REPLICAS]);
});

test.each(
  SEEDS.flatMap((seed) => [
    [seed, 'target', TARGET, TARGET_REPLICA],
    [seed, 'source', SOURCE, TARGET],
  ]),
)('seed %i: every slot of a burst keeps its shard if the %s then fails', (seed, _, killed, owner) => {
  const sim = inBurst(seed);
  for (const slot of BURST) move(sim, slot, [TARGET, SOURCE]);
  sim.run(20);
  sim.kill(killed);
  const alive = SIX.filter((port) => port !== killed);
  expect(sim.runUntil(() => sim.cluster(killed + 3).role === 'primary', 3 * NODE_TIMEOUT)).toBe(true);
  expect(sim.runUntil(() => agree(sim, alive), NODE_TIMEOUT)).toBe(true);
  for (const port of alive) expect(ownersAt(sim, port)).toEqual(new Set([idOf(owner)]));
});
