/** Cluster creation through MEET and gossip, with event orders that vary by seed. */

import { expect, test } from 'vitest';
import { GossipSim } from './stage/gossip-sim.js';
import {
  accept,
  agree,
  follow,
  assignSlots,
  knows,
  meetInAChain,
  NODE_TIMEOUT,
  numberEpochs,
  PRIMARIES,
  viewOf,
  SEEDS,
  SIX,
  sixNodes,
  traceOf,
} from './stage/fixtures.js';

test('trace 1: CLUSTER MEET connects two nodes and then adds a third', async () => {
  const sim = new GossipSim(7, { nodeTimeoutMs: NODE_TIMEOUT });
  sim.showHeartbeats = true;
  for (const port of PRIMARIES) sim.addNode(port);
  sim.meet(7001, 7002);
  sim.run(500);
  sim.meet(7002, 7003);
  sim.run(900);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/01-meet-and-handshake.txt');
});

test.each(SEEDS)(
  'seed %i: six nodes, each introduced to the next by MEET, agree on slots, roles and epochs',
  (seed) => {
    const sim = sixNodes(seed);
    expect(viewOf(sim, 7006)).toBe(
      [
        '7001 primary - 1 ok 0-5460',
        '7002 primary - 2 ok 5461-10922',
        '7003 primary - 3 ok 10923-16383',
        '7004 replica 7001 1 ok',
        '7005 replica 7002 2 ok',
        '7006 replica 7003 3 ok',
      ].join('\n'),
    );
  },
);

test.each(SEEDS)('seed %i: nodes that all start in config epoch 0 end up with distinct epochs', (seed) => {
  const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of SIX) sim.addNode(port);
  assignSlots(sim);
  meetInAChain(sim, SIX);
  sim.run(8000);
  const epochs = sim.view(7004).nodes.map((node) => node.configEpoch);
  expect(new Set(epochs).size).toBe(SIX.length);
  expect(agree(sim, SIX)).toBe(true);
});

test.each(SEEDS)('seed %i: new nodes that all send MEET to each other form a working cluster within 500 ms', (seed) => {
  const sim = new GossipSim(seed, { nodeTimeoutMs: 15_000 });
  for (const port of SIX) sim.addNewNode(port);
  assignSlots(sim);
  numberEpochs(sim, SIX);
  for (const one of SIX) for (const other of SIX) if (one < other) sim.meet(one, other);
  expect(sim.runUntil(() => agree(sim, SIX), 500)).toBe(true);
});

test('CLUSTER REPLICATE is refused on a node that has slots', () => {
  const sim = new GossipSim(1, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of SIX) sim.addNode(port);
  assignSlots(sim);
  meetInAChain(sim, SIX);
  sim.runUntil(() => knows(sim, 7001, 6), 5000);
  const nodeId = sim.view(7002).myId;
  expect(sim.admin(7001, { name: 'REPLICATE', nodeId, holdsKeys: false })).toEqual({
    ok: false,
    refusal: { why: 'replicate-with-data' },
  });
  accept(sim.admin(7004, { name: 'REPLICATE', nodeId, holdsKeys: false }));
  follow(sim, 7004, 7001); // a replica can switch to another primary
});

test('a handshake with an unreachable node is dropped after the node timeout', () => {
  const sim = new GossipSim(3, { nodeTimeoutMs: NODE_TIMEOUT });
  sim.addNode(7001);
  sim.addNode(7002);
  sim.kill(7002);
  sim.meet(7001, 7002);
  sim.run(1500);
  expect(sim.view(7001).nodes.map((node) => node.inHandshake)).toEqual([false, true]);
  sim.run(1000);
  expect(sim.view(7001).nodes).toHaveLength(1);
});

test('a node that sends MEET to itself learns its own address and does not add a second node', () => {
  const sim = new GossipSim(4, { nodeTimeoutMs: NODE_TIMEOUT });
  sim.addNode(7001);
  sim.meet(7001, 7001);
  sim.run(1000);
  expect(sim.view(7001).nodes).toMatchObject([{ address: { ip: '127.0.0.1', port: 7001 } }]);
});

test('the same seed produces the same trace', () => {
  const tell = (): string => {
    const sim = new GossipSim(5, { nodeTimeoutMs: NODE_TIMEOUT });
    sim.showHeartbeats = true;
    for (const port of PRIMARIES) sim.addNode(port);
    meetInAChain(sim, PRIMARIES);
    sim.run(3000);
    return traceOf(sim);
  };
  expect(tell()).toBe(tell());
});
